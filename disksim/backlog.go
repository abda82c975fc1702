package disksim

import "math"

// recordBytes is roughly the memory of one mutation or one change of a name. It is a constant so that runs are the same on all hosts.
const recordBytes = 128

// StoredBytes counts the chunks with data. Those of a punched hole hold only zeros, and are outside the extents.
func (h *inodeHandle) StoredBytes() (total int64) {
	counted := int64(0) // up to this offset; extents may share a chunk
	for _, e := range h.live.unix.extents {
		h.live.eachChunk(max(e.Off, counted), e.End, func(_ []byte, off int64) {
			total += chunkSize
			counted = off - off%chunkSize + chunkSize
		})
	}
	return total
}

func (c *content) countChunkBytes() (total int64) {
	c.eachChunk(0, math.MaxInt64, func([]byte, int64) { total += chunkSize })
	return total
}

// LimitBacklog implements volume.BacklogLimiter. Linux may write anything back at any time, so this only removes crash states.
func (m mount) LimitBacklog(bytes int64) {
	d := m.disk
	if m.checkWritable() != nil || d.aborted || d.measureBacklog() <= bytes {
		return
	}
	all := &syncing{upto: d.issued}
	d.syncedAll(all)
	d.syncedAll(all) // a file leaves the dirty list at the first sync that finds it clean
	d.syncedNames(d.issued)
	d.tidied = 0
	d.forgetCleanFiles()
}

// measureBacklog returns the bytes that are kept only because a crash may restore them: overwritten data and removed files.
func (d *Disk) measureBacklog() (total int64) {
	counted := map[*inode]bool{}
	countIfRemoved := func(ino *inode) {
		if ino != nil && ino.links == 0 && !counted[ino] {
			counted[ino] = true
			total += ino.countChunkBytes()
		}
	}
	for _, c := range d.journal {
		total += recordBytes
		countIfRemoved(c.ino)
	}
	for _, ino := range d.dirty {
		countIfRemoved(ino)
		total += int64(len(ino.undo)) + int64(len(ino.log))*recordBytes
		for i := range ino.log {
			if tail := ino.log[i].tail; tail != nil {
				total += tail.countChunkBytes()
			}
		}
	}
	return total
}
