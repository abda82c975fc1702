package guest

import (
	"bytes"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/files"
	"github.com/seedbed-sim/seedbed/guest/wasi"
)

// mapping is memory of a program that shows a file.
//
// A program that may write there does so without a call, so its node has to look for what has changed. It writes whole pages to the file,
// as a kernel does: before the file is synced, read or cut, at the end of the mapping and of the program, and else whenever writeBack has
// passed. So a power failure takes what is newer, and of the pages that were written and not synced it leaves what package disksim leaves
// of any write: each page whole, in part, or not at all.
type mapping struct {
	file    *files.File
	offset  int64
	pointer uint32
	length  uint32
	shown   []byte // what the memory was when the node looked last; nil if the program only reads
}

const (
	page      = 4096
	writeBack = 100 * time.Millisecond
)

func mapFile(c call) error {
	f, err := c.fileArg(0)
	if err != nil {
		return err
	}
	b := c.bytes(2)
	writes := c.uint32Arg(4) != 0
	if writes && !f.file.Writable() {
		return wasi.EACCES
	}
	if n := min(int64(len(b)), f.file.Size()-c.int64Arg(1)); n > 0 {
		if _, err := f.file.ReadAt(b[:n], c.int64Arg(1)); err != nil {
			return err
		}
	}
	m := &mapping{file: f.file, offset: c.int64Arg(1), pointer: c.uint32Arg(2), length: c.uint32Arg(3)}
	if writes {
		m.shown = slices.Clone(b)
	}
	c.maps = append(c.maps, m)
	return nil
}

func unmapFile(c call) error {
	m := c.findMapping(c.uint32Arg(0))
	if m == nil {
		return wasi.EINVAL
	}
	c.writeDirtyPages(m)
	c.maps = slices.DeleteFunc(c.maps, func(o *mapping) bool { return o == m })
	return nil
}

// findMapping is the one that has this address.
func (g *process) findMapping(address uint32) *mapping {
	for _, m := range g.maps {
		if m.pointer <= address && address-m.pointer < m.length {
			return m
		}
	}
	return nil
}

// writeDirtyPages writes the pages that the program has changed. Those behind the file's end have no place in it.
func (g *process) writeDirtyPages(m *mapping) {
	if m.shown == nil {
		return
	}
	memory, _ := g.memory.read(m.pointer, m.length)
	memory = memory[:max(min(int64(m.length), m.file.Size()-m.offset), 0)]
	for at := 0; at < len(memory); at += page {
		now := memory[at:min(at+page, len(memory))]
		if was := m.shown[at : at+len(now)]; !bytes.Equal(now, was) {
			copy(was, now)
			_, _ = m.file.WriteAt(now, m.offset+int64(at)) // a program learns of errors when it syncs
		}
	}
}

// flushMappings writes what only memory has of a file; nil stands for all.
func (g *process) flushMappings(f *files.File) {
	for _, m := range g.maps {
		if f == nil || m.file.Is(f) {
			g.writeDirtyPages(m)
		}
	}
}

// maybeWriteBack does what a kernel does now and then.
func (g *process) maybeWriteBack() {
	if len(g.maps) > 0 && g.Elapsed() >= g.wroteBack+writeBack {
		g.wroteBack = g.Elapsed()
		g.flushMappings(nil)
	}
}

// updateMappings keeps memory that shows a file equal to it. Without data, the file was cut at offset.
func (g *process) updateMappings(f *files.File, data []byte, offset int64) {
	for _, m := range g.maps {
		if !m.file.Is(f) {
			continue
		}
		memory, _ := g.memory.read(m.pointer, m.length)
		m.update(memory, data, offset)
		if m.shown != nil {
			m.update(m.shown, data, offset)
		}
	}
}

func (m *mapping) update(memory, data []byte, offset int64) {
	if data == nil {
		clear(memory[min(max(offset-m.offset, 0), int64(m.length)):])
	} else if from, to := max(offset, m.offset), min(offset+int64(len(data)), m.offset+int64(m.length)); from < to {
		copy(memory[from-m.offset:], data[from-offset:to-offset])
	}
}
