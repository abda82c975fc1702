package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/commands/sabotage"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
)

// isSpec allows for a suffix such as @with=MODULE:VERSION.
func isSpec(argument string) bool {
	file, _, _ := strings.Cut(argument, "@")
	return harness.IsFile(file) || harness.IsFile(argument)
}

// trySpec runs a cluster spec without faults, and then under each sabotage.
func trySpec(ctx context.Context, name string, stdout, stderr io.Writer) (code int, err error) {
	w, err := readSpec(name)
	if errors.Is(err, fs.ErrNotExist) && !harness.IsFile(name) {
		return 2, fmt.Errorf("%w; after the spec's name, try takes only @with=, @against= or @SETTING=", err)
	}
	if err != nil {
		return 2, err
	}
	scenario, err := w.buildScenario(ctx, stderr)
	if err != nil {
		return 2, err
	}
	baseline := sabotage.RunBaseline(sabotage.Spec{World: w.World, Scenario: scenario, Watchdog: harness.ExitWatchdog(stderr)})
	result := &baseline.Result
	if result.Err != nil {
		return 2, result.Err
	}
	if result.Verdict != checkers.Valid {
		if err := reportBrokenSpec(stdout, scenario, result); err != nil {
			return 2, err
		}
		return 1, nil
	}
	reportEvidence(stdout, scenario, result)
	if err := reportSabotages(ctx, stdout, baseline); err != nil {
		return 2, err
	}
	fmt.Fprintf(stdout, "next: seedbed sweep %s\n", cmdline.Quote(name))
	return 0, nil
}

// reportBrokenSpec saves the plan, since no seed gives a run without faults.
func reportBrokenSpec(w io.Writer, s *harness.Scenario, result *harness.Result) error {
	fmt.Fprintf(w, "%s fails without faults: %s\n", s.Name, harness.Printable(result.Property))
	fmt.Fprintf(w, "  %s\n", strings.ReplaceAll(result.Detail, "\n", "\n  "))
	plan := result.Plan
	plan.Build = harness.ThisBuild()
	data, err := plan.JSON()
	if err != nil {
		return err
	}
	spec, _, _ := strings.Cut(s.Name, "@")
	file := filepath.Join("findings", filepath.Base(spec)+".try.json")
	if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
		return err
	}
	if err := os.WriteFile(file, data, 0o666); err != nil {
		return err
	}
	fmt.Fprintf(w, "next: seedbed run --plan %s\n", cmdline.Quote(file))
	return nil
}

// reportEvidence lists the properties that had a case, and the evidence that the run did and did not show.
func reportEvidence(w io.Writer, s *harness.Scenario, result *harness.Result) {
	tally := harness.NewTally(s)
	tally.OnePlan = true
	tally.Add(result)
	verdict := "works without faults"
	if len(tally.Gaps()) > 0 {
		verdict = "runs without faults, but lacks the evidence that a sweep demands"
	}
	fmt.Fprintf(w, "%s %s\n", s.Name, verdict)
	printLine := func(label, text string) {
		fmt.Fprintf(w, "  %s: %s\n", label, harness.Printable(strings.ReplaceAll(text, "\n", "\n    ")))
	}
	for _, p := range result.Checks.Properties() {
		if p.Held > 0 && len(tally.GapsFor(p.String())) == 0 {
			printLine("checked", p.String())
		}
	}
	for _, e := range s.Evidence {
		if times := result.Coverage.Get(e.Point); times > 0 {
			printLine("exercised", fmt.Sprintf("%s (%d×)", e.Point, times))
		}
	}
	if later := listUnreachedPoints(s, result); len(later) > 0 {
		printLine("left to a sweep", strings.Join(later, "; "))
	}
	for _, remark := range tally.Remarks() {
		if remark.Fails {
			printLine("missing", remark.Detail)
		} else {
			printLine("note", remark.Detail)
		}
	}
}

// listUnreachedPoints returns the evidence that takes a fault, an upgrade or an action. It omits points that follow from other evidence.
func listUnreachedPoints(s *harness.Scenario, result *harness.Result) (points []string) {
	for _, e := range s.Evidence {
		follows := slices.ContainsFunc(s.Evidence, func(other harness.Evidence) bool { return other.Point == e.Given })
		if e.Given != "" && !follows && result.Coverage.Get(e.Given)+result.Coverage.Get(e.Point) == 0 {
			points = append(points, e.Point)
		}
	}
	return points
}

// reportSabotages prints each line as soon as its runs are over.
func reportSabotages(ctx context.Context, w io.Writer, baseline *sabotage.Baseline) error {
	for _, s := range baseline.Sabotages() {
		if s.Inapplicable != "" {
			fmt.Fprintf(w, "%s: does not apply: %s\n", s.Name, s.Inapplicable)
			continue
		}
		property, err := baseline.Try(ctx, s)
		switch {
		case err != nil:
			return fmt.Errorf("%s: %w", s.Name, err)
		case property == "":
			fmt.Fprintf(w, "%s: not noticed; %s\n", s.Name, s.Advice)
		default:
			fmt.Fprintf(w, "%s: noticed by %s\n", s.Name, harness.Printable(property))
		}
	}
	return nil
}
