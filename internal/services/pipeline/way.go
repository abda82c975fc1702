package pipeline

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
)

// waypoint is one event on a record's way.
type waypoint struct {
	step    uint64
	text    string
	routine bool // a long way leaves it out first
}

func (w waypoint) String() string { return fmt.Sprintf("step %d: %s", w.step, w.text) }

// Way is the path of a record through the system.
type Way []waypoint

// Add appends an event. A long way omits routine ones first.
func (w *Way) Add(step uint64, routine bool, format string, args ...any) {
	*w = append(*w, waypoint{step, fmt.Sprintf(format, args...), routine})
}

func quote(text string) string {
	const maxBytes = 48
	if len(text) > maxBytes {
		return fmt.Sprintf("%q…", text[:maxBytes])
	}
	return fmt.Sprintf("%q", text)
}

func (o *occurrence) toRecord() Record {
	return Record{
		Name: o.String(), Value: quote(o.text), Partition: o.partition, Offset: o.position, Batch: o.batch, Step: o.step, Aborted: o.undoneAt > 0,
	}
}

// traceWrite adds how a record or an effect came to be.
func (p *pipeline) traceWrite(w *Way, o *occurrence) {
	switch {
	case o.batch != nil:
		o.cluster.tracer.TraceWrite(w, o.toRecord())
	case o.row != nil:
		o.row.trace(w)
		if o.undoneAt > 0 {
			w.Add(o.undoneAt, false, "%v no longer has %s", o.row.watch.endpoint, quote(o.id))
		}
	default:
		w.Add(o.step, false, "%s prints %s", p.run.Name(o.node), quote(o.text))
		if o.undoneAt > 0 {
			w.Add(o.undoneAt, false, "%s has restarted, and its store lacks %s", p.run.Name(o.node), quote(o.id))
		}
	}
}

func (p *pipeline) traceItems(items ...*item) (w Way) {
	for _, it := range items {
		for _, o := range slices.Concat(it.records, it.aborted, it.effects, it.undone) {
			p.traceWrite(&w, o)
		}
		for _, o := range slices.Concat(it.records, it.aborted) {
			if o.batch != nil {
				o.cluster.tracer.TraceReads(&w, o.toRecord(), p.Group)
			}
		}
	}
	return w.sort()
}

func (w Way) sort() Way {
	slices.SortStableFunc(w, func(a, b waypoint) int { return cmp.Compare(a.step, b.step) })
	return slices.CompactFunc(w, func(a, b waypoint) bool { return a.text == b.text }) // retries
}

func (p *pipeline) formatTrail(items ...*item) string { return p.traceItems(items...).format() }

// format continues the detail of a violation, in the form from which stories and pages take their rows.
func (w Way) format() string {
	const most = 12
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
	v := harness.View{Name: fmt.Sprintf("%s-pipeline/%d", p.owner.Service, p.index), Doc: fmt.Sprintf("the way of each record of %v", &p.From)}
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
