package wasm

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// TestImprovedCodeDoesTheSame runs random functions, as Go's compiler writes them, before and after. What they call moves their stack, or has
// them stop and go on later. Some move their own stack, as assembly does.
func TestImprovedCodeDoesTheSame(t *testing.T) {
	testtier.Long(t)
	ends := map[string]int{}
	engine := newEngine(t)
	for seed := range uint64(1000) {
		body := randomFunction(rand.New(rand.NewPCG(seed, 0)))
		section := sectionOf(body, switchesStacks)
		plain := runFunction(t, engine, seed, section)
		improved := runFunction(t, engine, seed, Improve(section, memoryBytes, breatheFunction, counterGlobal))
		require.Equal(t, plain, improved, "seed %d", seed)
		ends[plain.end]++
		var f function
		if f.improve(Reader{body}); f.steady > 0 {
			ends["steady"]++
		} else {
			ends["moving"]++
		}
	}
	for _, end := range []string{"returned", "panicked", "trapped", "steady", "moving"} {
		assert.Greater(t, ends[end], 20, end)
	}
}

const (
	memoryBytes = 1 << 16
	stackBegins = 40_000
	frame       = 64
	fuel        = 60_000 // where it is
	done        = 60_008 // likewise: the function has come to its end
	pointers    = 0xff00 // they lead behind this, and some out of memory

	breatheFunction, hostFunction, panicFunction, growFunction, switchFunction = 0, 1, 2, 3, 5
	counterGlobal, guardGlobal                                                 = 1, 2
)

// switchesStacks is a function that may return on another stack.
var switchesStacks = []byte{
	1, 1, integer32, globalGet, 0, localSet, stack,
	constant32, 0, callFunction, hostFunction, globalGet, 0, localTee, stack, globalSet, 0, returns, endBlock,
}

func sectionOf(functions ...[]byte) []byte {
	section := []byte{byte(len(functions))}
	for _, f := range functions {
		section = append(binary.AppendUvarint(section, uint64(len(f))), f...)
	}
	return section
}

// writer writes a function.
type writer struct {
	*rand.Rand
	out    []byte
	blocks int
	ended  int
	loops  int // 1 if the blocks are in a loop
}

func (w *writer) add(code ...byte) { w.out = append(w.out, code...) }
func (w *writer) with(code byte, operand int) {
	w.out = binary.AppendUvarint(append(w.out, code), uint64(operand))
}
func (w *writer) constant(code byte, v int) { w.out = appendSigned(append(w.out, code), int64(v)) }
func (w *writer) access(code byte, offset int) {
	w.with(code, 0)
	w.out = binary.AppendUvarint(w.out, uint64(offset))
}
func (w *writer) variable() int { return 2 + w.IntN(3) }

func randomFunction(r *rand.Rand) []byte {
	w := &writer{Rand: r, blocks: 2 + r.IntN(8), loops: min(1, r.IntN(4))}
	w.add(2, 1, integer32, 4, 0x7e) // the stack pointer, and four of 64 bits
	w.add(globalGet, 0, localSet, stack, plainBlock, noResult)
	w.add(slices.Repeat([]byte{loopBlock, noResult}, w.loops)...)
	for range w.blocks {
		w.add(plainBlock, noResult)
	}
	w.add(localGet, number)
	w.with(branchTable, 2*w.blocks-1)
	for label := range byte(w.blocks) {
		w.add(label, label)
	}
	w.add(endBlock)
	w.ended = 1
	w.prologue()
	for ; ; w.ended++ {
		for range 1 + w.IntN(6) {
			w.statement()
		}
		if w.ended == w.blocks {
			break
		}
		if w.IntN(3) == 0 {
			w.call(switchFunction, w.ended, 0)
			w.add(endBlock)
			w.forget()
		} else {
			w.add(endBlock)
		}
	}
	w.constant(constant32, done)
	w.add(constant32, 1, 0x36, 0, 0)
	w.moveStack(add32, frame)
	w.moveStack(add32, 8)
	w.add(constant32, 0, returns)
	w.add(slices.Repeat([]byte{endBlock, unreachable}, w.loops)...)
	w.add(endBlock, constant32, 1, endBlock)
	return w.out
}

func (w *writer) prologue() {
	if w.IntN(2) == 0 {
		w.add(localGet, stack, globalGet, guardGlobal, 0x4d, ifBlock, noResult) // at most
		w.call(growFunction, 0, 1)
		w.add(endBlock)
	}
	w.moveStack(subtract32, frame)
	if w.IntN(8) == 0 {
		w.add(localGet, stack, localTee, stack, globalSet, 0)
	}
}

// forget gives all variables new values: none outlives a call.
func (w *writer) forget() {
	for variable := range byte(3) {
		w.constant(constant64, pointers)
		w.add(localSet, 2+variable)
	}
}

