package guest

import (
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/wasm"
)

// Go's compiler gives function i the address (firstFunction + i) << 16, and adds the part of it that goes on. So return addresses
// on a stack can be told from other values, nearly always.
const (
	firstFunction  = 0x1000
	stackGlobal    = 0 // has the stack pointer
	mostStackBytes = 1 << 16
	mostFrames     = 12
)

// describeStack says which functions a goroutine is in, the latest first. Its stack begins at from. If it is not running, savedPC is the
// address of its program counter.
func (g *process) describeStack(from, savedPC uint32) string {
	functions := g.program.image.functionNames()
	stack, _ := g.memory.read(from, min(mostStackBytes, uint32(len(g.memory))-from))
	if savedPC != 0 {
		stack = slices.Concat(g.memory[savedPC:savedPC+8], stack)
	}
	var frames []string
	for ; len(stack) >= 8 && len(frames) < mostFrames; stack = stack[8:] {
		block, function := int(stack[0])|int(stack[1])<<8, (int(stack[2])|int(stack[3])<<8|int(stack[4])<<16)-firstFunction
		if block == 0 && len(frames) > 0 || function < 0 || function >= len(functions) || stack[5]|stack[6]|stack[7] != 0 {
			continue
		}
		name := functions[function]
		if name == "runtime.goexit" || name == "runtime.main" {
			break
		}
		if !slices.Contains(frames, name) && !strings.HasPrefix(name, "runtime.gosched") {
			frames = append(frames, name)
		}
		if name == "main.main" { // what follows is ours, or left over from earlier calls
			break
		}
	}
	if len(frames) == 0 {
		return "a place that its stack does not tell"
	}
	return strings.Join(frames, " ← ")
}

// findFailingCaller is the function that made a call which ended the program, with an arrow behind it: it is not on the stack.
func findFailingCaller(err error) string {
	const call = 2 // after a title, and the call itself
	_, trace, _ := strings.Cut(err.Error(), "wasm stack trace:")
	if lines := strings.Split(trace, "\n"); len(lines) > call {
		if name, _, ok := strings.Cut(strings.TrimSpace(lines[call]), "("); ok && name != ".runtime.exit" {
			return strings.TrimPrefix(name, ".") + " ← "
		}
	}
	return ""
}

// functionNames are the names of the program's functions, in order, without those that it imports.
func (i *image) functionNames() (names []string) {
	const ofFunctions = 1
	defer func() { _ = recover() }() // names that are cut are no reason to fail
	r := wasm.Read(i.names)
	r.Bytes(r.Number())
	for len(r.Rest()) > 0 {
		kind := r.Byte()
		part := wasm.Read(r.Bytes(r.Number()))
		if kind != ofFunctions {
			continue
		}
		for range part.Number() {
			index := part.Number()
			name := string(part.Bytes(part.Number()))
			if index >= i.imports {
				names = append(names, name)
			}
		}
	}
	return names
}
