//go:build linux && amd64

package native

import "github.com/seedbed-sim/seedbed/guest/internal/native/backtrace"

// runtimeCall is the number of a GoRuntime's requests. Linux has no such call.
const runtimeCall = 0x5eed

// serveRuntime answers requests up to the next other stop. They draw nothing from the seed and do not count against the slice, so that
// dropping a goroutine switch from a schedule disturbs the threads as little as possible.
func (t *thread) serveRuntime() stop {
	attach := t.process.program.command.AttachRuntime
	for {
		reached := t.execute()
		r, space := &t.registers, t.process.space
		if reached != atCall || r.AX != runtimeCall || attach == nil {
			return reached
		}
		if space.runtime == nil {
			space.runtime = attach(t.process.kernel)
		}
		reply, computed := space.runtime.Serve([...]uint64{r.DI, r.SI, r.DX, r.R10, r.R8, r.R9})
		r.AX = reply
		if computed {
			t.chargeComputing()
		}
		if computed || t.system.machine.MustYield() || t.nextSignal() != 0 || t.process.kernel.FatalSignal() != 0 {
			return atRequest
		}
	}
}

// LocateInCaller returns the frames of a return address in the process that Caller returns, innermost first.
func (s *System) LocateInCaller(address uint64) []backtrace.Frame {
	return backtrace.Locate(address, &spaceReader{space: s.current.process.space, modules: map[*backing]*backtrace.Module{}})
}
