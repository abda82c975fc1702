package kernel

import (
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/sim"
)

// STUB: the hooks that the core and the sockets need of the file system.

type fileSystem struct{}

// newFileSystem mounts the disk. /etc/hosts comes from m.config.Name, m.config.Hosts and Address; see defaultFiles at 4926a25.
func newFileSystem(*Machine) *fileSystem { return &fileSystem{} }

// handleTimer takes a timer of the node, such as the end of a sync.
func (*fileSystem) handleTimer(sim.Timer) {}

// processFiles is a process's working directory, umask and memory maps.
type processFiles struct{}

// newProcessFiles takes the working directory from PWD in p.exec.Env. Opening a path in p.exec.Devices gives newOutputStream(device()).
func newProcessFiles(*Process) *processFiles { return &processFiles{} }

// tick is called whenever the process is about to wait, for write-back.
func (*processFiles) tick() {}

// close is called at the end of the process, before its descriptors are closed. p.Over() tells that the machine has crashed.
func (*processFiles) close() {}

// createSocketFile creates the file of a Unix socket, and returns its inode number. EEXIST if the name is taken.
func (*processFiles) createSocketFile(string) (uint64, error) { return 0, linux.ENOSYS }

// findSocketFile returns the inode number of the file at a path, following symbolic links.
func (*processFiles) findSocketFile(string) (uint64, error) { return 0, linux.ENOSYS }

// Memory maps take their addresses from c.memory.Grow, and keep a free list.
var fileCalls = handlers{}
