package live_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/live"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/wal"
)

// writer appends records as fast as it can, and tells node 2 how many are safe.
type writer struct {
	echo
	log *wal.Log
}

// record is the one of this number. Most are so long that a process can be killed while it writes one.
func record(lsn uint64) []byte {
	r := rand.New(rand.NewPCG(lsn, 0))
	return bytes.Repeat([]byte{byte(lsn)}, r.IntN(200_000))
}

func (w *writer) Start(env sim.Env) {
	var err error
	if w.log, err = wal.Open(env.Disk(), "log", wal.Options{}); err != nil {
		panic(err)
	}
	env.SetTimer(again, 0)
}

func (w *writer) Timeout(env sim.Env, _ sim.Timer) {
	lsn, err := w.log.Append(record(w.log.Next()))
	if err == nil {
		err = w.log.Sync()
	}
	if err != nil {
		panic(err)
	}
	env.Send(2, Ping{int(lsn)})
	env.SetTimer(again, 0)
}

// listener hears how many records are safe.
type listener struct {
	echo
	safe *atomic.Int64
}

func (l listener) Receive(_ sim.Env, _ sim.NodeID, msg sim.Message) {
	l.safe.Store(max(l.safe.Load(), int64(msg.(Ping).N)))
}

// A process with this in its environment is the writer, and answers to the address in it.
const writerTo = "SEEDBED_TEST_WRITER_TO"

func TestMain(m *testing.M) {
	if address := os.Getenv(writerTo); address != "" {
		err := live.Run(context.Background(), live.Config{
			Nodes: []sim.NodeID{1}, New: func(sim.NodeID) sim.Node { return new(writer) }, Folder: os.Args[1],
			Transport: &live.TCP{Addresses: map[sim.NodeID]string{2: address}},
		})
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

func TestWhatIsSyncedSurvivesKill(t *testing.T) {
	testtier.Long(t)
	folder, address := t.TempDir(), freeAddress(t)
	var safe atomic.Int64
	start(t, live.Config{
		Nodes: []sim.NodeID{2}, New: func(sim.NodeID) sim.Node { return listener{safe: &safe} },
		Transport: &live.TCP{Addresses: map[sim.NodeID]string{2: address}, Logf: t.Logf},
	})
	random := rand.New(rand.NewPCG(1, 1))
	for range 8 {
		child := exec.Command(os.Args[0], folder)
		child.Env = append(os.Environ(), writerTo+"="+address)
		child.Stderr = os.Stderr
		require.NoError(t, child.Start())
		enough := safe.Load() + 1 + random.Int64N(100)
		require.Eventually(t, func() bool { return safe.Load() >= enough }, time.Minute, 100*time.Microsecond)
		require.NoError(t, child.Process.Kill())
		_ = child.Wait() // it says how it was killed

		found := make(chan *wal.Log, 1)
		_, stop := start(t, live.Config{
			Nodes: []sim.NodeID{1}, Folder: folder,
			New: func(sim.NodeID) sim.Node {
				return onStart{do: func(env sim.Env) {
					log, err := wal.Open(env.Disk(), "log", wal.Options{Existing: true})
					if assert.NoError(t, err) {
						lsn := log.First()
						assert.NoError(t, log.Replay(func(data string) error {
							assert.Equal(t, string(record(lsn)), data)
							lsn++
							return nil
						}))
					}
					found <- log
				}}
			},
		})
		log := <-found
		stop()
		require.False(t, t.Failed())
		assert.Greater(t, int64(log.Next()), safe.Load())
		t.Logf("%d records were safe, %d are there, and %d bytes were torn", safe.Load(), log.Next()-1, log.Recovery().TornBytes)
	}
}
