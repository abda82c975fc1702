package kernel

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

func (c *caller) fork() *caller {
	flat := &flatMemory{slices.Grow(slices.Clone(c.flat.data), growthUnit)}
	return &caller{c.Fork(flat), flat, c.used}
}

func (c *caller) createFile(path string) uint64 {
	return uint64(c.call("open", c.store([]byte(path)), linux.O_CREAT|linux.O_RDWR, 0o644))
}

// The descriptors of a new process's first pipe.
const readEnd, writeEnd = 3, 4

func TestARecordLockBelongsToItsProcess(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		parent := restart(n.Process)
		fd := parent.createFile("/lock")
		wholeFile := parent.storeWords(linux.F_WRLCK, 0, 0, 0)
		assert.Zero(t, parent.call("fcntl", fd, linux.F_SETLK, wholeFile))

		parent.fork().Close()
		child := parent.fork()
		assert.Equal(t, -int64(linux.EAGAIN), child.call("fcntl", fd, linux.F_SETLK, wholeFile))
		parent.Close()
		assert.Zero(t, child.call("fcntl", fd, linux.F_SETLK, wholeFile))
	})
}

func TestAPipeEndsWithItsLastWriter(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		parent := restart(n.Process)
		buffer := parent.storeWords(0)
		parent.call("pipe", buffer)
		child := parent.fork()
		parent.call("close", writeEnd)
		parent.call("read", readEnd, buffer, 1)
		assert.False(t, parent.blocked[0].CanResume())
		child.Close()
		assert.True(t, parent.blocked[0].CanResume())
	})
}

func TestAProcessReadsTheStoresOfAnother(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		parent := restart(n.Process)
		fd := parent.createFile("/shared")
		parent.call("ftruncate", fd, 1)
		child := parent.fork()
		address := child.call("mmap", 0, 1, linux.PROT_WRITE, linux.MAP_SHARED, fd, 0)
		parent.call("munmap", uint64(address), 1) // the same address in another process
		child.flat.data[address] = 'x'
		buffer := parent.storeWords(0)
		parent.call("read", fd, buffer, 1)
		assert.Equal(t, byte('x'), parent.flat.data[buffer])
	})
}

func TestInterruptedCalls(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		const interrupted, pipeCapacity, chunk = -int64(linux.EINTR), 64 << 10, 40_000
		c := restart(n.Process)
		expect := func(want int64, wantRestart bool) {
			result, mayRestart := c.blocked[0].Interrupt()
			assert.Equal(t, want, result)
			assert.Equal(t, wantRestart, mayRestart)
			assert.Empty(t, c.blocked)
		}
		buffer := c.storeWords(0)
		c.call("pipe", buffer)
		c.call("read", readEnd, buffer, 1)
		expect(interrupted, true)
		c.call("poll", 0, 0, 1000)
		expect(interrupted, false)
		c.call("write", writeEnd, buffer, chunk)
		c.call("write", writeEnd, buffer, chunk)
		expect(pipeCapacity-chunk, false)
		assert.Equal(t, 1, c.lookUp(writeEnd).state().references)

		c.call("fsync", c.createFile("/log"))
		assert.False(t, c.blocked[0].IsInterruptible())
	})
}
