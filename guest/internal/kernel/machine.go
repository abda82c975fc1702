package kernel

import (
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/base/calendar"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	"github.com/seedbed-sim/seedbed/sim"
)

// Config describes a machine.
type Config struct {
	Name      string
	Hosts     map[string]sim.NodeID // the other machines, by name
	Files     map[string]string     // present at every boot, by their path without the leading slash
	POSIX     bool                  // only a sync of a directory makes its entries durable; otherwise ext4's rules apply
	LyingSync bool                  // syncs report success before the disk has the data
	TimeZones string                // a zip archive without compression, as the toolchain's lib/time/zoneinfo.zip; may be empty

	// Root, such as a *rootfs.Root, has the files below the disk and below Files. It may be nil.
	Root vfs.Layer
	// ReadRootFile takes the absolute path of each file of Root whose content is read or mapped, once a boot. It may be nil.
	ReadRootFile func(path string)

	// Image is the content of the disk when it is new or wiped. It may be nil, and needs a disk that is a volume.Imager.
	Image *volume.Image
	// StartTime is the date at the world's time 0. Boot replaces the zero time by the default.
	StartTime time.Time
	// ClockOffset is added to the wall clock.
	ClockOffset time.Duration

	Aliases map[string][]sim.NodeID // names with the addresses of several machines

	DiskLimit, SharedMemoryLimit int64 // bytes of vfs.Usage beyond which a process ends with Overflow; 0 means no limit

	// The following may be nil.
	Contact      func(peer sim.NodeID) // the program has connected to another node, or has received a datagram from one
	LoopbackOnly func(port uint16)     // another node was turned away at a port that is bound to a loopback address
	Unsupported  func(call string)     // a call failed because the simulation lacks it
	Receive      func(msg sim.Message) // a message has arrived that is no packet

	Event func(kind, subject string) // the program has done something at which a fault can be aimed
	// Forward chooses the destination of a TCP connection to a loopback port at which no process listens.
	Forward func(port uint16) (node sim.NodeID, nodePort uint16, ok bool)
}

// Machine is a node from its boot to its crash: the state that its processes share, and that outlives them.
type Machine struct {
	*sim.Proc
	config Config
	fs     *fileSystem
	net    *network

	scheduler Scheduler // may be nil
	speed     speed
	// clock is the time of Elapsed up to which the CPU is occupied. All processes share it, so none sees time go backward.
	clock  time.Duration
	busy   time.Duration // CPU time since the machine last had nothing to do
	timers []*timerFile  // the open ones

	// processes are those that are not closed, by ascending pid.
	processes []*Process
	// main is the process that the supervisor started, and that signals from outside reach. It is nil between two.
	main *Process
	// current made the call in progress, or else the latest. Files can be shared, so they ask it and not their creator.
	current  *Process
	lastPID  int    // numbers are not reused
	lastPipe uint64 // inode number of the latest pipe

	heard      map[sim.NodeID]bool // nodes from which a message has arrived since main started
	stopping   bool                // a signal was sent, and the supervisor is to wait for Start
	signalled  bool                // the latest main was sent a signal from outside
	notified   bool                // Notify has arrived since IdleUntilNotified began
	failedSync bool                // a sync has failed since the boot

	inEvent bool          // Config.Event is being called, so main is not nil
	stall   time.Duration // the longest that was requested for the current stall point
}

// Boot returns the machine of a node that has just started.
func Boot(p *sim.Proc, c Config) *Machine {
	c.StartTime = calendar.OrDefault(c.StartTime)
	m := &Machine{Proc: p, config: c, heard: map[sim.NodeID]bool{}, speed: drawSpeed(p), lastPID: firstPID - 1}
	m.net = newNetwork(m)
	if c.Image != nil {
		m.Disk().(volume.Imager).LoadImage(c.Image)
	}
	m.fs = newFileSystem(m)
	return m
}

