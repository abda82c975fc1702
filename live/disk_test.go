package live

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/disksim/disktest"
	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

func newDisk(t testing.TB) *disk {
	d, err := openDisk(filepath.Join(t.TempDir(), "data", "n1"), (*os.File).Sync)
	require.NoError(t, err)
	t.Cleanup(d.close)
	return d
}

// boot gives a node its disk, without an engine.
func boot(s sim.Storage) sim.Disk { return disktest.NewMachine(s).Boot() }

// A node cannot tell a folder from a simulated disk: whatever it does, both answer the same. Nor can it after the process has ended, if the
// simulated machine has lost nothing.
func TestADiskIsAsInASimulation(t *testing.T) {
	testtier.Long(t)
	folders := t.TempDir()
	runs := 0
	rapid.Check(t, func(t *rapid.T) {
		runs++
		folder := filepath.Join(folders, fmt.Sprint(runs))
		simulated := disksim.New(1, 1, disksim.Config{})
		d, err := openDisk(folder, (*os.File).Sync)
		require.NoError(t, err)
		defer func() { d.close() }()
		disks := [2]sim.Disk{boot(simulated), boot(d)}

		name := rapid.SampledFrom([]string{"a", "b/1", "b/2", ".", "..", "ä %2F"})
		size := rapid.IntRange(0, 6000)
		both := func(do func(d sim.Disk) any) { require.Equal(t, do(disks[0]), do(disks[1])) }
		look := func(*rapid.T) {
			both(func(d sim.Disk) any { return d.List("") })
			both(func(d sim.Disk) any { return d.List("b/") })
			for _, name := range disks[0].List("") {
				both(func(d sim.Disk) any {
					f := d.Open(name)
					data := make([]byte, f.Size()+1)
					n, err := f.ReadAt(data, 0)
					return []any{string(data[:n]), err}
				})
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"append": func(t *rapid.T) {
				name, p := name.Draw(t, "name"), make([]byte, size.Draw(t, "bytes"))
				for i := range p {
					p[i] = byte(i%250 + 1)
				}
				both(func(d sim.Disk) any { return d.Open(name).Append(p) })
			},
			"write": func(t *rapid.T) {
				name, off := name.Draw(t, "name"), int64(size.Draw(t, "offset"))
				both(func(d sim.Disk) any { return d.Open(name).WriteAt([]byte("written"), off) })
			},
			"truncate": func(t *rapid.T) {
				name, size := name.Draw(t, "name"), int64(size.Draw(t, "size"))
				both(func(d sim.Disk) any { return d.Open(name).Truncate(size) })
			},
			"read": func(t *rapid.T) {
				name, off := name.Draw(t, "name"), int64(size.Draw(t, "offset"))
				both(func(d sim.Disk) any {
					p := make([]byte, 100)
					n, err := d.Open(name).ReadAt(p, off)
					return []any{string(p[:n]), err}
				})
			},
			"rename": func(t *rapid.T) {
				from, to := name.Draw(t, "from"), name.Draw(t, "to")
				both(func(d sim.Disk) any { return d.Rename(from, to) })
			},
			"remove": func(t *rapid.T) {
				name := name.Draw(t, "name")
				both(func(d sim.Disk) any { return d.Remove(name) })
			},
			"sync file": func(t *rapid.T) {
				name := name.Draw(t, "name")
				both(func(d sim.Disk) any { return d.Open(name).Sync() })
			},
			"sync":   func(*rapid.T) { both(func(d sim.Disk) any { return d.Sync() }) },
			"commit": func(t *rapid.T) { require.NoError(t, d.commitSyncs()) },
			"restart": func(t *rapid.T) {
				d.close()
				d, err = openDisk(folder, (*os.File).Sync)
				require.NoError(t, err)
				disks = [2]sim.Disk{boot(simulated), boot(d)}
			},
			"": look,
		})
	})
}

