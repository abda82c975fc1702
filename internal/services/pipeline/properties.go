package pipeline

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

// properties are nil where a pipeline does not guarantee them.
type properties struct{ durable, once, isolated, ordered, monotonic *checkers.Property }

func (p *pipeline) registerProperties() {
	run := p.run
	if p.To != nil && p.Group != "" {
		p.durable = run.Checks.Always(p.nameProperty("no offset is committed before its effect is durable"))
	}
	if p.Guarantee == exactlyOnce {
		p.once = run.Checks.Always(p.nameProperty("no record takes effect twice"))
		p.isolated = run.Checks.Always(p.nameProperty("no aborted record takes effect"))
	}
	if p.Ordered {
		p.ordered = run.Checks.Always(p.nameProperty("records of a key take effect in order"))
	}
	if p.Monotonic {
		p.monotonic = run.Checks.Always(p.nameProperty("a member's commits never go back"))
	}
	if p.To != nil {
		hasEffect := func(record *occurrence) bool { return len(record.effects) > 0 }
		run.Await(p.nameProperty("every record takes effect"), p.awaitRecords(hasEffect, p.isExcused, p.describeMissingEffect))
	}
	if p.Guarantee == mirror {
		run.Await(p.nameProperty("no effect outlasts its record"), p.awaitRemovals())
	}
	if p.Group != "" {
		run.Await(p.nameProperty("the consumer lag ends"), p.awaitRecords(p.isCommitted, p.isExpired, p.describeLag))
	}
}

func (p *pipeline) nameProperty(name string) string {
	// Saved findings have the plain names for the pipelines of several Kafka services.
	if slices.ContainsFunc(p.owner.registry.pipelines, func(q *pipeline) bool { return q.owner.Medium != Topics || p.owner.Medium != Topics }) {
		return fmt.Sprintf("%s (%s)", name, p.name)
	}
	if len(p.owner.Pipelines) > 1 {
		return fmt.Sprintf("%s (pipelines[%d])", name, p.index)
	}
	return name
}

// isExcused reports whether a record cannot be expected to take effect: retention has deleted it, its store has withdrawn it, or
// its node stays broken.
func (p *pipeline) isExcused(record *occurrence) bool {
	if p.isExpired(record) || p.isWithdrawn(record) {
		return true
	}
	if p.From.Log != nil && int(record.node) <= p.run.Plan.Nodes && !slices.Contains(p.run.Core(), record.node) {
		return true
	}
	return p.To != nil && p.wasDeleted(record.id)
}

func (p *pipeline) isExpired(record *occurrence) bool {
	return record.batch != nil && record.position < record.cluster.ledger.Start(record.partition)
}

func (p *pipeline) checkDurable(record *occurrence) {
	hasEffect := len(record.effects) > 0
	if p.durable != nil && (hasEffect || record.unexcused || !p.isExcused(record)) {
		p.durable.Check(hasEffect, func() string {
			return fmt.Sprintf("the group %s has committed offset %d, but %s%s",
				p.Group, p.committed[record.partition], p.describeMissingEffect(record), p.formatTrail(record.item))
		})
	}
}

// checkOnce allows one effect for each copy of a record, and one for a record whose line a crash has swallowed.
func (p *pipeline) checkOnce(it *item) {
	if p.once != nil {
		p.once.Check(len(it.effects) <= max(len(it.records), 1), func() string {
			return fmt.Sprintf("%s has %d effects in %v%s", quote(it.id), len(it.effects), p.To, p.formatTrail(it))
		})
	}
}

func (p *pipeline) describeMissingEffect(record *occurrence) string {
	text := fmt.Sprintf("%v has no effect in %v", record, p.To)
	for _, id := range p.run.Servers() {
		if slices.ContainsFunc(p.listings[id], func(o *occurrence) bool { return o.item == record.item }) {
			return fmt.Sprintf("%s: %s has printed it, but no line that matches '%s'", text, p.run.Name(id), p.To.Recovered)
		}
	}
	hasEffect := func(it *item) bool { return len(it.effects) > 0 }
	anyMatch := slices.ContainsFunc(p.records, func(o *occurrence) bool { return hasEffect(o.item) })
	if i := slices.IndexFunc(p.order, hasEffect); i >= 0 && !anyMatch {
		text += fmt.Sprintf("; no effect has the ID of a record (the first has %s), so check the patterns", quote(p.order[i].id))
	}
	return text + p.explainAbsence(record)
}

