package histories

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// The anomalies of a feed, in the order in which they are told. docs/reference/histories.md says what each is.
const (
	unexpectedRecord   = "unexpected record"
	inconsistentOffset = "inconsistent offsets"
	duplicateRecord    = "duplicate"
	abortedRead        = "aborted read (G1a)"
	precommittedRead   = "precommitted read"
	writeCircle        = "G0" // or G0-process, G0-realtime
	flowCircle         = "G1c"
	lostWrite          = "lost write"
	unseenRecord       = "unseen record"
	innerPollBack      = "internal nonmonotonic poll"
	innerPollSkip      = "internal poll skip"
	pollBack           = "nonmonotonic poll"
	pollSkip           = "poll skip"
	innerSendBack      = "internal nonmonotonic send"
	sendBack           = "nonmonotonic send"
	uncommittedOffset  = "uncommitted offset"
)

var feedAnomalies = []string{unexpectedRecord, inconsistentOffset, duplicateRecord, abortedRead, precommittedRead, writeCircle,
	writeCircle + "-process", writeCircle + "-realtime", flowCircle, flowCircle + "-process", flowCircle + "-realtime", lostWrite, unseenRecord, innerPollBack, innerPollSkip, pollBack, pollSkip, innerSendBack,
	sendBack, uncommittedOffset}

// feedLog is what is known of one log.
type feedLog struct {
	name     string
	records  []*feedRecord // that the file names
	again    []feedSpot    // where records are that are somewhere else, too
	order    []feedSpot    // all that is known to have been there, by offset
	top      int64         // up to where somebody has polled
	thorough int64         // up to where somebody has polled who began at the beginning
	final    *sim.Op       // the first final poll; nil: there is none
	reread   bool          // a final poll began at the beginning
}

type feedSpot struct {
	offset int64
	record *feedRecord
}

// feedRecord is what is known of one record. The same name in another log is another record.
type feedRecord struct {
	log    *feedLog
	name   string
	sent   bool    // by an operation that is under way, or ended well
	unsure bool    // or by one of unknown outcome
	twice  bool    // it was sent again after that, so nobody knows by whom it is there, nor how often
	by     *sim.Op // that sent it first, and did not fail if any did not; nil: nobody did
	reader *sim.Op // that polled it first; nil: nobody did
	kept   bool    // it certainly got into the log, so that somebody must see it
	offset int64   // the first one where it is
	index  int     // of that in the log's order
}

// noteOffset tells that a record is at an offset.
func (r *feedRecord) noteOffset(offset int64) {
	switch {
	case offset == unknownOffset || offset == r.offset:
		return
	case r.offset == unknownOffset:
		r.offset = offset
		return
	case offset < r.offset:
		r.offset, offset = offset, r.offset
	}
	r.log.again = append(r.log.again, feedSpot{offset, r})
}

// isAborted is whether nobody should see a record. Nobody has to, in any case.
func (r *feedRecord) isAborted() bool { return r.by == nil || r.by.Outcome == sim.Fail }

// indexFrom is the index of the first record from an offset on.
func (l *feedLog) indexFrom(offset int64) int {
	i, _ := slices.BinarySearchFunc(l.order, offset, func(s feedSpot, o int64) int { return cmp.Compare(s.offset, o) })
	return i
}

// feedJudge looks for anomalies in what a file tells as a whole: who polled what only says later who sent it, and where it is.
type feedJudge struct {
	*feed
	options *Options
	ops     []*sim.Op
	final   map[*sim.Op]bool
	found   map[string]*feedFinding
	unseen  feedUnseen
	// repeated counts records that are at one more offset, and may be.
	repeated int
	open     uint64 // what was sent from then on can be in no poll of which nobody knows what it got
	any      bool   // something is known of some log
	readers  map[sim.NodeID]*feedReader
	within   []feedWithin
}

// collectNotes say what is allowed, and worth knowing.
func (j *feedJudge) collectNotes() (notes []string) {
	if j.unseen.count > 0 {
		notes = append(notes, j.unseen.String())
	}
	if j.repeated > 0 {
		notes = append(notes, fmt.Sprintf("permitted duplicates: %d", j.repeated))
	}
	return notes
}

// feedUnseen is what nobody has polled, and nobody had to.
type feedUnseen struct {
	first *feedRecord
	count int
	taken bool // some of it may have been polled, by an operation of unknown outcome
}

