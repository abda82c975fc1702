package world

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// steady is how long a program must have run to count as one that runs: one that ends at once is started again and again.
const steady = 3 * time.Second

// life is what is known of a node's program.
type life struct {
	command string
	said    string // its last line, which tells why it ends if it has not panicked
	panics  panicLog
	since   clock.Time // of the latest start
	runs    bool
	ends    int
	last    guest.Ended
}

// recordLine takes a line that the program has printed.
func (l *life) recordLine(r *harness.Run, line string) {
	l.said = line
	l.panics.add(line)
	if strings.Contains(line, "panic serving") {
		if m := recoveredPanic.FindStringSubmatch(line); m != nil {
			r.Contents.Add(recoveredMessage+harness.Printable(symptomOf(m[1])), 1)
		}
	}
}

// watchPrograms checks that programs keep to their limits and do not panic, and returns the wait until all run.
func watchPrograms(r *harness.Run, lives []life, rules *outputRules) harness.Progress {
	limits, noPanic := r.Checks.Always("programs keep to their limits"), r.Checks.Always("no program panics")
	r.World.Watch(func(s *sim.Step) {
		if int(s.Node) > len(lives) {
			return
		}
		l := &lives[s.Node-1]
		switch f := s.Payload.(type) {
		case guest.Started:
			l.since, l.runs = s.At, true
			limits.Hold()
			noPanic.Hold()
		case guest.Ended:
			l.runs, l.last = false, f
			l.last.Why = cmp.Or(f.Why, l.said, "it printed nothing")
			l.said = ""
			l.ends++
			r.Contents.Add("programs ended", 1)
			if f.Exhausted != "" {
				r.Diagnose(harness.Diagnosis{Symptom: f.Exhausted})
			}
			limits.Check(f.Exhausted == "", func() string { return fmt.Sprintf("%s: %s", r.Name(s.Node), f.Why) })
			if p := l.panics.takePanic(f); p != nil {
				rules.checkPanic(s.Node, p, noPanic)
			}
		}
	})
	return awaitPrograms(r, lives)
}

// checkPanic reports a panic unless the world allows it. A never rule that matches its message decides first: such rules name
// particular panics, or excuse them.
func (o *outputRules) checkPanic(id sim.NodeID, p *panicked, noPanic *checkers.Property) {
	allowed := slices.ContainsFunc(o.world.AllowPanics, func(rule PanicRule) bool {
		return rule.matches(p) && (rule.Excuse == "" || o.isExcused(rule.Excuse, id))
	})
	for i, l := range o.world.Output {
		if l.Never == "" || !l.Match.MatchString(p.message) {
			continue
		}
		if allowed = o.isExcused(l.Excuse, id); !allowed {
			o.reportLine(i, id, p.message, p.diagnosis())
			return
		}
	}
	if allowed {
		o.run.Contents.Add(allowedMessage+harness.Printable(symptomOf(strings.TrimPrefix(p.message, "panic: "))), 1)
		return
	}
	o.run.Diagnose(p.diagnosis())
	noPanic.Violatef("%s: %s", o.run.Name(id), p.message)
}

func awaitPrograms(r *harness.Run, lives []life) harness.Progress {
	runs := func(id sim.NodeID) bool {
		l := &lives[id-1]
		return l.runs && r.World.Up(id) && r.World.Now().Sub(l.since) >= steady
	}
	return harness.Progress{
		Await: func() (progress uint64, done bool) {
			for _, id := range r.Core() {
				if runs(id) {
					progress++
				}
			}
			return progress, progress == uint64(len(r.Core()))
		},
		Waiting: func() string {
			for _, id := range r.Core() {
				if l := &lives[id-1]; !runs(id) {
					r.Diagnose(harness.Diagnosis{Symptom: fmt.Sprintf("exit code %d: %s", l.last.Code, symptomOf(l.last.Why))})
					return fmt.Sprintf("%s's program exited %d times, most recently with code %d: %s\ncommand line: %s",
						r.Name(id), l.ends, l.last.Code, l.last.Why, l.command)
				}
			}
			return ""
		},
	}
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
