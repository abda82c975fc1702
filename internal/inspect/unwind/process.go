package unwind

import (
	"iter"
	"strings"
)

// mostFrames bounds a stack. Deeper ones lose their outermost frames.
const mostFrames = 200

// Process is a program that stands still in a call to its host. It is valid until the program continues.
type Process struct {
	Table   *Table
	Memory  []byte
	SP      uint64 // the stack pointer
	Running uint64 // the address of the running goroutine; 0 while the scheduler runs
	TrapPC  uint64 // in the function in which a trap has ended the program; otherwise 0
	// Describe names what a file descriptor refers to; it may be nil.
	Describe func(fd int32) string
}

// Goroutine is a goroutine at one moment.
type Goroutine struct {
	ID uint64
	// Process is set only for a thread of a native program. Its ID is then the kernel's, and it waits in the system call State.
	Process string
	// State is Running, Runnable, or the runtime's reason for waiting, such as "chan send" or "sync.Mutex.Lock".
	State string
	// Object describes what it waits for, if that is known: a connection, a file or a channel.
	Object    string
	Sends     bool // it waits to send on a channel, possibly in a select
	Stack     Stack
	CreatedBy Frame  // the go statement; zero for the main goroutine
	Parent    uint64 // the ID of the goroutine that executed it
}

// The states of goroutines that do not wait.
const (
	Running  = "running"
	Runnable = "runnable"
)

// Values of g.atomicstatus.
const (
	statusIdle      = 0
	statusRunnable  = 1
	statusRunning   = 2
	statusSyscall   = 3
	statusWaiting   = 4
	statusDead      = 6
	statusPreempted = 9
	statusLeaked    = 10
	statusScanning  = 0x1000
)

// List is the address of runtime.allgs, which is the same in all processes of a program.
type List uint64

// FindList searches the program's variables for the list of all goroutines: a slice of which every element points to a structure that
// points to itself as a goroutine does, and whose first element is the main goroutine. It returns 0 if there is none yet.
func (p *Process) FindList() List {
	m, l := memory(p.Memory), &p.Table.layout
	for at := p.Table.bss &^ 7; at < p.Table.bssEnd; at += 8 {
		array, length, capacity := m.read64(at), m.read64(at+8), m.read64(at+16)
		if array == 0 || length == 0 || length > capacity || capacity > 4*length || m.read64(m.read64(array)+l.id) != 1 {
			continue
		}
		for ; length > 0; length-- {
			if g := m.read64(array + 8*(length-1)); g == 0 || m.read64(g+l.sched+schedG) != g {
				break
			}
		}
		if length == 0 {
			return List(at)
		}
	}
	return 0
}

// Activity changes whenever a goroutine runs, except with a chance of 1 in 256 if it runs hundreds of times and stops at the same
// place again. It is zero for an unused slot of the list.
type Activity struct {
	ID, pc, stops uint64
	Running       bool
}

// Activities yields the Activity of each slot of the list. It is much cheaper than Goroutines.
func (p *Process) Activities(list List) iter.Seq2[int, Activity] {
	m, l := memory(p.Memory), &p.Table.layout
	return func(yield func(int, Activity) bool) {
		for slot, g := range p.walkList(list) {
			var a Activity
			if p.isAlive(g) {
				a = Activity{m.read64(g + l.id), m.read64(g + l.sched + schedPC), m.read8(g + l.stops), g == p.Running}
			}
			if !yield(slot, a) {
				return
			}
		}
	}
}

// Census is what is known of a goroutine without unwinding its stack. It is zero for an unused slot of the list.
type Census struct {
	Activity
	Address uint64 // for ReadGoroutine
	Creator uint64 // the return address of its go statement
}

// TakeCensus yields the Census of each slot of the list.
func (p *Process) TakeCensus(list List) iter.Seq2[int, Census] {
	m := memory(p.Memory)
	return func(yield func(int, Census) bool) {
		array := m.read64(uint64(list))
		for slot, activity := range p.Activities(list) {
			c := Census{Activity: activity}
			if activity.ID != 0 {
				c.Address = m.read64(array + 8*uint64(slot))
				c.Creator = m.read64(c.Address + p.Table.layout.creator)
			}
			if !yield(slot, c) {
				return
			}
		}
	}
}

// Goroutines yields the live goroutines, each with its slot in the list.
func (p *Process) Goroutines(list List) iter.Seq2[int, Goroutine] {
	return func(yield func(int, Goroutine) bool) {
		for slot, g := range p.walkList(list) {
			if p.isAlive(g) && !yield(slot, p.ReadGoroutine(g)) {
				return
			}
		}
	}
}

