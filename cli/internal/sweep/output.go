package sweep

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/internal/frontend/junit"
	"github.com/seedbed-sim/seedbed/internal/frontend/results"
)

// outputFlags are the flags with which sweep and merge choose their output.
type outputFlags struct {
	findings, tally, junit *flags.Option[string]
	asJSON                 *flags.Option[bool]
	verbose                *bool
}

func newOutputFlags(c *cobra.Command) outputFlags {
	return outputFlags{
		findings: flags.New(c, "findings", "DIR", `save findings in this directory (default "findings")`, flags.Path).Alias(c, "out"),
		tally:    flags.New(c, "tally", "FILE", "save the results in this file, for merge", flags.Path),
		junit:    flags.New(c, "junit", "FILE", "also write a JUnit XML report, with a test case per scenario", flags.Path),
		asJSON:   flags.NewJSON(c, "print JSON: one object"),
		verbose:  c.Flags().BoolP("verbose", "v", false, "print a row and all warnings for every scenario"),
	}
}

// prepare applies the flags, and rejects a bad report path before time is spent on seeds. The command reads the tally
// files named by inputs.
func (o outputFlags) prepare(s *sweep, inputs ...string) error {
	s.dir, s.verbose = cmp.Or(o.findings.Value, "findings"), *o.verbose
	if !o.junit.Given {
		return nil
	}
	if o.tally.Given && filepath.Clean(o.tally.Value) == filepath.Clean(o.junit.Value) {
		return fmt.Errorf("--junit and --tally both name %s; use two files", o.junit.Value)
	}
	for _, tally := range append([]string{o.tally.Value}, inputs...) {
		if err := app.CheckWritable("junit", o.junit.Value, "tally", tally); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(filepath.Dir(o.junit.Value), 0o777); err != nil {
		return fmt.Errorf("--junit: %w", err)
	}
	return nil
}

// report prints the results and writes the requested files. The results belong to wholes, which lack the missing parts.
func (o outputFlags) report(s *sweep, missing []string, wholes ...results.Sweep) (err error) {
	if o.asJSON.Value {
		j := s.json()
		j.Missing, j.CodeCoverage = missing, s.coverage
		err = s.PrintJSON(j)
	} else {
		s.print()
	}
	if o.tally.Given {
		s.writeTally(o.tally.Value, wholes...)
	}
	if o.junit.Given {
		err = cmp.Or(err, app.DescribeWriteError("junit", o.junit.Value, junit.WriteFile(o.junit.Value, s.junitSuites())))
	}
	return cmp.Or(err, s.folder.Err)
}

// junitSuites returns a suite for each family, with a test case for each scenario.
func (s *sweep) junitSuites() (suites []junit.Suite) {
	addCase := func(c junit.Case) {
		i := slices.IndexFunc(suites, func(suite junit.Suite) bool { return suite.Name == c.ClassName })
		if i < 0 {
			i, suites = len(suites), append(suites, junit.Suite{Name: c.ClassName})
		}
		suites[i].Cases = append(suites[i].Cases, c)
	}
	for _, p := range s.parts {
		c := junit.Case{Name: p.Scenario.Name, ClassName: familyOf(p.Scenario), Time: junit.Duration(p.wall), Failures: s.failuresOf(p)}
		for _, problem := range p.shortfalls() {
			problem.Text += fmt.Sprintf("\n  again: %s %s\n", s.Again, p.sweepArguments())
			c.Failures = append(c.Failures, problem)
		}
		summary := fmt.Sprintf("%s: %s", app.Plural(int(p.Seeds), "seed"), p.outcome())
		if s.interrupted && p == s.parts[len(s.parts)-1] {
			summary = "interrupted after " + summary + " so far"
			if len(c.Failures) == 0 {
				c.Skipped = &junit.Problem{Message: "the sweep was interrupted after " + app.Plural(int(p.Seeds), "seed")}
			}
		}
		c.Output = strings.Join(slices.Concat([]string{summary}, p.notes(), p.warnings()), "\n")
		addCase(c)
	}
	for _, scenario := range s.list[min(len(s.parts), len(s.list)):] {
		addCase(junit.Case{Name: scenario.Name, ClassName: familyOf(scenario), Skipped: &junit.Problem{Message: "the sweep was interrupted"}})
	}
	return suites
}
