package checkers

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// registerPass goes through the history of one key once, and keeps what the key may hold by now, with those of the operations
// under way that this takes, as pass does for any model. That the key is overwritten by some operations, and only looked at
// by others, keeps these leads few, so that twenty clients at a time are no trouble:
//
//   - What changes nothing takes effect as soon as it fits.
//   - A write under way need not be placed when it ends, if another write has come since it began: it may have been right
//     before that, where nobody has seen it. Nor need one be placed that has met a value which it leaves as it is: a Delete of
//     what is absent, an Append to what nobody has found. Such writes are idle. They may still take effect later, as long as
//     they have not ended.
//   - Of equal operations under way the one that ends first is taken first.
//   - Of two leads to one value the one is dropped that can do nothing which the other cannot.
type registerPass struct {
	*search
	thrift
	deeds  []deed // by call
	left   int    // steps left
	most   int    // leads
	kinds  []*unseenKind
	full   bool // some kinds have no room in a lead's used
	values *keyValues

	open    [mostOpen]int // the known calls under way, by their bit
	taken   uint64        // the bits in use
	looks   uint64        // those that change nothing
	writes  uint64        // those that take effect whatever the key holds
	earlier [mostOpen]uint64
	leads   []registerLead
	byValue [][]int32         // the leads to each value
	held    []int32           // what the key may hold where no lead goes on
	rank    int               // of the event that is looked at
	guards  [usedWords]uint64 // the highest bit of each field of used
}

// deed is a call as a key sees it.
type deed struct {
	needs  need
	value  int32 // that it needs to find, or not to find; the text, if it is extended by one
	leaves int32 // what the key holds after it, or one of these
	kind   int32 // of an unknown outcome, in kinds
}

type need uint8

const (
	anything need = iota
	exactly
	otherThan
)

// What a deed leaves that is no value.
const (
	unchanged = -1 // it only looks
	extended  = -2 // what the key held, with a text behind it
)

// unseenKind are equal operations of unknown outcome. Leads count how many of them they have used.
type unseenKind struct {
	deed
	calls []int
	begun int
	most  int // how many of them a lead can count; 0: there was no room for any
	word  int // of its count in a lead's used
	shift int
}

type registerLead struct {
	value  int32
	kept   bool              // it has placed the call that ends, or could do without
	moot   bool              // another lead can do all that this one can
	placed uint64            // of the calls under way
	idle   uint64            // of the writes under way: they may count as done
	used   [usedWords]uint64 // unknown outcomes, by kind; each count has a bit to spare
	uses   int32             // of them all
	last   *registerPlacing
}

// registerPlacing is a call in an order, behind those before it.
type registerPlacing struct {
	i, rank int32
	before  *registerPlacing
}

// overwrites tells whether a deed takes effect whatever the key holds.
func (d *deed) overwrites() bool { return d.needs == anything && d.leaves >= 0 }

// fits tells whether a deed can happen while the key holds a value.
func (d *deed) fits(value int32) bool {
	return d.needs == anything || (d.needs == exactly) == (d.value == value)
}

// checkAsRegister judges the calls of one key, as Model.once.
func (s *search) checkAsRegister(first Value, budget int) (found passage, stuck int, ok bool) {
	deeds, values := deedsOf(first, s.calls)
	for _, round := range registerRounds {
		p := newRegisterPass(s, round.thrift, deeds, values, cheaper*budget)
		p.most = round.most
		switch stuck, ok := p.run(); {
		case !ok:
		case stuck == none && p.thrift != lavish:
			return p, none, true
		case stuck != none && (p.thrift == lavish || p.thrift == exact && !p.full):
			return p, stuck, true
		}
	}
	return nil, 0, true
}

// registerRounds are what decides most, soonest first. Where only the most promising leads are kept, an order that is found
// is one, and nothing else is said.
var registerRounds = [...]struct {
	thrift
	most int
}{{fewest, 32}, {fewest, 512}, {lavish, math.MaxInt}, {exact, math.MaxInt}}

const (
	usedWords = 4
	mostUsed  = 10 // bits of a count
)

func newRegisterPass(s *search, t thrift, deeds []deed, values *keyValues, budget int) *registerPass {
	p := &registerPass{search: s, thrift: t, deeds: deeds, values: values, left: budget, byValue: make([][]int32, len(values.texts))}
	byDeed := make(map[deed]*unseenKind)
	for i := range s.calls {
		d := deeds[i]
		if !s.calls[i].unseen() || d.leaves == unchanged {
			continue
		}
		d.kind = none
		k := byDeed[d]
		if k == nil {
			k = &unseenKind{deed: d}
			byDeed[d], p.kinds = k, append(p.kinds, k)
		}
		k.calls = append(k.calls, i)
	}
	at := 0
	for n, k := range p.kinds {
		for _, i := range k.calls {
			deeds[i].kind = int32(n)
		}
		width := min(bits.Len(uint(len(k.calls))), mostUsed)
		if at%64+width >= 64 {
			at += 64 - at%64
		}
		if k.word, k.shift = at/64, at%64; k.word < usedWords {
			k.most = 1<<width - 1
			at += width + 1
			p.guards[k.word] |= 1 << (k.shift + width)
		}
		p.full = p.full || k.most < len(k.calls)
	}
	p.addLead(registerLead{kept: true})
	return p
}

