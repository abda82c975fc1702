package topic

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// Options say what the system guarantees.
type Options struct {
	Uncommitted bool // consumers may see records that are not committed, or never will be
	Isolated    bool // the sends of transactions do not interleave
	Realtime    bool // with Isolated: offsets follow real time
	ReadToEnd   bool // consumers reached the end of every log
	Partial     bool // consumers may have left out any part of a log
	AtLeastOnce bool // a record may be at several offsets
}

// Report is the outcome of Check. Its fields mean what those of checkers.Result do.
type Report struct {
	Checked                   bool // the history says something about some log
	Property, Anomaly, Detail string
	Ops, Shown                []*sim.Op
}

// Check looks for anomalies in a history, which it does not modify. Inputs other than *Txn, *Assign and *Commit are ignored.
// It takes several passes, because the sender and the offset of a polled record may only appear later in the history.
func Check(history []*sim.Op, o Options) Report {
	c := &checker{Options: o, named: map[string]*log{}, found: map[string]*finding{}, consumers: map[sim.NodeID]*consumer{}}
	for _, op := range history {
		c.addOperation(op)
	}
	for _, pass := range []func(*operation){c.checkPolledRecords, c.markKept} {
		for _, op := range c.ops {
			pass(op)
		}
	}
	for _, l := range c.logs {
		c.placeRecords(l)
	}
	for _, op := range c.ops {
		c.followClient(op)
	}
	for _, l := range c.logs {
		if !o.Partial {
			c.checkLostRecords(l)
		}
	}
	if !o.Uncommitted {
		c.checkCycles()
	}
	c.checkListedOffsets()
	return c.buildReport()
}

type checker struct {
	Options
	ops        []*operation
	logs       []*log // in order of first mention
	named      map[string]*log
	consumers  map[sim.NodeID]*consumer
	commits    map[string][]commit // by log, without those that failed
	cursors    []cursor            // of the current operation
	subscribed bool                // some client subscribes
	open       uint64              // a record sent from this step on is in no poll with an unknown result

	found    map[string]*finding
	checked  bool
	repeated int       // permitted duplicates
	unseen   []*record // that nobody polled, and nobody had to
	taken    bool      // a poll with an unknown result may have returned some of those
}

// operation is a sim.Op with its records resolved.
type operation struct {
	*sim.Op
	txn    *Txn      // nil for other inputs
	done   *Done     // nil if nothing is known
	sent   []*record // by step; nil for a poll
	polled []*record // parallel to done.Polled
	seen   bool      // another operation polled one of its records, so it took effect
	visit
}

type log struct {
	logName
	Partition[*record]
	records  []*record // in order of first mention
	byValue  map[string]*record
	entries  []entry    // every offset at which a record was observed
	top      int64      // the highest polled offset
	thorough int64      // the same, of consumers that began at the beginning
	oldest   int64      // the highest reported compaction
	final    *operation // the first final poll, if any
	reread   bool       // a final poll began at the beginning
}

type entry struct {
	offset int64
	record *record
}

type record struct {
	log      *log
	value    string
	index    int        // in log.records
	offset   int64      // its lowest
	by       *operation // the first sender, preferring one that did not fail; nil if none
	reader   *operation // the first to poll it; nil if none
	twice    bool       // sent again after an indeterminate attempt, so its sender and its number of copies are unknown
	kept     bool       // certainly in the log, so somebody must see it
	previous *record    // the closest earlier record that is kept and has one sender
}

func (r *record) String() string { return formatEntry(r.offset, r.value) }

// isAborted reports whether no consumer should see the record.
func (r *record) isAborted() bool { return r.by == nil || r.by.Outcome == sim.Fail }

func (r *record) noteOffset(offset int64) {
	if offset == NoOffset || offset == r.offset {
		return
	}
	r.log.entries = append(r.log.entries, entry{offset, r})
	if r.offset == NoOffset || offset < r.offset {
		r.offset = offset
	}
}

func (c *checker) log(name string) *log {
	if c.named[name] == nil {
		c.named[name] = &log{logName: logName(name), byValue: map[string]*record{}, top: NoOffset, thorough: NoOffset}
		c.logs = append(c.logs, c.named[name])
	}
	return c.named[name]
}

func (l *log) record(value string) *record {
	r := l.byValue[value]
	if r == nil {
		r = &record{log: l, value: value, index: len(l.records), offset: NoOffset}
		l.byValue[value], l.records = r, append(l.records, r)
	}
	return r
}

