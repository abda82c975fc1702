package disksim

import (
	"slices"
	"sort"
)

// content is the bytes of a file, in chunks, so that a file grows without moving and a hole takes no memory.
type content struct {
	size   int64
	groups []group // sorted; a missing chunk is all zeros; bytes at or beyond size are zeros
}

const (
	// chunkSize is small enough for thousands of short logs a second.
	chunkSize = 1024
	groupSize = 1024 * chunkSize
)

type chunk [chunkSize]byte

// group holds the chunks of groupSize bytes from off on, up to the last that was written.
type group struct {
	off    int64
	chunks []*chunk
	shared []bool // by index in chunks: the chunk, if any, belongs to an image and must not be written; may be shorter
}

// findGroup returns the index of the first group that ends after off.
func (c *content) findGroup(off int64) int {
	if i := off / groupSize; i < int64(len(c.groups)) && c.groups[i].off == i*groupSize {
		return int(i)
	}
	return sort.Search(len(c.groups), func(i int) bool { return c.groups[i].off+groupSize > off })
}

// chunkAt returns the chunk that holds the byte at off, or nil.
func (c *content) chunkAt(off int64) *chunk {
	if i := c.findGroup(off); i < len(c.groups) {
		if g := &c.groups[i]; off >= g.off && (off-g.off)/chunkSize < int64(len(g.chunks)) {
			return g.chunks[(off-g.off)/chunkSize]
		}
	}
	return nil
}

// makeChunk is chunkAt, but for writing: it adds a chunk that is missing, and copies one that is shared.
func (c *content) makeChunk(off int64) *chunk {
	g, k := c.makeSlot(off)
	switch {
	case g.chunks[k] == nil:
		g.chunks[k] = new(chunk)
	case k < len(g.shared) && g.shared[k]:
		g.chunks[k] = new(*g.chunks[k])
		g.shared[k] = false
	}
	return g.chunks[k]
}

// makeSlot returns the place of the chunk that holds the byte at off.
func (c *content) makeSlot(off int64) (*group, int) {
	i := c.findGroup(off)
	if i == len(c.groups) || c.groups[i].off > off {
		c.groups = slices.Insert(c.groups, i, group{off: off - off%groupSize})
	}
	g, k := &c.groups[i], int(off%groupSize/chunkSize)
	for len(g.chunks) <= k {
		g.chunks = append(g.chunks, nil)
	}
	return g, k
}

// nextData returns the first offset in [off, end) that lies in a chunk, or end.
func (c *content) nextData(off, end int64) int64 {
	for _, g := range c.groups[c.findGroup(off):] {
		for k := max(off-g.off, 0) / chunkSize; k < int64(len(g.chunks)); k++ {
			if at := g.off + k*chunkSize; g.chunks[k] != nil || at >= end {
				return min(max(at, off), end)
			}
		}
	}
	return end
}

// eachChunk calls visit with the parts of [off, end) that lie in chunks, in order.
func (c *content) eachChunk(off, end int64, visit func(data []byte, off int64)) {
	for off = c.nextData(off, end); off < end; off = c.nextData(off, end) {
		data := c.chunkAt(off)[off%chunkSize:]
		data = data[:min(int64(len(data)), end-off)]
		visit(data, off)
		off += int64(len(data))
	}
}

// write puts p at off, which may be beyond the size.
func (c *content) write(p []byte, off int64) {
	c.size = max(c.size, off+int64(len(p)))
	for len(p) > 0 {
		n := copy(c.makeChunk(off)[off%chunkSize:], p)
		p, off = p[n:], off+int64(n)
	}
}

// read fills p from off on; all of it must be there.
func (c *content) read(p []byte, off int64) {
	for len(p) > 0 {
		var n int
		if at := c.chunkAt(off); at != nil {
			n = copy(p, at[off%chunkSize:])
		} else {
			n = min(len(p), int(chunkSize-off%chunkSize))
			clear(p[:n])
		}
		p, off = p[n:], off+int64(n)
	}
}

// appendTo appends the bytes [off, end) to buf.
func (c *content) appendTo(buf []byte, off, end int64) []byte {
	n := len(buf)
	buf = append(buf, make([]byte, end-off)...)
	c.read(buf[n:], off)
	return buf
}

// zero clears the bytes [off, end).
func (c *content) zero(off, end int64) {
	c.eachChunk(off, end, func(data []byte, off int64) {
		if len(data) == chunkSize {
			c.groups[c.findGroup(off)].chunks[off%groupSize/chunkSize] = nil
		} else {
			clear(c.makeChunk(off)[off%chunkSize:][:len(data)])
		}
	})
}

// resize cuts the file, or grows it with zeros.
func (c *content) resize(size int64) {
	if size < c.size {
		c.zero(size, (c.size+chunkSize-1)/chunkSize*chunkSize)
	}
	c.size = size
}

// flip flips the bits of mask in the byte at off.
func (c *content) flip(off int64, mask byte) {
	var b [1]byte
	c.read(b[:], off)
	b[0] ^= mask
	c.write(b[:], off)
}
