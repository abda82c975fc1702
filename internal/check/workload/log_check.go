package workload

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/topic"
	"github.com/seedbed-sim/seedbed/sim"
)

// The operations of Log in a history.
type (
	logCall struct {
		Kind, Value string
		At          []topic.Position
	}
	appendedAt int64
	delivered  struct {
		Records []topic.Polled
		Oldest  int64
	}
	committedAt []topic.Position
)

func (c logCall) String() string {
	return c.Kind + " " + collect.Join(c.At, ", ", func(p topic.Position) string {
		switch c.Kind {
		case "append":
			return p.Log + " " + c.Value
		case "commit":
			return fmt.Sprint(p.Log, " at ", p.Offset)
		case "committed":
			return p.Log
		}
		return fmt.Sprint(p.Log, " from ", p.Offset)
	})
}

func (a appendedAt) String() string { return fmt.Sprint("offset ", int64(a)) }

func (d delivered) String() string {
	const most = 8
	text := collect.Join(d.Records[:min(most, len(d.Records))], " ", func(p topic.Polled) string { return fmt.Sprintf("[%d %s]", p.Offset, p.Value) })
	if len(d.Records) > most {
		text += fmt.Sprintf(" … (%d)", len(d.Records))
	}
	if text = cmp.Or(text, "nothing"); d.Oldest > 0 {
		text += fmt.Sprint(", compacted below ", d.Oldest)
	}
	return text
}

func (c committedAt) String() string {
	return cmp.Or(collect.Join(c, ", ", func(p topic.Position) string { return fmt.Sprint(p.Log, " at ", p.Offset) }), "nothing")
}

func toTopicPosition(p Position) topic.Position { return topic.Position{Log: p.Key, Offset: p.Offset} }

func newLogCall(r *Request) any {
	return logCall{r.Kind, r.Value, collect.Map(r.Positions(), toTopicPosition)}
}

func checkOffset(offset int64) error {
	if offset < 0 || offset == math.MaxInt64 {
		return fmt.Errorf("has the offset %d; offsets must be from 0 to 2^63-2", offset)
	}
	return nil
}

func checkAppended(_ *Request, result *Result) (any, error) {
	return appendedAt(result.Number), checkOffset(result.Number)
}

// checkRecords also gives each record its key.
func checkRecords(r *Request, result *Result) (any, error) {
	if result.Value != "" || len(result.Values) > 0 {
		return nil, errors.New("has values without offsets; return them in Records")
	}
	d := delivered{Oldest: result.Oldest}
	for i := range result.Records {
		record := &result.Records[i]
		if err := checkOffset(record.Offset); err != nil {
			return nil, err
		}
		record.Key = cmp.Or(record.Key, r.Key)
		d.Records = append(d.Records, topic.Polled{Position: topic.Position{Log: record.Key, Offset: record.Offset}, Value: record.Value})
	}
	return d, nil
}

// committed returns the offsets that a committed has found.
func (result *Result) committed(r *Request) []Position {
	if result.OK {
		return []Position{{r.Key, result.Number}}
	}
	return result.Committed
}

func listCommitted(r *Request, result *Result) (any, error) {
	return committedAt(collect.Map(result.committed(r), toTopicPosition)), nil
}

// LogGuarantees are those of a log beyond the order of its records, which every level has.
type LogGuarantees struct {
	Realtime   bool // offsets follow real time, and a read or committed reflects everything that completed before it
	Converges  bool // the final reads reflect everything
	Duplicates bool // a record may be at several offsets
}

func logLevel(name, property string, g LogGuarantees) Level {
	return Level{Name: name, Property: property, Fresh: g.Realtime, Check: g.Check}
}

// Check checks a history of Log.
func (g LogGuarantees) Check(h *History) checkers.Result {
	var ops []*sim.Op
	for _, op := range h.Ops {
		if call := op.Input.(logCall); op.Outcome == sim.OK || call.Kind == "append" || call.Kind == "commit" { // others have no effect
			ops = append(ops, g.translate(*op, call, h.Final(op)))
		}
	}
	// Without final reads, nobody need have read a record that precedes the offset at which a read began.
	partial := !slices.ContainsFunc(ops, h.Final)
	found := topic.Check(ops, topic.Options{Isolated: g.Realtime, Realtime: g.Realtime, AtLeastOnce: g.Duplicates, Partial: partial})
	switch {
	case found.Anomaly != "":
		return checkers.Result{Verdict: checkers.Invalid, Anomaly: found.Anomaly, Detail: found.Detail, Ops: found.Ops, Shown: found.Shown}
	case found.Checked:
		return checkers.Result{Verdict: checkers.Valid}
	}
	return checkers.Result{Detail: found.Detail}
}

// translate returns a copy of an operation in the form of package topic.
func (g LogGuarantees) translate(op sim.Op, call logCall, final bool) *sim.Op {
	fresh := final && g.Converges || g.Realtime && (call.Kind == "read" || call.Kind == "committed")
	switch call.Kind {
	case "append":
		txn, offset := &topic.Txn{Steps: []topic.Step{{Log: call.At[0].Log, Value: call.Value}}}, int64(topic.NoOffset)
		if at, ok := op.Output.(appendedAt); ok {
			offset = int64(at)
		}
		op.Input, op.Output = txn, &topic.Done{Txn: txn, Offsets: []int64{offset}}
	case "commit":
		op.Input = &topic.Commit{Offsets: call.At}
	case "committed":
		op.Input, op.Output = &topic.Commit{List: true, Offsets: call.At, Fresh: fresh}, &topic.Commit{List: true, Offsets: op.Output.(committedAt)}
	default:
		d, txn := op.Output.(delivered), &topic.Txn{Steps: []topic.Step{{Poll: true}}, From: call.At, Fresh: fresh, Final: final && g.Converges}
		op.Input, op.Output = txn, &topic.Done{
			Txn: txn, Offsets: []int64{topic.NoOffset}, Polled: d.Records, Compacted: []topic.Position{{Log: call.At[0].Log, Offset: d.Oldest}},
		}
	}
	return &op
}
