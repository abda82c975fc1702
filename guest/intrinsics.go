package guest

import (
	"math"

	"github.com/seedbed-sim/seedbed/guest/internal/intrinsic"
	"github.com/seedbed-sim/seedbed/guest/internal/wasm"
)

// runIntrinsic does the work of a hooked function, unless the original would enter the scheduler: to grow its stack, or
// because its time slice has ended or may end.
func (g *process) runIntrinsic(f *intrinsic.Function) uint64 {
	in := g.instance
	sp, goroutine := uint32(in.globals[stackGlobal].Get()), uint32(in.globals[goroutineGlobal].Get())
	if uint64(sp) <= g.memory.read64(goroutine+stackGuardOffset)+f.Stack {
		return wasm.Proceed
	}
	left := int(uint32(in.counter.Get()))
	g.intrinsicCall = intrinsic.Call{Memory: g.memory, Arguments: sp + 8, MostTurns: left}
	if f.IsLeaf {
		g.intrinsicCall.MostTurns = math.MaxInt
	}
	turns, ok := g.intrinsicCall.Run(f)
	if !ok {
		return wasm.Proceed
	}
	for ; turns > left; turns, left = turns-left, iterationsPerHostCall {
		in.counter.Set(0)
		g.accountForWork()
		resetLoopCounter(call{process: g})
	}
	in.counter.Set(uint64(left - turns))
	in.globals[stackGlobal].Set(uint64(sp + 8))
	return wasm.Returned
}
