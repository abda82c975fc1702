//go:build linux && amd64

package native

import (
	"debug/elf"
	"encoding/binary"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/native/cpu"
	"github.com/seedbed-sim/seedbed/guest/internal/native/elftest"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

// Pieces of machine code.
const (
	systemCall = "\x0f\x05"
	// printAX writes the register's 8 bytes to the standard output.
	printAX = "\x50\x48\x89\xe6\x6a\x01\x58\x89\xc7\x6a\x08\x5a" + systemCall
	// clearTop makes the top of the stack 0, and loopWhileTopIsZero lacks only its displacement.
	clearTop, loopWhileTopIsZero = "\x6a\x00", "\x83\x3c\x24\x00\x74"
	pause                        = "\xf3\x90"
)

var exitCode = encodeCall(unix.SYS_EXIT_GROUP, 0)

func encodeCall(number uint64, args ...uint64) string {
	loads := []string{"\x48\xbf", "\x48\xbe", "\x48\xba", "\x49\xba", "\x49\xb8", "\x49\xb9"}
	code := "\x48\xb8" + string(elftest.Encode(number))
	for i, value := range args {
		code += loads[i] + string(elftest.Encode(value))
	}
	return code + systemCall
}

func repeatForEver(body string) string {
	return body + "\xe9" + string(elftest.Encode(int32(-len(body)-5)))
}

// unlessAX runs code only if AX is 0, as in a new thread or process.
func unlessAX(code string) string {
	return "\x85\xc0\x0f\x85" + string(elftest.Encode(int32(len(code)))) + code
}

func encodeThread(code string) string {
	return encodeCall(unix.SYS_CLONE, threadFlags|unix.CLONE_VM, 0) + unlessAX(code)
}

func buildCode(code string) []byte { return elftest.Build(elftest.Function{Code: code, Name: "main"}) }

func simulateCode(t testing.TB, code string) *simulation { return simulateBytes(t, buildCode(code)) }

// waitForThread loops over a body until another thread, which has the same stack, has slept for 2 ms.
func waitForThread(body string) string {
	const incrementTop = "\xff\x04\x24"
	loop := body + loopWhileTopIsZero
	return clearTop + encodeThread(encodeCall(unix.SYS_POLL, 0, 0, 2)+incrementTop+encodeCall(unix.SYS_EXIT)) + loop + string([]byte{^byte(len(loop))})
}

func TestSpinEndsInTheSameStateEveryTime(t *testing.T) {
	const rotateAL = "\xd0\xc0" // gives the cycle eight rounds, and a tick may come in any
	run := func() (string, uint64) {
		s := simulateCode(t, waitForThread(pause+rotateAL)+printAX+exitCode)
		return s.succeed(t), s.system.Digest()
	}
	wantOutput, wantDigest := run()
	for range 3 {
		output, digest := run()
		assert.Equal(t, wantOutput, output)
		assert.Equal(t, wantDigest, digest)
	}
}

func TestCountingLoopIsNeverASpin(t *testing.T) {
	const resetFlags = "\x39\xc0"
	for name, body := range map[string]string{
		"register":               "\x48\xff\xc3",
		"memory":                 "\x48\x81\x44\x24\x80\x00\x01\x00\x00", // adds 256, which keeps the parity
		"vector":                 "\x66\x0f\x76\xc9\x66\x0f\xd4\xc1",
		"upper half of a vector": "\xc5\xf5\x76\xc9\xc4\xe3\x75\x46\xc9\x08\xc5\xfd\xd4\xc1",
	} {
		s := simulateCode(t, waitForThread(body+resetFlags)+exitCode)
		s.ComputeTime = 40 * time.Millisecond
		var busy *BusyError
		require.ErrorAs(t, s.run(t).end, &busy, name)
		assert.ErrorContains(t, busy, "without a system call, in main")
	}
}

func TestInstructionsDoNotRevealTheHost(t *testing.T) {
	const readBrand, rdrand, rdtsc, joinHalves = "\xb8\x02\x00\x00\x80\x0f\xa2", "\x48\x0f\xc7\xf0", "\x0f\x31", "\x48\xc1\xe2\x20\x48\x09\xd0"
	// An indirect jump hides the rest of the code from a scan that has no symbol.
	const jumpToNext = "\x48\x8d\x05\x02\x00\x00\x00\xff\xe0"
	queries := jumpToNext + readBrand + printAX + rdrand + printAX + rdtsc + joinHalves + printAX + exitCode
	discard := encodeCall(unix.SYS_MADVISE, elftest.Base, pageSize, unix.MADV_DONTNEED)
	// This copies the 255 bytes behind it to the address in AX, and goes there.
	const moveRest = "\x48\x89\xc7\xb9\xff\x00\x00\x00\x48\x8d\x35\x04\x00\x00\x00\xf3\xa4\xff\xe0"
	move := encodeCall(unix.SYS_MMAP, 0, pageSize, allProtections, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS) + moveRest
	for name, c := range map[string]struct {
		file             []byte
		patched, guarded int
	}{
		"patched":            {buildCode(queries), 3, 0},
		"patched, discarded": {buildCode(discard + queries), 3, 0},
		"patched, copied":    {buildCode(move + queries), 3, 0},
		"guarded":            {elftest.Build(elftest.Function{Code: queries}), 0, 3},
		"guarded, discarded": {elftest.Build(elftest.Function{Code: discard + queries}, elftest.Function{Code: rdtsc + "\xc3", Name: "f"}), 1, 3},
	} {
		t.Run(name, func(t *testing.T) {
			scan := cpu.ScanCode(c.file)
			require.Len(t, scan.Sites, c.patched)
			require.Len(t, scan.Undecided, c.guarded)
			run := func(seed uint64) (results struct {
				Brand          [8]byte
				Random, Cycles uint64
			}) {
				s := simulateBytes(t, c.file)
				s.seed = seed
				require.NoError(t, binary.Read(strings.NewReader(s.succeed(t)), binary.LittleEndian, &results))
				return results
			}
			first := run(1)
			assert.Equal(t, "seed", string(first.Brand[:4]))
			assert.Less(t, first.Cycles, uint64(time.Second))
			assert.Equal(t, first, run(1))
			assert.NotEqual(t, first.Random, run(2).Random)
		})
	}
}

func TestFaultsAreCrashes(t *testing.T) {
	for code, want := range map[string]unix.Signal{
		"\x88\x00": unix.SIGSEGV, "\x0f\x0b": unix.SIGILL, "\xf7\xf0": unix.SIGFPE, "\xcc": unix.SIGTRAP,
		"\xf4\x31\xc0": unix.SIGSEGV, // hlt before xor looks like a patched rdtsc
	} {
		s := simulateCode(t, code+exitCode).run(t)
		assert.Equal(t, exitBySignal(want), s.end)
		require.Len(t, s.crashes, 1)
		assert.Contains(t, s.crashes[0].Thread.Stack[0].String(), "main")
	}
}

func TestFatalSignalStopsItsSender(t *testing.T) {
	const ownGroup = 0
	s := simulateCode(t, encodeThread(encodeCall(unix.SYS_KILL, ownGroup, uint64(unix.SIGTERM))+printAX+exitCode)+encodeCall(unix.SYS_PAUSE))
	for s.seed = range 4 {
		assert.Equal(t, exitBySignal(unix.SIGTERM), s.run(t).end)
	}
	assert.Empty(t, s.output.String())
}

func TestLimitsEndAProgram(t *testing.T) {
	const memory = 64 << 20
	const skipIfNotNegative, invalidInstruction = "\x48\x85\xc0\x79\x02", "\x0f\x0b"
	sleep := encodeCall(unix.SYS_PAUSE)
	allocate := encodeCall(unix.SYS_MMAP, 0, 1<<20, readWrite, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	before := countHostResources(t)
	for body, want := range map[string]*LimitError{
		encodeCall(unix.SYS_FORK):                         {Resource: "processes", Limit: MaxProcesses},
		encodeThread(sleep):                               {Resource: "threads", Limit: MaxThreads},
		allocate + skipIfNotNegative + invalidInstruction: {Resource: "memory", Limit: memory},
	} {
		s := simulateCode(t, repeatForEver(body))
		s.MemoryLimit = memory
		assert.Equal(t, want, s.run(t).end)
	}
	assert.Equal(t, before, countHostResources(t))
}

func TestStackFollowsItsLimit(t *testing.T) {
	const push16MiB, stackToSI, store12MiBDown = "\x68\x00\x00\x00\x01", "\x48\x89\xe6", "\x88\x84\x24\x00\x00\x40\xff"
	raise := push16MiB + push16MiB + stackToSI + encodeCall(unix.SYS_SETRLIMIT, unix.RLIMIT_STACK)
	assert.Equal(t, exitBySignal(unix.SIGSEGV), simulateCode(t, store12MiBDown+exitCode).run(t).end)
	simulateCode(t, raise+store12MiBDown+exitCode).succeed(t)
}

func TestOnlyRealOmissionsAreReported(t *testing.T) {
	code := encodeCall(unix.SYS_PRCTL, unix.PR_CAPBSET_READ, 0) + encodeCall(unix.SYS_PRCTL, unix.PR_GET_AUXV) +
		encodeCall(unix.SYS_RSEQ) + encodeCall(unix.SYS_MBIND) + encodeCall(unix.SYS_MSGGET) + exitCode
	assert.Equal(t, []string{"msgget"}, simulateCode(t, code).run(t).unsupported)
}

// headers is the start of a file of elftest, which has room for a second program header.
type headers struct {
	File        elf.Header64
	Load, Extra elf.Prog64
	Loader      [32]byte
}

func editHeaders(edit func(*headers)) []byte {
	file := buildCode(exitCode)
	var h headers
	copy(stub.BytesOf(&h), file)
	h.File.Phnum++
	edit(&h)
	copy(file, stub.BytesOf(&h))
	return file
}

func withLoader(name string) []byte {
	return editHeaders(func(h *headers) {
		h.Extra = elf.Prog64{Type: uint32(elf.PT_INTERP), Off: uint64(binary.Size(h) - len(h.Loader)), Filesz: uint64(len(h.Loader))}
		copy(h.Loader[:], name)
	})
}

var unloadableFiles = map[string][]byte{
	"is empty":                  nil,
	"is truncated":              buildCode(exitCode)[:elftest.CodeOffset],
	"is for arm64":              editHeaders(func(h *headers) { h.File.Machine = uint16(elf.EM_AARCH64) }),
	"has more static data than": editHeaders(func(h *headers) { h.Load.Memsz = 1 << 40 }),
	"which are not free":        editHeaders(func(h *headers) { h.Load.Vaddr, h.File.Entry = stub.VDSOAddress, stub.VDSOAddress }),
	`its dynamic loader "/absent" does not exist`: withLoader("/absent"),
	"is no shared library":                        withLoader(guestPath),
	`its interpreter "/absent\r" does not exist`:  []byte("#!/absent\r\n"),
	"form a loop": []byte("#!" + guestPath),
}

func TestLoaderErrors(t *testing.T) {
	for want, file := range unloadableFiles {
		err := simulateBytes(t, file).run(t).end
		assert.ErrorContains(t, err, guestPath)
		assert.ErrorContains(t, err, want)
	}
}

func TestSearchOfPATH(t *testing.T) {
	search := func(directories string) error {
		s := simulateCode(t, exitCode)
		var err error
		s.root, err = s.root.With("/other/guest", t.TempDir())
		require.NoError(t, err)
		s.Path = "guest"
		s.Env = []string{"PATH=" + directories}
		return s.run(t).end
	}
	assert.Equal(t, &kernel.Exit{}, search("/absent:/other:/app"))
	assert.ErrorContains(t, search("/other:/absent"), "/other/guest cannot be executed")
	assert.ErrorContains(t, search("/absent"), "guest is not in the node's PATH (/absent)")
}

// FuzzLoad maps and patches a file in a process of the host. It does not run the code, for which that process is no sandbox.
func FuzzLoad(f *testing.F) {
	for _, file := range unloadableFiles {
		f.Add(file)
	}
	f.Add(elftest.Build(elftest.Function{Code: "\x0f\xa2\xc3", HasFDE: true}, elftest.Function{Code: "\x0f\x31"}))
	f.Add(editHeaders(func(h *headers) {
		h.File.Type = uint16(elf.ET_DYN)
		h.Extra = elf.Prog64{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_W), Vaddr: 2 * elftest.Base, Filesz: 1, Memsz: 3 * pageSize}
	}))
	f.Fuzz(func(t *testing.T, file []byte) {
		s := simulateBytes(t, file)
		s.inspect(t, func(main *thread) {
			assert.True(t, main.process.space.permits(main.registers.IP, 1, unix.PROT_NONE))
			assert.EqualValues(t, len(s.Args), load[uint64](main, main.registers.SP))
			checkAreas(t, main.process.space)
			assert.NotEmpty(t, main.describe().Stack)
		})
		if s.end != nil {
			assert.ErrorContains(t, s.end, guestPath)
		}
	})
}
