package bugreport

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/story"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

// These keep a report below GitHub's limit of 65,536 characters.
const (
	mostDetailLines = 30
	mostPlanLines   = 70
	mostFrames      = 16 // of one stack
	mostLineRunes   = 400
	mostPlanBytes   = 30_000
)

// Markdown returns the report for a tracker. All text that comes from a run, a spec or a plan is inside code spans or fenced
// blocks, where it cannot become markup, a link or a mention.
func (r *Report) Markdown() string {
	var b strings.Builder
	fmt.Fprintf(&b, "# %s violates %s\n\n", codeSpan(r.Scenario), codeSpan(r.Property))
	b.WriteString("Found by deterministic simulation with seedbed. Times are virtual.")
	if r.Rate != nil {
		fmt.Fprintf(&b, " With these faults and operations, %d of %d other schedules fail in the same way.", r.Rate.Failed, r.Rate.Schedules)
	}
	b.WriteString("\n\n" + fence("text", abridge(r.Detail, mostDetailLines)))
	b.WriteString("\n## What happened\n\n" + fence("text", r.storyText))
	if stacks := r.formatStacks(); stacks != "" {
		b.WriteString("\n" + collapse("Stacks", fence("text", stacks)))
	}
	b.WriteString("\n## Faults and operations\n\n" + fence("text", abridge(r.planText, mostPlanLines)))
	b.WriteString("\n## Versions\n\n" + fence("text", r.formatVersions()))
	if r.Spec != "" {
		b.WriteString("\n## Cluster spec\n\n" + fence("yaml", r.Spec))
	}
	b.WriteString("\n## To reproduce\n\n")
	if r.HasPlan() {
		fmt.Fprintf(&b, "Save the plan as `%s`", PlanFile)
	} else {
		fmt.Fprintf(&b, "The plan is too long to include, and should be attached as `%s`. Save it", PlanFile)
	}
	if r.Spec != "" {
		b.WriteString(", in the directory to which the spec's path is relative")
	}
	b.WriteString(". With other versions the run may differ; `verify` allows for that.\n\n")
	var commands strings.Builder
	table := tabwriter.NewWriter(&commands, 0, 0, 2, ' ', 0)
	for _, c := range r.Commands {
		fmt.Fprintf(table, "%s\t# %s\n", c.Line, c.For)
	}
	table.Flush()
	if b.WriteString(fence("sh", commands.String())); r.HasPlan() {
		b.WriteString("\n" + collapse(PlanFile, fence("json", string(r.Plan))))
	}
	return b.String()
}

// HasPlan reports whether the Markdown includes the plan's file.
func (r *Report) HasPlan() bool { return len(r.Plan) <= mostPlanBytes }

func (r *Report) formatVersions() string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "seedbed\t%s\n", strings.Join(strings.Fields(fmt.Sprint(r.Seedbed, " ", r.Build.Go, " ", r.Build.Arch)), ", "))
	if !strings.HasPrefix(r.Build.Module, module+"@") && r.Build.Module != "" {
		fmt.Fprintf(table, "%s\t%s\n", r.Build.Module, r.Build.Revision)
	}
	for _, p := range r.Programs {
		fmt.Fprintf(table, "%s\t%s\n", cmp.Or(p.Image, p.Package), cmp.Or(p.Digest, p.Go))
		for _, m := range p.Modules {
			fmt.Fprintf(table, "  %s\t%s\n", m.Path, strings.TrimSpace(m.Replaced+" "+cmp.Or(m.Version, "(local)")))
		}
	}
	for _, f := range r.RootFiles {
		if r.isNotable(f.Path) {
			fmt.Fprintf(table, "%s\tsha256 %.16s\n", logline.Clean(f.Path), f.SHA256)
		}
	}
	table.Flush()
	return b.String()
}

// isNotable selects the commands, and the binaries in stacks, from the hundreds of files that an interpreter may read.
func (r *Report) isNotable(rootFile string) bool {
	return strings.HasSuffix(path.Dir(rootFile), "bin") || slices.ContainsFunc(r.Events, func(e story.Event) bool {
		return slices.ContainsFunc(e.Stack, func(f unwind.Frame) bool { return f.Module == rootFile })
	})
}

func (r *Report) formatStacks() string {
	var blocks []string
	add := func(title string, stack unwind.Stack) {
		if !slices.ContainsFunc(stack, func(f unwind.Frame) bool { return f.Function != "" || f.Module != "" }) {
			return
		}
		lines := []string{title}
		if first := slices.IndexFunc(stack, func(f unwind.Frame) bool { return !f.IsStandard() }); first > 1 {
			stack = stack[first-1:] // one frame of the standard library names the call
		}
		for _, f := range stack {
			lines = append(lines, fmt.Sprintf("  %s  %s", cmp.Or(f.Name(), "?"), f.Location()))
		}
		blocks = append(blocks, abridge(strings.Join(lines, "\n"), 1+mostFrames))
	}
	add("the panic", r.Stack)
	for _, e := range r.Events {
		if e.Kind != story.Log {
			add(fmt.Sprintf("%s %s: %s", e.At, strings.Join(e.Nodes, ","), e.Text), e.Stack)
		}
	}
	return strings.Join(blocks, "\n\n")
}

// abridge keeps the first n lines, and cuts long ones.
func abridge(text string, n int) string {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	if more := len(lines) - n; more > 1 {
		lines = append(lines[:n], fmt.Sprintf("  … %d more lines", more))
	}
	for i, line := range lines {
		if runes := []rune(line); len(runes) > mostLineRunes {
			lines[i] = string(runes[:mostLineRunes]) + "…"
		}
	}
	return strings.Join(lines, "\n")
}

var backticks = regexp.MustCompile("`+")

// outnumber returns more backticks than any run in a text has, and at least so many.
func outnumber(text string, least int) string {
	for _, run := range backticks.FindAllString(text, -1) {
		least = max(least, len(run)+1)
	}
	return strings.Repeat("`", least)
}

func fence(language, text string) string {
	text = harness.Printable(strings.ReplaceAll(strings.TrimRight(text, "\n"), "\r\n", "\n"))
	marks := outnumber(text, 3)
	return marks + language + "\n" + text + "\n" + marks + "\n"
}

func codeSpan(text string) string {
	text = logline.Clean(text)
	marks := outnumber(text, 1)
	if len(marks) > 1 {
		text = " " + text + " " // it may begin or end with a backtick
	}
	return marks + text + marks
}

// collapse hides a block until it is opened. The summary must be a constant.
func collapse(summary, block string) string {
	return "<details><summary>" + summary + "</summary>\n\n" + block + "\n</details>\n"
}
