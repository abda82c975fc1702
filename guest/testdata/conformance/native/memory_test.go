package native

import (
	"os"
	"runtime/debug"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func mapFile(f *os.File, offset int64, length, protection int) []byte {
	return must(unix.Mmap(int(f.Fd()), offset, length, protection, unix.MAP_SHARED))
}

// storeFaults reports whether a store faults at its own address.
func storeFaults(b *byte) (faults bool) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		fault, ok := recover().(interface{ Addr() uintptr })
		faults = ok && fault.Addr() == address(b)
	}()
	*b = 'x'
	return false
}

func TestMapFollowsTheSizeOfItsFile(t *testing.T) {
	f := newFile(t, 1)
	b := mapFile(f, 0, 2*page, readWrite)
	assert.False(t, storeFaults(&b[page-1]))
	assert.True(t, storeFaults(&b[page]))
	fork(t, call(unix.SYS_UNAME, address(&b[page])).fails(unix.EFAULT)).finish()
	must(f.WriteAt([]byte("ab"), page))
	assert.False(t, storeFaults(&b[page]))
	assert.Equal(t, "xb", string(must(os.ReadFile(f.Name()))[page:]))
	require.NoError(t, f.Truncate(0))
	assert.True(t, storeFaults(&b[0]))
}

// The child runs into the fault by taking the address for a signal handler.
func TestFaultsRaiseTheirSignals(t *testing.T) {
	empty := os.NewFile(uintptr(must(unix.MemfdCreate("empty", 0))), "")
	defer empty.Close()
	for want, b := range map[unix.Signal][]byte{
		unix.SIGBUS:  mapFile(empty, 0, page, unix.PROT_READ|unix.PROT_EXEC),
		unix.SIGSEGV: mapAnonymous(page, readWrite, unix.MAP_PRIVATE),
		unix.SIGILL:  append(mapAnonymous(page, readWrite|unix.PROT_EXEC, unix.MAP_PRIVATE)[:0], 0x0f, 0x0b),
	} {
		c := fork(t, call(unix.SYS_PRCTL, unix.PR_SET_DUMPABLE, 0), setMask(unix.SIGBUS, unix.SIGSEGV, unix.SIGILL),
			setAction(unix.SIGUSR1, action{handler: address(&b[0]), flags: hasRestorer | onStack}), pause)
		assert.Equal(t, want, c.blockedIn(3).signal(unix.SIGUSR1).wait(0).Signal())
	}
}

func TestProtectionIsByPage(t *testing.T) {
	b := mapAnonymous(3*page, readWrite, unix.MAP_PRIVATE)
	require.NoError(t, unix.Mprotect(b[page:2*page], unix.PROT_READ))
	assert.Equal(t, []bool{false, true, false}, []bool{storeFaults(&b[0]), storeFaults(&b[page]), storeFaults(&b[2*page])})
}

func TestForkCopiesOnlyPrivateMemory(t *testing.T) {
	private, file := mapAnonymous(3*page, readWrite, unix.MAP_PRIVATE), mapFile(newFile(t, page), 0, page, readWrite)
	private[page] = 1
	require.NoError(t, unix.Madvise(private[page:2*page], unix.MADV_WIPEONFORK))
	require.NoError(t, unix.Madvise(private[2*page:], unix.MADV_DONTFORK))
	fork(t, call(unix.SYS_UNAME, address(&private[0])), call(unix.SYS_UNAME, address(&file[0])),
		call(unix.SYS_FUTEX, address(&private[page]), futexWait, 1, timeout(0)).fails(unix.EAGAIN),
		call(unix.SYS_UNAME, address(&private[2*page])).fails(unix.EFAULT),
	).finish()
	assert.Equal(t, []byte{0, 1, 'L'}, []byte{private[0], private[page], file[0]})
}

func TestFutexIsFoundThroughAnotherMap(t *testing.T) {
	f := newFile(t, 2*page)
	whole, tail := mapFile(f, 0, 2*page, readWrite), mapFile(f, page, page, readWrite)
	c := fork(t, call(unix.SYS_FUTEX, address(&whole[page]), futexWait)).blockedIn(0)
	require.Equal(t, 1, call(unix.SYS_FUTEX, address(&tail[0]), futexWake, 1).perform())
	c.finish()
}

func TestRemapMovesAndGrowsAFileMap(t *testing.T) {
	f := newFile(t, 3*page)
	old, target := mapFile(f, 0, 2*page, readWrite), mapAnonymous(3*page, unix.PROT_NONE, unix.MAP_PRIVATE)
	old[0] = 'a'
	_, err := unix.MremapPtr(unsafe.Pointer(&old[0]), page, nil, 3*page, 0)
	assert.Equal(t, unix.ENOMEM, err)
	must(unix.MremapPtr(unsafe.Pointer(&old[0]), page, unsafe.Pointer(&target[0]), 3*page, unix.MREMAP_MAYMOVE|unix.MREMAP_FIXED))
	old[page], target[2*page] = 'b', 'c'
	assert.Equal(t, "abc", string([]byte{target[0], target[page], must(os.ReadFile(f.Name()))[2*page]}))
}

