package kernel

import (
	"encoding/binary"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
)

var inotifyCalls = handlers{
	"inotify_init":      func(c *call) (int64, error) { return c.createInotify(0) },
	"inotify_init1":     func(c *call) (int64, error) { return c.createInotify(uint32(c.args[0])) },
	"inotify_add_watch": addInotifyWatch,
	"inotify_rm_watch":  removeInotifyWatch,
}

// inotify is a queue of events about files.
type inotify struct {
	description
	fs        *fileSystem
	watches   []inotifyWatch       // at most one for each file
	lastWatch int32                // IDs are not reused
	events    []linux.InotifyEvent // oldest first; no two neighbours are equal
}

type inotifyWatch struct {
	id   int32
	node *vfs.Node
	mask uint32
}

const maxInotifyEvents = 16384

func (c *call) createInotify(flags uint32) (int64, error) {
	if flags&^(linux.O_CLOEXEC|linux.O_NONBLOCK) != 0 {
		return 0, linux.EINVAL
	}
	in := &inotify{description: description{flags: flags & linux.O_NONBLOCK}, fs: c.fs}
	c.fs.watchers = append(c.fs.watchers, in)
	return c.install(in, flags&linux.O_CLOEXEC != 0)
}

func (c *call) inotify() (*inotify, error) {
	f, err := c.file(0)
	if in, ok := f.(*inotify); ok || err != nil {
		return in, err
	}
	return nil, linux.EINVAL
}

// addInotifyWatch watches an inode, whatever names it gets later. If it has a watch already, only that one's mask changes.
func addInotifyWatch(c *call) (int64, error) {
	mask := uint32(c.args[2])
	in, err := c.inotify()
	var flags int32
	switch {
	case err != nil:
		return 0, err
	case mask == 0, mask&^linux.ALL_INOTIFY_BITS != 0, mask&linux.IN_MASK_ADD != 0 && mask&linux.IN_MASK_CREATE != 0:
		return 0, linux.EINVAL
	case mask&linux.IN_DONT_FOLLOW != 0:
		flags = noFollow
	}
	n, err := c.findNode(inCwd(1), flags)
	if err != nil {
		return 0, err
	}
	i := in.findWatch(n)
	switch {
	case mask&linux.IN_ONLYDIR != 0 && !n.IsDir():
		return 0, linux.ENOTDIR
	case !c.fileUser().May(n, linux.R_OK):
		return 0, linux.EACCES
	case i < 0:
		in.lastWatch++
		in.watches = append(in.watches, inotifyWatch{id: in.lastWatch, node: n, mask: mask})
		return int64(in.lastWatch), nil
	case mask&linux.IN_MASK_CREATE != 0:
		return 0, linux.EEXIST
	case mask&linux.IN_MASK_ADD != 0:
		mask |= in.watches[i].mask
	}
	in.watches[i].mask = mask
	return int64(in.watches[i].id), nil
}

func removeInotifyWatch(c *call) (int64, error) {
	id := c.int32(1)
	in, err := c.inotify()
	if err != nil {
		return 0, err
	}
	i := slices.IndexFunc(in.watches, func(w inotifyWatch) bool { return w.id == id })
	if i < 0 {
		return 0, linux.EINVAL
	}
	in.removeWatch(i)
	return 0, nil
}

func (in *inotify) findWatch(n *vfs.Node) int {
	return slices.IndexFunc(in.watches, func(w inotifyWatch) bool { return w.node == n })
}

func (in *inotify) removeWatch(i int) {
	in.enqueue(in.watches[i].id, inotifyEvent{mask: linux.IN_IGNORED})
	in.watches = slices.Delete(in.watches, i, i+1)
}

type inotifyEvent struct {
	mask, cookie uint32
	name         string
	unlinked     bool // the file no longer has this name
}

// enqueue merges an event with an equal one before it, as Linux does. That also keeps a full queue at one IN_Q_OVERFLOW.
func (in *inotify) enqueue(id int32, e inotifyEvent) {
	event := linux.InotifyEvent{Watch: id, Mask: e.mask, Cookie: e.cookie, Name: e.name}
	if len(in.events) >= maxInotifyEvents {
		event = linux.InotifyEvent{Watch: -1, Mask: linux.IN_Q_OVERFLOW}
	}
	if len(in.events) == 0 || in.events[len(in.events)-1] != event {
		in.events = append(in.events, event)
	}
}

