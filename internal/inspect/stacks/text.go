package stacks

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

// objectsShown is how many objects of a group's waits are named in text.
const objectsShown = 2

// FormatProgram prints a program's groups with their whole stacks.
func FormatProgram(p *Program, groups []Group) string {
	var b strings.Builder
	shown := 0
	for _, g := range groups {
		shown += g.Count
	}
	switch {
	case len(p.Goroutines) == 0:
		return p.Name + ": no program runs\n"
	case p.Ended:
		fmt.Fprintf(&b, "%s: no program runs; when the last one ended at %s, it had ", p.Name, p.Seen.At)
	default:
		fmt.Fprintf(&b, "%s: ", p.Name)
	}
	if b.WriteString(p.formatCount()); shown < len(p.Goroutines) {
		fmt.Fprintf(&b, ", %d shown", shown)
	}
	b.WriteString("\n")
	for _, g := range groups {
		var text strings.Builder // Printable cuts long texts, so it gets one group at a time
		fmt.Fprintf(&text, "\n  %s\n", g.summarize(p.Seen))
		writeStack(&text, g.Stack, g.CreatedBy)
		b.WriteString(harness.Printable(text.String()))
	}
	return b.String()
}

// FormatCall prints a call with its stack. count is the number of such calls, of which this is the first.
func FormatCall(c *Call, count int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s at %s (step %d)", c.NodeName, c.describe(), c.At, c.Step)
	if count > 1 {
		fmt.Fprintf(&b, ", and %d more from this stack", count-1)
	}
	b.WriteString("\n")
	for line := range strings.Lines(c.Text) {
		fmt.Fprintf(&b, "  | %s\n", strings.TrimSuffix(line, "\n"))
	}
	writeStack(&b, c.Stack, unwind.Frame{})
	return harness.Printable(b.String())
}

func (c *Call) describe() string {
	if c.Bytes > 0 {
		return fmt.Sprintf("%s of %d bytes to %s", c.Name, c.Bytes, c.Object)
	}
	return c.Name + " " + c.Object
}

func writeStack(b *strings.Builder, stack unwind.Stack, createdBy unwind.Frame) {
	const widest = 56
	names := collect.Map(stack, func(f unwind.Frame) string { return cmp.Or(f.Name(), "?") })
	if createdBy.Function != "" {
		names, stack = append(names, "created by "+createdBy.Name()), append(stack[:len(stack):len(stack)], createdBy)
	}
	width := 0
	for _, name := range names {
		width = max(width, min(len(name), widest))
	}
	for i, f := range stack {
		fmt.Fprintf(b, "    %-*s  %s\n", width, names[i], f.Location())
	}
}

// summarize says how many goroutines wait, for what, and since when.
func (g *Group) summarize(now Moment) string {
	text := g.formatCount() + ": " + g.describeWait(objectsShown)
	if !g.waits() {
		return text
	}
	text += fmt.Sprintf(", since %s (step %d, for %v)", g.Since.At, g.Since.Step, now.At.Sub(g.Since.At).Round(time.Millisecond))
	if g.Latest.At.String() != g.Since.At.String() {
		text += fmt.Sprintf(", the latest since %s", g.Latest.At)
	}
	return text
}

func (g *Group) describeWait(mostObjects int) string {
	text := g.State
	if g.Sends && strings.HasPrefix(text, "select") {
		text += " with a send"
	}
	if len(g.Objects) > 0 {
		text += " on " + strings.Join(g.Objects[:min(len(g.Objects), mostObjects)], " or ")
	}
	if more := len(g.Objects) - mostObjects; more > 0 {
		text += fmt.Sprintf(" or %d others", more)
	}
	return text
}

func countNoun(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprint(n, " ", noun, "s")
}

// FormatSuspect prints a suspect with its whole stack.
func FormatSuspect(s Suspect) string {
	var b strings.Builder
	b.WriteString(s.headline() + "\n")
	writeStack(&b, s.Stack, s.CreatedBy)
	return harness.Printable(b.String())
}

func (s *Suspect) headline() string {
	text := strings.TrimPrefix(s.Nodes[0]+": ", ": ") + s.summarize(s.Seen)
	if len(s.Nodes) > 1 {
		text += "; also on " + strings.Join(s.Nodes[1:], ", ")
	}
	if s.Reason != "" {
		text += "; " + s.Reason
	}
	return text
}

// Describe says what the goroutines wait for, as seen from the moment at which the first began to.
func (s *Suspect) Describe() string {
	text := s.formatCount()
	if s.waits() {
		verb := " wait"
		if s.Count == 1 {
			verb = " waits"
		}
		text += fmt.Sprintf("%s from now on (%v)", verb, s.Seen.At.Sub(s.Since.At).Round(time.Millisecond))
	}
	return strings.TrimSuffix(text+": "+s.describeWait(1)+"; "+s.Reason, "; ")
}

// FormatSuspects prints the first few suspects in at most 12 lines, without a final newline. It is empty if there are none.
func FormatSuspects(suspects []Suspect) string {
	const mostSuspects, mostFrames = 5, 3
	if len(suspects) == 0 {
		return ""
	}
	lines := []string{"goroutines that matter:"}
	if suspects[0].isThreads() {
		lines[0] = "threads that matter:"
	}
	for _, s := range suspects[:min(len(suspects), mostSuspects)] {
		lines = append(lines, "  "+s.headline())
		frames := s.Stack.Own()
		if len(frames) == 0 {
			frames = s.Stack
		}
		line := "    " + frames[:min(len(frames), mostFrames)].String()
		if len(frames) < mostFrames && s.CreatedBy.Function != "" && !s.CreatedBy.IsStandard() {
			line += ", created at " + s.CreatedBy.Position()
		}
		lines = append(lines, line)
	}
	if more := len(suspects) - mostSuspects; more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", more))
	}
	return harness.Printable(strings.Join(lines, "\n"))
}
