package sharedlog

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/models/sharedlog"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

func clockTime(d time.Duration) clock.Time { return clock.Time(d) }

// Op is an operation of the history.
type Op struct {
	Kind  string
	Value string             // of an append: the first record
	At    sharedlog.Position // of all others that have one
}

func (o Op) String() string {
	switch {
	case o.Value != "" && o.At > 0:
		return fmt.Sprintf("%s %s at %d", o.Kind, o.Value, o.At)
	case o.Value != "":
		return o.Kind + " " + o.Value
	case o.At > 0:
		return fmt.Sprintf("%s %d", o.Kind, o.At)
	default:
		return o.Kind
	}
}

// addClients adds the plan's clients, and demands that the log works again once faults are over.
func (k *check) addClients(open func(p *sim.Proc) sharedlog.Log, l kit.Limits) {
	r := k.run
	k.patience = l.Deadline
	idle := r.SpawnClients(func(p *sim.Proc, number int, ops []nemesis.Op) { k.runClient(p, open(p), number, ops) })
	disturb(r)
	tail := kit.AwaitTail(r, idle, l.Budget)
	r.Liveness("readers come to the end", harness.Progress{
		Budget: l.Budget,
		Await: func() (progress uint64, done bool) {
			done = true
			for _, id := range k.readers {
				progress += uint64(k.next[id])
				done = done && k.next[id] > k.acked
			}
			return progress, done
		},
		Waiting: func() string {
			return collect.Join(k.readers, "; ", func(id sim.NodeID) string {
				return fmt.Sprintf("%s waits for %d, although %d was appended", id, k.next[id], k.acked)
			})
		},
	}.After(tail))
}

// runClient does operations one after the other.
func (k *check) runClient(p *sim.Proc, log sharedlog.Log, client int, ops []nemesis.Op) {
	boot, trimmed := p.Elapsed(), sharedlog.Position(0)
	for i, op := range ops {
		if op.At < boot {
			continue
		}
		p.Sleep(op.At - p.Elapsed())
		if p.Elapsed() >= k.run.Plan.Duration {
			break
		}
		switch op.Kind {
		case "append", "append-next":
			k.appendEntry(p, log, op.Kind == "append-next", entryRecords(client, i, kit.Number(op.Arg)))
		case "read":
			k.readPosition(p, log, sharedlog.Position(kit.Number(op.Arg)), trimmed)
		case "tail":
			k.readTail(p, log)
		case "trim", "trim-tail":
			// A writer whose position is trimmed does not know what became of its entry. Once faults are over, all should know.
			if op.At+3*k.patience > k.run.Plan.Duration {
				continue
			}
			before := 1 + sharedlog.Position(kit.Number(op.Arg))%k.frontier()
			if op.Kind == "trim-tail" {
				if before = k.awaitReaders(p); p.Elapsed() >= k.run.Plan.Duration {
					continue // the wait has lasted into the quiet tail, whose appends must not be trimmed under their writers
				}
			}
			trimmed = max(trimmed, k.trimLog(p, log, before))
		case "refuse":
			k.sendInvalidRequest(log, op.Arg)
		}
	}
	for i := range k.run.TailSeconds(p) {
		// An idle client may still ask the sequencer of an old epoch, and get a position that is trimmed by now. Its append would
		// rightly end as unsure. Tail makes it adopt the current projection.
		if i == 0 && k.latest[p.ID()]+1 < k.trimming {
			_, _ = log.Tail()
		}
		k.appendEntry(p, log, false, entryRecords(client, len(ops)+i, 2))
	}
}

// entryRecords are those of one entry: c3.17, c3.17/1, and so on.
func entryRecords(client, seq, n int) []string {
	first := "c" + strconv.Itoa(client) + "." + strconv.Itoa(seq+1)
	list := []string{first}
	for i := 1; i < n; i++ {
		list = append(list, first+"/"+strconv.Itoa(i))
	}
	return list
}

// parseProducer tells of the first record of an entry who made it, and as which.
func parseProducer(text string) (client, seq uint64) {
	c, s, ok := strings.Cut(strings.TrimPrefix(text, "c"), ".")
	if !ok {
		return 0, 0
	}
	client, _ = strconv.ParseUint(c, 10, 64)
	seq, _ = strconv.ParseUint(s, 10, 64)
	return client, seq
}

const holePrefix = "hole "

func isHole(said string) bool { return strings.HasPrefix(said, holePrefix) }

// entryText is what an entry says: its first record, if the others are exactly those that were appended with it.
func (k *check) entryText(at sharedlog.Position, e *sharedlog.Entry) string {
	if e.Filled() {
		return holePrefix + strconv.FormatUint(uint64(at), 10)
	}
	first := e.Records[0]
	if len(e.Records) != k.sizes[first] {
		return fmt.Sprintf("%s with %d of %d records", first, len(e.Records), k.sizes[first])
	}
	for i, r := range e.Records[1:] {
		if n, ok := strings.CutPrefix(r, first); !ok || n[0] != '/' || n[1:] != strconv.Itoa(i+1) {
			return strings.Join(e.Records, ", ")
		}
	}
	return first
}

