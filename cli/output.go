package cli

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/internal/frontend/junit"
	"github.com/seedbed-sim/seedbed/internal/frontend/results"
)

// outputFlags are the flags with which sweep and merge choose their output.
type outputFlags struct {
	findings, tally, junit *option[string]
	asJSON                 *option[bool]
	verbose                *bool
}

func newOutputFlags(c *cobra.Command) outputFlags {
	return outputFlags{
		findings: newOption(c, "findings", "DIR", `save findings in this directory (default "findings")`, path).alias(c, "out"),
		tally:    newOption(c, "tally", "FILE", "save the results in this file, for merge", path),
		junit:    newOption(c, "junit", "FILE", "also write a JUnit XML report, with a test case per scenario", path),
		asJSON:   newSwitch(c, "print JSON: one object"),
		verbose:  c.Flags().BoolP("verbose", "v", false, "print a row and all warnings for every scenario"),
	}
}

// prepare applies the flags, and rejects a bad report path before time is spent on seeds. The command reads the tally
// files named by inputs.
func (o outputFlags) prepare(s *sweep, inputs ...string) error {
	s.dir, s.verbose = cmp.Or(o.findings.value, "findings"), *o.verbose
	if !o.junit.given {
		return nil
	}
	if o.tally.given && filepath.Clean(o.tally.value) == filepath.Clean(o.junit.value) {
		return fmt.Errorf("--junit and --tally both name %s; use two files", o.junit.value)
	}
	for _, tally := range append([]string{o.tally.value}, inputs...) {
		if err := writable("junit", o.junit.value, "tally", tally); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(filepath.Dir(o.junit.value), 0o777); err != nil {
		return fmt.Errorf("--junit: %w", err)
	}
	return nil
}

// report prints the results and writes the requested files. The results belong to wholes, which lack the missing parts.
func (o outputFlags) report(s *sweep, missing []string, wholes ...results.Sweep) (err error) {
	if o.asJSON.value {
		j := s.json()
		j.Missing, j.CodeCoverage = missing, s.coverage
		err = s.printJSON(j)
	} else {
		s.print()
	}
	if o.tally.given {
		s.writeTally(o.tally.value, wholes...)
	}
	if o.junit.given {
		err = cmp.Or(err, describeWriteError("junit", o.junit.value, junit.WriteFile(o.junit.value, s.junitSuites())))
	}
	return cmp.Or(err, s.folder.err)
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
			problem.Text += fmt.Sprintf("\n  again: %s %s\n", s.again, p.sweepArguments())
			c.Failures = append(c.Failures, problem)
		}
		summary := fmt.Sprintf("%s: %s", plural(int(p.Seeds), "seed"), p.outcome())
		if s.interrupted && p == s.parts[len(s.parts)-1] {
			summary = "interrupted after " + summary + " so far"
			if len(c.Failures) == 0 {
				c.Skipped = &junit.Problem{Message: "the sweep was interrupted after " + plural(int(p.Seeds), "seed")}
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
