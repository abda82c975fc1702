package consistency

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

// A dataType draws operations and checks their histories. n makes written values unique.
type dataType struct {
	name  string
	check func(Level, History) checkers.Result
	read  func(key string) any
	write func(r *rand.Rand, key string, n int, seen string) any
}

func get(key string) any { return checkers.Get{Key: key} }

var dataTypes = []dataType{
	{"registers", Keys, get, func(_ *rand.Rand, key string, n int, _ string) any {
		return checkers.Put{Key: key, Text: fmt.Sprint("v", n)}
	}},
	{"keys", Keys, get, func(r *rand.Rand, key string, n int, seen string) any {
		text := fmt.Sprint("v", n)
		return []any{checkers.Put{Key: key, Text: text}, checkers.Append{Key: key, Text: text}, checkers.Append{Key: key, Text: text + ";"},
			checkers.Delete{Key: key}, checkers.CAS{Key: key, From: seen, To: text}}[r.IntN(5)]
	}},
	{"sets", Sets, func(key string) any { return checkers.SetRead{Set: key} }, func(_ *rand.Rand, key string, n int, _ string) any {
		return checkers.SetAdd{Set: key, Element: fmt.Sprint("v", n)}
	}},
	{"counters", Counters, func(key string) any { return checkers.Total{Key: key} }, func(r *rand.Rand, key string, _ int, _ string) any {
		return checkers.Add{Key: key, Delta: []int64{1, 2, 5, -3}[r.IntN(3+int(key[0]%2))]} // x only grows
	}},
}

// An object is the state of a key of any type.
type object struct {
	value    checkers.Value
	elements checkers.Elements
	sum      checkers.Sum
}

// execute is the sequential specification of all types, written apart from the checkers'.
func execute(o object, input any) (_ object, output any) {
	switch in := input.(type) {
	case checkers.Get:
		output = o.value
	case checkers.Put:
		o.value = present(in.Text)
	case checkers.Append:
		o.value = present(o.value.Text + in.Text)
	case checkers.Delete:
		output, o.value = checkers.Deleted(o.value.Found), checkers.Value{}
	case checkers.CAS:
		if output = checkers.Swapped(o.value == present(in.From)); o.value == present(in.From) {
			o.value = present(in.To)
		}
	case checkers.SetAdd:
		o.elements = slices.Compact(slices.Sorted(slices.Values(append(slices.Clone(o.elements), in.Element))))
	case checkers.SetRead:
		output = o.elements
	case checkers.Add:
		o.sum += checkers.Sum(in.Delta)
	case checkers.Total:
		output = o.sum
	}
	return o, output
}

// An update is a write as replicas exchange it. A replica applies those that it has in the order of their Lamport clocks.
type update struct {
	clock, node int
	key         string
	input       any
}

// A store has three replicas, and sessions that stay with one. Its level decides how updates travel:
//
//	linearizable  every operation goes to the primary
//	sequential    writes go to the primary; a replica copies all of its log at times, and after a write of its own sessions
//	session       any replica takes writes, and copies all that another has
//	eventual      any replica takes writes, and copies single updates
type store struct {
	level    Level
	replicas [4][]update // 0 is the primary
}

func (s *store) merge(to int, updates ...update) {
	all := slices.Concat(s.replicas[to], updates)
	slices.SortFunc(all, func(a, b update) int { return cmp.Or(a.clock-b.clock, a.node-b.node) })
	s.replicas[to] = slices.Compact(all)
}

func (s *store) gossip(r *rand.Rand) {
	to, from := 1+r.IntN(3), s.replicas[1+r.IntN(3)]
	switch {
	case s.level >= Sequential:
		s.merge(to, s.replicas[0]...)
	case s.level == Session:
		s.merge(to, from...)
	case len(from) > 0:
		s.merge(to, from[max(0, len(from)-1-r.IntN(4))])
	}
}

func (s *store) serve(node int, key string, input any, write bool) any {
	at := node
	if s.level == Linearizable || s.level == Sequential && write {
		at = 0
		defer func() { s.merge(node, s.replicas[0]...) }()
	}
	var o object
	clock := 0
	for _, u := range s.replicas[at] {
		if clock = u.clock; u.key == key {
			o, _ = execute(o, u.input)
		}
	}
	o, output := execute(o, input)
	if write && output != checkers.Swapped(false) {
		switch input.(type) {
		case checkers.Append, checkers.CAS: // the last writer wins
			input = checkers.Put{Key: key, Text: o.value.Text}
		}
		s.merge(at, update{clock + 1, at, key, input})
	}
	return output
}