func (c *checker) addOperation(source *sim.Op) {
	op := &operation{Op: source}
	c.ops = append(c.ops, op)
	if a, ok := op.Input.(*Assign); ok && a.Subscribe {
		c.subscribed = true
	}
	if op.txn, _ = op.Input.(*Txn); op.txn == nil {
		return
	}
	op.sent = make([]*record, len(op.txn.Steps))
	for i, s := range op.txn.Steps {
		if s.Poll {
			continue
		}
		r := c.log(s.Log).record(s.Value)
		if op.sent[i], r.twice = r, !r.isAborted(); !r.twice {
			r.by = op
		}
	}
	if op.done, _ = op.Output.(*Done); op.done != nil {
		for _, p := range op.done.Compacted {
			c.log(p.Log).oldest = max(c.log(p.Log).oldest, p.Offset)
		}
		op.polled = collect.Map(op.done.Polled, func(p Polled) *record { return c.log(p.Log).record(p.Value) })
	}
}

func (op *operation) hasPoll() bool { return slices.Contains(op.sent, nil) }

// describePoll begins a sentence about a record that the operation polled.
func (op *operation) describePoll(offset int64, r *record) string {
	return fmt.Sprintf("%v polls %s of %v in step %d", op.Client, formatEntry(offset, r.value), r.log, op.Return)
}

// checkPolledRecords checks that an operation polled only what it may see, whatever its own outcome. This also reveals which
// indeterminate operations took effect.
func (c *checker) checkPolledRecords(op *operation) {
	for i, r := range op.polled {
		offset := op.done.Polled[i].Offset
		text := func(why string) func() string {
			return func() string { return op.describePoll(offset, r) + ", " + why }
		}
		r.reader, c.checked = cmp.Or(r.reader, op), true
		r.noteOffset(offset)
		switch w := r.by; {
		case w == nil:
			c.report(UnexpectedRecord, text("which no producer sent"), op)
		case w == op:
			if !c.Uncommitted {
				c.report(PrecommittedRead, text("which it sends in the same operation, and has not committed yet"), op)
			}
		case op.Return < w.Call:
			c.report(UnexpectedRecord, text(fmt.Sprintf("which %v sends only in step %d", w.Client, w.Call)), op, w)
		case w.Outcome == sim.Fail:
			if !c.Uncommitted {
				c.report(AbortedRead, text(fmt.Sprintf("which %v failed to send in step %d", w.Client, w.Return)), w, op)
			}
		case !r.twice:
			w.seen = true
		}
	}
}

// tookEffect reports whether an operation certainly sent its records. An indeterminate one sent all or none.
func (op *operation) tookEffect() bool {
	return op.done != nil && (op.Outcome == sim.OK || op.Outcome != sim.Fail && op.seen)
}

func (c *checker) markKept(op *operation) {
	switch missed := op.done == nil && op.hasPoll() || op.done != nil && op.done.Missed; {
	case missed && op.Outcome == sim.Pending:
		c.open = math.MaxUint64
	case missed && op.Outcome == sim.Info:
		c.open = max(c.open, op.Return)
	}
	for i, r := range op.sent {
		if r != nil && op.tookEffect() && (op.Outcome == sim.OK || op.done.Offsets[i] != NoOffset) {
			c.checked, r.kept = true, true
			r.noteOffset(op.done.Offsets[i])
		}
	}
}

// placeRecords fills a log's partition, in order of offsets.
func (c *checker) placeRecords(l *log) {
	slices.SortFunc(l.entries, func(a, b entry) int { return cmp.Or(cmp.Compare(a.offset, b.offset), a.record.index-b.record.index) })
	l.entries = slices.Compact(l.entries)
	var previous *record
	for _, e := range l.entries {
		r := e.record
		slot, placement := l.Place(uint64(e.offset), r)
		if was := slot.Record(); placement == Conflict {
			c.report(InconsistentOffsets, func() string {
				return fmt.Sprintf("both %s and %s are at %d of %v", Quote(was.value), Quote(r.value), e.offset, l)
			}, was.by, was.reader, r.by, r.reader)
		} else if r.isAborted() {
			slot.MarkRemoved()
		}
		switch {
		case e.offset == r.offset:
			if r.previous = previous; r.reader != nil {
				l.top = e.offset
			}
		case c.AtLeastOnce || r.twice:
			c.repeated++
		default:
			c.report(Duplicate, func() string {
				return fmt.Sprintf("%s is at %d and at %d of %v", Quote(r.value), r.offset, e.offset, l)
			}, r.by, r.reader)
		}
		if r.kept && !r.twice {
			previous = r
		}
	}
}

// checkLostRecords looks for records that nobody polled. One below a polled offset is lost, unless a poll with an unknown result
// may have returned it. One above all polled offsets is missing only if consumers reached the end.
func (c *checker) checkLostRecords(l *log) {
	for _, r := range l.records {
		if !r.kept || r.reader != nil || l.oldest > max(r.offset, 0) {
			continue
		}
		text := func(why string) func() string {
			return func() string {
				return fmt.Sprintf("%v sent %v to %v in step %d, and no consumer polled it%s", r.by.Client, r, l, r.by.Return, why)
			}
		}
		switch below := r.offset != NoOffset && r.offset < l.top; {
		case below && (c.ReadToEnd || r.offset < l.thorough || r.by.Call >= c.open):
			c.report(LostWrite, text(fmt.Sprintf(", though a consumer reached offset %d", l.top)), r.by)
		case c.ReadToEnd:
			c.report(UnseenRecord, text(""), r.by)
		case l.final != nil && r.by.Return < l.final.Call && (l.reread || r.by.Call >= c.open):
			c.report(UnseenRecord, text(fmt.Sprintf(", though the final polls began only in step %d", l.final.Call)), r.by, l.final)
		default:
			c.unseen, c.taken = append(c.unseen, r), c.taken || below
		}
	}
}