func (u *feedUnseen) String() string {
	text := fmt.Sprintf("unseen: no consumer polled %s of %v", spotText(u.first.offset, u.first), u.first.log)
	if u.count > 1 {
		text += fmt.Sprintf(", nor %d others", u.count-1)
	}
	if u.taken {
		text += ", unless an operation of unknown outcome did"
	}
	return text + "; this is a violation if consumers read to the end (--read-to-end)"
}

// feedFinding is the first anomaly of its kind.
type feedFinding struct {
	text  string
	ops   []*sim.Op
	count int
}

func (j *feedJudge) reportAnomaly(anomaly string, why func() string, ops ...*sim.Op) {
	f := j.found[anomaly]
	if f == nil {
		f = &feedFinding{text: why()}
		for _, op := range ops {
			if op != nil && !slices.Contains(f.ops, op) {
				f.ops = append(f.ops, op)
			}
		}
		j.found[anomaly] = f
	}
	f.count++
}

func (j *feedJudge) checkHistory() checkers.Result {
	for _, op := range j.ops {
		if in, ok := op.Input.(*feedTxn); ok {
			for _, m := range in.mops {
				if r := m.record; r != nil && (r.by == nil || r.by.Outcome == sim.Fail) {
					r.by = op
				}
			}
		}
	}
	for _, op := range j.ops {
		j.checkPolledRecords(op)
	}
	for _, op := range j.ops {
		j.markKept(op)
	}
	for _, l := range j.logs {
		j.sortLog(l)
	}
	j.readers = make(map[sim.NodeID]*feedReader)
	for _, op := range j.ops {
		j.followProcess(op)
	}
	for _, l := range j.logs {
		j.checkLostRecords(l)
	}
	if !j.allowsUncommitted() {
		j.buildFlows()
	}
	j.checkListedOffsets()
	return j.buildResult()
}

// allowsUncommitted is whether pollers may see what is not committed yet, or never will be.
func (j *feedJudge) allowsUncommitted() bool { return j.options.Level == checkers.ReadUncommitted }

func (j *feedJudge) buildResult() checkers.Result {
	if len(j.found) == 0 {
		if !j.any {
			return checkers.Result{Detail: "nothing was checked: no record is known to be in a log"}
		}
		return checkers.Result{Verdict: checkers.Valid, Detail: strings.Join(j.collectNotes(), "\n")}
	}
	r := checkers.Result{Verdict: checkers.Invalid}
	var names, texts []string
	for _, name := range feedAnomalies {
		f := j.found[name]
		if f == nil {
			continue
		}
		if names == nil {
			r.Property, r.Shown = `always "no `+name+`"`, f.ops
		}
		names = append(names, name)
		text := f.text
		if len(j.found) > 1 {
			text = name + ": " + text
		}
		if f.count > 1 {
			text += fmt.Sprintf("; %d more like this", f.count-1)
		}
		texts = append(texts, text)
		for _, op := range f.ops {
			if !slices.Contains(r.Ops, op) {
				r.Ops = append(r.Ops, op)
			}
		}
	}
	slices.SortFunc(r.Ops, func(a, b *sim.Op) int { return cmp.Compare(a.Call, b.Call) })
	r.Anomaly, r.Detail = strings.Join(names, ", "), strings.Join(append(texts, j.collectNotes()...), "\n")
	return r
}

// checkPolledRecords goes through what an operation has polled. Pollers get nothing that they must not see, whatever becomes of their own
// transaction. Here is where it turns out that others of unknown outcome took effect.
func (j *feedJudge) checkPolledRecords(op *sim.Op) {
	d, ok := op.Output.(*feedDone)
	if !ok {
		return
	}
	for _, p := range d.polled {
		r := p.record
		text := func(why string) func() string {
			return func() string {
				return fmt.Sprintf("%v polls %s of %v in step %d, %s", op.Client, spotText(p.offset, r), r.log, op.Return, why)
			}
		}
		if r.reader == nil {
			r.reader = op
		}
		r.noteOffset(p.offset)
		j.any = true
		switch w := r.by; {
		case w == nil:
			j.reportAnomaly(unexpectedRecord, text("which no producer sent"), op)
		case w == op:
			if !j.allowsUncommitted() {
				j.reportAnomaly(precommittedRead, text("which it sends in the same operation, and has not committed yet"), op)
			}
		case op.Return < w.Call:
			j.reportAnomaly(unexpectedRecord, text(fmt.Sprintf("which %v sends only in step %d", w.Client, w.Call)), op, w)
		case w.Outcome == sim.Fail:
			if !j.allowsUncommitted() {
				j.reportAnomaly(abortedRead, text(fmt.Sprintf("which %v failed to send in step %d", w.Client, w.Return)), w, op)
			}
		case !r.twice:
			w.Input.(*feedTxn).seen = true
		}
	}
}

