package kernel

import (
	"fmt"
	"io"
	"os"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/rootfs"
)

func startCaller(m *Machine, e Exec) *caller {
	flat := &flatMemory{make([]byte, growthUnit, 8*growthUnit)}
	e.Memory = flat
	e.Stdout, e.Stderr = io.Discard, io.Discard
	return &caller{m.Start(e), flat, linux.PageSize}
}

func (c *caller) openPath(path string, flags uint64) int64 {
	return c.call("open", c.store([]byte(path)), flags, 0o644)
}

func (c *caller) readText(fd int64) string {
	const buffer = growthUnit - linux.PageSize
	n := c.call("read", uint64(fd), buffer, linux.PageSize)
	if n < 0 {
		return linux.Errno(-n).Error()
	}
	return string(c.flat.data[buffer:][:n])
}

// runOnImage runs body on a machine whose root has an account and its data.
func runOnImage(t *testing.T, body func(m *Machine)) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, fstest.MapFS{
		"passwd": {Data: []byte("db:x:101:102::/var/lib/db:/bin/sh\n")},
		"group":  {Data: []byte("db:x:102:\ncerts:x:50:web,db\n")},
		"hosts":  {Data: []byte("of the image")},
	}))
	root, err := rootfs.Directory(t.TempDir())
	require.NoError(t, err)
	for _, name := range []string{"/etc", "/data/old"} {
		root, err = root.With(name, dir)
		require.NoError(t, err)
	}
	runNetNodes(t, func(n netNode) {
		body(Boot(n.Proc, Config{Name: "n1", Root: root, Files: map[string]string{"data/conf": ""}}))
	})
}

func TestLookUpUser(t *testing.T) {
	db := User{Name: "db", UID: 101, GID: 102, Groups: []uint32{50, 102}, Home: "/var/lib/db"}
	runOnImage(t, func(m *Machine) {
		for spec, want := range map[string]User{
			"db": db, "101": db, "db:certs": {Name: "db", UID: 101, GID: 50, Home: db.Home},
			"7": {UID: 7, Home: "/"}, "7:8": {UID: 7, GID: 8, Home: "/"},
		} {
			user, err := m.LookUpUser(spec)
			assert.NoError(t, err)
			assert.Equal(t, want, user)
		}
		for _, spec := range []string{"web", "-1", "4294967295", "db:", ":1", "db:web"} {
			_, err := m.LookUpUser(spec)
			assert.ErrorContains(t, err, "is not in the node's /etc/", spec)
		}
	})
}

func TestAUserOwnsItsDirectories(t *testing.T) {
	runOnImage(t, func(m *Machine) {
		c := startCaller(m, Exec{User: "db", Env: []string{"PWD=/data"}})
		for _, name := range []string{"new", "conf", "old/hosts", "/var/lib/db/f", "/var/run/db/f", "/tmp/f", "/dev/shm/f", "/dev/stderr"} {
			assert.Positive(t, c.openPath(name, linux.O_CREAT|linux.O_WRONLY), name)
		}
		for _, name := range []string{"/f", "/etc/passwd", "/var/lib/f"} {
			assert.Equal(t, -int64(linux.EACCES), c.openPath(name, linux.O_CREAT|linux.O_WRONLY), name)
		}
		assert.Contains(t, c.readText(c.openPath("/etc/hosts", 0)), "localhost")
		assert.Equal(t, "40\n", c.readText(c.openPath("/proc/sys/kernel/cap_last_cap", 0)))
	})
}

func TestExecObeysTheMode(t *testing.T) {
	runOnImage(t, func(m *Machine) {
		m.fs.Provide("private", linux.S_IFREG|0o744, "")
		m.fs.Provide("su", linux.S_IFREG|linux.S_ISUID|0o755, "")
		c := startCaller(m, Exec{User: "7:8"})
		_, err := c.OpenExecutable(linux.AT_FDCWD, "/private", 0)
		assert.ErrorIs(t, err, linux.EACCES)
		su, err := c.OpenExecutable(linux.AT_FDCWD, "/su", 0)
		assert.NoError(t, err)

		confined := c.fork()
		confined.call("prctl", linux.PR_SET_NO_NEW_PRIVS, 1)
		confined.ReplaceImage(su, "su", nil, nil)
		assert.EqualValues(t, 7, confined.call("geteuid"))
		c.ReplaceImage(su, "su", nil, nil)
		assert.Equal(t, Credentials{UID: 7, GID: 8, EffectiveGID: 8, SavedGID: 8}, c.Credentials())
		assert.Zero(t, c.call("setuid", 9))
		assert.Equal(t, -int64(linux.EPERM), c.call("setuid", 0))
	})
}

