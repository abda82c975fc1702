package consensus

import (
	"runtime/debug"
	"testing"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
)

// sweepGC is the garbage collector's target in a sweep.
const sweepGC = 800

// BenchmarkProtocols is seeds of each sound protocol as a sweep runs them, with all faults and all checks. Runs differ in length, so
// they are counted by their virtual time: 30 seconds are one run.
func BenchmarkProtocols(b *testing.B) {
	for _, p := range protocols {
		if p.anomaly != "" {
			continue
		}
		b.Run(p.Name, func(b *testing.B) {
			defer debug.SetGCPercent(debug.SetGCPercent(sweepGC))
			b.ReportAllocs()
			s := p.newScenario()
			seed, steps, virtual := uint64(0), uint64(0), time.Duration(0)
			for b.Loop() {
				seed++
				r := s.RunSeed(seed, harness.Options{})
				if !r.Expected {
					b.Fatal(r.Line())
				}
				steps += r.Steps
				virtual += time.Duration(r.Virtual)
			}
			b.ReportMetric(virtual.Seconds()/30/b.Elapsed().Seconds(), "runs/s")
			b.ReportMetric(float64(steps)/float64(seed), "steps/op")
		})
	}
}
