package disksim

import (
	"bytes"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/sim"
)

// watchedRig is a mounted disk, with its port and its observer.
type watchedRig struct {
	sim.DiskPort
	unusedObserver
	volume.Volume
	disk   *Disk
	report func(fileop.Event)
	losses []fileop.Event
}

type unusedObserver interface{ sim.Observer }

func (r *watchedRig) Observer() sim.Observer                               { return r }
func (*watchedRig) Write([]byte) bool                                      { return true }
func (*watchedRig) StartSync(time.Duration, uint64, error, sim.Timer) bool { return true }

func (r *watchedRig) ObserveFile(_ sim.NodeID, e fileop.Event) {
	if e.Lost {
		r.losses = append(r.losses, e)
	}
}

func newWatchedRig(seed uint64, ordered bool) *watchedRig {
	r := &watchedRig{disk: New(seed, 1, Config{})}
	v := r.disk.Boot(r).(*view)
	r.Volume, r.report = v.Mount(ordered), v.Watch(false)
	return r
}

func (r *watchedRig) create(t *testing.T, name string) volume.File {
	f := r.NewFile()
	require.NoError(t, r.Bind([]volume.Binding{{Name: name, File: f, Directory: r.Root()}}))
	r.report(fileop.Event{Op: fileop.Create, Path: name})
	return f
}

func (r *watchedRig) write(t *testing.T, f volume.File, n int, site string) {
	_, err := f.Write(bytes.Repeat([]byte{1}, n), f.Size(), volume.WritePart)
	require.NoError(t, err)
	r.report(fileop.Event{Op: fileop.Write, Site: site})
}

func (r *watchedRig) startSync(f volume.File) {
	f.StartSync(volume.AllNames, sim.Timer{})
	r.report(fileop.Event{Op: fileop.Sync})
}

// The reports are checked against what the next boot reads.
func TestReportedLossesAreTheRealOnes(t *testing.T) {
	var torn, lostNames int
	for seed := range uint64(400) {
		r := newWatchedRig(seed, seed%2 == 0)
		f := r.create(t, "log")
		r.write(t, f, 100, "synced.go:1")
		r.startSync(f)
		r.disk.Synced(r.disk.token, nil)
		r.write(t, f, 5000, "first.go:1")
		r.create(t, "new")
		r.write(t, f, 5000, "second.go:1")
		r.disk.Crash(math.MaxUint64)

		after := r.disk.Boot(r)
		content := make([]byte, 10100)
		_, _ = after.Open("log").ReadAt(content, 0) // it may be shorter
		var want []fileop.Event
		if first := int64(bytes.IndexByte(content, 0)); first >= 0 {
			lost, site := int64(bytes.Count(content, []byte{0})), "first.go:1"
			if first >= 5100 {
				site = "second.go:1"
			}
			isTorn := bytes.Count(content[100:5100], []byte{0})%5000+bytes.Count(content[5100:], []byte{0})%5000 > 0
			want = append(want, fileop.Event{
				Lost: true, Op: fileop.Write, Path: "log", Offset: first, Bytes: lost, Survived: 10000 - lost, Torn: isTorn, Site: site, Why: fileop.NeverSynced,
			})
			if isTorn {
				torn++
			}
		}
		if len(after.List("new")) == 0 {
			want, lostNames = append(want, fileop.Event{Lost: true, Op: fileop.Create, Path: "new", Why: fileop.DirectoryUnsynced}), lostNames+1
		}
		require.Equal(t, want, r.losses, "seed %d", seed)
	}
	assert.Greater(t, min(torn, lostNames), 20)
}

func TestATemporaryFileIsNoLoss(t *testing.T) {
	r := newWatchedRig(1, true)
	remove := func(name string) {
		require.NoError(t, r.Bind([]volume.Binding{{Name: name, Directory: r.Root()}}))
		r.report(fileop.Event{Op: fileop.Remove, Path: name})
	}
	r.startSync(r.create(t, "durable"))
	r.disk.Synced(r.disk.token, nil)
	r.create(t, "temporary")
	r.create(t, "new")
	remove("temporary")
	remove("durable")
	r.disk.NextCrash(LoseAll)
	r.disk.Crash(math.MaxUint64)
	assert.Equal(t, []fileop.Event{
		{Lost: true, Op: fileop.Create, Path: "new", Why: fileop.DirectoryUnsynced},
		{Lost: true, Op: fileop.Remove, Path: "durable", Why: fileop.DirectoryUnsynced},
	}, r.losses)
}

func TestALostNameBlamesTheSyncOfItsEntry(t *testing.T) {
	r := newWatchedRig(1, true)
	r.startSync(r.create(t, "new"))
	r.disk.NextCrash(LoseAll)
	r.disk.Crash(math.MaxUint64)
	assert.Equal(t, []fileop.Event{{Lost: true, Op: fileop.Create, Path: "new", Why: fileop.EntrySyncUnfinished}}, r.losses)
}

func TestALossTellsWhatBecameOfItsSync(t *testing.T) {
	for _, why := range []string{fileop.SyncUnfinished, fileop.SyncFailed} {
		r := newWatchedRig(1, true)
		f := r.create(t, "log")
		r.startSync(f)
		r.disk.Synced(r.disk.token, nil)
		for range 3000 { // enough to prune the origins
			r.write(t, f, 1, "a.go:1")
		}
		if why == fileop.SyncFailed {
			r.disk.FailSyncs(sim.Million)
		}
		if r.startSync(f); why == fileop.SyncFailed {
			r.disk.Synced(r.disk.token, sim.ErrIO)
		}
		r.disk.NextCrash(LoseAll)
		r.disk.Crash(math.MaxUint64)
		assert.Equal(t, []fileop.Event{{Lost: true, Op: fileop.Write, Path: "log", Bytes: 3000, Site: "a.go:1", Why: why}}, r.losses)
	}
}
