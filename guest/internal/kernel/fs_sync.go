package kernel

import (
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/sim"
)

var syncCalls = handlers{
	"fsync":           func(c *call) (int64, error) { return c.syncDescriptor(false) },
	"fdatasync":       func(c *call) (int64, error) { return c.syncDescriptor(true) },
	"sync":            func(c *call) (int64, error) { return c.syncDisk(false) },
	"syncfs":          onDescriptor(func(c *call, _ *vfs.Node) (int64, error) { return c.syncDisk(true) }),
	"sync_file_range": syncFileRange,
}

// pendingSync is a sync that is under way. It completes even if its process ends.
type pendingSync struct {
	timer sim.Timer
	node  *vfs.Node // nil for all files
	done  bool
	err   error
}

func (s *pendingSync) isDone() bool { return s.done }

// startSync begins a sync of a file, or of all if node is nil. start passes it to the disk, unless syncs lie.
func (c *call) startSync(node *vfs.Node, start func(done sim.Timer)) *pendingSync {
	fs := c.fs
	fs.lastSync++
	s := &pendingSync{timer: sim.Timer{Name: "fsync", Key: fs.lastSync}, node: node}
	fs.syncs = append(fs.syncs, s)
	if c.config.LyingSync {
		c.SetTimer(s.timer, 0)
		fs.ReportSync(node)
		c.reportFileEvent("sync", node)
		return s
	}
	// The start of any sync may evict the pages that an earlier one failed to write.
	c.fs.maps.writeBackFailed()
	start(s.timer)
	fs.ReportSync(node)
	c.fs.maps.reloadFailed()
	c.reportFileEvent("sync", node)
	return s
}

// handleTimer takes a timer of the node, which may be the end of a sync.
func (fs *fileSystem) handleTimer(timer sim.Timer) {
	i := slices.IndexFunc(fs.syncs, func(s *pendingSync) bool { return s.timer == timer })
	if i < 0 {
		return
	}
	s, m := fs.syncs[i], fs.machine
	fs.syncs = slices.Delete(fs.syncs, i, i+1)
	if s.done = true; !m.config.LyingSync {
		s.err = vfs.Errno(m.Disk().SyncResult(timer))
		m.failedSync = m.failedSync || s.err != nil
	}
	fs.maps.noteSyncResult(s.node, s.err)
	m.reportFileEvent("synced", s.node)
}

func (c *call) syncDescriptor(dataOnly bool) (int64, error) {
	f, err := c.openFile(0, linux.EINVAL)
	switch {
	case err != nil:
		return 0, err
	case !f.IsRegular() && !f.IsDir() || f.Mount.Kind == vfs.Virtual:
		return 0, linux.EINVAL
	}
	begin := func(c *call) (int64, error) {
		c.fs.maps.writeBack(f.Node, vfs.WholeFile)
		return c.syncFiles(0, dataOnly, &f.Handle)
	}
	if c.config.Event != nil && f.Mount.Kind == vfs.Disk {
		if stall := c.ReportStallPoint(FsyncEvent, f.Node.Path()); stall > 0 {
			return c.awaitUntil(c.Monotonic()+stall, uninterruptible, func() bool { return false }, begin)
		}
	}
	return begin(c)
}

// syncFiles blocks the calling thread until some files are durable, one after the other, and then returns result.
func (c *call) syncFiles(result int64, dataOnly bool, handles ...*vfs.Handle) (int64, error) {
	for len(handles) > 0 && handles[0].Mount.Kind != vfs.Disk {
		handles = handles[1:]
	}
	if len(handles) == 0 {
		return result, nil
	}
	h, rest := handles[0], handles[1:]
	s := c.startSync(h.Node, func(done sim.Timer) { h.StartSync(h.SyncScope(dataOnly), done) })
	return c.await(uninterruptible, s.isDone, func(c *call) (int64, error) {
		if s.err != nil {
			return 0, s.err
		}
		return c.syncFiles(result, dataOnly, rest...)
	})
}

func (c *call) syncDisk(reportsErrors bool) (int64, error) {
	c.fs.maps.writeBackAll()
	s := c.startSync(nil, c.Disk().StartSync)
	return c.await(uninterruptible, s.isDone, func(*call) (int64, error) {
		if reportsErrors {
			return 0, s.err
		}
		return 0, nil
	})
}

// syncFileRange makes nothing durable: on Linux it writes no metadata, and does not flush the drive's cache.
func syncFileRange(c *call) (int64, error) {
	const knownFlags = 7
	_, err := c.openFile(0, linux.ESPIPE)
	if err == nil && (c.int64(1) < 0 || c.int64(2) < 0 || c.int32(3)&^knownFlags != 0) {
		return 0, linux.EINVAL
	}
	return 0, err
}
