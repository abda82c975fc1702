package disk

import (
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// journalClient does operations one after the other, each once.
// An operation that begins once the disk has settled is given up after journalPatience for each client: the journal takes one
// at a time, and all may have asked at once.
func journalClient(r *harness.Run, ops []nemesis.Op) sim.Node {
	server, settled := r.Servers()[0], r.Plan.Duration+journalSettles
	return sim.Spawn(func(p *sim.Proc) {
		for i, o := range ops {
			p.Sleep(o.At - p.Elapsed())
			op := journalOp(o)
			if op.Kind == "rush" {
				journalRush(p, server, op, len(ops)+i*longestRush)
				continue
			}
			call := sim.Invoke(p.Env, op)
			patience := journalPatience
			if o.At >= settled {
				patience *= time.Duration(r.Plan.Clients)
			}
			msg, ok := p.Call(server, JournalRequest{i + 1, op}, patience, func(m sim.Message) bool {
				a, ok := m.(JournalAnswer)
				return ok && a.ID == i+1
			})
			saw := JournalSaw{op, call.Call, sim.OK, JournalAnswer{}}
			if ok {
				saw.Answer = msg.(JournalAnswer)
			}
			saw.Outcome = op.outcome(ok && saw.Answer.Error == "")
			sim.Complete(p.Env, call, saw.Outcome, saw.Answer)
			p.Emit(saw)
		}
	})
}

// outcome is what a client knows of an operation that was answered well, or was not.
func (o JournalOp) outcome(well bool) sim.Outcome {
	switch {
	case !well && o.Kind != "read" && o.Kind != "scan":
		return sim.Info
	case !well, o.Kind == "abort":
		return sim.Fail
	}
	return sim.OK
}

// longestRush is how many requests one is at most.
const longestRush = 6

// journalRush sends several requests at once, and waits for all answers. It is one operation, and the client tells of each
// answer when it comes: from then on it counts. The numbers of requests begin behind first.
func journalRush(p *sim.Proc, server sim.NodeID, op JournalOp, first int) {
	call := sim.Invoke(p.Env, op)
	steps := make([]JournalOp, op.Count)
	for i := range steps {
		steps[i] = op.step(i)
		p.Send(server, JournalRequest{first + i + 1, steps[i]})
	}
	answered, all := make([]bool, op.Count), sim.OK
	deadline := p.Elapsed() + journalPatience
	for left := op.Count; left > 0; {
		mail, ok := p.Recv(max(deadline-p.Elapsed(), 0))
		if !ok {
			all = sim.Info
			break
		}
		a, ok := mail.Msg.(JournalAnswer)
		i := a.ID - first - 1
		if !ok || i < 0 || i >= op.Count || answered[i] {
			continue
		}
		answered[i] = true
		left--
		if a.Error != "" {
			all = sim.Info
		}
		p.Emit(JournalSaw{steps[i], call.Call, steps[i].outcome(a.Error == ""), a})
	}
	sim.Complete(p.Env, call, all, JournalAnswer{})
}

// journalPatience is how long a client waits for an answer.
const journalPatience = time.Second

// padRecord is one of a size that says a value again and again.
func padRecord(value string, size int) string {
	size = max(size, len(value)+1)
	return (value + " " + strings.Repeat(value+".", size/(len(value)+1)))[:size]
}

func journalOp(o nemesis.Op) JournalOp {
	n, err := strconv.Atoi(o.Arg)
	if err != nil && o.Arg != "" {
		panic("the argument of " + o.String() + " is not a number")
	}
	op := JournalOp{Kind: o.Kind}
	switch o.Kind {
	case "append", "post", "abort", "rush":
		op.Record = padRecord(o.Value, n)
		switch o.Kind {
		case "abort":
			op.Count, op.Synced = 1+n%4, n%3 != 0
		case "rush":
			op.Count, op.Synced = 3+n%(longestRush-2), n%3 != 0
		}
	default:
		op.Index = uint64(n)
	}
	return op
}
