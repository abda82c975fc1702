package world

import (
	"regexp"
	"time"

	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/guest/world/internal/yamlform"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// World describes a cluster of programs, its clients, and what may happen to it.
type World struct {
	// Name of the scenario; for a world that was read, the file's.
	Name string `yaml:"-"`
	// Folder that relative paths are seen from.
	Folder string `yaml:"-"`

	// Program is a main package, such as ./cmd/server, or a file that seedbed build has made.
	Program string `yaml:"program"`
	Process `yaml:",inline"`
	// Module is the directory of the program's go.mod, which Program is then relative to; empty means Folder.
	Module string `yaml:"module"`
	// Tags are those that programs are built with, such as enable_antithesis_sdk.
	Tags Tags `yaml:"tags"`
	// Ldflags are the linker's flags for them, of which only -X has an effect.
	Ldflags string `yaml:"ldflags"`
	// Args, Env and Files are what each node's program sees, where {name} and {address} are the node's own. Files are by their names
	// on the node, with the file of this machine that has their content.
	Args  Words             `yaml:"args"`
	Env   map[string]string `yaml:"env"`
	Files map[string]string `yaml:"files"`
	// Memory is how much each program may use; 0 means 1 GiB.
	Memory Size  `yaml:"memory"`
	Nodes  Nodes `yaml:"nodes"`
	// Limits apply to the machine of each program: nodes, the client program and the workload.
	Limits Limits `yaml:"limits"`
	// Restart says when a program that ended by itself starts again: after a second if it is empty, and with "boot" not before its machine
	// boots. After a failed sync the page cache shows what the disk does not have, and only a boot ends that.
	Restart string `yaml:"restart"`
	// Filesystem names the rules for what survives a crash: "ext4", which is the default, or "posix", under which only the sync of a
	// directory makes its entries durable.
	Filesystem string `yaml:"filesystem"`
	// IndependentNodes declares that the nodes need not communicate. Otherwise a sweep fails if one of several never does.
	IndependentNodes bool `yaml:"independent_nodes"`
	// AllowPanics lists the panics and fatal runtime errors that are no finding.
	AllowPanics PanicRules `yaml:"allow_panics"`
	// Forward maps TCP ports of every program's localhost to a service, group or node: "db", or with another port "db:5433".
	Forward map[string]string `yaml:"forward"`
	// GracePeriod is the time from SIGTERM to SIGKILL. If it is nil, an upgrade waits for 5 s, and a stop for ever.
	GracePeriod *time.Duration `yaml:"grace_period"`
	// StartTime is the date at which every run starts. The zero time means 2026-01-01 UTC.
	StartTime time.Time `yaml:"start_time"`

	// Groups take the place of Nodes where there are several programs.
	Groups Groups `yaml:"groups"`
	// Services are simulated infrastructure that the programs use, such as Kafka.
	Services Services `yaml:"services"`
	// Tolerates is how many nodes may stay broken for ever.
	Tolerates Tolerance `yaml:"tolerates"`
	// Ready says when a node is ready: for groups that start after its own, and to complete its join.
	Ready Readiness `yaml:"ready"`
	// Settings are drawn per seed, and fill in their placeholders in Args, Env and Files.
	Settings map[string]Setting `yaml:"settings"`

	// Versions, oldest first, are what plans upgrade nodes through. Upgrade is short for two: Program, and it.
	Versions []Version `yaml:"versions"`
	Upgrade  Version   `yaml:"upgrade"`
	// Rollback, if false, forbids returning to an earlier version.
	Rollback *bool `yaml:"rollback"`
	// Against, unless empty, is a git revision. Then each program has two versions: that commit's, and the working tree's.
	Against string `yaml:"-"`
	// With lists dependencies as MODULE:VERSION. The nodes' programs are built with these versions instead of those in their go.mod.
	With []string `yaml:"-"`

	// Operators are the actions that plans have, by name.
	Operators map[string]Action `yaml:"operators"`
	// Spares is the number of further nodes, which start when an operator has them join. Such a node gets SpareArgs after its others.
	Spares    int   `yaml:"spares"`
	SpareArgs Words `yaml:"spare_args"`

	// Output says what lines that programs print mean.
	Output  []Line  `yaml:"output"`
	Clients Clients `yaml:"clients"`
	// Maelstrom, if it has a workload, has nodes speak Maelstrom's protocol on standard input and output, and its clients use them.
	Maelstrom Maelstrom `yaml:"maelstrom"`
	// Workload, if it has a program, takes the place of clients or joins them.
	Workload Workload `yaml:"workload"`
	Faults   Faults   `yaml:"faults"`
	// Recovery is how long the cluster may take to serve its clients again once all faults are over and TCP has had the time to
	// retransmit; 0 means a minute.
	Recovery time.Duration `yaml:"recovery"`

	lines yamlform.Lines // of the fields; nil unless it was read from a file
}

// Limits are those of guest.Limits, with the same defaults.
type Limits struct {
	Disk         Size `yaml:"disk"`
	SharedMemory Size `yaml:"shm"`
	Output       Size `yaml:"output"`
}

// PanicRule allows some panics. The zero rule allows all.
type PanicRule struct {
	Match  Pattern `yaml:"match"`  // in the message or the stack
	Excuse string  `yaml:"excuse"` // as Line.Excuse
}

// Node is one node, with what it has besides what all have.
type Node struct {
	Name  string            `yaml:"-"`
	Args  Words             `yaml:"args"` // follow those that all have
	Env   map[string]string `yaml:"env"`
	Delay time.Duration     `yaml:"delay"` // until its program starts for the first time

	// Program, unless empty, takes the place of the common one, and of its versions.
	Program string `yaml:"program"`
	Process `yaml:",inline"`

	counted bool // Count chose its name, so a group or Maelstrom may rename it
}

// Line says what it means that a program prints a line which matches.
type Line struct {
	Match Pattern `yaml:"match"`
	// Fact is what the line states, such as BecameLeader: faults may wait for it.
	Fact string `yaml:"fact"`
	// Role is the node's from then on, so that faults can strike "leader", or "next leader" at the moment when there is one.
	Role string `yaml:"role"`
	// Never is the property that such a line violates: "no data is lost".
	Never string `yaml:"never"`
	// Excuse lets a program print such a line: "disk" once its disk has refused something since the machine booted, "majority" once it has heard
	// from a majority of its group, itself included, since it started.
	Excuse string `yaml:"excuse"`
	// OneNode is the property that two nodes violate if both print such lines with the same texts in the groups of Match: "one leader a term".
	OneNode string `yaml:"one_node"`
}

// Clients run a workload against the nodes, over HTTP or through a program.
type Clients struct {
	// Program, if set, is a main package that calls sdk.Serve. It performs the operations in place of HTTP requests.
	Program string `yaml:"program"`
	Process `yaml:",inline"`
	Args    Words             `yaml:"args"`
	Env     map[string]string `yaml:"env"`
	// Faults are the kinds that strike the program's machine, or "all" for those of the nodes. By default none does.
	Faults Words `yaml:"faults"`

	// Group is the group whose nodes clients ask. It may be empty if there is only one.
	Group string `yaml:"group"`
	Port  uint16 `yaml:"port"`
	// Model is the data type that the cluster implements, "keys" by default; docs/reference/workloads.md lists them. With a Program,
	// it may be several, separated by commas.
	Model string `yaml:"model"`
	// Consistency is the level that the cluster guarantees; the default is the model's strongest. It may be several, as Model.
	Consistency string `yaml:"consistency"`
	// Count is the number of clients, Rate their operations per second in all, and Keys the number of keys. The defaults are
	// 3 to 5, 100 to 150 in a run, and 4.
	Count int `yaml:"count"`
	Rate  int `yaml:"rate"`
	Keys  int `yaml:"keys"`
	// Sessions is "client" if session guarantees last when a client moves to another node. By default they hold per "node".
	Sessions string `yaml:"sessions"`
	// Lease is how long a lock is held for certain after it was requested; 0 means until it is released.
	Lease time.Duration `yaml:"lease"`
	// Operations are those of the model that the cluster offers, by name. With a Program, the requests are unused, and none means all.
	Operations map[string]Request `yaml:"operations"`
	// Body, if set, is what each client does instead. It returns once the cluster has served it after all faults. Whoever sets it gives
	// the scenario its Space.OpKinds and its Judge, if it has any.
	Body func(c *Client) `yaml:"-"`
	// Refused are statuses by which a server says that an operation had no effect, and will have none. Others but 200 to 299 leave that
	// open.
	Refused Statuses `yaml:"refused"`
	// Absent are statuses that say that there is no such key, or for a cas that it holds something else; none means 404.
	Absent Statuses `yaml:"absent"`
	// Timeout is how long a client waits for an answer; 0 means 5 s.
	Timeout time.Duration `yaml:"timeout"`
}

// Client is one that is written in Go, for tests: see Clients.Body. It speaks TCP, and HTTP by Do, and waits by the methods of its
// tcp.Client.
type Client struct {
	*tcp.Client
	Proc   *sim.Proc    // whose Op makes an operation of the history
	Run    *harness.Run // whose Servers are the world's nodes, and whose QuietFrom is when all faults are over
	Number int
	Ops    []nemesis.Op // that the plan has for it, in order of time
}

// Request is how an operation is asked for. {key}, {value} and, for a cas, {old} are those of the operation.
type Request struct {
	Method, Path string
	Header       map[string]string
	Body         string // of an operation with a value: that, unless this says otherwise
	// Answer is the body of a good answer to a get; empty means {value}.
	Answer string
	// Extract takes the place of Answer where the body has other parts that vary.
	Extract Extract
}

// Extract locates the value in the response to a read, by one of JSON and Regexp. Both may contain {key}.
type Extract struct {
	JSON   string  `yaml:"json"`   // the path of a field, such as kvs.0.value; "." is the whole document
	Regexp Pattern `yaml:"regexp"` // whose group is the value
	// Optional takes a response without that field or match for an absent key. Otherwise it is an error in the world.
	Optional bool `yaml:"optional"`
}

// Workload is a program that asks the cluster as its users do, over whatever protocol, from a machine that no fault strikes. It says
// itself whether the answers were right: it ends with 0 if they were, and must end once all faults are over.
type Workload struct {
	Program string `yaml:"program"` // as World.Program
	Process `yaml:",inline"`
	Args    Words             `yaml:"args"`
	Env     map[string]string `yaml:"env"`
	// History, if set, is the model by which the Jepsen history that the program prints is checked, as for seedbed check.
	History     string `yaml:"history"`
	Consistency string `yaml:"consistency"` // of such a history
}

// Faults are those of a run, besides what every cluster must survive: crashes, pauses, partitions, and clocks and networks that are bad.
type Faults struct {
	With    []string      `yaml:"with"`    // more kinds, such as sync_error
	Without []string      `yaml:"without"` // fewer
	Time    time.Duration `yaml:"time"`    // for which there are faults; 0 means 20 s
	Calm    time.Duration `yaml:"calm"`    // before them, in which the cluster forms
	// LongOutages adds partitions, crashes and pauses that last from half this time to all of it, for systems with long timeouts.
	LongOutages time.Duration `yaml:"long_outages"`
	// AllEnd has every fault end. Otherwise a minority of the nodes may stay crashed or cut off, which a cluster with a quorum survives.
	AllEnd bool `yaml:"all_end"`
	// Density is the number of randomly timed faults, as a percentage of the default; 0 means 100.
	Density int `yaml:"density"`
	// ExactTimers keeps timers from firing late, and goroutines from being held in virtual time.
	ExactTimers bool `yaml:"exact_timers"`
	// NoPreemption has goroutines switch only when they block or their time slice ends. It implies ExactTimers.
	NoPreemption bool `yaml:"no_preemption"`
	// Blind turns automatic aiming off: no seed gets further faults right after syncs, renames, connections or log lines.
	Blind bool `yaml:"blind"`
	// LyingSync has every fsync report success at once, though the disk has nothing yet: then what survives a crash is luck. No program can
	// stand that; it shows whether a test would notice that one forgets to sync.
	LyingSync bool `yaml:"lying_sync"`
	// SetupTimeout is how long faults wait for lifecycle.SetupComplete of the Antithesis SDK, if a program can call it; 0 means two
	// minutes. With IgnoreSetup they do not wait.
	SetupTimeout time.Duration `yaml:"setup_timeout"`
	IgnoreSetup  bool          `yaml:"ignore_setup"`
}

// Pattern is a regular expression.
type Pattern struct{ *regexp.Regexp }