// run returns the first call that fits nowhere before its end, or none. It is false if the budget does not suffice, or if too
// many calls are under way at a time.
func (p *registerPass) run() (stuck int, ok bool) {
	for rank, id := range p.rankEvents() {
		p.rank = rank
		switch {
		case id >= 0:
			if !p.beginCall(id) {
				return 0, false
			}
		case p.calls[^id].unseen():
			return none, true // these are last
		default:
			if !p.endCall(^id) {
				return 0, false
			}
			if len(p.leads) == 0 {
				return ^id, true
			}
		}
	}
	return none, true
}

func (p *registerPass) beginCall(i int) (ok bool) {
	d := &p.deeds[i]
	if p.calls[i].unseen() {
		if d.kind != none {
			p.kinds[d.kind].begun++
		}
		return true
	}
	slot := bits.TrailingZeros64(^p.taken)
	if slot == mostOpen {
		return false
	}
	bit := uint64(1) << slot
	p.open[slot], p.earlier[slot] = i, 0
	if d.leaves == unchanged {
		p.looks |= bit
		for at := range p.leads {
			if l := &p.leads[at]; d.fits(l.value) {
				l.placed |= bit
				l.last = p.placing(i, l.last)
			}
		}
	} else {
		for rest := p.taken &^ p.looks; rest != 0; rest &= rest - 1 {
			other := bits.TrailingZeros64(rest)
			switch j := p.open[other]; {
			case p.deeds[j] != *d:
			case p.calls[j].ret <= p.calls[i].ret:
				p.earlier[slot] |= 1 << other
			default:
				p.earlier[other] |= bit
			}
		}
		if d.needs == anything {
			p.writes |= bit
			for at := range p.leads {
				if l := &p.leads[at]; p.values.valueAfter(d, l.value) == l.value {
					l.idle |= bit
				}
			}
		}
	}
	p.taken |= bit
	return true
}

func (p *registerPass) placing(i int, before *registerPlacing) *registerPlacing {
	return &registerPlacing{int32(i), int32(p.rank), before}
}

// endCall keeps the leads by which a call is over. It is false if there are too many on the way.
func (p *registerPass) endCall(i int) (ok bool) {
	slot := slices.Index(p.open[:], i)
	bit := uint64(1) << slot
	for at := range p.leads {
		p.leads[at].kept = (p.leads[at].placed|p.leads[at].idle)&bit != 0
	}
	for at := 0; at < len(p.leads); at++ {
		if l := p.leads[at]; !l.moot && l.placed&bit == 0 && len(p.leads)/8 <= p.most {
			p.extendLead(&l, bit)
		}
		if p.left < 0 {
			return false
		}
	}
	all := p.leads
	p.held = p.held[:0]
	for at := range all {
		if v := all[at].value; !slices.Contains(p.held, v) {
			p.held = append(p.held, v)
		}
	}
	p.leads = make([]registerLead, 0, len(all))
	for v := range p.byValue {
		p.byValue[v] = p.byValue[v][:0]
	}
	p.open[slot] = none
	p.taken, p.looks, p.writes = p.taken&^bit, p.looks&^bit, p.writes&^bit
	for other := range p.earlier {
		p.earlier[other] &^= bit
	}
	kept := slices.DeleteFunc(all, func(l registerLead) bool { return !l.kept || l.moot })
	if len(kept) > p.most {
		slices.SortStableFunc(kept, func(a, b registerLead) int {
			return cmp.Or(cmp.Compare(a.uses, b.uses), cmp.Compare(p.countSettled(&b), p.countSettled(&a)))
		})
		kept = kept[:p.most]
	}
	for _, l := range kept {
		l.placed, l.idle = l.placed&^bit, l.idle&^bit
		p.addLead(l)
	}
	return true
}

// countSettled is how many of the calls under way are of no more concern to a lead.
func (p *registerPass) countSettled(l *registerLead) int {
	return bits.OnesCount64(l.placed&p.looks) + bits.OnesCount64(l.idle)
}

// extendLead adds where a lead leads with one more call, while the one with this bit ends. A lead by which that is over is kept
// where it comes to be so: from there on all else can as well come later.
func (p *registerPass) extendLead(l *registerLead, ending uint64) {
	over := l.idle&ending != 0
	for rest := p.taken &^ (p.looks | l.placed); rest != 0; rest &= rest - 1 {
		slot := bits.TrailingZeros64(rest)
		i := p.open[slot]
		if p.earlier[slot]&^l.placed != 0 || !p.deeds[i].fits(l.value) {
			continue
		}
		next := *l
		next.placed |= 1 << slot
		next.idle &^= 1 << slot
		p.placeCall(&next, i, ending, over)
	}
	for _, k := range p.kinds {
		used := k.count(l)
		if used == k.begun || used == k.most && p.thrift != lavish || !k.fits(l.value) {
			continue
		}
		next := *l
		if p.thrift != lavish {
			next.used[k.word] += 1 << k.shift
			next.uses++
		}
		p.placeCall(&next, k.calls[used], ending, over)
	}
}