// SaveDisk returns a Config.Image. No process may be running.
func (m *Machine) SaveDisk() *volume.Image {
	image := m.Disk().(volume.Imager).SaveImage()
	image.Root.Device = 0 // each run draws its own order of directories
	return image
}

// ReplaceRoot remounts the disk over another Config.Root, as a new container on the same volume does: unsynced data stays unsynced,
// and /dev/shm is emptied. No process may be running.
func (m *Machine) ReplaceRoot(root vfs.Layer, readFile func(path string)) {
	m.FinishSyncs()
	old := m.fs
	m.config.Root = root
	m.config.ReadRootFile = readFile
	m.fs = newFileSystem(m)
	m.fs.bootID = old.bootID
	m.fs.lastSync = old.lastSync
}

// Never is a time of Elapsed that is not reached.
const Never = time.Duration(1<<63 - 1)

// waitForEvent returns once anything may have changed, at the latest at a time of Elapsed.
func (m *Machine) waitForEvent(until time.Duration) {
	if m.scheduler != nil {
		m.runSchedulerOrWait(until)
		return
	}
	m.receiveEvents(until)
}

// receiveEvents lets time pass until a message has arrived or a timer is due, at most until a time of Elapsed. Packets that the
// network owes, such as acknowledgements, leave first: a program that has answered meanwhile has sent them along.
func (m *Machine) receiveEvents(until time.Duration) {
	due, waits := m.net.due()
	if waits && due <= m.Elapsed() {
		m.net.tick()
		return // that may have made a socket ready
	}
	if waits {
		until = min(until, due)
	}
	timeout := sim.Forever
	if until != Never {
		timeout = max(until-m.Elapsed(), 0)
	}
	for { // a pause ends with a burst
		mail, arrived := m.Recv(timeout)
		if !arrived {
			return
		}
		m.receiveMail(mail)
		timeout = 0
	}
}

// receiveMail hands a message to the network, and a timer to the supervisor's state or to the file system.
func (m *Machine) receiveMail(mail sim.Mail) {
	timer, isTimer := mail.Msg.(sim.Timer)
	switch {
	case !isTimer:
		m.heard[mail.From] = true
		if !m.net.receive(mail.From, mail.Msg) && m.config.Receive != nil {
			m.config.Receive(mail.Msg)
		}
	case timer.Name == signalTimer:
		m.stopping = true
		m.signalled = true
		if m.main != nil {
			m.main.queueSignal(int(timer.Key))
		}
	case timer.Name == notifyTimer:
		m.notified = true
		if m.main != nil && timer.Key != 0 {
			m.signalled = true
			m.main.queueSignal(int(timer.Key))
		}
	case timer.Name == startTimer:
		m.stopping = false
		m.setKillBeforeSync(0)
	case timer.Name == killTimer:
		m.setKillBeforeSync(timer.Key)
	default:
		m.fs.handleTimer(timer)
	}
}

// IdleFor runs the machine without a process for a time, which may be sim.Forever. Connections to it are refused meanwhile.
func (m *Machine) IdleFor(d time.Duration) {
	until := Never
	if d != sim.Forever {
		until = m.Elapsed() + d
	}
	for m.Elapsed() < until {
		m.waitForEvent(until)
	}
}

// IdleWhileStopping runs the machine without a process until Start.
func (m *Machine) IdleWhileStopping() {
	for m.stopping {
		m.waitForEvent(Never)
	}
}

// IdleUntilNotified runs the machine without a process until the next Notify.
func (m *Machine) IdleUntilNotified() {
	for m.notified = false; !m.notified; {
		m.waitForEvent(Never)
	}
}

// HasHeard reports whether a message from a node has arrived since the latest process started.
func (m *Machine) HasHeard(from sim.NodeID) bool { return m.heard[from] }

