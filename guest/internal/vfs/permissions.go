package vfs

import (
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
)

// User is the identity against which permissions are checked. A nil *User is root, who passes each check in one comparison.
type User struct {
	UID, GID uint32
	Groups   []uint32 // supplementary
}

// Owns reports whether the user has the rights of the file's owner.
func (u *User) Owns(n *Node) bool { return u == nil || u.UID == n.UID }

// IsInGroup reports whether the user has the rights of a member of a group.
func (u *User) IsInGroup(gid uint32) bool {
	return u == nil || u.GID == gid || slices.Contains(u.Groups, gid)
}

// May reports whether the file's mode grants a set of R_OK, W_OK and X_OK.
func (u *User) May(n *Node, access uint32) bool {
	return u == nil || access&^u.selectPermissions(n) == 0
}

// MayExecute is May for X_OK, with the one rule that binds root too: a file is a program only if somebody may execute it.
func (u *User) MayExecute(n *Node) bool {
	return (n.IsDir() || n.Mode&0o111 != 0) && u.May(n, linux.X_OK)
}

// selectPermissions returns the bits of the first class that matches, even if a later one grants more.
func (u *User) selectPermissions(n *Node) uint32 {
	switch {
	case u.Owns(n):
		return n.Mode >> 6 & 7
	case u.IsInGroup(n.GID):
		return n.Mode >> 3 & 7
	}
	return n.Mode & 7
}

// PrivilegeBits returns the bits of the mode that change the IDs of a process that executes the file. Without the group's
// permission to execute, S_ISGID is not one of them.
func (n *Node) PrivilegeBits() uint32 {
	if n.Mode&linux.S_IXGRP == 0 {
		return n.Mode & linux.S_ISUID
	}
	return n.Mode & (linux.S_ISUID | linux.S_ISGID)
}

// mayLink applies fs.protected_hardlinks, which all common distributions set.
func (u *User) mayLink(n *Node) bool {
	return u.Owns(n) || n.IsRegular() && n.PrivilegeBits() == 0 && u.May(n, linux.R_OK|linux.W_OK)
}

// checkChange returns why the user may not add, replace or remove the entry.
func (p Place) checkChange() error {
	switch {
	case !p.user.May(p.Dir, linux.W_OK|linux.X_OK):
		return linux.EACCES
	case p.Node != nil && p.Dir.Mode&linux.S_ISVTX != 0 && !p.user.Owns(p.Node) && !p.user.Owns(p.Dir):
		return linux.EPERM
	}
	return nil
}

// mayMoveTo requires permission to write a directory that gets another parent, since its entry ".." changes.
func (p Place) mayMoveTo(dir *Node) bool {
	return p.Dir == dir || !p.Node.IsDir() || p.user.May(p.Node, linux.W_OK)
}

// GiveProvidedFiles makes a user the owner of the files at and below n that the host provides for root. It does not touch the disk,
// so each boot must repeat it.
func (n *Node) GiveProvidedFiles(uid, gid uint32) {
	hasOwner := n.lower != nil && n.lower.Info().HasOwner
	if n.IsProvided() && n.UID == 0 && !hasOwner {
		n.UID, n.GID = uid, gid
	}
	if n.lower != nil && n.lower.uid == 0 {
		n.lower.uid, n.lower.gid = uid, gid
	}
	for _, e := range n.entries { // the layer's other files get their owner when they are looked up
		e.Node.GiveProvidedFiles(uid, gid)
	}
}
