package stacks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Suspect is a group of goroutines that may explain a failure.
type Suspect struct {
	Group
	Nodes  []string `json:"nodes"` // that have such a group; Group is that of the first
	Seen   Moment   `json:"seen"`
	Reason string   `json:"reason,omitempty"` // why it is suspect, if its state does not tell
	rank   rank
}

// rank is how suspect a group is.
type rank int

const (
	idle      rank = iota
	unusual        // it runs in a place that a healthy program does not visit, as a retry loop does
	stalled        // it has long waited where a healthy program does not
	abandoned      // a request or a test waits, or waiters pile up
	blocked        // it has long waited for a lock, or to send
	endless        // it computes without a pause
)

const (
	// longWait separates being stuck from ordinary contention.
	longWait = 2 * time.Second
	// longestTimeout is more than most network timeouts. A shorter wait of an ordinary kind is probably one round of a retry loop.
	longestTimeout = 15 * time.Second
	// pile is how many goroutines must wait in one place to pile up.
	pile = 4
	// sampleEvery is the virtual time between two looks at a healthy run.
	sampleEvery = 200 * time.Millisecond
)

// Annotate returns the goroutines that matter as a note on a failure. It is empty unless the failure is one of liveness or a hang.
func Annotate(s *harness.Scenario, failed *harness.Result) string {
	if !IsHang(failed) {
		return ""
	}
	suspects, err := FindSuspects(s, failed.Plan)
	if err != nil {
		return "no goroutines can be shown: " + err.Error()
	}
	return FormatSuspects(suspects)
}

// IsHang reports whether a run failed by a lack of progress, an endless computation or a deadlock.
func IsHang(r *harness.Result) bool {
	const deadlock = "all goroutines are asleep" // as Go's runtime prints it
	outcome := trace.Outcome{Property: r.Property}
	return r.Verdict == checkers.Invalid && (outcome.IsLiveness() || r.Endless || strings.Contains(r.Detail, deadlock))
}

// FindSuspects ranks the goroutines at the end of a plan's run, most suspect first, and omits idle ones. To learn which are idle it
// also runs the plan without faults.
func FindSuspects(s *harness.Scenario, plan nemesis.Plan) ([]Suspect, error) {
	shot, err := Capture(s, plan, Limit{})
	if err != nil {
		return nil, err
	}
	var healthy habits
	if len(plan.Faults) > 0 {
		healthy = learnHabits(s, plan)
	}
	core := slices.DeleteFunc(shot.Programs, func(p Program) bool { // the others were never healed, and need not make progress
		return len(plan.Core) > 0 && int(p.Node) <= plan.Nodes && !slices.Contains(plan.Core, p.Node) && p.Exit == unwind.Exit{}
	})
	return rankPrograms(core, healthy), nil
}

// Rank is FindSuspects without a healthy run to compare with.
func Rank(programs []Program) []Suspect { return rankPrograms(programs, nil) }

// habits are the places at which goroutines of a healthy run were seen, by placeOf.
type habits map[string]habit

type habit struct {
	most    int           // goroutines of one program at once
	longest time.Duration // wait
}

// learnHabits samples a run of the plan without its faults. It returns nil if that run hangs too.
func learnHabits(s *harness.Scenario, plan nemesis.Plan) habits {
	plan.Faults, plan.Core = nil, nil
	h, w := habits{}, &Watcher{}
	var previous, next clock.Time
	w.OnStep = func(step *sim.Step) {
		if step.At > previous && step.At >= next { // time advances only between handlers
			h.add(w.Programs())
			next = step.At.Add(sampleEvery)
		}
		previous = step.At
	}
	shot, err := replay(s, plan, Limit{}, w)
	if err != nil || IsHang(&shot.Result) {
		return nil
	}
	h.add(shot.Programs)
	return h
}

func (h habits) add(programs []Program) {
	for _, p := range programs {
		for _, g := range p.Groups() {
			place := placeOf(&g)
			h[place] = habit{max(h[place].most, g.Count), max(h[place].longest, p.Seen.At.Sub(g.Since.At))}
		}
	}
}

// placeOf identifies where goroutines wait. It ignores lines, which differ between the versions in one cluster, except for the
// innermost one of the program's own.
func placeOf(g *Group) string {
	caller, _ := g.Stack.Caller()
	parts := []string{g.State, caller.Position()}
	for _, f := range g.Stack {
		parts = append(parts, f.Function)
	}
	return strings.Join(parts, " ")
}

