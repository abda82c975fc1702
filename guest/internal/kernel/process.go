package kernel

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
)

// Memory is the address space of a process. It consists of whole pages, which need not be contiguous.
type Memory interface {
	// Bytes returns the memory at an address, or false if the process has none there. The slice stays valid until the call has a
	// result, or until the process ends if the memory came from Grow.
	Bytes(address, length uint64) ([]byte, bool)
	// Grow adds at least so many bytes of zeros, aligned to 64 KiB, for memory maps. They cannot be given back.
	Grow(length uint64) (address uint64, ok bool)
	// Size is the number of bytes in use, and Limit the most that Size can reach.
	Size() uint64
	Limit() uint64
}

// Exec describes a process to start.
type Exec struct {
	Args, Env []string // the working directory is PWD, or else the root
	Memory    Memory
	// User is a name or a UID, optionally with ":" and a group, that Machine.LookUpUser accepts. If it is empty, the user is root.
	User string

	Stdin          *Input // nil: it is empty
	Stdout, Stderr io.Writer
	// Devices are files outside the disk that can only be written, by absolute path. Each open calls the function.
	Devices map[string]func() io.Writer
	// CallSite returns the file and line of the system call in progress, or "". It may be nil.
	CallSite func() string
	// Tasks is set by a back end that loads the executable from the machine's files, and delivers signals itself.
	Tasks Tasks
	// Sidecar starts the process beside the main one. Signals from outside do not reach it.
	Sidecar bool
}

// Process is an address space with its descriptors, working directory and limits. Its threads make the system calls.
type Process struct {
	*Machine
	program    *program
	exec       Exec
	executable string // an absolute path
	pid        int

	memory Memory
	space  addressSpace

	descriptors []descriptor // by number; each holds a reference to its file
	firstFree   int          // no lower descriptor is free
	sitesWanted int          // how many more descriptors record their call site
	cwd         *vfs.Node    // a directory, which may have been removed
	umask       uint32
	credentials credentials
	limits      [resources]limit
	signals     signalState
	settings    settings

	started     time.Duration // a time of Monotonic
	cpu         time.Duration // charged so far
	attributed  time.Duration // the part of cpu that threads have counted; the next caller counts the rest
	childrenCPU time.Duration // of the descendants that were waited for

	threads    []*Thread // those with an ID
	blocked    []*Thread // in the order in which they blocked
	idleThread *Thread   // saves an allocation for each call of Syscall; never blocked
	transfer   *transfer // likewise for each message of a socket
}

// program is the state that a started process shares with its descendants. Like a container, they are killed together.
type program struct {
	started        time.Duration // a time of Monotonic
	fatal          int           // the signal that they are about to die of, or 0
	killBeforeSync uint64        // counts down to the sync of KillBeforeSync; 0 if there is none
	devices        int           // opens of Exec.Devices, less those on which a call has failed
}

const (
	// firstPID is not 1, which programs take for an init process.
	firstPID     = 100
	defaultUmask = 0o022
	// nativeOpenFiles is low because some programs close every descriptor up to the soft limit, with one call for each.
	nativeOpenFiles = 1 << 14
)

// Start creates a process without a parent. Unless it is a sidecar, the previous main process must be closed.
func (m *Machine) Start(e Exec) *Process {
	if len(m.processes) == 0 { // no process is left that has seen the clock's lead
		m.clock = m.Elapsed()
		m.busy = 0
		m.fs.maps.wroteBack = 0
	}
	p := m.addProcess(&program{started: m.Monotonic()}, e)
	m.current = p
	if e.Tasks != nil {
		p.limits[limitOfFiles].soft = nativeOpenFiles
	}
	if !e.Sidecar {
		m.main = p
		m.signalled = false
		clear(m.heard)
	}
	for _, stream := range []file{newInputStream(e.Stdin), newOutputStream(e.Stdout), newOutputStream(e.Stderr)} {
		_, _ = p.install(stream, false) // the table is empty
	}
	p.provideProgramFiles()
	return p
}

func (m *Machine) addProcess(of *program, e Exec) *Process {
	p := &Process{
		Machine: m, program: of, exec: e, memory: e.Memory, pid: m.AllocateID(),
		umask: defaultUmask, limits: defaultLimits(), settings: defaultSettings, started: m.Monotonic(),
	}
	p.space = addressSpace{fileMappings: &m.fs.maps, process: p}
	m.processes = append(m.processes, p)
	return p
}

// AllocateID returns a number for a process or a thread.
func (m *Machine) AllocateID() int {
	m.lastPID++
	return m.lastPID
}

// PID returns the process's number.
func (p *Process) PID() int { return p.pid }

// findTarget returns the process that has an ID, or that has a thread with it. 0 stands for p.
func (p *Process) findTarget(id int32) (*Process, error) {
	if id == 0 {
		return p, nil
	}
	for _, other := range p.processes {
		tasks := other.exec.Tasks
		if other.pid == int(id) || tasks != nil && slices.Contains(tasks.Status().Threads, int(id)) {
			return other, nil
		}
	}
	return nil, linux.ESRCH
}

// mayAdjust reports whether p may change the limits and the scheduling of a process.
func (p *Process) mayAdjust(target *Process) bool {
	user := p.Credentials().EffectiveUID
	return user == 0 || user == target.Credentials().UID || user == target.Credentials().EffectiveUID
}

// Fork creates a process that shares the open files of p, and has neither its record locks nor its threads. The back end copies
// the memory, with its maps.
func (p *Process) Fork(memory Memory) *Process {
	e := p.exec
	e.Memory = memory
	child := p.addProcess(p.program, e)
	child.executable = p.executable
	child.cwd = p.cwd
	child.credentials = p.credentials
	child.umask = p.umask
	child.limits = p.limits
	child.settings = p.settings
	child.settings.policy &^= linux.SCHED_RESET_ON_FORK
	child.descriptors = slices.Clone(p.descriptors)
	for _, d := range child.descriptors {
		if d.file != nil {
			retain(d.file)
		}
	}
	return child
}

// Close frees the resources of a process that has ended. After a crash of the machine, nothing more reaches the disk.
func (p *Process) Close() {
	// Stores to memory maps come first: a peer that sees a socket close or a lock drop may rely on them.
	p.current = p
	p.space.close()
	for number := range p.descriptors {
		_ = p.closeDescriptor(int32(number)) // it may be free
	}
	for len(p.blocked) > 0 {
		p.blocked[0].Cancel()
	}
	p.net.collectFilesInFlight() // a cancelled call may have held the last way to them
	p.processes = slices.DeleteFunc(p.processes, func(other *Process) bool { return other == p })
	if p.main == p {
		p.main = nil
	}
	p.current = p.main
}

// Exit ends a process: the kernel panics with it, and the back end recovers.
type Exit struct {
	Code   int
	Signal int // that killed it, or 0
}

func (e *Exit) Error() string {
	if e.Signal != 0 {
		return fmt.Sprintf("signal %d", e.Signal)
	}
	return fmt.Sprintf("exit status %d", e.Code)
}
