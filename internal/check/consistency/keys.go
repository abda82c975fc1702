package consistency

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// keyHistory is a history of a key-value store, with each read traced to the writes that can have produced its value.
type keyHistory struct {
	*timeline
	options Options
	writers []*writers // by key
	reads   []*read    // by operation; nil if it is not known to have found a particular value
}

// A read is a value that an operation found: a get, a cas that swapped, or a delete that found nothing.
type read struct {
	value checkers.Value
	// sources are the writes that may have been the last to change the value; none stands for the initial state.
	sources []int
	// parts are the writes that the value certainly consists of, the last one first. There are several after appends.
	parts []int
}

func newKeyHistory(h History, o Options) *keyHistory {
	k := &keyHistory{timeline: newTimeline(h, checkers.KVModel().Key), options: o}
	k.writers = collect.Map(k.byKey, func(ops []int) *writers { return k.indexWriters(ops, k.mayWrite) })
	k.reads = make([]*read, len(k.ops))
	for i, op := range k.ops {
		if value, ok := valueFound(op); ok {
			k.reads[i] = k.writers[k.key[i]].trace(value, i, op.Return)
		}
	}
	return k
}

func (k *keyHistory) model() checkers.Model {
	m := checkers.KVModel()
	if k.options.Initial.Found {
		m = m.Holding(k.options.Initial.Text)
	}
	m.Budget = k.options.Budget
	return m
}

func (k *keyHistory) checkLinearizable() checkers.Result {
	return checkers.Linearizable(k.model(), k.Ops)
}

func (k *keyHistory) isWrite(i int) bool {
	_, get := k.ops[i].Input.(checkers.Get)
	return !get
}

// mayWrite reports whether an operation may have changed its key. A delete that found nothing may have left a tombstone.
func (k *keyHistory) mayWrite(i int) bool {
	return k.isWrite(i) && k.ops[i].Outcome != sim.Fail && k.ops[i].Output != checkers.Swapped(false)
}

// writesIfApplied is mayWrite without the operations that a store may treat as no-ops.
func (k *keyHistory) writesIfApplied(i int) bool {
	return k.mayWrite(i) && k.ops[i].Output != checkers.Deleted(false)
}

func (k *keyHistory) filter(key int, keep func(i int) bool) []int {
	return slices.DeleteFunc(slices.Clone(k.byKey[key]), func(i int) bool { return !keep(i) })
}

// valueFound is the value that an operation is known to have found.
func valueFound(op *sim.Op) (checkers.Value, bool) {
	if op.Outcome != sim.OK {
		return checkers.Value{}, false
	}
	if from, ok := valueCompared(op.Input); ok {
		return from, op.Output == checkers.Swapped(true)
	}
	switch op.Input.(type) {
	case checkers.Get:
		v, ok := op.Output.(checkers.Value)
		return v, ok
	case checkers.Delete:
		return checkers.Value{}, op.Output == checkers.Deleted(false)
	}
	return checkers.Value{}, false
}

func valueCompared(input any) (checkers.Value, bool) {
	switch in := input.(type) {
	case checkers.CAS:
		return present(in.From), true
	case checkers.Replace:
		return in.From, true
	}
	return checkers.Value{}, false
}

// valueStored is the value that a write other than an append leaves.
func valueStored(input any) checkers.Value {
	switch in := input.(type) {
	case checkers.Put:
		return present(in.Text)
	case checkers.CAS:
		return present(in.To)
	case checkers.Replace:
		return in.To
	}
	return checkers.Value{}
}

func present(text string) checkers.Value { return checkers.Value{Text: text, Found: true} }

// writers indexes the writes of one key by what they write. Each list is in order of invocation.
type writers struct {
	ops      []*sim.Op
	stored   map[checkers.Value][]int
	appended map[string][]int
	lengths  []int // of the appended texts, each once
	longest  int   // of the stored texts
}

func (k *keyHistory) indexWriters(ops []int, include func(i int) bool) *writers {
	w := &writers{ops: k.ops, stored: map[checkers.Value][]int{k.options.Initial: {none}}, appended: make(map[string][]int),
		longest: len(k.options.Initial.Text)}
	for _, i := range ops {
		if !include(i) {
			continue
		}
		if in, ok := k.ops[i].Input.(checkers.Append); ok && in.Text != "" {
			w.appended[in.Text] = append(w.appended[in.Text], i)
			w.lengths = collect.AppendUnique(w.lengths, len(in.Text))
		} else {
			v := valueStored(k.ops[i].Input)
			v.Found = v.Found || ok // appending nothing creates the key
			w.stored[v], w.longest = append(w.stored[v], i), max(w.longest, len(v.Text))
		}
	}
	return w
}

