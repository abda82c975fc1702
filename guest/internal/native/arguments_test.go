//go:build linux && amd64

package native

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

// The memory of a thread under test has a page each of zeros, of odd values, and of a file.
const (
	zerosAddress  = 1 << 32
	valuesAddress = zerosAddress + pageSize
	fileAddress   = valuesAddress + pageSize
)

var oddValues = [][]uint64{
	{0},
	{0, 1, 2, 3, 8},
	{4, 5, 6, 7, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 24, 0x22, 0x32, 64, 65, 100, 101, 102, 0o1600, pageSize, 2 * pageSize},
	{zerosAddress, valuesAddress, valuesAddress, valuesAddress + 8, fileAddress - 1, fileAddress, fileAddress + pageSize - 4},
	{
		stub.VDSOAddress, stub.LowestAddress, stackEnd - pageSize, stackEnd, 1 << 40, 1 << 47, 1 << 31, 1 << 63,
		math.MaxInt32, math.MaxUint32, math.MaxInt64, math.MaxInt64 &^ (pageSize - 1), math.MaxUint64, math.MaxUint64 &^ (pageSize - 1),
	},
}

func TestEveryHandlerSurvivesOddArguments(t *testing.T) {
	before := countHostResources(t)
	for number := range uint64(linux.Calls) {
		if dispatch[number] != nil {
			t.Run(linux.CallName(number), func(t *testing.T) { makeOddCalls(t, number, []uint64{number}) })
		}
	}
	assert.Equal(t, before, countHostResources(t))
}

// FuzzCalls mixes the calls of some tables, so that they meet each other's results.
func FuzzCalls(f *testing.F) {
	onFiles := handlers{unix.SYS_FTRUNCATE: nil, unix.SYS_PWRITE64: nil, unix.SYS_READ: nil, unix.SYS_READV: nil, unix.SYS_FALLOCATE: nil}
	tables := []handlers{mapCalls, segmentCalls, onFiles, semaphoreCalls, futexCalls, signalCalls, timerCalls, groupCalls, waitCalls}
	for i := range tables {
		f.Add(uint64(i), uint16(0b111<<i))
	}
	f.Fuzz(func(t *testing.T, seed uint64, selection uint16) {
		numbers := []uint64{unix.SYS_MREMAP}
		for i, table := range tables {
			for number := range table {
				if selection>>i&1 != 0 {
					numbers = append(numbers, number)
				}
			}
		}
		slices.Sort(numbers)
		makeOddCalls(t, seed, numbers)
	})
}

// makeOddCalls fails if seedbed panics, if the host refuses a change of the address space, or if that ends up inconsistent.
func makeOddCalls(t *testing.T, seed uint64, numbers []uint64) {
	const calls, maxThreads = 400, 8
	random := rand.New(rand.NewPCG(seed, 0))
	drawValues := func() (values [6]uint64) {
		for i := range values {
			kind := oddValues[random.IntN(len(oddValues))]
			values[i] = kind[random.IntN(len(kind))]
		}
		return values
	}
	s := simulateCode(t, exitCode)
	s.inspect(t, func(main *thread) {
		createObjects(t, main)
		for i := 0; i < calls && !main.ended && len(s.system.threads) < maxThreads; i++ {
			main.process.space.host.Write(valuesAddress, stub.BytesOf(new(drawValues())))
			args := drawValues()
			main.makeCall(numbers[random.IntN(len(numbers))], args[:]...)
			s.system.fireTimers()
			main.deliverSignals()
		}
		if !main.ended {
			checkAreas(t, main.process.space)
		}
	})
	require.NoError(t, s.end)
}

// createObjects makes small numbers and the addresses of oddValues valid.
func createObjects(t *testing.T, main *thread) {
	for _, call := range [][]uint64{
		{unix.SYS_MMAP, zerosAddress, 2 * pageSize, readWrite, unix.MAP_PRIVATE | unix.MAP_ANONYMOUS},
		{unix.SYS_MEMFD_CREATE, zerosAddress},
		{unix.SYS_FTRUNCATE, mappedFile, pageSize},
		{unix.SYS_MMAP, fileAddress, pageSize, readWrite, unix.MAP_SHARED, mappedFile},
		{unix.SYS_SHMGET, unix.IPC_PRIVATE, pageSize},
		{unix.SYS_SEMGET, unix.IPC_PRIVATE, 3},
		{unix.SYS_TIMER_CREATE, unix.CLOCK_REALTIME, 0, valuesAddress},
		{unix.SYS_FORK},
	} {
		assert.GreaterOrEqual(t, main.makeCall(call[0], call[1:]...), int64(0), linux.CallName(call[0]))
	}
}

const mappedFile = 3

// makeCall abandons a call that blocks.
func (t *thread) makeCall(number uint64, args ...uint64) int64 {
	var a [6]uint64
	copy(a[:], args)
	r := &t.registers
	r.AX = number
	r.DI, r.SI, r.DX, r.R10, r.R8, r.R9 = a[0], a[1], a[2], a[3], a[4], a[5]
	t.beginCall()
	if t.blocked != nil {
		t.interruptCall(stub.SignalAction{})
	}
	return int64(r.AX)
}

// checkAreas checks the invariants of an address space, and that the host agrees at the edges of its areas.
func checkAreas(t *testing.T, s *space) {
	var end, committed uint64
	isReadable := func(address uint64) bool { return s.host.Read(address, make([]byte, 1)) }
	for _, a := range s.areas {
		assert.True(t, end <= a.start && a.start < a.end && isGuestRange(a.start, a.length()) && a.backing.references > 0, "%+v", a)
		if a.backing.file == nil && !a.shared { // the others may end early
			assert.Equal(t, a.protection != 0, isReadable(a.start) && isReadable(a.end-1), "%+v", a)
		}
		assert.False(t, end < a.start && (isReadable(end) || isReadable(a.start-1)), "the gap below %+v", a)
		end = a.end
		committed += a.commitment()
	}
	assert.Equal(t, committed, s.committed)
}

func TestHugeFileCannotBeMapped(t *testing.T) {
	const huge = 1 << 39
	s := simulateCode(t, exitCode)
	s.inspect(t, func(main *thread) {
		createObjects(t, main)
		assert.Equal(t, -int64(unix.EFBIG), main.makeCall(unix.SYS_FTRUNCATE, mappedFile, huge))
		assert.Equal(t, -int64(unix.EFBIG), main.makeCall(unix.SYS_PWRITE64, mappedFile, zerosAddress, 1, huge))
		other := uint64(main.makeCall(unix.SYS_MEMFD_CREATE, zerosAddress))
		assert.Zero(t, main.makeCall(unix.SYS_FTRUNCATE, other, huge))
		assert.Equal(t, -int64(unix.ENOMEM), main.makeCall(unix.SYS_MMAP, 0, pageSize, readWrite, unix.MAP_SHARED, other))
	})
	assert.Len(t, s.unsupported, 3)
}