// simulate returns a history of about n operations. One write in five times out, and takes effect later or never.
func simulate(level Level, d dataType, seed uint64, n int) History {
	type request struct {
		op            *sim.Op
		key           string
		write, served bool
	}
	r, s := rand.New(rand.NewPCG(seed, 1)), &store{level: level}
	keys, seen := []string{"x", "y", "z"}, make(map[string]string)
	nodeOf := func(op *sim.Op) int { return 1 + int(op.Client)%3 }
	open := make([]*request, 3+r.IntN(8))
	var ops []*sim.Op
	var delayed []*request
	var step uint64
	for len(ops) < n {
		step++
		client := r.IntN(len(open))
		switch q := open[client]; {
		case r.IntN(12) == 0:
			s.gossip(r)
		case r.IntN(30) == 0 && len(delayed) > 0:
			q, delayed = delayed[0], delayed[1:]
			s.serve(nodeOf(q.op), q.key, q.op.Input, true)
		case q == nil:
			q = &request{key: keys[r.IntN(len(keys))], write: r.IntN(2) == 0}
			q.op = &sim.Op{ID: len(ops), Client: sim.NodeID(10 + client), Call: step, Input: d.read(q.key)}
			if q.write {
				q.op.Input = d.write(r, q.key, len(ops), seen[q.key])
			}
			ops, open[client] = append(ops, q.op), q
		case q.served:
			q.op.Outcome, q.op.Return, open[client] = sim.OK, step, nil
			if v, ok := q.op.Output.(checkers.Value); ok {
				seen[q.key] = v.Text
			}
		case q.write && r.IntN(4) == 0:
			q.op.Outcome, q.op.Return, open[client] = sim.Info, step, nil
			if fate := r.IntN(5); fate == 0 {
				q.op.Outcome = sim.Fail
			} else if fate > 2 {
				delayed = append(delayed, q)
			}
		default:
			q.op.Output, q.served = s.serve(nodeOf(q.op), q.key, q.op.Input, q.write), true
		}
	}
	for _, q := range open {
		if q != nil {
			q.op.Output = nil
		}
	}
	all, firstFinal := slices.Concat(s.replicas[:]...), len(ops)
	for client := range 3 {
		for _, key := range keys {
			step += 2
			op := &sim.Op{ID: len(ops), Client: sim.NodeID(10 + client), Input: d.read(key), Outcome: sim.OK, Call: step, Return: step + 1}
			s.merge(nodeOf(op), all...)
			op.Output, ops = s.serve(nodeOf(op), key, op.Input, false), append(ops, op)
		}
	}
	return History{Ops: ops, Node: func(op *sim.Op) sim.NodeID { return sim.NodeID(nodeOf(op)) }, Final: func(op *sim.Op) bool { return op.ID >= firstFinal }}
}

func TestStoresHaveTheirLevelAndNotTheNext(t *testing.T) {
	testtier.Long(t)
	const seeds = 20
	for _, d := range dataTypes {
		for _, level := range Levels() {
			t.Run(d.name+"/"+level.String(), func(t *testing.T) {
				undecided, refuted := 0, 0
				for seed := range uint64(seeds) {
					h := simulate(level, d, seed, 100+10*int(seed))
					if d.name == "counters" { // longer ones mostly exhaust the search
						h = simulate(level, d, seed, 40)
					}
					for l := range level + 1 {
						r := d.check(l, h)
						require.NotEqual(t, checkers.Invalid, r.Verdict, "seed %d: %v", seed, r)
						if r.Verdict == checkers.Unknown && l == level {
							undecided++
						}
					}
					if level < Linearizable && d.check(level+1, h).Verdict == checkers.Invalid {
						refuted++
					}
				}
				t.Logf("of %d runs, %d undecided; the next level is refuted in %d", seeds, undecided, refuted)
				assert.LessOrEqual(t, undecided, seeds/10)
				// A replica never loses an add, which is all that totals show of the session guarantees.
				if level < Linearizable && (d.name != "counters" || level != Eventual) {
					assert.Positive(t, refuted)
				}
			})
		}
	}
}

func BenchmarkKeys(b *testing.B) {
	for _, c := range [][2]Level{{Eventual, Eventual}, {Session, Session}, {Session, Sequential}, {Sequential, Sequential}, {Linearizable, Sequential}} {
		b.Run(fmt.Sprintf("%v store/%v check", c[0], c[1]), func(b *testing.B) {
			var histories []History
			for seed := range uint64(10) {
				histories = append(histories, simulate(c[0], dataTypes[1], seed, 300))
			}
			for n := 0; b.Loop(); n++ {
				Keys(c[1], histories[n%len(histories)])
			}
		})
	}
}