// completeOp ends an operation of the history, and returns whether it has succeeded. To hear that others were faster is an answer, too.
func completeOp(op sim.Operation, err error, output any) bool {
	switch {
	case err == nil:
		op.OK(output)
	case errors.Is(err, sharedlog.ErrMoved):
		op.OK("moved")
	case errors.Is(err, sharedlog.ErrUnsure):
		op.Info()
	default:
		op.Fail()
	}
	return err == nil
}

func (k *check) appendEntry(p *sim.Proc, log sharedlog.Log, conditional bool, records []string) {
	next := sharedlog.Position(0)
	if conditional {
		var err error
		if next, err = log.Tail(); err != nil {
			return
		}
		// Who has read up to the end knows that the log goes so far. An end alone may be one that an epoch has taken along.
		if _, err = log.Read(next - 1); err != nil && next > 1 {
			return
		}
	}
	k.sizes[records[0]] = len(records)
	op := p.Op(Op{"append", records[0], next})
	var at sharedlog.Position
	var err error
	if conditional {
		at, err = log.AppendAt(next, records...)
		k.checkAccepted(Op{"append", records[0], next}, err)
	} else {
		at, err = log.Append(records...)
	}
	switch {
	case completeOp(op, err, at):
		k.recordAppend(at, next, records[0])
		k.latest[p.ID()] = at
	case !errors.Is(err, sharedlog.ErrUnsure):
		k.refused[records[0]] = true
		k.checkTraceless(records[0])
	}
	k.moved.HoldIf(errors.Is(err, sharedlog.ErrMoved))
}

// readPosition reads a position, of a log that the client has trimmed below another one.
func (k *check) readPosition(p *sim.Proc, log sharedlog.Log, at, trimmed sharedlog.Position) {
	acked := k.lastKnownPosition()
	op := p.Op(Op{Kind: "read", At: at})
	e, err := log.Read(at)
	if errors.Is(err, sharedlog.ErrEnd) {
		k.beyond()
		k.isEnd(at, acked)
		op.OK("the end")
		return
	}
	if cut, ok := errors.AsType[*sharedlog.TrimmedError](err); ok {
		k.checkTrimmed(p.ID(), at, cut.First)
		k.gone.Hold()
		op.OK("trimmed")
		return
	}
	if completeOp(op, err, e) {
		k.kept.Check(at >= trimmed, func() string {
			return fmt.Sprintf("%d was read by a client that had trimmed everything below %d", at, trimmed)
		})
		said := k.entryText(at, e)
		k.recordObservation(at, said)
		if at < k.frontier() {
			k.log.Read(sim.Nobody, uint64(at), said)
		} else { // no reader has come so far, but they will
			k.log.Acknowledge(uint64(at), said)
		}
	}
}

func (k *check) readTail(p *sim.Proc, log sharedlog.Log) {
	acked := k.lastKnownPosition()
	op := p.Op(Op{Kind: "tail"})
	next, err := log.Tail()
	if completeOp(op, err, next) {
		k.isEnd(next, acked)
	}
}

// awaitReaders gives readers a little time to reach the end of the log, and returns how far they have come.
func (k *check) awaitReaders(p *sim.Proc) sharedlog.Position {
	for deadline := p.Elapsed() + k.patience/4; k.frontier() <= k.written && p.Elapsed() < deadline; {
		p.Sleep(k.patience / 40)
	}
	return k.frontier()
}

// trimLog drops what some reader has read already, and returns below what; 0 if that is not certain.
func (k *check) trimLog(p *sim.Proc, log sharedlog.Log, before sharedlog.Position) sharedlog.Position {
	read, trim := k.frontier(), Op{Kind: "trim", At: before}
	k.trimming = max(k.trimming, before)
	op := p.Op(trim)
	err := log.Trim(before)
	k.checkAccepted(trim, err)
	if !completeOp(op, err, nil) {
		return 0
	}
	k.trimmed = max(k.trimmed, before)
	if k.afterTrim != nil {
		k.afterTrim(before)
	}
	if k.empty != nil && before > k.written {
		k.empty()
	}
	if before == read {
		k.all()
	}
	return before
}

// sendInvalidRequest asks for what there is not.
func (k *check) sendInvalidRequest(log sharedlog.Log, wrong string) {
	const far = 1 << 40
	var err, want error
	switch wrong {
	case "empty":
		_, err = log.Append()
		want = sharedlog.ErrNothing
	case "large":
		_, err = log.Append(strings.Repeat(".", sharedlog.MaxEntry+1))
		want = sharedlog.ErrTooLarge
	case "zero":
		_, err = log.Read(0) // a TrimmedError
	case "beyond":
		_, err = log.AppendAt(far, "far")
		want = sharedlog.ErrEnd
	case "trim-beyond":
		err = log.Trim(far)
		want = sharedlog.ErrEnd
	}
	_, trimmed := errors.AsType[*sharedlog.TrimmedError](err)
	local := wrong == "empty" || wrong == "large" // refused before any node is asked
	if !local && (errors.Is(err, sharedlog.ErrTimeout) || errors.Is(err, sharedlog.ErrUnsure)) {
		return
	}
	right := want == nil && trimmed || want != nil && errors.Is(err, want)
	k.definite.Check(right, func() string { return fmt.Sprintf("%s: %v", wrong, err) })
}