type commit struct {
	*operation
	offset  int64
	highest int64 // of all up to this one
}

// checkListedOffsets checks that no listed offset is beyond what was committed, or a consumer that resumed there would skip
// records. The offset may be that of the last record or of the next one, and a stale one does no harm.
func (c *checker) checkListedOffsets() {
	commits := make(map[string][]commit)
	highestBefore := func(log string, step uint64) int64 {
		i, _ := slices.BinarySearchFunc(commits[log], step, func(c commit, step uint64) int { return cmp.Compare(c.Call, step) })
		if i == 0 {
			return NoOffset
		}
		return commits[log][i-1].highest
	}
	for _, op := range c.ops {
		if in, ok := op.Input.(*Commit); ok && !in.List && op.Outcome != sim.Fail {
			for _, o := range in.Offsets {
				commits[o.Log] = append(commits[o.Log], commit{op, o.Offset, max(o.Offset, highestBefore(o.Log, math.MaxUint64))})
			}
		}
	}
	c.commits = commits
	for _, op := range c.ops {
		c.checkFreshOffsets(op)
		if listed, ok := op.Output.(*Commit); ok {
			for _, o := range listed.Offsets {
				c.checked = true
				if highest := highestBefore(o.Log, op.Return); o.Offset > highest+1 {
					c.report(UncommittedOffset, func() string {
						return fmt.Sprintf("%v is told in step %d that %d of %v is committed; the highest committed offset is %d",
							op.Client, op.Return, o.Offset, logName(o.Log), highest)
					}, op)
				}
			}
		}
	}
}

// finding is the first anomaly of its kind.
type finding struct {
	text  string
	ops   []*sim.Op
	count int
}

func (c *checker) report(anomaly string, why func() string, ops ...*operation) {
	f := c.found[anomaly]
	if f == nil {
		f = &finding{text: why()}
		for _, op := range ops {
			if op != nil && !slices.Contains(f.ops, op.Op) {
				f.ops = append(f.ops, op.Op)
			}
		}
		c.found[anomaly] = f
	}
	f.count++
}

var reportOrder = []string{
	UnexpectedRecord, InconsistentOffsets, Duplicate, AbortedRead, PrecommittedRead,
	WriteCycle, WriteCycle + "-process", WriteCycle + "-realtime", FlowCycle, FlowCycle + "-process", FlowCycle + "-realtime",
	LostWrite, UnseenRecord, StaleRead, InternalPollBack, InternalPollSkip, PollBack, PollSkip, InternalSendBack, SendBack,
	UncommittedOffset, LostCommit,
}

func (c *checker) buildReport() Report {
	if !c.checked && len(c.found) == 0 {
		return Report{Detail: "nothing was checked: no record is known to be in a log"}
	}
	r := Report{Checked: true}
	var names, lines []string
	for _, name := range reportOrder {
		f := c.found[name]
		if f == nil {
			continue
		}
		if names == nil {
			r.Property, r.Shown = `always "no `+name+`"`, f.ops
		}
		text := f.text
		if len(c.found) > 1 {
			text = name + ": " + text
		}
		if f.count > 1 {
			text += fmt.Sprintf("; %d more like this", f.count-1)
		}
		names, lines, r.Ops = append(names, name), append(lines, text), append(r.Ops, f.ops...)
	}
	if len(c.unseen) > 0 {
		text := fmt.Sprintf("unseen: no consumer polled %v of %v", c.unseen[0], c.unseen[0].log)
		if len(c.unseen) > 1 {
			text += fmt.Sprintf(", nor %d others", len(c.unseen)-1)
		}
		if c.taken {
			text += ", unless an operation of unknown outcome did"
		}
		lines = append(lines, text+"; this is a violation if consumers read to the end (--read-to-end)")
	}
	if c.repeated > 0 {
		lines = append(lines, fmt.Sprintf("permitted duplicates: %d", c.repeated))
	}
	slices.SortFunc(r.Ops, func(a, b *sim.Op) int { return cmp.Or(cmp.Compare(a.Call, b.Call), cmp.Compare(a.ID, b.ID)) })
	r.Ops, r.Anomaly, r.Detail = slices.Compact(r.Ops), strings.Join(names, ", "), strings.Join(lines, "\n")
	return r
}
