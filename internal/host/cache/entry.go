package cache

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	lockName       = ".lock"
	checksumSuffix = ".crc32c"
	tempSuffix     = ".tmp" // wazero uses it too

	// abandonedAfter is the age at which a temporary file is taken for the leftover of a killed process.
	abandonedAfter = 24 * time.Hour
)

var errLocked = errors.New("locked by another process")

// An Entry is a pinned directory of the cache. Its methods are for one goroutine at a time.
type Entry struct {
	Dir string
	pin *os.File // the directory, with a shared lock
}

// Acquire creates the entry at dir if necessary, marks it as used, and pins it until [Entry.Release] or the end of the
// process. The last element of dir must end in a hash of at least 16 hexadecimal digits.
func Acquire(dir string) (*Entry, error) {
	const attempts = 100 // each failure needs an eviction within microseconds of the attempt
	var err error
	for range attempts {
		var pin *os.File
		if pin, err = pinDirectory(dir); err == nil {
			now := time.Now()
			_ = os.Chtimes(dir, now, now) // a read-only entry is still usable
			return &Entry{dir, pin}, nil
		}
		// MkdirAll reports that the directory exists if it is evicted between the two system calls.
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) {
			break
		}
	}
	return nil, fmt.Errorf("cannot use the cache: %w; set %s to a writable directory", err, DirVariable)
}

func pinDirectory(dir string) (*os.File, error) {
	if info, err := os.Lstat(dir); err == nil && !info.IsDir() {
		_ = os.Remove(dir) // if it stays, MkdirAll says so
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	pin, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	_ = lockShared(pin) // without locks, eviction goes by the time of the last use
	if !isAt(pin, dir) {
		pin.Close()
		return nil, fmt.Errorf("%s: %w", dir, fs.ErrNotExist)
	}
	return pin, nil
}

// isAt reports whether an open file is still the one at path.
func isAt(f *os.File, path string) bool {
	opened, err := f.Stat()
	if err != nil {
		return false
	}
	current, err := os.Stat(path)
	return err == nil && os.SameFile(opened, current)
}

// Release unpins the entry.
func (e *Entry) Release() { e.pin.Close() }

// Lock waits until no other user of the entry holds the lock, which guards files together with their checksums. Where
// locking is impossible it returns at once: a race then costs a rebuild. Calling unlock again does nothing.
func (e *Entry) Lock() (unlock func()) {
	f, err := os.OpenFile(filepath.Join(e.Dir, lockName), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return func() {}
	}
	_ = lockExclusive(f)
	return func() { f.Close() }
}

// Verify removes every file that lacks a matching checksum, and reports whether any file is left. The caller holds
// the lock.
func (e *Entry) Verify() (intact bool, err error) {
	err = e.walkFiles(func(file string) error {
		want, _ := os.ReadFile(file + checksumSuffix) // a missing checksum matches nothing
		if got, err := Checksum(file); err == nil && bytes.Equal(got, want) {
			intact = true
			return nil
		}
		return errors.Join(os.RemoveAll(file), os.RemoveAll(file+checksumSuffix))
	})
	return intact, err
}

// Seal records a checksum for every file that was added since [Entry.Verify]. The caller holds the lock.
func (e *Entry) Seal() error {
	return e.walkFiles(func(file string) error {
		if _, err := os.Lstat(file + checksumSuffix); err == nil {
			return nil
		}
		return writeChecksum(file, file)
	})
}

// walkFiles visits the files that need a checksum. On its way it removes abandoned temporary files and checksums whose
// file is gone, which would otherwise be taken for those of the rebuilt file.
func (e *Entry) walkFiles(visit func(file string) error) error {
	return filepath.WalkDir(e.Dir, func(path string, d fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil:
			return err
		case path == e.Dir, d.Name() == lockName:
			return nil
		case strings.HasSuffix(path, tempSuffix):
			if info, err := d.Info(); err == nil && time.Since(info.ModTime()) > abandonedAfter {
				_ = os.RemoveAll(path)
			}
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		case strings.HasSuffix(path, checksumSuffix):
			if _, err := os.Lstat(strings.TrimSuffix(path, checksumSuffix)); err != nil {
				return os.RemoveAll(path)
			}
			return nil
		case d.IsDir():
			return nil
		}
		return visit(path)
	})
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Checksum guards against accidents, not against attackers, and is computed over hundreds of megabytes at each start.
func Checksum(file string) ([]byte, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	h := crc32.New(castagnoli)
	size, err := io.Copy(h, f)
	return fmt.Appendf(nil, "%08x %d\n", h.Sum32(), size), err
}

// writeChecksum records the checksum of source as that of file.
func writeChecksum(file, source string) error {
	sum, err := Checksum(source)
	if err != nil {
		return err
	}
	return os.WriteFile(file+checksumSuffix, sum, 0o644)
}

// Update has build bring a file of the entry up to date, and returns the file's path. build gets a private path, at
// which it finds the previous version if that is intact; it must leave that alone or replace it, not write into it.
// Readers of the returned path see a whole version at all times.
func (e *Entry) Update(name string, build func(path string) error) (string, error) {
	scratch, err := os.MkdirTemp(e.Dir, "*"+tempSuffix)
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(scratch)
	file, draft := filepath.Join(e.Dir, name), filepath.Join(scratch, name)

	unlock := e.Lock()
	intact, err := e.Verify()
	if intact {
		_ = os.Link(file, draft) // without hard links, build starts from nothing
	}
	unlock()
	if err != nil {
		return "", err
	}
	if err := build(draft); err != nil {
		return "", err
	}

	defer e.Lock()()
	built, err := os.Stat(draft)
	if err != nil {
		return "", err
	}
	if current, err := os.Stat(file); err == nil && os.SameFile(built, current) {
		return file, nil
	}
	return file, errors.Join(writeChecksum(file, draft), replace(draft, file))
}

// Put makes a file of the entry hold exactly content, and returns its path. It needs no checksum.
func (e *Entry) Put(name string, content []byte) (string, error) {
	file := filepath.Join(e.Dir, name)
	if found, err := os.ReadFile(file); err == nil && bytes.Equal(found, content) {
		return file, nil
	}
	return file, e.create(file, func(draft string) error { return os.WriteFile(draft, content, 0o644) })
}

// Link makes a file of the entry a symbolic link to target, and returns its path.
func (e *Entry) Link(name, target string) (string, error) {
	file := filepath.Join(e.Dir, name)
	if found, err := os.Readlink(file); err == nil && found == target {
		return file, nil
	}
	return file, e.create(file, func(draft string) error { return os.Symlink(target, draft) })
}

// create replaces file atomically by what write makes.
func (e *Entry) create(file string, write func(draft string) error) error {
	scratch, err := os.MkdirTemp(e.Dir, "*"+tempSuffix)
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	draft := filepath.Join(scratch, "draft")
	if err := write(draft); err != nil {
		return err
	}
	return replace(draft, file)
}

// replace renames draft to file, even if a directory is in the way.
func replace(draft, file string) error {
	if info, err := os.Lstat(file); err == nil && info.IsDir() {
		if err := os.RemoveAll(file); err != nil {
			return err
		}
	}
	return os.Rename(draft, file)
}
