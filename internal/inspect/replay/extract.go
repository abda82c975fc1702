package replay

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
)

// CheckTarget returns an error unless Extract can create dir.
func CheckTarget(dir string) error {
	_, err := os.Lstat(dir)
	switch {
	case err == nil:
		return fmt.Errorf("%s already exists; name a new directory", dir)
	case errors.Is(err, fs.ErrNotExist):
		return nil
	}
	return err
}

// Extract creates dir and copies the files into it, or leaves no dir behind. Nothing in it leads outside: a symbolic link is
// rewritten to the relative path of the place that it names on the simulated disk. The warnings tell what was not copied faithfully.
func Extract(files []File, dir string) (warnings []string, err error) {
	dir = filepath.Clean(dir)
	if err := CheckTarget(dir); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o777); err != nil {
		return nil, err
	}
	if err := os.Mkdir(dir, 0o777); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			os.RemoveAll(dir)
		}
	}()
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	x := extraction{root: root, copies: map[inode]string{}}
	for _, f := range files {
		if err := x.copyFile(f); err != nil {
			return nil, fmt.Errorf("cannot extract %s: %w", fileop.Quote(f.Path), withoutPath(err))
		}
	}
	return x.warnings, nil
}

// withoutPath drops the path from an error, since a program chose it and it may hold escape sequences.
func withoutPath(err error) error {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err
}

type extraction struct {
	root     *os.Root
	copies   map[inode]string // for hard links
	links    []string         // symbolic ones
	warnings []string
}

type inode struct {
	root string
	id   uint64
}

func (x *extraction) warn(f File, format string, args ...any) {
	x.warnings = append(x.warnings, fileop.Quote(f.Path)+": "+fmt.Sprintf(format, args...))
}

func (x *extraction) copyFile(f File) error {
	// A model may name its files anything. Below a link, the depth of a file would not be what its path says.
	belowLink := slices.ContainsFunc(x.links, func(link string) bool { return strings.HasPrefix(f.Path, link+"/") })
	if !filepath.IsLocal(f.Path) || path.Clean(f.Path) != f.Path || strings.Contains(f.Path, "\x00") || belowLink {
		x.warn(f, "skipped, because the name is not a plain relative path")
		return nil
	}
	if err := x.root.MkdirAll(path.Dir(f.Path), 0o777); err != nil {
		return err
	}
	switch f.Type {
	case Directory:
		return x.root.MkdirAll(f.Path, 0o777)
	case Symlink:
		x.links = append(x.links, f.Path)
		return x.root.Symlink(confineTarget(strings.TrimPrefix(f.Path, f.root), f.Target), f.Path)
	case Special:
		x.warn(f, "skipped, because it is a socket, a FIFO or a device")
		return nil
	}
	id := inode{f.root, f.content.ID()}
	if first, ok := x.copies[id]; ok {
		return x.root.Link(first, f.Path)
	}
	x.copies[id] = f.Path
	out, err := x.root.OpenFile(f.Path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return err
	}
	return cmp.Or(x.copyContent(f, out), out.Close())
}

// confineTarget resolves a link's target against the simulated root. The result climbs only through the link's own parents, which
// are real directories, and then only descends.
func confineTarget(link, target string) string {
	if !path.IsAbs(target) {
		target = path.Join("/", path.Dir(link), target)
	}
	relative, err := filepath.Rel(path.Join("/", path.Dir(link)), path.Clean(target))
	if err != nil { // both are absolute
		return "."
	}
	return relative
}

// copyContent keeps holes, since a program may have reserved terabytes.
func (x *extraction) copyContent(f File, out *os.File) error {
	buffer := make([]byte, 1<<16)
	for _, extent := range f.content.Extents() {
		for off, end := extent.Off, min(extent.End, f.Size); off < end; {
			n, readErr := f.content.ReadAt(buffer[:min(int64(len(buffer)), end-off)], off)
			if slices.ContainsFunc(buffer[:n], func(b byte) bool { return b != 0 }) {
				if _, err := out.WriteAt(buffer[:n], off); err != nil {
					return err
				}
			}
			if off += int64(n); readErr != nil {
				x.warn(f, "the sector at offset %d is unreadable, and was filled with zeros", off)
				off += disksim.SectorSize - off%disksim.SectorSize
			}
		}
	}
	for _, page := range f.dirty {
		if _, err := out.WriteAt(page.Data, page.Off); err != nil {
			return err
		}
	}
	return out.Truncate(f.Size)
}
