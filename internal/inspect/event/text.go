package event

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// This file decodes what releases without typed records wrote. Its patterns must not follow a later change of wording.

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