func (p *Process) walkList(list List) iter.Seq2[int, uint64] {
	m := memory(p.Memory)
	return func(yield func(int, uint64) bool) {
		array, length := m.read64(uint64(list)), min(m.read64(uint64(list)+8), uint64(len(m))/8)
		for i := uint64(0); list != 0 && i < length; i++ {
			if !yield(int(i), m.read64(array+8*i)) {
				return
			}
		}
	}
}

func (p *Process) readStatus(g uint64) uint64 {
	return memory(p.Memory).read32(g+p.Table.layout.status) &^ statusScanning
}

func (p *Process) isAlive(g uint64) bool {
	status := p.readStatus(g)
	return status != statusIdle && status != statusDead
}

// ReadGoroutine reads the goroutine at an address.
func (p *Process) ReadGoroutine(g uint64) Goroutine {
	m, l := memory(p.Memory), &p.Table.layout
	frames := p.unwindGoroutine(g)
	out := Goroutine{ID: m.read64(g + l.id), Parent: m.read64(g + l.parent), Stack: p.symbolize(frames)}
	if creator := p.Table.lookUp(m.read64(g + l.creator)).frames; len(creator) > 0 && out.ID != 1 {
		out.CreatedBy = creator[0]
		out.CreatedBy.Inlined = false
	}
	switch p.readStatus(g) {
	case statusRunning, statusSyscall:
		out.State = Running
	case statusRunnable, statusPreempted:
		out.State = Runnable
	default:
		p.describeWait(g, frames, &out)
	}
	return out
}

// CallStack returns the stack of the running goroutine, or nil.
func (p *Process) CallStack() Stack {
	if p.Running == 0 {
		return nil
	}
	return p.symbolize(p.unwindGoroutine(p.Running))
}

// LoopStack is CallStack for a program that was interrupted in a loop of the function with this number. Such a call of the host leaves
// no return address, so the innermost frame has the line on which its function begins.
func (p *Process) LoopStack(function int) Stack {
	if function >= 0 {
		if frames, complete := p.unwind(p.Table.EnterFunction(function), p.SP); complete {
			return p.symbolize(frames)
		}
	}
	return p.CallStack()
}

// physicalFrame is a frame on the stack, into which others may be inlined.
type physicalFrame struct {
	pc        uint64
	arguments uint64 // their address
}

func (p *Process) unwindGoroutine(g uint64) []physicalFrame {
	m, l := memory(p.Memory), &p.Table.layout
	top := m.read64(g + l.stack + stackTop)
	if p.SP < m.read64(g+l.stack) || p.SP >= top { // it has stopped, or has switched to the system stack
		frames, _ := p.unwind(m.read64(g+l.sched+schedPC), m.read64(g+l.sched))
		return frames
	}
	if frames, complete := p.unwindTrap(); complete {
		return frames
	}
	// A call of the host has pushed a return address. An interrupted loop has not, but that of its latest call is still just
	// below the stack pointer. Failing both, the innermost frame is lost.
	if frames, complete := p.unwind(m.read64(p.SP), p.SP+8); complete {
		return frames
	}
	for at := p.SP - 8; at < top; at += 8 {
		if frames, complete := p.unwind(m.read64(at), at+8); complete {
			return frames
		}
	}
	return nil
}

// unwind follows return addresses. complete means that they led to the start of a goroutine, or through mostFrames valid frames.
func (p *Process) unwind(pc, sp uint64) (frames []physicalFrame, complete bool) {
	for len(frames) < mostFrames {
		place := p.Table.lookUp(pc)
		if place.frames == nil {
			return frames, false
		}
		if place.frames[0].Function == "runtime.goexit" {
			return frames, true
		}
		sp += place.frameSize + 8
		frames = append(frames, physicalFrame{pc, sp})
		pc = memory(p.Memory).read64(sp - 8)
	}
	return frames, true
}

func (p *Process) symbolize(frames []physicalFrame) (s Stack) {
	for _, f := range frames {
		s = append(s, p.Table.lookUp(f.pc).frames...)
	}
	return s.hideInternals()
}

// findArguments returns the address of the arguments of the innermost function whose name has a prefix, or 0.
func (p *Process) findArguments(frames []physicalFrame, prefix string) uint64 {
	for _, f := range frames {
		if inlined := p.Table.lookUp(f.pc).frames; strings.HasPrefix(inlined[len(inlined)-1].Function, prefix) {
			return f.arguments
		}
	}
	return 0
}
