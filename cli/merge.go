package cli

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/results"
	"github.com/seedbed-sim/seedbed/internal/seeds"
)

func (a *app) mergeCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "merge FILE… [--partial] [--findings DIR] [--tally FILE] [--json]",
		Short: "Make one sweep of several, whoever ran them.",
		Long: `Sum up what several sweeps have kept by --tally, such as the parts of a sweep that ran on many machines. It prints what one sweep
over all their seeds would, but for times: medians, properties and coverage are those of all seeds. All files must be of this
build and of the same version of a real program, and no seed may be in two of them.

Each file records the sweep that it belongs to. If a part of one is missing or was interrupted, merge names it and exits
with 2; --partial merges what there is. Complete sweeps of different seeds or scenarios can always be merged.

What was found is run again here, shown and kept, as sweep does it.`,
		Example: a.examples(
			"sweep {scenario} --part 1/2 --tally 1.json", "on one machine",
			"sweep {scenario} --part 2/2 --tally 2.json", "and on another",
			"merge 1.json 2.json", "both as one",
			"merge 1.json --partial", "one of them alone"),
	}
	where := newOption(c, "findings", "DIR", `keep findings in this folder; "findings" unless given`, path)
	tally := newOption(c, "tally", "FILE", "keep all in one file, to be merged with others", path)
	partial := newFlag(c, "partial", "merge even if parts of a sweep are missing")
	asJSON := newSwitch(c, "print JSON: one object")
	c.RunE = func(_ *cobra.Command, args []string) error {
		if len(args) == 0 {
			return errors.New("name the files that sweep --tally has written")
		}
		all, err := a.merge(args)
		if err != nil {
			return err
		}
		missing := all.Missing()
		if text := strings.Join(missing, "; "); len(missing) > 0 && partial.value {
			fmt.Fprintf(a.stderr, "%s: warning: missing: %s\n", a.name, text)
		} else if len(missing) > 0 {
			return fmt.Errorf("missing: %s; name the files of all parts, or merge only these with --partial", text)
		}
		s := sweep{app: a, seeds: seeds.Ranges{}, merged: len(args), dir: "findings"}
		if where.given {
			s.dir = where.value
		}
		if err := s.tell(all); err != nil {
			return err
		}
		show := s.print
		if asJSON.value {
			show = func() error { return a.printJSON(mergeJSON{s.json(), missing}) }
		}
		if err := show(); err != nil {
			return err
		}
		if tally.given {
			s.keep(tally.value, all.Sweeps...)
		}
		return s.folder.err
	}
	return c
}

// mergeJSON is a merged sweep as JSON.
type mergeJSON struct {
	sweepJSON
	Missing []string `json:"missing,omitempty"` // what --partial has excused
}

// merge reads files of results.
func (a *app) merge(files []string) (*results.Results, error) {
	all := &results.Results{Build: harness.ThisBuild()}
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		some, err := results.Read(data, all.Build, a.registry.Find)
		for i := 0; err == nil && i < len(some.Parts); i++ {
			if err = all.Add(some.Parts[i]); err != nil {
				err = fmt.Errorf("%w: an earlier file has them too; name each part once", err)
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

// tell repeats what others have found, and judges the whole.
func (s *sweep) tell(all *results.Results) (err error) {
	if s.folder, err = openFolder(s.dir); err != nil {
		return err
	}
	defer s.folder.close()
	for _, one := range all.Parts {
		p := &part{Tally: one.Tally, seeds: one.Seeds, wall: one.Wall, divergence: one.Divergence}
		for _, f := range one.Tally.Findings {
			if !f.Expected {
				r := one.Scenario.RunSeed(f.Seeds[0], harness.Options{})
				if now := r.Signature(); !results.Refines(now, f.Signature) && p.divergence == "" {
					p.divergence = fmt.Sprintf("seed %d gives %q here, and gave %q elsewhere", r.Seed, now, f.Signature)
				}
				s.folder.keep(s.app, &r, f.Signature)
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

// keep writes what came of the seeds into a file, with the sweeps that they are part of.
func (s *sweep) keep(file string, wholes ...results.Sweep) {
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
	s.folder.writeFile(file, append(data, '\n'))
}

// fraction is the k-th of n parts.
type fraction struct{ k, n uint64 }

func partOf(text string) (f fraction, err error) {
	k, n, _ := strings.Cut(text, "/")
	f.k, err = strconv.ParseUint(k, 10, 64)
	if err == nil {
		f.n, err = strconv.ParseUint(n, 10, 64)
	}
	if err != nil || f.k < 1 || f.k > f.n || f.n > results.MaxParts {
		return f, fmt.Errorf("%q is no part; write which one of how many, such as 3/16", text)
	}
	return f, nil
}

// whole describes the sweep before take has narrowed it to one of so many parts; 0 means that it is not split.
func (s *sweep) whole(parts uint64) results.Sweep {
	w := results.Sweep{Seeds: s.seeds.String(), Parts: max(parts, 1)}
	if s.seeds == nil {
		w.First = s.first
	}
	for _, scenario := range s.list {
		w.Scenarios = append(w.Scenarios, scenario.Name)
	}
	return w
}

// take leaves a sweep one part of its seeds.
func (s *sweep) take(f fraction) error {
	if s.seeds == nil {
		s.first = results.FirstOfPart(s.first, f.k)
		return nil
	}
	if s.seeds.Len() < f.n {
		return fmt.Errorf("--part: %d seeds have no %d parts", s.seeds.Len(), f.n)
	}
	s.seeds = s.seeds.Part(f.k, f.n)
	return nil
}
