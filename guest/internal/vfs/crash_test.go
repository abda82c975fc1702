package vfs_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/disksim/disktest"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

// machine is a node whose tree is driven by shell-like commands.
type machine struct {
	require.TestingT
	*disktest.Machine
	disk     *disksim.Disk
	fs       *vfs.FS
	rules    vfs.Rules
	provided map[string]string
	now      int64
}

func newMachine(t require.TestingT, seed uint64, rules vfs.Rules, c disksim.Config, provided map[string]string) *machine {
	d := disksim.New(seed, 1, c)
	m := &machine{TestingT: t, Machine: disktest.NewMachine(d), disk: d, rules: rules, provided: provided}
	m.boot()
	return m
}

func (m *machine) boot() {
	m.fs = vfs.New(m.Boot(), vfs.Config{Rules: m.rules, Now: func() int64 { m.now++; return m.now }})
	m.fs.ProvideFiles(m.provided)
}

func (m *machine) crash() {
	m.Crash()
	m.boot()
}

func (m *machine) place(path string) vfs.Place {
	p, err := m.fs.Resolve(m.fs.Root, path, vfs.NoFollow)
	require.NoError(m, err, path)
	return p
}

func (m *machine) node(path string) *vfs.Node {
	n := m.place(path).Node
	require.NotNil(m, n, path)
	return n
}

func (m *machine) sync(n *vfs.Node, dataOnly bool) {
	h := n.Open()
	h.StartSync(n.SyncScope(dataOnly), sim.Timer{})
	m.Complete(0)
}

// run executes commands that are separated by semicolons.
func (m *machine) run(script string) {
	for command := range strings.SplitSeq(script, ";") {
		words := strings.Fields(command)
		if len(words) == 0 {
			continue
		}
		var err error
		switch p := m.place(words[1]); words[0] {
		case "mkdir":
			_, err = p.Create(volume.Attributes{Mode: linux.S_IFDIR})
		case "create":
			_, err = p.Create(volume.Attributes{Mode: linux.S_IFREG})
		case "append":
			_, err = p.Node.WriteAt([]byte(words[2]), p.Node.Size(), volume.WritePart)
		case "overwrite":
			_, err = p.Node.WriteAt([]byte(words[2]), 0, volume.WritePart)
		case "mv":
			err = vfs.Rename(p, m.place(words[2]), vfs.Replace)
		case "ln":
			err = m.place(words[2]).Link(p.Node)
		case "rm":
			err = p.Unlink()
		case "rmdir":
			err = p.Rmdir()
		case "fsync", "fdatasync":
			m.sync(p.Node, words[0] == "fdatasync")
		default:
			panic(command)
		}
		require.NoError(m, err, command)
	}
}

// walk returns all files by path. That of a directory ends in a slash.
func walk(dir *vfs.Node, path string) map[string]*vfs.Node {
	all := map[string]*vfs.Node{}
	for _, e := range dir.Entries() {
		name := path + e.Name
		if e.Node.IsDir() {
			name += "/"
			maps.Copy(all, walk(e.Node, name))
		}
		all[name] = e.Node
	}
	return all
}

func (m *machine) names() string {
	return strings.Join(slices.Sorted(maps.Keys(walk(m.fs.Root, ""))), " ")
}

func (m *machine) read(path string) string {
	b := make([]byte, m.node(path).Size())
	_, err := m.node(path).ReadAt(b, 0)
	require.NoError(m, err)
	return string(b)
}

var loseAll = disksim.Config{Crash: []disksim.Mode{disksim.LoseAll}}

