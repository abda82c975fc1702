package sim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

// The engine against a dumb one. A plan is what the nodes and the world do, as
// data; world (the engine) and dumb (a plain reading of the contract: sorted
// list of events, explicit lists of effects and inputs, no wheel, no lazy
// timers, no guards) must run it to the same lines: all steps, what handlers
// saw of their clocks, and what the network and the disks were told.

// plan is what happens in a run.
type plan struct {
	seed     uint64
	nodes    int
	latency  []time.Duration // of link (from, to), by from*nodes+to
	fates    [][]time.Duration
	windows  []window
	handlers [][]handler // by node: what its k-th handler does, over all its lives
	acts     []timedAct
	watches  map[int]act // by fact
	end      clock.Time
	budget   uint64
}

type handler []op

// op is one effect of a handler.
type op struct {
	kind opKind
	to   sim.NodeID
	tag  int
	d    time.Duration
}

type opKind int

const (
	opSend opKind = iota
	opSet
	opStop
	opAppend
	opSync
	opBadSync
	opStartSync
	opEmit
	opInvoke
	opReturn
	numOps
)

func (o op) String() string {
	return fmt.Sprintf("%s(%d,%d,%s)", [...]string{"send", "set", "stop", "append", "sync", "badsync", "startsync", "emit", "invoke", "return"}[o.kind], o.to, o.tag, o.d)
}

// window is when packets of a link meet a verb.
type window struct {
	from, to   sim.NodeID
	start, end clock.Time
	verb       sim.Verb
	after      time.Duration
}

// act is something done to the world.
type act struct {
	kind actKind
	id   sim.NodeID // Nobody, in a watch: the node that claims the fact
	k    int
	d    time.Duration
	do   handler
	then *act
}

type timedAct struct {
	at clock.Time
	act
}

type actKind int

const (
	actCrash actKind = iota
	actRestart
	actReboot // both
	actPause
	actResume
	actPauseFor
	actCrashAtEffect
	actPauseAtEffect
	actCrashAtSync
	actJump
	actDrift
	actFreeze
	actThaw
	actCost
	actFree
	actDo
	actRelease
	actAt
	actFault
	actFail
	numActs
)

func (a act) String() string {
	name := [...]string{"crash", "restart", "reboot", "pause", "resume", "pausefor", "crasheffect", "pauseeffect", "crashsync", "jump", "drift",
		"freeze", "thaw", "cost", "free", "do", "release", "at", "fault", "fail"}[a.kind]
	s := fmt.Sprintf("%s(n%d,%d,%s", name, a.id, a.k, a.d)
	if a.do != nil {
		s += fmt.Sprint(",", a.do)
	}
	if a.then != nil {
		s += fmt.Sprint(",", a.then)
	}
	return s + ")"
}

// message, claim, input and record are contents: the numbers name the op.
type (
	message int
	claim   struct{ Tag, Op int }
	input   int
	output  int
)

func timerOf(tag int) sim.Timer { return sim.Timer{Name: "t", Key: uint64(tag)} }

// book is what both engines write.
type book struct {
	plan  *plan
	lines []string   // everything
	own   [][]string // by node: what happened to it, steps counted by node
	names []string   // of steps, for own
	runs  []int      // handlers run so far, by node
	depth int        // of acts inside acts

	happened history // without its steps, if these are not recorded
}

func newBook(p *plan) *book {
	return &book{plan: p, own: make([][]string, p.nodes+1), names: []string{""}, runs: make([]int, p.nodes+1)}
}

// add adds a line about a node.
func (b *book) add(id sim.NodeID, format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	b.lines = append(b.lines, fmt.Sprintf("n%d %s", id, line))
	b.own[id] = append(b.own[id], line)
}

// total adds a line that depends on the order of what happens to several nodes.
func (b *book) total(format string, args ...any) {
	b.lines = append(b.lines, fmt.Sprintf(format, args...))
}

func (b *book) step(s *sim.Step) {
	payload := s.Payload
	if o, ok := payload.(*sim.Op); ok {
		payload = fmt.Sprint(o.Client, o.Input, o.Outcome, o.Output)
	}
	b.total("step %d, cause %d", s.N, s.Cause)
	b.add(s.Node, "%d /%d %s n%d %v lamport=%d cause=%s", s.At, s.Incarnation, s.Kind, s.Peer, payload, s.Lamport, b.names[s.Cause])
	b.names = append(b.names, fmt.Sprintf("n%d,%d", s.Node, len(b.own[s.Node])))
	kept := *s
	kept.Payload = nil
	b.happened = append(b.happened, kept)
}

func (b *book) violation(v *sim.Violation) {
	switch {
	case v == nil:
	case v.Property == sim.PropertyStepBudget: // nobody's in particular
		b.total("violation %s step=%d at=%d", v.Property, v.Step, v.At)
	default:
		b.total("violation %s step=%d at=%d n%d", v.Property, v.Step, v.At, v.Node)
	}
}