func rankPrograms(programs []Program, healthy habits) (suspects []Suspect) {
	groups, peers := make([][]Group, len(programs)), map[string]int{}
	for i := range programs {
		if p := &programs[i]; !p.Ended || p.Exit != (unwind.Exit{}) {
			groups[i] = slices.DeleteFunc(p.Groups(), func(g Group) bool { return g.IsSystem() })
		}
		for _, g := range groups[i] {
			peers[placeOf(&g)]++
		}
	}
	for i := range programs {
		first := len(suspects)
		for _, g := range groups[i] {
			s := Suspect{Group: g, Nodes: []string{programs[i].Name}, Seen: programs[i].Seen}
			if s.rank, s.Reason = rankGroup(&g, &programs[i], healthy, peers[placeOf(&g)] > 1); s.rank != idle {
				suspects = append(suspects, s)
			}
		}
		promoteHolder(suspects[first:])
	}
	// Within a rank, the earliest wait is the likeliest cause of the others.
	slices.SortStableFunc(suspects, func(a, b Suspect) int {
		return cmp.Or(cmp.Compare(b.rank, a.rank), cmp.Compare(a.Since.Step, b.Since.Step))
	})
	if len(suspects) > 0 && suspects[0].rank > stalled { // goroutines that still run are then only victims
		suspects = slices.DeleteFunc(suspects, func(s Suspect) bool { return s.rank == unusual })
	}
	return mergeNodes(suspects)
}

// rankGroup judges a group. healthy may be nil; onPeers means that other nodes have goroutines in the same place.
func rankGroup(g *Group, p *Program, healthy habits, onPeers bool) (rank, string) {
	if slices.Contains(g.IDs, p.Exit.Endless) {
		return endless, "computes without a pause"
	}
	waited, own := p.Seen.At.Sub(g.Since.At), len(g.Stack.Own()) > 0
	usual, known := healthy[placeOf(g)]
	stuck := g.waits() && (waited >= longWait || p.Exit.Deadlocked)
	piles := g.Count >= pile && g.Count > 2*usual.most && waited >= longestTimeout && g.Latest.At.Sub(g.Since.At) >= longWait
	novel := own && healthy != nil && !known && !onPeers
	const notSeen = "not seen without faults"
	switch {
	case !stuck && novel:
		return unusual, notSeen
	case !stuck, usual.longest >= longWait && !piles:
		return idle, ""
	case g.isBlocked():
		return blocked, ""
	case !own || g.isListening():
		return idle, ""
	case piles:
		return abandoned, "they pile up"
	case g.servesCaller():
		return abandoned, ""
	case p.Exit.Deadlocked:
		return stalled, ""
	case waited < longestTimeout && novel:
		return unusual, notSeen
	case waited < longestTimeout:
		return idle, ""
	case healthy != nil:
		return stalled, "no such wait without faults"
	case onPeers, g.State == "sleep", g.State == "select (no cases)":
		return idle, ""
	case g.Since.At.Sub(p.Started.At) < time.Second && g.State != "sync.WaitGroup.Wait": // it has had nothing to do
		return idle, ""
	}
	return stalled, ""
}

// promoteHolder keeps the waiters for a lock from crowding out its holder. Go's locks record no owner, so it takes the last suspect
// that stopped before the first waiter did. The suspects are those of one program, longest wait first.
func promoteHolder(suspects []Suspect) {
	waiter := slices.IndexFunc(suspects, func(s Suspect) bool { return s.rank == blocked && s.wantsLock() })
	if waiter < 0 {
		return
	}
	for i, s := range slices.Backward(suspects) {
		if s.Since.Step <= suspects[waiter].Since.Step && !s.wantsLock() && s.rank <= blocked {
			suspects[i].rank, suspects[i].Reason = blocked, "it may hold the lock that others wait for"
			return
		}
	}
}

func (g *Group) wantsLock() bool { return strings.HasSuffix(g.State, "Lock") || g.wantsNativeLock() }

// isBlocked reports whether the goroutines wait for something that correct programs grant soon.
func (g *Group) isBlocked() bool {
	return g.Sends || g.wantsLock() || g.State == "semacquire" || strings.HasSuffix(g.State, "(nil chan)")
}

func (g *Group) isListening() bool {
	return g.calls("internal/poll.(*FD).Accept") || slices.Contains(eventLoopCalls, g.State)
}

// servesCaller reports whether the goroutines handle a request or run a test, so that somebody waits for them.
func (g *Group) servesCaller() bool {
	return g.calls("net/http.serverHandler.ServeHTTP", "net/http.HandlerFunc.ServeHTTP", "google.golang.org/grpc.(*Server).processUnaryRPC", "net/rpc.(*service).call") ||
		g.calls("testing.tRunner") && !g.calls("testing.(*T).Run", "testing.(*T).Parallel", "testing.tRunner.func1")
}

func (g *Group) calls(functions ...string) bool {
	return slices.ContainsFunc(g.Stack, func(f unwind.Frame) bool { return slices.Contains(functions, f.Function) })
}

// mergeNodes lists a place once, even if goroutines of several nodes or origins wait there.
func mergeNodes(suspects []Suspect) (merged []Suspect) {
	index := map[string]int{}
	for _, s := range suspects {
		key := fmt.Sprint(s.State, s.Stack)
		if i, known := index[key]; !known {
			index[key], merged = len(merged), append(merged, s)
		} else if merged[i].Nodes[0] == s.Nodes[0] {
			merged[i].absorb(&s.Group)
		} else if !slices.Contains(merged[i].Nodes, s.Nodes[0]) {
			merged[i].Nodes = append(merged[i].Nodes, s.Nodes[0])
		}
	}
	return merged
}
