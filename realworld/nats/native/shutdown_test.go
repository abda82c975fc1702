//go:build bugs

package native

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
)

func TestShutdownDuringRecovery(t *testing.T) {
	dir, control := createConsumerAndKill(t), t.TempDir()
	check(t, os.CopyFS(control, os.DirFS(dir)))
	check(t, restartAndFindConsumer(t, control))

	servers := newServers(t, dir)
	for _, s := range servers {
		s.SetLogger(interrupter{s}, true, false)
		s.Start()
	}
	for _, s := range servers {
		s.WaitForShutdown()
	}

	err := restartAndFindConsumer(t, dir)
	if errors.Is(err, nats.ErrConsumerNotFound) {
		t.Fatalf("BUG: a minute after the restart, ConsumerInfo returns: %v", err)
	}
	check(t, err)
}

// createConsumerAndKill returns a directory with the files that killing the servers would leave.
func createConsumerAndKill(t *testing.T) string {
	dir, killedDir := t.TempDir(), t.TempDir()
	servers, js := startCluster(t, dir)
	for _, s := range servers {
		defer s.Shutdown()
	}
	check(t, retry(func() error {
		_, err := js.AddStream(&nats.StreamConfig{Name: "log", Replicas: 3})
		return err
	}))
	_, err := js.AddConsumer("log", &nats.ConsumerConfig{Durable: "worker", AckPolicy: nats.AckExplicitPolicy})
	check(t, err)
	time.Sleep(3 * time.Second) // until the files are at rest
	check(t, os.CopyFS(killedDir, os.DirFS(dir)))
	return killedDir
}

func restartAndFindConsumer(t *testing.T, dir string) error {
	servers, js := startCluster(t, dir)
	for _, s := range servers {
		defer s.Shutdown()
	}
	return retry(func() error {
		_, err := js.ConsumerInfo("log", "worker")
		return err
	})
}

// interrupter is a logger that shuts its server down, as SIGTERM would, while it starts a stream's Raft group.
type interrupter struct{ server *server.Server }

func (i interrupter) Debugf(format string, args ...any) {
	if line := fmt.Sprintf(format, args...); strings.Contains(line, "S-R3F") && strings.Contains(line, "] Started") {
		time.Sleep(3 * time.Second) // the other servers need a route to this one to begin their recovery
		go i.server.Shutdown()
		time.Sleep(time.Second)
	}
}

func (interrupter) Noticef(string, ...any) {}
func (interrupter) Warnf(string, ...any)   {}
func (interrupter) Errorf(string, ...any)  {}
func (interrupter) Fatalf(string, ...any)  {}
func (interrupter) Tracef(string, ...any)  {}
