package disksim

import (
	"slices"

	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

// blockSize is the unit in which ext4 allocates space by default.
const blockSize = 4096

// allocateInBlocks has a file take whole blocks from now on.
func (d *Disk) allocateInBlocks(ino *inode) {
	u := ino.unix
	u.inBlocks = true
	for _, e := range slices.Clone(u.extents) {
		e = u.roundOut(e)
		d.allocate(ino, e, u.countUnallocated(e))
	}
}

func (u *unixInode) countUnallocated(e volume.Extent) int64 {
	return e.End - e.Off - u.extents.Count(e)
}

// roundDown and roundUp round to the file's unit of allocation.
func (u *unixInode) roundDown(n int64) int64 {
	if u.inBlocks {
		return n - n%blockSize
	}
	return n
}

func (u *unixInode) roundUp(n int64) int64 {
	if u.inBlocks {
		return u.roundDown(n + blockSize - 1)
	}
	return n
}

// roundOut returns the space that a range of bytes needs.
func (u *unixInode) roundOut(e volume.Extent) volume.Extent {
	return volume.Extent{Off: u.roundDown(e.Off), End: u.roundUp(e.End)}
}

// roundIn returns the space that lies wholly within a range of bytes. It may be empty.
func (u *unixInode) roundIn(e volume.Extent) volume.Extent {
	off := u.roundUp(e.Off)
	return volume.Extent{Off: off, End: max(u.roundDown(e.End), off)}
}
