// Package service is the interface between a cluster spec and the infrastructure that its programs depend on, such as Kafka or S3.
// A service is a model: native nodes that speak a real protocol over simulated TCP, suffer the plan's faults, and add faults and
// checks of their own. It is not a real program, and must be deterministic like any other model.
//
// A module calls [Register] from an init function. Specs that are read by the same binary can then list the kind under services.
package service

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Kind is a type of service.
type Kind struct {
	Name string // as in specs: "kafka"
	Doc  string // one sentence, for the JSON Schema
	// NewConfig returns a pointer to a struct with the default settings, into which a spec's are decoded.
	NewConfig func() Config
	// Faults are the kind's own, which strike no other nodes. Those with a zero Count are drawn only if a spec lists them under with.
	// Each must be registered with package nemesis, and embed a nemesis.Target; see [Strike].
	Faults []nemesis.FaultKind
}

// Config holds the settings of one service. Its fields may be booleans, integers, strings, durations, text unmarshalers such as
// *regexp.Regexp, and pointers, slices, string-keyed maps and structs of these. A slice also accepts a single scalar. These tags
// drive validation and the JSON Schema:
//
//	yaml:"brokers"        the field's name; fields without it are ignored. "kind" and "faults" are reserved
//	doc:"How many."       its description
//	example:"3"           a correct value, for error messages
//	range:"1..9"          the bounds of an integer; by default, it must not be negative
//	choices:"log table"   the values of a string
//	spec:"required"       the field must be present
//	spec:"short"          a scalar in place of the enclosing struct sets this field
type Config interface {
	// Open validates the settings, and describes the service of this name. A *FieldError is reported with its file and line.
	Open(name string) (*Service, error)
}

// FieldError is an error in one setting.
type FieldError struct {
	Path string // relative to the service: "topics.orders.replicas", or "checks[0].from"
	Text string // what is wrong, and what would be right
}

func (e *FieldError) Error() string { return e.Path + ": " + e.Text }

// Errorf returns a *FieldError.
func Errorf(path, format string, args ...any) error {
	return &FieldError{path, fmt.Sprintf(format, args...)}
}

// Service is what all runs of one service share. It is read only. Nodes and Start are required.
type Service struct {
	// Nodes are the host names of its nodes, which are numbered after those of all programs. The service's name resolves to all.
	Nodes []string
	// Aliases are further names for all of them. "*.s3" matches every name that ends in ".s3".
	Aliases []string
	// Env is added to the environment of every program. A spec's own variables take precedence, then those of earlier services.
	Env map[string]string

	// Tolerates is how many nodes may stay broken after the fault phase.
	Tolerates int
	// FaultTime and Recovery, unless zero, replace the defaults of a spec's faults.time and recovery, for clients with long timeouts.
	FaultTime, Recovery time.Duration
	// Suffers reports whether a kind of the spec's faults, such as "crash", strikes the nodes. Nil means all do. It is not asked about
	// the service's own kinds, or about those that signal a program.
	Suffers func(kind string) bool
	// Facts are what drawn faults may wait for, and Roles what they may strike; see nemesis.Space. A long sweep fails if one never occurs.
	Facts, Roles []string

	// Words explain the nodes' facts and messages in stories and pages.
	Words *trace.Words
	// Evidence states how runs show that programs used the service, and that each of its checks had something to check. That a
	// program connects to it is demanded anyway, and is the default of Given.
	Evidence []harness.Evidence
	// Review adds remarks to the verdict of a sweep.
	Review func(t *harness.Tally) []harness.Remark

	// Start registers the checks of one run, and returns its state. It must not add nodes to the world.
	Start func(r *Run) *Instance
}

// Run is one run, as a service sees it. Its State and Operator belong to the spec.
type Run struct {
	*harness.Run
	Nodes []sim.NodeID // in the order of Service.Nodes
	// Aliases are Service.Aliases and those that the spec adds, for [Conn.StartTLS].
	Aliases []string
	// StartTime is the date that programs' clocks show at the world's time 0.
	StartTime time.Time

	// Unsupported counts a request that the service does not implement. Sweeps and findings list them by name.
	Unsupported func(request string)
	// Await is Liveness with the spec's recovery time as its budget. It first looks once all programs run, the clients are served and
	// the workload has ended.
	Await func(name string, p harness.Progress)
}

// ExceedLimit ends the run with a violation, because programs have given the service more data than the host should keep for it.
// setting is the path of the limit in a spec.
func (r *Run) ExceedLimit(setting, excess string) {
	r.Diagnose(harness.Diagnosis{Symptom: setting})
	r.Checks.Always("programs keep to their limits").Violatef("%s; if that is intended, raise %s", excess, setting)
}

// Instance is a service in one run. Only Node is required.
type Instance struct {
	// Node makes a node at each boot; see [Listen].
	Node func(id sim.NodeID) sim.Node
	// Inject carries out one of the kind's own faults at a node. It returns the function that undoes it, or nil.
	Inject func(f nemesis.Fault, id sim.NodeID) (undo func())
	// Output is told of each line that a program prints, with that program's Env. A crash may yet discard the line, so a check should
	// emit a fact and watch for it.
	Output func(env sim.Env, line string)
	// Judge and Views are as in harness.Scenario.
	Judge func()
	Views func() []harness.View
}

// Strike is a nemesis.Kind's Strike for a service's own fault. It records the fault and its healing, and calls Instance.Inject.
func Strike[F nemesis.Fault](f F, on *nemesis.Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	found := &instanceQuery{Fault: f}
	if on.Operator != nil {
		on.Operator(found, on, id)
	}
	if found.instance == nil || found.instance.Inject == nil {
		on.Moot(f, id, "belongs to no service with this fault")
		return nil
	}
	on.Struck(f)
	if undo := found.instance.Inject(f, id); undo != nil {
		return on.Healing(f, undo)
	}
	return nil
}

// instanceQuery asks a run's operator for the instance that a node belongs to.
type instanceQuery struct {
	nemesis.Fault
	instance *Instance
}

// Resolve is called by package world, with the lookup of an instance that has a kind of faults.
func (q *instanceQuery) Resolve(find func(kind string) *Instance) {
	q.instance = find(nemesis.KindName(q.Fault))
}

var kinds []Kind // sorted by name

// Register adds a kind. It panics if the kind is incomplete, or its name is taken.
func Register(k Kind) {
	i, taken := slices.BinarySearchFunc(kinds, k.Name, func(k Kind, name string) int { return strings.Compare(k.Name, name) })
	if taken || k.Name == "" || k.NewConfig == nil {
		panic(fmt.Sprintf("service: the kind %q needs a unique Name and a NewConfig", k.Name))
	}
	kinds = slices.Insert(kinds, i, k)
}

// Kinds lists the registered kinds by name.
func Kinds() []Kind { return slices.Clone(kinds) }
