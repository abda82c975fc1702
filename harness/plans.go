package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	_ "github.com/seedbed-sim/seedbed/internal/search/searchfault" // every front end replays the plans of exhaustive searches
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/trace"
)

// ThisBuild names the source of the running program, for Plan.Build: its module and revision, as far as they are known.
// The release of Go and the processor are no part of it, as they change no run.
func ThisBuild() string {
	b := trace.ThisBuild()
	return strings.TrimSpace(b.Module + " " + b.Revision)
}

// Warnings tell what may make a plan's run another than its reader expects: that another build made the plan, or that there
// are faults which the scenario's model does not promise to survive. Plans that do not tell their build are taken for this
// one's.
func (s *Scenario) Warnings(p nemesis.Plan) []string {
	list := s.warnOfUnknownEvents(p)
	if p.Build != "" && p.Build != ThisBuild() {
		list = append(list, fmt.Sprintf("written by a different build (%s); this build (%s) may not reproduce the run", p.Build, ThisBuild()))
	}
	if was := p.Baseline.Digest; was != "" && was != s.Digest {
		list = append(list, fmt.Sprintf("saved for another build of the program or its spec (%s; this one is %s), which has other schedules",
			Printable(was), s.Digest))
	}
	if p.Branch != nil && len(p.Branch.Faults) > 0 {
		list = append(list, "the scenario is configured for the plan's own faults, so a failure that those of its branch cause may not be a bug")
	}
	if err := s.Space.Beyond(p); err != nil {
		list = append(list, fmt.Sprintf("exceeds the scenario's fault tolerance, so a failure may not be a bug: %v", err))
	}
	return list
}

// Check tells what of a valid plan, one that was written by hand, means nothing to the scenario: operations, roles, facts,
// sizes. The error has the JSON path.
func (s *Scenario) Check(p nemesis.Plan) error {
	for i, op := range p.Ops {
		if kinds := s.Space.OpKinds; !slices.ContainsFunc(kinds, func(k nemesis.OpKind) bool { return k.Kind == op.Kind }) {
			return fmt.Errorf("ops[%d].kind: %s has no operation %q; %s", i, s.Name, op.Kind, listChoices(kinds, func(k nemesis.OpKind) string { return k.Kind }))
		}
	}
	for i, e := range p.Faults {
		if role := nemesis.Role(e.Fault); role != "" && role != nemesis.Emitter && !slices.Contains(s.roleNames(), role) {
			return fmt.Errorf("faults[%d].fault.role: no node ever has the role %q in %s; %s", i, role, s.Name, listChoices(s.roleNames(), strconv.Quote))
		}
		if fact := e.On.Fact; fact != "" && !slices.Contains(s.factNames(), fact) {
			return fmt.Errorf("faults[%d].on.fact: no server of %s emits %q; %s", i, s.Name, fact, listChoices(s.factNames(), strconv.Quote))
		}
	}
	if b := p.Branch; b != nil {
		future := p
		future.Faults, future.Branch = b.Faults, nil
		if err := s.Check(future); err != nil && strings.HasPrefix(err.Error(), "faults") {
			return fmt.Errorf("branch.%w", err)
		}
	}
	if s.Fits != nil {
		return s.Fits(p)
	}
	return nil
}

// roleNames are those of the Space, without "next".
func (s *Scenario) roleNames() []string {
	var list []string
	for _, role := range s.Space.Roles {
		if role = strings.TrimPrefix(role, "next "); !slices.Contains(list, role) {
			list = append(list, role)
		}
	}
	return list
}

// factNames are those that faults may wait for, by name.
func (s *Scenario) factNames() []string {
	list := slices.Concat(s.Space.Facts, s.Facts)
	slices.Sort(list)
	return slices.Compact(list)
}

func listChoices[T any](list []T, text func(T) string) string {
	if len(list) == 0 {
		return "the scenario declares none"
	}
	return "choose from " + collect.Join(list, ", ", text)
}

// ReadPlanFile reads a file that holds a plan, perhaps among other things.
func ReadPlanFile(file string) ([]byte, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return nemesis.ReadAll(file, f)
}

// PlanFiles lists the files of a folder that hold plans: *.json, in order of their names. What begins with a dot is hidden:
// among that are files that were never finished.
func PlanFiles(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var files []string
	for _, e := range entries {
		if name := e.Name(); !e.IsDir() && !strings.HasPrefix(name, ".") && filepath.Ext(name) == ".json" {
			files = append(files, filepath.Join(dir, name))
		}
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("%s: the directory contains no plans (*.json)", dir)
	}
	return files, nil
}

// ArgsAre refuses operations whose argument is not good.
func ArgsAre(p nemesis.Plan, what string, good func(op nemesis.Op) bool) error {
	for i, op := range p.Ops {
		if !good(op) {
			return fmt.Errorf("ops[%d].arg: %q of %s is not %s", i, op.Arg, op.Kind, what)
		}
	}
	return nil
}

// Calm is a plan of so many nodes for three seconds, with these faults alone and without operations: for tests that want to
// know what happens.
func (s *Scenario) Calm(nodes int, faults ...nemesis.Event) nemesis.Plan {
	return nemesis.Plan{
		Scenario: s.Name, Seed: 4711, Nodes: nodes, Duration: 3 * time.Second, Faults: faults,
		Link: netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: time.Millisecond, Max: 20 * time.Millisecond}},
	}
}
