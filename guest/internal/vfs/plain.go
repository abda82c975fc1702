package vfs

import (
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/sim"
)

// plainVolume adapts a sim.FileSystem that is no volume.Mounter, such as a part of another node's disk. It has no links and no holes,
// attributes last until the next boot, and a sync that covers any name covers all. Provided files return at each boot.
type plainVolume struct {
	disk  sim.FileSystem
	files uint64
}

func newPlainVolume(disk sim.FileSystem) *plainVolume { return &plainVolume{disk: disk} }

func (v *plainVolume) Root() volume.File             { return v.newFile() }
func (v *plainVolume) NewFile() volume.File          { return v.newFile() }
func (v *plainVolume) Installed(string) bool         { return false }
func (v *plainVolume) Refuses(int64) bool            { return false }
func (v *plainVolume) Space() (used, capacity int64) { return 0, 0 }

func (v *plainVolume) newFile() *plainFile {
	v.files++
	return &plainFile{plainInode: &plainInode{volume: v, id: v.files}}
}

func (v *plainVolume) Lookup(name string) volume.File {
	f := v.newFile()
	f.follow(name)
	return f
}

func (v *plainVolume) Install(name, content string) volume.File {
	f := v.newFile()
	if v.disk.Change(sim.Move{To: name}) == nil {
		f.follow(name)
		_, _ = f.Write([]byte(content), 0, volume.Overcommit) // the change that follows fails as well
	}
	return f
}

func (v *plainVolume) Bind(bindings []volume.Binding) error {
	moves, err := movesOf(bindings)
	if err == nil {
		err = v.disk.Change(moves...)
	}
	if err != nil {
		return err
	}
	for _, b := range bindings {
		if f, takes := b.File.(*plainFile); takes {
			f.follow(b.Name)
		}
	}
	return nil
}

// movesOf expresses bindings as moves, or returns EPERM.
func movesOf(bindings []volume.Binding) (moves []sim.Move, err error) {
	freed := map[string]bool{}
	for _, b := range bindings {
		f, takes := b.File.(*plainFile)
		switch {
		case !takes:
			freed[b.Name] = true
		case f.name != "" && !freed[f.name], f.attributes.Mode&linux.S_IFMT != linux.S_IFREG && markOf(f.attributes.Mode) == "":
			return nil, linux.EPERM
		default:
			moves = append(moves, sim.Move{From: f.name, To: b.Name})
			delete(freed, f.name)
			delete(freed, b.Name)
		}
	}
	for _, b := range bindings {
		if freed[b.Name] {
			moves = append(moves, sim.Move{From: b.Name})
		}
	}
	return moves, nil
}

type plainInode struct {
	volume     *plainVolume
	id         uint64
	name       string // the latest
	attributes volume.Attributes
}

type plainFile struct {
	*plainInode
	file sim.OpenFile // nil for the root, and before the file has a name
}

func (f *plainFile) follow(name string) {
	f.name = name
	if f.file == nil {
		f.file, _ = f.volume.disk.Follow(name) // without a file, the methods fail
	}
}

func (f *plainFile) Reopen() volume.File {
	other := &plainFile{plainInode: f.plainInode}
	other.follow(f.name)
	if other.file == nil {
		return f
	}
	return other
}

func (f *plainFile) ID() uint64                     { return f.id }
func (f *plainFile) Attributes() *volume.Attributes { return &f.attributes }
func (f *plainFile) NoteAttributeChange() error     { return nil }
func (f *plainFile) Allocate(volume.Extent) error   { return nil }
func (f *plainFile) Deallocate(volume.Extent) error { return linux.ENOTSUP }

func (f *plainFile) Extents() volume.Extents {
	return volume.Extents(nil).Add(volume.Extent{End: f.Size()})
}

func (f *plainFile) Size() int64 {
	if f.file == nil {
		return 0
	}
	return f.file.Size()
}

func (f *plainFile) ReadAt(p []byte, off int64) (int, error) {
	if f.file == nil {
		return 0, nil
	}
	return f.file.ReadAt(p, off)
}

func (f *plainFile) Write(p []byte, off int64, _ volume.WhenFull) (int, error) {
	if f.file == nil {
		return 0, linux.ENOTSUP
	}
	if err := f.file.WriteAt(p, off); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (f *plainFile) Resize(size int64) error {
	if f.file == nil {
		return linux.ENOTSUP
	}
	return f.file.Truncate(size)
}

func (f *plainFile) StartSync(scope volume.Scope, done sim.Timer) {
	if f.file == nil {
		f.volume.disk.StartSyncNames(done)
	} else {
		f.file.StartSync(scope != volume.NoNames, done)
	}
}

func (f *plainFile) StoredBytes() int64 { return f.Size() }
