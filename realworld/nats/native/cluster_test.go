//go:build bugs

// Package native reproduces NATS's open bugs without seedbed. Each test fails while its bug exists.
package native

import (
	"fmt"
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
)

func newServers(t *testing.T, dir string) (servers []*server.Server) {
	ports := findFreePorts(t)
	for i, port := range ports {
		name := fmt.Sprint("n", i+1)
		s, err := server.NewServer(&server.Options{
			ServerName: name, Host: "127.0.0.1", Port: server.RANDOM_PORT, NoSigs: true,
			JetStream: true, StoreDir: filepath.Join(dir, name), SyncAlways: true,
			Cluster: server.ClusterOpts{Name: "test", Host: "127.0.0.1", Port: port},
			Routes:  server.RoutesFromStr(fmt.Sprint("nats://127.0.0.1:", ports[(i+1)%len(ports)])),
		})
		check(t, err)
		servers = append(servers, s)
	}
	return servers
}

func startCluster(t *testing.T, dir string) ([]*server.Server, nats.JetStreamContext) {
	servers := newServers(t, dir)
	for _, s := range servers {
		if s.Start(); !s.ReadyForConnections(time.Minute) {
			t.Fatalf("%s does not start", s.Name())
		}
	}
	conn, err := nats.Connect(servers[0].ClientURL(), nats.NoReconnect())
	check(t, err)
	js, err := conn.JetStream()
	check(t, err)
	return servers, js
}

func findFreePorts(t *testing.T) (ports [3]int) {
	for i := range ports {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		check(t, err)
		defer func() { check(t, listener.Close()) }()
		ports[i] = listener.Addr().(*net.TCPAddr).Port
	}
	return ports
}

// retry gives up after a minute.
func retry(attempt func() error) error {
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		if err := attempt(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
