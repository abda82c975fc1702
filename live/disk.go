package live

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/seedbed-sim/seedbed/sim"
)

// disk is a folder of the machine as a node's disk. It is a sim.Storage whose syncs take no time: what they promise becomes true in
// commit, before anybody can hear of it.
type disk struct {
	path   string
	folder *os.File // which is locked as long as it is open
	port   sim.DiskPort
	files  map[string]*file
	open   int // files

	dirty   []*file // written to since the last commit
	renamed bool    // names have changed since then
	asked   bool    // the node has asked for a sync since then
	done    []sim.Timer
	err     error // of a commit; it is final

	sync func(*os.File) error
}

// file is one that exists.
type file struct {
	name  string
	size  int64
	os    *os.File // nil: it is not open
	dirty bool
}

// mostOpen is how many files may be open while they are not written to.
const mostOpen = 64

// openDisk makes the folder if need be. What a process has left that was killed may not be on the medium yet, although the node finds it: so
// it is synced first.
func openDisk(path string, sync func(*os.File) error) (*disk, error) {
	if err := makeDurableDir(path); err != nil {
		return nil, err
	}
	folder, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	d := &disk{path: path, folder: folder, files: make(map[string]*file), sync: sync}
	if err := lock(folder); err != nil {
		d.close()
		return nil, fmt.Errorf("%s is in use by another process: %w", path, err)
	}
	if err := d.syncExistingFiles(); err != nil {
		d.close()
		return nil, err
	}
	return d, nil
}

// syncExistingFiles looks for the files that are there, and syncs them.
func (d *disk) syncExistingFiles() error {
	entries, err := d.folder.ReadDir(-1)
	if err != nil {
		return err
	}
	for _, e := range entries {
		name, err := url.PathUnescape(e.Name())
		if err != nil || escapeName(name) != e.Name() || !e.Type().IsRegular() {
			return fmt.Errorf("%s is not a node's data file", filepath.Join(d.path, e.Name()))
		}
		f := &file{name: name}
		if err := d.openFile(f); err != nil {
			return err
		}
		if f.size, err = f.os.Seek(0, io.SeekEnd); err == nil {
			err = d.sync(f.os)
		}
		d.closeFile(f)
		if err != nil {
			return err
		}
		d.files[name] = f
	}
	return d.sync(d.folder)
}

// makeDurableDir makes a folder that a loss of power leaves there.
func makeDurableDir(path string) error {
	if isDir(path) {
		return nil
	}
	parent := filepath.Dir(path)
	if parent != path {
		if err := makeDurableDir(parent); err != nil {
			return err
		}
	}
	if err := os.Mkdir(path, 0o777); err != nil && !isDir(path) { // another process may just have made it
		return err
	}
	folder, err := os.Open(parent)
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// escapeName is the name of a node's file in its folder. A node's names may have slashes, but its disk has no folders.
func escapeName(name string) string {
	name = url.PathEscape(name)
	if strings.HasPrefix(name, ".") {
		name = "%2E" + name[1:]
	}
	return name
}

func (d *disk) pathOf(name string) string { return filepath.Join(d.path, escapeName(name)) }

func (d *disk) close() {
	for _, f := range d.files {
		if f.os != nil {
			f.os.Close()
		}
	}
	d.folder.Close()
}

// commitSyncs makes true what syncs have promised. If it cannot, nobody may hear of what the node has done since.
func (d *disk) commitSyncs() error {
	if !d.asked || d.err != nil {
		return d.err
	}
	for _, f := range d.dirty {
		if d.err = d.sync(f.os); d.err != nil {
			return d.err
		}
		f.dirty = false
	}
	if d.renamed {
		if d.err = d.sync(d.folder); d.err != nil {
			return d.err
		}
	}
	clear(d.dirty)
	d.dirty, d.renamed, d.asked = d.dirty[:0], false, false
	return nil
}

// completeSyncs tells the node of the background syncs that commit has carried out.
func (d *disk) completeSyncs() {
	for _, done := range d.done {
		d.port.StartSync(0, 0, nil, done)
	}
	d.done = d.done[:0]
}

// prepareChange makes room for a change that must not be on the disk without what earlier syncs cover. appends is the file that it appends
// to, if that is all it does: see the package comment.
func (d *disk) prepareChange(data []byte, appends *file) error {
	follows := appends != nil && !d.renamed && len(d.dirty) == 1 && d.dirty[0] == appends
	if d.asked && !follows {
		if err := d.commitSyncs(); err != nil {
			return translateError(err)
		}
	}
	if !d.port.Write(data) {
		return sim.ErrVoid
	}
	return nil
}

// openFile opens a file that exists, or is about to.
func (d *disk) openFile(f *file) (err error) {
	if f.os != nil {
		return nil
	}
	if d.open >= mostOpen {
		for _, f := range d.files {
			if f.os != nil && !f.dirty {
				d.closeFile(f)
			}
		}
	}
	if f.os, err = os.OpenFile(d.pathOf(f.name), os.O_RDWR|os.O_CREATE, 0o666); err != nil {
		f.os = nil
		return translateError(err)
	}
	d.open++
	return nil
}

func (d *disk) closeFile(f *file) {
	f.os.Close()
	f.os = nil
	d.open--
}

// markDirty notes that a file has changed.
func (d *disk) markDirty(f *file) {
	if !f.dirty {
		f.dirty = true
		d.dirty = append(d.dirty, f)
	}
}

// forgetFile is the end of a file whose name is gone.
func (d *disk) forgetFile(f *file) {
	d.dirty = slices.DeleteFunc(d.dirty, func(dirty *file) bool { return dirty == f })
	if f.os != nil {
		d.closeFile(f)
	}
}

// translateError gives an error of the machine the meaning that nodes know.
func translateError(err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return sim.ErrNotExist
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fmt.Errorf("%w: %w", sim.ErrDiskFull, err)
	case errors.Is(err, syscall.EROFS):
		return fmt.Errorf("%w: %w", sim.ErrReadOnly, err)
	}
	return fmt.Errorf("%w: %w", sim.ErrIO, err)
}

