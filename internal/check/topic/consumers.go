package topic

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// consumer is the state of one client between its operations.
type consumer struct {
	assigned *Assign // its latest; nil if none
	at       map[*log]cursor
	whole    map[*log]bool    // logs that it has read from their beginnings
	sent     map[*log]*record // its latest send
}

// cursor is a consumer's position in a log.
type cursor struct {
	log    *log
	last   int64      // the next record must be the first one above this offset
	by     *operation // that polled last; nil if the position was requested
	known  bool
	inner  bool // the current operation has polled this log
	exempt bool // the log was rebalanced during the current operation
}

// followClient checks an operation against the earlier ones of its client.
func (c *checker) followClient(op *operation) {
	p := c.consumers[op.Client]
	if p == nil {
		p = &consumer{at: map[*log]cursor{}, whole: map[*log]bool{}, sent: map[*log]*record{}}
		c.consumers[op.Client] = p
	}
	if to, ok := op.Input.(*Assign); ok && op.Outcome != sim.Fail {
		c.assign(p, to, op.Outcome == sim.OK)
	} else if op.done != nil {
		c.checkPollOrder(p, op)
		c.checkRepeats(op)
		c.checkFreshPoll(op)
		c.noteFinalPoll(p, op)
		c.checkSendOrder(p, op)
	}
}

// mayHaveMoved reports whether a group may have moved a consumer since its last operation.
func (c *checker) mayHaveMoved(p *consumer) bool {
	return p.assigned == nil && c.subscribed || p.assigned != nil && p.assigned.Subscribe
}

// assign keeps the positions in logs that stay assigned. As in Jepsen, later sends to other logs may be by another producer.
func (c *checker) assign(p *consumer, to *Assign, certain bool) {
	dropped := func(l *log) bool { return !slices.Contains(to.Logs, string(l.logName)) }
	maps.DeleteFunc(p.at, func(l *log, _ cursor) bool { return c.mayHaveMoved(p) || to.Beginning || dropped(l) }) //seedbed:ok map-order each entry is judged on its own
	maps.DeleteFunc(p.whole, func(l *log, _ bool) bool { return to.Beginning || dropped(l) })                     //seedbed:ok map-order each entry is judged on its own
	maps.DeleteFunc(p.sent, func(l *log, _ *record) bool { return dropped(l) })                                   //seedbed:ok map-order each entry is judged on its own
	p.assigned = to
	for _, name := range to.Logs {
		if to.Beginning && certain {
			p.whole[c.log(name)] = true
		}
	}
}

// checkPollOrder checks that an operation's polls continue at its consumer's position, without gaps. Groups rebalance at any
// time, so a subscriber may begin each operation anywhere. After a failure, the consumer returns to where it was.
func (c *checker) checkPollOrder(p *consumer, op *operation) {
	free := c.mayHaveMoved(p)
	c.cursors = c.cursors[:0]
	for _, o := range op.txn.From {
		c.cursors = append(c.cursors, cursor{log: c.log(o.Log), last: max(o.Offset, 0) - 1, known: true})
	}
	for i, r := range op.polled {
		if r.isAborted() {
			continue
		}
		w, offset := c.findCursor(p, op, r.log), op.done.Polled[i].Offset
		if offset == NoOffset {
			offset = r.offset
		}
		switch {
		case offset == NoOffset:
		case w.known && !w.exempt:
			c.checkSuccessor(op, *w, offset, r)
		case !w.known && !free && offset == r.log.entries[0].offset:
			p.whole[r.log] = true
		}
		w.last, w.by, w.known, w.inner = offset, op, offset != NoOffset, true
	}
	switch {
	case op.Outcome == sim.OK:
		for _, w := range c.cursors {
			w.known = w.known && !w.exempt
			if p.at[w.log] = w; w.known && p.whole[w.log] && !free {
				w.log.thorough = max(w.log.thorough, w.last)
			}
		}
	case op.Outcome != sim.Fail && (op.done.Missed || len(op.polled) > 0):
		clear(p.at) // it may have advanced, or gone back
		clear(p.whole)
	}
}

