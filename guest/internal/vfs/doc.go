// Package vfs is the file tree of a simulated machine: inodes, directories, links and locks on top of a node's disk. It knows nothing
// of descriptors or processes, and never blocks. It checks the permissions of a [User] in lookups and in changes of names; other checks
// are the caller's. Its errors are of type linux.Errno.
//
// # What is on the disk
//
// The disk has each file under its path: "a/b" for a file, "a/b/" for a directory and "a/b//" for a Unix socket. Files that the host
// provides stay off the disk until the program changes them. They are then copied there, and count as having been durable before.
// The same holds for the files of a [Layer], which get their nodes only when they are looked up.
//
// # What a sync guarantees
//
// A sync of a file always covers its content and size. Which changes of names it covers depends on the [Rules].
//
// Under [Ext4], names change in the order of one journal, and a crash keeps a prefix of it. An fsync commits the journal up to the last
// change of the file's inode, whether that was its creation, a rename, a link or a write. An fdatasync commits it only up to the last
// change of the file's size or blocks, or else its creation. Linux often commits more, because the transaction is still open and
// holds later changes, but that depends on timing. A sync of any directory commits the whole journal, also with fast_commit. With
// that option, which is off by default, a sync of a file may leave out changes to other inodes: a program that must be safe
// there should pass under POSIX. Package disksim lists what ext4's default options make durable without a sync.
//
// Under [POSIX], a sync of a file covers no name, and a sync of a directory covers its own entries and not its name in its parent.
// A crash keeps any of the other changes, in any order. A rename is atomic, so a sync of either directory makes it durable. Changes
// of one name keep their order, and a move between directories is not kept without the earlier creations and moves of directories,
// so that no durable file becomes unreachable.
//
// Modes, owners, times and extended attributes are durable as soon as their inode is.
package vfs
