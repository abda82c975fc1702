package isolation

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/seedbed-sim/seedbed/checkers/internal/listtext"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// txnHistory is a history of transactions, and what is inferred from it.
type txnHistory struct {
	decode Decoder
	steps  []Step // the buffer of decodeSteps

	txns    []txn // in order of invocation
	keys    []listKey
	appends []listAppend // in order of invocation
	reads   []listRead   // in order of invocation
	byKey   struct{ appends, reads []int32 }

	edges   []txnEdge
	timed   []txnEdge         // between writers of registers, by the clock
	because map[txnEdge]int32 // who has seen what an edge between registers rests on
	helpers int32             // nodes of the graph that are no transactions; their numbers follow those of the transactions
	order   TxnOrder          // what edges of kind order stand for

	registers bool           // and no lists: appends are writes
	texts     []string       // the elements that are no numbers, from math.MinInt on
	numbers   map[string]int // of these

	found [anomalyKinds][txnOrders]*txnFinding // the smallest of each
	stamp []int32                              // by append or transaction: the last round in which it was met
	round int32
}

// none is no append, no transaction, no place.
const none = -1

type txn struct {
	op        *sim.Op
	committed bool // it ended well, or somebody read what it appended
}

type listKey struct {
	name    string
	appends []int32 // by element
	reads   []int32
	longest []int   // the longest list that was read
	by      int32   // the transaction that read it
	order   []int32 // the appends that longest consists of; none: nobody's
	settled int     // up to here all reads that get so far agree, and each element is somebody's, and there once

	// The appends of the transaction that is being read.
	txn, count, first, last int32
}

type listAppend struct {
	element  int
	key, txn int32
	seq      int32 // how many its transaction has for this key before it
	next     int32 // its transaction's next one for this key
	at       int32 // its place in the settled part of the order
}

// listRead is a read by a committed transaction. The elements that it has appended itself are mostly at the end of what it
// reads, and then are not in list: others may come to be before them until it commits.
type listRead struct {
	list     []int
	mine     int32 // how many of its own come after list
	key, txn int32
	own      int32 // how many appends its transaction has for this key before it
	first    int32 // the first append of its transaction for this key, before it or after
}

// whole is the list as it was read.
func (r *listRead) whole() []int { return r.list[:len(r.list)+int(r.mine)] }

// newTxnHistory has the transactions, and room for what they do.
func newTxnHistory(in Input) *txnHistory {
	h := &txnHistory{decode: in.Decode, txns: make([]txn, len(in.Ops))}
	appends, reads := 0, 0
	for _, op := range in.Ops {
		for _, m := range h.decodeSteps(op) {
			if m.Writes {
				appends++
			} else {
				reads++
			}
		}
	}
	h.appends = make([]listAppend, 0, appends)
	h.reads = make([]listRead, 0, reads)
	h.edges = make([]txnEdge, 0, appends+2*reads)
	for i, op := range in.Ops {
		if op.Outcome == sim.OK && op.Return < op.Call {
			panic(fmt.Sprintf("checkers: #%d of %v ends at step %d, before it began at %d", op.ID, op.Client, op.Return, op.Call))
		}
		h.txns[i] = txn{op: op, committed: op.Outcome == sim.OK}
	}
	return h
}

// keysByName finds the number of a key, or gives it one.
func (h *txnHistory) keysByName() func(name string) int32 {
	byName := make(map[string]int32)
	return func(name string) int32 {
		k, ok := byName[name]
		if !ok {
			k = int32(len(h.keys))
			byName[name] = k
			h.keys = append(h.keys, listKey{name: name, by: none, txn: none})
		}
		return k
	}
}

// readTxns sorts out what a history of transactions on lists consists of. Lists are not copied.
func readTxns(in Input) *txnHistory {
	h := newTxnHistory(in)
	key := h.keysByName()
	for i := range h.txns {
		t, op := int32(i), h.txns[i].op
		read := len(h.reads)
		for _, m := range h.decodeSteps(op) {
			switch {
			case m.Writes && m.HasText:
				h.append(t, key(m.Key), h.number(m.Text))
			case m.Writes:
				h.append(t, key(m.Key), m.Element)
			case op.Outcome != sim.OK || op.Output == nil: // its result is unknown
			case m.HasText:
				h.read(t, key(m.Key), collect.Map(m.Texts, h.number))
			default:
				h.read(t, key(m.Key), m.List)
			}
		}
		for i := read; i < len(h.reads); i++ {
			if k := &h.keys[h.reads[i].key]; k.txn == t {
				h.reads[i].first = k.first
			}
		}
	}
	h.group()
	h.stamp = make([]int32, max(len(h.appends), len(h.txns)))
	return h
}

func (h *txnHistory) append(t, key int32, element int) {
	k, id := &h.keys[key], int32(len(h.appends))
	if k.txn != t {
		k.txn, k.count, k.first = t, 0, id
	} else {
		h.appends[k.last].next = id
	}
	h.appends = append(h.appends, listAppend{element: element, key: key, txn: t, seq: k.count, next: none, at: none})
	k.count++
	k.last = id
}

