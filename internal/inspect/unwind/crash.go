package unwind

import "slices"

// TrapStack returns the stack at TrapPC. It has at least the function that trapped, even if the stack is overwritten.
func (p *Process) TrapStack() Stack {
	frames, complete := p.unwindTrap()
	if complete {
		return p.symbolize(frames)
	}
	// The trap is on the system stack, or a return address is damaged.
	return append(p.symbolize(frames), p.CallStack()...)
}

func (p *Process) unwindTrap() (frames []physicalFrame, complete bool) {
	if p.TrapPC == 0 {
		return nil, false
	}
	// A call through a bad pointer has already pushed its return address.
	if pc := memory(p.Memory).read64(p.SP); pc>>placeBits == p.TrapPC>>placeBits {
		if frames, complete := p.unwind(pc, p.SP+8); complete {
			return frames, true
		}
	}
	return p.unwind(p.TrapPC, p.SP)
}

// FindCallBeforeTrap returns the place of the latest call that the trapping function has made, whose return address is still below
// the stack pointer. If this invocation has made none, it may be that of an earlier one.
func (p *Process) FindCallBeforeTrap() (Frame, bool) {
	pc := memory(p.Memory).read64(p.SP - 8)
	frames := p.Table.lookUp(pc).frames
	if pc>>placeBits != p.TrapPC>>placeBits || len(frames) == 0 {
		return Frame{}, false
	}
	return frames[len(frames)-1], true
}

// FindLargestRecursion returns the repeated frames, each once, and the stack size in bytes of the goroutine that has the largest
// stack among those deep in a recursion. The size is 0 if there is none.
func (p *Process) FindLargestRecursion() (cycle Stack, size uint64) {
	m, l := memory(p.Memory), &p.Table.layout
	for _, g := range p.walkList(p.FindList()) {
		allocated := m.read64(g+l.stack+stackTop) - m.read64(g+l.stack)
		if !p.isAlive(g) || allocated <= size {
			continue
		}
		if frames := p.unwindGoroutine(g); len(frames) == mostFrames {
			cycle, size = p.symbolize(frames).listRepeated(), allocated
		}
	}
	return cycle, size
}

func (s Stack) listRepeated() (repeated Stack) {
	for i, f := range s {
		if slices.Contains(s[i+1:], f) && !slices.Contains(repeated, f) {
			repeated = append(repeated, f)
		}
	}
	return repeated
}
