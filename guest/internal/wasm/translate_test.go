package wasm

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/tetratelabs/wazero"

	"github.com/seedbed-sim/seedbed/guest/internal/jit"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// TestTranslatedCodeAgreesWithTheInterpreter runs random functions with every numeric and memory instruction, deep
// expressions, and more locals than registers. Whole Go programs are compared in package guest.
func TestTranslatedCodeAgreesWithTheInterpreter(t *testing.T) {
	testtier.Long(t)
	ends := map[string]int{}
	for seed := range uint64(3000) {
		ends[compareWithInterpreter(t, seed)]++
	}
	assert.Greater(t, ends[""], 1000)
	for _, trap := range []jit.Trap{jit.OutOfBounds, jit.DivideByZero, jit.IntegerOverflow, jit.InvalidConversion} {
		assert.Positive(t, ends[trap.Error()], trap)
	}
}

func TestEndlessRecursionTraps(t *testing.T) {
	file := assembleModule([]byte{0, callFunction, 0}, []byte{0, unreachable})
	assert.Equal(t, jit.StackOverflow, runTranslated(t, file, make([]byte, memoryBytes)))
}

func FuzzTranslate(f *testing.F) {
	f.Add(uint64(1 << 40))
	f.Fuzz(func(t *testing.T, seed uint64) { compareWithInterpreter(t, seed) })
}

// compareWithInterpreter returns the trap, if any.
func compareWithInterpreter(t *testing.T, seed uint64) (trap string) {
	file, memory := generateModule(seed), make([]byte, memoryBytes)
	_, _ = rand.NewChaCha8([32]byte{byte(seed)}).Read(memory)
	interpreter := wazero.NewRuntimeWithConfig(t.Context(), wazero.NewRuntimeConfigInterpreter())
	defer interpreter.Close(t.Context())
	reference, err := interpreter.Instantiate(t.Context(), file)
	require.NoError(t, err, "seed %d", seed)
	expected, _ := reference.Memory().Read(0, memoryBytes)
	copy(expected, memory)
	if _, err = reference.ExportedFunction("f").Call(t.Context()); err == nil {
		require.NoError(t, runTranslated(t, file, memory), "seed %d", seed)
	} else {
		trap, _, _ = strings.Cut(err.Error(), "\n")
		require.EqualError(t, runTranslated(t, file, memory), trap, "seed %d", seed)
	}
	require.True(t, bytes.Equal(expected, memory), "seed %d: the memory differs", seed)
	return trap
}

func runTranslated(t *testing.T, file, memory []byte) error {
	var m Module
	for r := Read(file[8:]); len(r.Rest()) > 0; {
		m.AddSection(r.Byte(), Read(r.Bytes(r.Number())))
	}
	code, err := jit.NewCode(&m, len(m.Bodies))
	required := os.Getenv("CI") == "true" && runtime.GOOS == "linux" && runtime.GOARCH == "amd64"
	if err != nil && !required {
		t.Skip(err)
	}
	require.NoError(t, err)
	defer code.Close()
	machine, err := code.NewMachine()
	require.NoError(t, err)
	defer machine.Close()
	machine.SetMemory(memory)
	return machine.Run(0, nil)
}

// valueTypes has a letter for each type, from the code integer32 downward: int, long, float and double.
const valueTypes = "ilfd"

const localsPerType = 3

// numericTypes has the types of the operands and of the result, for each instruction from equalZero on. The saturating
// truncations follow.
var numericTypes = strings.Fields("ii" + strings.Repeat(" iii", 10) + " li" + strings.Repeat(" lli", 10) +
	strings.Repeat(" ffi", 6) + strings.Repeat(" ddi", 6) +
	" ii ii ii" + strings.Repeat(" iii", 15) + " ll ll ll" + strings.Repeat(" lll", 15) +
	strings.Repeat(" ff", 7) + strings.Repeat(" fff", 7) + strings.Repeat(" dd", 7) + strings.Repeat(" ddd", 7) +
	" li fi fi di di il il fl fl dl dl if if lf lf df id id ld ld fd fi dl if ld ii ii ll ll ll  fi fi di di fl fl dl dl")

const loadTypes, storeTypes = "ilfdiiiillllll", "ilfdiilll"

// generator writes a random function.
type generator struct {
	writer
	mayCall bool
}

// generateModule returns a function f without arguments, which calls another with two.
func generateModule(seed uint64) []byte {
	random := rand.New(rand.NewPCG(seed, 0))
	caller, callee := generator{writer{Rand: random}, true}, generator{writer{Rand: random}, false}
	caller.declareLocals(0)
	for i := range 20 {
		caller.addStatement(8 * i)
	}
	callee.declareLocals(2)
	callee.addExpression('l', 3)
	return assembleModule(caller.out, callee.out)
}

func assembleModule(caller, callee []byte) []byte {
	file := []byte("\x00asm\x01\x00\x00\x00")
	for id, body := range [][]byte{
		typeSection: {2, 0x60, 0, 0, 0x60, 2, integer32, integer32, 1, 0x7e}, functionSection: {2, 0, 1},
		memorySection: {1, 0, 1}, ExportSection: {1, 1, 'f', 0, 0},
		CodeSection: sectionOf(append(caller, endBlock), append(callee, endBlock)),
	} {
		if body != nil {
			file = append(binary.AppendUvarint(append(file, byte(id)), uint64(len(body))), body...)
		}
	}
	return file
}

