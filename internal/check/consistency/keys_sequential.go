package consistency

import (
	"math"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// A link says that no write of the key comes between a source and an operation that found its value.
type link struct{ source, reader int }

func (k *keyHistory) checkSequential() checkers.Result {
	if checkers.Linearizable(k.model(), k.separateSteps()).Verdict == checkers.Valid {
		return valid()
	}
	if len(k.ops) > maxOrdered {
		return k.tooLong("sequential consistency")
	}
	roles, links := k.findLinks()
	p := k.inferOrder(roles, links)
	if p.cycle != nil {
		return k.cycleViolation(notSequential, noOrder, p.cycle)
	}
	linksByKey, linked := make([][]link, len(k.byKey)), newBits(len(k.ops))
	urgency := make([]uint64, len(k.ops))
	for i := range urgency {
		urgency[i] = k.completion(i)
	}
	for _, l := range links {
		linksByKey[k.key[l.reader]] = append(linksByKey[k.key[l.reader]], l)
		if linked.set(l.reader); l.source != none {
			urgency[l.source] = min(urgency[l.source], k.completion(l.reader))
		}
	}
	s := &search[checkers.Value]{timeline: k.timeline, roles: roles, before: p.before, budget: k.options.Budget, apply: k.apply}
	s.readOnly = func(i int) bool { return !k.writesIfApplied(i) }
	s.extends = func(i int) bool {
		_, appends := k.ops[i].Input.(checkers.Append)
		return appends && !linked.has(i)
	}
	s.spoils = func(w int, after checkers.Value) bool {
		past := func(source int) bool { return source == none || source == w || s.placed.has(source) }
		return slices.ContainsFunc(linksByKey[k.key[w]], func(l link) bool {
			return l.reader != w && l.source != w && !s.placed.has(l.reader) && past(l.source)
		}) || slices.ContainsFunc(k.byKey[k.key[w]], func(i int) bool {
			// A read with several sources needs one that is still to come. A delete that found nothing creates no absence.
			r := k.reads[i]
			return r != nil && len(r.sources) > 1 && !past(i) && r.value != after &&
				!slices.ContainsFunc(r.sources, func(source int) bool { return !past(source) && !s.readOnly(source) })
		})
	}
	return s.run(k.options.Initial, func(i int) uint64 { return urgency[i] })
}

// findLinks returns the links that values prove, and the role of each operation.
func (k *keyHistory) findLinks() (roles []role, links []link) {
	roles = make([]role, len(k.ops))
	vague := make([]bool, len(k.byKey)) // an outcome may be due to a write that cannot be identified
	known := make(map[link]bool)
	var follow func(reader int, r *read)
	follow = func(reader int, r *read) {
		key := k.key[reader]
		for _, part := range r.parts {
			if l := (link{part, reader}); !known[l] && part != reader {
				known[l], links = true, append(links, l)
			}
			if reader = part; part == none || roles[part] == required {
				continue
			}
			roles[part] = required
			if from, ok := valueCompared(k.ops[part].Input); ok && !k.acknowledged(part) {
				follow(part, k.writers[key].trace(from, part, math.MaxUint64))
			}
		}
		if reader != none {
			_, appends := k.ops[reader].Input.(checkers.Append)
			vague[key] = vague[key] || appends || len(r.parts) == 0
		}
	}
	for i, op := range k.ops {
		if op.Outcome != sim.OK {
			continue
		}
		if roles[i] = required; k.reads[i] != nil {
			follow(i, k.reads[i])
		} else if op.Output == checkers.Swapped(false) || op.Output == checkers.Deleted(true) {
			vague[k.key[i]] = true
		}
	}
	for i := range k.ops {
		if roles[i] == omitted && k.mayWrite(i) && vague[k.key[i]] {
			roles[i] = optional
		}
	}
	return roles, links
}

// inferOrder applies two rules until nothing changes: a write that precedes a reader precedes its source, and a write that
// follows the source follows the reader.
func (k *keyHistory) inferOrder(roles []role, links []link) *precedence {
	p := newPrecedence(k.timeline)
	for _, l := range links {
		if l.source != none {
			p.require(l.source, l.reader, none)
		}
	}
	writes := make([][]int, len(k.byKey))
	for key := range writes {
		writes[key] = k.filter(key, func(i int) bool { return roles[i] == required && k.writesIfApplied(i) })
	}
	for changed := true; changed; {
		changed = false
		for _, l := range links {
			for _, w := range writes[k.key[l.reader]] {
				switch {
				case w == l.source || w == l.reader:
				case l.source == none || p.before[w].has(l.source):
					changed = p.require(l.reader, w, l.source) || changed
				case p.before[l.reader].has(w):
					changed = p.require(w, l.source, l.reader) || changed
				}
			}
		}
	}
	return p
}

// apply is one key's sequential specification. A write of unknown outcome fits only where it takes effect.
func (k *keyHistory) apply(v checkers.Value, i int) (checkers.Value, bool) {
	op := k.ops[i]
	if from, ok := valueCompared(op.Input); ok {
		if op.Output == checkers.Swapped(false) {
			return v, v != from
		}
		return valueStored(op.Input), v == from
	}
	switch in := op.Input.(type) {
	case checkers.Get:
		return v, k.reads[i] == nil || k.reads[i].value == v
	case checkers.Append:
		return present(v.Text + in.Text), true
	case checkers.Delete:
		return checkers.Value{}, op.Output != checkers.Deleted(!v.Found)
	}
	return valueStored(op.Input), true
}
