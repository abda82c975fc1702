package vfs

// This file recognizes the two ways of replacing a file's content that ext4 protects with its option auto_da_alloc.

// HasExt4Defaults reports whether the mount writes data back and commits its journal without a sync.
func (m *Mount) HasExt4Defaults() bool { return m.ext4 != nil }

// FlushesSource reports whether a rename has the next commit of the journal write the data of its source.
func FlushesSource(from, to Place, mode RenameMode) bool {
	return mode == Replace && from.Node != nil && to.Node != nil && from.Node.IsRegular() && from.Node.Mount.HasExt4Defaults()
}

// FlushesOnClose reports whether the next close does the same for the file, because it was truncated to zero.
func (n *Node) FlushesOnClose() bool { return n.emptied }

// FlushOnClose is that close.
func (n *Node) FlushOnClose() {
	n.emptied = false
	n.Mount.ext4.AllocateDelayed(n.file)
}