func (w *writer) moveStack(by byte, bytes int) {
	w.add(localGet, stack)
	w.constant(constant32, bytes)
	w.add(by, localTee, stack, globalSet, 0)
}

// call calls a function, which returns to this block.
func (w *writer) call(function, returnsTo, inner int) {
	w.moveStack(subtract32, 8)
	w.add(localGet, stack)
	w.constant(constant64, 2*returnsTo)
	w.add(store64, 3, 0, constant32, 0, callFunction, byte(function), globalGet, 0, localSet, stack)
	w.with(branchIf, inner+w.blocks-w.ended+w.loops)
}

// address leaves a random one.
func (w *writer) address() {
	switch w.IntN(9) {
	case 0:
		w.add(localGet, stack)
	case 1:
		w.add(localGet, stack, extend)
		w.constant(constant64, 8*w.IntN(8))
		w.add(add64, wrap)
	case 2:
		w.constant(constant64, 8*w.IntN(1000))
		w.add(wrap)
	case 3:
		w.value()
		w.with(localTee, w.variable())
		w.add(wrap)
	default:
		w.with(localGet, w.variable())
		w.add(wrap)
	}
}

// value leaves one that can be a pointer.
func (w *writer) value() {
	switch w.IntN(4) {
	case 0:
		w.constant(constant64, pointers)
	case 1:
		w.with(localGet, w.variable())
	default:
		w.address()
		w.access([]byte{0x29, 0x31, 0x33, 0x35}[w.IntN(4)], 8*w.IntN(6))
		w.constant(constant64, pointers)
		w.add(0x84) // or
		w.constant(constant64, pointers|0xff)
		w.add(0x83) // and
	}
}

func (w *writer) statement() {
	switch w.IntN(10) {
	case 9: // a pointer into the frame
		w.add(localGet, stack, extend)
		w.with(localSet, w.variable())
	case 8:
		w.comparison()
		w.add(extend)
		w.with(localSet, w.variable())
	case 0, 1, 2:
		w.value()
		w.with(localSet, w.variable())
	case 3, 4:
		w.address()
		w.value()
		w.access([]byte{store64, 0x3c, 0x3e}[w.IntN(3)], 8*w.IntN(6))
	case 5: // a pointer that may be nil
		w.value()
		w.constant(constant64, 15)
		w.add(0x83, 0x50, ifBlock, noResult)
		w.call(panicFunction, w.ended, 1)
		w.add(endBlock)
	case 6:
		if w.loops > 0 {
			w.jump(min(w.blocks-1, (w.IntN(8*w.blocks)+7)/8)) // seldom to the beginning
		}
	case 7: // something else in an if
		w.value()
		w.constant(constant64, 1)
		w.add(0x83, wrap, ifBlock, noResult)
		w.value()
		w.with(localSet, w.variable())
		w.add(endBlock)
	}
}

// comparison leaves the result of one, which is turned round up to three times.
func (w *writer) comparison() {
	wide := w.IntN(2) == 0
	operand := func() {
		w.value()
		if w.IntN(2) == 0 { // so that signs matter
			w.constant(constant64, -1)
			w.add(0x7e) // times
		}
		if !wide {
			w.add(wrap)
		}
	}
	kind := byte(w.IntN(1 + len(opposites)))
	if operand(); kind > 0 {
		operand()
	}
	if wide {
		kind += equalZero64 - equalZero
	}
	w.add(equalZero + kind)
	for range w.IntN(4) {
		w.add([][]byte{{equalZero}, {extend, equalZero64}}[w.IntN(2)]...)
	}
}

// jump jumps sometimes, while there is fuel.
func (w *writer) jump(to int) {
	w.constant(constant32, fuel)
	w.constant(constant32, fuel)
	w.access(0x28, 0)
	w.add(constant32, 1, subtract32)
	w.access(0x36, 0)
	w.constant(constant32, fuel)
	w.access(0x28, 0)
	w.add(constant32, 0, 0x4a) // greater
	w.value()
	w.add(wrap, 0x71, ifBlock, noResult) // and
	w.constant(constant32, 2*to)
	w.add(localSet, number)
	w.with(branch, 1+w.blocks-w.ended)
	w.add(endBlock)
}

// run is one of a function: what it leaves, and who it calls.
type run struct {
	end    string
	stack  uint64
	calls  int
	memory []byte

	next   uint64 // where it goes on
	random *rand.Rand
}

type runKey struct{}

