package cluster

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// Sidecar is a native program that runs beside a Command, in the same root.
type Sidecar struct {
	*Command
	Name    string
	IsProbe bool // it is the readiness command
}

// SidecarStarted is the fact that a sidecar was started.
type SidecarStarted struct{ Name string }

// SidecarEnded is the fact that a sidecar has exited.
type SidecarEnded struct {
	Name string
	End  guest.Ended
}

// withSidecars returns the commands, each followed by its sidecars.
func withSidecars(commands ...*Command) (all []*Command) {
	for _, cmd := range commands {
		all = append(all, cmd)
		for _, s := range cmd.Sidecars {
			all = append(all, s.Command)
		}
	}
	return all
}

type sidecarKey struct {
	machine sim.NodeID
	name    string
}

// sidecarLife returns the record of a sidecar in this run, over all its versions.
func (ro *roster) sidecarLife(id sim.NodeID, name string) *life {
	key := sidecarKey{id, name}
	if ro.sidecars == nil {
		ro.sidecars = map[sidecarKey]*life{}
	}
	if ro.sidecars[key] == nil {
		ro.sidecars[key] = &life{sidecar: name}
	}
	return ro.sidecars[key]
}

// findLife returns the first record that meets a condition, of a node's program and the sidecars of its current version, or nil.
func (ro *roster) findLife(id sim.NodeID, is func(l *life) bool) *life {
	n := ro.node(id)
	if is(&n.life) {
		return &n.life
	}
	for _, s := range n.Versions[n.started].Sidecars {
		if l := ro.sidecarLife(id, s.Name); !s.IsProbe && is(l) {
			return l
		}
	}
	return nil
}

// describeSidecars returns the guest.Options.Sidecars of a machine that runs cmd, with the placeholders of a launch.
func (r *Run) describeSidecars(id sim.NodeID, cmd *Command, l launch, machine *guest.Options) []guest.Sidecar {
	return collect.Map(cmd.Sidecars, func(s Sidecar) guest.Sidecar {
		o := guest.Options{Memory: machine.Memory, AssertOpened: countHeardSDKs(r.Run, s.Command)}
		o.Args, o.Env = r.cluster.ExpandCommand(s.Command, r.cluster.scopeOf(l).Expand)
		s.configure(&o)
		if s.IsProbe {
			return r.describeProbe(r.node(id), s, o)
		}
		record := r.sidecarLife(id, s.Name)
		record.command = r.cluster.FormatCommandLine(o.Args)
		o.Line = func(env sim.Env, line string) {
			record.recordLine(r.Run, line)
			if int(id) <= len(r.nodes) {
				r.matchReadiness(r.node(id), line)
			}
			r.HandleOutputLine(env, line)
		}
		return guest.Sidecar{
			Name: s.Name, Program: s.program.Code, Options: o,
			Started: func(env sim.Env) { env.Emit(SidecarStarted{s.Name}) },
			Ended:   func(env sim.Env, end guest.Ended) { env.Emit(SidecarEnded{s.Name, end}) },
		}
	})
}

// isSidecarHealthy also accepts one that does a job and exits with 0, again and again.
func (ro *roster) isSidecarHealthy(l *life) bool {
	return l.runs && ro.run.World.Now().Sub(l.since) >= steady || l.ends > 0 && l.last.Code == 0
}

func sidecarRuns(name string) string { return fmt.Sprintf("the sidecar %s runs", name) }

// watchSidecarStart counts the evidence for a sidecar that has just started, once it has proved healthy.
func (ro *roster) watchSidecarStart(id sim.NodeID, name string) {
	world := ro.run.World
	world.At(world.Now().Add(steady), func() {
		if world.Up(id) && ro.isSidecarHealthy(ro.sidecarLife(id, name)) {
			ro.run.Situation(sidecarRuns(name))()
		}
	})
}

// stateSidecarEvidence covers the sidecars that "all programs run" does not wait for: those of loads, spares and later versions.
func (c *Cluster) stateSidecarEvidence() (list []harness.Evidence) {
	state := func(cmd *Command, expect harness.Frequency) {
		for _, s := range cmd.Sidecars {
			if s.IsProbe || slices.ContainsFunc(list, func(e harness.Evidence) bool { return e.Point == sidecarRuns(s.Name) }) {
				continue
			}
			list = append(list, harness.Evidence{
				Point: sidecarRuns(s.Name), Expect: expect, Summary: "the sidecar " + s.Name + " never ran",
				Detail: fmt.Sprintf("%s: it never stayed up for %v or exited with 0; seedbed logs shows its output", c.DescribeField(s.Fields.Program), steady),
			})
		}
	}
	for _, b := range c.Bystanders {
		state(b.Command, harness.InMostRuns)
	}
	for _, cmd := range listVersions(c.Nodes) {
		state(cmd, harness.InSomeRuns)
	}
	return list
}
