// Package story explains a failure of real programs in one screen: it selects the faults, file operations, log lines, goroutines and
// requests that the violation probably depends on, and lists them in the order of time. Package report tells the stories of models.
//
// Each source proposes events with a priority, and the most important ones that fit are kept. No rule knows a particular program.
package story

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/internal/search/chance"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Story is the explanation of one failed run.
type Story struct {
	Headline string        // the run and its violation
	Chance   *chance.Curve // nil if the run was not branched
	Events   []Event       // by step
	Commands []report.Command

	// The complete lists from which goroutines and log lines were chosen. A trace alone yields neither.
	Suspects []stacks.Suspect
	Unusual  runlog.Unusual
}

// Kind is the kind of an event.
type Kind string

const (
	Fault      Kind = "fault" // also a crash, which only faults cause
	Exit       Kind = "exit"
	DiskError  Kind = "disk_error"
	Loss       Kind = "loss" // of unsynced data, in a crash
	File       Kind = "file" // any other file operation
	Log        Kind = "log"
	Goroutines Kind = "goroutines"
	Switch     Kind = "switch" // of goroutines
	Request    Kind = "request"
	Doomed     Kind = "doomed" // the chance of the failure jumps
	Violation  Kind = "violation"
)

// Event is one row of a story.
type Event struct {
	Kind  Kind         `json:"kind"`
	Step  uint64       `json:"step"`
	At    clock.Time   `json:"at_ns"`
	Nodes []string     `json:"nodes,omitempty"`
	Text  string       `json:"text"`            // printable, on one line
	Count int          `json:"count,omitempty"` // of like events or goroutines, if there are several
	Stack unwind.Stack `json:"stack,omitempty"` // from a trace, frames have only a file's base name and a line

	File  *fileop.Event `json:"file,omitempty"`
	Level logline.Level `json:"level,omitempty"`

	priority priority
	order    int  // among the events of one step
	panics   bool // it is a violation by a panic
	decisive bool // it is the read at which a cursor has passed the row of the violation
}

// priority decides which events are kept when not all fit.
type priority int

const (
	background priority = iota
	plausible
	likely
	essential
)

// Input is a failed run.
type Input struct {
	Trace *trace.Reader
	// Scenario and Result are nil for a trace alone. With them the run is replayed, for its stacks and for passing runs to compare with.
	Scenario *harness.Scenario
	Result   *harness.Result
	Chance   *chance.Curve // may be nil
	// Program and Source complete the commands that the story suggests: "seedbed" and "--plan bug.json". Without them it suggests none.
	Program, Source string
	File            string // that Source names; empty for a seed
}

// Applies reports whether a trace is that of a violation by real programs.
func Applies(t *trace.Reader) bool {
	h := t.Header()
	return h.Violated() && event.HasPrograms(t)
}

// Tell returns the story of a run to which Applies.
func Tell(in Input) (*Story, error) {
	r, err := readRun(in)
	if err != nil {
		return nil, err
	}
	s := &Story{Headline: r.describeViolation(), Chance: in.Chance}
	if in.Scenario != nil {
		s.Unusual = runlog.NewBaseline(in.Scenario).FindUnusual(in.Result)
		if stacks.IsHang(in.Result) {
			if s.Suspects, err = stacks.FindSuspects(in.Scenario, in.Result.Plan); err != nil {
				return nil, err
			}
		}
	}
	calls := r.proposeCalls()
	focus := r.end
	if in.Chance != nil && in.Chance.Jump != nil {
		focus = in.Chance.Jump.Step
	} else if i := slices.IndexFunc(calls, func(e Event) bool { return e.decisive }); i >= 0 {
		focus = calls[i].Step
	} else if len(s.Suspects) > 0 {
		focus = s.Suspects[0].Since.Step
	}
	files := r.proposeFileEvents()
	events := slices.Concat(r.proposeFaults(focus), r.proposeExits(), r.proposeDeaths(), files, r.proposeLogLines(s.Unusual, files),
		r.proposeSwitches(), proposeGoroutines(s.Suspects), r.proposeRequests(), r.proposeJump(in.Chance), r.proposeViolation())
	events = slices.Concat(calls, omitAftermath(events, calls), r.proposeObjectRequests())
	s.Events = selectEvents(append(events, r.proposeCitedSteps(in.Trace)...), s.countFreeLines())
	if in.Source != "" {
		s.Commands = r.suggestCommands(in, s.Events)
	}
	return s, nil
}

