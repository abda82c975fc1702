package group

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Records is a scenario of a log of client records as a service, whose operations are replicated.LogOps: an append returns the
// record's offset, and ranges are read back. replicated.NewRecords is its machine.
func Records(name, doc string, p Protocol) *harness.Scenario {
	s := Service{Protocol: p}.Scenario(name, doc,
		nemesis.OpKind{Kind: "append", Weight: 5, Value: true},
		nemesis.OpKind{Kind: "read", Weight: 3, Arg: anyOffset}, // by ReadIndex
		nemesis.OpKind{Kind: "scan", Weight: 1, Arg: anyOffset}, // through the log
	)
	s.Space.Ops = nemesis.Range[int]{Min: 60, Max: 90} // all on one log, whose history is judged whole
	s.Space.Small, s.Space.Focus = sim.Million/2, sim.Million/2
	s.Space.Roles = []string{"leader", "next leader", "next voter", "next committer", "next committer", "next committer", "next committer"}
	s.Space = p.pruneTriggers(s.Space)
	s.Build = func(r *harness.Run) {
		log := watchRecords(r)
		r.State = log
		Service{Protocol: p, Op: log.trackOp, Tail: appendAndRead}.Build(r)
	}
	s.Judge = func(r *harness.Run) {
		r.State.(*records).checkHistory(r)
		sawInfo(r)
	}
	s.Linear, s.Form = checkers.LogModel, recordsForm
	s.Fits = func(plan nemesis.Plan) error {
		return cmp.Or(eachRecordOnce(plan), p.validatePlan(plan), validateOffsets(plan))
	}
	s.Facts = slices.Concat(s.Facts, []string{"Logged"})
	s.Floors = defaultFloors(harness.Floor{Count: "operations", Least: 60}, harness.Floor{Count: "ok", Least: 40},
		harness.Floor{Count: "clients", Least: 3}, harness.Floor{Count: "crashes with unsynced data", Least: 2})
	return s
}

// anyOffset makes a read begin at or before where the log may end.
func anyOffset(_ nemesis.Op, earlier []nemesis.Op, below func(n int) int) string {
	return fmt.Sprint(below(len(earlier)/2 + 1))
}

// eachRecordOnce refuses plans whose records cannot be told apart.
func eachRecordOnce(p nemesis.Plan) error {
	first := map[string]int{}
	for i, op := range p.Ops {
		if op.Kind != "append" {
			continue
		}
		if _, err := strconv.ParseUint(strings.TrimPrefix(op.Value, "v"), 10, 63); err != nil || op.Value[0] != 'v' {
			return fmt.Errorf("ops[%d].value: %q is not a valid record; use a unique value such as v17", i, op.Value)
		}
		if j, ok := first[op.Value]; ok {
			return fmt.Errorf("ops[%d].value: record %s is already used by ops[%d]", i, op.Value, j)
		}
		first[op.Value] = i
	}
	return nil
}

// validateOffsets refuses plans whose reads begin nowhere.
func validateOffsets(p nemesis.Plan) error {
	return harness.ArgsAre(p, "an offset of 0 or more", func(op nemesis.Op) bool {
		_, _, err := readRange(op.Arg)
		return op.Kind == "append" || err == nil
	})
}

// readRange parses the argument of a read: an offset, and optionally the most records to return, as in "7" or "7+3".
func readRange(arg string) (offset, count uint64, err error) {
	first, limit, limited := strings.Cut(arg, "+")
	if offset, err = strconv.ParseUint(first, 10, 63); err != nil || !limited {
		return offset, 16, err
	}
	count, err = strconv.ParseUint(limit, 10, 63)
	return offset, count, err
}

func logOp(o nemesis.Op) replicated.LogOp {
	switch o.Kind {
	case "append":
		return replicated.LogOp{Kind: replicated.LogAppend, Record: fmt.Sprintf("c%d/%s", o.Client, o.Value)}
	case "read", "scan":
		offset, count, err := readRange(o.Arg)
		if err != nil {
			panic("group: the offset of " + o.String() + " is not a number")
		}
		op := replicated.LogOp{Kind: replicated.LogRead, Offset: offset, Count: count}
		if o.Kind == "read" {
			op.Via = replicated.ViaReadIndex
		}
		return op
	default:
		panic("group: unknown log operation " + o.Kind)
	}
}

// records is what the log family is told of the service.
type records struct {
	log   *checkers.Log[string]
	place map[string]place
	there map[string]bool // what is in the log for good
}

// place is where a record is among those of its client, in the order in which they are appended.
type place struct{ client, seq uint64 }

// trackOp is logOp, and takes the place of a record down.
func (l *records) trackOp(o nemesis.Op) replicated.Op {
	op := logOp(o)
	if _, known := l.place[op.Record]; !known && op.Kind == replicated.LogAppend {
		l.place[op.Record] = place{uint64(o.Client), uint64(len(l.place) + 1)}
	}
	return op
}

// watchRecords checks online what every log promises: see checkers.Log. A record is final once a member's service has it. None
// is there twice, or behind one that its client has appended later, whatever became of the answers: that is what sessions
// are for (thesis, section 6.3).
func watchRecords(r *harness.Run) *records {
	l := &records{place: map[string]place{}, there: map[string]bool{}}
	l.log = checkers.NewLog(r.Checks, checkers.LogOptions[string]{KeepsAll: true, Producer: func(record string) (client, seq uint64) {
		p := l.place[record]
		return p.client, p.seq
	}})
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case replicated.Logged:
			l.log.Append(s.Node, f.Offset, f.Record)
			if f.Offset == uint64(len(l.there)) { // else another member has told of it
				l.there[f.Record] = true
			}
		case replicated.Recovered:
			l.log.Restart(s.Node, 0, 0)
		}
	})
	return l
}

// checkHistory checks what clients have learned of the log.
func (l *records) checkHistory(r *harness.Run) {
	nothing := r.Situation("a read finds nothing")
	full := r.Situation("a read finds as much as it may")
	late := r.Situation("an append that has no answer is in the log")
	lost := r.Situation("an append that has no answer is not in the log")
	for _, op := range r.World.History() {
		in := op.Input.(replicated.LogOp)
		result, ok := op.Output.(replicated.LogResult)
		switch {
		case op.Outcome == sim.Info && in.Kind == replicated.LogAppend && l.there[in.Record]:
			late()
		case op.Outcome == sim.Info && in.Kind == replicated.LogAppend:
			lost()
		case !ok || op.Outcome != sim.OK:
		case in.Kind == replicated.LogAppend:
			l.log.Acknowledge(result.Offset, in.Record)
		default:
			list := result.Records.List()
			for i, record := range list {
				l.log.Read(sim.Nobody, in.Offset+uint64(i), record)
			}
			if len(list) == 0 {
				nothing()
			} else if uint64(len(list)) == in.Count {
				full()
			}
		}
	}
	l.log.Quiet()
}

func recordsForm(input, output any) (any, any) {
	op := input.(replicated.LogOp)
	res, ended := output.(replicated.LogResult)
	if op.Kind == replicated.LogAppend {
		if ended {
			output = checkers.Offset(res.Offset)
		}
		return checkers.LogAppend{Record: op.Record}, output
	}
	if ended {
		output = checkers.Records(res.Records.List())
	}
	return checkers.LogRead{From: op.Offset, Max: op.Count}, output
}