// Boot implements sim.Storage.
func (d *disk) Boot(port sim.DiskPort) sim.Disk {
	d.port = port
	return d
}

// Synced implements sim.Storage. Commit has more to do with it.
func (d *disk) Synced(uint64, error) {}

// Crash implements sim.Storage: what a node has written is the machine's, and stays.
func (d *disk) Crash(uint64) {}

// Open implements sim.Disk.
func (d *disk) Open(name string) sim.File { return handle{d, name} }

// List implements sim.Disk.
func (d *disk) List(prefix string) []string {
	var names []string
	for name := range maps.Keys(d.files) {
		if strings.HasPrefix(name, prefix) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Rename implements sim.Disk.
func (d *disk) Rename(from, to string) error {
	f := d.files[from]
	switch {
	case f == nil:
		return sim.ErrNotExist
	case from == to:
		return nil
	}
	if err := d.prepareChange([]byte(from+"\x00"+to), nil); err != nil {
		return err
	}
	if err := os.Rename(d.pathOf(from), d.pathOf(to)); err != nil {
		return translateError(err)
	}
	if replaced := d.files[to]; replaced != nil {
		d.forgetFile(replaced)
	}
	delete(d.files, from)
	d.files[to], f.name, d.renamed = f, to, true
	return nil
}

// Remove implements sim.Disk.
func (d *disk) Remove(name string) error {
	f := d.files[name]
	if f == nil {
		return sim.ErrNotExist
	}
	if err := d.prepareChange([]byte(name), nil); err != nil {
		return err
	}
	if err := os.Remove(d.pathOf(name)); err != nil {
		return translateError(err)
	}
	d.forgetFile(f)
	delete(d.files, name)
	d.renamed = true
	return nil
}

// Sync implements sim.Disk.
func (d *disk) Sync() error {
	if !d.port.Sync(0, 0, nil) {
		return sim.ErrVoid
	}
	d.asked = true
	return nil
}

// StartSync implements sim.Disk.
func (d *disk) StartSync(done sim.Timer) {
	d.asked = true
	d.done = append(d.done, done)
}

// SyncResult implements sim.Disk. A sync that fails ends the process, so the node never sees one.
func (d *disk) SyncResult(done sim.Timer) error { return d.port.SyncResult(done) }

// handle stands for a name.
type handle struct {
	disk *disk
	name string
}

func (h handle) file() *file  { return h.disk.files[h.name] }
func (h handle) Name() string { return h.name }

func (h handle) Size() int64 {
	if f := h.file(); f != nil {
		return f.size
	}
	return 0
}

func (h handle) Append(p []byte) error { return h.write(p, h.Size()) }

func (h handle) WriteAt(p []byte, off int64) error {
	if off < 0 {
		panic("live: WriteAt at a negative offset of " + h.name)
	}
	return h.write(p, off)
}

func (h handle) write(p []byte, off int64) error {
	d, f := h.disk, h.file()
	if f == nil {
		if err := d.prepareChange([]byte(h.name), nil); err != nil {
			return err
		}
		f = &file{name: h.name}
		if err := d.openFile(f); err != nil {
			return err
		}
		d.files[h.name], d.renamed = f, true
		d.markDirty(f)
	}
	if len(p) == 0 {
		return nil
	}
	appends := f
	if off != f.size {
		appends = nil
	}
	if err := d.prepareChange(p, appends); err != nil {
		return err
	}
	if err := d.openFile(f); err != nil {
		return err
	}
	d.markDirty(f)
	if _, err := f.os.WriteAt(p, off); err != nil {
		_ = f.os.Truncate(f.size) // a part of p may be there; the error tells of the disk anyway
		return translateError(err)
	}
	f.size = max(f.size, off+int64(len(p)))
	return nil
}

func (h handle) ReadAt(p []byte, off int64) (int, error) {
	f := h.file()
	if f == nil {
		return 0, sim.ErrNotExist
	}
	if err := h.disk.openFile(f); err != nil {
		return 0, err
	}
	n, err := f.os.ReadAt(p, off)
	if err != nil && !errors.Is(err, io.EOF) {
		err = translateError(err)
	}
	return n, err
}

func (h handle) Truncate(size int64) error {
	d, f := h.disk, h.file()
	switch {
	case size < 0:
		panic("live: Truncate of " + h.name + " to a negative size")
	case f == nil:
		return sim.ErrNotExist
	case size == f.size:
		return nil
	}
	if err := d.prepareChange(nil, nil); err != nil {
		return err
	}
	if err := d.openFile(f); err != nil {
		return err
	}
	d.markDirty(f)
	if err := f.os.Truncate(size); err != nil {
		return translateError(err)
	}
	f.size = size
	return nil
}

// Sync covers all files of the node, which is more than it promises.
func (h handle) Sync() error {
	if h.file() == nil {
		return sim.ErrNotExist
	}
	return h.disk.Sync()
}

// noDisk is the disk of a node that has none.
type noDisk struct{ id sim.NodeID }

func (n noDisk) Boot(sim.DiskPort) sim.Disk {
	panic(n.id.String() + " uses a disk, but Config.Folder is empty: set it to a directory for the node's files")
}

func (noDisk) Synced(uint64, error) {}
func (noDisk) Crash(uint64)         {}
