package trace

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/sim"
)

// These parts of a trace's text belong to the file format. Package harness prints the verdict, and checkers the property;
// steptext_test.go checks each against its parser. The fault markers are those of traces without typed events. No other package may
// parse them, and the HTML report gets the parsed values.
const (
	healedPrefix   = "Healed "     // precedes the fault that a step heals
	mootSeparator  = " is moot: "  // precedes the reason why a step had no effect
	unknownPrefix  = "unknown "    // begins the verdict of an undecided run
	livenessPrefix = "eventually " // begins the name of a liveness property
)

// armedFault matches a crash or a pause that waits for a sync or an effect, and captures its target.
var armedFault = regexp.MustCompile(`^\w+\{(.+) (?:(?:before|inside|after) sync|before effect \d+)\}$`)

// triggeredFault matches a fault that an event has triggered, and captures the fault and the remark on the event.
var triggeredFault = regexp.MustCompile(`^(\w+\{.*?\}) (\(\S+ after .*)$`)

// Fault is the parsed text of a fault step.
type Fault struct {
	Text    string   // the fault itself, the same when it is injected and when it is healed: "Slow{n1,n2 +1ms}"
	Kind    string   // "Slow"
	Args    []string // "n1", "n2", "+1ms"
	Armed   string   // the target, if the fault waits for that node's next sync or effect: a node, a role or "all"
	Trigger string   // the event that it was aimed at, if any: "(right after Voted on n1)"
	Healed  bool     // the step heals the fault
	Moot    bool     // the step had no effect
}

// ParseFault parses the text of a step of kind [sim.KindFault].
func ParseFault(text string) Fault {
	var f Fault
	if m := triggeredFault.FindStringSubmatch(text); m != nil {
		text, f.Trigger = m[1], m[2]
	}
	text, _, f.Moot = strings.Cut(text, mootSeparator)
	f.Text, f.Healed = strings.CutPrefix(text, healedPrefix)
	f.Kind, text, _ = strings.Cut(f.Text, "{")
	f.Args = strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" ,|→{}", r) })
	if m := armedFault.FindStringSubmatch(f.Text); m != nil {
		f.Armed = m[1]
	}
	return f
}

// WithTrigger is the fault's text, followed by its trigger if it has one.
func (f Fault) WithTrigger() string { return strings.TrimSpace(f.Text + " " + f.Trigger) }

// op renders a client operation as it stands: "#12 put(x, 1)" at first, then "#12 ok 1".
func (p *printer) op(kind sim.Kind, op *sim.Op) *phrase {
	p.begin(MaxText)
	p.buf = append(strconv.AppendInt(append(p.buf, '#'), int64(op.ID), 10), ' ')
	if kind == sim.KindInvoke {
		p.addAny(op.Input)
	} else {
		p.add(op.Outcome.String())
		if op.Outcome == sim.OK && op.Output != nil {
			p.buf = append(p.buf, ' ')
			p.addAny(op.Output)
		}
	}
	return p.phrase(p.text(MaxText))
}

// Operation splits the text of an invocation or a return into the operation's number and the rest: "#12" and "put(x, 1)", or
// "#12" and "ok 1".
func (s *Step) Operation() (number, text string) {
	number, text, _ = strings.Cut(s.Text, " ")
	return number, text
}

// Return is the parsed text of an operation's return.
type Return struct {
	Outcome sim.Outcome
	Output  string // empty unless the operation succeeded with a result
}

// String returns the text after the operation's number: "ok 1".
func (r Return) String() string { return strings.TrimSuffix(r.Outcome.String()+" "+r.Output, " ") }

// Return parses the text of a step of kind [sim.KindReturn]. If it names no outcome, as in a trace from another program, the
// outcome is [sim.Info] and the whole text is the output.
func (s *Step) Return() Return {
	_, text := s.Operation()
	word, output, _ := strings.Cut(text, " ")
	for _, outcome := range []sim.Outcome{sim.OK, sim.Fail, sim.Info} {
		if word == outcome.String() {
			return Return{outcome, output}
		}
	}
	return Return{sim.Info, text}
}

// Violated reports whether the run violates its property: it does not where the check is undecided.
func (o *Outcome) Violated() bool {
	return o.Property != "" && !strings.HasPrefix(o.Verdict, unknownPrefix)
}

// IsLiveness reports whether the run's property is a liveness property.
func (o *Outcome) IsLiveness() bool { return strings.HasPrefix(o.Property, livenessPrefix) }

// Identifiers returns the words of a text that have a digit but are not plain numbers: node names, values and IDs such as n1, v17,
// 4/2 and #3.
//
// A violation's detail is free text, written by any check. It refers to a subject of [Saying.About] by such an identifier, or by a
// phrase that [Mentions] finds; the words around them carry no meaning.
func Identifiers(text string) []string {
	var list []string
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\n,;:()[]{}\"'=→", r) }) {
		if strings.ContainsAny(word, "0123456789") && strings.Trim(word, "0123456789") != "" {
			list = append(list, word)
		}
	}
	return list
}

// Mentions reports whether a text contains a phrase as whole words: "leads term 31" does not mention "term 3".
func Mentions(text, phrase string) bool {
	inWord := func(i int) bool {
		return 0 <= i && i < len(text) && ('0' <= text[i] && text[i] <= '9' || 'a' <= text[i] && text[i] <= 'z' || 'A' <= text[i] && text[i] <= 'Z')
	}
	for i := range len(text) {
		if phrase != "" && strings.HasPrefix(text[i:], phrase) && !inWord(i-1) && !inWord(i+len(phrase)) {
			return true
		}
	}
	return false
}

// Stative reports whether a saying describes a state, so that a story continues it with "so is n2" and not "so does n2".
func (s Saying) Stative() bool { return strings.HasPrefix(s.Say, "is ") }

// Pluralize adapts the beginning of a saying, such as "executes #36, record", to a list of positions in a log that follows it.
func Pluralize(say string) string {
	if rest, ok := strings.CutSuffix(say, "entry"); ok {
		return rest + "entries"
	}
	if strings.HasSuffix(say, "record") {
		return say + "s"
	}
	return say
}
