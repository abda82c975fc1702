package verify

import (
	"cmp"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// faultEvidence counts the passing runs in which the faults of a plan took effect.
type faultEvidence struct {
	minimal bool // the failure is assumed to need every fault
	needs   []faultNeed
}

// maxMinimalFaults separates shrunk plans from drawn ones. In a drawn plan, many faults had no effect in the failing run either. It is
// therefore enough that each event and role that the plan names triggers some fault, in any run.
const maxMinimalFaults = 10

// faultNeed demands that a run injects at least count faults of a class.
type faultNeed struct {
	fault nemesis.Event // the count-th of its class in the plan
	count int
	runs  int // that met the need
}

// faultClass is what a fault has in common with its copies in other schedules.
type faultClass struct{ kind, anchor string }

func newFaultEvidence(p nemesis.Plan) *faultEvidence {
	f := &faultEvidence{minimal: len(p.Faults) <= maxMinimalFaults && p.Branch == nil}
	counts := map[faultClass]int{}
	for _, e := range p.Faults {
		// A restart depends only on the other faults, and random triggers are expected to miss.
		if _, restarts := e.Fault.(nemesis.Restart); restarts || e.On.Pick != 0 || e.On.Event == nemesis.AnyEvent {
			continue
		}
		if !f.minimal && e.On.Fact != "" { // drawn plans also wait for facts that hardly ever occur
			continue
		}
		class := f.classify(e)
		counts[class]++
		if f.minimal || counts[class] == 1 {
			f.needs = append(f.needs, faultNeed{fault: e, count: counts[class]})
		}
	}
	return f
}

func (f *faultEvidence) classify(e nemesis.Event) faultClass {
	class := faultClass{anchor: cmp.Or(e.On.Event, e.On.Fact, strings.TrimPrefix(nemesis.Role(e.Fault), "next "))}
	if f.minimal {
		class.kind = nemesis.KindName(e.Fault)
	}
	return class
}

// addRun counts a passing run, and reports whether it injected all that the failure is known to need.
func (f *faultEvidence) addRun(m Method, injected []nemesis.Event) (effective bool) {
	if f.minimal && m == FreshSeeds {
		return false
	}
	met := 0
	for i := range f.needs {
		need := &f.needs[i]
		class := f.classify(need.fault)
		if collect.Count(injected, func(e nemesis.Event) bool { return f.classify(e) == class }) >= need.count {
			need.runs++
			met++
		}
	}
	return met == len(f.needs) || !f.minimal && met > 0
}

// listIneffective returns the faults that took effect in no run.
func (f *faultEvidence) listIneffective() (faults []nemesis.Event) {
	for _, need := range f.needs {
		if need.runs == 0 {
			faults = append(faults, need.fault)
		}
	}
	return faults
}