// allDescriptors yields the file of each open descriptor of each process.
func (m *Machine) allDescriptors(yield func(file) bool) {
	for _, p := range m.processes {
		for _, d := range p.descriptors {
			if d.file != nil && !yield(d.file) {
				return
			}
		}
	}
}

// FsyncEvent is a call of fsync or fdatasync, before its sync begins.
const FsyncEvent = "fsync"

// ReportEvent tells Config.Event of something that the process has done.
func (m *Machine) ReportEvent(kind, subject string) {
	if m.config.Event == nil || m.main == nil || m.main.program.fatal != 0 || m.Over() {
		return
	}
	m.inEvent = true
	m.config.Event(kind, subject)
	m.inEvent = false
}

// reportFileEvent is ReportEvent for a file on the disk; nil stands for all.
func (m *Machine) reportFileEvent(kind string, n *vfs.Node) {
	switch {
	case m.config.Event == nil:
	case n == nil:
		m.ReportEvent(kind, "")
	case n.Mount.Kind == vfs.Disk:
		m.ReportEvent(kind, n.Path())
	}
}

// ReportStallPoint is ReportEvent for something that a thread is about to do. It returns how long the thread must wait first.
func (p *Process) ReportStallPoint(kind, subject string) time.Duration {
	// Startup is mostly sequential. Stalls with crashes would hit it again and again, and the program would never do its work.
	const startup = 250 * time.Millisecond
	p.stall = 0
	if p.clock-p.program.started >= startup {
		p.ReportEvent(kind, subject)
	}
	return p.stall
}

// StallAtEvent sets the result of the current call of ReportStallPoint.
func (m *Machine) StallAtEvent(d time.Duration) { m.stall = max(m.stall, d) }

// KillAtEvent has the process die before its next system call, if Config.Event is being called. Signal would let it run until it
// blocks.
func (m *Machine) KillAtEvent() {
	if m.inEvent {
		m.main.killFromOutside()
	}
}

// killFromOutside dooms the program, and has the supervisor wait for Start.
func (p *Process) killFromOutside() {
	p.stopping = true
	p.signalled = true
	p.queueSignal(sigKill)
}

const killTimer = "kill before sync"

// KillBeforeSync has the current process of a node get SIGKILL when it enters its nth call from now on that syncs, unless Start
// comes first.
func KillBeforeSync(env sim.Env, n int) { env.SetTimer(sim.Timer{Name: killTimer, Key: uint64(n)}, 0) }

func (m *Machine) setKillBeforeSync(n uint64) {
	if m.main != nil {
		m.main.program.killBeforeSync = n
	}
}

// withKillPoint returns the handler of a call as it is, unless the call syncs.
func withKillPoint(name string, h handler) handler {
	switch name {
	case "fsync", "fdatasync", "sync", "syncfs", "msync":
		return func(c *call) (int64, error) {
			switch c.program.killBeforeSync {
			case 0:
			case 1:
				c.killFromOutside()
				c.maybeDie()
			default:
				c.program.killBeforeSync--
			}
			return h(c)
		}
	}
	return h
}

// WasSignalled reports whether the latest process was sent a signal from outside, even if Start has come before its end.
func (m *Machine) WasSignalled() bool { return m.signalled }

// MarkSignalled makes WasSignalled true, since a process was killed on which the main one may depend.
func (m *Machine) MarkSignalled() { m.signalled = true }

// Caller returns the process that made the call in progress, or else the latest, and whether Config.Event is being called.
func (m *Machine) Caller() (p *Process, inEvent bool) { return m.current, m.inEvent }

// FinishSyncs runs the machine until the syncs of a dead process have completed. On Linux they delay its exit.
func (m *Machine) FinishSyncs() {
	for len(m.fs.syncs) > 0 {
		m.waitForEvent(Never)
	}
}

// HasFailedSync reports whether a sync has failed since the boot, so that the page cache may differ from the disk for good.
func (m *Machine) HasFailedSync() bool { return m.failedSync }
