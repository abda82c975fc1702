package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// runSource is the run that a command looks into: that of a seed, a plan or a trace.
type runSource struct {
	runner
	recorded *trace.File // nil unless it is a trace; then the scenario is unknown until it is needed
	path     string      // of the trace
}

// openSource must be followed by close.
func (a *app) openSource(which *choice, args []string) (*runSource, error) {
	s := &runSource{runner: runner{app: a}}
	if which.seed.given || which.plan.given || len(args) != 1 || harness.IsFile(args[0]) {
		return s, s.from(which, args)
	}
	if _, err := os.Stat(args[0]); err != nil {
		if _, unknown := a.registry.Find(args[0]); unknown == nil {
			return nil, s.from(which, args)
		}
	}
	if which.command.Flags().Changed("nodes") {
		return nil, errors.New("--nodes applies to a seed, not to a trace")
	}
	var err error
	if s.recorded, err = trace.OpenFile(args[0]); err != nil {
		return nil, err
	}
	s.path = args[0]
	if err := json.Unmarshal(s.recorded.Header().Plan, &s.plan); err != nil {
		s.close()
		return nil, fmt.Errorf("%s: cannot read the plan in the trace: %w", s.path, err)
	}
	return s, nil
}

func (s *runSource) close() {
	if s.recorded != nil {
		s.recorded.Close()
	}
}

func (s *runSource) options() harness.Options {
	return harness.Options{Watchdog: harness.ExitWatchdog(s.stderr)}
}

// readLog calls visit with each entry of the run's log.
func (s *runSource) readLog(visit func(runlog.Entry)) error {
	if s.recorded == nil {
		return runlog.Replay(s.scenario, s.plan, s.options(), visit).Err
	}
	if err := runlog.FromTrace(s.recorded.Reader, visit); err != nil {
		return fmt.Errorf("%s: %w", s.path, err)
	}
	return nil
}

// nodeNames returns the names of the first n nodes.
func (s *runSource) nodeNames(n int) []string {
	name := (&harness.Run{Scenario: s.scenario, Plan: s.plan}).Name
	if s.recorded != nil {
		h := s.recorded.Header()
		name = h.Name
	}
	names := make([]string, n)
	for i := range names {
		names[i] = logline.Clean(name(sim.NodeID(i + 1)))
	}
	return names
}

func checkNodeName(noun, name string, names []string) error {
	if !slices.Contains(names, name) {
		return fmt.Errorf("--node: the run has no %s %q; choose one of %s", noun, name, listSome(names))
	}
	return nil
}

// virtualTime parses a time since the start of a run.
func virtualTime(text string) (clock.Time, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, fmt.Errorf("%q is not a virtual time; use a number with a unit, such as 12.5s", text)
	}
	return clock.Time(d), nil
}

// inclusiveTime is virtualTime for the end of a range. Times are printed in whole milliseconds, so such a time stands for the
// whole millisecond.
func inclusiveTime(text string) (clock.Time, error) {
	t, err := virtualTime(text)
	if end := t.Add(time.Millisecond - 1); time.Duration(t)%time.Millisecond == 0 && end > t {
		return end, err
	}
	return t, err
}
