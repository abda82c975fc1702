package sweep

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/findings"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/frontend/results"
)

func MergeCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "merge FILE… [--partial] [--findings DIR] [--tally FILE] [--junit FILE] [-v] [--json]",
		Short: "Combine the results of several sweeps.",
		Long: `Combine files written by sweep --tally, such as the parts of a sweep that ran on several machines. Apart from timings, the
output is that of a single sweep over all the seeds, including medians, properties and coverage. All files must come from
this build and from the same version of any real program, and no seed may appear in two of them.

Each file records the sweep that it belongs to. If a part is missing or was interrupted, merge names it and exits with 2;
--partial merges the available parts anyway. Complete sweeps of different seeds or scenarios can always be merged.

Findings are rerun on this machine, then printed and saved as in a sweep.`,
		Example: a.Examples(
			"sweep {scenario} --part 1/2 --tally 1.json", "on one machine",
			"sweep {scenario} --part 2/2 --tally 2.json", "and on another",
			"merge 1.json 2.json", "combine both",
			"merge 1.json --partial", "summarize one part"),
	}
	output := newOutputFlags(c)
	partial := flags.NewBool(c, "partial", "merge even if parts of a sweep are missing")
	c.RunE = func(_ *cobra.Command, args []string) error {
		if len(args) == 0 {
			return errors.New("name the files written by sweep --tally")
		}
		all, err := mergeFiles(a, args)
		if err != nil {
			return err
		}
		missing := all.Missing()
		if text := strings.Join(missing, "; "); len(missing) > 0 && partial.Value {
			fmt.Fprintf(a.Stderr, "%s: warning: missing: %s\n", a.Name, text)
		} else if len(missing) > 0 {
			return fmt.Errorf("missing: %s; name the files of all parts, or merge only these with --partial", text)
		}
		s := sweep{App: a, seeds: seeds.Ranges{}, merged: args}
		if err := output.prepare(&s, args...); err != nil {
			return err
		}
		if err := s.confirmMerged(all); err != nil {
			return err
		}
		return output.report(&s, missing, all.Sweeps...)
	}
	return c
}

// mergeFiles reads and combines tally files.
func mergeFiles(a *app.App, files []string) (*results.Results, error) {
	all := &results.Results{Build: harness.ThisBuild()}
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		some, err := results.Read(data, all.Build, a.Registry.Find)
		for i := 0; err == nil && i < len(some.Parts); i++ {
			if err = all.Add(some.Parts[i]); err != nil {
				err = fmt.Errorf("%w: an earlier file also contains them; name each part once", err)
			}
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		for _, whole := range some.Sweeps {
			all.Expect(whole)
		}
	}
	return all, nil
}

// confirmMerged reruns the findings of merged results, and sets the exit code.
func (s *sweep) confirmMerged(all *results.Results) (err error) {
	if s.folder, err = findings.OpenDir(s.dir); err != nil {
		return err
	}
	defer s.folder.Close()
	for _, one := range all.Parts {
		p := &part{Tally: one.Tally, seeds: one.Seeds, wall: one.Wall, divergence: one.Divergence}
		for _, f := range one.Tally.Findings {
			if !f.Expected {
				r := one.Scenario.RunSeed(f.Seeds[0], harness.Options{})
				if now := r.Signature(); !results.Refines(now, f.Signature) && p.divergence == "" {
					p.divergence = fmt.Sprintf("seed %d gives %q here, and gave %q elsewhere", r.Seed, now, f.Signature)
				}
				s.folder.Keep(s.App, &r, f.Signature)
			}
			again, err := s.confirm(one.Scenario, f)
			if err != nil {
				return err
			}
			p.findings = append(p.findings, again)
		}
		s.parts = append(s.parts, p)
	}
	s.judge()
	return nil
}

// writeTally saves the results, with the sweeps that they are part of.
func (s *sweep) writeTally(file string, wholes ...results.Sweep) {
	all := results.Results{Build: harness.ThisBuild()}
	for _, whole := range wholes {
		all.Expect(whole)
	}
	for _, p := range s.parts {
		one := &results.Part{Scenario: p.Scenario, Seeds: p.seeds, Tally: p.Tally, Divergence: p.divergence, Wall: p.wall}
		if err := all.Add(one); err != nil {
			panic("cli: " + err.Error()) // a scenario is swept once
		}
	}
	data, err := all.JSON()
	if err != nil {
		panic("cli: " + err.Error()) // it holds only what JSON has
	}
	s.folder.WriteFile(file, append(data, '\n'))
}

// fraction is the k-th of n parts.
type fraction struct{ k, n uint64 }

func parsePart(text string) (f fraction, err error) {
	k, n, _ := strings.Cut(text, "/")
	f.k, err = strconv.ParseUint(k, 10, 64)
	if err == nil {
		f.n, err = strconv.ParseUint(n, 10, 64)
	}
	if err != nil || f.k < 1 || f.k > f.n || f.n > results.MaxParts {
		return f, fmt.Errorf("%q is not a part; use K/N for the K-th of N parts, such as 3/16", text)
	}
	return f, nil
}

// describeWhole describes the sweep before selectPart has narrowed it to one of so many parts; 0 means that it is not split.
func (s *sweep) describeWhole(parts uint64) results.Sweep {
	w := results.Sweep{Seeds: s.seeds.String(), Parts: max(parts, 1)}
	if s.seeds == nil {
		w.First = s.first
	}
	w.Scenarios = collect.Map(s.list, func(scenario *harness.Scenario) string { return scenario.Name })
	return w
}

// selectPart narrows a sweep to one part of its seeds.
func (s *sweep) selectPart(f fraction) error {
	if s.seeds == nil {
		s.first = results.FirstOfPart(s.first, f.k)
		return nil
	}
	if s.seeds.Len() < f.n {
		return fmt.Errorf("--part: %d seeds cannot be split into %d parts", s.seeds.Len(), f.n)
	}
	s.seeds = s.seeds.Part(f.k, f.n)
	return nil
}
