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

	records    map[int]*record // by Op.ID
	round      int             // the latest round of final reads; 0 before the first
	mayDiverge bool            // as in Config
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
	h := &History{Lease: cs.Lease, records: cs.records, round: cs.rounds[w], mayDiverge: cs.MayDiverge}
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

// verdict is the result of a workload's check, with the history that was checked.
type verdict struct {
	checkers.Result
	history *History
}

// checkHistory checks a workload's operations so far, unless its verdict is settled.
func (cs *Clients) checkHistory(w *Selected) verdict {
	if v, settled := cs.verdicts[w]; settled {
		return v
	}
	h := cs.collectHistory(w)
	return verdict{w.Level().Check(h), h}
}

// Judge checks the history of each workload of a run at its level.
func Judge(r *harness.Run) {
	if r.Plan.Clients == 0 {
		r.Checks.Add("the history is valid", checkers.Result{Detail: "the plan has no clients, so nothing was checked"})
		return
	}
	cs := r.World.Node(r.Plan.ClientNode(1)).(*clientNode).clients
	for _, w := range cs.Workloads {
		v := cs.checkHistory(w)
		if w.Workload == Log {
			cs.countRetentionEvidence(v.history)
		}
		result, property := v.Result, w.Level().Property
		if result.Verdict == checkers.Invalid {
			result.Detail += cs.describeWeakerLevel(w, v.history)
		}
		result.Detail = r.Scenario.Rename(r.Plan, result.Detail) // checkers know nodes by number
		result.Ops, result.Shown = cs.restoreOriginals(result.Ops), cs.restoreOriginals(result.Shown)
		cs.run.Checks.Add(w.qualify(property), result)
	}
}

// describeWeakerLevel names the strongest level that a failed history satisfies. The system may never have claimed more.
func (cs *Clients) describeWeakerLevel(w *Selected, h *History) string {
	weaker := w.Levels[w.level+1:]
	for _, l := range weaker {
		if l.Check(h).Verdict == checkers.Valid {
			return cs.adviseOnLevel(h, l.Name)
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

// adviseOnLevel suggests a level that a failed history satisfies, unless declaring it could hide the loss of data.
func (cs *Clients) adviseOnLevel(h *History, level string) string {
	if cs.Restarts == nil || len(cs.Restarts()) == 0 {
		return SuggestLevel(level)
	}
	lost := cs.findLossInRestart(h)
	if lost == nil {
		return SuggestLevel(level)
	}
	conclusion := "it may have been lost in the crash, which a check at the level " + level + " would miss here"
	if cs.SingleServer {
		conclusion = "the only server has lost it in the crash"
	}
	return fmt.Sprintf("\n%s was acknowledged, was missing after a restart, and was never read again: %s", h.describe(lost), conclusion)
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