// trace finds the writes, invoked by a deadline, that can have produced the value that a reader found. Appended texts need
// no delimiter: where a value splits in several ways, its parts end at the ambiguity.
func (w *writers) trace(value checkers.Value, reader int, deadline uint64) *read {
	begun := func(list []int) []int {
		list = list[:sort.Search(len(list), func(n int) bool { return list[n] != none && w.ops[list[n]].Call > deadline })]
		if n, ok := slices.BinarySearch(list, reader); ok {
			return slices.Concat(list[:n], list[n+1:])
		}
		return slices.Clip(list)
	}
	r := &read{value: value}
	if len(w.lengths) == 0 || value.Text == "" {
		if r.sources = begun(w.stored[value]); len(r.sources) == 1 {
			r.parts = r.sources
		}
		return r
	}
	last := make([][]int, len(value.Text)+1) // by length of a prefix: the writes that can have completed it
	last[0] = begun(w.stored[checkers.Value{}])
	for end := range last {
		if end <= w.longest {
			last[end] = append(last[end], begun(w.stored[present(value.Text[:end])])...)
		}
		for _, n := range w.lengths {
			if n <= end && len(last[end-n]) > 0 {
				last[end] = append(last[end], begun(w.appended[value.Text[end-n:end]])...)
			}
		}
	}
	r.sources = last[len(value.Text)]
	for end := len(value.Text); len(last[end]) == 1; {
		part := last[end][0]
		r.parts = append(r.parts, part)
		if part == none {
			break
		}
		in, ok := w.ops[part].Input.(checkers.Append)
		if !ok || in.Text == "" {
			break
		}
		end -= len(in.Text)
	}
	return r
}

func (k *keyHistory) checkEventual() checkers.Result {
	result := nothingRead()
	for i, r := range k.reads {
		if r == nil {
			continue
		}
		if result = k.checkOrigin(i); result.Verdict == checkers.Invalid {
			return result
		}
	}
	for key := range k.byKey {
		finals := k.filter(key, func(i int) bool { return k.reads[i] != nil && !k.isWrite(i) && k.Final(k.ops[i]) })
		equal := func(a, b int) bool { return k.reads[a].value == k.reads[b].value }
		result = checkers.Join(result, k.compareFinalReads(finals, equal, k.mayBeLate))
		for _, i := range finals {
			if result.Verdict == checkers.Invalid {
				return result
			}
			result = checkers.Join(result, k.checkNotSuperseded(i))
		}
	}
	return result
}

// checkOrigin checks that a read's value was written, each part of it once.
func (k *keyHistory) checkOrigin(i int) checkers.Result {
	r := k.reads[i]
	if len(r.parts) > 1 {
		parts := slices.Sorted(slices.Values(r.parts))
		for n, w := range parts[1:] {
			if w == parts[n] {
				return k.violation("duplicated append", []int{w, i}, "%s contains %s twice", k.describe(i), k.describe(w))
			}
		}
	}
	if len(r.sources) > 0 {
		return valid()
	}
	all := k.indexWriters(k.byKey[k.key[i]], k.isWrite).trace(r.value, i, math.MaxUint64)
	for _, w := range slices.Concat(all.parts, all.sources) {
		switch {
		case w == none:
		case !k.mayWrite(w):
			return k.violation("aborted read", []int{w, i}, "%s saw the value of %s, which failed", k.describe(i), k.describe(w))
		case k.completedBefore(i, w):
			return k.violation("future read", []int{w, i}, "%s saw the value of %s, which had not begun", k.describe(i), k.describe(w))
		}
	}
	return k.violation("invented value", []int{i}, "%s saw a value that no write produced", k.describe(i))
}

// mayBeLate reports whether b's value can be due to a write that took effect after the read a.
func (k *keyHistory) mayBeLate(a, b int) bool {
	ops := k.byKey[k.key[a]]
	unsettled := func(w int) bool { return w != none && !k.completedBefore(w, a) }
	first, second := k.reads[a], k.reads[b]
	if len(second.sources) > 1 {
		// The write cannot be identified, but the value can: it is not new if it was there after the last write, and a's is old.
		quiet := k.quietSince(k.filter(k.key[a], k.mayWrite))
		seen := slices.ContainsFunc(ops, func(i int) bool {
			return k.reads[i] != nil && k.reads[i].value == second.value && k.ops[i].Call > quiet && k.completedBefore(i, a)
		})
		if seen && !slices.ContainsFunc(first.sources, unsettled) {
			return false
		}
	}
	return slices.ContainsFunc(slices.Concat(second.sources, second.parts), func(w int) bool {
		return unsettled(w) && !slices.ContainsFunc(ops, func(i int) bool {
			return k.reads[i] != nil && k.completedBefore(i, a) && slices.Contains(k.reads[i].parts, w)
		})
	})
}

