//go:build linux && amd64

package native

import (
	"bytes"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/native/cpu"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

// maxSpinInstructions is the length of the longest loop that is recognized as a spin.
const maxSpinInstructions = 256

// spinState is everything that one instruction can observe or change.
type spinState struct {
	registers cpu.Registers
	floats    stub.PortableFloatState
	operands  string // the memory around each
}

// probeForSpin single-steps a thread to see whether it is in a cycle that only another thread can end. It returns atSpin if so, any
// other stop that it meets, or noStop.
//
// The probe starts at a point that depends on real time, but its result does not. Stepping has the same effect as running. A thread in
// a cycle stays there until a probe finds it, the number of its rounds leaves no trace, and it is left in the cycle's least state.
func (t *thread) probeForSpin() stop {
	var states []spinState
	for len(states) < 2*maxSpinInstructions {
		state, ok := t.captureSpinState()
		if !ok {
			return noStop
		}
		if len(states) == maxSpinInstructions && state != states[0] && !slices.Contains(states[1:], states[0]) {
			return noStop
		}
		states = append(states, state)
		trap := t.stepInstruction()
		if trap != stub.Stepped {
			return t.classifyTrap(trap)
		}
		// After two equal rounds, every location that the loop touches has been seen to return to its value.
		round := states[:len(states)/2]
		if slices.Equal(round, states[len(round):]) {
			t.stepToLeastState(round)
			return atSpin
		}
	}
	return noStop
}

// captureSpinState returns false if the next instruction's effects are unknown, or if stepping it would show.
func (t *thread) captureSpinState() (spinState, bool) {
	const pushFlags, operandSizePrefix, maxOperandBytes = 0x9c, 0x66, 64
	code := t.fetchInstruction()
	addresses, known := cpu.MemoryOperands(code, &t.registers)
	pushesFlags := code[0] == pushFlags || code[0] == operandSizePrefix && code[1] == pushFlags
	if !known || pushesFlags || t.registers.IP < stub.LowestAddress {
		return spinState{}, false
	}
	operands := make([]byte, len(addresses)*maxOperandBytes)
	for i, address := range addresses {
		t.process.space.host.Read(address, operands[i*maxOperandBytes:][:maxOperandBytes]) // up to the end of its map
	}
	return spinState{t.registers, t.floatState().Portable(), string(operands)}, true
}

// stepToLeastState advances a thread from the first state of a cycle to the start of its least rotation.
func (t *thread) stepToLeastState(cycle []spinState) {
	keys := make([][]byte, 2*len(cycle))
	for i := range keys {
		state := &cycle[i%len(cycle)]
		keys[i] = slices.Concat(stub.BytesOf(&state.registers), stub.BytesOf(&state.floats), []byte(state.operands))
	}
	least := 0
	for i := range cycle {
		if slices.CompareFunc(keys[i:][:len(cycle)], keys[least:][:len(cycle)], bytes.Compare) < 0 {
			least = i
		}
	}
	for range least {
		t.stepInstruction()
	}
}

// stepInstruction executes exactly one instruction. It skips pause itself, since QEMU does not trap behind that.
func (t *thread) stepInstruction() stub.Trap {
	const pause = "\xf3\x90"
	if bytes.HasPrefix(t.fetchInstruction(), []byte(pause)) {
		t.registers.IP += uint64(len(pause))
		return stub.Stepped
	}
	return t.process.space.host.Step(&t.registers)
}
