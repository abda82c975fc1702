package vfs_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
)

// slot is a name in a directory, which is known by its inode number.
type slot struct {
	directory uint64
	name      string
}

// snapshot has the inode number in each slot that can be reached.
type snapshot map[slot]uint64

// model makes random changes of names, and remembers the states that a crash may go back to.
type model struct {
	*machine
	t *rapid.T

	states  []snapshot       // since the last crash, oldest first
	changed map[uint64]int   // the state in which each file last gained or lost a name, or was written
	synced  map[uint64]int   // the state in which each directory was last synced
	floor   int              // under ext4, the oldest state that a crash may leave
	careful bool             // each directory is synced after each change, so a crash may lose nothing
	files   map[uint64]int64 // the size of each file at its last sync
}

// TestACrashKeepsWhatTheRulesGuarantee checks links, renames, exchanges and removals against both sets of rules.
func TestACrashKeepsWhatTheRulesGuarantee(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rules := rapid.SampledFrom([]vfs.Rules{vfs.Ext4, vfs.POSIX}).Draw(t, "rules")
		provided := map[string]string{"a/b/c": "x", "a/c": "y"}
		m := &model{machine: newMachine(t, rapid.Uint64().Draw(t, "seed"), rules, disksim.Config{}, provided), t: t}
		m.careful = rapid.IntRange(0, 3).Draw(t, "careful") == 0
		m.reset()
		for range rapid.IntRange(1, 4).Draw(t, "crashes") {
			for range rapid.IntRange(0, 40).Draw(t, "steps") {
				m.step()
			}
			m.checkDisk()
			m.crashAndCheck()
		}
	})
}

func (m *model) reset() {
	m.states, m.floor = []snapshot{m.snapshot()}, 0
	m.changed, m.synced, m.files = map[uint64]int{}, map[uint64]int{}, map[uint64]int64{}
}

func (m *model) directories() []*vfs.Node {
	all, list := walk(m.fs.Root, ""), []*vfs.Node{m.fs.Root}
	for _, path := range slices.Sorted(maps.Keys(all)) {
		if all[path].IsDir() {
			list = append(list, all[path])
		}
	}
	return list
}

func (m *model) snapshot() snapshot {
	s := snapshot{}
	for _, dir := range m.directories() {
		for _, e := range dir.Entries() {
			s[slot{dir.Number, e.Name}] = e.Node.Number
		}
	}
	return s
}

func (m *model) drawPlace() vfs.Place {
	dirs := m.directories()
	p, err := m.fs.Resolve(dirs[rapid.IntRange(0, len(dirs)-1).Draw(m.t, "directory")], rapid.SampledFrom([]string{"a", "b", "c"}).Draw(m.t, "name"), vfs.NoFollow)
	require.NoError(m, err)
	return p
}

func (m *model) step() {
	p, q := m.drawPlace(), m.drawPlace()
	var err error
	switch op := rapid.IntRange(0, 9).Draw(m.t, "operation"); {
	case p.Node == nil:
		p.Node, err = p.Create(volume.Attributes{Mode: []uint32{linux.S_IFDIR, linux.S_IFREG, linux.S_IFDIR, linux.S_IFSOCK}[op%4]})
		q = p
	case op < 4:
		if err = vfs.Rename(p, q, []vfs.RenameMode{vfs.Replace, vfs.Exchange}[op/3]); p.Node == q.Node {
			return
		}
	case op == 4:
		err, p.Dir = q.Link(p.Node), q.Dir
	case op < 7 && p.Node.IsDir():
		err, q = p.Rmdir(), p
	case op < 7:
		err, q = p.Unlink(), p
	case op == 7 && p.Node.IsRegular():
		m.run("append " + pathOf(p) + " x")
		m.changed[p.Node.Number] = len(m.states) - 1
		return
	default:
		m.syncNode([]*vfs.Node{p.Node, p.Dir}[op%2])
		return
	}
	if err != nil {
		require.Equal(m, m.states[len(m.states)-1], m.snapshot(), "a call that fails changes nothing")
		return
	}
	m.changed[p.Node.Number] = len(m.states)
	m.states = append(m.states, m.snapshot())
	if m.careful {
		m.syncNode(p.Dir)
		m.syncNode(q.Dir)
	}
}

func pathOf(p vfs.Place) string { return p.Dir.Path() + "/" + p.Name }

func (m *model) syncNode(n *vfs.Node) {
	m.sync(n, false)
	if n.IsDir() {
		m.synced[n.Number], m.floor = len(m.states)-1, len(m.states)-1
	} else {
		m.floor, m.files[n.Number] = max(m.floor, m.changed[n.Number]), n.Size()
	}
}

// checkDisk compares the names on the disk, and its usage, with the tree.
func (m *model) checkDisk() {
	var used int64
	seen := map[*vfs.Node]bool{}
	for _, n := range walk(m.fs.Root, "") {
		if !seen[n] && !n.IsProvided() {
			used += n.Size()
		}
		seen[n] = true
	}
	require.Equal(m, used, m.disk.Used())
	m.boot()
	require.Equal(m, m.states[len(m.states)-1], m.snapshot(), "a boot without a crash")
}

func (m *model) crashAndCheck() {
	m.crash()
	found, last := m.snapshot(), m.states[len(m.states)-1]
	switch {
	case m.careful:
		require.Equal(m, last, found)
	case m.rules == vfs.Ext4:
		require.Contains(m, m.states[m.floor:], found)
	default:
		m.checkEachSlot(found)
	}
	places := map[uint64]int{}
	for _, n := range walk(m.fs.Root, "") {
		places[n.Number]++
		require.GreaterOrEqual(m, n.Size(), m.files[n.Number])
		require.False(m, n.IsDir() && places[n.Number] > 1, "a directory has two names")
	}
	m.reset()
	m.checkDisk()
}

// checkEachSlot demands that each slot has what it had at some time since its directory was synced, and that a file of the first state
// is still there unless it was removed.
func (m *model) checkEachSlot(found snapshot) {
	for _, dir := range m.directories() {
		for _, name := range []string{"a", "b", "c"} {
			at := slot{dir.Number, name}
			require.True(m, slices.ContainsFunc(m.states[m.synced[dir.Number]:], func(s snapshot) bool { return s[at] == found[at] }), at)
		}
	}
	count := func(s snapshot, number uint64) (n int) {
		for _, other := range s {
			if other == number {
				n++
			}
		}
		return n
	}
	for _, number := range m.states[0] {
		if !slices.ContainsFunc(m.states, func(s snapshot) bool { return count(s, number) != 1 }) {
			require.Equal(m, 1, count(found, number), "inode %d was only moved", number)
		}
	}
}
