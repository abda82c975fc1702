package story

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/report"
)

const (
	mostLines     = 40
	width         = 140 // columns; only a command may be wider, since it must stay in one piece
	headlineLines = 4
	rowFormat     = "%8s %7s  %-4s  %s"
	textWidth     = width - 24 // what rowFormat leaves
)

// String returns the story in at most 40 lines.
func (s *Story) String() string {
	lines := append(wrap(s.Headline, width, headlineLines), s.formatTimeline()...)
	for i, c := range s.Commands {
		if i == 0 {
			lines = append(lines, "")
		}
		lines = append(lines, fmt.Sprintf("%-15s %s", c.For+":", c.Line))
	}
	return strings.Join(lines, "\n") + "\n"
}

// Timeline returns the story without its headline and commands.
func (s *Story) Timeline() string {
	return strings.TrimLeft(strings.Join(s.formatTimeline(), "\n"), "\n")
}

// countFreeLines returns how many more lines of events fit.
func (s *Story) countFreeLines() int {
	return mostLines - len(wrap(s.Headline, width, headlineLines)) - len(s.formatTimeline()) - 1 - mostCommands
}

func (s *Story) formatTimeline() (lines []string) {
	if c := s.Chance; c != nil {
		if lines = append(lines, fmt.Sprintf("chance of failing  %s, from %s", c.Plot(), wording.Plural(c.Runs, "run"))); c.Jump == nil {
			lines = append(lines, "  "+c.Summary())
		}
	}
	lines = append(lines, "", fmt.Sprintf(rowFormat, "time", "step", "node", "event"))
	for _, e := range s.Events {
		lines = append(lines, e.formatLines()...)
	}
	return lines
}

// Sentences returns the events as a page shows them.
func (s *Story) Sentences() (list []report.Sentence) {
	for _, e := range s.Events {
		text := e.Text
		if len(e.Nodes) > 0 {
			text = strings.Join(e.Nodes, ", ") + ": " + text
		}
		if frames := e.formatFrames(); len(frames) > 0 {
			text += " — " + strings.Join(frames, " ")
		}
		list = append(list, report.Sentence{Step: e.Step, At: e.At, Text: text})
	}
	return list
}

func (e *Event) formatLines() []string {
	node, text := strings.Join(e.Nodes, ","), e.Text
	if len(e.Nodes) > 1 || len(node) > 4 { // it would shift the columns
		node, text = "", node+": "+text
	}
	lines := wrap(text, textWidth, 2)
	if frames := e.formatFrames(); len(frames) > 0 {
		if joined := lines[len(lines)-1] + "  " + strings.Join(frames, " "); utf8.RuneCountInString(joined) <= textWidth {
			lines[len(lines)-1] = joined
		} else {
			lines = append(lines, packFrames(frames, e.countStackLines())...)
		}
	}
	for i := range lines {
		if i == 0 {
			lines[i] = fmt.Sprintf(rowFormat, e.At, formatNumber(e.Step), node, lines[i])
		} else {
			lines[i] = fmt.Sprintf(rowFormat, "", "", "", lines[i])
		}
	}
	return lines
}

// countStackLines gives more room to the stacks that most often hold the code at fault.
func (e *Event) countStackLines() int {
	if e.Kind == Log || e.priority < likely || e.Kind == Goroutines && e.priority < essential {
		return 1
	}
	return 2
}

// formatFrames returns the innermost frames outside the standard library, each with the word or arrow before it.
func (e *Event) formatFrames() (texts []string) {
	const mostFrames = 6
	frames, lead := e.Stack.Own(), "at"
	if len(frames) == 0 && (e.Kind == Goroutines || e.panics) {
		frames = e.Stack
	}
	frames = slices.DeleteFunc(slices.Clone(frames), func(f unwind.Frame) bool { return strings.HasPrefix(f.Function, "golang.org/x/sys/") })
	switch {
	case e.Kind == Log:
		frames = takeFirst(frames, 1)
	case e.Kind == Violation && !e.panics:
		frames = takeFirst(frames, 2)
	case e.File != nil && e.countStackLines() == 1: // a short stack must get past the wrappers of system calls
		frames = slices.CompactFunc(frames, func(a, b unwind.Frame) bool { return a.File != "" && a.File == b.File })
	}
	if e.Kind == Loss && e.File.Op == fileop.Write {
		lead = "written at"
	}
	previous := ""
	for _, f := range takeFirst(frames, mostFrames) {
		text := f.Position()
		if f.File == "" {
			text = f.Site()
		} else if !f.IsGo() && f.Module != "" {
			text = f.String()
		} else if pkg, name, _ := strings.Cut(receiver.ReplaceAllString(f.Name(), "$1"), "."); name != "" {
			if pkg != previous {
				name, previous = pkg+"."+name, pkg
			}
			text = name + " (" + text + ")"
		}
		texts, lead = append(texts, logline.Clean(lead+" "+text)), "←"
	}
	return texts
}

var receiver = regexp.MustCompile(`\(\*([^)]+)\)`)

// packFrames fills at most n lines with whole frames, and drops the rest.
func packFrames(frames []string, n int) (lines []string) {
	for _, f := range frames {
		switch last := len(lines) - 1; {
		case last >= 0 && utf8.RuneCountInString(lines[last]+" "+f) <= textWidth:
			lines[last] += " " + f
		case len(lines) == n:
			return lines
		default:
			lines = append(lines, shorten("  "+f, textWidth))
		}
	}
	return lines
}

// wrap breaks a text at spaces into at most n lines. All but the first are indented.
func wrap(text string, columns, n int) (lines []string) {
	rest := []rune(strings.ReplaceAll(text, "\t", " "))
	for len(rest) > columns && len(lines) < n-1 {
		cut := columns
		for cut > columns/2 && rest[cut] != ' ' {
			cut--
		}
		if rest[cut] != ' ' {
			cut = columns
		}
		lines, rest = append(lines, string(rest[:cut])), []rune("  "+strings.TrimLeft(string(rest[cut:]), " "))
	}
	return append(lines, shorten(string(rest), columns))
}

// shorten cuts the middle of a long text: a wrapped error has its cause at the end.
func shorten(text string, most int) string {
	runes := []rune(text)
	if len(runes) <= most {
		return text
	}
	tail := most / 3
	return string(runes[:most-tail-1]) + "…" + string(runes[len(runes)-tail:])
}

func describeCount(n int) string {
	if n < 2 {
		return ""
	}
	return fmt.Sprintf(" (%d times)", n)
}

func formatNumber(n uint64) string { return strconv.FormatUint(n, 10) }
