package studies

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/harness/measure"
	"github.com/seedbed-sim/seedbed/models/dynamo"
	"github.com/seedbed-sim/seedbed/sim"
)

var balance = &measure.Study{
	Name: "dynamo/balance",
	Doc:  "How evenly a ring spreads keys, by number of virtual nodes, and how many keys move when a node joins.",
	Long: `Virtual nodes are placed at random on a ring, and each owns the keys that precede it (DeCandia et al., "Dynamo: Amazon's Highly
Available Key-value Store", SOSP 2007, section 6.2). Each seed generates a different ring.

  busiest, idlest   the largest and the smallest load of a node, in percent of the mean
  deviation         the standard deviation of the load, in percent of the mean
  moves             the share of data that moves when a node joins; theory predicts 1/(nodes+1)`,
	Seeds: 50,
	New:   newBalance,
}

// mostID is the greatest that a node of a ring may have.
const mostID = 9999

func newBalance(f *pflag.FlagSet) func() (*measure.Design, error) {
	nodes := f.IntSlice("nodes", []int{10}, "ring `sizes` to compare")
	tokens := f.IntSlice("tokens", []int{1, 4, 16, 64, 256}, "`numbers` of virtual nodes per node to compare")
	n := f.Int("n", 3, "`number` of replicas per key")
	partitions := f.Int("partitions", 4096, "`number` of partitions")
	keys := f.Int("keys", 100_000, "`number` of keys")
	return func() (*measure.Design, error) {
		switch {
		case *n < 1 || *n > 20:
			return nil, fmt.Errorf("--n: %d is out of range; use 1 to 20", *n)
		case *partitions < 1 || *partitions > 1_000_000:
			return nil, fmt.Errorf("--partitions: %d is out of range; use 1 to 1000000", *partitions)
		case *keys < 1 || *keys > 100_000_000:
			return nil, fmt.Errorf("--keys: %d is out of range; use 1 to 100000000", *keys)
		}
		d := &measure.Design{
			Labels: []string{"nodes", "virtual"},
			Columns: []measure.Column{
				{Name: "busiest", Unit: "%"}, {Name: "idlest", Unit: "%"}, {Name: "deviation", Unit: "%", Digits: 1},
				{Name: "moves", Unit: "%", Digits: 2}, {Name: "theory", Unit: "%", Digits: 2},
			},
			Plot: measure.Plot{Title: "Load per node of a ring", X: "virtual nodes for each node", Y: "standard deviation, % of the mean", Column: 2, LogX: true},
		}
		for _, size := range *nodes {
			if size < *n || size > 1000 {
				return nil, fmt.Errorf("--nodes: %d is out of range for %d owners per key; use %d to 1000", size, *n, *n)
			}
			for _, t := range *tokens {
				if t < 1 || t > 1000 {
					return nil, fmt.Errorf("--tokens: %d is out of range; use 1 to 1000", t)
				}
				shape := dynamo.Shape{N: *n, Partitions: *partitions, Tokens: t}
				d.Cases = append(d.Cases, measure.Case{
					Words: []string{strconv.Itoa(size), strconv.Itoa(t)}, Series: strconv.Itoa(size) + " nodes", X: float64(t),
					Run: func(seed uint64) (measure.Sample, error) { return measureBalance(shape, seed, size, *keys) },
				})
			}
		}
		return d, nil
	}
}

// measureBalance puts keys on a ring, and has one more node join.
func measureBalance(shape dynamo.Shape, seed uint64, nodes, keys int) (measure.Sample, error) {
	draws := sim.NewStream(seed, "nodes")
	var ids []sim.NodeID // places on the ring depend on them
	for len(ids) <= nodes {
		if id := sim.NodeID(1 + draws.Below(mostID)); !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	ring, err := dynamo.NewRing(shape, ids[:nodes]...)
	if err != nil {
		return measure.Sample{}, err
	}
	more, err := ring.With(ids[nodes])
	if err != nil {
		return measure.Sample{}, err
	}
	in := make([]int, shape.Partitions) // keys
	for i := range keys {
		in[ring.Partition(strconv.Itoa(i))]++
	}
	has, moves := make(map[sim.NodeID]int), 0
	for partition, keys := range in {
		before := ring.Owners(partition)
		for _, id := range before {
			has[id] += keys
		}
		for _, id := range more.Owners(partition) {
			if !slices.Contains(before, id) {
				moves += keys
			}
		}
	}
	all := float64(keys * shape.N)
	busiest, idlest, squares := 0.0, math.Inf(1), 0.0
	for _, id := range ids[:nodes] {
		load := float64(has[id]) * float64(nodes) / all
		busiest, idlest, squares = max(busiest, load), min(idlest, load), squares+(load-1)*(load-1)
	}
	return measure.Sample{Values: []float64{
		100 * busiest, 100 * idlest, 100 * math.Sqrt(squares/float64(nodes)), 100 * float64(moves) / all, 100 / float64(nodes+1),
	}}, nil
}
