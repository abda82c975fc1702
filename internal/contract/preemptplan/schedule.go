// Package preemptplan describes when the goroutines of real programs are preempted: by a randomized strategy, or by a list
// of switches. It draws and shrinks such schedules, but does not execute them; package interleave does.
package preemptplan

import (
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/sim"
)

// Schedule is the part of a plan that preempts goroutines. It does not change once it is in a plan.
type Schedule struct {
	Strategy Strategy
	// Period is the intensity, in switch points: Random switches and POS redraws a priority once per period on
	// average, and PCT has Depth-1 change points in each period.
	Period int
	Depth  int
	Calls  bool     // calls of the main module's functions are switch points too
	Within []string // restricts the strategy to these functions; empty means all
	Salt   int      // varies the strategy's draws, which otherwise depend on the run's seed alone

	Releases bool // there are also switch points after operations that let other goroutines proceed

	LongestHold time.Duration
	HoldSites   sim.PPM // the share of sites at which goroutines are held
	LateSites   sim.PPM // the same for the sites at which a timer wakes a goroutine

	// Switches, unless empty, replace the strategy and its holds. Preempted goroutines resume in this order.
	Switches []Switch
}

// Strategy chooses among runnable goroutines.
type Strategy uint8

// The strategies.
const (
	Random Strategy = iota
	PCT             // probabilistic concurrency testing: fixed priorities, with a few change points
	POS             // partial-order sampling: a priority per operation, redrawn after a conflicting one
)

// StrategyNames is indexed by Strategy.
var StrategyNames = []string{"random", "pct", "pos"}

// Site is a place in a program at which a goroutine can be preempted.
type Site struct {
	Op       string `json:"op"`              // Start, Wake, Timer, or the operation that comes next
	After    bool   `json:"after,omitempty"` // the operation has just returned instead
	Function string `json:"function"`
	File     string `json:"file"`
	Line     int    `json:"line"`
}

// The Ops of the sites at which a goroutine is about to get the CPU.
const (
	Start = "start"
	Wake  = "wake"
	Timer = "timer"
)

// Switch preempts a goroutine until Hold has passed and all others are blocked or preempted.
type Switch struct {
	Node      string `json:"node,omitempty"`
	Goroutine int64  `json:"goroutine"`
	Site
	Visit int           `json:"visit"` // of this goroutine to this site, from 1
	Hold  time.Duration `json:"hold_ns,omitempty"`
}

// MaxListed is the length up to which a list of switches explains a failure better than its strategy does.
const MaxListed = 12

func (s Switch) String() string {
	action := "is preempted"
	if s.Hold > 0 {
		action = "is held for " + s.Hold.String()
	}
	switch {
	case s.Op == Timer && s.Hold > 0:
		action = fmt.Sprintf("gets its timer %v late", s.Hold)
	case s.Op == Timer || s.Op == Wake:
		action += " on waking"
	case s.Op == Start:
		action += " before it starts"
	case s.After:
		action += " after " + s.Op
	default:
		action += " before " + s.Op
	}
	text := fmt.Sprintf("goroutine %d %s, at %s:%d in %s", s.Goroutine, action, path.Base(s.File), s.Line, s.Function)
	if s.Visit > 1 {
		text += fmt.Sprintf(" (visit %d)", s.Visit)
	}
	if s.Node != "" {
		text = s.Node + ": " + text
	}
	return text
}

// String is one line for a strategy. Switches follow on indented lines.
func (s *Schedule) String() string {
	if len(s.Switches) > 0 {
		lines := []string{wording.Count(len(s.Switches), "switch", "switches")}
		for _, one := range s.Switches {
			lines = append(lines, one.String())
		}
		return strings.Join(lines, "\n  ")
	}
	text := fmt.Sprintf("%s, period %d", StrategyNames[s.Strategy], s.Period)
	if s.Strategy == PCT {
		text += fmt.Sprintf(", depth %d", s.Depth)
	}
	if s.Calls {
		text += ", also at calls"
	}
	if s.Releases {
		text += ", also after releases"
	}
	if s.LongestHold > 0 {
		text += fmt.Sprintf(", holds of up to %v at %s of the sites and %s of the timers",
			s.LongestHold, s.HoldSites.Percent(), s.LateSites.Percent())
	}
	if len(s.Within) > 0 {
		text += ", within " + strings.Join(s.Within, ", ")
	}
	return text
}

// Vary returns the schedule for the i-th rerun under another seed. Goroutine numbers, visits and lines do not survive
// a new seed or an edit, so switches give way to frequent preemption in their functions. Every fourth rerun uses the
// strategy everywhere, in case the code has moved. s may be nil.
func (s *Schedule) Vary(i int) *Schedule {
	if s == nil || len(s.Switches) == 0 {
		return s
	}
	if i%4 != 3 {
		return s.focusOn(s.Switches)
	}
	whole := *s
	whole.Switches, whole.Within = nil, nil
	return &whole
}

// focusOn returns a strategy that often makes switches like these, and none in other functions.
func (s *Schedule) focusOn(switches []Switch) *Schedule {
	focused := &Schedule{Strategy: Random, Period: 3, Calls: s.Calls, Releases: s.Releases}
	for _, one := range switches {
		focused.Within = collect.AppendUnique(focused.Within, one.Function)
		if one.Hold > 0 {
			focused.LongestHold = max(focused.LongestHold, s.LongestHold, one.Hold)
			focused.HoldSites, focused.LateSites = sim.Million*3/4, sim.Million*3/4
		}
	}
	return focused
}
