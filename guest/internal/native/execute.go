//go:build linux && amd64

package native

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/native/cpu"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
	"github.com/seedbed-sim/seedbed/internal/host/pulse"
)

// stop is a point at which a thread's execution is the same on every host.
type stop uint8

const (
	noStop      stop = iota // the trap depends on the host, and has had no effect of its own
	atCall                  // a system call
	atTimestamp             // behind rdtsc
	atFault
	atSpin
	atRequest // of a GoRuntime, after which other threads are due
)

const (
	maxReadings         = 128 // of the clock by one thread, before one of them is a system call
	cyclesPerNanosecond = 2
	// arithmeticFlags are cleared at a call. Linux preserves them, but CPUs differ in those that an instruction leaves undefined, and
	// they would reach memory through R11.
	arithmeticFlags = 0x8d5
)

// execute runs guest code up to the next stop.
func (t *thread) execute() stop {
	t.becomeResident()
	m := t.system.machine
	now := m.Monotonic()
	clock := t.process.space.host.Clock()
	*clock = stub.Clock{Monotonic: now, RealtimeOffset: m.Realtime() - int64(now), Readings: t.readings}
	reached := t.runToStop()
	t.spun = reached == atSpin
	t.process.kernel.AdvanceClock(min(clock.Monotonic, now+maxReadings*stub.ReadingCost))
	t.readings = min(clock.Readings, maxReadings)
	if reached == atCall {
		t.registers.Flags &^= arithmeticFlags
		t.registers.R11 &^= arithmeticFlags
		if roundDown(t.registers.IP) == stub.VDSOAddress {
			t.readings = int64(t.system.draw(maxReadings))
		}
	}
	return reached
}

// runToStop examines a thread that computes for long, at growing intervals so that honest work is hardly slowed.
func (t *thread) runToStop() stop {
	const firstProbe = 2 * time.Millisecond
	host := t.process.space.host
	reached := noStop
	if t.spun {
		reached = t.probeForSpin()
	}
	var firstTrap time.Duration // in CPU time of the host
	nextProbe := firstProbe
	for reached == noStop {
		trap := host.Run(&t.registers)
		reached = t.classifyTrap(trap)
		if reached != noStop {
			break
		}
		pulse.Beat() // to the watchdog, a wait for the host process looks like a deadlock
		if firstTrap == 0 {
			firstTrap = host.CPUTime()
		}
		computed := host.CPUTime() - firstTrap
		if limit := t.process.program.command.ComputeTime; computed > limit {
			panic(&BusyError{After: limit, Thread: t.describe()})
		}
		if trap == stub.Tick && computed >= nextProbe {
			reached = t.probeForSpin()
			nextProbe = (host.CPUTime() - firstTrap) * 3 / 2
		}
	}
	return reached
}

// classifyTrap handles the faults that seedbed has provoked to hide the host's CPU.
func (t *thread) classifyTrap(trap stub.Trap) stop {
	if trap == stub.SystemCall {
		return atCall
	}
	if trap != stub.Fault {
		return noStop
	}
	info, _ := t.process.space.host.Fault()
	if unix.Signal(info.Signal) != unix.SIGSEGV {
		return atFault
	}
	if t.isFetchFromGuardedPage() {
		return t.stepGuardedCode()
	}
	if info.Code != sentByKernel { // a page fault, and not a privileged instruction
		return atFault
	}
	reached, emulated := t.emulateInstruction()
	if !emulated {
		return atFault
	}
	return reached
}

// fetchInstruction returns the bytes at the instruction pointer, padded with zeros where they cannot be read.
func (t *thread) fetchInstruction() []byte {
	code := make([]byte, cpu.MaxInstructionBytes)
	t.process.space.host.Read(t.registers.IP, code)
	return code
}

// emulateInstruction performs the next instruction if it asks about the CPU. Only rdtsc is a stop: whether the others trap in generated
// code depends on the host.
func (t *thread) emulateInstruction() (reached stop, emulated bool) {
	code := t.fetchInstruction()
	if code[0] == cpu.Patch && !t.process.space.mayBePatched(t.registers.IP) {
		return noStop, false // the program's own hlt, with which C libraries crash
	}
	cycles := cyclesPerNanosecond * uint64(t.process.space.host.Clock().Monotonic)
	instruction := cpu.Emulate(code, &t.registers, t.system.machine.Rand().Uint64, cycles)
	if instruction == cpu.ReadsTSC {
		return atTimestamp, true
	}
	return noStop, instruction != cpu.None
}

func (t *thread) isFetchFromGuardedPage() bool {
	const instructionFetch = 1 << 4 // in the error code of a page fault
	space := t.process.space
	info, context := space.host.Fault()
	page := roundDown(info.FaultAddress())
	return context.ErrorCode&instructionFetch != 0 && slices.Contains(space.guarded, page) && space.permits(page, pageSize, unix.PROT_EXEC)
}

// stepGuardedCode single-steps while the next instruction may touch a guarded page. It returns now and then, so that a loop there
// still meets the limit on computing.
func (t *thread) stepGuardedCode() stop {
	const maxSteps = 4096
	space := t.process.space
	space.protectGuardedPages(allProtections)
	defer space.protectGuardedPages(notExecutable)
	isGuarded := func(address uint64) bool { return slices.Contains(space.guarded, roundDown(address)) }
	for range maxSteps {
		if !isGuarded(t.registers.IP) && !isGuarded(t.registers.IP+cpu.MaxInstructionBytes-1) {
			break
		}
		reached, emulated := t.emulateInstruction()
		if !emulated {
			reached = t.classifyTrap(space.host.Step(&t.registers))
		}
		if reached != noStop {
			return reached
		}
	}
	return noStop
}
