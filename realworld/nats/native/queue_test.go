//go:build bugs

package native

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
)

const childDirVariable = "NATS_TEST_DIR"

// TestDrainedQueue imitates a power failure: it empties the message blocks that, according to strace, were never synced.
func TestDrainedQueue(t *testing.T) {
	if dir := os.Getenv(childDirVariable); dir != "" {
		drainQueue(t, dir)
		return // without a shutdown
	}
	dir, syncs := t.TempDir(), filepath.Join(t.TempDir(), "syncs")
	child := exec.Command("strace", "-f", "-y", "-e", "trace=fsync,fdatasync", "-o", syncs, os.Args[0], "-test.run", t.Name())
	child.Env = append(os.Environ(), childDirVariable+"="+dir)
	if output, err := child.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	control := t.TempDir()
	check(t, os.CopyFS(control, os.DirFS(dir)))
	check(t, restartAndPublish(t, control))

	emptied := emptyUnsyncedBlocks(t, dir, syncs)
	if err := restartAndPublish(t, dir); err != nil {
		t.Fatalf("BUG: %d blocks were not synced, and a minute after the restart Publish returns: %v", emptied, err)
	}
}

func drainQueue(t *testing.T, dir string) {
	servers, js := startCluster(t, dir)
	check(t, retry(func() error {
		_, err := js.AddStream(&nats.StreamConfig{Name: "queue", Replicas: 3, Retention: nats.WorkQueuePolicy})
		return err
	}))
	_, err := js.Publish("queue", nil)
	check(t, err)
	for _, s := range servers {
		awaitMessages(t, s, 1)
		check(t, retry(func() error { return s.JetStreamSnapshotStream("$G", "queue") })) // as a timer does every few minutes
	}
	worker, err := js.PullSubscribe("queue", "worker")
	check(t, err)
	messages, err := worker.Fetch(1)
	check(t, err)
	check(t, messages[0].AckSync())
	for _, s := range servers {
		awaitMessages(t, s, 0)
	}
	time.Sleep(time.Second) // time for any background sync
}

func awaitMessages(t *testing.T, s *server.Server, count uint64) {
	check(t, retry(func() error {
		info, err := s.Jsz(nil)
		if err == nil && info.Messages != count {
			return fmt.Errorf("%s has %d messages, want %d", s.Name(), info.Messages, count)
		}
		return err
	}))
}

func emptyUnsyncedBlocks(t *testing.T, dir, straceFile string) (count int) {
	syncs, err := os.ReadFile(straceFile)
	check(t, err)
	blocks, err := filepath.Glob(filepath.Join(dir, "*/jetstream/$G/streams/queue/msgs/*.blk"))
	check(t, err)
	for _, block := range blocks {
		if !strings.Contains(string(syncs), strings.TrimPrefix(block, dir)) {
			check(t, os.Truncate(block, 0))
			count++
		}
	}
	return count
}

func restartAndPublish(t *testing.T, dir string) error {
	servers, js := startCluster(t, dir)
	for _, s := range servers {
		defer s.Shutdown()
	}
	return retry(func() error {
		_, err := js.Publish("queue", nil)
		return err
	})
}
