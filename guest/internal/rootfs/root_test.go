//go:build unix

package rootfs

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/disksim/disktest"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
	"github.com/seedbed-sim/seedbed/sim"
)

// makeTree creates public files that contain their own path, and symbolic links for "name->target".
func makeTree(t *testing.T, entries string) string {
	top := t.TempDir()
	for entry := range strings.FieldsSeq(entries) {
		name, target, isLink := strings.Cut(entry, "->")
		require.NoError(t, os.MkdirAll(filepath.Join(top, path.Dir(name)), 0o755))
		if isLink {
			require.NoError(t, os.Symlink(target, filepath.Join(top, name)))
			continue
		}
		require.NoError(t, os.WriteFile(filepath.Join(top, name), []byte(name), 0o755))
		for ; name != "."; name = path.Dir(name) { // whatever the umask is
			require.NoError(t, os.Chmod(filepath.Join(top, name), 0o755))
		}
	}
	return top
}

func openDirectory(t *testing.T, hostPath string) *Root {
	root, err := Directory(hostPath)
	require.NoError(t, err)
	return root
}

// node has a root below a disk that loses all unsynced changes.
type node struct {
	*vfs.FS
	t     *testing.T
	disk  *disktest.Machine
	layer *Root
	reads []string
}

func newNode(t *testing.T, root *Root) *node {
	n := &node{t: t, layer: root, disk: disktest.NewMachine(disksim.New(1, 1, disksim.Config{Crash: []disksim.Mode{disksim.LoseAll}}))}
	n.boot()
	return n
}

func (n *node) boot() {
	noteRead := func(path string) { n.reads = append(n.reads, path) }
	n.FS = vfs.New(n.disk.Boot(), vfs.Config{Now: func() int64 { return 1 }, Lower: n.layer, ReadLower: noteRead})
}

func (n *node) place(name string) vfs.Place {
	p, err := n.Resolve(n.Root, name, vfs.Follow)
	require.NoError(n.t, err, name)
	return p
}

func (n *node) read(name string) string {
	file := n.place(name).Node
	b := make([]byte, file.Size()+1)
	count, err := file.ReadAt(b, 0)
	assert.NoError(n.t, err)
	return string(b[:count])
}

func listFiles(dir *vfs.Node) (names []string) {
	for _, e := range dir.Entries() {
		if !e.Node.IsDir() {
			names = append(names, e.Node.Path())
		}
		names = append(names, listFiles(e.Node)...)
	}
	return names
}

func TestChangesLastOnlyIfSynced(t *testing.T) {
	const before, after = "d/changed d/kept d/removed old/e/f", "d/changed d/kept new/e/f"
	top := makeTree(t, before)
	n := newNode(t, openDirectory(t, top))
	for _, synced := range []bool{false, true} {
		require.NoError(t, n.place("d/removed").Unlink())
		require.NoError(t, vfs.Rename(n.place("old"), n.place("new"), vfs.Replace))
		_, err := n.place("old").Create(volume.Attributes{Mode: linux.S_IFDIR})
		require.NoError(t, err)
		changed := n.place("d/changed").Node.Open()
		_, err = changed.WriteAt([]byte("D"), 0, volume.WritePart)
		require.NoError(t, err)
		assert.Empty(t, changed.HostPath())
		assert.Equal(t, strings.Fields(after), listFiles(n.Root))

		names, text := before, "d/changed"
		if synced {
			changed.StartSync(volume.AllNames, sim.Timer{})
			n.disk.Complete(0)
			names, text = after, "D/changed"
		}
		n.disk.Crash()
		n.boot()
		assert.Equal(t, strings.Fields(names), listFiles(n.Root))
		assert.Equal(t, text, n.read("d/changed"))
	}
	assert.Equal(t, "old/e/f", n.read("new/e/f"))
	assert.Equal(t, "d/changed", newNode(t, openDirectory(t, top)).read("d/changed"))
}

func TestALookupTouchesOneFile(t *testing.T) {
	top := makeTree(t, "a b c")
	modified := time.Unix(1_000_000, 0)
	require.NoError(t, os.Chtimes(filepath.Join(top, "b"), modified, modified))
	root := openDirectory(t, top)
	n := newNode(t, root)
	b := n.place("b").Node
	assert.Equal(t, modified.UnixNano(), b.Modified)
	assert.EqualValues(t, linux.S_IFREG|0o755, b.Mode)
	assert.Nil(t, n.place("missing").Node)
	assert.Equal(t, 1, n.Root.Links())
	assert.Len(t, root.top.(*hostFile).children, 1)
	assert.Empty(t, n.reads)

	assert.Equal(t, filepath.Join(top, "b"), b.HostPath())
	assert.Equal(t, "aa", n.read("a")+n.read("a"))
	assert.Equal(t, []string{"/b", "/a"}, n.reads)
	digest, err := root.Digest("/a")
	require.NoError(t, err)
	assert.Equal(t, "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb", digest)
}

