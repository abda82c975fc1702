package world

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// Workload is a program that asks the cluster as its users do, over whatever protocol, from a machine that no fault strikes. It says
// itself whether the answers were right: it ends with 0 if they were, and must end once all faults are over.
type Workload struct {
	Program string            `yaml:"program"` // as World.Program
	Args    Words             `yaml:"args"`
	Env     map[string]string `yaml:"env"`
	// History, if set, is the model by which the Jepsen history that the program prints is checked, as for seedbed check.
	History     string `yaml:"history"`
	Consistency string `yaml:"consistency"` // of such a history
}

// The properties of a workload.
const (
	workloadIsRight = "the workload gets right answers"
	workloadEnds    = "the workload ends"
	historyIsValid  = "the printed history is valid"
)

// openedProgram is a program that is ready to run, with the assertions that it is known to make.
type openedProgram struct {
	*guest.Program
	assertions []build.Assertion
	tripwires  []build.Assertion
	field      string // of the spec that names it first
	sdks       int    // see assertions.CountSDKs
	checksum   uint32 // of its file
}

// openWorkload returns nil if there is none.
func (w *World) openWorkload(ctx context.Context, inputs digest, progress io.Writer) (*openedProgram, error) {
	if w.Workload.Program == "" {
		return nil, nil
	}
	return w.openProgram(ctx, "workload.program", w.Workload.Program, inputs, progress)
}

func (w *World) workloadOptions(program *guest.Program) guest.Options {
	o := guest.Options{Name: "workload", Hosts: w.hosts(), Aliases: w.resolve().aliases(), Memory: int64(w.Memory), Again: -1, Args: w.workloadArgs()}
	o.Limits = w.Limits.inBytes()
	env := w.withServiceEnv(w.Workload.Env)
	for _, name := range slices.Sorted(maps.Keys(env)) {
		o.Env = append(o.Env, name+"="+env[name])
	}
	emitAssertions(program, &o)
	return o
}

func (w *World) workloadArgs() []string {
	return append([]string{programName(w.Workload.Program)}, w.Workload.Args...)
}

// addWorkload returns the wait for its end.
func (w *World) addWorkload(r *harness.Run, program *guest.Program, o guest.Options, loopback *loopbackLog) harness.Progress {
	said, ended := "nothing", false
	var panics panicLog
	countContact := r.Situation(workloadConnects)
	o.Contact = func(peer sim.NodeID) {
		countContact()
		countServiceContact(r, peer)
	}
	o.Line = func(env sim.Env, line string) {
		if w.Workload.History != "" {
			stateOf(r).printed.addLine(env, line)
		}
		said = line
		panics.add(line)
		w.handleOutputLine(r, env, line)
	}
	o.Preemption = preemptWorkload(r)
	id := r.AddBystander(program.Nodes(o))
	content := r.Checks.Always(workloadIsRight)
	r.World.Watch(func(s *sim.Step) {
		end, ends := s.Payload.(guest.Ended)
		if !ends || s.Node != id {
			return
		}
		ended = true
		countIfFaulted(r, workloadMeetsFault)
		content.Check(end.Code == 0, func() string {
			return fmt.Sprintf("it exited with code %d after printing: %s%s", end.Code, diagnoseExit(r, end, &panics, said), loopback.explain())
		})
	})
	return harness.Progress{
		Await: func() (uint64, bool) {
			if ended {
				countIfFaulted(r, faultInjected)
			}
			return 0, ended
		},
		Waiting: func() string {
			r.Diagnose(harness.Diagnosis{Symptom: symptomOf(said)})
			return "its last output: " + said
		},
	}
}

// countIfFaulted counts a coverage point if a fault has been injected by now.
func countIfFaulted(r *harness.Run, point string) {
	if r.World.Count(sim.KindFault) > 0 {
		r.Situation(point)()
	}
}

// diagnoseExit diagnoses the failure of a program that is no server, and returns the line that tells why it ended.
func diagnoseExit(r *harness.Run, end guest.Ended, panics *panicLog, lastLine string) string {
	if p := panics.takePanic(end); p != nil {
		r.Diagnose(p.diagnosis())
		return p.message
	}
	why := cmp.Or(end.Why, lastLine)
	r.Diagnose(harness.Diagnosis{Symptom: symptomOf(why), Endless: end.IsEndless()})
	return why
}