// door is what a script's handlers do their effects through.
type door interface {
	Now() clock.Time
	Elapsed() time.Duration
	send(to sim.NodeID, m message)
	set(t sim.Timer, d time.Duration)
	stop(t sim.Timer)
	write(token uint64) bool
	sync(d time.Duration, token uint64, err error) bool
	startSync(d time.Duration, token uint64, done sim.Timer) bool
	emit(c claim)
	invoke(in input) any
	finish(op any, o sim.Outcome, out output)
}

// life is a node's memory.
type life struct{ ops []any }

// next runs the node's next handler.
func (b *book) next(id sim.NodeID, l *life, what string, d door) {
	k := b.runs[id]
	b.runs[id]++
	b.add(id, "handler %d: %s", k, what)
	if hs := b.plan.handlers[id-1]; k < 3*len(hs) {
		b.run(id, l, 1000*(k+1), hs[k%len(hs)], d)
	}
}

func (b *book) run(id sim.NodeID, l *life, base int, h handler, d door) {
	for i, o := range h {
		name := (100_000*int(id) + base) + i
		b.add(id, "  op %d now=%d elapsed=%d", name, d.Now(), d.Elapsed())
		ok := true
		switch o.kind {
		case opSend:
			d.send(o.to, message(name))
		case opSet:
			d.set(timerOf(o.tag), o.d)
		case opStop:
			d.stop(timerOf(o.tag))
		case opAppend:
			ok = d.write(uint64(name))
		case opSync:
			ok = d.sync(o.d, uint64(name), nil)
		case opBadSync:
			ok = d.sync(o.d, uint64(name), sim.ErrIO)
		case opStartSync:
			ok = d.startSync(o.d, uint64(name), timerOf(o.tag))
		case opEmit:
			d.emit(claim{o.tag, name})
		case opInvoke:
			l.ops = append(l.ops, d.invoke(input(name)))
		case opReturn:
			if len(l.ops) > 0 {
				d.finish(l.ops[o.tag%len(l.ops)], sim.Outcome(1+o.tag%3), output(name))
			}
		}
		if !ok {
			b.add(id, "  op %d: void", name)
		}
	}
	b.add(id, "  end now=%d elapsed=%d", d.Now(), d.Elapsed())
}

// cost of a handler, where it has one.
func costOf(d time.Duration) func(k sim.Kind, payload any) time.Duration {
	return func(k sim.Kind, payload any) time.Duration {
		switch p := payload.(type) {
		case message:
			return d * time.Duration(int(p)%3)
		case sim.Timer:
			return d * time.Duration(p.Key%3)
		}
		return d
	}
}

// universe is a world, real or dumb.
type universe interface {
	At(t clock.Time, f func())
	Now() clock.Time
	Crash(id sim.NodeID) bool
	Restart(id sim.NodeID) bool
	Pause(id sim.NodeID) bool
	Resume(id sim.NodeID) bool
	PauseFor(id sim.NodeID, d time.Duration)
	CrashAtEffect(id sim.NodeID, k int)
	PauseAtEffect(id sim.NodeID, k int, d time.Duration)
	CrashAtSync(id sim.NodeID, when sim.SyncPoint)
	Clock(id sim.NodeID, change func(*clock.Skew, clock.Time))
	Cost(id sim.NodeID, cost func(sim.Kind, any) time.Duration)
	Release(on func(from, to sim.NodeID) bool)
	ReleaseOf(id sim.NodeID, on func(from, to sim.NodeID) bool)
	Fault(f any)
	Fail(property, detail string)
	Up(id sim.NodeID) bool
	Paused(id sim.NodeID) bool
	do(id sim.NodeID, h handler, base int) bool
}

