package kernel

import (
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
)

// This file is the interface for a back end that has threads, signal handlers and child processes of its own.

// Scheduler runs the threads of such a back end whenever the machine would otherwise wait.
type Scheduler interface {
	// RunTurn runs threads until none is runnable or Machine.MustYield is true. If none was runnable to begin with, wake is the time
	// of Monotonic at which one will be, or Never. It must not let the simulation's time pass.
	RunTurn() (ran bool, wake time.Duration)
}

// SetScheduler installs the machine's only scheduler.
func (m *Machine) SetScheduler(s Scheduler) { m.scheduler = s }

// MustYield reports whether the machine has crashed, or is so far ahead that the simulation has to catch up.
func (m *Machine) MustYield() bool { return m.clock-m.Elapsed() > maxLead || m.Over() }

// RunUntil runs the machine until done is true.
func (m *Machine) RunUntil(done func() bool) {
	for !done() {
		m.waitForEvent(Never)
	}
}

// RunFor is RunUntil with a timeout.
func (m *Machine) RunFor(timeout time.Duration, done func() bool) {
	for deadline := m.Elapsed() + timeout; !done() && m.Elapsed() < deadline; {
		m.waitForEvent(deadline)
	}
}

// timerSlack coalesces short sleeps, each of which costs a step of the simulation.
const timerSlack = 250 * time.Microsecond

// runSchedulerOrWait is waitForEvent on a machine with a scheduler. After threads have run it does not wait, since they
// may have met the caller's condition.
func (m *Machine) runSchedulerOrWait(until time.Duration) {
	ran, wake := m.scheduler.RunTurn()
	m.current = m.main // a main process of another back end may be in the middle of Wait
	if m.Over() {
		m.Sleep(0) // does not return
	}
	m.fs.maps.programRan = m.fs.maps.programRan || ran
	m.fs.maps.maybeWriteBack()
	switch {
	case !ran:
		m.busy = 0
		wake = max(min(wake, m.nextTimerExpiry()), m.Elapsed()+timerSlack)
		m.receiveEvents(m.fs.maps.limitSleep(min(until, wake)))
	case m.MustYield():
		for m.Elapsed() < m.clock {
			m.receiveEvents(m.clock)
		}
	}
}

// Tasks is the back end's side of one process.
type Tasks interface {
	// Signal sends a signal from outside the machine. SIGKILL does not come this way, but through Process.FatalSignal.
	Signal(number int)
	Status() Status
	// FormatMaps returns the content of /proc/PID/maps.
	FormatMaps() string
}

// Status is the part of /proc/PID that only the back end knows.
type Status struct {
	State                         byte // 'R', 'S' or 'T'
	Parent, Group, Session        int
	Threads                       []int // their IDs, in the order of their creation
	Running                       int   // the ID of the thread that ran last
	IgnoredSignals, CaughtSignals uint64
}

// SetTasks hands the signals of a forked process to its back end. Exec.Tasks does that for a started one.
func (p *Process) SetTasks(t Tasks) { p.exec.Tasks = t }

// FatalSignal returns the signal with which the program of p was killed from outside, or 0. None of its threads may run any more.
func (p *Process) FatalSignal() int { return p.program.fatal }

// Name returns the command name, as ps shows it.
func (p *Process) Name() string { return p.commandName() }

// HasFile reports whether a path leads to a file of any type.
func (p *Process) HasFile(name string) bool {
	_, err := p.fs.Lookup(p.cwd, name, vfs.Follow)
	return err == nil
}

// FindHostExecutable returns the file of the host that the process runs, or "".
func (p *Process) FindHostExecutable() string {
	n, err := p.fs.Lookup(p.fs.Root, p.executable, vfs.Follow)
	if err != nil {
		return ""
	}
	return n.HostPath()
}

// ReplaceImage does the kernel's part of a successful execve. The back end must have cancelled the calls of the other threads.
func (p *Process) ReplaceImage(executable *MappedFile, name string, args, env []string) {
	p.current = p
	p.executable = executable.Path()
	p.credentials.applyExecutable(executable.file.Node, p.settings.noNewPrivileges != 0)
	p.settings.name = name
	p.settings.dumpable = 1
	p.settings.barriers = 0
	p.exec.Args = args
	p.exec.Env = env
	for number, d := range p.descriptors {
		if d.closeOnExec {
			_ = p.closeDescriptor(int32(number)) // it is open
		}
	}
}

// AdvanceClock charges the process for readings of the clock that the back end has answered, up to a time of Monotonic.
func (p *Process) AdvanceClock(to time.Duration) {
	p.cpu += max(to-p.Monotonic(), 0)
	p.clock = max(p.clock, to)
}

// AddChildTime counts the CPU time of a child that the process has waited for, for times and getrusage.
func (p *Process) AddChildTime(child *Process) { p.childrenCPU += child.cpu + child.childrenCPU }

// ChildTime returns the sum of AddChildTime.
func (p *Process) ChildTime() time.Duration { return p.childrenCPU }

// StackLimit returns the soft RLIMIT_STACK.
func (p *Process) StackLimit() uint64 { return p.limits[limitOfStack].soft }

// ReportUnsupported tells Config.Unsupported of a call, such as "futex(FUTEX_FD)", that fails although Linux would perform it.
func (m *Machine) ReportUnsupported(call string) {
	if m.config.Unsupported != nil {
		m.config.Unsupported(call)
	}
}

// Source is a readable file that the back end implements, such as a signalfd.
type Source interface {
	// Read never blocks: it returns EAGAIN.
	Read(b []byte) (int, error)
	IsReadable() bool
}

type sourceFile struct {
	description
	source Source
}

func (f *sourceFile) read(b []byte) (int, error) { return f.source.Read(b) }

func (f *sourceFile) poll() linux.Events {
	if f.source.IsReadable() {
		return linux.POLLIN
	}
	return 0
}

// InstallSource gives a source a descriptor. Of flags, it obeys O_NONBLOCK and O_CLOEXEC.
func (p *Process) InstallSource(s Source, flags uint32) (int64, error) {
	f := &sourceFile{description{flags: linux.O_RDWR | flags&linux.O_NONBLOCK}, s}
	return p.install(f, flags&linux.O_CLOEXEC != 0)
}

// FindSource returns the source of a descriptor, or nil.
func (p *Process) FindSource(number int32) Source {
	if f, ok := p.lookUp(number).(*sourceFile); ok {
		return f.source
	}
	return nil
}