// newEngine returns one with the functions that are called.
func newEngine(t *testing.T) wazero.Runtime {
	engine := wazero.NewRuntime(t.Context())
	b := engine.NewHostModuleBuilder("host")
	i32 := []api.ValueType{api.ValueTypeI32}
	b.NewFunctionBuilder().WithGoModuleFunction(api.GoModuleFunc(func(_ context.Context, m api.Module, _ []uint64) {
		m.ExportedGlobal("counter").(api.MutableGlobal).Set(3)
	}), nil, nil).Export("breathe")
	b.NewFunctionBuilder().WithGoModuleFunction(api.GoModuleFunc(func(ctx context.Context, m api.Module, values []uint64) {
		r := ctx.Value(runKey{}).(*run)
		at := r.comeBack(m)
		if r.random.IntN(2) == 0 { // the stack grows elsewhere
			old, _ := m.Memory().Read(at, frame+8)
			old = slices.Clone(old)
			at -= uint32(8 * r.random.IntN(100))
			m.Memory().Write(at, old)
		}
		m.ExportedGlobal("stack").(api.MutableGlobal).Set(uint64(at))
		values[0] = uint64(r.random.IntN(2)) // 1: others run before it goes on
	}), i32, i32).Export("call")
	b.NewFunctionBuilder().WithGoModuleFunction(api.GoModuleFunc(func(ctx context.Context, m api.Module, values []uint64) {
		r := ctx.Value(runKey{}).(*run)
		r.comeBack(m)
		r.end, values[0] = "panicked", 1
	}), i32, i32).Export("panic")
	b.NewFunctionBuilder().WithGoModuleFunction(api.GoModuleFunc(func(ctx context.Context, m api.Module, values []uint64) {
		m.ExportedGlobal("stack").(api.MutableGlobal).Set(uint64(ctx.Value(runKey{}).(*run).comeBack(m)))
		m.ExportedGlobal("guard").(api.MutableGlobal).Set(0)
		values[0] = 1
	}), i32, i32).Export("grow")
	_, err := b.Instantiate(t.Context())
	require.NoError(t, err)
	return engine
}

// comeBack takes from the stack where a call returns to.
func (r *run) comeBack(m api.Module) (stack uint32) {
	at := uint32(m.ExportedGlobal("stack").Get())
	r.next, _ = m.Memory().ReadUint64Le(at)
	r.calls++
	return at + 8
}

// runFunction runs the first function of a section of code, as Go's scheduler does: whenever it stops, it goes on where its stack says.
func runFunction(t *testing.T, engine wazero.Runtime, seed uint64, section []byte) run {
	r := &run{random: rand.New(rand.NewPCG(seed, 1))}
	ctx := context.WithValue(t.Context(), runKey{}, r)
	m, err := engine.InstantiateWithConfig(ctx, moduleOf(section), wazero.NewModuleConfig().WithName(""))
	require.NoError(t, err, "seed %d", seed)
	defer m.Close(ctx)
	for i := range uint32(memoryBytes / 8) {
		m.Memory().WriteUint64Le(8*i, r.random.Uint64())
	}
	m.Memory().WriteUint32Le(fuel, 50)
	m.Memory().WriteUint32Le(done, 0)
	for r.end == "" {
		results, err := m.ExportedFunction("f").Call(ctx, r.next)
		if err != nil {
			require.ErrorContains(t, err, "out of bounds", "seed %d", seed)
			return run{end: "trapped"} // perhaps a bit earlier than it would have
		}
		// Go's scheduler goes on with the caller, whatever the result is. But 0 is only for a function that has come to its end.
		isDone, _ := m.Memory().ReadUint32Le(done)
		require.True(t, results[0] == 1 || isDone == 1, "seed %d", seed)
		if isDone == 1 {
			r.end = "returned"
		}
	}
	r.stack = m.ExportedGlobal("stack").Get()
	r.memory, _ = m.Memory().Read(0, memoryBytes)
	r.memory = slices.Clone(r.memory)
	r.random = nil
	return *r
}

// moduleOf is a module with a section of code.
func moduleOf(code []byte) []byte {
	m := []byte("\x00asm\x01\x00\x00\x00")
	section := func(id byte, body []byte) {
		m = append(binary.AppendUvarint(append(m, id), uint64(len(body))), body...)
	}
	name := func(s string) string { return string(rune(len(s))) + s }
	section(1, []byte{2, 0x60, 1, integer32, 1, integer32, 0x60, 0, 0})
	host := func(function string) string { return name("host") + name(function) + "\x00" }
	section(2, []byte("\x04"+host("breathe")+"\x01"+host("call")+"\x00"+host("panic")+"\x00"+host("grow")+"\x00"))
	section(3, []byte{2, 0, 0})
	section(5, []byte{1, 0, 1})
	globals := []byte{3}
	for _, value := range []int64{stackBegins, 1, stackBegins} {
		globals = append(appendSigned(append(globals, integer32, 1, constant32), value), endBlock)
	}
	section(6, globals)
	section(7, []byte("\x04"+name("f")+"\x00\x04"+name("stack")+"\x03\x00"+name("counter")+"\x03\x01"+name("guard")+"\x03\x02"))
	section(10, code)
	return m
}
