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

	user *User // who resolved the path, and whose permissions apply to changes of the place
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
	MaxName = linux.NAME_MAX
	// MaxSymlinks is how many symbolic links one path may lead through.
	MaxSymlinks = 40
)

// Lookup is LookupAs for root.
func (fs *FS) Lookup(dir *Node, path string, last Following) (*Node, error) {
	return fs.LookupAs(nil, dir, path, last)
}

// LookupAs returns the file at a path. A relative path starts at dir.
func (fs *FS) LookupAs(user *User, dir *Node, path string, last Following) (*Node, error) {
	p, err := fs.ResolveAs(user, dir, path, last || Following(strings.HasSuffix(path, "/")))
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

// Resolve is ResolveAs for root.
func (fs *FS) Resolve(dir *Node, path string, last Following) (Place, error) {
	return fs.ResolveAs(nil, dir, path, last)
}

// ResolveAs returns the place to which a path leads. All but its last element must exist, and the user must be allowed to search them.
func (fs *FS) ResolveAs(user *User, dir *Node, path string, last Following) (Place, error) {
	if path == "" {
		return Place{}, linux.ENOENT
	}
	w := walker{root: fs.Root, user: user}
	p, err := w.walk(dir, path, last)
	p.user = user
	return p, err
}

// walker resolves one path.
type walker struct {
	root     *Node
	user     *User
	symlinks int // followed so far; it also bounds the recursion
}

// walk follows a path that is not empty. A final slash in the target of a final link counts as one in the path.
func (w *walker) walk(dir *Node, path string, last Following) (p Place, err error) {
	if path[0] == '/' {
		dir = w.root
	}
	p = Place{Dir: dir, Node: dir}
	for rest := strings.Trim(path, "/"); rest != ""; {
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		if name == "" {
			continue
		}
		p, err = w.step(p.Node, name)
		if p.Node != nil && p.Node.IsSymlink() && (rest != "" || last == Follow) {
			p, err = w.followLink(p)
		}
		if err != nil {
			return p, err
		}
	}
	p.Slash = p.Slash || strings.HasSuffix(path, "/")
	return p, nil
}

// step looks up one element of a path in dir, which may be nil.
func (w *walker) step(dir *Node, name string) (Place, error) {
	p := Place{Dir: dir, Name: name}
	switch {
	case dir == nil:
		return p, linux.ENOENT
	case !dir.IsDir():
		return p, linux.ENOTDIR
	case !w.user.May(dir, linux.X_OK):
		return p, linux.EACCES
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

func (w *walker) followLink(link Place) (Place, error) {
	w.symlinks++
	if w.symlinks > MaxSymlinks {
		return link, linux.ELOOP
	}
	if n := link.Node.Jump; n != nil {
		return Place{Dir: cmp.Or(n.parent, n), Name: n.name, Node: n}, nil
	}
	return w.walk(link.Dir, link.Node.Target, Follow)
}
