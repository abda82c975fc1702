// Package harness joins a model, a workload, faults and checks under a name, as a Scenario: it runs one seed or plan of it,
// sweeps many, and makes what fails smaller. It is not a front end: packages cli and simtest print what it finds. Nor does it
// know any model: those of the project are in the catalogue of package scenarios.
//
// Begin with [Scenario], whose Build makes the world of a plan and registers its checks. [Scenario.RunSeed] runs one seed,
// [Scenario.Sweep] many, and [Scenario.Shrink] makes the plan of a failure small. Most programs leave that to a front end:
// cli.Main is a command line over scenarios, simtest.Run runs one under go test.
package harness

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/contract/provenance"
	"github.com/seedbed-sim/seedbed/internal/host/codecover"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Scenario is something to run: a seed draws a plan from its Space, Build makes the world of the plan, and Judge says
// what came of it. It is read only and shared by goroutines.
type Scenario struct {
	Name string // "raft/kv"
	Doc  string // one line

	// Digest identifies what the scenario runs besides this binary, such as a real program and its seedbed.yaml; it is empty
	// for a model. Results with different digests are not merged, and a campaign rechecks its findings when it changes.
	Digest string
	// Programs are the real programs that were compiled for it, for bug reports.
	//
	// Deprecated: For seedbed's own use. Digest identifies the programs.
	Programs []provenance.Program
	// Instrument compiles them again with coverage counters, and returns a Build that runs those copies. It is nil for a model.
	//
	// Deprecated: For seedbed's own use. Measure coverage with "seedbed sweep --coverprofile".
	Instrument func(context.Context, *codecover.Counters) (func(*Run), error)

	// Anomaly is empty for a model that is meant to be right. A demonstration names the property that must be found
	// violated, as checkers.Property prints it; any other violation is a finding.
	Anomaly string

	Space nemesis.Space // what plans may hold
	Tail  time.Duration // quiet time after the fault phase, at most nemesis.MaxDuration

	// Facts are the types of facts that servers state, and that faults of a plan may wait for, besides those of Space.Facts:
	// which drawn plans wait for.
	Facts []string
	// Events are the first words of the names that Run.ReportEvent gets.
	Events []string

	// Memory is what all runs of the scenario share, such as compiled programs, in bytes. A sweep may use so much more.
	Memory int64

	MaxSteps uint64 // a run that takes more violates the step budget; 0 means enough for any run that is no storm

	// Build adds the plan's nodes and clients to the run's world, and the online checks.
	Build func(r *Run)
	// Judge runs after the last step, unless a violation has stopped the run; it may be nil.
	Judge func(r *Run)

	// Linear is the model of a service that handles one operation at a time, which clients must not be able to tell from the
	// real one: operations, in the scenario's Form, are linearizable. That is judged after Judge. Nil: it is not promised.
	Linear func() checkers.Model

	// Form gives the form that package checkers has of an operation's input, and of its output unless that is nil: that is
	// what is judged, and what histories are exported in. It may be nil where operations are in that form, as transactions
	// are, or in none. A form promises that who judges the history by it comes to the scenario's own verdict. So there is
	// none for clients that only write (payments, documents, rumors): what came of that is in facts; for stores that agree
	// in the end, since no model lets reads be stale; and for logs that compact, trim or drop what they have.
	Form func(input, output any) (any, any)

	// Names returns what output calls nodes that have names of their own, such as n0, n1, … in Maelstrom's protocol. Plan
	// files still refer to them by number. Checks that mention such a node must use Run.Name. Nil: they are n1, n2, ….
	Names func(p nemesis.Plan) map[sim.NodeID]string

	// Words are how readers of a recording say what happens.
	Words *trace.Words

	// Views are what the run's nodes derive from logs: the same however far nodes have come. It runs after the last
	// step, also of a run that was stopped; nil: there are none.
	Views func(r *Run) []View

	// Fits tells what of a plan that was written by hand means nothing to the model, with its JSON path; nil: all does.
	Fits func(p nemesis.Plan) error

	// Floors are the medians over seeds that a sweep of a good scenario reaches, so that nothing passes because nothing
	// happened.
	Floors []Floor

	// Tripwires are properties, as checkers.Property prints them, that are checked only when something has gone wrong, such as
	// a forbidden log line. Unlike any other property, they do not fail a sweep that never checked them.
	Tripwires []string

	// Evidence states how runs show that each declared part of the scenario was exercised.
	Evidence []Evidence

	// Review qualifies the verdict of a sweep in ways that Evidence cannot state. It must depend on the tally alone, so
	// that merged sweeps get the same remarks. Nil: there are none.
	Review func(t *Tally) []Remark

	// Annotate returns a few more lines about a violation, for Failure.Note. It is called only for the runs that are reported, so it may
	// take further runs. Nil: there is none.
	Annotate func(failed *Result) string
}

// Remark is something that a sweep reports beside its verdict.
type Remark struct {
	Summary string `json:"summary"` // a few words
	Detail  string `json:"detail"`  // what was observed, and what to do about it; may have several lines
	Fails   bool   `json:"fails"`   // the sweep is not as expected
}

// Remarks returns those on missing Evidence, and then those of the scenario's Review.
func (t *Tally) Remarks() []Remark {
	remarks := t.reviewEvidence()
	if t.Scenario.Review == nil || t.Seeds == 0 {
		return remarks
	}
	return append(remarks, t.Scenario.Review(t)...)
}

// RemarksOn returns the remarks that a sweep of just this run would get.
func (s *Scenario) RemarksOn(r *Result) []Remark {
	t := NewTally(s)
	t.addResult(r)
	return t.Remarks()
}

