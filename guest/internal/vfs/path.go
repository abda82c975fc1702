package vfs

import (
	"cmp"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// Place is where a path leads: a name in a directory, and the file that has it.
type Place struct {
	Dir   *Node
	Name  string // may be "." or "..", and is empty for the path "/"
	Node  *Node  // nil if there is none
	Slash bool   // the path ends in "/", so only a directory will do
}

// isEntry reports whether the place can be created, removed or renamed.
func (p Place) isEntry() bool { return p.Name != "" && p.Name != "." && p.Name != ".." }

// Following says whether a symbolic link at the end of a path stands for its target.
type Following bool

const (
	Follow   Following = true
	NoFollow Following = false
)

const (
	// MaxName is the longest name in a directory, in bytes.
	MaxName = 255
	// MaxSymlinks is how many symbolic links one path may lead through.
	MaxSymlinks = 40
)

// Lookup returns the file at a path. A relative path starts at dir.
func (fs *FS) Lookup(dir *Node, path string, last Following) (*Node, error) {
	p, err := fs.Resolve(dir, path, last || Following(strings.HasSuffix(path, "/")))
	switch {
	case err != nil:
		return nil, err
	case p.Node == nil:
		return nil, linux.ENOENT
	case p.Slash && !p.Node.IsDir():
		return nil, linux.ENOTDIR
	}
	return p.Node, nil
}

// Resolve returns the place to which a path leads. All but its last element must exist.
func (fs *FS) Resolve(dir *Node, path string, last Following) (Place, error) {
	if path == "" {
		return Place{}, linux.ENOENT
	}
	symlinks := 0
	return fs.walk(dir, path, last, &symlinks)
}

func (fs *FS) walk(dir *Node, path string, last Following, symlinks *int) (p Place, err error) {
	if path[0] == '/' {
		dir = fs.Root
	}
	slash := path[len(path)-1] == '/'
	p = Place{Dir: dir, Node: dir}
	for path = strings.Trim(path, "/"); path != ""; {
		var name string
		if name, path, _ = strings.Cut(path, "/"); name == "" {
			continue
		}
		if p, err = step(p.Node, name); err != nil {
			return p, err
		}
		if p.Node != nil && p.Node.IsSymlink() && (path != "" || last == Follow) {
			if p, err = fs.followLink(p, symlinks); err != nil {
				return p, err
			}
		}
	}
	p.Slash = p.Slash || slash
	return p, nil
}

// step looks up one element of a path in dir, which may be nil.
func step(dir *Node, name string) (Place, error) {
	p := Place{Dir: dir, Name: name}
	switch {
	case dir == nil:
		return p, linux.ENOENT
	case !dir.IsDir():
		return p, linux.ENOTDIR
	case name == ".":
		p.Node = dir
	case name == "..":
		p.Node = cmp.Or(dir.parent, dir)
	case len(name) > MaxName:
		return p, linux.ENAMETOOLONG
	default:
		p.Node = dir.child(name)
	}
	return p, nil
}

func (fs *FS) followLink(link Place, symlinks *int) (Place, error) {
	if *symlinks++; *symlinks > MaxSymlinks {
		return link, linux.ELOOP
	}
	if n := link.Node.Jump; n != nil {
		return Place{Dir: cmp.Or(n.parent, n), Name: n.name, Node: n}, nil
	}
	return fs.walk(link.Dir, link.Node.Target, Follow, symlinks)
}
