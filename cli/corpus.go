package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
)

// runCorpus runs all plans of a folder. All are read before the first is run, so that a file that is none stops it all.
func runCorpus(a *app.App, source replay.Source, asJSON bool) error {
	files, err := harness.PlanFiles(source.File)
	if err != nil {
		return err
	}
	runners := make([]*runner, len(files))
	for i, file := range files {
		source.File = file
		in, err := a.OpenSource(source, app.ResolvePlan)
		if err != nil {
			return err
		}
		in.Close() // only its plan is needed, and a corpus may have more files than a process can keep open
		runners[i] = &runner{Input: in}
	}
	onceFailed := 0
	for _, r := range runners {
		if err := r.run(); err != nil {
			return err
		}
		if r.result.Verdict == checkers.Valid && r.Plan.Baseline.Property != "" {
			onceFailed++
		}
	}
	if onceFailed > 0 {
		a.Warnf("%s that once failed passed under one schedule, which does not show a fix; use: %s verify FILE",
			app.Plural(onceFailed, "plan"), a.Again)
	}
	if asJSON {
		j := corpusJSON{Expected: a.Code == app.ExitExpected, Plans: []corpusRunJSON{}}
		for _, r := range runners {
			j.Plans = append(j.Plans, corpusRunJSON{r.File, r.json()})
		}
		return a.PrintJSON(j)
	}
	return printCorpus(a, runners)
}

type corpusJSON struct {
	Expected bool            `json:"expected"` // all are
	Plans    []corpusRunJSON `json:"plans"`    // in order of their files' names
}

type corpusRunJSON struct {
	File string `json:"file"`
	runJSON
}

// printCorpus prints what failed, and then a line for each plan.
func printCorpus(a *app.App, runners []*runner) error {
	failed := 0
	for _, r := range runners {
		if r.result.Expected && (r.failure == nil || r.failure.Divergence == nil) {
			continue
		}
		failed++
		if err := r.failure.Write(a.Stdout, r.repeat()); err != nil {
			return err
		}
		if text := r.Finding.Compare(r.result); text != "" {
			fmt.Fprintln(a.Stdout, text)
		}
		fmt.Fprintln(a.Stdout)
	}
	t := cmdline.Table{}
	t.Add("plan", "scenario", "seed", "verdict", "steps", "virtual", "wall")
	for _, r := range runners {
		verdict := r.result.Verdict.String()
		switch {
		case r.failure != nil && r.failure.Divergence != nil:
			verdict = "NOT DETERMINISTIC"
		case !r.result.Expected:
			verdict = "FAILED: " + r.result.Property
		case r.failure != nil:
			verdict += ", as expected of this demonstration"
		}
		t.Add(filepath.Base(r.File), r.result.Scenario, strconv.FormatUint(r.Plan.Seed, 10), verdict,
			strconv.FormatUint(r.result.Steps, 10), r.result.Virtual.String(), r.wall.Round(100*time.Microsecond).String())
	}
	if err := t.Write(a.Stdout); err != nil {
		return err
	}
	_, err := fmt.Fprintf(a.Stdout, "%s, %d failed\n", app.Plural(len(runners), "plan"), failed)
	return err
}

// isFolder is false as well for what is not there.
func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