// perform does an act to a world.
func (b *book) perform(u universe, a act, self sim.NodeID) {
	id := a.id
	if id == sim.Nobody {
		id = self
	}
	b.add(id, "%v", a)
	ok := true
	switch a.kind {
	case actCrash:
		ok = u.Crash(id)
	case actRestart:
		ok = u.Restart(id)
	case actReboot:
		ok = u.Crash(id) && u.Restart(id)
	case actPause:
		ok = u.Pause(id)
	case actResume:
		ok = u.Resume(id)
	case actPauseFor:
		u.PauseFor(id, a.d)
	case actCrashAtEffect:
		u.CrashAtEffect(id, a.k)
	case actPauseAtEffect:
		u.PauseAtEffect(id, a.k, a.d)
	case actCrashAtSync:
		u.CrashAtSync(id, sim.SyncPoint(1+a.k%3))
	case actJump:
		u.Clock(id, func(s *clock.Skew, _ clock.Time) { s.Jump(a.d * time.Duration(a.k-2)) })
	case actDrift:
		u.Clock(id, func(s *clock.Skew, now clock.Time) { s.SetDrift(now, int64(a.k-2)*250_000) })
	case actFreeze:
		u.Clock(id, func(s *clock.Skew, now clock.Time) { s.Freeze(now) })
	case actThaw:
		u.Clock(id, func(s *clock.Skew, now clock.Time) { s.Thaw(now) })
	case actCost:
		u.Cost(id, costOf(a.d))
	case actFree:
		u.Cost(id, nil)
	case actDo:
		ok = u.do(id, a.do, 50_000)
	case actRelease:
		switch a.k % 3 {
		case 0:
			u.Release(func(_, _ sim.NodeID) bool { return true })
		case 1:
			u.Release(func(from, to sim.NodeID) bool { return from == id || to == id })
		default:
			u.ReleaseOf(id, func(from, to sim.NodeID) bool { return from < to })
		}
	case actAt:
		u.At(u.Now().Add(a.d), func() { b.perform(u, *a.then, id) })
	case actFault:
		u.Fault(fmt.Sprint("fault ", a.k))
	case actFail:
		u.Fail("failed on purpose", "")
	}
	b.add(id, "= %v up=%v paused=%v", ok, u.Up(id), u.Paused(id))
}

// begin puts the plan's acts into a world.
func (b *book) begin(u universe) {
	for _, a := range b.plan.acts {
		u.At(a.at, func() { b.perform(u, a.act, sim.Nobody) })
	}
}

func (b *book) seen(u universe, s *sim.Step) {
	b.add(s.Node, "watched %d /%d %v lamport=%d", s.At, s.Incarnation, s.Payload, s.Lamport)
	if a, ok := b.plan.watches[s.Payload.(claim).Tag]; ok && b.depth < 3 {
		b.depth++
		defer func() { b.depth-- }()
		b.perform(u, a, s.Node)
		b.total("watched %d", s.N)
	}
}

// links is the plan's network, for both.
type links struct{ *book }

func (l links) Send(p *sim.Packet) {
	base := l.plan.latency[int(p.From-1)*l.plan.nodes+int(p.To-1)]
	for _, extra := range l.plan.fates[int(p.Msg.(message))%len(l.plan.fates)] {
		p.Fate.Add(base + extra)
	}
	l.happened = append(l.happened, sim.Step{At: p.Now, Node: p.From, Packet: p.ID})
	l.add(p.From, "send n%d %v sent=%d now=%d copies=%d", p.To, p.Msg, p.Sent, p.Now, p.Fate.Len())
}

func (l links) Arrive(p *sim.Packet) sim.Arrival {
	l.total("arrive n%d n%d %v sent=%d now=%d", p.From, p.To, p.Msg, p.Sent, p.Now)
	for _, w := range l.plan.windows {
		if p.From == w.from && p.To == w.to && w.start <= p.Now && p.Now < w.end {
			return sim.Arrival{Verb: w.verb, After: w.after}
		}
	}
	return sim.Arrival{}
}

// checkLines compares two runs of a plan.
func checkLines(t *rapid.T, p *plan, got, want []string) {
	if i := diff(want, got); i >= 0 {
		t.Fatalf("plan:\n%s\nline %d: the engine and the dumb one differ\n%s", p, i, sideBySide(got, want, i))
	}
}

func diff(a, b []string) int {
	for i := range max(len(a), len(b)) {
		if i >= len(a) || i >= len(b) || a[i] != b[i] {
			return i
		}
	}
	return -1
}

func sideBySide(engine, dumb []string, at int) string {
	var b strings.Builder
	for i := max(0, at-40); i < at; i++ {
		fmt.Fprintf(&b, "          %s\n", engine[i])
	}
	for i := at; i < at+5; i++ {
		if i < len(engine) {
			fmt.Fprintf(&b, "engine:   %s\n", engine[i])
		}
	}
	for i := at; i < at+5; i++ {
		if i < len(dumb) {
			fmt.Fprintf(&b, "dumb:     %s\n", dumb[i])
		}
	}
	return b.String()
}

func (p *plan) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d, %d nodes, latency %v, fates %v, budget %d\n", p.seed, p.nodes, p.latency, p.fates, p.budget)
	for _, w := range p.windows {
		fmt.Fprintf(&b, "window n%d-n%d %d-%d verb %d %s\n", w.from, w.to, w.start, w.end, w.verb, w.after)
	}
	for i, hs := range p.handlers {
		for k, h := range hs {
			fmt.Fprintf(&b, "n%d handler %d: %v\n", i+1, k, h)
		}
	}
	for _, a := range p.acts {
		fmt.Fprintf(&b, "at %d: %v\n", a.at, a.act)
	}
	for tag := range 10 {
		if a, ok := p.watches[tag]; ok {
			fmt.Fprintf(&b, "at fact %d: %v\n", tag, a)
		}
	}
	return b.String()
}

