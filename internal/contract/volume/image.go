package volume

// Imager is a sim.Disk whose volume can be saved, and be the starting point of other disks.
type Imager interface {
	// SaveImage returns a copy of the mounted volume, as if all of it had been synced.
	SaveImage() *Image
	// LoadImage fills a disk that has not been mounted since it was created or wiped, and leaves any other alone.
	LoadImage(image *Image)
}

// Image is the durable content of a volume. It never changes, so concurrent runs share it, and copy only the blocks that they write.
type Image struct {
	Root      Attributes
	Files     []ImageFile
	Installed []string // see Volume.Installed
	LastID    uint64   // no file has a higher ID
}

// ImageFile is an inode of an Image.
type ImageFile struct {
	ID         uint64
	Names      []string
	Attributes Attributes
	Size       int64
	Extents    Extents
	Written    []Blocks // in ascending order
}

// Blocks is a range of whole blocks of the disk that were written.
type Blocks struct {
	Extent
	Data []byte // empty if all are zeros
}
