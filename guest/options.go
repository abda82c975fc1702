package guest

import (
	"io"
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/sim"
)

// MostMemory is what a program may use: the size of the address space that each has.
const MostMemory = 1 << 30

// Options are what a node's program sees, and who sees what it says.
type Options struct {
	Args  []string              // the first is the program's name
	Env   []string              // NAME=value; HOME, HOSTNAME and PATH have defaults
	Hosts map[string]sim.NodeID // names that the program finds in /etc/hosts, besides its own
	Name  string                // of the machine; empty: that of the node
	Files map[string]string     // that the node starts with, such as "etc/server.conf"; changes go to its disk
	// Root has further files, below Files. It may be nil.
	Root *Root
	// User runs the program: a name or a UID, optionally with ":" and a group, that Program.Check accepts. Empty means root.
	User string
	// Image is on the disk at the first boot, and again after a wipe. It may be nil, and needs the disks of package disksim.
	Image *DiskImage
	// Sidecars run beside the program.
	Sidecars []Sidecar
	// Aliases are further names in /etc/hosts, each with the addresses of several nodes. One such as "*.s3" is resolved by DNS.
	Aliases map[string][]sim.NodeID
	// Forward, if set, chooses the destination of each TCP connection to a port of localhost at which no process listens.
	Forward func(port uint16) (node sim.NodeID, nodePort uint16, ok bool)
	// StartTime is the date at the world's time 0. The zero time means 2026-01-01 UTC.
	StartTime time.Time
	// Launch, if set, is called before each start with a copy of these options, whose Args, Env, Assert, User, Root and Sidecars it may
	// change. It returns the program to start. If that is nil the machine idles, and calls it again after Notify.
	Launch func(o *Options) *Program

	// Memory is how many bytes the program may use; 0 means MostMemory, and so does more. For a native program it applies to
	// each process, and 0 means 4 GiB.
	Memory int64
	// Limits bound its files and its output.
	Limits Limits
	// Busy is for how many million turns of its loops the program may compute without a pause; 0 means 2000. An empty loop takes
	// up to ten seconds for these. It does not apply to native programs.
	Busy int
	// Preemption is set by packages guest/world and guest/suite, for one node in one run. With nil, goroutines switch
	// only when they block or their time slice ends.
	//
	// Deprecated: For seedbed's own use. A cluster spec enables preemption unless it sets no_preemption.
	Preemption *preemptexec.Node
	// Delay is how long after the first boot the program starts.
	Delay time.Duration
	// Again is how long after its end a program is started again, as a supervisor does; 0 means a second. Less than 0 means not before
	// the machine boots, unless it was ended by a signal and no sync has failed: then Start starts it.
	Again time.Duration
	// POSIX selects POSIX's rules of durability: only a sync of a directory makes its entries durable. The default is ext4's rules.
	POSIX bool
	// LyingSync has each fsync report success before the disk has anything.
	LyingSync bool
	// Line is told of each line that the program prints; nil: nobody. All lines are in a recording of the run.
	Line func(env sim.Env, line string)
	// Event is told of the moments that faults can be aimed at: "create", "rename", "fsync", "sync" and "synced" with a path,
	// "lock" and "relock" with a function, "log" with a line, "connect" and "accept"; nil: nobody.
	Event func(kind, subject string)
	// Contact is told when the program has connected to another node, or has received a datagram from one; nil: nobody.
	Contact func(peer sim.NodeID)
	// LoopbackOnly is told when another node fails to reach a port because it is bound to a loopback address; nil: nobody.
	LoopbackOnly func(port uint16)
	// Unsupported is told of each system call that fails because the simulation lacks it; nil: nobody.
	Unsupported func(call string)
	// Assert is told of each line that the program writes to AssertFile; nil: there is no such file.
	Assert func(env sim.Env, line string)
	// AssertOpened is told how often a process of a program has opened AssertFile without an error, then or later, when it next waits
	// or exits. It may be nil.
	AssertOpened func(p *Program, times int)
	// Console, if set, makes what each machine's program talks to over its standard input and output. Without one, the input is empty, and
	// the output is printed like standard error.
	Console func() Console
	// PrintStdout has standard output printed like standard error although there is a Console, which then only provides input.
	PrintStdout bool
}

// Console is who reads a program's standard output, and writes its standard input.
type Console interface {
	// Start tells that the program begins, again after a crash or an end. It reads what is written to input.
	Start(env sim.Env, input io.Writer)
	// Print gets a line of the program's standard output.
	Print(env sim.Env, line string)
	// Receive gets a message that has come to the machine and is not TCP's.
	Receive(env sim.Env, msg sim.Message)
}

// Started is the fact that a program was started.
type Started struct{ Program string }

// StartedProgram returns Program. Recordings recognize the fact by this method.
func (s Started) StartedProgram() string { return s.Program }

// Ended is the fact that a program has ended by itself, or because of a signal.
type Ended struct {
	Code int
	// Why says more than the code does: what it panicked with, or that it was ended, for using up what it had.
	Why string
	// Exhausted is what it used up: "memory", "disk", "shm", "output", or "calls" without a pause; empty if nothing.
	// Such a program is not started again.
	Exhausted string
}

// ExitStatus returns Code and Why. Recordings recognize the fact by this method.
func (e Ended) ExitStatus() (code int, why string) { return e.Code, e.Why }

// IsEndless reports whether the program was killed in an endless computation.
func (e Ended) IsEndless() bool { return e.Exhausted == "calls" }
