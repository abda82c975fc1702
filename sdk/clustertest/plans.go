package clustertest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

const planPrefix = "plan="

// verifyResult is the JSON of seedbed verify.
type verifyResult struct {
	Verdict     string          `json:"verdict"`
	Reason      string          `json:"reason"`
	FailingPlan json.RawMessage `json:"failing_plan"`
	Weaknesses  []string        `json:"weaknesses"`
	Now         struct {
		Schedules int `json:"schedules"`
	} `json:"now"`
}

func (r *verifyResult) isComplete() bool { return r.Verdict != "" && r.Now.Schedules > 0 }

func (c *clusterTest) corpusDir() string { return filepath.Join("testdata", "seedbed", c.name) }

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// listPlans returns the plan files that the settings select. A single seed runs without the corpus.
func (c *clusterTest) listPlans() ([]string, error) {
	switch {
	case isDirectory(c.replay):
		return listPlanFiles(c.replay)
	case c.replay != "":
		return []string{c.replay}, nil
	case len(c.seeds) == 1:
		return nil, nil
	}
	files, err := listPlanFiles(c.corpusDir())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return files, err
}

func listPlanFiles(dir string) (files []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		if name := entry.Name(); !entry.IsDir() && !strings.HasPrefix(name, ".") && filepath.Ext(name) == ".json" {
			files = append(files, filepath.Join(dir, name))
		}
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("%s: the directory contains no plans (*.json)", dir)
	}
	return files, nil
}

// runPlans returns the number of plans that -run and -skip select.
func (c *clusterTest) runPlans(t *testing.T, files []string) (selected int) {
	for _, file := range files {
		t.Run(planPrefix+filepath.Base(file), func(t *testing.T) {
			selected++
			plan, err := c.readPlan(file)
			if err != nil {
				t.Fatal(err)
			}
			if c.step > 0 || c.schedules == 0 {
				c.runOnce(t, c.newPlanRun(t, file, plan))
			} else {
				c.verifyPlan(t, file)
			}
		})
	}
	return selected
}

// readPlan returns the plan in a plan file or finding, with this test's path of the spec. The file has the path from the directory
// in which it was made, so only the base names must agree.
func (c *clusterTest) readPlan(file string) ([]byte, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, explainPathError(err)
	}
	var header struct {
		Scenario string          `json:"scenario"`
		Plan     json.RawMessage `json:"plan"` // only in a finding
	}
	if err := json.Unmarshal(data, &header); err != nil {
		return nil, fmt.Errorf("%s is not a plan: %w", file, err)
	}
	if header.Plan != nil {
		data = header.Plan
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(data, &fields) != nil || fields["scenario"] == nil {
		return nil, fmt.Errorf("%s is not a plan: it names no scenario", file)
	}
	if filepath.Base(header.Scenario) != filepath.Base(c.spec) {
		return nil, fmt.Errorf("%s is a plan of %s, not of %s; use -run to select its test", file, header.Scenario, c.spec)
	}
	fields["scenario"], _ = json.Marshal(c.spec) // a string always encodes
	return json.MarshalIndent(fields, "", "  ")
}

// verifyPlan runs a plan under its own schedule, under others, and as variants.
func (c *clusterTest) verifyPlan(t *testing.T, file string) {
	args := []string{"verify", "--regression", "--plan", file, "--scenario", c.spec}
	if c.schedules != automaticSchedules {
		args = append(args, "--schedules", strconv.Itoa(c.schedules))
	}
	var r verifyResult
	code, err := c.command.query(t, &r, args...)
	switch {
	case err != nil:
		t.Fatal(err)
	case r.FailingPlan != nil:
		t.Logf("%s: %s: %s", file, r.Verdict, r.Reason)
		c.reportFailure(t, c.newPlanRun(t, file, r.FailingPlan), "a schedule of "+file, "")
		return
	case code != exitPassed && code != exitInconclusive:
		t.Fatalf("%s: exit status %d: %s: %s", file, code, r.Verdict, r.Reason)
	}
	t.Logf("%s: as expected under %d other schedules", file, r.Now.Schedules)
	for _, weakness := range r.Weaknesses {
		if testing.Verbose() {
			t.Logf("warning: %s: %s", file, weakness)
		} else { // the log of a passing test is discarded
			fmt.Fprintf(os.Stderr, "%s: warning: %s: %s\n", c.name, file, weakness)
		}
	}
}

// newPlanRun returns the run of a plan that was derived from a saved file. The derivation is deterministic, so that file reproduces it.
func (c *clusterTest) newPlanRun(t *testing.T, file string, plan []byte) run {
	derived := filepath.Join(artifactDir(t), "plan.json")
	if err := os.WriteFile(derived, plan, 0o666); err != nil {
		t.Fatal(err)
	}
	variables := "SEEDBED_REPLAY=" + quote(file)
	if c.schedules != automaticSchedules {
		variables += " SEEDBED_SCHEDULES=" + strconv.Itoa(c.schedules)
	}
	r := run{args: []string{"--plan", derived}, again: c.formatGoTest(variables)}
	if file == c.replay {
		r.shrinkRuns = c.shrinkRuns
	}
	return r
}
