package kernel

import (
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/sim"
)

var syncCalls = handlers{
	"fsync":           func(c *call) (int64, error) { return c.syncDescriptor(syncInode) },
	"fdatasync":       func(c *call) (int64, error) { return c.syncDescriptor(syncDataOnly) },
	"sync":            func(c *call) (int64, error) { return c.syncDisk(ignoreSyncErrors) },
	"syncfs":          onDescriptor(syncMount),
	"sync_file_range": syncFileRange,
}

// Values of the parameters dataOnly and reportsErrors.
const (
	syncDataOnly, syncInode            = true, false
	reportSyncErrors, ignoreSyncErrors = true, false
)

// pendingSync is a sync that is under way. It completes even if its process ends.
type pendingSync struct {
	timer sim.Timer // fires at its end; unique since the boot
	node  *vfs.Node // nil for all files
	done  bool      // set once, by handleTimer
	err   error     // final once done is set
}

func (s *pendingSync) isDone() bool { return s.done }

// startSync begins a sync of a file, or of all if node is nil. start passes it to the disk, unless syncs lie.
//
// A sync covers exactly the changes that the disk has seen when it starts, and guarantees them only once its timer fires. To cover
// later writes too, as Linux often does by luck, would hide a program that acknowledges them. Findings about durability therefore
// rest on this order:
//
//  1. The caller writes back the stores to memory maps that the sync must cover. Otherwise a correct program would lose them.
//  2. The maps of files whose last sync failed are written back, because step 5 overwrites them.
//  3. The disk starts the sync. It may now evict the pages that the failed one did not write, and their files revert.
//  4. The observer learns the file's name, which it attaches to the sync that started last.
//  5. Those maps are reloaded, so that a map and a read of its file agree.
//  6. The event is reported. A fault that is aimed at it thus finds the sync under way, and not yet complete.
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
	fs.maps.writeBackFailed()
	start(s.timer)
	fs.ReportSync(node)
	fs.maps.reloadFailed()
	c.reportFileEvent("sync", node)
	return s
}

// handleTimer takes a timer of the node, which may be the end of a sync.
//
// The result is taken here and not by the caller, whose process may be dead: a failure still concerns the machine and the maps of
// other processes. The event comes before the caller resumes, so a crash that is aimed at it falls between the data becoming durable
// and the program learning of it.
func (fs *fileSystem) handleTimer(timer sim.Timer) {
	i := slices.IndexFunc(fs.syncs, func(s *pendingSync) bool { return s.timer == timer })
	if i < 0 {
		return
	}
	m := fs.machine
	s := fs.syncs[i]
	fs.syncs = slices.Delete(fs.syncs, i, i+1)
	s.done = true
	if !m.config.LyingSync {
		s.err = vfs.Errno(m.Disk().SyncResult(timer))
		m.failedSync = m.failedSync || s.err != nil
	}
	fs.maps.noteSyncResult(s.node, s.err)
	m.reportFileEvent("synced", s.node)
}

// syncDescriptor implements fsync and fdatasync. A stall stands for a thread that is descheduled on its way into the call, so it
// comes before the write-back, and the sync covers what other threads write meanwhile.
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
		stall := c.ReportStallPoint(FsyncEvent, f.Path())
		if stall > 0 {
			return c.awaitUntil(c.Monotonic()+stall, uninterruptible, func() bool { return false }, begin)
		}
	}
	return begin(c)
}

// syncFiles blocks the calling thread until some files are durable, one after the other, and then returns result. It stops at the
// first failure. No signal interrupts it, as none interrupts disk I/O on Linux.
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

// syncMount implements syncfs, which leaves the disk alone if the file is not on it.
func syncMount(c *call, n *vfs.Node) (int64, error) {
	if n.Mount.Kind != vfs.Disk {
		return 0, nil
	}
	return c.syncDisk(reportSyncErrors)
}

// syncDisk blocks until all files and names are durable, with the stores to the maps of all processes.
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
	offset, length, flags := c.int64(1), c.int64(2), c.int32(3)
	f, err := c.openFile(0, linux.ESPIPE)
	switch {
	case err != nil:
		return 0, err
	case offset < 0 || length < 0 || length > math.MaxInt64-offset || flags&^linux.SYNC_FILE_RANGE_WRITE_AND_WAIT != 0:
		return 0, linux.EINVAL
	case !f.IsRegular() && !f.IsDir():
		return 0, linux.ESPIPE
	}
	return 0, nil
}
