package unwind

// DescribeFunction returns the name and position of the function that begins at entry, or the zero Frame.
func (t *Table) DescribeFunction(entry uint64) Frame {
	f := t.findFunction(entry)
	if f == 0 {
		return Frame{}
	}
	return t.newFrame(f, t.data.read32(f+nameField), 0, false)
}

// Locate returns the frames at a return address or an entry, and the size of their stack frame without the return
// address. The frames are nil if pc is invalid, and must not be changed.
func (t *Table) Locate(pc uint64) (frames Stack, frameSize uint64) {
	p := t.lookUp(pc)
	return p.frames, p.frameSize
}

// Registers identify a goroutine, and say where it continues if it is not running.
type Registers struct {
	ID, PC, SP uint64
	Creator    uint64 // the return address of its go statement
}

// ReadRegisters reads those of the goroutine at an address.
func (t *Table) ReadRegisters(data []byte, g uint64) Registers {
	m, l := memory(data), &t.layout
	return Registers{m.read64(g + l.id), m.read64(g + l.sched + schedPC), m.read64(g + l.sched), m.read64(g + l.creator)}
}

// ReadID reads only the ID of the goroutine at an address.
func (t *Table) ReadID(data []byte, g uint64) uint64 { return memory(data).read64(g + t.layout.id) }
