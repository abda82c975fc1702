package replay

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// FindingFormat is the version of the files. A build reads findings of its own and of earlier formats.
const FindingFormat = 1

// Finding is what a sweep keeps of runs that failed alike: the one with the smallest seed, in full.
type Finding struct {
	Format    int    `json:"finding"`
	Signature string `json:"signature"`
	Result
	Deterministic *bool       `json:"deterministic,omitempty"` // absent until the sweep is over
	Divergence    string      `json:"divergence,omitempty"`
	Runs          int64       `json:"runs,omitempty"`  // with this signature; absent until the sweep is over
	Seeds         []string    `json:"seeds,omitempty"` // of those, the smallest ones
	Build         trace.Build `json:"build"`
	Digest        string      `json:"digest,omitempty"` // of real programs: see harness.Scenario
	Rate          *Rate       `json:"rate,omitempty"`   // absent until verify --record measures it
	Commands      Commands    `json:"commands"`
	RootFiles     []RootFile  `json:"root_files,omitempty"` // absent until the sweep is over

	Plan nemesis.Plan `json:"-"` // Encode writes it as "plan"
}

// Commands reproduce a finding.
type Commands struct {
	Seed  string `json:"seed"`            // with the same build
	Plan  string `json:"plan,omitempty"`  // with any build
	Trace string `json:"trace,omitempty"` // prints what was recorded of it
}

// readFinding reads a finding, of which plan is the field of that name.
func (r *Run) readFinding(data, plan []byte) error {
	var f Finding
	err := json.Unmarshal(data, &f)
	wrong := new(json.UnmarshalTypeError)
	switch {
	case errors.As(err, &wrong):
		return fmt.Errorf("%s: %s: a finding cannot have a JSON %s here", r.File, strings.TrimPrefix(wrong.Field, "Result."), wrong.Value)
	case err != nil:
		return fmt.Errorf("%s: not a finding: %w", r.File, err)
	case f.Format > FindingFormat:
		return fmt.Errorf("%s: finding: %d is too new; this build reads formats up to %d", r.File, f.Format, FindingFormat)
	case plan == nil:
		return fmt.Errorf("%s: plan: missing from this finding", r.File)
	}
	if f.Plan, err = nemesis.ReadPlan(r.File+": plan", plan); err != nil {
		return err
	}
	if rate := f.Rate; rate != nil && (rate.Schedules < 1 || rate.Failed < 0 || rate.Failed > rate.Schedules || rate.Jitter < 0) {
		return fmt.Errorf("%s: rate: %d of %d schedules with a jitter of %v is impossible; remove the field",
			r.File, rate.Failed, rate.Schedules, rate.Jitter)
	}
	if rate := f.Rate; rate != nil && (rate.SearchFailed < 0 || rate.SearchFailed > rate.SearchRuns) {
		return fmt.Errorf("%s: rate.search_failed: %d of %d runs is impossible; remove the field",
			r.File, rate.SearchFailed, rate.SearchRuns)
	}
	r.Finding = &f
	r.Plan = f.Plan
	r.Plan.Baseline = f.baseline()
	return nil
}

// baseline is the finding's failure. A finding keeps it outside its plan, so that earlier releases can still read the file.
func (f *Finding) baseline() nemesis.Baseline {
	if f.Verdict != checkers.Invalid.String() || f.Property == "" {
		return nemesis.Baseline{}
	}
	b := nemesis.Baseline{Digest: f.Digest, Property: f.Property, Symptom: f.Symptom}
	if f.Rate != nil {
		b.Failed, b.Schedules, b.Jitter = f.Rate.Failed, f.Rate.Schedules, f.Rate.Jitter
		b.SearchFailed, b.SearchRuns = f.Rate.SearchFailed, f.Rate.SearchRuns
	}
	return b
}

// Compare tells how a run of a finding's plan differs from the finding; it is empty if it does not, and for no finding.
func (f *Finding) Compare(r *harness.Result) string {
	if f == nil || r.Stopped || f.Hash == FormatHash(r.Hash) {
		return ""
	}
	return fmt.Sprintf("  this run differs from the finding, which had hash %s and was %s %s; the finding is from build %s, and this is %s",
		f.Hash, f.Verdict, f.Property, FormatBuild(f.Build), FormatBuild(trace.ThisBuild()))
}

// Encode returns the file. The plan comes last, as readable as it is by itself.
func (f *Finding) Encode() ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	if err := e.Encode(f); err != nil {
		return nil, err
	}
	plan, err := f.Plan.JSON()
	if err != nil {
		return nil, err
	}
	head := strings.TrimSuffix(b.String(), "\n}\n")
	return fmt.Appendf(nil, "%s,\n  \"plan\": %s\n}\n", head, strings.ReplaceAll(strings.TrimSpace(string(plan)), "\n", "\n  ")), nil
}

// Result is a run as JSON, in the run command's output and in findings.
type Result struct {
	Scenario string     `json:"scenario"`
	Seed     string     `json:"seed"`
	Verdict  string     `json:"verdict"`
	Property string     `json:"property"` // that was violated or is undecided, with its quantifier; else empty
	Detail   string     `json:"detail,omitempty"`
	Symptom  string     `json:"symptom,omitempty"`
	Stack    string     `json:"stack,omitempty"`
	Note     string     `json:"note,omitempty"` // see harness.Failure
	Step     uint64     `json:"step"`           // of the violation; 0 if there is none
	At       clock.Time `json:"at_ns,omitempty"`
	Node     string     `json:"node,omitempty"`
	Steps    uint64     `json:"steps"`
	Virtual  float64    `json:"virtual_seconds"`
	Hash     string     `json:"hash"`
	DeepHash string     `json:"deep_hash,omitempty"`
}

// NewResult converts the result of a run.
func NewResult(r *harness.Result) Result {
	j := Result{
		Scenario: r.Scenario, Seed: strconv.FormatUint(r.Plan.Seed, 10), Verdict: r.Verdict.String(), Property: r.Property, Detail: r.Detail, Stack: r.Stack,
		Symptom: r.Symptom, Step: r.Step, At: r.At, Steps: r.Steps, Virtual: time.Duration(r.Virtual).Seconds(), Hash: FormatHash(r.Hash),
	}
	if r.DeepHash != 0 {
		j.DeepHash = FormatHash(r.DeepHash)
	}
	switch client := int(r.Node) - r.Plan.Nodes; {
	case r.Node == sim.Nobody:
	case client > 0:
		j.Node = fmt.Sprintf("c%d", client)
	default:
		j.Node = r.Node.String()
	}
	return j
}

// FormatHash returns a hash as all output shows it.
func FormatHash(hash uint64) string { return fmt.Sprintf("%016x", hash) }

// Rate is how often a failure occurs under other schedules than its own.
type Rate struct {
	Failed       int           `json:"failed"`
	Schedules    int           `json:"schedules"`
	Jitter       time.Duration `json:"jitter_ns"`
	SearchFailed int           `json:"search_failed,omitempty"`
	SearchRuns   int           `json:"search_runs,omitempty"`
}

// NewRate is nil for a rate that was not measured.
func NewRate(b nemesis.Baseline) *Rate {
	if b.Schedules == 0 {
		return nil
	}
	return &Rate{b.Failed, b.Schedules, b.Jitter, b.SearchFailed, b.SearchRuns}
}

// FormatBuild returns a build in one line.
func FormatBuild(b trace.Build) string {
	return strings.Join(slices.DeleteFunc([]string{b.Module, b.Revision, b.Go, b.Arch}, func(part string) bool { return part == "" }), " ")
}
