package vfs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/sim"
)

// Node is an inode: a file of any type, whatever its names are.
type Node struct {
	*volume.Attributes // once a program can see them, they change only through methods
	Mount              *Mount

	// Populate, if set, fills a directory when it is first looked into, or each time if Volatile is set.
	Populate func(dir *Node)
	Volatile bool
	// Generate, if set, returns the content of a virtual file.
	Generate func() string
	// Jump, if set, is where a symbolic link leads, whatever its target says, as in /proc/self/fd.
	Jump *Node
	// Seals are the F_SEAL_* bits, which the caller enforces. They are only ever added, and only if Sealable is set.
	Seals    uint32
	Sealable bool

	file  volume.File // nil while only the host provides it
	text  string      // the content until then
	lower *lowerState // nil unless the layer has the content, or entries of the directory

	emptied bool // since the last close; set only with ext4's default options

	links  int   // the number of entries that lead to it
	parent *Node // with name, its latest place; nil for the root
	name   string

	entries        []Entry // of a directory, sorted by name
	subdirectories int     // among the entries

	// locks do not conflict. Those of one owner do not overlap, and are adjacent only if their kinds differ.
	locks []Lock
}

// Entry is a name in a directory.
type Entry struct {
	Name string
	Node *Node
}

func (m *Mount) newNode(file volume.File) *Node {
	return &Node{Attributes: file.Attributes(), Mount: m, file: file}
}

// Type returns the bits of the mode that tell the file's type.
func (n *Node) Type() uint32 { return n.Mode & linux.S_IFMT }

func (n *Node) IsDir() bool     { return n.Type() == linux.S_IFDIR }
func (n *Node) IsRegular() bool { return n.Type() == linux.S_IFREG }
func (n *Node) IsSymlink() bool { return n.Type() == linux.S_IFLNK }

// IsRemoved reports whether the file has no name.
func (n *Node) IsRemoved() bool { return n.links == 0 }

// Parent and Name return the latest place of the file. The root has none.
func (n *Node) Parent() *Node { return n.parent }
func (n *Node) Name() string  { return n.name }

// Path returns the latest path of the file, without the leading slash.
func (n *Node) Path() string {
	if n.parent == nil {
		return ""
	}
	return n.parent.pathTo(n.name)
}

// pathTo returns the path of a name in the directory n.
func (n *Node) pathTo(name string) string {
	for ; n.parent != nil; n = n.parent {
		name = n.name + "/" + name
	}
	return name
}

// markOf is what the disk has behind the path of a file, so that its names alone tell the types.
func markOf(mode uint32) string {
	switch mode & linux.S_IFMT {
	case linux.S_IFDIR:
		return "/"
	case linux.S_IFSOCK:
		return socketMark
	}
	return ""
}

// isBelow reports whether the directory n is top, or somewhere in it.
func (n *Node) isBelow(top *Node) bool {
	for ; n != nil; n = n.parent {
		if n == top {
			return true
		}
	}
	return false
}

// Entries returns the entries of a directory, sorted by name. The result is valid until the directory changes.
func (n *Node) Entries() []Entry {
	if n.Populate != nil {
		n.populate()
	}
	if n.hasUnmergedNames() {
		n.mergeLowerNames()
	}
	return n.entries
}

func (n *Node) populate() {
	fill := n.Populate
	n.Populate = nil // fill looks into the directory itself
	if !n.Volatile {
		fill(n)
		return
	}
	n.entries = nil
	n.subdirectories = 0
	fill(n)
	n.Populate = fill
}

func (n *Node) search(name string) (int, bool) {
	if n.Populate != nil {
		n.populate()
	}
	return slices.BinarySearchFunc(n.entries, name, func(e Entry, name string) int { return strings.Compare(e.Name, name) })
}

// child returns the file that a directory has under a name, or nil.
func (n *Node) child(name string) *Node {
	if i, ok := n.search(name); ok {
		return n.entries[i].Node
	}
	if n.hasUnmergedNames() {
		return n.revealChild(name)
	}
	return nil
}