func (h *txnHistory) read(t, key int32, list []int) {
	r := listRead{list: list, key: key, txn: t, first: none}
	if k := &h.keys[key]; k.txn == t {
		r.own = k.count
		if others := len(list) - int(r.own); others >= 0 {
			id := k.first
			for i := others; i < len(list) && h.appends[id].element == list[i]; i++ {
				id = h.appends[id].next
				r.mine++
			}
			if r.mine < r.own {
				r.mine = 0
			}
			r.list = list[:len(list)-int(r.mine)]
		}
	}
	h.reads = append(h.reads, r)
}

// group gives each key its appends and reads.
func (h *txnHistory) group() {
	h.byKey.appends = make([]int32, len(h.appends))
	h.byKey.reads = make([]int32, len(h.reads))
	appends, reads := make([]int32, len(h.keys)), make([]int32, len(h.keys))
	for i := range h.appends {
		appends[h.appends[i].key]++
	}
	for i := range h.reads {
		reads[h.reads[i].key]++
	}
	a, r := int32(0), int32(0)
	for i := range h.keys {
		k := &h.keys[i]
		k.appends = h.byKey.appends[a : a : a+appends[i]]
		k.reads = h.byKey.reads[r : r : r+reads[i]]
		a, r = a+appends[i], r+reads[i]
	}
	for i := range h.appends {
		k := &h.keys[h.appends[i].key]
		k.appends = append(k.appends, int32(i))
	}
	for i := range h.reads {
		k := &h.keys[h.reads[i].key]
		k.reads = append(k.reads, int32(i))
	}
	for i := range h.keys {
		k := &h.keys[i]
		byElement := func(a, b int32) int { return cmp.Compare(h.appends[a].element, h.appends[b].element) }
		if !slices.IsSortedFunc(k.appends, byElement) {
			slices.SortStableFunc(k.appends, byElement)
		}
		for j := 1; j < len(k.appends); j++ {
			a, b := &h.appends[k.appends[j-1]], &h.appends[k.appends[j]]
			if a.element == b.element {
				panic(h.tell("checkers: %v is appended to %s by %s and by %s", a.element, k.name, h.name(a.txn), h.name(b.txn)))
			}
		}
	}
}

// appended is the append that put an element into a list, or none.
func (h *txnHistory) appended(k *listKey, element int) int32 {
	i, ok := slices.BinarySearchFunc(k.appends, element, func(id int32, e int) int {
		return cmp.Compare(h.appends[id].element, e)
	})
	if !ok {
		return none
	}
	return k.appends[i]
}

// settle finds the order of a key's appends, as far as all reads agree on it, and whose appends were read.
func (h *txnHistory) settle(key int32) {
	k := &h.keys[key]
	for _, id := range k.reads {
		if r := &h.reads[id]; k.by == none || len(r.list) > len(k.longest) {
			k.longest, k.by = r.list, r.txn
		}
	}
	k.settled = len(k.longest)
	k.order = make([]int32, len(k.longest))
	dirty := len(k.longest) // the first element of a failed transaction
	h.round++
	for i, e := range k.longest {
		id := h.appended(k, e)
		k.order[i] = id
		switch {
		case id == none || h.stamp[id] == h.round:
			k.settled = min(k.settled, i)
		case h.txns[h.appends[id].txn].op.Outcome == sim.Fail:
			dirty = min(dirty, i)
		default:
			h.txns[h.appends[id].txn].committed = true
		}
		if id != none {
			h.stamp[id] = h.round
		}
	}
	wrong := k.settled // the first element that is nobody's, or a second time there
	for _, id := range k.reads {
		r := &h.reads[id]
		agreed := len(r.list)
		if !slices.Equal(r.list, k.longest[:agreed]) {
			agreed = 0
			for r.list[agreed] == k.longest[agreed] {
				agreed++
			}
			k.settled = min(k.settled, agreed)
			h.incompatible(k, r, agreed)
		}
		if agreed < len(r.list) || agreed > min(wrong, dirty) {
			h.inspect(k, r, agreed)
		}
		if r.first != none {
			h.internal(k, r, agreed)
		}
	}
	for i, id := range k.order[:k.settled] {
		h.appends[id].at = int32(i)
	}
}

// at is the append at a place of a list that was read, the first agreed of which are as in the longest one.
func (h *txnHistory) at(k *listKey, r *listRead, i, agreed int) int32 {
	if i < agreed {
		return k.order[i]
	}
	return h.appended(k, r.list[i])
}

func (h *txnHistory) incompatible(k *listKey, r *listRead, agreed int) {
	h.find(IncompatibleOrder, len(r.list), func() (string, []int32) {
		return h.tell("%s read %s as %s, but %s read it with %v in place of %v%s", h.name(r.txn), k.name, h.list(r.whole()),
			h.name(k.by), k.longest[agreed], r.list[agreed], listtext.OmittedPosition(r.whole(), agreed)), []int32{r.txn, k.by}
	}, k)
}

