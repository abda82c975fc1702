package app

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/report"
)

// Plural returns a count with its noun: "1 fault", "3 faults".
func Plural(n int, noun string) string { return wording.Plural(n, noun) }

// RemarkText returns a remark as a line that begins with label.
func RemarkText(label, scenario string, r harness.Remark) string {
	return harness.Printable(fmt.Sprintf("%s: %s: %s", label, scenario, strings.ReplaceAll(r.Detail, "\n", "\n  ")))
}

// ListSome lists names, if need be with an ellipsis.
func ListSome(names []string) string {
	const most = 12
	if len(names) > most {
		names = slices.Concat(names[:most-1], []string{"…", names[len(names)-1]})
	}
	return strings.Join(names, ", ")
}

// ExplainCommands are commands that explain a violation; again calls the program, and source says which run it is.
func ExplainCommands(again, source string, p nemesis.Plan) []report.Command {
	list := []report.Command{
		{For: "shrink", Line: fmt.Sprintf("%s shrink %s", again, source)},
		{For: "explain", Line: fmt.Sprintf("%s explain %s", again, source)},
	}
	if len(p.Faults) > 0 {
		list = append(list, report.Command{For: "find the necessary faults", Line: fmt.Sprintf("%s diff %s", again, source)})
	}
	return list
}

// TraceCommands returns the commands that show a trace file; again calls the program.
func TraceCommands(again, file string) []report.Command {
	return []report.Command{
		{For: "print the trace", Line: fmt.Sprintf("%s trace %s", again, cmdline.Quote(file))},
		{For: "view the trace", Line: fmt.Sprintf("%s view %s", again, cmdline.Quote(file))},
	}
}

// UntilStep is the flag that stops at the step of a violation seen online. One that was found when all was over needs the
// whole run, and runs that differ have no step in common.
func UntilStep(s *harness.Scenario, r *harness.Result, f *harness.Failure) string {
	if r.Step == 0 || r.Virtual >= clock.Time(r.Plan.Duration+s.Tail) || f != nil && f.Divergence != nil {
		return ""
	}
	return fmt.Sprintf(" --until-step %d", r.Step)
}