// checkNotSuperseded checks that a final read does not return a value that an acknowledged write has replaced.
func (k *keyHistory) checkNotSuperseded(final int) checkers.Result {
	r := k.reads[final]
	missing := k.filter(k.key[final], func(w int) bool {
		return k.writesIfApplied(w) && k.completedBefore(w, final) && !slices.Contains(r.parts, w)
	})
	var result checkers.Result
	for _, source := range slices.Backward(r.sources) {
		lost, reader, why := k.findSuccessor(source, missing)
		if lost == none {
			return valid()
		}
		if result.Verdict != checkers.Invalid {
			result = k.violation("lost write", []int{source, reader, lost, final}, "%s was acknowledged and then lost: the final read %s returned %s",
				k.describe(lost), k.describe(final), why)
		}
	}
	return result
}

// findSuccessor finds one of these writes that supersedes source, or none. Real time alone proves nothing: replicas may order
// writes by logical clocks.
func (k *keyHistory) findSuccessor(source int, writes []int) (successor, reader int, why string) {
	if len(writes) == 0 {
		return none, none, ""
	}
	if source == none {
		return writes[len(writes)-1], none, "the initial state"
	}
	firstReader := make(map[int]int) // by session
	for _, i := range slices.Backward(k.byKey[k.key[source]]) {
		if k.reads[i] != nil && slices.Contains(k.reads[i].parts, source) {
			firstReader[k.session[i]] = i
		}
	}
	node := k.Node(k.ops[source])
	for _, w := range slices.Backward(writes) {
		reader, hasRead := firstReader[k.session[w]]
		switch {
		case k.acknowledged(source) && source < w && k.session[source] == k.session[w]:
			return w, none, "the value of " + k.describe(source) + ", an earlier write of the same session"
		case node != sim.Nobody && node == k.Node(k.ops[w]) && k.completedBefore(source, w):
			return w, none, "the value of " + k.describe(source) + ", an earlier write at the same node"
		case hasRead && reader <= w && w != source:
			return w, reader, "the value of " + k.describe(source) + ", which the writer had already read"
		}
	}
	return none, none, ""
}

// checkSession derives from the session guarantees which writes each read must reflect, and so which write of a key is older
// than which. A read of the initial state despite such a write, or a cycle, is a violation. This is the test for causal
// convergence of Bouajjani et al. (POPL 2017), with an order of writes per key.
func (k *keyHistory) checkSession() checkers.Result {
	c, result := newCausality(k.timeline, collect.Map(k.reads, func(r *read) []int {
		if r == nil {
			return nil
		}
		return r.parts
	}))
	if c == nil {
		return result
	}
	older := make(graph, len(k.ops)) // edges between writes, each with the read that demands it
	for key, ops := range k.byKey {
		writes := c.groupByChain(k.filter(key, k.writesIfApplied))
		for _, i := range ops {
			if k.reads[i] == nil && !k.mayWrite(i) {
				continue
			}
			visible := c.latestBefore(writes, i)
			if k.mayWrite(i) {
				for _, w := range visible {
					older.add(w, i, none)
				}
			}
			if k.reads[i] == nil {
				continue
			}
			sources, missed := c.unhiddenSources(i, k.reads[i].sources, visible)
			if len(sources) == 0 {
				return c.missedWrite(i, missed, "returned a value older than "+k.describe(missed), k.reads[i].parts...)
			}
			for _, w := range visible {
				if len(sources) == 1 && w != sources[0] {
					older.add(w, sources[0], i)
				}
			}
		}
	}
	cycle := older.findCycle()
	if cycle == nil {
		return valid()
	}
	last := slices.MaxFunc(cycle, func(a, b edge) int { return cmp.Compare(a.reason, b.reason) })
	var others []int
	for _, e := range cycle {
		others = append(others, e.from, e.reason)
	}
	return c.missedWrite(last.reason, last.from, "returned a value that other reads show to be older than "+k.describe(last.from), others...)
}
