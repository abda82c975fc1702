package olep

import (
	"errors"
	"fmt"
	"strings"

	"github.com/seedbed-sim/seedbed/models/olep"
	"github.com/seedbed-sim/seedbed/sim"
)

// appendBatch appends a batch, and notes how that ended. A producer that is not idempotent may append its records again.
func (k *logCheck) appendBatch(p *sim.Proc, w *olep.Producer, again bool, op Op) {
	for i := range op.Records {
		if again || op.Records[i].Tombstone {
			k.parts[op.Partition].log.MayRepeat(judgedText(&op.Records[i]))
			k.topic.MayRepeat(op.Partition, judgedText(&op.Records[i]))
		}
	}
	call := p.Op(op)
	lsn, err := w.Append(p, op.Partition, op.Records)
	switch {
	case err == nil:
		call.OK(lsn)
		checkAcknowledged(k.run, k.logs[op.Partition], lsn, op.Records...)
	case errors.Is(err, olep.ErrUnsure):
		k.unsure.Hold()
		call.Info()
	default:
		call.Fail()
		k.recordAborted(op.Partition, op.Records)
		if no := err.(olep.Refusal); no.Why != olep.NotOpen {
			k.definite.Violatef("%s was rejected: %s", op, no)
		}
	}
}

// recordAborted tells that records are not in a partition, and never will be. A tombstone is like any other of its key.
func (k *logCheck) recordAborted(partition int, records []olep.Record) {
	for i := range records {
		if !records[i].Tombstone {
			k.topic.Abort(partition, judgedText(&records[i]))
		}
	}
}

func (k *logCheck) readRecords(p *sim.Proc, w *olep.Producer, op Op, filter bool) {
	only := ""
	if filter {
		only = "y"
	}
	call := p.Op(op)
	do := olep.Read{From: op.From, Max: 10, Only: only}
	records, err := w.Read(p, op.Partition, do)
	no, refused := err.(olep.Refusal)
	switch {
	case !refused:
		k.reads(op.Partition, records, do)
		if records.Next == op.From {
			k.atEnd()
		}
		call.OK(records.Next)
	case no.Why == olep.NotLeader:
		call.Fail()
	default:
		call.OK(no)
		part := &k.parts[op.Partition]
		right := no.Why == olep.Trimmed && uint64(op.From) < no.Hint && no.Hint <= uint64(part.low) ||
			no.Why == olep.BeyondEnd && uint64(op.From) > no.Hint && no.Hint <= uint64(len(part.entries)+1)
		k.definite.Check(right, func() string { return fmt.Sprintf("%s was rejected: %s", op, no) })
	}
}

// sendInvalidRequest asks for something that must be refused, and is told why.
func (k *logCheck) sendInvalidRequest(p *sim.Proc, w *olep.Producer, wrong string, partition, i int) {
	op := Op{Kind: "refuse " + wrong, Partition: partition}
	call := p.Op(op)
	value := fmt.Sprintf("wrong %d.%d", p.ID(), i)
	records := []olep.Record{{Log: "x", Value: value}}
	want := olep.Malformed
	switch wrong {
	case "size":
		records[0].Value, want = value+strings.Repeat(".", 2000), olep.TooLarge
	case "batch":
		want = olep.TooLarge
		for range 16 {
			records = append(records, records[0])
		}
	case "tombstone":
		records[0].Key, records[0].Tombstone = "a", true
	case "empty":
		records = nil
	case "partition":
		partition, want = 99, olep.UnknownPartition
	}
	var err error
	if wrong == "beyond" {
		want = olep.BeyondEnd
		_, err = w.Read(p, partition, olep.Read{From: 1 << 40, Max: 1})
	} else {
		_, err = w.Append(p, partition, records)
	}
	no, ok := err.(olep.Refusal)
	switch {
	case ok && no.Why == want:
		call.OK(no)
		k.definite.Hold()
		k.recordAborted(partition, records)
	case ok && (no.Why == olep.NotLeader || no.Why == olep.NotOpen): // nobody has answered
		call.Fail()
	default:
		call.Info()
		if !errors.Is(err, olep.ErrUnsure) {
			k.definite.Violatef("%s should be rejected (%s), but the result was: %v", op, want, err)
		}
	}
}
