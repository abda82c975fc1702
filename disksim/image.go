package disksim

import (
	"maps"
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

// SaveImage implements volume.Imager.
func (v *view) SaveImage() *volume.Image {
	d := v.disk
	image := &volume.Image{
		Root: cloneAttributes(*v.openInode(d.unix.root).Attributes()), Installed: slices.Sorted(maps.Keys(d.unix.installed)), LastID: d.inodes,
	}
	indexes := map[*inode]int{}
	for _, e := range d.entries {
		if e.live == nil {
			continue
		}
		if i, linked := indexes[e.live]; linked {
			image.Files[i].Names = append(image.Files[i].Names, e.name)
			continue
		}
		indexes[e.live] = len(image.Files)
		file := v.openInode(e.live)
		image.Files = append(image.Files, volume.ImageFile{
			ID: file.ID(), Names: []string{e.name}, Attributes: cloneAttributes(*file.Attributes()),
			Size: e.live.size, Extents: slices.Clone(file.Extents()), Written: e.live.copyBlocks(),
		})
	}
	return image
}

// zeroChunk is never written.
var zeroChunk chunk

func (c *content) copyBlocks() (list []volume.Blocks) {
	c.eachChunk(0, math.MaxInt64, func(data []byte, off int64) {
		if chunk(data) == zeroChunk {
			data = nil
		}
		n := len(list)
		if n == 0 || list[n-1].End != off || (list[n-1].Data == nil) != (data == nil) {
			list = append(list, volume.Blocks{Extent: volume.Extent{Off: off}})
		}
		last := &list[len(list)-1]
		last.End = off + chunkSize
		last.Data = append(last.Data, data...)
	})
	return list
}

// LoadImage implements volume.Imager. The files are at rest, so faults can damage them like any synced data.
func (v *view) LoadImage(image *volume.Image) {
	d := v.disk
	if d.unix != nil || v.port == nil {
		return
	}
	d.unix = &unixDisk{root: &inode{unix: &unixInode{attributes: cloneAttributes(image.Root)}}, installed: map[string]bool{}}
	d.inodes = max(d.inodes, image.LastID)
	for _, name := range image.Installed {
		d.unix.installed[name] = true
	}
	for _, file := range image.Files {
		ino := &inode{id: file.ID, content: content{size: file.Size}, rest: file.Size, ripe: file.Size}
		ino.unix = &unixInode{
			attributes: cloneAttributes(file.Attributes), extents: slices.Clone(file.Extents),
			allocated: file.Extents.Count(volume.Extent{End: math.MaxInt64}),
		}
		for _, blocks := range file.Written {
			ino.shareBlocks(blocks)
		}
		for _, name := range file.Names {
			e := d.entry(name)
			e.live, e.durable = ino, ino
			d.link(ino)
		}
	}
}

// shareBlocks adds blocks behind all others, without copying them.
func (c *content) shareBlocks(blocks volume.Blocks) {
	for off := blocks.Off; off < blocks.End; off += chunkSize {
		g, k := c.makeSlot(off)
		g.chunks[k] = &zeroChunk
		if len(blocks.Data) > 0 {
			g.chunks[k] = (*chunk)(blocks.Data[off-blocks.Off:])
		}
		for len(g.shared) <= k {
			g.shared = append(g.shared, true)
		}
	}
}

func cloneAttributes(a volume.Attributes) volume.Attributes {
	a.Extended = slices.Clone(a.Extended)
	return a
}