func (g *generator) declareLocals(parameters byte) {
	g.add(4, localsPerType-parameters, integer32, localsPerType, 0x7e, localsPerType, 0x7d, localsPerType, 0x7c)
	for range 8 {
		kind := valueTypes[g.IntN(4)]
		g.addConstant(kind)
		g.add(localSet, g.pickLocal(kind))
	}
}

func (g *generator) pickLocal(kind byte) byte {
	return byte(strings.IndexByte(valueTypes, kind)*localsPerType + g.IntN(localsPerType))
}

// addStatement may store a result at the given address.
func (g *generator) addStatement(address int) {
	if g.IntN(5) == 0 {
		limit := 2 << g.IntN(11)
		for range 3 {
			g.addAddress(1000, limit)
		}
		g.constant(constant32, 1000)
		g.add(subtract32)
		g.add([][]byte{{extended, memoryCopy, 0, 0}, {extended, memoryFill, 0}}[g.IntN(2)]...)
		return
	}
	store := g.IntN(len(storeTypes))
	if g.IntN(2) == 0 {
		g.constant(constant32, address)
	} else {
		g.addAddress(memoryBytes-4096, 2048)
	}
	g.addExpression(storeTypes[store], g.IntN(7))
	g.access(firstStore+byte(store), 0)
}

// addAddress leaves one from base to base+span, which is a power of two.
func (g *generator) addAddress(base, span int) {
	g.addExpression('i', g.IntN(2))
	g.constant(constant32, span-1)
	g.add(integerOperators32 + bitAnd)
	g.constant(constant32, base)
	g.add(add32)
}

func (g *generator) addConstant(kind byte) {
	n := int64(1)<<[]int{0, 1, 7, 8, 31, 32, 63}[g.IntN(7)]*int64(1-2*g.IntN(2)) - int64(g.IntN(2))
	if g.IntN(2) == 0 {
		n = int64(g.Uint64()) >> g.IntN(64)
	}
	f := float64(n) * []float64{1, 1, 1, -1, 0.5, 0.3, 2, math.Inf(1)}[g.IntN(8)]
	switch kind {
	case 'i':
		g.constant(constant32, int(int32(n)))
	case 'l':
		g.constant(constant64, int(n))
	case 'f':
		g.out = binary.LittleEndian.AppendUint32(append(g.out, constantFloat32), math.Float32bits(float32(f)))
	default:
		g.out = binary.LittleEndian.AppendUint64(append(g.out, constantFloat64), math.Float64bits(f))
	}
}

func (g *generator) addExpression(kind byte, depth int) {
	operands := func(kinds ...byte) {
		for _, k := range kinds {
			g.addExpression(k, depth-1)
		}
	}
	result := integer32 - byte(strings.IndexByte(valueTypes, kind))
	switch choice := g.IntN(24); {
	case depth == 0 && choice%2 == 0 || choice == 0:
		g.addConstant(kind)
	case depth == 0 || choice == 1:
		g.add(localGet, g.pickLocal(kind))
	case choice <= 4:
		operands(kind)
		g.add(localTee, g.pickLocal(kind))
	case choice == 5:
		operands(kind, kind, 'i')
		g.add(choose)
	case choice == 6:
		operands('i')
		g.add(ifBlock, result)
		operands(kind, 'i')
		g.add(branchIf, 0, drop)
		operands(kind)
		g.add(elseBlock, plainBlock, result)
		operands(kind, 'i')
		g.add(branchTable, 2, 0, 1, 0, endBlock, localTee, g.pickLocal(kind), endBlock)
	case choice == 7:
		g.addLoad(kind)
	case choice == 8 && kind == 'l' && g.mayCall:
		operands('i', 'i')
		g.add(callFunction, 1)
	default:
		code, kinds := g.pickNumeric(kind)
		operands([]byte(kinds)...)
		g.add(code...)
		g.hideNaN(kind)
	}
}

// addLoad loads from around the end of memory.
func (g *generator) addLoad(kind byte) {
	load, offset := g.IntN(len(loadTypes)), g.IntN(2*jit.Margin)
	for loadTypes[load] != kind {
		load = g.IntN(len(loadTypes))
	}
	g.addAddress(memoryBytes-offset-g.IntN(600), 4)
	g.access(firstLoad+byte(load), offset)
}

func (g *generator) pickNumeric(result byte) (code []byte, operands string) {
	mayTrap := []byte{0x6d, 0x6e, 0x6f, 0x70, 0x7f, 0x80, 0x81, 0x82, 0xa8, 0xa9, 0xaa, 0xab, 0xae, 0xaf, 0xb0, 0xb1}
	for {
		i := g.IntN(len(numericTypes))
		operands, fits := strings.CutSuffix(numericTypes[i], string(result))
		switch op := equalZero + byte(i); {
		case !fits || slices.Contains(mayTrap, op) && g.IntN(8) > 0:
		case op > lastNumeric:
			return []byte{extended, op - lastNumeric - 1}, operands
		default:
			return []byte{op}, operands
		}
	}
}

// hideNaN replaces a computed NaN, whose bits WebAssembly leaves open.
func (g *generator) hideNaN(kind byte) {
	if equal, isFloat := map[byte]byte{'f': floatComparisons32, 'd': floatComparisons64}[kind]; isFloat {
		local := g.pickLocal(kind)
		g.add(localTee, local)
		g.addConstant(kind)
		g.add(localGet, local, localGet, local, equal, choose, localTee, local)
	}
}