// inspect looks at each element of a list that was read.
func (h *txnHistory) inspect(k *listKey, r *listRead, agreed int) {
	h.round++
	for i, e := range r.list {
		id := h.at(k, r, i, agreed)
		switch {
		case id == none:
			h.find(Garbage, len(r.list), func() (string, []int32) {
				return h.tell("%s read %v in %s, which was never appended", h.name(r.txn), e, k.name), []int32{r.txn}
			}, k)
			continue
		case h.stamp[id] == h.round:
			h.duplicate(k, r, &h.appends[id])
		case h.txns[h.appends[id].txn].op.Outcome == sim.Fail:
			w := h.appends[id].txn
			h.find(G1a, len(r.list), func() (string, []int32) {
				return h.tell("%s read %v in %s, which %s appended, and %s failed", h.name(r.txn), e, k.name,
					h.name(w), h.name(w)), []int32{w, r.txn}
			}, k)
		default:
			h.txns[h.appends[id].txn].committed = true
		}
		h.stamp[id] = h.round
	}
}

func (h *txnHistory) duplicate(k *listKey, r *listRead, a *listAppend) {
	h.find(Duplicate, len(r.list), func() (string, []int32) {
		return h.tell("%s read %v twice in %s, at %s", h.name(r.txn), a.element, k.name, listtext.Positions(r.whole(), a.element)), []int32{r.txn, a.txn}
	}, k)
}

// internal looks for a transaction's own elements in a list that it read: those appended before, in their order, and no
// others.
func (h *txnHistory) internal(k *listKey, r *listRead, agreed int) {
	expected := r.first // the next of its own
	if r.mine > 0 {
		expected = none
	}
	for i := range r.list {
		id := h.at(k, r, i, agreed)
		if id == none || h.appends[id].txn != r.txn {
			continue
		}
		a := &h.appends[id]
		switch {
		case a.seq >= r.own:
			h.find(Internal, len(r.list), func() (string, []int32) {
				return h.tell("%s read %v in %s before it appended it", h.name(r.txn), a.element, k.name), []int32{r.txn}
			}, k)
			return
		case expected == none:
			h.duplicate(k, r, a)
			return
		case id != expected:
			h.find(Internal, len(r.list), func() (string, []int32) {
				return h.tell("%s appended %v to %s before %v, and then read it as %s", h.name(r.txn),
					h.appends[expected].element, k.name, a.element, h.list(r.whole())), []int32{r.txn}
			}, k)
			return
		}
		expected = a.next
	}
	if r.mine == 0 && expected != none && h.appends[expected].seq < r.own {
		h.find(Internal, len(r.list), func() (string, []int32) {
			return h.tell("%s appended %v to %s, and then read it as %s", h.name(r.txn), h.appends[expected].element, k.name,
				h.list(r.whole())), []int32{r.txn}
		}, k)
	}
}

// tell says something in which each int is an element.
func (h *txnHistory) tell(format string, args ...any) string {
	for i, a := range args {
		if e, ok := a.(int); ok {
			args[i] = h.element(e)
		}
	}
	return fmt.Sprintf(format, args...)
}

// element is what an element looks like.
func (h *txnHistory) element(e int) string {
	if i := e - math.MinInt; i >= 0 && i < len(h.texts) {
		return listtext.Element(h.texts[i])
	}
	return strconv.Itoa(e)
}

func (h *txnHistory) list(list []int) string { return listtext.Format(list, h.element) }

// number is the element that stands for a text: the number that it is, or else one of the lowest that there are.
func (h *txnHistory) number(text string) int {
	if n, err := strconv.Atoi(text); err == nil && strconv.Itoa(n) == text {
		return n
	}
	n, known := h.numbers[text]
	if !known {
		if h.numbers == nil {
			h.numbers = make(map[string]int)
		}
		n = math.MinInt + len(h.texts)
		h.numbers[text], h.texts = n, append(h.texts, text)
	}
	return n
}

func (h *txnHistory) name(t int32) string { return fmt.Sprintf("#%d", h.txns[t].op.ID) }

// txnFinding is the smallest anomaly of its kind so far.
type txnFinding struct {
	size int
	tell func() (proof string, txns []int32)
	keys []*listKey
}

// find records an anomaly, if none of its kind is as small.
func (h *txnHistory) find(kind AnomalyKind, size int, tell func() (string, []int32), keys ...*listKey) {
	if best := h.found[kind][DataOrder]; best == nil || size < best.size {
		h.found[kind][DataOrder] = &txnFinding{size, tell, keys}
	}
}

// anomalies tells what was found.
func (h *txnHistory) anomalies() []Anomaly {
	var all []Anomaly
	for kind := range h.found {
		for order, f := range h.found[kind] {
			if f == nil {
				continue
			}
			a := Anomaly{Kind: AnomalyKind(kind), Order: TxnOrder(order)}
			var txns []int32
			a.Proof, txns = f.tell()
			slices.Sort(txns)
			for _, t := range slices.Compact(txns) {
				a.Ops = append(a.Ops, h.txns[t].op)
			}
			for _, k := range f.keys {
				a.Keys = append(a.Keys, k.name)
			}
			all = append(all, a)
			break // without the order of sessions or real time, if there is one
		}
	}
	return all
}
