package load

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/guest/world/internal/symptom"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Workload is a program that makes its own requests and checks their results. It must exit with 0 once all faults are over.
type Workload struct {
	Cluster   *cluster.Cluster
	Bystander *cluster.Bystander
	// MayEndEarly excuses it from running during the faults: beside clients, it may only prepare the cluster.
	MayEndEarly bool
}

// The properties and coverage points of a workload.
const (
	workloadIsRight = "the workload gets right answers"
	workloadEnds    = "the workload ends"
	historyIsValid  = "the printed history is valid"

	workloadConnects   = "the workload reaches a node"
	faultInjected      = "a fault is injected"
	workloadMeetsFault = "the workload runs during the faults"
)

// ShapeSpace implements cluster.Load. A workload takes no operations from the plan.
func (Workload) ShapeSpace(*nemesis.Space) {}

// Describe implements cluster.Load. The evidence goes first, since a workload that did nothing explains most other gaps.
func (l Workload) Describe(s *harness.Scenario) {
	s.Evidence = append(l.stateEvidence(), s.Evidence...)
}

func (l Workload) stateEvidence() []harness.Evidence {
	args, _ := l.formatCommand(nil)
	ends := checkers.Tally{Quantifier: checkers.Eventually, Name: workloadEnds}
	properties := []string{cluster.FormatAlways(workloadIsRight), cluster.FormatAlways(historyIsValid), ends.String()}
	list := []harness.Evidence{{
		Point: workloadConnects, Expect: harness.InMostRuns, Properties: properties, Summary: "the workload never reached a node",
		Detail: "the workload never connected to a node, so it tested nothing; its command line is: " + l.Cluster.FormatCommandLine(args),
	}, {
		Point: workloadMeetsFault, Given: faultInjected, Expect: harness.InMostRuns, Properties: properties,
		Summary: "the workload ended before the first fault",
		Detail: l.Cluster.DescribeField("workload") + ": it always ended before the first fault, so it checked nothing under faults; " +
			"keep it running until faults.calm and faults.time have passed, and then read back its writes",
	}}
	if l.MayEndEarly {
		list[1].Expect = harness.Optionally
	}
	return list
}

// formatCommand gives a command the placeholders of the first node. A Go program has none, as in earlier releases.
func (l Workload) formatCommand(settings map[string]string) (args, env []string) {
	if l.Bystander.Source.Command != "" {
		return l.Cluster.ExpandCommand(l.Bystander.Command, l.Cluster.Scope(1, settings).Expand)
	}
	return l.Cluster.ExpandCommand(l.Bystander.Command, func(text string) string { return text })
}

// NewDriver implements cluster.Load.
func (l Workload) NewDriver(r *cluster.Run) cluster.Driver {
	return cluster.Driver{Goal: workloadEnds, Start: func() harness.Progress { return l.start(r, func(sim.Env, string) {}) }}
}

// start adds the program's machine, and returns the wait for its exit. readLine gets its output.
func (l Workload) start(r *cluster.Run, readLine func(env sim.Env, line string)) harness.Progress {
	b := startBystander(r, l.Bystander, func(_ sim.NodeID, o *guest.Options) {
		args, env := l.formatCommand(r.Plan.Settings)
		o.Args, o.Env = args, slices.Concat(env, o.Env)
		o.Again = -1
		o.Contact = r.CountLoadContacts(workloadConnects)
		tapOutput(o, readLine)
	})
	ended := false
	isRight := r.Checks.Always(workloadIsRight)
	b.watchExit(func(end guest.Ended) {
		ended = true
		countIfFaulted(r, workloadMeetsFault)
		isRight.Check(end.Code == 0, func() string { return b.diagnoseExit(end) + r.ExplainLoopback() })
	})
	return harness.Progress{
		Await: func() (uint64, bool) {
			if ended {
				countIfFaulted(r, faultInjected)
			}
			return 0, ended
		},
		Waiting: func() string {
			r.Diagnose(harness.Diagnosis{Symptom: symptom.Of(b.lastLine)})
			return "its last output: " + b.lastLine
		},
	}
}

// countIfFaulted counts a coverage point if a fault has been injected by now.
func countIfFaulted(r *cluster.Run, point string) {
	if r.World.Count(sim.KindFault) > 0 {
		r.Situation(point)()
	}
}

// bystander is the machine of a client program or workload in one run.
type bystander struct {
	run      *cluster.Run
	id       sim.NodeID
	lastLine string
	panics   symptom.PanicLog
	crash    *symptom.Panic // the latest of any of its native processes; may be nil
}

func startBystander(r *cluster.Run, spec *cluster.Bystander, configure func(id sim.NodeID, o *guest.Options)) *bystander {
	b := &bystander{run: r, lastLine: "nothing"} // frozen: it is the symptom of a silent program
	b.id = r.StartBystander(spec, func(id sim.NodeID, o *guest.Options) {
		configure(id, o)
		tapOutput(o, func(_ sim.Env, line string) {
			b.lastLine = line
			b.panics.Add(line)
		})
	})
	return b
}

func (b *bystander) watchExit(handle func(end guest.Ended)) {
	b.run.World.Watch(func(s *sim.Step) {
		if died, ok := s.Payload.(unwind.Died); ok && s.Node == b.id && died.Sidecar == "" {
			b.crash = b.panics.TakeCrash(died)
		}
		if end, ok := s.Payload.(guest.Ended); ok && s.Node == b.id {
			handle(end)
		}
	})
}

func (b *bystander) diagnoseExit(end guest.Ended) string {
	if b.crash != nil {
		b.run.Diagnose(b.crash.Diagnosis())
		return fmt.Sprintf("it exited with code %d: %s", end.Code, b.crash.Message)
	}
	return fmt.Sprintf("it exited with code %d after printing: %s", end.Code, symptom.DiagnoseExit(b.run.Run, b.id, end, &b.panics, b.lastLine))
}

// tapOutput has read see each line of a program before the cluster's rules do.
func tapOutput(o *guest.Options, read func(env sim.Env, line string)) {
	next := o.Line
	o.Line = func(env sim.Env, line string) {
		read(env, line)
		next(env, line)
	}
}
