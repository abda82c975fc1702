// Package workload defines what clients do to a system and how their history is checked: operations, their generator, retry rules,
// final reads and checkers. It knows no protocol. HTTP, Maelstrom and client programs are a [Transport] each, and models map their
// own messages to a [Request].
//
// Begin with [Workload], of which [Keys] is the simplest. [Select] picks operations and consistency levels, and [Start] adds the
// clients to a run.
package workload

import (
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// Workload is a data type as its clients see it. It is read only, and shared by all runs.
type Workload struct {
	Name       string
	Operations []*Operation
	Levels     []Level // strongest first; the first is the default

	// Linear is the sequential specification, for Porcupine's page; nil if the strongest level has another checker.
	Linear func() checkers.Model
	// ReadAll makes the final reads of these keys through the client's current node. Nil: each read-only operation, for each key.
	ReadAll func(c *Client, keys []string)
	// Overwrites is set if a write to a key erases the trace of earlier ones.
	Overwrites bool
}

// Level is a guarantee that a system may give for a workload.
type Level struct {
	Name     string // as in a spec: "snapshot-isolation"
	Property string // that a run violates
	// Fresh is set if a read must see every write that completed before it, so that a lagging replica is no excuse.
	Fresh bool
	Check func(h *History) checkers.Result
}

// Operation is a kind of operation of a workload.
type Operation struct {
	nemesis.OpKind

	// ReadOnly operations are retried after an unknown outcome. Others are retried only if they certainly had no effect.
	ReadOnly bool
	// Stores is set if the operation adds data. A history without such an operation checks nothing.
	Stores bool
	// Optional operations are used only if the spec lists them.
	Optional bool
	// Needs is another operation without which this one cannot be used.
	Needs   string
	Returns Shape

	// Prepare completes the request, which has the key and value of the plan's operation, from its Arg. It may be nil.
	Prepare func(r *Request, arg string)
	// Input and Output give the operation in the form of its checker. A nil Output stands for an acknowledgement.
	Input  func(r *Request) any
	Output func(r *Request, result *Result) (any, error)
	// Perform carries out an operation of the plan that takes several requests, and reports whether it succeeded. Nil: Client.Call.
	Perform func(c *Client, r Request) bool
	// Probe returns the Arg of the operation that shows, after the faults, that this kind is served. Nil: it has none.
	Probe func(op nemesis.Op) string
	// Rewrite, for an operation without a key, returns the Arg of one that writes the data that Probe leaves alone. It may be nil.
	Rewrite func(op nemesis.Op) string
}

// Shape is the part of a Result that an operation returns.
type Shape int

const (
	Nothing  Shape = iota
	Found          // whether a comparison succeeded, or a key existed
	Value          // a value, or that there is none
	Elements       // of a list or set
	Number
	Token    // Found, and a Number unless it is 0
	Reads    // a value for each read of a transaction
	Balances // of all accounts
	Records  // of a log
)

// all lists the workloads; the first is the default.
var all = []*Workload{Keys, Register, Lists, ListAppend, ReadWrite, Set, Counter, Bank, Queue, Lock, Log, Echo, UniqueIDs}

// Names lists the names of all workloads.
func Names() []string { return collect.Map(all, func(w *Workload) string { return w.Name }) }

// Find returns the workload of a name, or nil.
func Find(name string) *Workload {
	return collect.Find(all, func(w *Workload) bool { return w.Name == name })
}

// Operation returns the operation of a name, or nil.
func (w *Workload) Operation(kind string) *Operation {
	return collect.Find(w.Operations, func(o *Operation) bool { return o.Kind == kind })
}

// MayMiss reports whether the operation can find that a key is absent, that a comparison fails, or that a lock is taken.
func (o *Operation) MayMiss() bool {
	return o.Returns != Nothing && o.Returns != Reads && o.Returns != Balances
}

// Weighted returns the operation's generator with another weight.
func (o *Operation) Weighted(weight int) nemesis.OpKind {
	k := o.OpKind
	k.Weight = weight
	return k
}

// Request returns the request for an operation of a plan.
func (o *Operation) Request(op nemesis.Op) Request {
	r := Request{Kind: o.Kind, Client: op.Client, Key: op.Key, Value: op.Value}
	if o.Prepare != nil {
		o.Prepare(&r, op.Arg)
	}
	return r
}

// ParseNumber returns the number in a value: those of plans are v1, v2 and so on. Any other text gives -1, which is never written.
func ParseNumber(value string) int {
	n, err := strconv.Atoi(strings.TrimPrefix(value, "v"))
	if err != nil {
		return -1
	}
	return n
}
