package clustertest

import (
	"slices"
	"strconv"
	"strings"
	"testing"
)

const seedPrefix = "seed="

// sweepResult is the JSON of seedbed sweep.
type sweepResult struct {
	Seeds       int       `json:"seeds"`
	Valid       int       `json:"valid"`
	Steps       int64     `json:"steps"`
	Expected    bool      `json:"expected"`
	Interrupted bool      `json:"interrupted"`
	Findings    []finding `json:"findings"`
	Scenarios   []struct {
		Never      []string `json:"never"`
		Divergence string   `json:"divergence"`
		Remarks    []struct {
			Detail string `json:"detail"`
			Fails  bool   `json:"fails"`
		} `json:"remarks"`
	} `json:"scenarios"`
}

func (r *sweepResult) isComplete() bool { return len(r.Scenarios) == 1 }

// finding groups the seeds that failed alike.
type finding struct {
	Divergence string   `json:"divergence"`
	Signature  string   `json:"signature"`
	Seeds      []string `json:"seeds"` // ascending; only the smallest if there are many
	Runs       int      `json:"runs"`
}

// mayOmit reports whether a seed lies beyond a truncated list of seeds.
func (f *finding) mayOmit(seed uint64) bool {
	if len(f.Seeds) == 0 {
		return true
	}
	last, err := strconv.ParseUint(f.Seeds[len(f.Seeds)-1], 10, 64)
	return err != nil || f.Runs > len(f.Seeds) && seed > last
}

// runSeeds sweeps the seeds that -run and -skip select, and returns their number. One process runs them all: that loads the programs
// once, and evidence is a property of the whole sweep.
func (c *clusterTest) runSeeds(t *testing.T) int {
	t.Helper()
	findingsDir := artifactDir(t) // this can end the test, which must not happen while subtests are pending
	var seeds []uint64
	var subtests []*pendingSubtest
	for _, seed := range c.seeds {
		if subtest := startSubtest(t, seedPrefix+formatSeed(seed)); subtest != nil {
			seeds = append(seeds, seed)
			subtests = append(subtests, subtest)
		}
	}
	switch {
	case len(seeds) == 0:
	case c.step > 0:
		subtests[0].finish(func(t *testing.T) { c.runOnce(t, c.newSeedRun(seeds[0])) })
	default:
		sweep := c.sweep(t, seeds, findingsDir)
		for i, subtest := range subtests {
			subtest.finish(func(t *testing.T) { c.reportSeed(t, sweep, seeds[i]) })
		}
	}
	return len(seeds)
}

// sweep reports the failures that belong to no single seed. It returns nil if there is no verdict for the seeds.
func (c *clusterTest) sweep(t *testing.T, seeds []uint64, findingsDir string) *sweepResult {
	t.Helper()
	var r sweepResult
	code, err := c.command.query(t, &r, "sweep", c.spec, "--seeds", formatSeeds(seeds), "--findings", findingsDir)
	if err != nil {
		t.Error(err)
		return nil
	}
	if r.Interrupted || r.Seeds != len(seeds) {
		t.Errorf("the sweep of %s stopped after %d of %d seeds", c.spec, r.Seeds, len(seeds))
		return nil
	}
	t.Logf("%s: %d of %d seeds valid, %d steps", c.spec, r.Valid, r.Seeds, r.Steps)
	scenario := r.Scenarios[0]
	var problems []string
	for _, remark := range scenario.Remarks {
		if remark.Fails {
			problems = append(problems, "not a pass: "+remark.Detail)
		} else {
			t.Log("note: " + remark.Detail)
		}
	}
	for _, property := range scenario.Never {
		problems = append(problems, "not a pass: never observed: "+property)
	}
	if scenario.Divergence != "" {
		problems = append(problems, "not deterministic: "+scenario.Divergence)
	}
	if code != exitPassed || !r.Expected || r.Valid != r.Seeds {
		t.Fail()
		if len(problems) == 0 && len(r.Findings) == 0 {
			problems = append(problems, "the sweep failed for a reason that this sdk does not know; seedbed sweep prints it")
		}
	}
	if len(problems) > 0 {
		t.Errorf("%s\nagain: %s", strings.Join(problems, "\n"), c.formatGoTest("SEEDBED_SEEDS="+formatSeeds(seeds)))
	}
	return &r
}

// reportSeed explains and shrinks only the first seed of each finding, since the others would yield much the same.
func (c *clusterTest) reportSeed(t *testing.T, sweep *sweepResult, seed uint64) {
	if sweep == nil {
		t.SkipNow()
	}
	for _, f := range sweep.Findings {
		switch position := slices.Index(f.Seeds, formatSeed(seed)); {
		case position == 0:
			c.reportFailure(t, c.newSeedRun(seed), f.Signature, f.Divergence)
			return
		case position > 0:
			t.Fatalf("fails like seed %s: %s\nagain: %s", f.Seeds[0], f.Signature, c.newSeedRun(seed).again)
		}
	}
	for _, f := range sweep.Findings {
		if f.mayOmit(seed) {
			t.Skipf("outcome unknown: the sweep lists only %d of the %d seeds with this failure: %s", len(f.Seeds), f.Runs, f.Signature)
		}
	}
}

func (c *clusterTest) newSeedRun(seed uint64) run {
	return run{
		args:       []string{c.spec, "--seed", formatSeed(seed)},
		again:      c.formatGoTest("SEEDBED_SEED=" + formatSeed(seed)),
		shrinkRuns: c.shrinkRuns,
	}
}

// pendingSubtest has started, and waits for its body. Starting a subtest is the only way to learn whether the testing package selects
// it. T.Parallel would also suspend it, but until after Run has returned, and not in a test that calls T.Setenv.
type pendingSubtest struct {
	body chan func(*testing.T)
	done chan struct{}
}

// startSubtest returns nil if the subtest is not selected. Otherwise the caller must finish it.
func startSubtest(t *testing.T, name string) *pendingSubtest {
	s := &pendingSubtest{body: make(chan func(*testing.T)), done: make(chan struct{})}
	started := make(chan struct{})
	go func() {
		defer close(s.done)
		t.Run(name, func(t *testing.T) {
			close(started)
			body := <-s.body
			body(t)
		})
	}()
	select {
	case <-started:
		return s
	case <-s.done:
		return nil
	}
}

func (s *pendingSubtest) finish(body func(*testing.T)) {
	s.body <- body
	<-s.done
}
