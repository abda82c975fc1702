package kafka

import (
	"bytes"

	"github.com/seedbed-sim/seedbed/harness"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
	"github.com/seedbed-sim/seedbed/sim"
)

// trails remembers the requests of a run, from which the way of any record can be told afterwards.
type trails struct {
	run      *harness.Run
	produces map[model.TopicPartition][]hop
	fetches  map[model.TopicPartition][]hop
	commits  map[model.TopicPartition][]hop
	endTxns  map[model.Producer][]hop
}

// hop is a request. Each kind uses some of the fields.
type hop struct {
	step           uint64
	client, broker sim.NodeID
	disruption
	raw        []byte // the produced batch
	first, end int64  // the fetched offsets; end is also the committed one
	group      string
	endTxn     *model.EndTxnRequest
}

func newTrails(r *harness.Run) *trails {
	type byPartition = map[model.TopicPartition][]hop
	return &trails{run: r, produces: byPartition{}, fetches: byPartition{}, commits: byPartition{}, endTxns: map[model.Producer][]hop{}}
}

func (t *trails) stamp(x *exchange, h hop) hop {
	h.step, h.client, h.broker, h.disruption = t.run.World.Steps(), x.Peer(), x.env.ID(), x.disruption
	return h
}

func (t *trails) noteProduce(x *exchange, q *model.ProduceRequest) {
	for _, p := range q.Partitions {
		t.produces[p.Partition] = append(t.produces[p.Partition], t.stamp(x, hop{raw: p.Batch.Raw}))
	}
}

func (t *trails) noteFetch(x *exchange, q *model.FetchRequest, r *model.FetchResponse) {
	for i, p := range q.Partitions {
		if batches := r.Partitions[i].Batches; len(batches) > 0 {
			t.fetches[p.Partition] = append(t.fetches[p.Partition], t.stamp(x, hop{first: p.Offset, end: batches[len(batches)-1].End()}))
		}
	}
}

func (t *trails) noteEndTxn(x *exchange, q *model.EndTxnRequest) {
	t.endTxns[q.Txn.Producer] = append(t.endTxns[q.Txn.Producer], t.stamp(x, hop{endTxn: q}))
}

func (t *trails) noteCommit(group string, o model.GroupOffset) {
	t.commits[o.Partition] = append(t.commits[o.Partition], hop{step: t.run.World.Steps(), group: group, end: o.Offset})
}

// TraceWrite adds how a record or an effect came to be.
func (t *trails) TraceWrite(w *pipeline.Way, o pipeline.Record) {
	name := t.run.Name
	produced := o.Step
	for _, h := range t.produces[o.Partition] {
		if bytes.Equal(h.raw, o.Batch.Raw) {
			produced = min(produced, h.step)
			w.Add(h.step, h.answer == "" && o.Aborted, "%s produces %s to %s%s", name(h.client), o.Value, name(h.broker), h.describeDisruption())
		}
	}
	for _, h := range t.endTxns[o.Batch.Producer] {
		if produced < h.step && (h.step <= o.Step || h.endTxn.Txn.V2) { // with an epoch per transaction, a later one is a retry
			w.Add(h.step, h.answer == "", "%s sends EndTxn (%s) to %s%s",
				name(h.client), nameDecision(h.endTxn.Commit), name(h.broker), h.describeDisruption())
		}
	}
	outcome := "committed"
	if o.Aborted {
		outcome = "aborted"
	}
	w.Add(o.Step, o.Aborted, "%s is %s at %v@%d", o.Value, outcome, o.Partition, o.Offset)
}

// TraceReads adds the fetches of a record, and the commits that move a group's offset across it.
func (t *trails) TraceReads(w *pipeline.Way, o pipeline.Record, group string) {
	for _, h := range t.fetches[o.Partition] {
		if h.first <= o.Offset && o.Offset < h.end {
			w.Add(h.step, true, "%s sends %v to %s", t.run.Name(h.broker), o.Name, t.run.Name(h.client))
		}
	}
	passed := false
	for _, h := range t.commits[o.Partition] {
		if h.group == group && (h.end > o.Offset) != passed {
			passed = !passed
			w.Add(h.step, false, "the group %s commits %v@%d", group, o.Partition, h.end)
		}
	}
}
