package report

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"

	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// What a node said and does not keep to is the mistake, more often than what violates a property in the end: records that it had,
// and lost when it crashed, and a promise that it gave to one, and then to another.

// logs follow what nodes say of their logs, by the words of the trace.
type logs struct {
	ops  []logOp
	kept map[logName]*keptLog
	anew map[sim.NodeID]bool // who began anew, and has not told all that it found
	lost []*loss
}

type logOp struct {
	*regexp.Regexp
	trace.LogOp
}

type logName struct {
	node sim.NodeID
	log  string
}

// keptLog is what a node says it has.
type keptLog struct {
	records map[uint64]*telling // by index
	trimmed uint64              // all below is gone, as it should be
	before  map[uint64]*telling // what it said before it began anew; nil once that is compared
	handler uint64              // in which it began anew
	boot    *telling
}

// loss is what a node said it has, and has not when it starts again.
type loss struct {
	at     *telling // the first that it says then
	record *telling // the first that is lost
	more   int
}

func newLogs(w *trace.Words) *logs {
	l := &logs{kept: map[logName]*keptLog{}, anew: map[sim.NodeID]bool{}}
	if w == nil {
		return l
	}
	for _, op := range w.Logs {
		if r, err := regexp.Compile(op.Match); err == nil {
			l.ops = append(l.ops, logOp{r, op})
		}
	}
	return l
}

// applyFact takes in a fact.
func (l *logs) applyFact(t *telling) {
	for i := range l.ops {
		op := &l.ops[i]
		m := op.FindStringSubmatchIndex(t.Text)
		if m == nil {
			continue
		}
		expand := func(template string) string { return string(op.ExpandString(nil, template, t.Text, m)) }
		if op.Do == "forget" {
			l.resetLogs(t, expand(op.Log))
			continue
		}
		index, err := strconv.ParseUint(expand(op.Index), 10, 64)
		if err != nil {
			continue
		}
		k := l.logNamed(logName{t.Node, expand(op.Log)})
		switch op.Do {
		case "append":
			last, err := strconv.ParseUint(expand(op.To), 10, 64)
			if err != nil || last < index || last > index+mostRecords {
				last = index
			}
			maps.DeleteFunc(k.records, func(i uint64, _ *telling) bool { return i >= index })
			for ; index <= last; index++ {
				k.records[index] = t
			}
			if len(k.records) > 2*mostRecords {
				maps.DeleteFunc(k.records, func(i uint64, _ *telling) bool { return i+mostRecords < last })
			}
		case "commit":
			if k.records[index] == nil && index > k.trimmed {
				k.records[index] = t
			}
		case "truncate":
			maps.DeleteFunc(k.records, func(i uint64, _ *telling) bool { return i > index })
		case "trim":
			k.trimmed = max(k.trimmed, index)
		}
	}
}

// mostRecords is how many of a log are remembered: what is lost is at its end.
const mostRecords = 1000

func (l *logs) logNamed(name logName) *keptLog {
	k := l.kept[name]
	if k == nil {
		k = &keptLog{records: map[uint64]*telling{}}
		l.kept[name] = k
	}
	return k
}

// resetLogs begins logs anew: the one of this name, or all of the node, if it has none.
func (l *logs) resetLogs(t *telling, log string) {
	l.anew[t.Node] = true
	for name, k := range l.kept {
		if name.node == t.Node && (log == "" || name.log == log) {
			k.before, k.records, k.handler, k.boot = k.records, map[uint64]*telling{}, t.Cause, t
		}
	}
}

// findLostRecords looks for what a node has lost, once it has said all that it found: when it is at something else.
func (l *logs) findLostRecords(step *trace.Step) {
	if !l.anew[step.Node] {
		return
	}
	delete(l.anew, step.Node)
	for _, name := range slices.SortedFunc(maps.Keys(l.kept), func(a, b logName) int { return cmp.Or(cmp.Compare(a.node, b.node), cmp.Compare(a.log, b.log)) }) {
		k := l.kept[name]
		if name.node != step.Node || k.before == nil || step.At == k.boot.At {
			continue
		}
		last := k.trimmed // that it found; what is missing before that may have been compacted
		for index := range k.records {
			last = max(last, index)
		}
		lost := slices.DeleteFunc(slices.Sorted(maps.Keys(k.before)), func(index uint64) bool { return index <= last })
		if len(lost) > 0 {
			l.lost = append(l.lost, &loss{at: k.boot, record: k.before[lost[0]], more: len(lost) - 1})
		}
		k.before = nil
	}
}

// describeLostRecords tells what those who have a part in the story lost in it, though they had said that they have it.
func (s *story) describeLostRecords() (list []Sentence) {
	for _, l := range s.logs.lost {
		if l.at.N >= s.end || !s.involved[l.at.Node] || len(list) == mostLosses {
			continue
		}
		text := fmt.Sprintf("%s restarts at %s and has lost the record from %s (step %d), when it %s", s.name(l.at.Node), l.at.At, l.record.At, l.record.N, brief(l.record.say, mostText))
		if l.more > 0 {
			text += fmt.Sprintf("; it has also lost %d later ones", l.more)
		}
		list = append(list, Sentence{Text: text + "."})
	}
	return list
}

const mostLosses = 3

// describeDoubleVote tells who gave the same word to two nodes that then said the same of themselves, where only one may: a vote.
func (s *story) describeDoubleVote(t *trace.Reader) ([]Sentence, error) {
	own := s.findStep(s.header.Step)
	if own == nil || own.input == nil {
		return nil, nil
	}
	i := slices.IndexFunc(s.steps, func(t *telling) bool {
		return t.told && t.Kind == sim.KindFact && t.Node != own.Node && t.say == own.say && t.input != nil && t.input.Text == own.input.Text
	})
	if i < 0 {
		return nil, nil
	}
	other := s.steps[i]
	gave := map[sim.NodeID]*trace.Step{}
	for step, err := range t.Window(s.steps[0].N, own.N) {
		if err != nil {
			return nil, err
		}
		if step.Kind != sim.KindDeliver || step.Text != own.input.Text {
			continue
		}
		switch first := gave[step.Peer]; {
		case step.Node == other.Node && first == nil:
			gave[step.Peer] = &step
		case step.Node == own.Node && first != nil && first.Cause != step.Cause:
			text := fmt.Sprintf("%s sent %s to both: to %s at %s, and to %s at %s", s.name(step.Peer), brief(step.Text, mostText),
				s.name(other.Node), first.Sent, s.name(own.Node), step.Sent)
			for _, t := range s.steps {
				if t.Kind == sim.KindCrash && t.Node == step.Peer && t.At >= first.Sent && t.At <= step.Sent {
					text += fmt.Sprintf("; it crashed in between, at %s", t.At)
					break
				}
			}
			return []Sentence{{Text: text + "."}}, nil
		}
	}
	return nil, nil
}
