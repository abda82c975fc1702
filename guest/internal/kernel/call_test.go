package kernel

import (
	"encoding/binary"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/internal/inet"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// flatMemory is an address space that can grow to its capacity.
type flatMemory struct{ data []byte }

func (m *flatMemory) Size() uint64  { return uint64(len(m.data)) }
func (m *flatMemory) Limit() uint64 { return uint64(cap(m.data)) }

func (m *flatMemory) Bytes(address, length uint64) ([]byte, bool) {
	if address > m.Size() || length > m.Size()-address {
		return nil, false
	}
	return m.data[address:][:length:length], true
}

func (m *flatMemory) Grow(length uint64) (uint64, bool) {
	address := m.Size()
	if length > m.Limit()-address {
		return 0, false
	}
	m.data = m.data[:address+length]
	return address, true
}

// caller makes system calls by their names.
type caller struct {
	*Process
	flat *flatMemory
	used uint64 // the next free address
}

// restart ends the machine's process, and starts one with a memory.
func restart(p *Process) *caller {
	p.Close()
	flat := &flatMemory{make([]byte, growthUnit, 8*growthUnit)}
	return &caller{p.Start(Exec{Memory: flat, Stdout: io.Discard, Stderr: io.Discard}), flat, linux.PageSize}
}

// store copies data to the process's memory, and returns its address.
func (c *caller) store(data []byte) uint64 {
	address := c.used
	c.used += uint64(copy(c.flat.data[address:], data)+8) &^ 7
	return address
}

func (c *caller) storeWords(words ...uint64) uint64 {
	var b []byte
	for _, word := range words {
		b = binary.LittleEndian.AppendUint64(b, word)
	}
	return c.store(b)
}

// stillBlocked is the result of a call that has none yet.
const stillBlocked = math.MinInt64

func (c *caller) call(name string, arguments ...uint64) int64 {
	var args [6]uint64
	copy(args[:], arguments)
	result, blocked := c.Syscall(0, uint64(linux.CallNumber(name)), &args)
	if blocked {
		return stillBlocked
	}
	return result
}

func TestExitClosesTheFilesOfBlockedCalls(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		p := n.Process
		for range 2 {
			c := restart(p)
			listener := uint64(c.call("socket", linux.AF_INET, linux.SOCK_STREAM))
			assert.Zero(t, c.call("bind", listener, c.store(sockaddr(inet.Any4, 80)), linux.SockaddrInSize))
			assert.Zero(t, c.call("listen", listener, 1))
			assert.Equal(t, int64(stillBlocked), c.call("accept", listener))
			p = c.Process
		}
	})
}

func TestOverlappingVectorsAreBounded(t *testing.T) {
	runNetNodes(t, func(n netNode) {
		c := restart(n.Process)
		vectors := c.storeWords(slices.Repeat([]uint64{linux.PageSize, 50_000}, 1024)...)
		assert.Equal(t, int64(c.flat.Limit()), c.call("writev", 1, vectors, 1024))
	})
}

// oddArguments returns values that a program may pass by mistake, and pointers to structures that let calls get far.
func oddArguments(c *caller) (numbers, pointers []uint64) {
	for _, n := range []int64{
		-1, linux.AT_FDCWD, 8, 12, 16, 28, 64, linux.O_CREAT | linux.O_RDWR, linux.O_NONBLOCK, linux.O_PATH, linux.O_TMPFILE | linux.O_RDWR,
		linux.PageSize, 2 * linux.PageSize, growthUnit, growthUnit + linux.PageSize, math.MinInt32, 1 << 43, 1 << 44, math.MaxInt64,
		math.MaxInt64 - linux.PageSize + 1, math.MinInt64,
	} {
		numbers = append(numbers, uint64(n))
	}
	for _, name := range []string{
		"", "/", ".", "..", "a", "b", "a/b", "a/", "/dev", "/dev/null", "/dev/shm/a", "/etc", "/etc/hosts", "/proc/self", "/proc/self/cwd",
		"/proc/self/stat", "/proc/self/fd", "/dev/fd/3", "/dev/fd/5", "/dev/fd/7", "user.a",
	} {
		pointers = append(pointers, c.store([]byte(name)))
	}
	vector := c.storeWords(2*linux.PageSize, 5000, 0, 0)
	rights := c.store(linux.AppendControl(nil, linux.SOL_SOCKET, linux.SCM_RIGHTS, linux.Append(nil, int32(5))))
	return numbers, append(pointers, vector, c.storeWords(0, 0, vector, 1, rights, 24, 0, 0), c.storeWords(1, 1, 0, 1), c.storeWords(math.MaxInt64, 1),
		c.store(sockaddr(inet.Loopback4, 80)), c.store(sockaddr(inet.Any6, 80)), c.store([]byte("\x01\x00a")), c.store([]byte("\x01\x00\x00a")))
}