// findCursor returns the current operation's position in a log.
func (c *checker) findCursor(p *consumer, op *operation, l *log) *cursor {
	i := slices.IndexFunc(c.cursors, func(w cursor) bool { return w.log == l })
	if i < 0 {
		w := p.at[l]
		w.log, w.known, w.inner = l, w.known && !c.mayHaveMoved(p), false
		w.exempt = slices.Contains(op.done.Rebalanced, string(l.logName))
		i, c.cursors = len(c.cursors), append(c.cursors, w)
	}
	return &c.cursors[i]
}

func (c *checker) checkSuccessor(op *operation, from cursor, offset int64, r *record) {
	back, skip := PollBack, PollSkip
	if from.inner {
		back, skip = InternalPollBack, InternalPollSkip
	}
	text := func() string {
		if from.by == nil {
			return fmt.Sprintf("%s, starting at offset %d", op.describePoll(offset, r), from.last+1)
		}
		return fmt.Sprintf("%s, after %d", op.describePoll(offset, r), from.last)
	}
	if offset <= from.last {
		c.report(back, text, from.by, op)
	} else if s, ok := r.log.FirstVisible(uint64(max(from.last+1, op.done.oldest(r.log))), uint64(offset)); ok {
		c.report(skip, func() string {
			return text() + ", and so skips " + formatEntry(int64(s.Offset()), s.Record().value)
		}, from.by, s.Record().by, op)
	}
}

// checkRepeats looks for a record that one operation polls twice, where offsets cannot show it: the record has none, or its
// sender failed.
func (c *checker) checkRepeats(op *operation) {
	seen := make(map[entry]bool)
	for i, r := range op.polled {
		e := entry{op.done.Polled[i].Offset, r}
		mayRepeat := e.offset == NoOffset && (c.AtLeastOnce || r.twice) || slices.Contains(op.done.Rebalanced, string(r.log.logName))
		if mayRepeat || r.offset != NoOffset && !r.isAborted() {
			continue
		}
		if seen[e] {
			c.report(InternalPollBack, func() string {
				return fmt.Sprintf("%v polls %s of %v twice in step %d", op.Client, formatEntry(e.offset, r.value), r.log, op.Return)
			}, op)
		}
		seen[e] = true
	}
}

// noteFinalPoll marks the logs that a final poll covers: those it asks for, else those of its consumer, else all.
func (c *checker) noteFinalPoll(p *consumer, op *operation) {
	if !op.txn.Final || op.Outcome != sim.OK || op.done.Missed || !op.hasPoll() {
		return
	}
	covered := c.logs
	if len(op.txn.From) > 0 {
		covered = collect.Map(op.txn.From, func(o Position) *log { return c.log(o.Log) })
	} else if p.assigned != nil {
		covered = collect.Map(p.assigned.Logs, c.log)
	}
	for _, l := range covered {
		l.final, l.reread = cmp.Or(l.final, op), l.reread || p.whole[l]
	}
}

// checkSendOrder checks that the offsets of a client's sends increase.
func (c *checker) checkSendOrder(p *consumer, op *operation) {
	if !op.tookEffect() {
		return
	}
	for _, r := range op.sent {
		if r == nil || r.offset == NoOffset || r.twice {
			continue
		}
		if was := p.sent[r.log]; was != nil && r.offset <= was.offset {
			anomaly := SendBack
			if was.by == op {
				anomaly = InternalSendBack
			}
			c.report(anomaly, func() string { return fmt.Sprintf("%v sends %v to %v, and then %v", op.Client, was, r.log, r) }, was.by, op)
		}
		p.sent[r.log] = r
	}
	if op.Outcome != sim.OK {
		clear(p.sent) // it may take effect after the client's later sends
	}
}