func (n *Node) attach(name string, child *Node) {
	i, _ := n.search(name)
	n.entries = slices.Insert(n.entries, i, Entry{name, child})
	child.links++
	child.parent, child.name = n, name
	if child.IsDir() {
		n.subdirectories++
	}
}

func (n *Node) detach(name string) {
	i, _ := n.search(name)
	child := n.entries[i].Node
	n.entries = slices.Delete(n.entries, i, i+1)
	child.links--
	if n.hasUnmergedNames() {
		n.lower.hideName(name)
	}
	if child.IsDir() {
		n.subdirectories--
	}
}

// Listed is an entry with its place in the order of a directory. A place stays valid while other entries come and go.
type Listed struct {
	Entry
	Place int64 // positive
}

// List returns the entries of a directory, with "." and "..", in an order that depends on the seed and the names, as ext4's does.
func (n *Node) List(seed uint64) []Listed {
	const selfPlace, parentPlace, firstHashedPlace = 1, 2, 3
	entries := n.Entries()
	list := make([]Listed, 0, len(entries)+2)
	list = append(list, Listed{Entry{".", n}, selfPlace}, Listed{Entry{"..", cmp.Or(n.parent, n)}, parentPlace})
	for _, e := range entries {
		list = append(list, Listed{e, firstHashedPlace + int64(sim.Mix(seed^hashName(e.Name))>>2)})
	}
	slices.SortStableFunc(list, func(a, b Listed) int { return cmp.Compare(a.Place, b.Place) })
	return list
}

// StillHas reports whether a directory still has an entry that List returned.
func (n *Node) StillHas(e Entry) bool {
	return n.Volatile || e.Name == "." || e.Name == ".." || n.child(e.Name) != nil
}

// Links returns st_nlink. For a directory of the layer it is 1, as on overlayfs, which tells programs that the count is unknown.
func (n *Node) Links() int {
	if n.IsDir() && n.links > 0 && n.lower == nil {
		n.Entries()
		return 2 + n.subdirectories
	}
	return n.links
}

// ChangeAttributes lets change modify the file's attributes, and sets its ctime.
func (n *Node) ChangeAttributes(change func(*volume.Attributes)) error {
	if err := n.prepareChange(); err != nil {
		return err
	}
	if err := n.file.NoteAttributeChange(); err != nil {
		return Errno(err)
	}
	change(n.Attributes)
	n.Changed = n.now()
	return nil
}

func (n *Node) now() int64 { return n.Mount.fs.config.Now() }

// noteModified sets the times of a change of content.
func (n *Node) noteModified() {
	n.Modified = n.now()
	n.Changed = n.Modified
}

// NoteAccess sets the atime as Linux does by default, with relatime: only at the first access since a change.
func (n *Node) NoteAccess() {
	if n.Accessed <= max(n.Modified, n.Changed) {
		n.Accessed = n.now()
	}
}

// IsProvided reports whether the host provides the file, and the program has not changed it.
func (n *Node) IsProvided() bool { return n.file == nil }

// prepareChange copies a file that the host provides to its volume. The copy is durable at once, since the file existed before, and
// the directories above it go first, so that the next boot can reach it.
func (n *Node) prepareChange() error {
	n.Mount.fs.growth[n.Mount.Kind] += linux.PageSize
	switch {
	case n.Mount.Kind == Virtual:
		return linux.EPERM
	case n.file != nil:
		return nil
	}
	if err := n.parent.prepareChange(); err != nil {
		return err
	}
	if n.lower != nil && n.IsRegular() {
		if err := n.copyUpContent(); err != nil {
			return err
		}
	}
	file := n.Mount.volume.Install(n.Path()+markOf(n.Mode), n.text)
	*file.Attributes() = *n.Attributes
	n.file = file
	n.Attributes = file.Attributes()
	n.text = ""
	return nil
}

// prepareMove is prepareChange for a file and all that is below it.
func (n *Node) prepareMove() error {
	err := n.prepareChange()
	for _, e := range n.Entries() {
		if err == nil {
			err = e.Node.prepareMove()
		}
	}
	return err
}
