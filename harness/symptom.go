package harness

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
)

// Diagnosis is what a scenario knows about a violation besides its property and its text.
type Diagnosis struct {
	// Symptom distinguishes this failure from others of the same property. It must not contain anything that varies from run to
	// run of one bug, such as times, values or node names: a sweep reports one finding per symptom, and shrinking preserves it.
	Symptom string
	Stack   string // of a program that panicked
	Endless bool   // a program was killed in an endless computation
}

// Diagnose attaches a diagnosis to the violation that the caller is about to report. It has no effect after the first violation.
func (r *Run) Diagnose(d Diagnosis) {
	if r.World.Violation() == nil {
		r.diagnosis = d
	}
}

// maxHints keeps a finding readable if a program provokes ever new hints.
const maxHints = 8

// AddHint records a line that may explain a failure, such as a request that the simulation does not support. If the run has a
// violation, its detail ends with the first few distinct hints. They are no part of its signature.
func (r *Run) AddHint(line string) {
	if len(r.hints) < maxHints && !slices.Contains(r.hints, line) {
		r.hints = append(r.hints, line)
	}
}

// appendHints must follow fillSymptom, which may read the detail.
func (r *Run) appendHints(res *Result) {
	if res.Verdict == checkers.Invalid && len(r.hints) > 0 {
		res.Detail = strings.TrimRight(res.Detail, "\n") + "\n" + strings.Join(r.hints, "\n")
	}
}

// Waiver is a violation that a scenario was configured to overlook.
type Waiver struct{ Property, Symptom string }

// Waive records a violation that the scenario overlooks whatever the faults, so that the run is not taken for a sign of its fix.
func (r *Run) Waive(p *checkers.Property, d Diagnosis) {
	if w := (Waiver{p.String(), Printable(d.Symptom)}); !slices.Contains(r.waived, w) {
		r.waived = append(r.waived, w)
	}
}

// Abort ends the run because the scenario is misconfigured, as when a server's responses do not have the declared form. That is
// an error, not a finding: see Result.Err. It has no effect after the first violation.
func (r *Run) Abort(err error) {
	if r.World.Violation() == nil {
		r.err = err
		r.World.Fail("the scenario is configured correctly", err.Error())
	}
}

func (r *Result) becomeAborted(err error) {
	r.Err = fmt.Errorf("%w (seed %d)", err, r.Seed)
	r.Verdict, r.Expected, r.Property, r.Symptom, r.Detail = checkers.Unknown, false, "", "", Printable(err.Error())
}

// fillSymptom fills in the symptom of a violation. checked is the joined result of the run's checks.
func (r *Run) fillSymptom(res *Result, checked checkers.Result) {
	switch {
	case res.Verdict != checkers.Invalid:
	case res.Stack != "": // the model itself has panicked
		res.Symptom = withoutNumbers(Printable(res.Detail)) + " in " + panicSite(res.Stack)
	case r.diagnosis != Diagnosis{}:
		res.Symptom, res.Stack = Printable(r.diagnosis.Symptom), Printable(r.diagnosis.Stack)
		res.Endless = r.diagnosis.Endless
	case res.Property == checked.Property && checked.Anomaly != "not linearizable": // which only repeats the property
		res.Symptom = checked.Anomaly
	}
}

// Signature identifies a way to fail: the violated property, followed by the symptom if there is one. A sweep reports runs with
// the same signature as one finding.
func (r *Result) Signature() string {
	sig := r.Property
	switch {
	case r.Symptom != "":
		sig += ": " + r.Symptom
	case r.Stack != "":
		sig += ": " + withoutNumbers(r.Detail)
	}
	if r.Verdict == checkers.Unknown {
		sig = "unknown: " + cmp.Or(sig, r.Detail)
	}
	return sig
}

// panicSite is the innermost function of a panic's stack that does not belong to the runtime.
func panicSite(stack string) string {
	for line := range strings.Lines(handlerStack(stack)) {
		end := strings.LastIndexByte(line, '(')
		if end > 0 && !strings.HasPrefix(line, "\t") && !strings.HasPrefix(line, "runtime.") && !strings.HasPrefix(line, "internal/") {
			return path.Base(line[:end])
		}
	}
	return "the runtime"
}

// withoutNumbers replaces each run of digits by #, so that texts which differ only in values become one.
func withoutNumbers(text string) string {
	var b strings.Builder
	digits := false
	for _, c := range text {
		if digit := c >= '0' && c <= '9'; !digit {
			b.WriteRune(c)
			digits = false
		} else if !digits {
			b.WriteByte('#')
			digits = true
		}
	}
	return b.String()
}