func (in *inotify) read(b []byte) (n int, err error) {
	if len(in.events) == 0 {
		return 0, linux.EAGAIN
	}
	for ; len(in.events) > 0 && in.events[0].Size() <= len(b)-n; in.events = in.events[1:] {
		in.events[0].Encode(b[n:])
		n += in.events[0].Size()
	}
	if n == 0 {
		return 0, linux.EINVAL
	}
	return n, nil
}

func (in *inotify) poll() linux.Events {
	if len(in.events) == 0 {
		return 0
	}
	return linux.POLLIN
}

func (in *inotify) ioctl(c *call) (int64, error) {
	request, address := uint32(c.args[1]), c.args[2]
	if request != linux.FIONREAD {
		return 0, linux.ENOTTY
	}
	queued := 0
	for _, e := range in.events {
		queued += e.Size()
	}
	binary.LittleEndian.PutUint32(c.bytesAt(address, 4), uint32(queued))
	return 0, nil
}

func (in *inotify) close() {
	in.fs.watchers = slices.DeleteFunc(in.fs.watchers, func(other *inotify) bool { return other == in })
}

// publish queues an event for the watches of a file.
func (fs *fileSystem) publish(watched *vfs.Node, e inotifyEvent) {
	for _, in := range fs.watchers {
		i := in.findWatch(watched)
		if i < 0 {
			continue
		}
		w := in.watches[i]
		wanted := w.mask&e.mask&linux.IN_ALL_EVENTS != 0 && !(e.unlinked && w.mask&linux.IN_EXCL_UNLINK != 0)
		if wanted {
			in.enqueue(w.id, e)
		}
		if wanted && w.mask&linux.IN_ONESHOT != 0 || e.mask == linux.IN_DELETE_SELF {
			in.removeWatch(i)
		}
	}
}

func withType(mask uint32, n *vfs.Node) uint32 {
	if n.IsDir() {
		return mask | linux.IN_ISDIR
	}
	return mask
}

// notify reports an event to the watches of a file and of its directory.
func (fs *fileSystem) notify(n *vfs.Node, mask uint32) {
	if len(fs.watchers) > 0 {
		fs.publish(n.Parent(), inotifyEvent{mask: withType(mask, n), name: n.Name(), unlinked: n.IsRemoved()})
		fs.notifySelf(n, withType(mask, n))
	}
}

func (fs *fileSystem) notifySelf(n *vfs.Node, mask uint32) { fs.publish(n, inotifyEvent{mask: mask}) }

// notifyEntry reports to the watches of a directory that n has come to a place in it, or has left it.
func (fs *fileSystem) notifyEntry(place vfs.Place, n *vfs.Node, mask, cookie uint32) {
	fs.publish(place.Dir, inotifyEvent{mask: withType(mask, n), cookie: cookie, name: place.Name})
}

func (fs *fileSystem) notifyMove(from, to vfs.Place) {
	fs.lastCookie++
	fs.notifyEntry(from, from.Node, linux.IN_MOVED_FROM, fs.lastCookie)
	fs.notifyEntry(to, from.Node, linux.IN_MOVED_TO, fs.lastCookie)
	fs.notifySelf(from.Node, linux.IN_MOVE_SELF)
}

// notifyUnlinked reports that a file has lost a name.
func (fs *fileSystem) notifyUnlinked(n *vfs.Node) {
	if !n.IsDir() {
		fs.notifySelf(n, linux.IN_ATTRIB)
	}
	fs.notifyIfDeleted(n)
}

// notifyIfDeleted reports the end of a file that has no name and is not open.
func (fs *fileSystem) notifyIfDeleted(n *vfs.Node) {
	if len(fs.watchers) > 0 && n.IsRemoved() && fs.machine.findOpenFile(func(open *openFile) bool { return open.Node == n }) == nil {
		fs.notifySelf(n, linux.IN_DELETE_SELF)
	}
}