func TestTheEngineDoesWhatTheContractSays(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		for range perCheck {
			p := plans(false).Draw(t, "plan")
			b, w := runWorld(p, sim.Config{}, true, nil)
			checkLines(t, p, b.lines, runDumb(p, w.Rank).lines)
		}
	})
}

// perCheck is how many plans a check of rapid is worth: most are dull.
const perCheck = 10

// The same where much happens at one instant: each node's own run.
func TestTheEngineDoesWhatTheContractSaysAtOneInstant(t *testing.T) {
	testtier.Long(t)
	rapid.Check(t, func(t *rapid.T) {
		for range perCheck {
			p := plans(true).Draw(t, "plan")
			b, w := runWorld(p, sim.Config{}, true, nil)
			want := runDumb(p, w.Rank)
			for id := range b.own {
				checkLines(t, p, b.own[id], want.own[id])
			}
		}
	})
}

// What is kept of a run, in how many pieces it is run, and what else runs,
// changes nothing in it.
func TestARunIsAFunctionOfItsPlan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := plans(rapid.Bool().Draw(t, "grid")).Draw(t, "plan")
		other := plans(true).Draw(t, "other")
		other.seed = p.seed + 1
		plain, w := runWorld(p, sim.Config{}, false, nil)
		var deep []uint64
		for name, run := range map[string]func() (*book, *sim.World){
			"again": func() (*book, *sim.World) {
				runWorld(other, sim.Config{}, false, nil)
				return runWorld(p, sim.Config{}, false, nil)
			},
			"deep":     func() (*book, *sim.World) { return runWorld(p, sim.Config{Deep: true}, false, nil) },
			"copies":   func() (*book, *sim.World) { return runWorld(p, sim.Config{Deep: true, CopyMessages: true}, false, nil) },
			"recorded": func() (*book, *sim.World) { return runWorld(p, sim.Config{Deep: true}, true, nil) },
			"bodies":   func() (*book, *sim.World) { return runBodies(p, sim.Config{}) },
			"causal":   func() (*book, *sim.World) { return runWorld(p, sim.Config{Causal: true}, true, nil) },
			"pieces": func() (*book, *sim.World) {
				var splits []uint64
				for s := uint64(0); s < w.Steps(); s += uint64(1 + below(t, 7, "piece")) {
					splits = append(splits, s)
				}
				return runWorld(p, sim.Config{}, false, splits)
			},
		} {
			b, w2 := run()
			require.Equal(t, w.Hash(), w2.Hash(), name)
			require.Equal(t, w.Steps(), w2.Steps(), name)
			require.Equal(t, w.Now(), w2.Now(), name)
			require.Equal(t, w.Violation(), w2.Violation(), name)
			require.Equal(t, plain.lines, unrecorded(b), name)
			if name == "deep" || name == "copies" || name == "recorded" {
				deep = append(deep, w2.DeepHash())
			}
		}
		require.Equal(t, deep[0], deep[1])
		require.Equal(t, deep[0], deep[2])
	})
}

// Lamport's law: what a step caused is later than it, and a node's time never
// goes back, over all its lives.
func TestLamportsLaw(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := plans(rapid.Bool().Draw(t, "grid")).Draw(t, "plan")
		last := make([]uint64, p.nodes+1)
		times := []uint64{0}
		runWorld(p, sim.Config{Observer: lawful(func(s *sim.Step) {
			times = append(times, s.Lamport)
			require.GreaterOrEqual(t, s.Lamport, last[s.Node])
			switch s.Kind {
			case sim.KindDeliver, sim.KindTimer:
				require.Greater(t, s.Lamport, times[s.Cause])
				fallthrough
			case sim.KindBoot:
				require.Greater(t, s.Lamport, last[s.Node])
			case sim.KindFact, sim.KindInvoke, sim.KindReturn:
				require.GreaterOrEqual(t, s.Lamport, times[s.Cause])
			}
			last[s.Node] = s.Lamport
		})}, false, nil)
	})
}

type lawful func(s *sim.Step)

func (f lawful) Step(s *sim.Step)                { f(s) }
func (f lawful) Log(sim.NodeID, string)          {}
func (f lawful) Settled(uint64, sim.NodeID, any) {}

// unrecorded is the book without the steps that an observer saw.
func unrecorded(b *book) []string {
	return slices.DeleteFunc(slices.Clone(b.lines), func(l string) bool {
		return strings.HasPrefix(l, "step ") || strings.Contains(l, " lamport=") && strings.Contains(l, " cause=")
	})
}
