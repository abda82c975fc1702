package cluster

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/world/internal/symptom"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/sim"
)

// steady is how long a program must have run to count as one that runs: one that ends at once is started again and again.
const steady = 3 * time.Second

// Saved findings have these strings in their signatures, so they are frozen, unlike the messages beside which they are used.
const (
	crashLoopSymptom = "exit code %d: %s"
	lastExitSymptom  = "; it last exited with code #: "
	silentSymptom    = "it printed nothing"
)

// life is what is known of a node's program.
type life struct {
	command string
	said    string // its last line, which tells why it ends if it has not panicked
	panics  symptom.PanicLog
	since   clock.Time // of the latest start
	runs    bool
	crashed bool // a process of the latest start has died of a bug, and not of a fault
	ends    int
	last    guest.Ended
	cause   string // replaces last.Why in symptoms

	startSteps []uint64
	probation  probation
}

// recoveredPanic is how net/http logs a panic of a handler, which the program survives.
var recoveredPanic = regexp.MustCompile(`http2?: panic serving \S+ (.*)`)

// recordLine takes a line that the program has printed.
func (l *life) recordLine(r *harness.Run, line string) {
	l.said = line
	l.panics.Add(line)
	if strings.Contains(line, "panic serving") {
		if m := recoveredPanic.FindStringSubmatch(line); m != nil {
			r.Contents.Add(recoveredMessage+harness.Printable(symptom.Of(m[1])), 1)
		}
	}
}

// watchPrograms checks that programs keep to their limits and do not panic, and returns the wait until all run.
func watchPrograms(ro *roster, rules *outputRules) harness.Progress {
	r := ro.run
	limits, noPanic := r.Checks.Always("programs keep to their limits"), r.Checks.Always("no program panics")
	r.World.Watch(func(s *sim.Step) {
		if int(s.Node) > len(ro.nodes) {
			return
		}
		l := ro.node(s.Node)
		switch f := s.Payload.(type) {
		case guest.Started:
			l.since, l.runs = s.At, true
			l.crashed = false
			l.startSteps = append(l.startSteps, r.World.Steps())
			limits.Hold()
			noPanic.Hold()
		case unwind.Died:
			if p := l.panics.TakeCrash(f); p != nil {
				l.crashed = true
				rules.checkPanic(s.Node, p, noPanic)
			} else if f.Injected {
				countProcessKill(ro)
			}
		case guest.Ended:
			l.runs, l.last = false, f
			l.last.Why = cmp.Or(f.Why, l.said, "it printed nothing")
			l.cause = symptom.IdentifyExit(r.World.Node(s.Node), f, cmp.Or(l.said, silentSymptom))
			l.said = ""
			l.ends++
			l.recordExit(r, f, rules.diskFailed(s.Node))
			r.Contents.Add("programs ended", 1)
			if f.Exhausted != "" {
				r.Diagnose(harness.Diagnosis{Symptom: f.Exhausted, Endless: f.IsEndless()})
			}
			limits.Check(f.Exhausted == "", func() string { return fmt.Sprintf("%s: %s", r.Name(s.Node), f.Why) })
			if p := l.panics.TakePanic(f); p != nil {
				rules.checkPanic(s.Node, p, noPanic)
			}
		}
	})
	return awaitPrograms(ro)
}

// PanicRule allows some panics.
type PanicRule struct {
	Match  *regexp.Regexp // in the message or the stack; nil for any panic
	Excuse string
}

// matches reports whether a rule is about this panic.
func (rule PanicRule) matches(p *symptom.Panic) bool {
	return rule.Match == nil || rule.Match.MatchString(p.Message) || rule.Match.MatchString(p.Stack)
}

// checkPanic reports a panic unless the cluster allows it. A never rule that matches its message decides first: such rules name
// particular panics, or excuse them.
func (o *outputRules) checkPanic(id sim.NodeID, p *symptom.Panic, noPanic *checkers.Property) {
	allowed := p.MayReportDiskError() && o.diskFailed(id) || slices.ContainsFunc(o.cluster.AllowPanics, func(rule PanicRule) bool {
		return rule.matches(p) && (rule.Excuse == "" || o.isExcused(rule.Excuse, id))
	})
	for i, l := range o.cluster.Rules {
		if l.Never == "" || !l.matches(o.cluster.groupOf(id), p.Message) {
			continue
		}
		if allowed = o.isExcused(l.Excuse, id); !allowed {
			o.reportLine(i, id, p.Message, p.Diagnosis())
			return
		}
	}
	if allowed {
		if slices.ContainsFunc(o.cluster.AllowPanics, func(rule PanicRule) bool { return rule.Excuse == "" && rule.matches(p) }) {
			o.run.Waive(noPanic, p.Diagnosis())
		}
		o.run.Contents.Add(allowedMessage+harness.Printable(p.Summary()), 1)
		return
	}
	o.run.Diagnose(p.Diagnosis())
	noPanic.Violatef("%s: %s", o.run.Name(id), p.Message)
}

// runsSteadily reports whether a node has been running the version that it should for some time.
func (ro *roster) runsSteadily(id sim.NodeID) bool {
	n, world := ro.node(id), ro.run.World
	return n.runs && n.started == n.version && world.Up(id) && world.Now().Sub(n.since) >= steady
}

func awaitPrograms(ro *roster) harness.Progress {
	return harness.Progress{
		Await: func() (progress uint64, done bool) {
			core := ro.Healthy(nil)
			for _, id := range core {
				if ro.runsSteadily(id) {
					progress++
				}
			}
			return progress, progress == uint64(len(core))
		},
		Waiting: func() (why string) {
			waiting := slices.DeleteFunc(ro.Healthy(nil), ro.runsSteadily)
			for _, id := range waiting {
				if ro.findAwaitedGroup(ro.node(id).Group) == nil {
					return ro.describeExits(id)
				}
			}
			if len(waiting) > 0 {
				return ro.describeAwaitedGroup(ro.node(waiting[0]))
			}
			return ""
		},
	}
}

// describeExits diagnoses a program that does not stay up.
func (ro *roster) describeExits(id sim.NodeID) string {
	n := ro.node(id)
	ro.run.Diagnose(harness.Diagnosis{Symptom: fmt.Sprintf(crashLoopSymptom, n.last.Code, symptom.Of(n.cause))})
	return fmt.Sprintf("%s's program%s exited %d times, most recently with code %d: %s\ncommand line: %s",
		ro.run.Name(id), n.describeVersion(), n.ends, n.last.Code, n.last.Why, n.command)
}

// ListRestarts implements workload.Config.Restarts.
func (ro *roster) ListRestarts() (restarts []workload.Restart) {
	for i := range ro.cluster.Servers() {
		n := &ro.nodes[i]
		for _, step := range n.startSteps[min(1, len(n.startSteps)):] {
			restarts = append(restarts, workload.Restart{Node: n.ID, Step: step})
		}
	}
	return restarts
}

func (n *nodeState) describeVersion() string {
	if len(n.Versions) == 1 {
		return ""
	}
	return fmt.Sprintf(" (version %d)", n.started+1)
}

// withCause has a wait that fails tell first of a program that does not run. The wait for programs would tell it, but mostly ends later.
func withCause(running, p harness.Progress) harness.Progress {
	waiting := p.Waiting
	p.Waiting = func() string {
		effect := waiting() // first, so that the diagnosis of the cause replaces its own
		if cause, more, _ := strings.Cut(running.Waiting(), "\n"); cause != "" {
			return cause + "; " + effect + "\n" + more
		}
		return effect
	}
	return p
}
