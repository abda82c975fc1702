//go:build linux && amd64

package native

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/native/stub"
)

// CheckHost returns the reason why native programs cannot run here, or nil.
func CheckHost() error {
	if err := stub.Probe(); err != nil {
		return fmt.Errorf("native programs cannot run on this host: %w; they need Linux 5.9 with seccomp filters and /proc, on an "+
			"x86-64-v3 CPU: use such a machine or container, or a Go program without cgo, which runs anywhere", err)
	}
	return nil
}

// System is the native processes of one machine.
type System struct {
	machine *kernel.Machine
	runner  stub.Runner
	scheduler

	programs  []*Program // that have not ended
	processes []*process // by ascending pid, with zombies
	threads   []*thread  // that have not ended, oldest first
	// current is the thread that runs, or whose blocked call is being polled.
	current *thread

	futexWaiters []*futexWaiter // oldest first
	timers       []*timer

	// The objects of System V.
	segments      []*segment
	semaphoreSets []*semaphoreSet
	lastIPCID     int32

	digest uint64
}

// NewSystem becomes the scheduler of a machine. The caller must defer Close, so that a crash frees the host's processes.
func NewSystem(m *kernel.Machine) *System {
	s := &System{machine: m, scheduler: drawScheduler(m)}
	m.SetScheduler(s)
	return s
}

// Close kills all programs.
func (s *System) Close() {
	defer s.runner.Unpin()
	for len(s.programs) > 0 {
		s.programs[0].finish(exitBySignal(unix.SIGKILL))
	}
	for _, g := range slices.Clone(s.segments) {
		g.remove()
	}
}

// Digest is a hash of all system calls so far, with their results, times and transferred data.
func (s *System) Digest() uint64 { return s.digest }

// Program is a started command with its descendants. As in a container, all are killed when the first process ends.
type Program struct {
	system  *System
	command Command
	root    *process
	starved bool // a process was refused memory
	end     error
}

// Start loads a command, which runs whenever the machine waits. An error means that it cannot be executed.
func (s *System) Start(c Command) (*Program, error) {
	if err := CheckHost(); err != nil {
		return nil, err
	}
	defer s.runner.Unpin()
	c.MemoryLimit = cmp.Or(c.MemoryLimit, DefaultMemory)
	c.ComputeTime = cmp.Or(c.ComputeTime, DefaultComputeTime)
	g := &Program{system: s, command: c}
	p := &process{system: s, program: g}
	c.Memory = &loans{process: p}
	c.Tasks = p
	p.kernel = s.machine.Start(c.Exec)
	image, err := p.findImage(c)
	if err != nil {
		p.kernel.Close()
		return nil, err
	}
	defer image.close()
	p.pid = p.kernel.PID()
	p.group = p.pid
	p.session = p.pid
	g.root = p
	s.programs = append(s.programs, g)
	s.processes = append(s.processes, p)
	p.addThread(p.pid).load(image)
	return g, nil
}

// findImage opens a command as execvp does.
func (p *process) findImage(c Command) (*image, error) {
	request := execRequest{directory: linux.AT_FDCWD, path: c.Path, args: c.Args, env: c.Env}
	if strings.Contains(c.Path, "/") {
		return p.openImage(request)
	}
	var search string
	for _, variable := range c.Env {
		if value, ok := strings.CutPrefix(variable, "PATH="); ok {
			search = value
		}
	}
	failure := fmt.Errorf("%s is not in the node's PATH (%s): install it, or give its path", c.Path, search)
	for directory := range strings.SplitSeq(search, ":") {
		request.path = path.Join(directory, c.Path)
		image, err := p.openImage(request)
		refusal, refused := errors.AsType[*execError](err)
		if refused && refusal.errno == unix.EACCES {
			failure = err
		} else if !refused || !refusal.absent {
			return image, err
		}
	}
	return nil, failure
}

// End returns nil while the program runs. Then it is a *kernel.Exit, a *kernel.Overflow, a *LimitError, a *BusyError, or the error
// with which one of the command's streams has panicked.
func (g *Program) End() error { return g.end }

// Process returns the first process.
func (g *Program) Process() *kernel.Process { return g.root.kernel }

func exitBySignal(signal unix.Signal) *kernel.Exit {
	const shellOffset = 128
	return &kernel.Exit{Code: shellOffset + int(signal), Signal: int(signal)}
}

// finish kills the remaining processes. Only the first reason counts.
func (g *Program) finish(reason error) {
	if g.end != nil {
		return
	}
	g.end = reason
	s := g.system
	for _, p := range slices.Clone(s.processes) {
		if p.program == g {
			p.exit(unix.WaitStatus(unix.SIGKILL))
		}
	}
	s.programs = without(s.programs, g)
}

// explainExit returns the reason for the end of the first process.
func (g *Program) explainExit(status unix.WaitStatus) error {
	switch {
	case g.starved && (status.ExitStatus() > 0 || crashSignals.has(status.Signal())):
		return &LimitError{Resource: "memory", Limit: g.command.MemoryLimit}
	case status.Signaled():
		return exitBySignal(status.Signal())
	}
	return &kernel.Exit{Code: status.ExitStatus()}
}

// ProcessIDs returns the pids of the live processes, in ascending order.
func (s *System) ProcessIDs() (pids []int) {
	for _, p := range s.processes {
		if !p.zombie {
			pids = append(pids, p.pid)
		}
	}
	return pids
}

// Kill sends SIGKILL to one process, as the OOM killer does, and returns its name. It may be called even during a system call: the
// process runs no more code, and ends in one of the machine's next turns.
func (s *System) Kill(pid int) (command string) {
	p := s.findProcess(pid)
	if p == nil || p.zombie {
		return ""
	}
	p.stopped = false
	for _, t := range p.threads {
		t.pending = signalQueue{} // no handler may come first
		t.pending.add(stub.SignalInfo{Signal: int32(unix.SIGKILL)})
	}
	return p.kernel.Name()
}

// findProcess returns a live process or a zombie, or nil.
func (s *System) findProcess(pid int) *process {
	i, found := slices.BinarySearchFunc(s.processes, pid, func(p *process, pid int) int { return p.pid - pid })
	if !found {
		return nil
	}
	return s.processes[i]
}

func (s *System) findThread(tid int) *thread {
	for _, t := range s.threads {
		if t.tid == tid {
			return t
		}
	}
	return nil
}

// without removes an element from a list, in place.
func without[T comparable](list []T, element T) []T {
	return slices.DeleteFunc(list, func(other T) bool { return other == element })
}
