// Package kit holds what the scenario families share: the setup of demonstrations, timeouts, and operation arguments.
// It knows no protocol.
package kit

import (
	"fmt"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/sim"
)

// Always names an invariant in the form of harness.Scenario.Anomaly.
func Always(property string) string { return "always " + strconv.Quote(property) }

// Eventually names a liveness property in the form of harness.Scenario.Anomaly.
func Eventually(property string) string { return "eventually " + strconv.Quote(property) }

// Demonstration makes s an expected failure. It drops the floors, because runs end at the violation.
func Demonstration(s *harness.Scenario, anomaly string) *harness.Scenario {
	s.Anomaly, s.Floors = anomaly, nil
	return s
}

// Minimal is a Demonstration whose plans have exactly these kinds of faults and no bursts, so that nothing else goes wrong.
func Minimal(s *harness.Scenario, anomaly string, faults ...nemesis.FaultKind) *harness.Scenario {
	s.Space.Faults, s.Space.Swarm, s.Space.Storms = faults, false, nemesis.Range[int]{}
	return Demonstration(s, anomaly)
}

// SteadyLinks neither lose nor reorder packets.
func SteadyLinks() []nemesis.Range[netsim.Link] {
	steady := netsim.Link{Latency: netsim.Latency{Shape: netsim.Uniform, Min: 2 * time.Millisecond, Max: 2 * time.Millisecond}}
	return []nemesis.Range[netsim.Link]{{Min: steady, Max: steady}}
}

// Limits are the timeouts of a run.
type Limits struct {
	Retry    time.Duration // the wait for a response before a request is resent
	Backoff  time.Duration // the pause after a rejection
	Deadline time.Duration // how long a client retries one operation
	Budget   time.Duration // how long progress may stall after the last fault has healed
}

// NewLimits derives the timeouts from the retry interval, allowing recovery the given number of retries. The budget includes the
// plan's duration, because a clock that was frozen for the whole fault phase fires its timers that much later.
func NewLimits(p nemesis.Plan, retry time.Duration, retries int) Limits {
	budget := time.Duration(retries)*retry + 10*time.Second + p.Duration
	return Limits{Retry: retry, Backoff: 20 * time.Millisecond, Deadline: 10*retry + time.Second, Budget: budget}
}

// Draw draws the argument of an operation: see nemesis.OpKind.Arg.
type Draw = func(op nemesis.Op, earlier []nemesis.Op, below func(int) int) string

// UpTo draws a number from 1 to most.
func UpTo(most int) Draw {
	return func(_ nemesis.Op, _ []nemesis.Op, below func(int) int) string { return strconv.Itoa(1 + below(most)) }
}

// OneOf draws one of the choices.
func OneOf(choices []string) Draw {
	return func(_ nemesis.Op, _ []nemesis.Op, below func(int) int) string { return choices[below(len(choices))] }
}

// Downtime draws milliseconds on a logarithmic scale, so that some outages end before any peer notices them.
func Downtime(_ nemesis.Op, _ []nemesis.Op, below func(int) int) string {
	return strconv.Itoa(1 + below(10<<below(10)))
}

// Number parses an argument that harness.Scenario.Fits has validated. It returns 0 for a missing one.
func Number(arg string) int {
	n, _ := strconv.Atoi(arg)
	return n
}

// Millis parses an argument as a number of milliseconds.
func Millis(arg string) time.Duration { return time.Duration(Number(arg)) * time.Millisecond }

// Extra faults for groups whose membership changes. Most attempts have no effect, because there is no leader, another change is in
// progress, or the group needs that disk. With fewer, some "sometimes" properties are too rare for a sweep of harness.MinSeeds.
var (
	ManyDiskReplacements = nemesis.FaultKind{Kind: "replace_disk", Count: nemesis.Range[int]{Min: 5, Max: 15}, Share: 3 * sim.Million / 4}
	ManyReconfigurations = nemesis.FaultKind{Kind: "reseat", Count: nemesis.Range[int]{Min: 20, Max: 50}, Share: 3 * sim.Million / 4}
)

// IsNumber reports whether an operation's argument is a number in a closed interval.
func IsNumber(arg string, least, most int) bool {
	n, err := strconv.Atoi(arg)
	return err == nil && least <= n && n <= most
}

// CheckArgs requires that the argument of each operation of a kind is a number in a closed interval.
func CheckArgs(p nemesis.Plan, kind string, least, most int) error {
	return harness.ArgsAre(p, fmt.Sprintf("a number from %d to %d", least, most), func(op nemesis.Op) bool {
		return op.Kind != kind || IsNumber(op.Arg, least, most)
	})
}

// AwaitTail demands that the operations of the quiet tail succeed, and returns that wait so that others can follow it.
func AwaitTail(r *harness.Run, idle func() bool, budget time.Duration) harness.Progress {
	tail := r.TailOps(idle)
	tail.Budget = budget
	r.Liveness("operations in the quiet tail succeed", tail)
	return tail
}