// TestNamesAfterACrash lists all that a crash may leave. Each script starts with the durable files d/ and log.
func TestNamesAfterACrash(t *testing.T) {
	testtier.Long(t)
	for _, c := range []struct{ name, script, ext4, posix string }{
		{"fsync of a new file", "create f; fsync f", "f", "|f"},
		{"fdatasync of a new file", "create f; fdatasync f", "f", "|f"},
		{"fsync of an unchanged file", "create f; fsync log", "|f", "|f"},
		{"fsync after an append", "create f; append log x; fsync log", "f", "|f"},
		{"fdatasync after an append", "create f; append log x; fdatasync log", "f", "|f"},
		{"a name made after the append", "append log x; create f; fsync log", "|f", "|f"},
		{"fsync after an overwrite", "create f; overwrite log x; fsync log", "f", "|f"},
		{"fdatasync after an overwrite", "create f; overwrite log x; fdatasync log", "|f", "|f"},
		{"rename without a sync", "create t; fsync t; mv t f", "f|t", "|f|t"},
		{"fsync after a rename", "create t; fsync t; mv t f; fsync f", "f", "|f|t"},
		{"fdatasync after a rename", "create t; fsync t; mv t f; fdatasync f", "f|t", "|f|t"},
		{"sync of the directory", "create t; mv t f; fsync /", "f", "f"},
		{"sync of another directory", "create f; fsync d", "f", "|f"},
		{"sync of a directory behind an unsynced change", "create f; create d/g; fsync d", "d/g f", "d/g|d/g f"},
		{"new directory without a sync of its parent", "mkdir e; create e/f; fsync e", "e/ e/f", "|e/ e/f"},
		{"new directory without its own sync", "mkdir e; create e/f; fsync /", "e/ e/f", "e/|e/ e/f"},
		{"renamed directory without its own sync", "mkdir t; create t/f; mv t e; fsync /", "e/ e/f", "e/|e/ e/f"},
		{"renamed directory without a sync of its parent", "mkdir t; fsync /; mv t e; create e/f; fsync e", "e/ e/f", "e/ e/f|t/ t/f"},
		{"order of two names", "create f; create g", "|f|f g", "|f|f g|g"},
		{"move into a new directory", "create f; fsync /; mkdir d/e; mv f d/e/f", "d/e/ d/e/f|d/e/ f|f", "d/e/ d/e/f|d/e/ f|f"},
		{"removal of an emptied directory", "mkdir e; create e/f; fsync e; fsync /; mv e/f d/f; rmdir e; fsync /", "d/f", "d/f"},
		{"hard link", "create f; fsync /; ln f d/g; rm f; fsync d", "d/g", "d/g|d/g f"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for rules, want := range []string{vfs.Ext4: c.ext4, vfs.POSIX: c.posix} {
				found := map[string]bool{}
				for seed := range uint64(150) {
					m := newMachine(t, seed, vfs.Rules(rules), disksim.Config{}, nil)
					m.run("mkdir d; create log; append log xx; fsync log; fsync /;" + c.script)
					m.crash()
					names := strings.Fields(m.names())
					require.Subset(t, names, []string{"d/", "log"})
					found[strings.Join(slices.DeleteFunc(names, func(s string) bool { return s == "d/" || s == "log" }), " ")] = true
				}
				assert.Equal(t, want, strings.Join(slices.Sorted(maps.Keys(found)), "|"), "rules %d", rules)
			}
		})
	}
}

func TestInodesOutlastACrash(t *testing.T) {
	m := newMachine(t, 1, vfs.Ext4, loseAll, nil)
	m.run("create z; append z text; mkdir a; ln z a/link")
	_, err := m.place("s").Create(volume.Attributes{Mode: linux.S_IFLNK | 0o777, Target: "a/link"})
	require.NoError(t, err)
	require.NoError(t, m.node("z").ChangeAttributes(func(a *volume.Attributes) { a.Mode, a.UID = linux.S_IFREG|0o640, 7 }))
	m.run("fsync z")
	before := *m.node("z").Attributes
	m.crash()
	n, err := m.fs.Lookup(m.fs.Root, "s", vfs.Follow)
	require.NoError(t, err)
	assert.Same(t, m.node("z"), n)
	assert.Equal(t, before, *n.Attributes)
	assert.Equal(t, 2, n.Links())
	assert.EqualValues(t, 4, m.disk.Used(), "a file with two names counts once")
	assert.Equal(t, []string{"a/", "a/link", "s", "z"}, m.Boot().List(""))
}

