package disksim

import (
	"slices"
	"strings"
)

// This file is about volumes that are not ordered. Their entries are still stored by path, but what a sync covers and a crash keeps
// is decided by directory and name, since a directory keeps its entries wherever it is moved.

// maxJournal is how many unsynced changes of names a volume holds before it writes the older half back, as a kernel would have
// long before. Each holds on to a file.
const maxJournal = 1 << 14

// syncedVolume does what a completed sync of a volume's file does to names.
func (d *Disk) syncedVolume(s *syncing) {
	upto := min(s.namesUpto, s.upto)
	if len(d.journal) > maxJournal {
		upto = max(upto, min(d.journal[maxJournal/2].seq, s.upto))
	}
	if s.entries {
		s.ino.unix.entriesSynced = max(s.ino.unix.entriesSynced, s.upto)
		for rest := d.journal; len(rest) > 0; {
			parts := firstOperation(rest)
			if parts[0].seq > upto && !isSynced(parts) {
				break
			}
			upto, rest = max(upto, parts[0].seq), rest[len(parts):]
		}
	}
	d.syncedNames(upto)
}

// firstOperation returns the parts of the first operation in journal.
func firstOperation(journal []change) []change {
	n := 1
	for n < len(journal) && journal[n].seq == journal[0].seq {
		n++
	}
	return journal[:n]
}

// isSynced reports whether a directory that the operation changed was synced after it. A rename is atomic, so either of its two will do.
func isSynced(parts []change) bool {
	return slices.ContainsFunc(parts, func(c change) bool { return c.directory != nil && c.seq <= c.directory.unix.entriesSynced })
}

// slot is a name in a directory, without the slashes that mark its type.
type slot struct {
	directory *inode
	name      string
}

// path is the name of the entry that a part of a Bind changes.
func (c *change) path() string {
	if c.to != nil {
		return c.to.name
	}
	return c.from.name
}

func (c *change) slot() slot {
	_, base := splitPath(c.path())
	return slot{c.directory, strings.TrimRight(base, "/")}
}

// splitPath splits "a/b/" into "a/" and "b/".
func splitPath(path string) (directory, base string) {
	i := strings.LastIndexByte(strings.TrimRight(path, "/"), '/') + 1
	return path[:i], path[i:]
}

func isDirectory(path string) bool {
	return strings.HasSuffix(path, "/") && !strings.HasSuffix(path, "//")
}

// decideByDirectory keeps the operations that were synced, any of the others, and all that these depend on.
func (d *Disk) decideByDirectory(c *crash) {
	var operations [][]change
	for rest := d.journal; len(rest) > 0; rest = rest[len(operations[len(operations)-1]):] {
		operations = append(operations, firstOperation(rest))
	}
	keep := make([]bool, len(operations))
	needs := dependencies{slots: map[slot]bool{}, emptied: map[*inode]bool{}}
	for i, parts := range slices.Backward(operations) {
		if keep[i] = isSynced(parts) || c.keeps(&change{seq: parts[0].seq}) || needs.includes(parts); keep[i] {
			needs.add(parts)
		} else {
			c.watcher.noteMissed(parts[0].seq, 0, 0)
		}
	}
	tree := d.durableTree()
	for i, parts := range operations {
		for _, part := range parts {
			if keep[i] && !part.carried {
				tree.apply(&part)
			}
		}
	}
	for _, e := range d.entries {
		e.durable = nil
	}
	d.storeTree(tree, d.unix.root, "")
}

// dependencies is what the operations that a crash keeps need of earlier ones.
type dependencies struct {
	slots   map[slot]bool   // changes of one name keep their order
	emptied map[*inode]bool // a directory is removed only after all that it held has left it
	// A move between directories needs its target to be reachable, or it would lose a file that was durable, or close a cycle.
	directories bool
}

func (n *dependencies) includes(parts []change) bool {
	return slices.ContainsFunc(parts, func(c change) bool {
		return !c.carried && (n.slots[c.slot()] || n.emptied[c.directory] || n.directories && c.to != nil && isDirectory(c.path()))
	})
}

func (n *dependencies) add(parts []change) {
	var first *inode
	for _, c := range parts {
		if c.carried {
			continue
		}
		n.slots[c.slot()] = true
		if first == nil {
			first = c.directory
		}
		n.directories = n.directories || c.directory != first
		moved := slices.ContainsFunc(parts, func(other change) bool { return other.to != nil && other.ino == c.ino })
		if c.to == nil && !moved {
			n.emptied[c.ino] = true
		}
	}
}

// directoryTree has the entries of each directory, by their base names.
type directoryTree map[*inode][]entry

func (d *Disk) durableTree() directoryTree {
	tree := directoryTree{}
	for _, e := range d.entries {
		if e.durable == nil {
			continue
		}
		parent, name := d.unix.root, e.name
		path, base := splitPath(e.name)
		if i, ok := d.find(path); ok && d.entries[i].durable != nil {
			parent, name = d.entries[i].durable, base
		}
		tree[parent] = append(tree[parent], entry{name: name, durable: e.durable})
	}
	return tree
}

func (t directoryTree) apply(c *change) {
	_, base := splitPath(c.path())
	entries := slices.DeleteFunc(t[c.directory], func(e entry) bool { return e.name == base })
	if c.to != nil {
		entries = append(entries, entry{name: base, durable: c.ino})
	}
	t[c.directory] = entries
}

// storeTree makes durable what can be reached from a directory.
func (d *Disk) storeTree(tree directoryTree, directory *inode, path string) {
	for _, e := range tree[directory] {
		d.entry(path + e.name).durable = e.durable
		d.storeTree(tree, e.durable, path+e.name)
	}
}

// decidesByDirectory reports whether the volume is not ordered, and nothing but Bind has changed names.
func (d *Disk) decidesByDirectory() bool {
	return d.unix != nil && d.unix.unordered && !slices.ContainsFunc(d.journal, func(c change) bool { return c.directory == nil && !c.carried })
}