// run is what the sources of events know of the failed run.
type run struct {
	header     trace.Header
	plan       planOutline
	end        uint64          // the last step that can have led to the violation
	endAt      clock.Time      // of that step
	steps      []event.Event   // its faults, crashes, boots, facts and operations
	log        []entry         // up to the end
	textLogs   map[string]bool // by path
	firstFault int             // its index in the log; 0 if there is none
	traffic    *wire.Traffic
	responders map[uint64]sim.NodeID // by the step of a return: the server that last sent its client a message
	sentences  []report.Sentence     // the story that a model would get, which follows operations and values
	reason     string                // its summary of the violation, with the names of clients
	kinds      map[uint64]sim.Kind   // of their steps
}

// planOutline can be read without knowing the kinds of faults.
type planOutline struct {
	Nodes    int
	Core     []sim.NodeID
	Faults   []json.RawMessage
	Baseline struct{ Schedules int }
}

// isShrunk guesses, since a plan does not say so. Plans that are drawn from a seed have dozens of faults.
func (p *planOutline) isShrunk() bool { return p.Baseline.Schedules > 0 || len(p.Faults) <= 5 }

// IsShrunk reports whether the plan of a trace seems to be shrunk.
func IsShrunk(t *trace.Reader) bool {
	var plan planOutline
	return json.Unmarshal(t.Header().Plan, &plan) == nil && plan.isShrunk()
}

func readRun(in Input) (r *run, err error) {
	t := in.Trace
	r = &run{header: t.Header(), kinds: map[uint64]sim.Kind{}, responders: map[uint64]sim.NodeID{}}
	_ = json.Unmarshal(r.header.Plan, &r.plan) // a trace need not have a plan
	if r.traffic, err = wire.Read(t); err != nil {
		return nil, err
	}
	if r.sentences, r.reason, err = report.StoryAndReason(t); err != nil {
		return nil, err
	}
	if err := r.readSteps(t); err != nil {
		return nil, err
	}
	if r.log, err = readLog(in); err != nil {
		return nil, err
	}
	r.log = slices.DeleteFunc(r.log, func(e entry) bool { return e.Step > r.end })
	r.muteServices()
	r.textLogs = findTextLogs(r.log)
	r.firstFault = 1 + slices.IndexFunc(r.log, func(e entry) bool { return e.Kind == runlog.Fault })
	return r, nil
}

func (r *run) readSteps(t *trace.Reader) error {
	for _, s := range r.sentences {
		r.kinds[s.Step] = 0
	}
	heard := map[sim.NodeID]sim.NodeID{}
	for s, err := range event.Read(t) {
		if err != nil {
			return err
		}
		if _, told := r.kinds[s.N]; told {
			r.kinds[s.N] = s.Kind
		}
		if r.header.Step == 0 || s.N <= r.header.Step {
			r.end, r.endAt = s.N, s.At
		}
		switch s.Kind {
		case sim.KindDeliver:
			hasData := func(m *wire.Message) bool { return m.Bytes > 0 }
			if r.isServer(s.Peer) && (!r.traffic.IsPacket(s.N) || slices.ContainsFunc(r.traffic.EndingAt(s.N), hasData)) {
				heard[s.Node] = s.Peer
			}
		case sim.KindInvoke:
			delete(heard, s.Node)
		case sim.KindReturn:
			r.responders[s.N] = heard[s.Node]
		}
		switch s.Kind {
		case sim.KindFault, sim.KindCrash, sim.KindBoot, sim.KindFact, sim.KindInvoke, sim.KindReturn:
			s.Logs, s.Files, s.Changes = nil, nil, nil
			s.Text = logline.Clean(s.Text)
			r.steps = append(r.steps, s)
		}
	}
	// A history is checked after the run, but what follows the operations that violate it is irrelevant.
	if r.header.Step == 0 && len(r.header.Ops) > 0 && !r.header.IsLiveness() {
		var last trace.Step
		for _, op := range r.listOperations() {
			if end := op.lastStep(); slices.Contains(r.header.Ops, op.invoke.N) && end.N > last.N {
				last = end
			}
		}
		r.end, r.endAt = cmp.Or(last.N, r.end), cmp.Or(last.At, r.endAt)
	}
	return nil
}

