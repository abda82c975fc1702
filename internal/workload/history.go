package workload

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// History is the operations of one workload in a run, with the context that weak levels need.
type History struct {
	Ops   []*sim.Op
	Lease time.Duration // as in Config

	records map[int]*record // by Op.ID
	round   int             // the latest round of final reads; 0 before the first
}

// record is the context of an operation.
type record struct {
	workload      *Selected
	input, output any // in the form of the checker
	session       int
	node          sim.NodeID // that was asked last
	round         int        // of final reads; 0 for other operations
}

// Session identifies the session of an operation: see Config.Roaming.
func (h *History) Session(op *sim.Op) int { return h.records[op.ID].session }

// Node is the node that an operation was last sent to.
func (h *History) Node(op *sim.Op) sim.NodeID { return h.records[op.ID].node }

// Final reports whether an operation belongs to the last round of final reads.
func (h *History) Final(op *sim.Op) bool { return h.round > 0 && h.records[op.ID].round == h.round }

// collectHistory returns the operations of a workload so far.
func (cs *Clients) collectHistory(w *Selected) *History {
	h := &History{Lease: cs.Lease, records: cs.records, round: cs.rounds[w]}
	for _, op := range cs.run.World.History() {
		if r := cs.records[op.ID]; r != nil && r.workload == w {
			if cs.Show != nil {
				translated := *op
				translated.Input, translated.Output, op = r.input, r.output, &translated
			}
			h.Ops = append(h.Ops, op)
		}
	}
	return h
}

// Judge checks the history of each workload of a run at its level.
func Judge(r *harness.Run) {
	if r.Plan.Clients == 0 {
		r.Checks.Add("the history is valid", checkers.Result{Detail: "the plan has no clients, so nothing was checked"})
		return
	}
	cs := r.World.Node(r.Plan.ClientNode(1)).(*clientNode).clients
	for _, w := range cs.Workloads {
		h, property := cs.collectHistory(w), w.Level().Property
		result := w.Level().Check(h)
		if result.Verdict == checkers.Invalid {
			result.Detail += describeWeakerLevel(w, h)
		}
		result.Detail = r.Scenario.Rename(r.Plan, result.Detail) // checkers know nodes by number
		result.Ops, result.Shown = cs.restoreOriginals(result.Ops), cs.restoreOriginals(result.Shown)
		cs.run.Checks.Add(w.qualify(property), result)
	}
}

// describeWeakerLevel names the strongest level that a failed history satisfies. The system may never have claimed more.
func describeWeakerLevel(w *Selected, h *History) string {
	weaker := w.Levels[w.level+1:]
	for _, l := range weaker {
		if l.Check(h).Verdict == checkers.Valid {
			return SuggestLevel(l.Name)
		}
	}
	if len(weaker) == 0 {
		return ""
	}
	last := weaker[len(weaker)-1]
	if r := last.Check(h); r.Verdict == checkers.Invalid {
		return strings.TrimSuffix(fmt.Sprintf("\nthe run fails the weakest level, %s, too: %s", last.Name, r.Anomaly), ": ")
	}
	return ""
}

// SuggestLevel is the line that follows the detail of a violation, if the run satisfies a weaker level.
func SuggestLevel(level string) string {
	return fmt.Sprintf("\nthe strongest level that this run satisfies is %[1]s; if the system guarantees no more, declare consistency: %[1]s", level)
}

// restoreOriginals replaces the copies that a checker has made of operations.
func (cs *Clients) restoreOriginals(ops []*sim.Op) (originals []*sim.Op) {
	for _, op := range ops {
		if original := cs.run.World.History()[op.ID]; !slices.Contains(originals, original) {
			originals = append(originals, original)
		}
	}
	return originals
}
