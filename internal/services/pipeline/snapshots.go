package pipeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// identifyRows returns the occurrences in a watch's latest snapshot. A pattern sees all values of a row, separated by spaces.
func (p *pipeline) identifyRows(w *watch) (list []*occurrence) {
	for i, row := range w.latest.rows {
		if problem := p.checkShape(w, row.Row); problem != "" {
			w.abort(problem)
			return nil
		}
		seen := occurrence{lane: lane{snapshot: w.latest.number}, position: int64(i), text: row.id(), row: row}
		if w.endpoint.Match != nil {
			seen.text = strings.Join(row.Values, " ")
		}
		if column := slices.Index(row.Columns, keyGroup); column >= 0 {
			seen.key = row.Values[column]
		}
		if o := p.identify(w.endpoint, seen); o != nil {
			list = append(list, o)
		}
	}
	return list
}

// checkShape returns what the spec must change so that the pipeline can use a row, or "".
func (p *pipeline) checkShape(w *watch, row Row) string {
	match := w.endpoint.Match
	switch {
	case len(row.Values) == 0:
		return "the query has no column for the ID; for example: select id from orders"
	case !p.Ordered:
	case !w.latest.Ordered:
		return "ordered needs a query with order by, or a list, stream or sorted set"
	case w == p.source && !slices.Contains(row.Columns, keyGroup) && (match == nil || match.SubexpIndex(keyGroup) < 0):
		return "ordered needs a column, field or capture group named key; for example: select id, account as key from events order by id"
	}
	return ""
}

// mergeRows matches the nth row of each ID with the nth known occurrence, and adds the others. Afterwards, an occurrence is in the
// store if and only if its lane is the latest snapshot.
func (p *pipeline) mergeRows(w *watch, known func(*item) []*occurrence, add func(*occurrence)) {
	copies := map[*item]int{}
	for _, o := range p.identifyRows(w) {
		if list := known(o.item); copies[o.item] < len(list) {
			earlier := list[copies[o.item]]
			earlier.lane = o.lane
			earlier.position = o.position
			earlier.undoneAt = 0
		} else {
			add(o)
		}
		copies[o.item]++
	}
}

// updateRecords keeps the records that have left the source, since a queue or an outbox deletes what it believes to be done.
func (p *pipeline) updateRecords() {
	latest := &p.source.latest
	p.mergeRows(p.source, func(it *item) []*occurrence { return it.records }, p.addRecord)
	for _, record := range p.records {
		if record.snapshot != latest.number {
			record.undoneAt = cmp.Or(record.undoneAt, p.run.World.Steps())
		}
	}
	for _, it := range p.order {
		// The first effect in excess decides, or else the last: an endless series of duplicates must not postpone the check.
		decisive := min(max(len(it.records), 1), len(it.effects)-1)
		if decisive >= 0 && latest.follows(it.effects[decisive].step) {
			p.checkOnce(it)
		}
	}
}

// updateEffects replaces the effects by the content of the sink.
func (p *pipeline) updateEffects() {
	latest := &p.sink.latest
	p.mergeRows(p.sink, func(it *item) []*occurrence { return it.effects }, p.addEffect)
	isGone := func(effect *occurrence) bool { return effect.snapshot != latest.number }
	for _, it := range p.order {
		for _, effect := range collect.Filter(it.effects, isGone) {
			effect.undoneAt = p.run.World.Steps()
			it.undone = append(it.undone, effect)
		}
		it.effects = slices.DeleteFunc(it.effects, isGone)
	}
	for _, record := range p.records {
		if record.consumedAt > 0 && latest.follows(record.consumedAt) {
			p.checkDurable(record)
		}
	}
}

// hasUncheckedDuplicate reports whether the next snapshot of the source decides if a record took effect twice.
func (p *pipeline) hasUncheckedDuplicate(it *item) bool {
	return p.once != nil && len(it.effects) > max(len(it.records), 1)
}

// isWithdrawn reports whether a row has left its source in a way that cancels it. A rollback after its deletion counts too, since
// that may have undone the row together with its effect.
func (p *pipeline) isWithdrawn(record *occurrence) bool {
	return record.row != nil && record.undoneAt > 0 && (p.Guarantee == mirror || p.source.store.rollbackAt > record.row.requestedStep)
}

// explainAbsence continues the description of a record without an effect.
func (p *pipeline) explainAbsence(record *occurrence) string {
	switch {
	case p.sink == nil:
	case p.sink.latest.Failure != Succeeded:
		return ": " + p.sink.latest.Message
	case record.undoneAt > 0:
		return "; it has left its source (if that cancels it, set guarantee: mirror)"
	case len(record.undone) > 0:
		return "; it had one, which is gone"
	}
	return ""
}

// awaitRemovals waits until each effect of a mirror has been seen with its record, or is gone. An effect is settled for good, since
// under a load that never stops there may always be another deletion on its way.
func (p *pipeline) awaitRemovals() harness.Progress {
	h := newHorizon(p.run, p.source, p.sink)
	isSettled := func(it *item) bool { return len(it.effects) == 0 || len(it.records) > 0 && it.records[0].undoneAt == 0 }
	var waiting []*item
	var total int
	return h.guard(harness.Progress{
		Await: func() (uint64, bool) {
			if total == 0 {
				waiting = slices.Clone(p.order)
				total = len(waiting)
			}
			waiting = slices.DeleteFunc(waiting, isSettled)
			return uint64(total - len(waiting)), len(waiting) == 0
		},
		Waiting: func() string {
			if len(waiting) == 0 {
				return describeShortRecovery()
			}
			return fmt.Sprintf("%s is in %v, but not in %v (effects affected: %d)%s",
				quote(waiting[0].id), p.To, &p.From, len(waiting), p.formatTrail(waiting[0]))
		},
	})
}
