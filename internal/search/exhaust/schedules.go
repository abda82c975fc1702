package exhaust

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/search/searchfault"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
)

// ScheduleBounds define the schedules of a plan: see searchfault.Schedule.
type ScheduleBounds struct {
	searchfault.Budget
	Depth     int           `json:"depth"`
	Start     time.Duration `json:"start_ns"`
	Window    time.Duration `json:"window_ns"`
	Unreduced bool          `json:"unreduced"` // run equivalent schedules too
}

// ScheduleReport is the result of [Schedules].
type ScheduleReport struct {
	Outcome
	Pruned int `json:"pruned"` // schedules that were abandoned in a known state
	States int `json:"states"` // distinct ones, between moves
	// Deviations is the largest total of deviations up to which all schedules were tried; -1 if there is none.
	Deviations int  `json:"complete_up_to_deviations"`
	Delays     bool `json:"delays"` // time may pass while a message is late
}

// Schedules runs a plan under every schedule within the bounds, those with the fewest deviations first.
func Schedules(ctx context.Context, s *harness.Scenario, p nemesis.Plan, b ScheduleBounds, o Options) (*ScheduleReport, error) {
	if s.Digest != "" {
		return nil, fmt.Errorf("%s runs real programs, and only models can be explored; use sweep or crashes", s.Name)
	}
	for i, e := range p.Faults {
		if _, ok := e.Fault.(searchfault.Schedule); ok {
			return nil, fmt.Errorf("faults[%d]: the plan already has a schedule; remove it, or start from the seed", i)
		}
	}
	p.Duration = max(p.Duration, b.Start+b.Window)
	if err := checkPlan(s, p); err != nil {
		return nil, err
	}
	x := &scheduleSearch{
		Options: o, scenario: s, plan: p, bounds: b, fault: newSchedule(s, p, b.Depth),
		visited: map[uint64][]searchfault.Budget{}, pending: make([][]*prefix, b.Total()+1), forgotten: b.Total() + 1,
	}
	x.pending[0] = []*prefix{{left: b.Budget}}
	r := &x.report
	r.Outcome = newOutcome(s)
	r.Deviations, r.Delays = -1, x.fault.Servers.Delays
	for level := range x.pending {
		if err := x.searchLevel(ctx, level); err != nil {
			return nil, err
		}
		if len(x.pending[level]) > 0 || level >= x.forgotten {
			break
		}
		r.Deviations = level
	}
	r.Complete, r.States = r.Deviations == b.Total(), len(x.visited)
	return r, nil
}

// SchedulePlan shrinks a seed's plan for [Schedules]. Its operations are all due at start, spread over the clients, and
// its syncs take no time, which would otherwise cost a move each.
func SchedulePlan(s *harness.Scenario, drawn nemesis.Plan, ops int, start time.Duration) nemesis.Plan {
	p := CalmPlan(withWrites(s.Space, drawn, ops), ops)
	p.Duration, p.Disk.SyncMin, p.Disk.SyncMax = start+time.Millisecond, 0, 0
	for i := range p.Ops {
		p.Ops[i].At, p.Ops[i].Client = start, 1+i%p.Clients
	}
	return withoutIdleClients(s, p)
}

// withoutIdleClients removes the clients after the last one that has an operation, if the scenario allows it.
func withoutIdleClients(s *harness.Scenario, p nemesis.Plan) nemesis.Plan {
	fewer := p
	fewer.Clients = 0
	for _, op := range p.Ops {
		fewer.Clients = max(fewer.Clients, op.Client)
	}
	if fewer.Clients == 0 || s.Check(fewer) != nil {
		return p
	}
	return fewer
}

func newSchedule(s *harness.Scenario, p nemesis.Plan, depth int) searchfault.Schedule {
	t := ToleranceOf(&s.Space)
	return searchfault.Schedule{
		Depth:   int64(depth),
		Servers: searchfault.LinkRules{FIFO: p.Link.FIFO, Delays: t.Delays, Faults: true},
		Clients: searchfault.LinkRules{
			FIFO:   p.ClientLink.FIFO || p.ClientLink == netsim.Link{},
			Delays: t.ClientFaults && t.Delays, Faults: t.ClientFaults,
		},
	}
}

type scheduleSearch struct {
	Options
	scenario *harness.Scenario
	plan     nemesis.Plan
	bounds   ScheduleBounds
	fault    searchfault.Schedule // without choices

	// visited has the budgets with which each state was expanded. Workers read it; it changes only between batches.
	visited   map[uint64][]searchfault.Budget
	pending   [][]*prefix // stacks, by the total of deviations
	forgotten int         // the lowest level of which a prefix was discarded because of Limit
	report    ScheduleReport
}

