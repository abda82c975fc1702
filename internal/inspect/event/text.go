package event

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// This file decodes what releases without typed records wrote, and the values that released formats store as strings: call
// sites, citations and signatures. Its patterns must not follow a later change of wording.

// stringPattern captures a word, or a quoted string whose end the trace may have cut.
const stringPattern = `("(?:[^"\\]|\\.)*"?|[^ }]*)`

var (
	startText  = regexp.MustCompile(`^Started\{Program:` + stringPattern)
	exitText   = regexp.MustCompile(`^Ended\{Code:(-?\d+) Why:` + stringPattern + `( Exhausted:calls)?`)
	switchText = regexp.MustCompile(`^Preempted\{Switch:` + stringPattern)
	servedText = regexp.MustCompile(`^Served\{(\w+ (.*?)(?: If-\S+)* from (\S+): .*?(; fault: .*)?)\}$`)
)

func decodeFact(text string, h *trace.Header) Data {
	if m := startText.FindStringSubmatch(text); m != nil {
		return Data{Start: &Start{unquote(m[1])}}
	}
	if m := exitText.FindStringSubmatch(text); m != nil {
		code, _ := strconv.Atoi(m[1]) // the pattern admits only numbers
		return Data{Exit: &Exit{Code: code, Reason: unquote(m[2]), Hang: m[3] != ""}}
	}
	if m := switchText.FindStringSubmatch(text); m != nil {
		return Data{Switch: &Switch{unquote(m[1])}}
	}
	if m := servedText.FindStringSubmatch(text); m != nil {
		return Data{Request: &ObjectRequest{Label: m[1], Object: m[2], Client: findNode(m[3], h), Faulted: m[4] != ""}}
	}
	return Data{}
}

func decodeFault(text string, h *trace.Header) *Fault {
	parsed := trace.ParseFault(text)
	f := &Fault{
		Kind: parsed.Kind, Label: parsed.Text, Armed: parsed.Armed != "", Trigger: strings.Trim(parsed.Trigger, "()"),
		Healed: parsed.Healed, Moot: parsed.Moot, Outcome: !strings.HasSuffix(parsed.Text, "}"),
	}
	for _, word := range parsed.Args {
		if id := findNode(strings.Trim(word, "()"), h); id != sim.Nobody {
			f.Nodes = append(f.Nodes, id)
		}
	}
	f.All = len(f.Nodes) == 0 && slices.Contains(parsed.Args, "all")
	return f
}

func decodeFile(text string) *fileop.Event {
	file, _ := fileop.Parse(text) // zero if the trace has cut the text
	return &file
}

// DecodeSite returns the calls of a fileop.Event.Site, innermost first. Each has a position or, if its binary has no lines, a function.
func DecodeSite(site string) (calls unwind.Stack) {
	for position := range strings.SplitSeq(site, " ← ") {
		i := strings.LastIndexByte(position, ':')
		if line, err := strconv.Atoi(position[i+1:]); i > 0 && err == nil {
			calls = append(calls, unwind.Frame{File: position[:i], Line: line})
		} else if position != "" {
			calls = append(calls, unwind.Frame{Function: position})
		}
	}
	return calls
}

// Citation is a step that a check lists as its evidence in the detail of a violation.
type Citation struct {
	Step uint64
	Text string // one line
}

// Encode returns the line to append to the detail.
func (c Citation) Encode() string { return fmt.Sprintf("\n  step %d: %s", c.Step, c.Text) }

var citationText = regexp.MustCompile(`(?m)^  step (\d{1,18}): (.+)$`)

// DecodeCitations returns the citations in the detail of a violation.
func DecodeCitations(detail string) (list []Citation) {
	for _, m := range citationText.FindAllStringSubmatch(detail, -1) {
		step, _ := strconv.ParseUint(m[1], 10, 64) // the pattern admits only numbers
		list = append(list, Citation{step, m[2]})
	}
	return list
}

// DecodeSignature returns the failure of a stored signature, or the zero Baseline for that of an undecided run.
func DecodeSignature(signature string) nemesis.Baseline {
	quantifier, rest, _ := strings.Cut(signature, " ")
	name, err := strconv.QuotedPrefix(rest)
	if err != nil {
		return nemesis.Baseline{}
	}
	return nemesis.Baseline{Property: quantifier + " " + name, Symptom: strings.TrimPrefix(rest[len(name):], ": ")}
}

// panicPosition is the part of a panic's symptom that changes when a line is added above the panic or one of its callers.
var panicPosition = regexp.MustCompile(`:\d+\)|\+0x[0-9a-f]+|, stack [0-9a-f]+$`)

// IsSameSymptom compares symptoms from two builds of a program.
func IsSameSymptom(a, b string) bool {
	return panicPosition.ReplaceAllString(a, "") == panicPosition.ReplaceAllString(b, "")
}

// findNode returns sim.Nobody for a word that names no node.
func findNode(word string, h *trace.Header) sim.NodeID {
	for id, name := range h.Names {
		if name == word {
			return id
		}
	}
	if n, err := strconv.Atoi(strings.TrimPrefix(word, "n")); err == nil && h.Name(sim.NodeID(n)) == word {
		return sim.NodeID(n)
	}
	return sim.Nobody
}

func unquote(text string) string {
	if whole, err := strconv.Unquote(text); err == nil {
		return whole
	}
	return strings.TrimPrefix(text, `"`)
}