// markKept tells of what an operation has certainly sent. One of unknown outcome sent all, or nothing.
func (j *feedJudge) markKept(op *sim.Op) {
	in, ok := op.Input.(*feedTxn)
	if !ok {
		return
	}
	d, _ := op.Output.(*feedDone)
	if op.Outcome != sim.OK && op.Outcome != sim.Fail {
		until := op.Return
		if op.Outcome == sim.Pending {
			until = math.MaxUint64
		}
		if d == nil && slices.Contains(in.mops, feedMop{}) || d != nil && d.missed {
			j.open = max(j.open, until)
		}
	}
	if d == nil || op.Outcome == sim.Fail || op.Outcome != sim.OK && !in.seen {
		return
	}
	for i, m := range in.mops {
		if m.record != nil && (op.Outcome == sim.OK || d.offsets[i] != unknownOffset) {
			j.any = true
			m.record.kept = true
			m.record.noteOffset(d.offsets[i])
		}
	}
}

// sortLog puts a log in order.
func (j *feedJudge) sortLog(l *feedLog) {
	l.order = make([]feedSpot, 0, len(l.records)+len(l.again))
	for _, r := range l.records {
		if r.offset == unknownOffset {
			continue
		}
		l.order = append(l.order, feedSpot{r.offset, r})
		if r.reader != nil {
			l.top = max(l.top, r.offset)
		}
	}
	l.order = append(l.order, l.again...)
	slices.SortStableFunc(l.order, func(a, b feedSpot) int { return cmp.Compare(a.offset, b.offset) })
	l.order = slices.Compact(l.order)
	for i, s := range l.order {
		switch {
		case s.offset == s.record.offset:
			s.record.index = i
		case j.options.AtLeastOnce || s.record.twice:
			j.repeated++
		default:
			j.reportAnomaly(duplicateRecord, func() string {
				return fmt.Sprintf("%s is at %d and at %d of %v", quote(s.record.name), s.record.offset, s.offset, l)
			}, s.record.by, s.record.reader)
		}
		if i > 0 && l.order[i-1].offset == s.offset {
			was := l.order[i-1].record
			j.reportAnomaly(inconsistentOffset, func() string {
				return fmt.Sprintf("both %s and %s are at %d of %v", quote(was.name), quote(s.record.name), s.offset, l)
			}, was.by, was.reader, s.record.by, s.record.reader)
		}
	}
}

// feedReader is a process: where it is in which logs.
type feedReader struct {
	mode  string                   // subscribe or assign, whichever it did last
	logs  []*feedLog               // that it named then
	at    map[*feedLog]feedPlacing // what it polled last
	whole map[*feedLog]bool        // logs that it has read from their beginnings
	sent  map[*feedLog]*feedRecord // what it sent last
}

// feedPlacing is a place in a log: at an offset, and the index of what is known there, or before it.
type feedPlacing struct {
	offset int64
	index  int
	by     *sim.Op // that got there; nil: somebody asked for it
}

// feedWithin is where an operation is in a log that it polls.
type feedWithin struct {
	log    *feedLog
	place  feedPlacing
	known  bool
	poll   int32 // that got there; -1: an operation before
	exempt bool  // this log was assigned anew meanwhile
}

// followProcess goes on with a process, whose operations come one after the other.
func (j *feedJudge) followProcess(op *sim.Op) {
	p := j.readers[op.Client]
	if p == nil {
		p = &feedReader{at: make(map[*feedLog]feedPlacing), whole: make(map[*feedLog]bool), sent: make(map[*feedLog]*feedRecord)}
		j.readers[op.Client] = p
	}
	switch in := op.Input.(type) {
	case *feedPlace:
		if op.Outcome != sim.Fail {
			if j.mayHaveMoved(p) {
				clear(p.at)
			}
			p.move(in, op.Outcome == sim.OK)
		}
	case *feedTxn:
		if d, ok := op.Output.(*feedDone); ok {
			j.checkPollOrder(p, op, d)
			j.findRepeats(op, d)
			j.noteFinalPoll(p, op, d)
			j.checkSendOrder(p, op, d)
		}
	}
}