func TestLinksResolveInsideTheNode(t *testing.T) {
	outside := filepath.Join(makeTree(t, "f"), "f")
	require.NoError(t, os.Chmod(outside, 0o700))
	base := openDirectory(t, makeTree(t, "usr/bin/sh bin->/usr/bin up->../../bin loop->loop out->"+outside))
	root, err := base.With("/up/app", outside)
	require.NoError(t, err)
	n := newNode(t, root)
	n.ProvideFiles(map[string]string{"bin/sh": "provided"})
	assert.Equal(t, "provided", n.read("usr/bin/sh"))
	assert.Equal(t, "f", n.read("usr/bin/app"))
	assert.EqualValues(t, linux.S_IFREG|0o755, n.place("bin/app").Node.Mode)
	assert.Nil(t, newNode(t, base).place("bin/app").Node)

	_, err = n.Lookup(n.Root, "out", vfs.Follow)
	assert.ErrorIs(t, err, linux.ENOENT)
	_, err = root.Digest("/out")
	assert.ErrorIs(t, err, fs.ErrNotExist)
	_, err = root.With("/loop/f", outside)
	assert.ErrorContains(t, err, "too many levels")
	_, err = Directory(outside)
	assert.ErrorContains(t, err, "is not a directory")
}

func TestSystemShowsOnlyPublicFiles(t *testing.T) {
	const public = "etc/group etc/java-17/conf etc/ld.so.cache etc/passwd etc/ssl/certs/ca usr/bin/sh"
	top := makeTree(t, public+" home/ann/f etc/hosts etc/localtime etc/shadow etc/ssl/private/key usr/local/etc/rc usr/key usr/closed/f")
	require.NoError(t, os.Chmod(top+"/usr/key", 0o640))
	require.NoError(t, os.Chmod(top+"/usr/closed", 0o754))
	passwd := "ann:x:1000:1000::/home/ann:/bin/sh\nbroken\nredis:hash:101:102:ann:/var/lib/redis:/bin/false\n"
	require.NoError(t, os.WriteFile(top+"/etc/passwd", []byte(passwd), 0))
	require.NoError(t, os.WriteFile(top+"/etc/group", []byte("redis:x:102:ann\nann:x:1000:\n"), 0))
	n := newNode(t, newSystem(top))
	assert.Equal(t, strings.Fields(public), listFiles(n.Root))
	accounts := n.read("etc/passwd") + n.read("etc/group")
	assert.Contains(t, accounts, "\nredis:x:101:102::/var/lib/redis:/bin/false\n")
	assert.Contains(t, accounts, "\nredis:x:102:\n")
	assert.NotContains(t, accounts, "ann")
}

func TestAChangeOnTheHostIsAnError(t *testing.T) {
	top := makeTree(t, "cached cut gone")
	content := strings.Repeat("1234567", chunkBytes/3)
	require.NoError(t, os.WriteFile(top+"/cached", []byte(content), 0))
	root := openDirectory(t, top)
	var runs sync.WaitGroup
	for range 4 {
		runs.Go(func() { assert.Equal(t, content, newNode(t, root).read("cached")) })
	}
	runs.Wait()
	n := newNode(t, root)
	n.Root.Entries()
	require.NoError(t, os.Remove(top+"/cached"))
	require.NoError(t, os.Remove(top+"/gone"))
	require.NoError(t, os.Truncate(top+"/cut", 1))
	assert.Equal(t, content, n.read("cached"))
	require.NoError(t, root.Err())
	for _, name := range []string{"cut", "gone"} {
		_, err := n.place(name).Node.ReadAt(make([]byte, 1), 0)
		assert.ErrorIs(t, err, linux.EIO)
	}
	assert.ErrorContains(t, root.Err(), "cut changed while seedbed was using it")
}

func TestMappingAReplacedFileIsAnError(t *testing.T) {
	top := makeTree(t, "old new")
	root := openDirectory(t, top)
	assert.Equal(t, top+"/old", newNode(t, root).place("old").Node.HostPath())
	require.NoError(t, root.Err())

	require.NoError(t, os.Rename(top+"/new", top+"/old")) // as a package manager does
	newNode(t, root).place("old").Node.HostPath()
	assert.ErrorContains(t, root.Err(), "old changed while seedbed was using it")
}

func TestALargeDirectoryIsNotCopiedByARename(t *testing.T) {
	top := makeTree(t, "d/f")
	require.NoError(t, os.Truncate(top+"/d/f", 65<<20))
	n := newNode(t, openDirectory(t, top))
	assert.ErrorIs(t, vfs.Rename(n.place("d"), n.place("e"), vfs.Replace), linux.EXDEV)
}
