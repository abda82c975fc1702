package maelstrom

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// profile presents a workload of package workload as one of Maelstrom's (doc/workloads.md there).
type profile struct {
	name     string
	base     *workload.Workload
	level    string          // of base; empty means the strongest
	clients  int             // of each node
	topology bool            // nodes are told who their neighbours are
	messages map[string]*rpc // by operation of base
	// drawn names the operations of plans, where those differ from the operations of base.
	drawn []alias
	// adapt makes the changes that are peculiar to Maelstrom's version. It may be nil.
	adapt func(w *workload.Workload)
}

// alias is the name of an operation in plans. Plans keep the names of Maelstrom's workloads.
type alias struct {
	name, of string
	weight   int
	keyless  bool
}

const eventual = "eventual"

// keys are numbers, as Maelstrom has them. Logs have the same as strings.
var keys = []string{"1", "2", "3", "4"}

var keylessAddAndRead = []alias{{"add", "add", 1, true}, {"read", "read", 1, true}}

var profiles = []*profile{
	{
		name: "broadcast", base: workload.Set, level: eventual, clients: 1, topology: true,
		messages: broadcastMessages, drawn: []alias{{"broadcast", "add", 1, true}, {"read", "read", 1, true}},
	},
	{name: "echo", base: workload.Echo, clients: 1, messages: echoMessages, adapt: spellEchoes},
	{name: "g-counter", base: workload.Counter, level: eventual, clients: 1, messages: counterMessages, drawn: keylessAddAndRead, adapt: drawDeltasFrom(0)},
	{name: "g-set", base: workload.Set, level: eventual, clients: 1, messages: setMessages, drawn: keylessAddAndRead},
	{
		name: "kafka", base: workload.Log, clients: 2, messages: kafkaMessages, adapt: adaptKafka,
		drawn: []alias{{"send", "append", 3, false}, {"poll", "poll", 4, true}, {"assign", "committed", 1, false}},
	},
	{name: "lin-kv", base: workload.Register, clients: 2, messages: registerMessages, adapt: adaptCAS},
	{name: "pn-counter", base: workload.Counter, level: eventual, clients: 1, messages: counterMessages, drawn: keylessAddAndRead, adapt: drawDeltasFrom(-5)},
	{name: "txn-list-append", base: workload.ListAppend, clients: 2, messages: txnMessages(true)},
	{name: "txn-rw-register", base: workload.ReadWrite, clients: 2, messages: txnMessages(false)},
	{name: "unique-ids", base: workload.UniqueIDs, clients: 2, messages: idMessages},
}

func (p *profile) hasTransactions() bool { return p.messages["txn"] != nil }

// selectWorkload returns a copy of the base workload, at the profile's level or this one.
func (p *profile) selectWorkload(level string) *workload.Selected {
	w := *p.base
	w.Levels = slices.Clone(w.Levels[max(0, slices.IndexFunc(w.Levels, func(l workload.Level) bool { return l.Name == cmp.Or(level, p.level) })):])
	if !p.hasTransactions() { // a spec can choose no weaker level, so none is suggested
		w.Levels = w.Levels[:1]
	}
	w.Levels[0].Property = p.name + " keeps its promise"
	w.Operations = nil
	for _, o := range p.base.Operations {
		w.Operations = append(w.Operations, withPrepare(o, useNumbers))
	}
	if p.adapt != nil {
		p.adapt(&w)
	}
	if p.drawn == nil {
		return &workload.Selected{Workload: &w, Offered: w.Operations}
	}
	var offered []*workload.Operation
	for _, a := range p.drawn {
		o := withPrepare(w.Operation(a.of), func(r *workload.Request) { r.Kind = a.of })
		o.Kind, o.Weight, o.Key = a.name, a.weight, o.Key && !a.keyless
		offered = append(offered, o)
	}
	w.Operations = slices.Concat(offered, w.Operations)
	return &workload.Selected{Workload: &w, Offered: offered}
}

// withPrepare returns a copy of an operation that changes each request after the original has prepared it.
func withPrepare(o *workload.Operation, change func(r *workload.Request)) *workload.Operation {
	changed := *o
	changed.Prepare = func(r *workload.Request, arg string) {
		if o.Prepare != nil {
			o.Prepare(r, arg)
		}
		change(r)
	}
	return &changed
}

// useNumbers turns a value such as v7 into 7, so that every value of a request is JSON, and compares equal to that of a reply.
func useNumbers(r *workload.Request) {
	for _, value := range []*string{&r.Value, &r.Old} {
		if *value != "" {
			*value = strconv.Itoa(workload.ParseNumber(*value))
		}
	}
}

func spellEchoes(w *workload.Workload) {
	w.Operations[0] = withPrepare(w.Operations[0], func(r *workload.Request) { r.Value = fmt.Sprintf(`"Please echo %s"`, r.Value) })
}

// drawDeltasFrom makes a counter's additions at least this much, and less than 5.
func drawDeltasFrom(least int) func(w *workload.Workload) {
	return func(w *workload.Workload) {
		w.Operation("add").Arg = func(_ nemesis.Op, _ []nemesis.Op, below func(n int) int) string {
			return strconv.Itoa(least + below(5-least))
		}
	}
}

// adaptKafka commits after each poll. Maelstrom lets a record stay invisible for any time, even to the final polls.
func adaptKafka(w *workload.Workload) {
	w.Levels[0].Check = workload.LogGuarantees{}.Check
	// The probes of all clients send to one log at once, which exposes races that private logs would hide.
	send := w.Operation("append")
	send.Probe = func(nemesis.Op) string { return keys[0] }
	send.Prepare = func(r *workload.Request, sharedKey string) {
		r.Key = cmp.Or(sharedKey, r.Key)
		useNumbers(r)
	}
	poll, commit := w.Operation("poll"), w.Operation("commit")
	pollRecords := poll.Perform
	poll.Perform = func(c *workload.Client, r workload.Request) bool {
		return pollRecords(c, r) && commit.Perform(c, workload.Request{})
	}
}

// absentKey is the Value of a cas that got error 20.
const absentKey = "absent"

// adaptCAS checks a cas that finds no key as a read. Its probe must swap, because Maelstrom counts no error as a success.
func adaptCAS(w *workload.Workload) {
	cas, level := w.Operation("cas"), w.Levels[0]
	cas.Output = func(_ *workload.Request, result *workload.Result) (any, error) {
		if result.Value == absentKey {
			return checkers.Value{}, nil
		}
		return checkers.Swapped(result.OK), nil
	}
	w.Levels[0].Check = func(h *workload.History) checkers.Result {
		for _, op := range h.Ops { // which are copies: see workload.Config.Show
			if in, ok := op.Input.(checkers.CAS); ok && op.Output == any(checkers.Value{}) {
				op.Input = checkers.Get{Key: in.Key}
			}
		}
		return level.Check(h)
	}
	cas.Probe = func(op nemesis.Op) string { return op.Value }
	cas.Perform = func(c *workload.Client, r workload.Request) bool {
		if r.Old == r.Value { // the probe
			if _, outcome := c.Call(workload.Request{Kind: "write", Key: r.Key, Value: r.Old}); outcome != sim.OK {
				return false
			}
			r.Value = c.NewValue()
			useNumbers(&r)
		}
		result, _ := c.Call(r)
		return result.OK
	}
}
