package files

import (
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

// node is a file or folder, wherever it is at the moment.
type node struct {
	inode    uint64
	parent   *node // nil for the root
	name     string
	folder   bool
	socket   bool    // of Unix: a file without content
	children []*node // of a folder, sorted by name
	given    bool    // by the host: not on the disk, and never changed
	text     string  // of a given file
	gone     bool    // it has no name any more

	touched  bool // modified holds; else it is the time of the boot
	modified clock.Time

	file    sim.OpenFile // to ask for the size; nil until then
	locks   []*File      // who has it locked
	exclude bool         // there is one, and it wants to be the only one
}

func (t *Tree) node(parent *node, name string, folder bool) *node {
	t.last++
	return &node{inode: t.last, parent: parent, name: name, folder: folder}
}

func (n *node) search(name string) (int, bool) {
	return slices.BinarySearchFunc(n.children, name, func(c *node, name string) int { return strings.Compare(c.name, name) })
}

// child returns what a folder has under this name; nil if there is none.
func (n *node) child(name string) *node {
	if i, ok := n.search(name); ok {
		return n.children[i]
	}
	return nil
}

func (n *node) add(child *node) {
	i, _ := n.search(child.name)
	n.children = slices.Insert(n.children, i, child)
	child.gone = false
}

// detachFromParent takes n out of its folder.
func (n *node) detachFromParent() {
	i, _ := n.parent.search(n.name)
	n.parent.children = slices.Delete(n.parent.children, i, i+1)
	n.gone = true
}

// diskName is the name of the file that the disk has for n.
func (n *node) diskName() string {
	return n.parent.pathTo(n.name) + n.mark()
}

// mark is what the disk's name has behind the path, so that a boot finds out what there is.
func (n *node) mark() string {
	switch {
	case n.folder:
		return "/"
	case n.socket:
		return socketMark
	}
	return ""
}

const socketMark = "//" // no path ends so

// pathTo is the path of something in the folder n.
func (n *node) pathTo(name string) string {
	for ; n.parent != nil; n = n.parent {
		name = n.name + "/" + name
	}
	return name
}

// isBelow reports whether n is top, or somewhere in it.
func (n *node) isBelow(top *node) bool {
	for ; n != nil; n = n.parent {
		if n == top {
			return true
		}
	}
	return false
}

func (n *node) hasGiven() bool { return n.given || slices.ContainsFunc(n.children, (*node).hasGiven) }

// appendRenames appends what has to be renamed on the disk when n goes from one name to another.
func (n *node) appendRenames(to []sim.Move, old, now string) []sim.Move {
	to = append(to, sim.Move{From: old, To: now})
	for _, c := range n.children {
		name := c.name + c.mark()
		to = c.appendRenames(to, old+name, now+name)
	}
	return to
}

// place is where a path leads: a name in a folder, and what is there.
type place struct {
	folder *node // nil: the path ends in "." or "..", or is the root's
	name   string
	node   *node // nil: nothing
	slash  bool  // the path ends in "/": only a folder will do
}

// findNode returns what is at path.
func (t *Tree) findNode(path string) (*node, error) {
	at := t.root
	slash := strings.HasSuffix(path, "/")
	for path != "" {
		var name string
		name, path, _ = strings.Cut(path, "/")
		if name == "" {
			continue
		}
		if !at.folder {
			return nil, wasi.ENOTDIR
		}
		switch name {
		case ".":
		case "..":
			if at.parent != nil {
				at = at.parent
			}
		default:
			if at = at.child(name); at == nil {
				return nil, wasi.ENOENT
			}
		}
	}
	if slash && !at.folder {
		return nil, wasi.ENOTDIR
	}
	return at, nil
}

// resolveParent returns where path leads, so that something can be made, removed or replaced there.
func (t *Tree) resolveParent(path string) (place, error) {
	trimmed := strings.TrimRight(path, "/")
	i := strings.LastIndexByte(trimmed, '/') + 1
	p := place{name: trimmed[i:], slash: len(trimmed) < len(path)}
	switch {
	case p.name == "" || p.name == "." || p.name == "..":
		n, err := t.findNode(path)
		return place{node: n, slash: true}, err
	case strings.IndexByte(p.name, 0) >= 0:
		return p, wasi.EINVAL
	}
	folder, err := t.findNode(trimmed[:i])
	switch {
	case err != nil:
		return p, err
	case !folder.folder:
		return p, wasi.ENOTDIR
	}
	p.folder, p.node = folder, folder.child(p.name)
	return p, nil
}