func openFilesOfAllKinds(c *caller) {
	file := uint64(c.call("open", c.store([]byte("a")), linux.O_CREAT|linux.O_RDWR))
	c.call("write", file, linux.PageSize, 5000)
	c.call("mmap", 0, growthUnit, linux.PROT_READ|linux.PROT_WRITE, linux.MAP_SHARED, file)
	c.call("open", c.store([]byte("/")))
	c.call("socketpair", linux.AF_UNIX, linux.SOCK_STREAM, 0, c.storeWords(0))
	c.call("pipe", c.storeWords(0))
	c.call("epoll_create1")
	c.call("epoll_create1")
	c.call("inotify_init")
	c.call("timerfd_create")
	c.call("write", uint64(c.call("memfd_create", c.storeWords(0))), linux.PageSize, 5000)
	c.call("open", c.store([]byte("/etc/hosts")), linux.O_RDWR)
	c.call("socket", linux.AF_INET, linux.SOCK_DGRAM)
	listener, address := uint64(c.call("socket", linux.AF_INET, linux.SOCK_STREAM)), c.store(sockaddr(inet.Loopback4, 80))
	c.call("bind", listener, address, linux.SockaddrInSize)
	c.call("listen", listener, 1)
	c.call("connect", uint64(c.call("socket", linux.AF_INET, linux.SOCK_STREAM)), address, linux.SockaddrInSize)
	c.call("accept", listener)
}

func TestOddArgumentsNeverCrashTheHost(t *testing.T) {
	testtier.Long(t)
	// These end the process, or may copy 2 GiB of a hole.
	excluded := []string{"exit", "exit_group", "kill", "tkill", "tgkill", "sendfile", "copy_file_range"}
	var names []string
	for number, h := range dispatch {
		if name := linux.CallName(uint64(number)); h != nil && !slices.Contains(excluded, name) {
			names = append(names, name)
		}
	}
	for seed := range uint64(len(names)) {
		runNetNodes(t, func(n netNode) {
			c := restart(n.Process)
			openFilesOfAllKinds(c)
			r, focus := rand.New(rand.NewPCG(seed, 0)), names[seed%uint64(len(names))]
			require.NotPanics(t, func() { callAtRandom(c, r, focus, names) }, "seed %d", seed)
		})
	}
}

// callAtRandom makes many calls of one name, and a few others in between.
func callAtRandom(c *caller, r *rand.Rand, focus string, names []string) {
	defer c.Close()
	defer func() {
		if p := recover(); p != nil && c.program.fatal == 0 { // a file that outgrows its map kills the process
			panic(p)
		}
	}()
	numbers, pointers := oddArguments(c)
	pristine := slices.Clone(c.flat.data[:c.used])
	for i := range 2000 {
		var args [6]uint64
		for k := range args {
			args[k] = [...]uint64{0, r.Uint64N(4), r.Uint64N(20), numbers[r.IntN(len(numbers))], pointers[r.IntN(len(pointers))]}[r.IntN(5)]
		}
		if r.IntN(2) == 0 { // most calls take a descriptor and a pointer
			args[0], args[1] = r.Uint64N(20), pointers[r.IntN(len(pointers))]
		}
		c.call(focus, args[:]...)
		if r.IntN(4) == 0 {
			c.call(names[r.IntN(len(names))], args[:]...)
		}
		copy(c.flat.data, pristine)
		if i%100 == 0 {
			c.Wait(c.Monotonic()+time.Millisecond, func() bool {
				c.Resume(func(uint64, int64) {})
				return false
			})
		}
	}
}

// shiftedMemory begins at the address of a native stack.
type shiftedMemory struct{ *flatMemory }

const shiftedBase = 0x7ffc_0000_0000

func (m shiftedMemory) Bytes(address, length uint64) ([]byte, bool) {
	return m.flatMemory.Bytes(address-shiftedBase, length)
}

func TestPathsAreReadAnywhereInSparseMemory(t *testing.T) {
	const path = "/etc/hosts\x00"
	runNetNodes(t, func(n netNode) {
		c := restart(n.Process)
		c.memory = shiftedMemory{c.flat}
		for _, offset := range []uint64{0, linux.PageSize - 3, growthUnit - uint64(len(path))} {
			copy(c.flat.data[offset:], path)
			assert.Positive(t, c.call("open", shiftedBase+offset), offset)
		}
		c.flat.data[growthUnit-1] = 'x'
		assert.Equal(t, -int64(linux.EFAULT), c.call("open", shiftedBase+growthUnit-1))
	})
}
