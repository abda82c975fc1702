package vfs

import (
	"cmp"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

// Create makes a file of any type at a place. Of the attributes, it takes Mode, UID, GID, Device and Target.
func (p Place) Create(a volume.Attributes) (_ *Node, err error) {
	if p.Dir.Mount.watch != nil {
		defer p.watchCreate(a.Mode)(&err)
	}
	if err := p.checkFree(a.Mode&linux.S_IFMT == linux.S_IFDIR); err != nil {
		return nil, err
	}
	if err := p.checkChange(); err != nil {
		return nil, err
	}
	if kind := a.Mode & linux.S_IFMT; p.user != nil && (kind == linux.S_IFCHR || kind == linux.S_IFBLK) {
		return nil, linux.EPERM
	}
	n, err := p.Dir.CreateUnnamed(a)
	if err != nil {
		return nil, err
	}
	return n, p.bind(n)
}

// CreateUnnamed makes a file without a name, as if in the directory n.
func (n *Node) CreateUnnamed(a volume.Attributes) (*Node, error) {
	if err := n.prepareChange(); err != nil {
		return nil, err
	}
	file := n.Mount.volume.NewFile()
	now := n.now()
	a.Number = firstNumber + file.ID()
	a.Accessed, a.Modified, a.Changed, a.Born = now, now, now, now
	if n.Mode&linux.S_ISGID != 0 {
		a.GID = n.GID
		if a.Mode&linux.S_IFMT == linux.S_IFDIR {
			a.Mode |= linux.S_ISGID
		}
	}
	*file.Attributes() = a
	child := n.Mount.newNode(file)
	child.parent = n
	return child, nil
}

// checkFree returns why no file can be put at the place.
func (p Place) checkFree(directory bool) error {
	switch {
	case p.Node != nil:
		return linux.EEXIST
	case p.Slash && !directory, p.Dir.IsRemoved(), p.Dir.Mount.Kind == Virtual:
		return linux.ENOENT
	case strings.IndexByte(p.Name, 0) >= 0:
		return linux.EINVAL
	}
	return nil
}

// Link gives a file another name.
func (p Place) Link(n *Node) (err error) {
	if p.Dir.Mount.watch != nil {
		defer p.watchCreate(n.Mode)(&err)
	}
	if err := p.checkFree(false); err != nil {
		return err
	}
	switch {
	case n.Mount != p.Dir.Mount:
		return linux.EXDEV
	case n.IsDir() || !p.user.mayLink(n):
		return linux.EPERM
	}
	if err := p.checkChange(); err != nil {
		return err
	}
	if err := n.prepareChange(); err != nil {
		return err
	}
	return p.bind(n)
}

// Unlink removes a name of a file that is no directory. The file stays usable.
func (p Place) Unlink() (err error) {
	if p.Dir.Mount.watch != nil {
		defer p.watchRemove(false)(&err)
	}
	denied := p.checkChange()
	switch {
	case p.Node == nil:
		return linux.ENOENT
	case denied != nil && p.isEntry() && !p.Slash:
		return denied
	case p.Node.IsDir():
		return linux.EISDIR
	case p.Slash:
		return linux.ENOTDIR
	}
	return p.bind(nil)
}

// Rmdir removes an empty directory.
func (p Place) Rmdir() (err error) {
	if p.Dir.Mount.watch != nil {
		defer p.watchRemove(true)(&err)
	}
	denied := p.checkChange()
	switch {
	case p.Node == nil:
		return linux.ENOENT
	case denied != nil && p.isEntry():
		return denied
	case p.Name == ".":
		return linux.EINVAL
	case !p.Node.IsDir():
		return linux.ENOTDIR
	case p.Name == "" || p.isMountPoint():
		return linux.EBUSY
	case p.Name == ".." || len(p.Node.Entries()) > 0:
		return linux.ENOTEMPTY
	}
	return p.bind(nil)
}

func (p Place) isMountPoint() bool {
	return p.isEntry() && p.Node != nil && p.Node.Mount != p.Dir.Mount
}

// RenameMode says what becomes of the file at the target of a rename.
type RenameMode uint8

const (
	Replace   RenameMode = iota
	NoReplace            // the rename fails
	Exchange             // it takes the source's place
)

// Rename moves a file, or a directory with all that is below it.
func Rename(from, to Place, mode RenameMode) (err error) {
	if from.Dir.Mount.watch != nil {
		defer watchRename(from, to, mode)(&err)
	}
	if err := checkRename(from, to, mode); err != nil || from.Node == to.Node {
		return err
	}
	if err := cmp.Or(from.checkChange(), to.checkChange()); err != nil {
		return err
	}
	if !from.mayMoveTo(to.Dir) || mode == Exchange && !to.mayMoveTo(from.Dir) {
		return linux.EACCES
	}
	if mode != Exchange {
		if err := checkReplace(from.Node, to.Node); err != nil {
			return err
		}
		err = rebind(assignment{from, nil}, assignment{to, from.Node})
		if err == nil && FlushesSource(from, to, mode) {
			from.Node.Mount.ext4.NoteReplacement(from.Node.file)
		}
		return err
	}
	return rebind(assignment{from, to.Node}, assignment{to, from.Node})
}

// checkRename has its cases in the order in which Linux checks them.
func checkRename(from, to Place, mode RenameMode) error {
	switch {
	case from.Dir.Mount != to.Dir.Mount:
		return linux.EXDEV
	case !from.isEntry(), !to.isEntry() && mode != NoReplace:
		return linux.EBUSY
	case from.Node == nil, to.Node == nil && (mode == Exchange || to.Dir.IsRemoved()):
		return linux.ENOENT
	case to.Node != nil && mode == NoReplace:
		return linux.EEXIST
	case !from.Node.IsDir() && (from.Slash || to.Slash && mode != Exchange), mode == Exchange && to.Slash && !to.Node.IsDir():
		return linux.ENOTDIR
	case to.Dir.isBelow(from.Node), mode == Exchange && from.Dir.isBelow(to.Node), strings.IndexByte(to.Name, 0) >= 0:
		return linux.EINVAL
	case to.Node != nil && from.Dir.isBelow(to.Node):
		return linux.ENOTEMPTY
	case from.isMountPoint() || to.isMountPoint():
		return linux.EBUSY
	case from.Node.isTooLargeToMove(), mode == Exchange && to.Node.isTooLargeToMove():
		return linux.EXDEV
	}
	return nil
}

func checkReplace(n, old *Node) error {
	switch {
	case old == nil:
	case n.IsDir() && !old.IsDir():
		return linux.ENOTDIR
	case !n.IsDir() && old.IsDir():
		return linux.EISDIR
	case len(old.Entries()) > 0:
		return linux.ENOTEMPTY
	}
	return nil
}

// assignment puts a file at a place, in place of what is there. A nil file frees the place.
type assignment struct {
	Place
	next *Node
}

func (p Place) bind(n *Node) error { return rebind(assignment{p, n}) }

// rebind carries out assignments within one mount, as one change that a crash keeps or loses whole. The order matters:
//
//  1. Provided files are copied to the volume under their old names, so that a crash that loses the change restores them.
//  2. The volume frees all old names before it takes a new one, since an exchange does both to each name.
//  3. The tree changes last, because the earlier steps need the old paths, and a failure must leave it as it was.
func rebind(assignments ...assignment) error {
	var bindings []volume.Binding
	for _, a := range assignments {
		if err := a.Dir.prepareChange(); err != nil {
			return err
		}
		if a.Node != nil {
			if err := a.Node.prepareMove(); err != nil {
				return err
			}
			bindings = appendBindings(bindings, a.Dir.file, a.Dir.pathTo(a.Name), a.Node, false)
		}
	}
	for _, a := range assignments {
		if a.next != nil {
			bindings = appendBindings(bindings, a.Dir.file, a.Dir.pathTo(a.Name), a.next, true)
		}
	}
	if err := assignments[0].Dir.Mount.volume.Bind(bindings); err != nil {
		return Errno(err)
	}
	for _, a := range assignments {
		a.Dir.noteModified()
		if a.Node != nil {
			a.Dir.detach(a.Name)
			a.Node.Changed = a.Dir.Changed
		}
		if a.next != nil {
			a.Dir.attach(a.Name, a.next)
			a.next.Changed = a.Dir.Changed
		}
	}
	return nil
}

// appendBindings appends what takes, or frees, the disk's names for n at a path and for all that is below it.
func appendBindings(to []volume.Binding, dir volume.File, path string, n *Node, takes bool) []volume.Binding {
	b := volume.Binding{Name: path + markOf(n.Mode), Directory: dir}
	if takes {
		b.File = n.file
	}
	to = append(to, b)
	for _, e := range n.entries {
		to = appendBindings(to, nil, b.Name+e.Name, e.Node, takes)
	}
	return to
}
