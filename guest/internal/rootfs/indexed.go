package rootfs

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
)

// indexName marks an indexed directory, whose other files hold only content. Names, owners, modes and links are in the index, so
// they need no privileges on the host, and mean nothing to it.
const indexName = ".seedbed-index"

// Entry is a regular file, directory or symbolic link in an index.
type Entry struct {
	Mode     uint32 // as st_mode
	UID, GID uint32
	Modified int64             // see vfs.LowerInfo
	Target   string            // of a symbolic link
	Content  string            // of a regular file: the name of a file beside the index
	Children map[string]*Entry // of a directory
}

// IsDir reports whether e, which may be nil, is a directory.
func (e *Entry) IsDir() bool { return e != nil && e.Mode&linux.S_IFMT == linux.S_IFDIR }

// WriteIndex makes [Directory] show the tree at top for a directory of the host.
func WriteIndex(hostPath string, top *Entry) error {
	var index bytes.Buffer
	if err := gob.NewEncoder(&index).Encode(top); err != nil { // JSON would mangle names that are not UTF-8
		return err
	}
	return os.WriteFile(filepath.Join(hostPath, indexName), index.Bytes(), 0o644)
}

// applyIndex returns the tree that a directory's index describes, or the directory itself if it has none.
func applyIndex(directory *hostFile) (vfs.LowerFile, error) {
	file := directory.Child(indexName)
	if file == nil {
		return directory, nil
	}
	index, err := os.ReadFile(file.Info().HostPath)
	if err != nil {
		return nil, err
	}
	top := new(Entry)
	if err := gob.NewDecoder(bytes.NewReader(index)).Decode(top); err != nil {
		return nil, fmt.Errorf("%s: %w", file.Info().HostPath, err)
	}
	return &indexedFile{entry: top, directory: directory}, nil
}

type indexedFile struct {
	entry     *Entry
	directory *hostFile // has the index
	content   *hostFile // nil unless the file is regular

	sortOnce sync.Once
	names    []string
}

func (f *indexedFile) Info() (info vfs.LowerInfo) {
	if f.content != nil {
		info = f.content.info
	}
	info.Mode = f.entry.Mode
	info.Modified = f.entry.Modified
	info.Target = f.entry.Target
	info.HasOwner = true
	info.UID, info.GID = f.entry.UID, f.entry.GID
	return info
}

func (f *indexedFile) Child(name string) vfs.LowerFile {
	entry := f.entry.Children[name]
	if entry == nil {
		return nil
	}
	child := &indexedFile{entry: entry, directory: f.directory}
	if entry.Mode&linux.S_IFMT != linux.S_IFREG {
		return child
	}
	child.content, _ = f.directory.Child(entry.Content).(*hostFile)
	if child.content == nil {
		_ = f.directory.source.recordFailure(fmt.Errorf("%s has lost the content of %s; run the command again", f.directory.info.HostPath, name))
		return nil
	}
	return child
}

func (f *indexedFile) Names() []string {
	f.sortOnce.Do(func() { f.names = slices.Sorted(maps.Keys(f.entry.Children)) })
	return f.names
}

func (f *indexedFile) Fill(b []byte, off int64) error { return f.content.Fill(b, off) }
