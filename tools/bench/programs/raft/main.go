// Command raft is a server of hashicorp/raft with default settings and its log in memory. The leader proposes 50 commands a
// second for 30 seconds. "raft check" fails unless all servers have done that work.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const (
	ticks      = 1500
	tickLength = 20 * time.Millisecond
	minApplied = 1200 // nothing is proposed until the first election is over

	raftPort = ":7000"
	donePort = ":7001" // open once a server has done its work
)

var addresses = []string{"10.0.0.1" + raftPort, "10.0.0.2" + raftPort, "10.0.0.3" + raftPort}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: raft ADDRESS|check")
	}
	if os.Args[1] != "check" {
		log.Panic(serve(os.Args[1])) // a server that merely exits is restarted
	}
	if err := checkServers(); err != nil {
		log.Fatal(err)
	}
}

func serve(address string) error {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	if err := replicate(streamLayer{listener, new(net.Dialer).DialContext}); err != nil {
		return err
	}
	done, err := net.Listen("tcp", donePort)
	for err == nil {
		_, err = done.Accept()
	}
	return err
}

func checkServers() error {
	time.Sleep(ticks*tickLength + 15*time.Second) // shutting down may take the transport's timeout
	for _, address := range addresses {
		if _, err := net.Dial("tcp", strings.TrimSuffix(address, raftPort)+donePort); err != nil {
			return fmt.Errorf("%s has not done its work: %w", address, err)
		}
	}
	return nil
}

// replicate runs one server, and fails if it has applied too few commands.
func replicate(streams streamLayer) error {
	var applied counter
	server, err := startServer(streams, &applied)
	if err != nil {
		return err
	}
	for range ticks {
		time.Sleep(tickLength)
		if server.State() == raft.Leader {
			server.Apply(make([]byte, 100), time.Second)
		}
	}
	if err := server.Shutdown().Error(); err != nil {
		return err
	}
	if n := applied.Load(); n < minApplied {
		return fmt.Errorf("applied %d commands, want at least %d", n, minApplied)
	}
	return nil
}

func startServer(streams streamLayer, state raft.FSM) (*raft.Raft, error) {
	config := raft.DefaultConfig()
	config.LocalID, config.LogOutput, config.LogLevel = raft.ServerID(streams.Addr().String()), io.Discard, "ERROR"
	transport := raft.NewNetworkTransport(streams, 3, 10*time.Second, io.Discard)
	store := raft.NewInmemStore()
	server, err := raft.NewRaft(config, state, store, store, raft.NewInmemSnapshotStore(), transport)
	if err != nil {
		return nil, err
	}
	var members []raft.Server
	for _, address := range addresses {
		members = append(members, raft.Server{ID: raft.ServerID(address), Address: raft.ServerAddress(address)})
	}
	return server, server.BootstrapCluster(raft.Configuration{Servers: members}).Error()
}

type streamLayer struct {
	net.Listener
	dial func(ctx context.Context, network, address string) (net.Conn, error)
}

func (s streamLayer) Dial(address raft.ServerAddress, _ time.Duration) (net.Conn, error) {
	return s.dial(context.Background(), "tcp", string(address))
}

// counter is a state machine that counts its commands. A run is too short for a snapshot.
type counter struct{ atomic.Int64 }

func (c *counter) Apply(*raft.Log) any               { return c.Add(1) }
func (*counter) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.ErrUnsupported }
func (*counter) Restore(io.ReadCloser) error         { return errors.ErrUnsupported }