// prefix is a list of choices. It stands for the schedule that takes the default from then on.
type prefix struct {
	parent *prefix // nil for the empty list
	choice searchfault.Choice
	left   searchfault.Budget
	hash   uint64 // of the parent's run at the choice
}

func (p *prefix) listChoices() []searchfault.Choice {
	if p.parent == nil {
		return nil
	}
	return append(p.parent.listChoices(), p.choice)
}

// scheduleRun is what the run of a prefix found after its last choice.
type scheduleRun struct {
	*prefix
	result   harness.Result
	replayed bool
	children []*prefix
	visits   []visit
}

type visit struct {
	state    uint64
	children int // offered before it
}

func (x *scheduleSearch) searchLevel(ctx context.Context, level int) error {
	for ctx.Err() == nil {
		stack := x.pending[level]
		n := min(len(stack), batchSize, x.allowance(&x.report.Outcome))
		if n == 0 {
			break
		}
		batch := slices.Clone(stack[len(stack)-n:])
		slices.Reverse(batch)
		runs := mapInParallel(ctx, x.Workers, batch, x.runPrefix)
		x.pending[level] = slices.Delete(stack, len(stack)-len(runs), len(stack))
		for _, run := range runs {
			if err := x.mergeRun(run); err != nil {
				return err
			}
		}
		x.reportProgress(x.report.Tried, x.countPending(len(x.pending)-1))
	}
	return nil
}

func (x *scheduleSearch) runPrefix(p *prefix) *scheduleRun {
	run := &scheduleRun{prefix: p, replayed: p.parent == nil}
	guide := &searchfault.Guide{
		Budget:   p.left,
		Replayed: func(hash uint64) { run.replayed = hash == p.hash },
		Offer: func(c searchfault.Choice, cost searchfault.Budget, hash uint64) {
			run.children = append(run.children, &prefix{p, c, p.left.Minus(cost), hash})
		},
		Visit: func(state uint64) bool {
			run.visits = append(run.visits, visit{state, len(run.children)})
			return x.bounds.Unreduced || !x.isKnown(state, p.left)
		},
	}
	run.result = x.scenario.Watched(x.buildPlan(p, guide), harness.Options{}, x.Watchdog)
	return run
}

func (x *scheduleSearch) buildPlan(p *prefix, guide *searchfault.Guide) nemesis.Plan {
	f := x.fault
	f.Choices, f.Guide = searchfault.FormatChoices(p.listChoices()), guide
	return withFaults(x.plan, nemesis.Event{At: x.bounds.Start, Until: x.bounds.Start + x.bounds.Window, Fault: f})
}

// isKnown reports whether the state was expanded with at least this budget. A smaller one would have missed schedules.
func (x *scheduleSearch) isKnown(state uint64, left searchfault.Budget) bool {
	return slices.ContainsFunc(x.visited[state], func(b searchfault.Budget) bool { return b.Covers(left) })
}

// mergeRun prunes again, since the run did not see the states of its own batch.
func (x *scheduleSearch) mergeRun(run *scheduleRun) error {
	if run.result.Err != nil {
		return run.result.Err
	}
	if !run.replayed {
		return ErrDiverged
	}
	for _, v := range run.visits {
		if !x.isKnown(v.state, run.left) {
			x.visited[v.state] = append(x.visited[v.state], run.left)
		} else if !x.bounds.Unreduced {
			x.report.Tried++
			x.report.Pruned++
			x.enqueue(run.children[:v.children])
			return nil
		}
	}
	if run.result.Verdict == checkers.Invalid {
		run.result.Plan = x.buildPlan(run.prefix, nil)
	}
	x.report.addResult(&run.result)
	x.enqueue(run.children)
	return nil
}

// enqueue pushes the earliest choice last, so that short failures are found first.
func (x *scheduleSearch) enqueue(children []*prefix) {
	for _, p := range slices.Backward(children) {
		if level := x.bounds.Total() - p.left.Total(); x.countPending(level) < x.allowance(&x.report.Outcome) {
			x.pending[level] = append(x.pending[level], p)
		} else {
			x.forgotten = min(x.forgotten, level)
		}
	}
}

// countPending counts the prefixes up to a level.
func (x *scheduleSearch) countPending(level int) (n int) {
	for _, stack := range x.pending[:level+1] {
		n += len(stack)
	}
	return n
}
