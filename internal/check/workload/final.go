package workload

import (
	"slices"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// runFinalPhase shows that the system serves every kind of operation again. The last client to finish then reads all data,
// and writes to it once more.
func (c *Client) runFinalPhase() {
	cs := c.clients
	c.deadline = noDeadline
	c.planDone = true
	c.readBeforeOverwriting()
	for _, c.workload = range cs.Workloads {
		if keys := cs.run.Scenario.Space.Keys; len(keys) == 1 {
			c.readKeys(keys) // before the probes overwrite the only key
		}
		c.probing = true
		for _, o := range c.workload.drawnOperations() {
			for try := 1; !c.perform(o, c.newProbe(o, try)); try++ {
				c.MoveOn() // a node that stays cut off may accept each write, and never learn its outcome
			}
			cs.progress++
			c.answeredAt = c.proc.Elapsed()
		}
		c.probing = false
		c.revisitMisroutingNodes()
	}
	if !slices.ContainsFunc(cs.list, func(other *Client) bool { return other != c && (other == nil || !other.served) }) {
		c.Sleep(cs.Settle)
		for _, c.workload = range cs.Workloads {
			c.readUntilConverged()
		}
		if cs.Rewrite && cs.settleVerdicts() {
			for _, c.workload = range cs.Workloads {
				c.rewriteUsedKeys()
			}
		}
		cs.done = true
	}
	c.served = true
}

// readBeforeOverwriting makes final reads before the probes too, if these overwrite the only key and the level allows stale reads.
// A lost write would otherwise pass for a late one. The first client reads, while the others wait.
func (c *Client) readBeforeOverwriting() {
	cs := c.clients
	atRisk := slices.DeleteFunc(slices.Clone(cs.Workloads), func(w *Selected) bool { return !w.Overwrites || w.Level().Fresh })
	if len(cs.run.Scenario.Space.Keys) != 1 || len(atRisk) == 0 {
		return
	}
	if c.Number > 1 {
		for !cs.mayProbe {
			c.Sleep(retryPause)
		}
		return
	}
	for slices.ContainsFunc(cs.list, func(other *Client) bool { return other == nil || !other.planDone }) {
		c.Sleep(retryPause)
	}
	start := c.proc.Elapsed()
	for _, c.workload = range atRisk {
		c.readUntilConverged()
		if v := cs.checkHistory(c.workload); v.Verdict == checkers.Invalid {
			cs.verdicts[c.workload] = v
		}
	}
	cs.probeDelay = c.proc.Elapsed() - start
	cs.mayProbe = true
}

// settleVerdicts checks the histories as of the final reads, which checkers take to follow all writes. It reports whether none is
// invalid.
func (cs *Clients) settleVerdicts() bool {
	for _, w := range cs.Workloads {
		v := cs.checkHistory(w)
		if w.Workload != Lock { // it has no final reads: only a further acquire shows the state of a lock
			cs.verdicts[w] = v
		}
		if v.Verdict == checkers.Invalid {
			return false
		}
	}
	return true
}

// rewriteUsedKeys shows that the keys of the plan can still be written: a crash may leave a lock or an open transaction on one.
// It follows the final reads, so that it hides no lost write.
func (c *Client) rewriteUsedKeys() {
	cs, w := c.clients, c.workload
	planned := w.ownOperations(cs.run.Plan.Ops)
	used := slices.DeleteFunc(slices.Clone(cs.keys[w]), func(key string) bool {
		return !slices.ContainsFunc(planned, func(op nemesis.Op) bool { return op.Key == key })
	})
	c.rewriting = true
	for _, o := range w.drawnOperations() {
		switch {
		case o.Rewrite != nil && len(planned) > 0:
			c.rewriteKey(o, "")
		case o.Stores && o.Key && len(cs.run.Scenario.Space.Keys) > 1: // the probes have written an only key
			for _, key := range used {
				c.rewriteKey(o, key)
			}
		}
	}
	c.rewriting = false
}

func (c *Client) rewriteKey(o *Operation, key string) {
	for {
		op := nemesis.Op{Client: c.Number, Kind: o.Kind, Key: key}
		if o.Value {
			op.Value = c.NewValue()
		}
		if o.Rewrite != nil {
			op.Arg = o.Rewrite(op)
		}
		if c.perform(o, op) {
			break
		}
		c.MoveOn()
	}
	c.clients.progress++
	c.answeredAt = c.proc.Elapsed()
}

// newProbe returns an operation for the final phase. It uses a key of the client's own, so that it hides no lost write.
func (c *Client) newProbe(o *Operation, try int) nemesis.Op {
	op := nemesis.Op{Client: c.Number, Kind: o.Kind}
	if keys := c.clients.run.Scenario.Space.Keys; o.Key {
		if op.Key = keys[len(keys)-1]; len(keys) > 1 {
			op.Key += strconv.Itoa(c.Number)
		}
		if len(keys) > 1 && (o.Returns == Token || c.workload.Workload == Lock) { // an acquire that timed out may take its lock after the release, and keep it
			op.Key += "0" + strconv.Itoa(try)
		}
	}
	if o.Value {
		op.Value = c.NewValue()
	}
	if o.Probe != nil {
		op.Arg = o.Probe(op)
	}
	return op
}

func (c *Client) revisitMisroutingNodes() {
	c.pinned, c.deadline = true, 0
	for _, node := range c.clients.Healthy() {
		for _, o := range c.workload.drawnOperations() {
			for c.misrouted[route{node, o}] && slices.Contains(c.clients.Servers(), node) {
				c.moveTo(node)
				c.Sleep(time.Second)
				c.perform(o, c.newProbe(o, 0))
			}
		}
	}
	c.pinned, c.deadline = false, noDeadline
}

// freshConverge is how long final reads are repeated if the level allows no stale read. The run has failed by then, and further rounds
// only tell which weaker level it satisfies.
const freshConverge = 8 * time.Second

// readUntilConverged reads all data through each healthy node, in rounds, until the weakest level is satisfied or the time is up.
// Only the last round counts as final.
func (c *Client) readUntilConverged() {
	cs, w := c.clients, c.workload
	deadline := time.Duration(cs.run.QuietFrom()) + cs.Grace + cs.Recovery + cs.probeDelay
	if w.Level().Fresh {
		deadline = c.proc.Elapsed() + min(freshConverge, cs.Recovery)
	}
	longestPause := max(cs.Recovery/8, retryPause) // each round counts as progress, so rounds must come well within the budget
	for pause := 250 * time.Millisecond; ; pause = min(2*pause, longestPause) {
		last := c.proc.Elapsed() >= deadline
		cs.rounds[w]++
		c.round = cs.rounds[w]
		for _, node := range cs.Healthy() {
			c.moveTo(node)
			c.credit = len(cs.run.Plan.Ops) + 4*len(cs.keys[w])
			c.readKeys(slices.Clone(cs.keys[w]))
		}
		c.round, c.credit = 0, 0
		cs.progress++
		if last || c.hasConverged() {
			return
		}
		c.Sleep(min(pause, deadline-c.proc.Elapsed()))
	}
}

// hasConverged is true also if the round had nothing to read.
func (c *Client) hasConverged() bool {
	h, levels := c.clients.collectHistory(c.workload), c.workload.Levels
	return !slices.ContainsFunc(h.Ops, h.Final) || levels[len(levels)-1].Check(h).Verdict == checkers.Valid
}

func (c *Client) readKeys(keys []string) {
	w := c.workload
	if w.ReadAll != nil {
		w.ReadAll(c, keys)
		return
	}
	for _, o := range w.Offered {
		switch {
		case !o.ReadOnly:
		case o.Key:
			for _, key := range keys {
				c.CallUntilOK(Request{Kind: o.Kind, Key: key})
			}
		default:
			c.CallUntilOK(Request{Kind: o.Kind})
		}
	}
}
