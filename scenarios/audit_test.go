package scenarios_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/scenarios"
	"github.com/seedbed-sim/seedbed/sim"
)

// auditSeeds is the least number of seeds that the audit runs. Some invariants are registered only under options that a
// seed draws.
const auditSeeds = 8

// Every invariant checks at least one case in the first harness.MinSeeds seeds of each scenario that registers it,
// demonstrations included. The audit ignores SEEDBED_SEEDS, so it is equally strict in short and long test runs.
func TestEveryInvariantChecksACase(t *testing.T) {
	testtier.Long(t)
	all := scenarios.Catalogue().All()
	audits := make([]audit, len(all))
	for i, s := range all {
		audits[i].scenario = s
		for _, name := range audits[i].run() {
			t.Errorf("%s: %q has no case in %d seeds", s.Name, name, harness.MinSeeds)
		}
	}

	// An invariant that is registered at its first check appears in no tally if that check is unreachable.
	unseen := declaredInvariants(t, "*/*.go", "../harness/group/*.go")
	require.Greater(t, len(unseen), 100, "the scan of the sources is broken")
	for seeds := auditSeeds; seeds <= harness.MinSeeds && len(unseen) > 0; seeds++ {
		for i := range audits {
			a := &audits[i]
			if a.sweep.Runs() < seeds && a.mayCheckAny(unseen) {
				a.runNextSeed()
			}
			for _, name := range a.invariants(true) {
				delete(unseen, name)
			}
		}
	}
	require.Empty(t, unseen, "invariants in the sources that no scenario checks in %d seeds", harness.MinSeeds)
}

// No invariant counts a case in a run in which nothing happens. Without this, a check of an empty history, archive or
// list would satisfy TestEveryInvariantChecksACase.
func TestEmptyRunsHaveNoCases(t *testing.T) {
	for _, s := range scenarios.Catalogue().All() {
		for _, name := range casesOfEmptyRun(s) {
			t.Errorf("%s: %q counts a case in an empty run", s.Name, name)
		}
	}
}

func TestAuditFindsVacuousInvariants(t *testing.T) {
	testtier.Long(t)
	const planted = "planted"
	for _, name := range []string{"raft/kv", "raft/deposed"} { // a sound scenario and a demonstration
		plant := func(judge func(p *checkers.Property, r *harness.Run)) *harness.Scenario {
			s := *named(name)
			s.Judge = func(r *harness.Run) { judge(r.Checks.Always(planted), r) }
			return &s
		}
		unchecked := func(s *harness.Scenario) []string { return (&audit{scenario: s}).run() }

		emptyList := plant(func(p *checkers.Property, _ *harness.Run) { p.HoldFor(0) })
		require.Equal(t, []string{planted}, unchecked(emptyList), name)

		unconditional := plant(func(p *checkers.Property, _ *harness.Run) { p.Hold() })
		require.Equal(t, []string{planted}, casesOfEmptyRun(unconditional), name)

		sound := plant(func(p *checkers.Property, r *harness.Run) { p.HoldFor(int(r.World.Count(sim.KindDeliver))) })
		require.Empty(t, unchecked(sound), name)
		require.Empty(t, casesOfEmptyRun(sound), name)
	}
}

// audit is a sweep of one scenario, from seed 1 on.
type audit struct {
	scenario *harness.Scenario
	sweep    checkers.Sweep
}

// run adds seeds until every invariant has a case, and returns those that have none after harness.MinSeeds.
func (a *audit) run() []string {
	for a.sweep.Runs() < auditSeeds || a.sweep.Runs() < harness.MinSeeds && len(a.invariants(false)) > 0 {
		a.runNextSeed()
	}
	return a.invariants(false)
}

func (a *audit) runNextSeed() {
	a.sweep.Add(a.scenario.RunSeed(uint64(a.sweep.Runs()+1), harness.Options{}).Checks)
}

// mayCheckAny reports whether one of the invariants is declared in the scenario's family, or in a shared package.
func (a *audit) mayCheckAny(positions map[string]string) bool {
	family, _, _ := strings.Cut(a.scenario.Name, "/")
	for _, position := range positions {
		if dir := filepath.Dir(position); dir == family || strings.HasPrefix(dir, "..") {
			return true
		}
	}
	return false
}

// invariants lists those that have checked a case so far, or those that have not. A violation is a case.
func (a *audit) invariants(checked bool) (names []string) {
	for _, t := range a.sweep.Tallies() {
		if t.Quantifier == checkers.Always && checked == (t.Held > 0 || t.Violated > 0) {
			names = append(names, t.Name)
		}
	}
	return names
}

// casesOfEmptyRun lists the invariants that count a case although all nodes are paused for good as soon as they have booted.
func casesOfEmptyRun(s *harness.Scenario) (names []string) {
	var run *harness.Run
	empty := *s
	empty.Judge = nil
	empty.Build = func(r *harness.Run) {
		run = r
		s.Build(r)
		r.World.At(clock.Time(1), func() {
			for id := range r.World.Nodes() {
				r.World.Pause(sim.NodeID(id + 1))
			}
		})
	}
	plan := s.Plan(1)
	plan.Faults, plan.Core, plan.Ops = nil, nil, nil
	empty.Run(plan, harness.Options{MaxSteps: 300_000})
	if s.Judge != nil {
		// A failed liveness check ends the run before its Judge. A Judge may rely on that and panic here.
		func() {
			defer func() { _ = recover() }()
			s.Judge(run)
		}()
	}
	for _, p := range run.Checks.Properties() {
		if p.Quantifier == checkers.Always && p.Held > 0 {
			names = append(names, p.Name)
		}
	}
	return names
}

// declaredInvariants maps the names that source files pass to Always, as literals or constants, to their positions.
func declaredInvariants(t *testing.T, patterns ...string) map[string]string {
	declared := map[string]string{}
	files := token.NewFileSet()
	constants, used := map[string]ast.Expr{}, []string{} // by directory and identifier
	declare := func(e ast.Expr) {
		if literal, ok := e.(*ast.BasicLit); ok {
			name, err := strconv.Unquote(literal.Value)
			require.NoError(t, err)
			declared[name] = files.Position(e.Pos()).String()
		}
	}
	for _, pattern := range patterns {
		paths, err := filepath.Glob(pattern)
		require.NoError(t, err)
		for _, path := range slices.DeleteFunc(paths, func(p string) bool { return strings.HasSuffix(p, "_test.go") }) {
			file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
			require.NoError(t, err)
			for node := range ast.Preorder(file) {
				switch n := node.(type) {
				case *ast.ValueSpec:
					for i, value := range n.Values {
						constants[filepath.Dir(path)+"."+n.Names[i].Name] = value
					}
				case *ast.CallExpr:
					if f, ok := n.Fun.(*ast.SelectorExpr); !ok || f.Sel.Name != "Always" || len(n.Args) != 1 {
						continue
					}
					declare(n.Args[0])
					if id, ok := n.Args[0].(*ast.Ident); ok {
						used = append(used, filepath.Dir(path)+"."+id.Name)
					}
				}
			}
		}
	}
	for _, id := range used {
		declare(constants[id])
	}
	return declared
}
