package wal_test

import (
	"errors"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/models/aurora"
	execution "github.com/seedbed-sim/seedbed/models/durable"
	"github.com/seedbed-sim/seedbed/models/lease"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/simtest"
	"github.com/seedbed-sim/seedbed/wal"
)

var errMedium = errors.New("medium error")

// failingEnv has a disk that fails once its reads are used up.
type failingEnv struct {
	sim.Env
	readsLeft *int
}

func (e failingEnv) Disk() sim.Disk { return failingDisk{e.Env.Disk(), e.readsLeft} }

type failingDisk struct {
	sim.Disk
	readsLeft *int
}

func (d failingDisk) Open(name string) sim.File { return failingFile{d.Disk.Open(name), d.readsLeft} }

type failingFile struct {
	sim.File
	readsLeft *int
}

func (f failingFile) ReadAt(p []byte, off int64) (int, error) {
	if *f.readsLeft--; *f.readsLeft < 0 {
		return 0, errMedium
	}
	return f.File.ReadAt(p, off)
}

// unreadable is a node that boots with one record in its log, on a disk that fails between wal.Open and the replay.
type unreadable struct {
	sim.Node
	t   *testing.T
	log string
}

func (n unreadable) Start(env sim.Env) {
	openWith := func(reads int) (log *wal.Log, used int) {
		left := reads
		log, err := wal.Open(failingDisk{env.Disk(), &left}, n.log, wal.Options{})
		require.NoError(n.t, err)
		return log, reads - left
	}
	log, _ := openWith(math.MaxInt)
	appendN(n.t, log, 1)
	require.NoError(n.t, log.Sync())

	_, reads := openWith(math.MaxInt)
	log, _ = openWith(reads)
	require.ErrorIs(n.t, log.Replay(func(string) error { return nil }), errMedium)
	n.Node.Start(failingEnv{env, &reads})
}

func bootOnUnreadableLog(t *testing.T, log string, node sim.Node) *sim.Recorder {
	r := simtest.NewRecorder(t, 1, 2, func(sim.NodeID) sim.Node { return unreadable{node, t, log} })
	require.Nil(t, r.World.Violation())
	return r
}

func TestModelsHaltAtAnUnreadableRecord(t *testing.T) {
	t.Run("aurora", func(t *testing.T) {
		volume := aurora.NewVolume([][]sim.NodeID{{1, 2}, {3, 4}, {5, 6}}, 1)
		r := bootOnUnreadableLog(t, "segments", aurora.NewStorage(volume))
		require.Len(t, r.Facts, 1)
		require.IsType(t, aurora.Stopped{}, r.Facts[0])
		require.Contains(t, simtest.Text(r.Facts[0]), errMedium.Error())
	})
	t.Run("durable", func(t *testing.T) {
		r := bootOnUnreadableLog(t, "log", replicated.NewServer(execution.NewPartition(0, nil, execution.Limits{}), execution.NewOneCopy(0)))
		require.Len(t, r.Facts, 1)
		require.IsType(t, replicated.Stopped{}, r.Facts[0])
		require.Contains(t, simtest.Text(r.Facts[0]), errMedium.Error())
	})
	t.Run("lease", func(t *testing.T) {
		r := bootOnUnreadableLog(t, "store", lease.NewStore(true))
		r.Receive(2, &lease.Access{Key: "a", Generation: 1, Seq: 1})
		require.Empty(t, r.Take(), "a store that may have forgotten a generation must not answer")
	})
}