func (p *pipeline) describeLag(record *occurrence) string {
	if offset, ok := p.committed[record.partition]; ok {
		return fmt.Sprintf("the group %s has committed only offset %d, before %v", p.Group, offset, record)
	}
	return fmt.Sprintf("the group %s has committed no offset for %v", p.Group, record)
}

// awaitRecords waits until each record is done or excused. An excuse is no evidence, so the property does not hold in a run with
// nothing else. Faults can do that to a correct consumer, so only a sweep of such runs fails: see StateEvidence.
func (p *pipeline) awaitRecords(isDone, isExcused func(*occurrence) bool, describe func(*occurrence) string) harness.Progress {
	h := newHorizon(p.run, p.source, p.sink)
	var waiting []*occurrence
	allExcused := func() bool {
		return len(waiting) == 0 && !slices.ContainsFunc(p.records, isDone) && slices.ContainsFunc(p.records, isExcused)
	}
	// An ID may be legitimately repeated for ever, so only duplicates up to the horizon hold up the wait.
	isUnchecked := func(it *item) bool {
		return p.hasUncheckedDuplicate(it) && h.includes(it.effects[max(len(it.records), 1)].at)
	}
	return h.guard(harness.Progress{
		Await: func() (progress uint64, done bool) {
			waiting = waiting[:0]
			for _, record := range p.records {
				switch {
				case !h.includes(record.at):
				case isDone(record) || isExcused(record):
					progress++
				default:
					waiting = append(waiting, record)
				}
			}
			return progress, len(waiting) == 0 && !allExcused() && !slices.ContainsFunc(p.order, isUnchecked)
		},
		Excuses: []harness.Excuse{{Name: "every record expired, or came from a broken node", Holds: allExcused}},
		Waiting: func() string {
			if len(waiting) == 0 {
				return describeShortRecovery()
			}
			return fmt.Sprintf("%s (records affected: %d of %d)%s", describe(waiting[0]), len(waiting), len(p.records), p.formatTrail(waiting[0].item))
		},
	})
}

// judge checks what is only certain at the end: transactions commit out of the order of offsets, and an aborted record may be retried.
func (p *pipeline) judge() {
	for _, it := range p.order {
		if p.isolated != nil && len(it.effects) > 0 {
			p.isolated.Check(len(it.records) > 0 || len(it.aborted) == 0, func() string {
				return fmt.Sprintf("%v was aborted, but has an effect in %v; consume with read_committed%s", it.aborted[0], p.To, p.formatTrail(it))
			})
		}
	}
	if p.ordered != nil {
		p.checkOrder()
	}
}

// checkOrder compares first effects only, since a redelivery repeats earlier ones. Effects in different partitions have no order.
func (p *pipeline) checkOrder() {
	type sequence struct {
		from lane
		key  string
		to   model.TopicPartition
	}
	byPosition := func(a, b *occurrence) int { return cmp.Compare(a.position, b.position) }
	latest := map[sequence]*occurrence{} // effects
	for _, record := range slices.SortedStableFunc(slices.Values(p.records), byPosition) {
		if len(record.effects) == 0 || record.key == "" || record != slices.MinFunc(record.records, byPosition) {
			continue
		}
		effect := slices.MinFunc(record.effects, byPosition)
		if !effect.unexcused && p.isExcused(record) {
			continue
		}
		in := sequence{record.lane, record.key, effect.partition}
		if earlier := latest[in]; earlier != nil {
			p.ordered.Check(earlier.position < effect.position, func() string {
				return fmt.Sprintf("%v took effect before %v, an earlier record of the key %s%s",
					record, earlier.records[0], quote(record.key), p.formatTrail(earlier.item, record.item))
			})
		}
		latest[in] = effect
	}
}