func TestProvidedFilesAreCopiedOnWrite(t *testing.T) {
	for _, rules := range []vfs.Rules{vfs.Ext4, vfs.POSIX} {
		m := newMachine(t, 1, rules, loseAll, map[string]string{"p/a": "A", "p/b": "B", "p/c": "C", "q/d": "D"})
		number := m.node("p/a").Number
		script := "append p/a x; rm p/b; create p/new; mv q r;"
		m.run(script)
		m.crash()
		assert.Equal(t, "p/ p/a p/b p/c q/ q/d", m.names())
		assert.Equal(t, "ABD", m.read("p/a")+m.read("p/b")+m.read("q/d"), "an unsynced change must not lose the original")
		m.run(script + "fsync p/a; fsync p; fsync /")
		m.crash()
		assert.Equal(t, "p/ p/a p/c p/new r/ r/d", m.names())
		assert.Equal(t, "AxCD", m.read("p/a")+m.read("p/c")+m.read("r/d"))
		assert.Equal(t, number, m.node("p/a").Number)
		m.disk.Wipe()
		m.boot()
		assert.Equal(t, "p/ p/a p/b p/c q/ q/d", m.names())
	}
}

func TestAFullDiskTakesPartOfAWrite(t *testing.T) {
	m := newMachine(t, 1, vfs.Ext4, disksim.Config{Capacity: 10}, nil)
	m.run("create f; create g; append f 1234")
	require.NoError(t, m.node("g").Allocate(volume.Extent{End: 3}))
	n, err := m.node("f").WriteAt([]byte("abcdefgh"), 2, volume.WritePart)
	require.NoError(t, err)
	assert.Equal(t, 5, n)
	assert.Equal(t, "12abcde", m.read("f"))
	_, err = m.node("f").WriteAt([]byte("x"), 7, volume.WritePart)
	assert.Equal(t, linux.ENOSPC, err)
	assert.Equal(t, linux.ENOSPC, m.node("g").Allocate(volume.Extent{End: 4}))
	m.run("append g xyz; rm f; append g more")
	assert.Equal(t, "xyzmore", m.read("g"))
}

func TestHolesCostNothing(t *testing.T) {
	const far = 1 << 42
	for seed := range uint64(30) {
		m := newMachine(t, seed, vfs.Ext4, disksim.Config{Capacity: 10}, nil)
		m.run("create f")
		require.NoError(t, m.node("f").Truncate(far))
		m.run("append f x; fsync f")
		assert.EqualValues(t, 1, m.disk.Used())
		require.NoError(t, m.node("f").Truncate(0))
		assert.Zero(t, m.disk.Used())
		m.crash()
		assert.Contains(t, []int64{0, far + 1}, m.node("f").Size())
		var b [2]byte
		_, err := m.node("f").ReadAt(b[:], far-1)
		require.NoError(t, err)
		if b[1] != 0 {
			assert.Equal(t, "\x00x", string(b[:]))
			assert.Equal(t, volume.Extents{{Off: far, End: far + 1}}, m.node("f").Extents())
		}
	}
}

func TestOrderOfADirectoryDependsOnTheSeed(t *testing.T) {
	m := newMachine(t, 1, vfs.Ext4, loseAll, nil)
	m.run("create a; create b; create c")
	orders := map[string]bool{}
	for seed := range uint64(100) {
		var order strings.Builder
		for _, e := range m.fs.Root.List(seed) {
			order.WriteString(e.Name)
		}
		orders[order.String()] = true
	}
	assert.Len(t, orders, 6)
}

// plainDisk hides that a disk can be mounted.
type plainDisk struct{ sim.FileSystem }

func TestADiskWithoutVolumesHoldsATree(t *testing.T) {
	m := newMachine(t, 1, vfs.Ext4, loseAll, nil)
	boot := func() {
		m.fs = vfs.New(plainDisk{m.Boot().(sim.FileSystem)}, vfs.Config{Now: func() int64 { return 0 }})
	}
	boot()
	m.run("mkdir a; create a/t; append a/t new; create a/f; create a/g; mv a/t a/f; rm a/g; mv a b; fsync b/f")
	assert.Equal(t, linux.EPERM, m.place("link").Link(m.node("b/f")))
	m.Crash()
	boot()
	assert.Equal(t, "b/ b/f", m.names())
	assert.Equal(t, "new", m.read("b/f"))
}
