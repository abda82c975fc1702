package gossip

import (
	"runtime/debug"
	"strconv"
	"testing"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// sweepGC is the garbage collector's target in a sweep.
const sweepGC = 800

// BenchmarkLargeCluster is a run of gossip/rumor in which each node's links are clogged for a while, one node after the other.
// What a step takes must not grow with the nodes, but for memory that is in no cache.
func BenchmarkLargeCluster(b *testing.B) {
	for _, nodes := range []int{300, 3000} {
		b.Run("nodes="+strconv.Itoa(nodes), func(b *testing.B) {
			defer debug.SetGCPercent(debug.SetGCPercent(sweepGC))
			s, err := harness.NewRegistry(onRumor).Find("gossip/rumor@" + strconv.Itoa(nodes))
			if err != nil {
				b.Fatal(err)
			}
			p := s.Plan(8)
			var ids []sim.NodeID
			for id := range sim.NodeID(p.Nodes) {
				ids = append(ids, id+1)
			}
			p.Core, p.Faults = nil, []nemesis.Event{{At: time.Second, Until: 9 * time.Second, Fault: nemesis.SwizzleClog{Nodes: ids, Release: ids}}}
			steps := uint64(0)
			for range b.N {
				r := s.Run(p, harness.Options{Deep: true})
				if !r.Expected {
					b.Fatal(r.Line())
				}
				steps += r.Steps
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(steps), "ns/step")
		})
	}
}