// placeCall is the end of extendLead: a lead has taken a call.
func (p *registerPass) placeCall(l *registerLead, i int, ending uint64, over bool) {
	d := &p.deeds[i]
	l.value = p.values.valueAfter(d, l.value)
	l.last = p.placing(i, l.last)
	if d.overwrites() {
		l.idle = p.writes &^ l.placed
	}
	for rest := p.writes &^ (l.placed | l.idle); rest != 0; rest &= rest - 1 {
		if p.values.valueAfter(&p.deeds[p.open[bits.TrailingZeros64(rest)]], l.value) == l.value {
			l.idle |= rest & -rest
		}
	}
	for rest := p.looks &^ l.placed; rest != 0; rest &= rest - 1 {
		if j := p.open[bits.TrailingZeros64(rest)]; p.deeds[j].fits(l.value) {
			l.placed |= rest & -rest
			l.last = p.placing(j, l.last)
		}
	}
	l.kept = l.placed&ending != 0 || !over && l.idle&ending != 0
	p.addLead(*l)
}

// addLead adds a lead unless there is one that can do as much.
func (p *registerPass) addLead(l registerLead) {
	others := p.byValue[l.value]
	p.left -= 1 + len(others)/16
	kept := others[:0]
	for n, at := range others {
		other := &p.leads[at]
		if p.covers(other, &l) {
			other.kept = other.kept || l.kept
			p.byValue[l.value] = append(kept, others[n:]...)
			return
		}
		if p.covers(&l, other) {
			other.moot, l.kept = true, l.kept || other.kept
			continue
		}
		kept = append(kept, at)
	}
	p.byValue[l.value] = append(kept, int32(len(p.leads)))
	p.leads = append(p.leads, l)
}

// covers tells whether a lead can do all that another to the same value can: what only looks is better placed, and an idle
// write is better than one that is placed, or is still to be.
func (p *registerPass) covers(a, b *registerLead) bool {
	if b.placed&^a.placed&p.looks != 0 || (a.placed^b.placed|b.idle)&^(a.idle|p.looks) != 0 {
		return false
	}
	switch p.thrift {
	case fewest:
		return a.uses <= b.uses
	case exact:
		for i, g := range p.guards {
			if (b.used[i]|g-a.used[i])&g != g {
				return false
			}
		}
	}
	return true
}

// count is how many of a kind a lead has used.
func (k *unseenKind) count(l *registerLead) int { return int(l.used[k.word]>>k.shift) & k.most }

// order is the one that was found, as far as the last known outcome. The idle writes are in it where they first leave the key as
// it is, or right before the first write that was placed once they had begun.
func (p *registerPass) order() []int {
	var placed []*registerPlacing
	done := make([]bool, len(p.calls))
	for at := p.leads[0].last; at != nil; at = at.before {
		placed = append(placed, at)
		done[at.i] = true
	}
	slices.Reverse(placed)
	begun := make([]int, len(p.calls))
	var idle []int
	for rank, id := range p.rankEvents() {
		if id < 0 {
			continue
		}
		if begun[id] = rank; !done[id] && !p.calls[id].unseen() {
			idle = append(idle, id)
		}
	}
	order := make([]int, 0, len(p.calls))
	var unnoticed []int // places in the order of unknown outcomes on which nothing has depended so far
	value := int32(0)
	add := func(i int) {
		d := &p.deeds[i]
		switch {
		case d.overwrites(): // as if they had not been, which is what the model demands
			for _, at := range unnoticed {
				order[at] = none
			}
			unnoticed = unnoticed[:0]
		case d.needs != anything && !p.calls[i].unseen():
			unnoticed = unnoticed[:0]
		}
		if p.calls[i].unseen() {
			unnoticed = append(unnoticed, len(order))
		}
		order = append(order, i)
		value = p.values.valueAfter(d, value)
	}
	settle := func(rank int, overwritten bool) { // those idle writes that had begun, and that nobody sees here
		idle = slices.DeleteFunc(idle, func(i int) bool {
			unseen := begun[i] < rank && (overwritten || p.values.valueAfter(&p.deeds[i], value) == value)
			if unseen {
				add(i)
			}
			return unseen
		})
	}
	for _, at := range placed {
		settle(int(at.rank), p.deeds[at.i].overwrites())
		add(int(at.i))
	}
	settle(math.MaxInt, false)
	return slices.DeleteFunc(order, func(i int) bool { return i == none })
}

// refuse is the result where a call fits nowhere.
func (p *registerPass) refuse(label string, stuck int) Result {
	slices.SortFunc(p.held, cmp.Compare)
	values := collect.Map(p.held, func(v int32) string { return p.values.texts[v] })
	return notLinearizable(label, &p.calls[stuck], onlyStates(values))
}