// mayHaveMoved is whether a group may have moved a process since its last operation.
func (j *feedJudge) mayHaveMoved(p *feedReader) bool {
	return p.mode == "subscribe" || p.mode == "" && j.subscribed
}

// move is what subscribe and assign do: whatever stays assigned stays where it was. As in Jepsen, what is sent to other logs
// from then on may be by another producer.
func (p *feedReader) move(to *feedPlace, certain bool) {
	gone := func(l *feedLog) bool { return to.beginning || !slices.Contains(to.logs, l) }
	maps.DeleteFunc(p.at, func(l *feedLog, _ feedPlacing) bool { return gone(l) })
	maps.DeleteFunc(p.whole, func(l *feedLog, _ bool) bool { return gone(l) })
	maps.DeleteFunc(p.sent, func(l *feedLog, _ *feedRecord) bool { return !slices.Contains(to.logs, l) })
	p.mode, p.logs = to.f, to.logs
	for _, l := range to.logs {
		if to.beginning && certain {
			p.whole[l] = true
		}
	}
}

// checkPollOrder checks that what an operation polls goes on where its process was, without gaps. Groups move what is assigned to
// their members whenever anybody comes or goes, so subscribers may begin each operation anywhere.
//
// Who fails goes back to where it was, and begins there again.
func (j *feedJudge) checkPollOrder(p *feedReader, op *sim.Op, d *feedDone) {
	free := j.mayHaveMoved(p)
	j.within = j.within[:0]
	for _, o := range d.txn.from {
		j.within = append(j.within, feedWithin{log: o.log, place: feedPlacing{max(o.offset, 0) - 1, o.log.indexFrom(o.offset) - 1, nil}, known: true, poll: -1})
	}
	var w *feedWithin
	for _, polled := range d.polled {
		r := polled.record
		if r.isAborted() {
			continue
		}
		if w == nil || w.log != r.log {
			w = j.enterLog(p, r.log, d, free)
		}
		here, ok := r.polledPlace(polled.offset, op)
		if ok && w.known && !w.exempt {
			j.checkSuccessor(op, w, here, r)
		}
		if ok && !w.known && !free && here.index == 0 {
			p.whole[r.log] = true
		}
		w.place, w.known, w.poll = here, ok, polled.poll
	}
	switch {
	case op.Outcome == sim.Fail:
	case op.Outcome != sim.OK:
		if d.missed || len(d.polled) > 0 {
			clear(p.at) // it may have gone on, or back
			clear(p.whole)
		}
	default:
		for _, w := range j.within {
			if !w.known || w.exempt {
				delete(p.at, w.log)
				continue
			}
			p.at[w.log] = w.place
			if p.whole[w.log] && !free {
				w.log.thorough = max(w.log.thorough, w.place.offset)
			}
		}
	}
}

// enterLog is where an operation is in a log.
func (j *feedJudge) enterLog(p *feedReader, l *feedLog, d *feedDone, free bool) *feedWithin {
	i := slices.IndexFunc(j.within, func(w feedWithin) bool { return w.log == l })
	if i < 0 {
		i = len(j.within)
		w := feedWithin{log: l, poll: -1, exempt: slices.Contains(d.rebalanced, l)}
		if !free {
			w.place, w.known = p.at[l]
		}
		j.within = append(j.within, w)
	}
	return &j.within[i]
}

// polledPlace is where an operation has polled a record.
func (r *feedRecord) polledPlace(offset int64, by *sim.Op) (feedPlacing, bool) {
	if offset == r.offset || offset == unknownOffset {
		return feedPlacing{r.offset, r.index, by}, r.offset != unknownOffset
	}
	return feedPlacing{offset, r.log.indexFrom(offset), by}, true
}

// checkSuccessor checks that one record follows another.
func (j *feedJudge) checkSuccessor(op *sim.Op, w *feedWithin, to feedPlacing, r *feedRecord) {
	back, skip := innerPollBack, innerPollSkip
	if w.poll < 0 {
		back, skip = pollBack, pollSkip
	}
	from := w.place
	text := func(next string) func() string {
		return func() string {
			was := fmt.Sprintf("after %d", from.offset)
			if from.by == nil {
				was = fmt.Sprintf("starting at offset %d", from.offset+1)
			}
			return fmt.Sprintf("%v polls %s of %v in step %d, %s%s", op.Client, spotText(to.offset, r), w.log, op.Return, was, next)
		}
	}
	if to.offset <= from.offset {
		j.reportAnomaly(back, text(""), from.by, op)
		return
	}
	for _, s := range w.log.order[from.index+1 : to.index] {
		if s.offset > from.offset && s.offset < to.offset && !s.record.isAborted() {
			j.reportAnomaly(skip, text(", and so skips "+spotText(s.offset, s.record)), from.by, s.record.by, op)
			return
		}
	}
}