func (r *run) name(id sim.NodeID) string { return logline.Clean(r.header.Name(id)) }

func (r *run) isServer(id sim.NodeID) bool { return id != sim.Nobody && int(id) <= r.plan.Nodes }

// isAbandoned reports whether a node's faults never heal, so that it need not make progress.
func (r *run) isAbandoned(id sim.NodeID) bool {
	return r.isServer(id) && len(r.plan.Core) > 0 && !slices.Contains(r.plan.Core, id)
}

func (r *run) describeViolation() string {
	h := &r.header
	return logline.Clean(h.Scenario + " seed=" + formatNumber(h.Seed) + "  invalid " + h.Property + ": " + r.reason)
}

// proposeJump places the moment at which the run became doomed.
func (r *run) proposeJump(c *chance.Curve) []Event {
	if c == nil || c.Jump == nil {
		return nil
	}
	j, where := c.Jump, "at this step"
	if j.Step > j.FromStep+1 {
		where = fmt.Sprintf("between %s (step %d) and this step", j.FromAt, j.FromStep+1)
	}
	text := fmt.Sprintf("the chance of failing jumps from %.0f%% to %.0f%% %s", 100*j.Before.Rate(), 100*j.After.Rate(), where)
	if j.After.Runs == 0 {
		text = fmt.Sprintf("the chance of failing stays near %.0f%% until the end, and rises %s", 100*j.Before.Rate(), where)
	} else if j.After.Failed == j.After.Runs {
		text = "the run is doomed: " + text
	}
	step := j.Step
	if i := slices.IndexFunc(r.steps, func(s event.Event) bool { return s.N == step+1 }); i > 0 && r.steps[i].Kind == sim.KindCrash && r.steps[i-1].N == step {
		step++ // a fault has the row of its crash
	}
	return []Event{{Kind: Doomed, Step: step, At: j.At, Text: text, priority: essential, order: lastInStep - 1}}
}

// lastInStep is the order of an event that follows all entries of the log in its step.
const lastInStep = 1 << 30

// selectEvents returns the most important events that fit in some lines, in the order of time.
func selectEvents(events []Event, lines int) (kept []Event) {
	slices.SortStableFunc(events, func(a, b Event) int { return cmp.Compare(b.priority, a.priority) })
	for _, e := range events {
		isTold := func(k Event) bool {
			return k.Step == e.Step && k.order == e.order && k.Kind == e.Kind && slices.Equal(k.Nodes, e.Nodes)
		}
		if n := len(e.formatLines()); n <= lines && !slices.ContainsFunc(kept, isTold) {
			kept, lines = append(kept, e), lines-n
		}
	}
	slices.SortStableFunc(kept, func(a, b Event) int { return cmp.Or(cmp.Compare(a.Step, b.Step), cmp.Compare(a.order, b.order)) })
	return kept
}

// takeEnds returns at most n elements from both ends of a list: the first tend to tell the cause, and the last the final state.
func takeEnds[T any](list []T, n int) []T {
	if len(list) <= n {
		return list
	}
	return slices.Concat(list[:n/2], list[len(list)-(n-n/2):])
}

func takeLast[T any](list []T, n int) []T { return list[max(len(list)-n, 0):] }

func takeFirst[S ~[]T, T any](list S, n int) S { return list[:min(len(list), n)] }
