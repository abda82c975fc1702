package sweep

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/host/codecover"
)

// codeCoverage is sweep --coverprofile. Counters change a real program's schedule, so the sweep itself runs without them, and
// its seeds are then repeated on instrumented builds. Verdicts and findings thus never depend on the flag.
type codeCoverage struct {
	file     *flags.Option[string]
	packages *flags.Option[codecover.Patterns]

	profile  codecover.Profile
	programs map[*harness.Scenario]*harness.Scenario // instrumented copies
	models   *codecover.Twin                         // nil if the sweep has only real programs
}

// coverageReport is the part of a sweep's summary that is about code coverage.
type coverageReport struct {
	File string `json:"profile"`
	*codecover.Summary
}

func newCodeCoverage(c *cobra.Command) *codeCoverage {
	return &codeCoverage{
		file:     flags.New(c, "coverprofile", "FILE", "write a code coverage profile, for go tool cover", flags.Path),
		packages: flags.New(c, "coverpkg", "PATTERNS", "measure these packages (default: the program's module, or the models)", codecover.ParsePatterns),
		profile:  codecover.Profile{},
		programs: map[*harness.Scenario]*harness.Scenario{},
	}
}

// prepare makes the instrumented builds, so that a mistake is reported before time is spent on seeds.
func (c *codeCoverage) prepare(s *sweep, otherOutputs ...*flags.Option[string]) error {
	if !c.file.Given {
		if c.packages.Given {
			return errors.New("--coverpkg selects the packages of a profile; add --coverprofile FILE")
		}
		return nil
	}
	for _, other := range otherOutputs {
		if other.Given && filepath.Clean(other.Value) == filepath.Clean(c.file.Value) {
			return fmt.Errorf("--coverprofile and --%s both name %s; use two files", other.Name, other.Value)
		}
	}
	if filepath.Ext(c.file.Value) == ".yaml" || filepath.Ext(c.file.Value) == ".yml" { // the flag's value was forgotten
		return fmt.Errorf("--coverprofile: %s is the name of a cluster spec; name the file to write, such as cover.out", c.file.Value)
	}
	if err := app.CheckWritable("coverprofile", c.file.Value, "", ""); err != nil {
		return err
	}
	ctx, stop := app.InterruptContext()
	defer stop()
	err := c.instrument(ctx, s.list)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(c.file.Value), 0o777)
	}
	if err != nil {
		return fmt.Errorf("--coverprofile: %w", err)
	}
	return nil
}

func (c *codeCoverage) instrument(ctx context.Context, list []*harness.Scenario) (err error) {
	counters := codecover.NewCounters(c.packages.Value, c.profile)
	for _, scenario := range list {
		if scenario.Instrument != nil {
			instrumented := *scenario
			if instrumented.Build, err = scenario.Instrument(ctx, counters); err != nil {
				return err
			}
			c.programs[scenario] = &instrumented
		}
	}
	if slices.ContainsFunc(list, func(s *harness.Scenario) bool { return s.Instrument == nil }) {
		c.models, err = codecover.BuildTwin(ctx, c.packages.Value)
		return err
	}
	if err = c.packages.Value.CheckMatched(); err == nil && len(c.profile) == 0 {
		return errors.New("no program is built from the working tree; name a main package in the spec")
	}
	return err
}

func (c *codeCoverage) close() {
	if c.models != nil {
		c.models.Close()
	}
}

// measure repeats the seeds of a finished sweep, writes the profile, and adds its summary to the sweep.
func (c *codeCoverage) measure(s *sweep) error {
	if !c.file.Given {
		return nil
	}
	ctx, stop := app.InterruptContext()
	defer stop()
	var err error
	if !s.interrupted {
		fmt.Fprintln(s.Stderr, "repeating the seeds with coverage counters")
		err = c.repeatSeeds(ctx, s)
	}
	if s.interrupted || ctx.Err() != nil {
		fmt.Fprintf(s.Stderr, "interrupted: %s is not written\n", c.file.Value)
		s.Code = cmp.Or(s.Code, app.ExitInterrupted)
		return nil
	}
	var summary *codecover.Summary
	if err == nil {
		summary, err = c.profile.Summarize()
	}
	if err != nil {
		return fmt.Errorf("--coverprofile: %w", err)
	}
	if err := app.WriteFile("coverprofile", c.file.Value, c.profile.Write); err != nil {
		return err
	}
	s.coverage = &coverageReport{c.file.Value, summary}
	return nil
}

func (c *codeCoverage) repeatSeeds(ctx context.Context, s *sweep) error {
	for _, p := range s.parts {
		repeat := c.repeatModel
		if c.programs[p.Scenario] != nil {
			repeat = c.repeatPrograms
		}
		counted := p.seeds.Head(uint64(p.Seeds)) // --first ignores the seeds that were under way
		if err := repeat(ctx, s, p, counted); err != nil {
			return err
		}
	}
	if c.models == nil {
		return nil
	}
	models, err := c.models.ReadProfile(ctx)
	maps.Copy(c.profile, models)
	return err
}

func (c *codeCoverage) repeatPrograms(ctx context.Context, s *sweep, p *part, counted seeds.Ranges) error {
	next, stop := iter.Pull(counted.All())
	defer stop()
	options := harness.SweepOptions{Seeds: next, Workers: s.workers, Watchdog: harness.ExitWatchdog(s.Stderr)}
	return c.programs[p.Scenario].Sweep(ctx, options).Err
}

func (c *codeCoverage) repeatModel(ctx context.Context, s *sweep, p *part, counted seeds.Ranges) error {
	out, failure := c.models.Run(ctx, "sweep", p.Scenario.Name, "--seeds", counted.String(), "--workers", strconv.Itoa(s.workers),
		"--findings", c.models.FindingsDir(), "--json")
	var again totalsJSON
	if err := json.Unmarshal([]byte(out), &again); err != nil { // a sweep with findings fails too, but prints its results
		return cmp.Or(failure, err)
	}
	if again.Steps != p.Steps {
		return fmt.Errorf("%s runs differently when it is built from the source in this directory; rebuild %s", p.Scenario.Name, s.Name)
	}
	return nil
}

func (s *sweep) printCodeCoverage() {
	const mostFunctions = 10
	r := s.coverage
	if r == nil {
		return
	}
	fmt.Fprintf(s.Stdout, "\ncode coverage: %.1f%% of %s; view it with: go tool cover -html=%s\n",
		100*float64(r.Reached)/float64(max(r.Statements, 1)), app.Plural(r.Statements, "statement"), cmdline.Quote(r.File))
	if len(r.Unreached) == 0 {
		return
	}
	fmt.Fprintf(s.Stdout, "%s unreached, the largest first:\n", app.Plural(len(r.Unreached), "function"))
	var t cmdline.Table
	for _, f := range r.Unreached[:min(len(r.Unreached), mostFunctions)] {
		t.Add("  "+f.Name, app.Plural(f.Statements, "statement"), fmt.Sprintf("%s:%d", f.File, f.Line))
	}
	fmt.Fprint(s.Stdout, t.String())
}