// checkSendOrder checks that what a process sends is in the order in which it sent it.
func (j *feedJudge) checkSendOrder(p *feedReader, op *sim.Op, d *feedDone) {
	if op.Outcome == sim.Fail || op.Outcome != sim.OK && !d.txn.seen {
		return
	}
	for _, m := range d.txn.mops {
		r := m.record
		if r == nil || r.offset == unknownOffset || r.twice {
			continue
		}
		if was := p.sent[r.log]; was != nil && r.offset <= was.offset {
			anomaly := sendBack
			if was.by == op {
				anomaly = innerSendBack
			}
			j.reportAnomaly(anomaly, func() string {
				return fmt.Sprintf("%v sends %s to %v, and then %s", op.Client, spotText(was.offset, was), r.log, spotText(r.offset, r))
			}, was.by, op)
		}
		p.sent[r.log] = r
	}
	if op.Outcome != sim.OK {
		clear(p.sent) // it may take effect later than what comes after it
	}
}

// checkLostRecords looks for what nobody has polled. A record before one that was polled is lost, unless a poll of which nobody
// knows what it got may have had it. One behind all that were polled is only lost if readers came to the end.
func (j *feedJudge) checkLostRecords(l *feedLog) {
	for _, r := range l.records {
		if !r.kept || r.reader != nil {
			continue
		}
		text := func(why string) func() string {
			return func() string {
				return fmt.Sprintf("%v sent %s to %v in step %d, and no consumer polled it%s", r.by.Client, spotText(r.offset, r), l, r.by.Return, why)
			}
		}
		below := r.offset != unknownOffset && r.offset < l.top
		switch {
		case below && (j.options.ReadToEnd || r.offset < l.thorough || r.by.Call >= j.open):
			j.reportAnomaly(lostWrite, text(fmt.Sprintf(", though a consumer reached offset %d", l.top)), r.by)
			continue
		case j.options.ReadToEnd:
			j.reportAnomaly(unseenRecord, text(""), r.by)
			continue
		case l.final != nil && r.by.Return < l.final.Call && (l.reread || r.by.Call >= j.open):
			j.reportAnomaly(unseenRecord, text(fmt.Sprintf(", though the final polls began only in step %d", l.final.Call)), r.by, l.final)
			continue
		case below:
			j.unseen.taken = true
		}
		if j.unseen.count++; j.unseen.first == nil {
			j.unseen.first = r
		}
	}
}

// checkListedOffsets checks that no group is said to be further than somebody has committed, or who begins there leaves out what
// nobody has processed. The offset may be that of the last record or of the next one, and an old one does no harm.
func (j *feedJudge) checkListedOffsets() {
	type commit struct {
		call    uint64
		highest int64 // of all up to this one
	}
	commits := make(map[*feedLog][]commit)
	for _, op := range j.ops {
		if in, ok := op.Input.(*feedCommit); ok && in.f == "commit_offsets" && op.Outcome != sim.Fail {
			for _, o := range in.offsets {
				c := commit{op.Call, o.offset}
				if all := commits[o.log]; len(all) > 0 {
					c.highest = max(c.highest, all[len(all)-1].highest)
				}
				commits[o.log] = append(commits[o.log], c)
			}
		}
	}
	for _, op := range j.ops {
		listed, ok := op.Output.(*feedCommit)
		if !ok {
			continue
		}
		for _, o := range listed.offsets {
			j.any = true
			all := commits[o.log]
			i, _ := slices.BinarySearchFunc(all, op.Return, func(c commit, end uint64) int { return cmp.Compare(c.call, end) })
			highest := int64(-1)
			if i > 0 {
				highest = all[i-1].highest
			}
			if o.offset > highest+1 {
				j.reportAnomaly(uncommittedOffset, func() string {
					return fmt.Sprintf("%v is told in step %d that %d of %v is committed; the highest committed offset is %d",
						op.Client, op.Return, o.offset, o.log, highest)
				}, op)
			}
		}
	}
}