// sleepingTasks is a back end's process with a second thread.
type sleepingTasks struct {
	Tasks
	pid int
}

func (sleepingTasks) FormatMaps() string { return "maps" }

func (s sleepingTasks) Status() Status {
	return Status{State: 'S', Parent: 5, Group: 6, Session: 7, Threads: []int{s.pid, 999}, Running: 999}
}

func TestProcShowsOtherProcesses(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		parent := restart(n.Process)
		child := parent.fork()
		child.SetTasks(sleepingTasks{pid: child.pid})
		child.call("pipe", child.storeWords(0))
		child.call("write", writeEnd, child.store([]byte("piped")), 5)
		dir := fmt.Sprint("/proc/", child.pid)
		assert.Contains(t, parent.readText(parent.openPath(dir+"/task/999/stat", 0)), "999 (program) S 5 6 7 ")
		assert.Contains(t, parent.readText(parent.openPath(dir+"/status", 0)), "\nThreads:\t2\n")
		assert.Equal(t, "piped", parent.readText(parent.openPath(fmt.Sprint(dir, "/fd/", readEnd), 0)))
		assert.Equal(t, "maps", child.readText(child.openPath("/proc/thread-self/maps", 0)))

		maps := parent.openPath(dir+"/maps", 0)
		child.Close()
		assert.Empty(t, parent.readText(maps))
		assert.Equal(t, -int64(linux.ENOENT), parent.openPath(dir, 0))
	})
}

func (c *caller) lockByte(fd, kind, offset uint64) int64 {
	return c.call("fcntl", fd, linux.F_SETLKW, c.storeWords(kind, offset, 1, 0))
}

func TestACycleOfRecordLocksIsRefused(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		a := restart(n.Process)
		fd := a.createFile("/lock")
		b, c := a.fork(), a.fork()
		for i, p := range []*caller{a, b, c} {
			assert.Zero(t, p.lockByte(fd, linux.F_WRLCK, uint64(i)))
		}
		assert.Equal(t, int64(stillBlocked), b.lockByte(fd, linux.F_WRLCK, 2))
		assert.Equal(t, int64(stillBlocked), a.lockByte(fd, linux.F_WRLCK, 1))
		assert.Equal(t, -int64(linux.EDEADLK), c.lockByte(fd, linux.F_WRLCK, 0))
		b.blocked[0].Interrupt()
		assert.Equal(t, int64(stillBlocked), c.lockByte(fd, linux.F_WRLCK, 0))
	})
}

func TestAWaiterThatIsOvertakenGetsNoLock(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		holder := restart(n.Process)
		fd := holder.createFile("/lock")
		waiter := holder.fork()
		holder.lockByte(fd, linux.F_WRLCK, 0)
		waiter.lockByte(fd, linux.F_WRLCK, 0)
		holder.lockByte(fd, linux.F_UNLCK, 0)
		assert.True(t, waiter.blocked[0].CanResume())
		holder.lockByte(fd, linux.F_WRLCK, 0)
		_, blocked := waiter.blocked[0].Resume()
		assert.True(t, blocked)
	})
}

func TestAPrivateCopySeesStoresToSharedMaps(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		c := restart(n.Process)
		fd := c.createFile("/shared")
		c.call("ftruncate", fd, 1)
		address := c.call("mmap", 0, 1, linux.PROT_WRITE, linux.MAP_SHARED, fd, 0)
		c.flat.data[address] = 'x'
		f, err := c.OpenForMapping(int32(fd), false)
		assert.NoError(t, err)
		content, err := io.ReadAll(io.NewSectionReader(f, 0, 1))
		assert.NoError(t, err)
		assert.Equal(t, "x", string(content))
	})
}
