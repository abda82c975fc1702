package sharedlog

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/sharedlog"
	"github.com/seedbed-sim/seedbed/sim"
)

// chains checks what a change of projection hands from one epoch of CORFU to the next. Whatever a client knows to be written
// or trimmed has passed every node of its chain, and so every sealed node must report it.
type chains struct {
	*check
	now    *sharedlog.Projection        // nil before the first
	epochs map[exchange]sharedlog.Epoch // of the requests to seal and to fetch

	begins, reports *checkers.Property
}

func (k *check) watchChains() {
	r := k.run
	c := &chains{
		check: k, epochs: make(map[exchange]sharedlog.Epoch),
		begins:  r.Checks.Always("an epoch begins behind all that was written or trimmed"),
		reports: r.Checks.Always("a sealed node reports all that its chain has written or trimmed"),
	}
	sim.On(r.World, func(_ *sim.Step, f sharedlog.Installed) { c.checkProjection(f.Projection) })
	monitor.Sends(r, func(p *sim.Packet) {
		switch m := p.Msg.(type) {
		case *sharedlog.Request:
			switch m.Do.(type) {
			case sharedlog.Seal, sharedlog.Fetch:
				c.epochs[exchange{p.From, p.To, m.ID}] = m.Epoch
			}
		case *sharedlog.Response:
			if m.Result != nil && c.now != nil && c.epochs[exchange{p.To, p.From, m.ID}] == c.now.Epoch {
				c.checkReport(p.From, m)
			}
		}
	})
}

func (c *chains) checkProjection(next *sharedlog.Projection) {
	c.now = next
	if c.written == 0 {
		return
	}
	c.begins.Check(next.Begin > c.written && next.Begin >= c.trimmed, func() string {
		return fmt.Sprintf("epoch %d begins at %d; %d is written, and the log is trimmed below %d", next.Epoch, next.Begin, c.written, c.trimmed)
	})
}

func (c *chains) checkReport(node sim.NodeID, answer *sharedlog.Response) {
	keeps := func(at sharedlog.Position) bool { return c.said[at] != "" && slices.Contains(c.now.Chain(at), node) }
	if c.written == 0 || !slices.ContainsFunc(c.now.Chains, func(chain []sim.NodeID) bool { return slices.Contains(chain, node) }) {
		return
	}
	switch report := answer.Result.(type) {
	case sharedlog.Sealed:
		end := c.written + 1
		for end > 1 && !keeps(end-1) {
			end--
		}
		end = max(end, c.trimmed)
		c.reports.Check(report.Next >= end, func() string {
			return fmt.Sprintf("%v reports that its log ends before %d, but has written or trimmed everything before %d", node, report.Next, end)
		})
	case *sharedlog.Contents:
		if report.First < c.trimmed {
			c.reports.Violatef("%v hands over %v, but the log is trimmed below %d", node, report, c.trimmed)
			return
		}
		for at := report.First; at <= c.written; at++ {
			isEntry := func(w sharedlog.Write) bool { return w.At == at && c.entryText(at, w.Entry) == c.said[at] }
			if keeps(at) && (at >= report.Next || !slices.ContainsFunc(report.Entries, isEntry)) {
				c.reports.Violatef("%v hands over %v without %s at %d", node, report, c.said[at], at)
				return
			}
		}
		c.reports.Hold()
	}
}