// Floor is a lower bound for the median of a count over the seeds of a sweep.
type Floor struct {
	Count string // as in Contents
	Least int64
}

// Plan returns the plan of a seed.
func (s *Scenario) Plan(seed uint64) nemesis.Plan {
	space := s.Space
	space.Scenario = s.Name
	return space.Draw(seed)
}

// End is when a run is over: the fault phase, what clients have under way by then, and the tail.
func (s *Scenario) End(p nemesis.Plan) clock.Time {
	return clock.Time(p.Duration).Add(p.ClientLink.Slowest() + s.Tail)
}

// Registry is a set of scenarios by name.
type Registry struct {
	list []*Scenario // sorted by name, without repeats

	open  func(file string) (*Scenario, error)
	files map[string]*Scenario // that were opened
}

// NewRegistry returns a registry of these scenarios. It panics if two have one name, one lacks what it needs, or has a tail
// that makes no sense.
func NewRegistry(list ...*Scenario) *Registry {
	r := &Registry{list: slices.Clone(list)}
	slices.SortFunc(r.list, func(a, b *Scenario) int { return strings.Compare(a.Name, b.Name) })
	for i, s := range r.list {
		if s.Name == "" || s.Doc == "" || s.Build == nil {
			panic(fmt.Sprintf("harness: %q needs a Name, a Doc and a Build", s.Name))
		}
		if s.Tail < 0 || s.Tail > nemesis.MaxDuration {
			panic(fmt.Sprintf("harness: %s: Tail: %v is not in the range [0s, %v]", s.Name, s.Tail, nemesis.MaxDuration))
		}
		if i > 0 && r.list[i-1].Name == s.Name {
			panic("harness: duplicate scenario name " + s.Name)
		}
	}
	return r
}

// All returns the scenarios by name.
func (r *Registry) All() []*Scenario { return r.list }

// Find returns the scenario of a name; the error names those that it may have meant. A name may end in variants, such as
// raft/kv@fixed: see Scenario.variant.
func (r *Registry) Find(name string) (*Scenario, error) {
	base, names := cutVariants(name)
	i, ok := slices.BinarySearchFunc(r.list, base, func(s *Scenario, name string) int { return strings.Compare(s.Name, name) })
	if ok {
		return r.list[i].applyVariants(names)
	}
	if r.open != nil && IsFile(base) {
		if i := slices.IndexFunc(names, selectsBuild); i >= 0 {
			base += "@" + names[i]
			names = slices.Delete(names, i, i+1)
		}
		for _, variant := range names {
			if overridesSetting(variant) {
				base += "@" + variant
			}
		}
		names = slices.DeleteFunc(names, overridesSetting)
		s := r.files[base]
		if s == nil {
			var err error
			if s, err = r.open(base); err != nil {
				return nil, err
			}
			r.files[base] = s
		}
		return s.applyVariants(names)
	}
	return nil, fmt.Errorf("unknown scenario %q: choose from %s", base, r.describeChoices(base))
}

// describeChoices lists the scenarios that an unknown name may have meant. A long list is narrowed to the name's family, or
// else to the names of all families.
func (r *Registry) describeChoices(name string) string {
	const mostListed = 30
	if len(r.list) <= mostListed {
		return cmp.Or(collect.Join(r.list, ", ", func(s *Scenario) string { return s.Name }), "none")
	}
	wanted, _, _ := strings.Cut(name, "/")
	var families, members []string
	for _, s := range r.list {
		family, _, _ := strings.Cut(s.Name, "/")
		if families = append(families, family); family == wanted {
			members = append(members, s.Name)
		}
	}
	if members != nil {
		return strings.Join(members, ", ")
	}
	choices := "the families " + strings.Join(slices.Compact(families), ", ")
	if r.open != nil {
		choices += "; or name a cluster spec, such as seedbed.yaml"
	}
	return choices
}

// OpenFiles has names that end in .yaml or .yml, in any case, be those of files, which open makes scenarios of. If the
// name has the variant against=REV, open gets FILE@against=REV, and likewise for with=MODULE:VERSION and each SETTING=VALUE.
func (r *Registry) OpenFiles(open func(file string) (*Scenario, error)) {
	r.open, r.files = open, map[string]*Scenario{}
}

// IsFile reports whether a scenario of this name would be described by a file: see Registry.OpenFiles.
func IsFile(name string) bool {
	name = strings.ToLower(name)
	return strings.HasSuffix(name, ".yaml") || strings.HasSuffix(name, ".yml")
}

// Match returns the scenarios that the names select: a name, or all below it ("raft" is raft/kv, raft/log, …). No names
// select all. Variants are those of all that it selects.
func (r *Registry) Match(names ...string) ([]*Scenario, error) {
	if len(names) == 0 {
		return r.list, nil
	}
	var chosen []*Scenario
	for _, name := range names {
		base, names := cutVariants(name)
		found := false
		for _, s := range r.list {
			if s.Name == base || strings.HasPrefix(s.Name, strings.TrimSuffix(base, "/")+"/") {
				found = true
				s, err := s.applyVariants(names)
				if err != nil {
					return nil, err
				}
				if !slices.ContainsFunc(chosen, func(c *Scenario) bool { return c.Name == s.Name }) {
					chosen = append(chosen, s)
				}
			}
		}
		if !found {
			s, err := r.Find(name)
			if err != nil {
				return nil, err
			}
			chosen = append(chosen, s)
		}
	}
	return chosen, nil
}
