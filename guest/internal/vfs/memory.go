package vfs

import (
	"math"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/sim"
)

// memoryVolume is the storage of a mount that is not on the disk. The tree alone has its names.
type memoryVolume struct{ files uint64 }

func (v *memoryVolume) Root() volume.File             { return &memoryFile{} }
func (v *memoryVolume) Lookup(string) volume.File     { return nil }
func (v *memoryVolume) Bind([]volume.Binding) error   { return nil }
func (v *memoryVolume) Installed(string) bool         { return false }
func (v *memoryVolume) Refuses(int64) bool            { return false }
func (v *memoryVolume) Space() (used, capacity int64) { return 0, 0 }

func (v *memoryVolume) NewFile() volume.File {
	v.files++
	return &memoryFile{id: v.files}
}

func (v *memoryVolume) Install(_, content string) volume.File {
	f := v.NewFile()
	_, _ = f.Write([]byte(content), 0, volume.Overcommit) // memory has no limit
	return f
}

// memoryFile is a file in memory. It keeps the pages that were written.
type memoryFile struct {
	id         uint64
	attributes volume.Attributes
	size       int64
	extents    volume.Extents
	pages      map[int64]*[linux.PageSize]byte // by number; they cover the extents, and have zeros outside them
}

func (f *memoryFile) Reopen() volume.File            { return f }
func (f *memoryFile) ID() uint64                     { return f.id }
func (f *memoryFile) Attributes() *volume.Attributes { return &f.attributes }
func (f *memoryFile) NoteAttributeChange() error     { return nil }
func (f *memoryFile) Size() int64                    { return f.size }
func (f *memoryFile) Extents() volume.Extents        { return f.extents }
func (f *memoryFile) Allocate(volume.Extent) error   { return nil }

func (f *memoryFile) StoredBytes() int64 { return int64(len(f.pages)) * linux.PageSize }

func (f *memoryFile) StartSync(volume.Scope, sim.Timer) { panic("vfs: a sync of a file in memory") }

func (f *memoryFile) ReadAt(p []byte, off int64) (int, error) {
	p = p[:max(min(int64(len(p)), f.size-off), 0)]
	clear(p)
	for at := off; at < off+int64(len(p)); at += linux.PageSize - at%linux.PageSize {
		if page := f.pages[at/linux.PageSize]; page != nil {
			copy(p[at-off:], page[at%linux.PageSize:])
		}
	}
	return len(p), nil
}

func (f *memoryFile) Write(p []byte, off int64, _ volume.WhenFull) (int, error) {
	if f.pages == nil {
		f.pages = map[int64]*[linux.PageSize]byte{}
	}
	end := off + int64(len(p))
	for at := off; at < end; at += linux.PageSize - at%linux.PageSize {
		if f.pages[at/linux.PageSize] == nil {
			f.pages[at/linux.PageSize] = new([linux.PageSize]byte)
		}
		copy(f.pages[at/linux.PageSize][at%linux.PageSize:], p[at-off:])
	}
	f.size = max(f.size, end)
	f.extents = f.extents.Add(volume.Extent{Off: off, End: end})
	return len(p), nil
}

func (f *memoryFile) Resize(size int64) error {
	f.size = size
	return f.Deallocate(volume.Extent{Off: size, End: math.MaxInt64})
}

func (f *memoryFile) Deallocate(e volume.Extent) error {
	for _, x := range f.extents.From(e.Off) {
		end := min(x.End, e.End)
		for at := max(x.Off, e.Off); at < end; at += linux.PageSize - at%linux.PageSize {
			part := f.pages[at/linux.PageSize][at%linux.PageSize:]
			part = part[:min(int64(len(part)), end-at)]
			if len(part) == linux.PageSize {
				delete(f.pages, at/linux.PageSize)
			} else {
				clear(part)
			}
		}
	}
	f.extents = f.extents.Remove(e)
	return nil
}