// noting is a sync that notes what it syncs, and what is in its folder then.
func noting(path string, notes *[]string) func(*os.File) error {
	return func(f *os.File) error {
		names, err := os.ReadDir(path)
		*notes = append(*notes, fmt.Sprintf("%s of %v", filepath.Base(f.Name()), names))
		return err
	}
}

// A killed process may have left what only the page cache has. The node takes it for durable.
func TestWhatIsFoundIsSynced(t *testing.T) {
	path := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(path, "log"), []byte("text"), 0o666))
	var synced []string
	d, err := openDisk(path, noting(path, &synced))
	require.NoError(t, err)
	defer d.close()
	assert.EqualValues(t, 4, boot(d).Open("log").Size())
	assert.Equal(t, []string{"log of [- log]", filepath.Base(path) + " of [- log]"}, synced)
}

// A power cut may leave what was written last, and nothing of what was written before. So what must not be there without the rest waits.
func TestNothingOvertakesASync(t *testing.T) {
	var synced []string
	d := newDisk(t)
	node := boot(d)
	old, next := node.Open("old"), node.Open("next")
	require.NoError(t, old.Append([]byte("old")))
	require.NoError(t, node.Sync())
	require.NoError(t, d.commitSyncs())
	d.sync = noting(d.path, &synced)

	require.NoError(t, next.Append([]byte("new")))
	require.NoError(t, node.Sync())
	assert.Empty(t, synced, "the node does not wait")
	require.NoError(t, node.Rename("next", "old"))
	assert.Equal(t, []string{"next of [- next - old]", "n1 of [- next - old]"}, synced)

	synced = nil
	for range 10 {
		require.NoError(t, old.Append([]byte("more")))
		require.NoError(t, old.Sync())
	}
	assert.Equal(t, []string{"next of [- old]", "n1 of [- old]"}, synced, "once, for the new name")
	require.NoError(t, d.commitSyncs())
	assert.Len(t, synced, 3, "the other syncs are one")

	for _, change := range []func() error{
		func() error { return old.WriteAt([]byte("x"), 0) },
		func() error { return old.Truncate(1) },
		func() error { return next.Append(nil) },
		func() error { return node.Remove("next") },
	} {
		synced = nil
		require.NoError(t, old.Append([]byte("x")))
		require.NoError(t, old.Sync())
		assert.Empty(t, synced)
		require.NoError(t, change())
		assert.NotEmpty(t, synced)
		require.NoError(t, node.Sync())
		require.NoError(t, d.commitSyncs())
	}
}

func TestManyFiles(t *testing.T) {
	d := newDisk(t)
	node := boot(d)
	for i := range 3 * mostOpen {
		require.NoError(t, node.Open(fmt.Sprint(i)).Append([]byte("x")))
		require.NoError(t, node.Sync())
		require.NoError(t, d.commitSyncs())
	}
	assert.LessOrEqual(t, d.open, mostOpen)
	for _, name := range node.List("") {
		_, err := node.Open(name).ReadAt(make([]byte, 1), 0)
		require.NoError(t, err)
	}
	assert.LessOrEqual(t, d.open, mostOpen)
}

// The processes of a cluster often start at once, and each makes the folder that they share.
func TestNodesMakeTheirFolderAtOnce(t *testing.T) {
	testtier.Long(t)
	for range 50 {
		shared := filepath.Join(t.TempDir(), "our", "new", "data")
		var nodes sync.WaitGroup
		for id := range 8 {
			nodes.Go(func() { assert.NoError(t, makeDurableDir(filepath.Join(shared, fmt.Sprint(id)))) })
		}
		nodes.Wait()
	}
}

func TestFoldersThatAreNoDisk(t *testing.T) {
	d := newDisk(t)
	_, err := openDisk(d.path, (*os.File).Sync)
	assert.ErrorContains(t, err, "is in use by another process")

	folder := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(folder, "photos"), 0o777))
	_, err = openDisk(folder, (*os.File).Sync)
	assert.ErrorContains(t, err, "photos is not a node's data file")

	file := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, nil, 0o666))
	_, err = openDisk(file, (*os.File).Sync)
	assert.Error(t, err)
}
