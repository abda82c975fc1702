package campaign

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/internal/frontend/results"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// reproduction is a finding that has failed again.
type reproduction struct {
	signature string // which may be more detailed than the entry's
	about     string
	files     map[string][]byte // by name
}

// maxAboutBytes keeps an entry small, whatever a program prints.
const maxAboutBytes = 1000

// reproduceEntry runs an entry's plan, which may be nil, and then its last and first seeds, until one fails as the entry did.
// If none does, it verifies the fix, and returns nil if that holds. It uses the commands that people would type, so that a run
// that hangs or takes all memory ends only their process.
func reproduceEntry(ctx context.Context, e *Entry, plan []byte) (*reproduction, error) {
	dir, err := os.MkdirTemp("", "seedbed")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	w := workbench{dir}
	var signature string
	var inconclusive error
	if plan != nil {
		if signature, inconclusive = w.replayPlan(ctx, plan, e.Signature); signature != "" {
			return w.recordRun(ctx, signature)
		}
	}
	for _, seed := range slices.Compact([]uint64{e.Last, e.First}) {
		drawn, err := w.runSelf(ctx, "plan", e.Scenario, "--seed", strconv.FormatUint(seed, 10), "--json")
		if err == nil {
			signature, err = w.replayPlan(ctx, drawn, e.Signature)
		}
		if plan == nil {
			plan = drawn
		}
		if signature != "" {
			w.shrinkPlan(ctx)
			return w.recordRun(ctx, signature)
		}
		inconclusive = cmp.Or(inconclusive, err)
	}
	if inconclusive != nil {
		return nil, inconclusive
	}
	return w.verifyFix(ctx, e, plan)
}

// verifyFix searches for the failure of an entry whose plan passes. It does not demand a significant drop in the plan's rate of failure:
// nobody can measure that rate afterwards, so the entry of a rare failure would stay open for ever.
func (w workbench) verifyFix(ctx context.Context, e *Entry, saved []byte) (*reproduction, error) {
	plan, err := nemesis.ReadPlan(planFile, saved)
	if err != nil {
		return nil, err
	}
	if plan.Baseline.Property == "" {
		plan.Baseline = event.DecodeSignature(e.Signature)
	}
	if plan.Baseline.Property == "" { // the run was undecided, and now has a verdict
		return nil, nil
	}
	if saved, err = plan.JSON(); err != nil {
		return nil, err
	}
	if err := os.WriteFile(w.path(planFile), saved, 0o666); err != nil {
		return nil, err
	}
	out, err := w.runSelf(ctx, "verify", w.path(planFile), "--save", w.path("moved.json"), "--workers", "1", "--json")
	if err != nil {
		return nil, err
	}
	var verified struct {
		Clean         bool
		Reason, Saved string
	}
	if err := json.Unmarshal(out, &verified); err != nil {
		return nil, fmt.Errorf("verify --json: %w", err)
	}
	switch {
	case verified.Clean:
		return nil, nil
	case verified.Saved == "":
		return nil, fmt.Errorf("its plan passes, but that shows no fix: %s", verified.Reason)
	}
	if err := os.Rename(verified.Saved, w.path(planFile)); err != nil {
		return nil, err
	}
	w.shrinkPlan(ctx)
	return w.recordRun(ctx, e.Signature)
}

// workbench is a temporary directory with the files of one finding. Commands do not run in it, but in the campaign's
// working directory, to which the name of a seedbed.yaml may be relative.
type workbench struct{ dir string }

func (w workbench) path(name string) string { return filepath.Join(w.dir, name) }

// replayPlan runs a plan, and returns its signature if it fails as wanted. If it does not, no error means that it is
// evidence of a fix.
func (w workbench) replayPlan(ctx context.Context, plan []byte, wanted string) (signature string, err error) {
	if err := os.WriteFile(w.path(planFile), plan, 0o666); err != nil {
		return "", err
	}
	out, err := w.runSelf(ctx, "run", "--plan", w.path(planFile), "--json")
	if err != nil {
		return "", err
	}
	var run struct{ Verdict, Property, Detail, Symptom, Stack, Divergence string }
	if err := json.Unmarshal(out, &run); err != nil {
		return "", fmt.Errorf("run --json: %w", err)
	}
	r := harness.Result{Property: run.Property, Detail: run.Detail, Symptom: run.Symptom, Stack: run.Stack}
	r.Verdict = checkers.Invalid
	if run.Verdict == checkers.Unknown.String() {
		r.Verdict = checkers.Unknown
	}
	switch {
	case run.Verdict == checkers.Valid.String():
		return "", nil
	case results.Refines(r.Signature(), wanted):
		return r.Signature(), nil
	case r.Verdict == checkers.Unknown, run.Divergence != "":
		return "", fmt.Errorf("its run is inconclusive: %s", cmp.Or(run.Divergence, r.Signature()))
	}
	return "", nil
}

// shrinkPlan replaces the plan by a smaller one. A plan that cannot be shrunk, such as that of an undecided run, stays.
func (w workbench) shrinkPlan(ctx context.Context) {
	small := w.path("small.json")
	if _, err := w.runSelf(ctx, "shrink", "--plan", w.path(planFile), "--out", small, "--workers", "1"); err == nil {
		_ = os.Rename(small, w.path(planFile))
	}
}

// recordRun runs the plan once more, for its files.
func (w workbench) recordRun(ctx context.Context, signature string) (*reproduction, error) {
	out, err := w.runSelf(ctx, "run", "--plan", w.path(planFile), "--trace", w.path(traceFile), "--report", w.path(pageFile))
	if err != nil {
		return nil, err
	}
	about := wording.Truncate(firstLine(string(out)), maxAboutBytes)
	story, err := w.runSelf(ctx, "explain", "--plan", w.path(planFile))
	if err != nil {
		story = []byte(err.Error() + "\n")
	}
	r := &reproduction{signature, about, map[string][]byte{storyFile: story}}
	for _, name := range []string{planFile, traceFile, pageFile} {
		if r.files[name], err = os.ReadFile(w.path(name)); err != nil {
			return nil, err
		}
	}
	for _, name := range []string{storyFile, pageFile} { // their commands are for readers who have downloaded the files
		r.files[name] = bytes.ReplaceAll(r.files[name], []byte(w.dir+string(filepath.Separator)), nil)
	}
	return r, ctx.Err()
}

// runSelf runs this program, and returns its output unless it ended without a verdict.
func (w workbench) runSelf(ctx context.Context, args ...string) ([]byte, error) {
	me, err := os.Executable()
	if err != nil {
		return nil, err
	}
	var stderr bytes.Buffer
	c := exec.CommandContext(ctx, me, args...)
	c.Stderr = &stderr
	out, err := c.Output()
	const violated, nondeterministic, cannotTell = 1, 3, 4
	if code := c.ProcessState.ExitCode(); err == nil || code == violated || code == nondeterministic || code == cannotTell {
		return out, nil
	}
	const mostLines = 4 // warnings about the plan may precede the error, and a stack trace may follow it
	lines := strings.FieldsFunc(stderr.String(), func(r rune) bool { return r == '\n' })
	if len(lines) == 0 {
		return nil, err
	}
	return nil, errors.New(strings.Join(lines[:min(len(lines), mostLines)], "; "))
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return line
}
