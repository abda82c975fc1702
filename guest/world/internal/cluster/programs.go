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

// life is what is known of a node's program, or of a sidecar.
type life struct {
	sidecar string // its name, or ""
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
	w := programWatcher{roster: ro, rules: rules, limits: r.Checks.Always("programs keep to their limits"), noPanic: r.Checks.Always("no program panics")}
	r.World.Watch(w.watchStep)
	return awaitPrograms(ro)
}

// programWatcher follows the programs of nodes, and all sidecars. A load watches its own program.
type programWatcher struct {
	*roster
	rules           *outputRules
	limits, noPanic *checkers.Property
}

func (w programWatcher) watchStep(s *sim.Step) {
	isNode := int(s.Node) <= len(w.nodes)
	switch f := s.Payload.(type) {
	case guest.Started:
		if isNode {
			w.recordStart(&w.node(s.Node).life, s.At)
		}
	case SidecarStarted:
		w.recordStart(w.sidecarLife(s.Node, f.Name), s.At)
		w.watchSidecarStart(s.Node, f.Name)
	case unwind.Died:
		if f.Sidecar != "" {
			w.checkDeath(s.Node, w.sidecarLife(s.Node, f.Sidecar), f)
		} else if isNode {
			w.checkDeath(s.Node, &w.node(s.Node).life, f)
		}
	case guest.Ended:
		if isNode {
			l := &w.node(s.Node).life
			l.cause = symptom.IdentifyExit(w.run.World.Node(s.Node), f, cmp.Or(l.said, silentSymptom))
			w.checkExit(s.Node, l, f)
			if n := w.node(s.Node); n.Group.Ready.Exit && f.Code == 0 {
				w.markReady(n)
			}
		}
	case SidecarEnded:
		l := w.sidecarLife(s.Node, f.Name)
		l.cause = cmp.Or(f.End.Why, l.said, silentSymptom)
		w.checkExit(s.Node, l, f.End)
	}
}

func (w programWatcher) recordStart(l *life, at clock.Time) {
	l.since = at
	l.runs = true
	l.crashed = false
	l.startSteps = append(l.startSteps, w.run.World.Steps())
	w.limits.Hold()
	w.noPanic.Hold()
}

func (w programWatcher) checkDeath(id sim.NodeID, l *life, died unwind.Died) {
	if p := l.panics.TakeCrash(died); p != nil {
		l.crashed = true
		w.rules.checkPanic(id, p, w.noPanic)
	} else if died.Injected {
		countProcessKill(w.roster)
	}
}

func (w programWatcher) checkExit(id sim.NodeID, l *life, end guest.Ended) {
	r := w.run
	l.runs = false
	l.last = end
	l.last.Why = cmp.Or(end.Why, l.said, "it printed nothing")
	l.said = ""
	l.ends++
	l.recordExit(r, end, w.rules.diskFailed(id))
	r.Contents.Add("programs ended", 1)
	if end.Exhausted != "" {
		r.Diagnose(harness.Diagnosis{Symptom: end.Exhausted, Endless: end.IsEndless()})
	}
	w.limits.Check(end.Exhausted == "", func() string {
		if l.sidecar != "" {
			return fmt.Sprintf("%s's sidecar %s: %s", r.Name(id), l.sidecar, end.Why)
		}
		return fmt.Sprintf("%s: %s", r.Name(id), end.Why)
	})
	if p := l.panics.TakePanic(end); p != nil {
		w.rules.checkPanic(id, p, w.noPanic)
	}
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
func (ro *roster) runsSteadily(id sim.NodeID) bool { return ro.findUnsteady(id) == nil }

// findUnsteady returns the node's program or one of its sidecars, or nil.
func (ro *roster) findUnsteady(id sim.NodeID) *life {
	n, world := ro.node(id), ro.run.World
	if n.hasCompletedJob() {
		return nil
	}
	if n.Group.Ready.Exit || !n.runs || n.started != n.version || !world.Up(id) || world.Now().Sub(n.since) < steady {
		return &n.life
	}
	return ro.findLife(id, func(l *life) bool { return l.sidecar != "" && !ro.isSidecarHealthy(l) })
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
					return ro.describeExits(id, ro.findUnsteady(id))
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
func (ro *roster) describeExits(id sim.NodeID, l *life) string {
	subject := "program"
	if l.sidecar != "" {
		subject = "sidecar " + l.sidecar
	}
	ro.run.Diagnose(harness.Diagnosis{Symptom: fmt.Sprintf(crashLoopSymptom, l.last.Code, symptom.Of(l.cause))})
	return fmt.Sprintf("%s's %s%s exited %d times, most recently with code %d: %s\ncommand line: %s",
		ro.run.Name(id), subject, ro.node(id).describeVersion(), l.ends, l.last.Code, l.last.Why, l.command)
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