func TestSynchronousMapIsRefused(t *testing.T) {
	_, err := unix.Mmap(int(newFile(t, page).Fd()), 0, page, readWrite, unix.MAP_SHARED_VALIDATE|unix.MAP_SYNC)
	assert.Equal(t, unix.EOPNOTSUPP, err)
}

func newSegment(t *testing.T) int {
	id := must(unix.SysvShmGet(unix.IPC_PRIVATE, page, 0o600))
	t.Cleanup(func() { unix.SysvShmCtl(id, unix.IPC_RMID, nil) })
	return id
}

func TestSegmentLivesUntilItsLastDetachment(t *testing.T) {
	id := newSegment(t)
	b := must(unix.SysvShmAttach(id, 0, 0))
	c := fork(t, call(unix.SYS_UNAME, address(&b[0])), pause).blockedIn(1)
	var status unix.SysvShmDesc
	must(unix.SysvShmCtl(id, unix.IPC_STAT, &status))
	status.Perm.Mode = 0o640
	must(unix.SysvShmCtl(id, unix.IPC_SET, &status))
	must(unix.SysvShmCtl(id, unix.IPC_RMID, nil))
	must(unix.SysvShmCtl(id, unix.IPC_STAT, &status))
	assert.EqualValues(t, 2, status.Nattch)
	assert.EqualValues(t, 0o1640, status.Perm.Mode)
	c.kill()
	assert.Equal(t, "Linux", string(b[:5]))
	require.NoError(t, unix.SysvShmDetach(b))
	_, err := unix.SysvShmCtl(id, unix.IPC_STAT, &status)
	assert.Equal(t, unix.EINVAL, err)
}

type semaphoreOperation struct{ index, change, flags int16 }

const getValue, getAll, countWaiters, setValue, setAll, undo = 12, 13, 14, 16, 17, 0x1000

func newSemaphores(t *testing.T) uintptr {
	id := call(unix.SYS_SEMGET, unix.IPC_PRIVATE, 2, 0o600).perform()
	require.GreaterOrEqual(t, id, 0)
	t.Cleanup(func() { call(unix.SYS_SEMCTL, uintptr(id), 0, unix.IPC_RMID).perform() })
	return uintptr(id)
}

func changeSemaphores(id uintptr, operations ...semaphoreOperation) step {
	var array [2]semaphoreOperation
	count := copy(array[:], operations)
	return call(unix.SYS_SEMOP, id, input(array), uintptr(count))
}

func TestSemaphoreOperationsAreAtomic(t *testing.T) {
	id := newSemaphores(t)
	values, status := share([2]uint16{}), share([13]uint64{})
	fork(t, call(unix.SYS_SEMCTL, id, 0, setAll, input([2]uint16{3, 0})),
		changeSemaphores(id, semaphoreOperation{0, -1, 0}, semaphoreOperation{1, -1, unix.IPC_NOWAIT}).fails(unix.EAGAIN),
		changeSemaphores(id, semaphoreOperation{0, -1, 0}, semaphoreOperation{1, 5, 0}),
		changeSemaphores(id, semaphoreOperation{2, 1, 0}).fails(unix.EFBIG),
		changeSemaphores(id, semaphoreOperation{0, 32767, 0}).fails(unix.ERANGE),
		call(unix.SYS_SEMTIMEDOP, id, input(semaphoreOperation{}), 1, timeout(time.Millisecond)).fails(unix.EAGAIN),
		call(unix.SYS_SEMCTL, id, 0, getAll, address(values)),
		call(unix.SYS_SEMCTL, id, 0, unix.IPC_STAT, address(status)),
	).finish()
	assert.Equal(t, [2]uint16{2, 5}, *values)
	assert.EqualValues(t, 2, status[10], "sem_nsems")
}

func TestSemaphoreWaitersSeeAnUndoAndARemoval(t *testing.T) {
	id := newSemaphores(t)
	take := changeSemaphores(id, semaphoreOperation{0, -1, undo})
	owner := fork(t, call(unix.SYS_SEMCTL, id, 0, setValue, 1), take, call(unix.SYS_SEMCTL, id, 0, getValue), pause).blockedIn(3)
	waiter := fork(t, take, take.fails(unix.EIDRM)).blockedIn(0)
	assert.Equal(t, 1, call(unix.SYS_SEMCTL, id, 0, countWaiters).perform())
	owner.kill()
	waiter.blockedIn(1)
	require.Zero(t, call(unix.SYS_SEMCTL, id, 0, unix.IPC_RMID).perform())
	waiter.finish()
}
