package x86

import "encoding/binary"

// Assembler collects one function at a time. Code that seldom runs is placed far from the rest, so that it takes no
// room in the CPU's caches and the usual path takes no branches.
type Assembler struct {
	sections [4][]byte // the hot code, its cold paths, their cold paths, and so on
	section  int
	labels   []position
	jumps    []jump
}

// Label is the target of jumps and calls. The zero value is no label.
type Label int

type position struct{ section, offset int }

// Sections of labels that are not in the function.
const (
	unbound  = -1
	external = -2
)

type jump struct {
	end position // of the instruction, whose last four bytes are the displacement
	to  Label
}

// Alignment is that of each section's address.
const Alignment = 8

// Emit appends raw bytes.
func (a *Assembler) Emit(code ...byte) {
	a.sections[a.section] = append(a.sections[a.section], code...)
}

func (a *Assembler) here() position { return position{a.section, len(a.sections[a.section])} }

// Cold places the code that emit writes out of line. It must not fall through.
func (a *Assembler) Cold(emit func()) {
	a.section++
	emit()
	a.section--
}

// NewLabel returns a label that is yet to be bound.
func (a *Assembler) NewLabel() Label { return a.addLabel(position{section: unbound}) }

// Here returns a label for the next instruction.
func (a *Assembler) Here() Label { return a.addLabel(a.here()) }

// At returns a label for an offset in the memory that Link writes to.
func (a *Assembler) At(offset int) Label { return a.addLabel(position{external, offset}) }

func (a *Assembler) addLabel(p position) Label {
	a.labels = append(a.labels, p)
	return Label(len(a.labels))
}

// Bind makes l the label of the next instruction.
func (a *Assembler) Bind(l Label) { a.labels[l-1] = a.here() }

// Jump jumps if c holds.
func (a *Assembler) Jump(c Condition, to Label) {
	if c == Always {
		a.emitRelative(to, 0xe9)
	} else {
		a.emitRelative(to, 0x0f, 0x80|byte(c))
	}
}

// Call emits a call.
func (a *Assembler) Call(to Label) { a.emitRelative(to, 0xe8) }

// PatchableCall emits a call within one aligned word, so that other CPUs fetch either its old or its new target.
func (a *Assembler) PatchableCall(to Label) {
	nops := [Alignment]string{4: "\x0f\x1f\x40\x00", 5: "\x0f\x1f\x00", 6: "\x66\x90", 7: "\x90"}
	a.Emit([]byte(nops[a.here().offset%Alignment])...)
	a.Call(to)
}

func (a *Assembler) emitRelative(to Label, opcode ...byte) {
	a.Emit(opcode...)
	a.Emit(0, 0, 0, 0)
	a.jumps = append(a.jumps, jump{a.here(), to})
}

// Link writes the function to memory at two aligned offsets, and returns the next free ones.
func (a *Assembler) Link(memory []byte, hot, cold int) (nextHot, nextCold int) {
	align := func(n int) int { return (n + Alignment - 1) &^ (Alignment - 1) }
	starts := [len(a.sections)]int{hot}
	for i := 1; i < len(starts); i++ {
		starts[i], cold = cold, align(cold+len(a.sections[i]))
	}
	for _, j := range a.jumps {
		to := a.labels[j.to-1]
		if to.section != external {
			to.offset += starts[to.section]
		}
		distance := to.offset - starts[j.end.section] - j.end.offset
		binary.LittleEndian.PutUint32(a.sections[j.end.section][j.end.offset-4:], uint32(distance))
	}
	for i, code := range a.sections {
		copy(memory[starts[i]:][:len(code)], code)
	}
	return align(hot + len(a.sections[0])), cold
}

// Reset begins another function.
func (a *Assembler) Reset() {
	for i := range a.sections {
		a.sections[i] = a.sections[i][:0]
	}
	a.section, a.labels, a.jumps = 0, a.labels[:0], a.jumps[:0]
}
