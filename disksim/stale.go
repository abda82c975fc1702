package disksim

import (
	"encoding/binary"
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// mostRemoved is how many removed files are remembered for their blocks.
const mostRemoved = 16

// recycleBlocks frees the blocks of a file that is gone from the medium.
func (d *Disk) recycleBlocks(ino *inode) {
	if len(d.removed) == mostRemoved {
		d.removed = slices.Delete(d.removed, 0, 1)
	}
	d.removed = append(d.removed, ino)
}

// blocks are those that a file has got since it was last synced. Each is a page.
type blocks struct {
	removed []*inode       // who may have had them before
	reached map[int64]bool // the units in which something has been written
}

// exposeStaleBlocks shows what new blocks of a file held before, where nothing has been written. size is that of the last sync.
func (s *settling) exposeStaleBlocks(size, unit int64) {
	// A sync after a failed one has written whole pages, and what they held before is gone.
	if slices.ContainsFunc(s.log, func(m mutation) bool { return m.fate != open }) {
		return
	}
	first := (size + PageSize - 1) / PageSize
	for i := range s.log {
		m := &s.log[i]
		if m.isCut() {
			continue
		}
		for page := max(first, m.off/PageSize); page*PageSize < min(m.end, s.size); page++ {
			for off := page * PageSize; off < min((page+1)*PageSize, s.size); off += unit {
				if s.blocks.reached[off/unit] {
					continue
				}
				s.blocks.reached[off/unit] = true
				held := s.blocks.previousContent(s.draws.At(1<<63 | uint64(page)))
				s.write(held[off%PageSize:][:min(unit, s.size-off)], off)
				s.stale++
			}
		}
	}
}

// previousContent is what a block held: zeros, bytes of somebody who used the disk before, or a page of a file that was removed.
func (b *blocks) previousContent(draw uint64) (page [PageSize]byte) {
	pages := 0
	for _, ino := range b.removed {
		pages += ino.pages()
	}
	k := int(sim.Scale(draw, uint64(pages)+2)) - 2
	switch k {
	case -2:
		return page
	case -1:
		noise := sim.NewStream(draw, "noise")
		for i := 0; i < PageSize; i += 8 {
			binary.LittleEndian.PutUint64(page[i:], noise.At(uint64(i)))
		}
		return page
	}
	for _, ino := range b.removed {
		if n := ino.pages(); k >= n {
			k -= n
			continue
		}
		off := int64(k) * PageSize
		ino.read(page[:min(PageSize, ino.size-off)], off)
		break
	}
	return page
}

func (ino *inode) pages() int { return int((ino.size + PageSize - 1) / PageSize) }
