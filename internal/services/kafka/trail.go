package kafka

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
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

// waypoint is one event on a record's way.
type waypoint struct {
	step    uint64
	text    string
	routine bool // a long way leaves it out first
}

func (w waypoint) String() string { return fmt.Sprintf("step %d: %s", w.step, w.text) }

type way []waypoint

func (w *way) add(step uint64, routine bool, format string, args ...any) {
	*w = append(*w, waypoint{step, fmt.Sprintf(format, args...), routine})
}

// traceWrite adds how a record or an effect came to be.
func (t *trails) traceWrite(w *way, o *occurrence) {
	name, value := t.run.Name, quote(o.text)
	if o.batch == nil {
		if w.add(o.step, false, "%s prints %s", name(o.node), value); o.undoneAt > 0 {
			w.add(o.undoneAt, false, "%s has restarted, and its store lacks %s", name(o.node), quote(o.id))
		}
		return
	}
	produced := o.step
	for _, h := range t.produces[o.partition] {
		if bytes.Equal(h.raw, o.batch.Raw) {
			produced = min(produced, h.step)
			w.add(h.step, h.answer == "" && o.undoneAt > 0, "%s produces %s to %s%s", name(h.client), value, name(h.broker), h.describeDisruption())
		}
	}
	for _, h := range t.endTxns[o.batch.Producer] {
		if produced < h.step && (h.step <= o.step || h.endTxn.Txn.V2) { // with an epoch per transaction, a later one is a retry
			w.add(h.step, h.answer == "", "%s sends EndTxn (%s) to %s%s",
				name(h.client), nameDecision(h.endTxn.Commit), name(h.broker), h.describeDisruption())
		}
	}
	outcome := "committed"
	if o.undoneAt > 0 {
		outcome = "aborted"
	}
	w.add(o.step, o.undoneAt > 0, "%s is %s at %v@%d", value, outcome, o.partition, o.position)
}

// traceReads adds the fetches of a record, and the commits that move a group's offset across it.
func (t *trails) traceReads(w *way, o *occurrence, group string) {
	for _, h := range t.fetches[o.partition] {
		if h.first <= o.position && o.position < h.end {
			w.add(h.step, true, "%s sends %v to %s", t.run.Name(h.broker), o, t.run.Name(h.client))
		}
	}
	passed := false
	for _, h := range t.commits[o.partition] {
		if h.group == group && (h.end > o.position) != passed {
			passed = !passed
			w.add(h.step, false, "the group %s commits %v@%d", group, o.partition, h.end)
		}
	}
}

func (p *pipeline) traceItems(items ...*item) (w way) {
	for _, it := range items {
		for _, o := range slices.Concat(it.records, it.aborted, it.effects, it.undone) {
			p.cluster.trails.traceWrite(&w, o)
		}
		for _, o := range slices.Concat(it.records, it.aborted) {
			p.cluster.trails.traceReads(&w, o, p.Group)
		}
	}
	slices.SortStableFunc(w, func(a, b waypoint) int { return cmp.Compare(a.step, b.step) })
	return slices.CompactFunc(w, func(a, b waypoint) bool { return a.text == b.text }) // retries
}

// formatTrail continues the detail of a violation, in the form from which stories and pages take their rows.
func (p *pipeline) formatTrail(items ...*item) string {
	const most = 12
	w := p.traceItems(items...)
	omitted := len(w) - most
	for len(w) > most {
		i := slices.IndexFunc(w, func(point waypoint) bool { return point.routine })
		if i < 0 {
			i = len(w) / 2
		}
		w = slices.Delete(w, i, i+1)
	}
	text := collect.Join(w, "", func(p waypoint) string { return event.Citation{Step: p.step, Text: p.text}.Encode() })
	if omitted > 0 {
		text += fmt.Sprintf("\n  (and %d more)", omitted)
	}
	return text
}

// buildView has the way of each record, for runs that pass too.
func (p *pipeline) buildView() harness.View {
	v := harness.View{Name: fmt.Sprintf("%s-pipeline/%d", p.cluster.name, p.index), Doc: fmt.Sprintf("the way of each record of %v", &p.From)}
	var ways []harness.Pair
	for _, it := range p.order {
		points := collect.Join(p.traceItems(it), "; ", waypoint.String)
		v.Log, ways = append(v.Log, quote(it.id)), append(ways, harness.Pair{Key: harness.Printable(it.id), Value: points})
	}
	v.At = func(n uint64) []harness.Pair {
		return slices.SortedFunc(slices.Values(ways[:n]), func(a, b harness.Pair) int { return cmp.Compare(a.Key, b.Key) })
	}
	return v
}
