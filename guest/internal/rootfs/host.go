package rootfs

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
)

const (
	// chunkBytes is the unit of reading and caching. Content is copied, since a map of a file that is then cut raises SIGBUS.
	chunkBytes = 64 << 10
	// maxCachedBytes bounds the content that one source keeps. The rest is read each time.
	maxCachedBytes = 256 << 20
)

// source is one tree of the host, with the rules by which it is shown.
type source struct {
	systemOnly    bool // only the paths of isSystemPath, and only files that every user of the host may read
	readableByAll bool // the owner's permissions to read and execute apply to all

	cachedBytes atomic.Int64
	failure     atomic.Pointer[error] // the first
}

// hostFile is a file of the host, as it was at its first use. It holds no descriptor.
type hostFile struct {
	source   *source
	relative string // its path in the source, with slashes; empty for the top
	info     vfs.LowerInfo
	stat     fs.FileInfo // identifies the version that runs see

	names  func() []string // computed once, as is digest
	digest func() (string, error)

	mutex    sync.Mutex               // guards the maps, whose entries never change
	children map[string]vfs.LowerFile // only for names; a value is nil if the file is not shown
	chunks   map[int64][]byte         // by offset
}

// recordFailure keeps err for Root.Err, and returns it.
func (s *source) recordFailure(err error) error {
	err = fmt.Errorf("reading the node's root file system: %w", err)
	s.failure.CompareAndSwap(nil, &err)
	return err
}

// openTop returns the file that the user named. This is the only path whose symbolic links are followed on the host.
func (s *source) openTop(hostPath string) (*hostFile, error) {
	absolute, err := filepath.Abs(hostPath)
	if err != nil {
		return nil, err
	}
	stat, err := os.Stat(absolute)
	if err != nil {
		return nil, err
	}
	if !stat.IsDir() && !stat.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is neither a regular file nor a directory", hostPath)
	}
	return s.newFile(absolute, "", stat)
}

// newFile takes a regular file, a directory or a symbolic link.
func (s *source) newFile(hostPath, relative string, stat fs.FileInfo) (f *hostFile, err error) {
	f = &hostFile{source: s, relative: relative, stat: stat}
	f.names = sync.OnceValue(f.readNames)
	f.digest = sync.OnceValues(f.readDigest)
	f.info = vfs.LowerInfo{Mode: s.convertPermissions(stat.Mode()), HostPath: hostPath}
	switch {
	case stat.IsDir():
		f.info.Mode |= linux.S_IFDIR
		f.children = map[string]vfs.LowerFile{}
	case stat.Mode().IsRegular():
		f.info.Mode |= linux.S_IFREG
		f.info.Size = stat.Size()
		f.info.Modified = stat.ModTime().UnixNano()
		f.info.CheckHostFile = func() { _ = f.checkVersion(os.Stat(hostPath)) }
		f.chunks = map[int64][]byte{}
	default:
		f.info.Mode = linux.S_IFLNK | 0o777
		f.info.Target, err = os.Readlink(hostPath)
	}
	return f, err
}

// convertPermissions drops the set-group-ID bit, since the file loses its group.
func (s *source) convertPermissions(mode fs.FileMode) uint32 {
	bits := uint32(mode.Perm())
	if s.readableByAll {
		shared := bits & 0o500
		bits = bits&0o700 | shared>>3 | shared>>6
	}
	if mode&fs.ModeSetuid != 0 {
		bits |= linux.S_ISUID
	}
	if mode&fs.ModeSticky != 0 {
		bits |= linux.S_ISVTX
	}
	return bits
}

// shows decides by the mode and not by trying, so that root and an unprivileged user get the same tree.
func (s *source) shows(mode fs.FileMode) bool {
	switch {
	case mode.IsDir():
		return !s.systemOnly || mode&0o555 == 0o555
	case mode.IsRegular():
		return !s.systemOnly || mode&0o444 == 0o444
	}
	return mode&fs.ModeSymlink != 0
}

