package backtrace

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/internal/native/cpu"
	"github.com/seedbed-sim/seedbed/guest/internal/native/elftest"
)

const (
	loadAddress = 0x7000000 // differs from the linker's
	stack       = 0x9000000
)

// The addresses of the functions of program.
const (
	leaf = loadAddress + elftest.CodeOffset + 16*iota
	pusher
	framed
	plt
	start
	noCFI
	sigreturn
	nameless
)

var (
	nops    = strings.Repeat("\x90", 16)
	program = elftest.Build(
		elftest.Function{Name: "leaf", Code: nops, HasFDE: true},
		// It has pushed BP from byte 1 on, except in an epilogue at byte 4.
		elftest.Function{Name: "pusher", Code: nops, HasFDE: true, CFI: "\x41\x0e\x10\x86\x02\x43\x0a\x0e\x08\xc6\x41\x0b"},
		elftest.Function{Name: "_ZN2db6framedEi", Code: nops, HasFDE: true, CFI: "\x0c\x06\x10"}, // CFA = BP+16
		// CFA = SP + 8 + (IP&15 >= 11)<<3
		elftest.Function{Name: "plt", Code: nops, HasFDE: true, CFI: "\x0f\x0b\x77\x08\x80\x00\x3f\x1a\x3b\x2a\x33\x24\x22"},
		elftest.Function{Name: "start", Code: nops, HasFDE: true, CFI: "\x07\x10"}, // no return address
		elftest.Function{Name: "noCFI", Code: nops},
		elftest.Function{Code: "\x48\xc7\xc0\x0f\x00\x00\x00\x0f\x05" + nops[9:]},
		elftest.Function{Code: nops, HasFDE: true},
	)
)

type fakeProcess struct {
	module      *Module
	file, stack []byte
}

func (p fakeProcess) Read(address uint64, b []byte) bool {
	read := func(memory []byte, offset uint64) bool {
		return offset < uint64(len(memory)) && copy(b, memory[offset:]) == len(b)
	}
	return read(p.stack, address-stack) || read(p.file, address-loadAddress)
}

func (p fakeProcess) FindModule(address uint64) (*Module, uint64) {
	if address-loadAddress >= uint64(len(p.file)) {
		return nil, 0
	}
	return p.module, address - loadAddress
}

// signalFrame returns the words from a handler's return address to the interrupted stack, which is at stack+256.
func signalFrame(ip, sp uint64) []uint64 { return []uint64{0: sigreturn, 21: sp, 22: ip, 31: 0} }

var stacks = []struct {
	name   string
	ip, bp uint64
	words  []uint64
	want   string
}{
	{"call as the last instruction", leaf, 0, []uint64{start + 16, leaf + 1}, "leaf start"},
	{"prologue", pusher, 0, []uint64{start + 1}, "pusher start"},
	{"saved BP", pusher + 1, 0, []uint64{stack + 24, framed + 1, 0, 0, start + 1}, "pusher db::framed start"},
	{"epilogue", pusher + 4, stack + 8, []uint64{framed + 1, 0, start + 1}, "pusher db::framed start"},
	{"after an epilogue", pusher + 5, 0, []uint64{0, start + 1}, "pusher start"},
	{"PLT before its push", plt + 10, 0, []uint64{start + 1}, "plt start"},
	{"PLT after its push", plt + 11, 0, []uint64{0, start + 1}, "plt start"},
	{"outside all symbols", nameless, 0, []uint64{start + 1}, " start"},
	{"null function", 0, 0, []uint64{start + 1}, " start"},
	{"frame pointers", noCFI, stack, []uint64{stack + 16, noCFI + 1, 0, start + 1}, "noCFI noCFI start"},
	{"false frame pointer", noCFI, stack, []uint64{0, loadAddress + 8}, "noCFI"},
	{"cyclic frame pointers", noCFI, stack, []uint64{stack, noCFI + 1}, "noCFI noCFI"},
	{"signal", leaf, 0, append(signalFrame(pusher, stack+256), start+1), "leaf <signal handler called> pusher start"},
	{"cyclic signal", leaf, 0, signalFrame(leaf, stack), "leaf <signal handler called>"},
	{"unreadable stack", leaf, 0, nil, "leaf"},
	{"deep recursion", leaf, 0, slices.Repeat([]uint64{leaf + 1}, 300), "leaf" + strings.Repeat(" leaf", maxFrames-1)},
}

func joinFunctions(frames []Frame) string {
	var names []string
	for _, f := range frames {
		names = append(names, f.Function)
	}
	return strings.Join(names, " ")
}

func TestStacksAreUnwound(t *testing.T) {
	module := NewModule("/bin/db", program)
	var wg sync.WaitGroup
	for _, c := range stacks {
		wg.Go(func() {
			frames := Unwind(cpu.Registers{IP: c.ip, BP: c.bp, SP: stack}, fakeProcess{module, program, elftest.Encode(c.words)})
			assert.Equal(t, c.want, joinFunctions(frames), c.name)
		})
	}
	wg.Wait()
}

func TestFramesPrintTheirKnownParts(t *testing.T) {
	p := fakeProcess{NewModule("/bin/db", program), program, elftest.Encode([]uint64{nameless + 1, start + 1})}
	frames := Unwind(cpu.Registers{IP: 8, SP: stack}, p)
	require.Len(t, frames, 3)
	assert.Equal(t, "0x8", frames[0].String())
	assert.Equal(t, "/bin/db+0x171", frames[1].String())
	assert.Equal(t, "start (/bin/db+0x141)", frames[2].String())
	assert.Equal(t, "main at db.c:7 (/bin/db+0x10)", Frame{"/bin/db", 16, "main", "db.c", 7}.String())
}

func TestHugeCountsInALineTableAreRefused(t *testing.T) {
	const header = "\x40\x00\x00\x00\x05\x00\x08\x00\x20\x00\x00\x00\x01\x01\x01\xfb\x0e\x01"
	const pathAsString, one, huge = "\x01\x01\x08", "\x01", "\xff\xff\xff\xff\xff\x01"
	table := func(directories, files string) []byte {
		return []byte(header + pathAsString + directories + "/src\x00" + pathAsString + files + "db.c\x00")
	}
	assert.True(t, hasPlausibleCounts(table(one, one)))
	assert.False(t, hasPlausibleCounts(table(huge, one)))
	assert.False(t, hasPlausibleCounts(table(one, huge)))
}

func FuzzUnwind(f *testing.F) {
	for _, c := range stacks {
		f.Add(program, elftest.Encode(c.words), c.ip, c.bp)
	}
	f.Fuzz(func(t *testing.T, file, words []byte, ip, bp uint64) {
		r := cpu.Registers{IP: ip, BP: bp, SP: stack}
		p := fakeProcess{NewModule("file", file), file, words}
		frames := Unwind(r, p)
		require.True(t, len(frames) >= 1 && len(frames) <= maxFrames)
		require.Equal(t, frames, Unwind(r, p))
	})
}
