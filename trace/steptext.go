package trace

import (
	"regexp"
	"strings"
)

// A trace stores payloads as text, so these parts of the text belong to the file format: they cannot be reworded, and other packages do not
// parse them. Package nemesis prints the fault markers, and harness the verdict; steptext_test.go checks both against the parsers.
const (
	healedPrefix  = "Healed "    // precedes the fault that a step heals
	mootSeparator = " is moot: " // precedes the reason why a step had no effect
	unknownPrefix = "unknown "   // begins the verdict of an undecided run; report/page/run.js also reads it
)

// armedFault matches a crash or a pause that waits for a sync or an effect, and captures its target.
var armedFault = regexp.MustCompile(`^\w+\{(.+) (?:(?:before|inside|after) sync|before effect \d+)\}$`)

// Fault is the parsed text of a fault step.
type Fault struct {
	Text   string   // the fault itself, the same when it is injected and when it is healed: "Slow{n1,n2 +1ms}"
	Kind   string   // "Slow"
	Args   []string // "n1", "n2", "+1ms"
	Armed  string   // the target, if the fault waits for that node's next sync or effect: a node, a role or "all"
	Healed bool     // the step heals the fault
	Moot   bool     // the step had no effect
}

// ParseFault parses the text of a step of kind [sim.KindFault].
func ParseFault(text string) Fault {
	var f Fault
	text, _, f.Moot = strings.Cut(text, mootSeparator)
	f.Text, f.Healed = strings.CutPrefix(text, healedPrefix)
	f.Kind, text, _ = strings.Cut(f.Text, "{")
	f.Args = strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" ,|→{}", r) })
	if m := armedFault.FindStringSubmatch(f.Text); m != nil {
		f.Armed = m[1]
	}
	return f
}

// Operation splits the text of an invocation or a return into the operation's number and the rest: "#12" and "put(x, 1)", or
// "#12" and "ok 1".
func (s *Step) Operation() (number, text string) {
	number, text, _ = strings.Cut(s.Text, " ")
	return number, text
}