func (f *hostFile) Info() vfs.LowerInfo { return f.info }
func (f *hostFile) Names() []string     { return f.names() }

func (f *hostFile) readNames() (names []string) {
	if !f.stat.IsDir() {
		return nil
	}
	entries, err := os.ReadDir(f.info.HostPath)
	if err != nil {
		_ = f.source.recordFailure(err)
	}
	for _, e := range entries {
		if !f.source.systemOnly || isSystemPath(path.Join(f.relative, e.Name())) {
			names = append(names, e.Name())
		}
	}
	return names
}

// Child consults the listing first, so no name that a program makes up reaches the host or grows the cache.
func (f *hostFile) Child(name string) vfs.LowerFile {
	if _, listed := slices.BinarySearch(f.names(), name); !listed {
		return nil
	}
	f.mutex.Lock()
	defer f.mutex.Unlock()
	child, known := f.children[name]
	if known {
		return child
	}
	child, err := f.readChild(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // no run has seen a file that vanished before this
		_ = f.source.recordFailure(err)
	}
	f.children[name] = child
	return child
}

func (f *hostFile) readChild(name string) (vfs.LowerFile, error) {
	hostPath := filepath.Join(f.info.HostPath, name)
	stat, err := os.Lstat(hostPath)
	if err != nil || !f.source.shows(stat.Mode()) {
		return nil, err
	}
	child, err := f.source.newFile(hostPath, path.Join(f.relative, name), stat)
	if err != nil {
		return nil, err
	}
	return child, nil
}

func (f *hostFile) Fill(b []byte, off int64) error {
	for len(b) > 0 {
		chunk, err := f.loadChunk(off - off%chunkBytes)
		if err != nil {
			return err
		}
		n := copy(b, chunk[off%chunkBytes:])
		b = b[n:]
		off += int64(n)
	}
	return nil
}

func (f *hostFile) loadChunk(off int64) ([]byte, error) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if chunk := f.chunks[off]; chunk != nil {
		return chunk, nil
	}
	chunk := make([]byte, min(chunkBytes, f.info.Size-off))
	err := f.readUnchanged(func(file *os.File) error {
		_, err := file.ReadAt(chunk, off)
		return err
	})
	if err == nil && f.source.cachedBytes.Load() < maxCachedBytes {
		f.source.cachedBytes.Add(int64(len(chunk)))
		f.chunks[off] = chunk
	}
	return chunk, err
}

func (f *hostFile) readDigest() (digest string, err error) {
	err = f.readUnchanged(func(file *os.File) (err error) {
		digest, err = computeDigest(io.NewSectionReader(file, 0, f.info.Size))
		return err
	})
	return digest, err
}

func computeDigest(content io.Reader) (string, error) {
	hash := sha256.New()
	_, err := io.Copy(hash, content)
	return hex.EncodeToString(hash.Sum(nil)), err
}

// readUnchanged opens the file for read, and fails if it is not the version that runs have seen. It checks afterwards, so that a
// change during the read is noticed too.
func (f *hostFile) readUnchanged(read func(*os.File) error) error {
	file, err := os.OpenFile(f.info.HostPath, os.O_RDONLY|syscall.O_NONBLOCK, 0) // it may have become a FIFO
	if err != nil {
		return f.source.recordFailure(err)
	}
	defer file.Close()
	err = read(file)
	if changed := f.checkVersion(file.Stat()); changed != nil {
		return changed
	}
	if err != nil {
		return f.source.recordFailure(err)
	}
	return nil
}

// checkVersion takes the result of a stat, and records a failure unless it describes the version that runs have seen.
func (f *hostFile) checkVersion(now fs.FileInfo, err error) error {
	if err == nil && os.SameFile(now, f.stat) && now.Size() == f.stat.Size() && now.ModTime().Equal(f.stat.ModTime()) {
		return nil
	}
	return f.source.recordFailure(fmt.Errorf("%s changed while seedbed was using it; run the command again", f.info.HostPath))
}
