package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	killProcessKind = "kill_process"
	processKilled   = "a process other than the first is killed"

	// drawnRanks exceeds the processes of a small PostgreSQL server, and is divisible by most smaller counts.
	drawnRanks = 24
)

// KillProcess sends SIGKILL to one native process of a node, as the out-of-memory killer does. If that is the program's first, it is a
// Kill. Any other is for the program to replace, so healing does nothing.
type KillProcess struct {
	nemesis.Target
	// Process counts the live processes from 1 for the oldest, and wraps around: pids would change whenever a plan is shrunk.
	// 0 is the process that causes the event at which the fault is aimed, or else the youngest.
	Process int
}

func init() {
	nemesis.Register(nemesis.Kind[KillProcess]{
		Name:  killProcessKind,
		Usual: nemesis.FaultKind{Window: nemesis.Range[time.Duration]{Min: 100 * time.Millisecond, Max: 3 * time.Second}},
		Fields: func(f *KillProcess, c *nemesis.Codec) {
			c.Target(&f.Target)
			c.Ordinal("process", &f.Process, 1_000_000)
		},
		Draw: func(f *KillProcess, d *nemesis.Drawing, _ nemesis.FaultKind) {
			f.Target = d.Target()
			if d.Below(2) == 0 {
				f.Process = 1 + d.Below(drawnRanks)
			}
		},
		Strike: KillProcess.inject,
		Aim:    func(t nemesis.Target, _ *nemesis.Drawing) KillProcess { return KillProcess{Target: t} },
		Late:   true,
	})
}

func (f KillProcess) String() string {
	if f.Process > 0 {
		return fmt.Sprintf("KillProcess{%s process %d}", f.Target, f.Process)
	}
	return fmt.Sprintf("KillProcess{%s}", f.Target)
}

// processKiller is implemented by the nodes of package guest.
type processKiller interface {
	ChooseProcess(rank int) (pid int, isFirst bool)
	KillProcess(pid int) (wake func(env sim.Env))
}

func (f KillProcess) inject(on *nemesis.Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	pid, isFirst := 0, false
	n, ok := on.World.Node(id).(processKiller)
	if ok {
		pid, isFirst = n.ChooseProcess(f.Process)
	}
	switch {
	case pid == 0:
		on.Moot(f, id, "runs no native process")
		return nil
	case isFirst:
		s := beginSignalling(on, f, id)
		s.killAtOnce()
		return s.heal
	}
	on.Struck(f)
	runOnNode(on.World, id, n.KillProcess(pid))
	return on.Healing(f, func() {})
}

// runsNatively reports whether a node of the group may have a native process.
func (c *Cluster) runsNatively(g *Group) bool {
	return slices.ContainsFunc(c.Nodes, func(n *Node) bool {
		return n.Group == g && slices.ContainsFunc(n.Versions, func(v *Command) bool {
			return v.IsNative() || slices.ContainsFunc(v.Sidecars, func(s Sidecar) bool { return !s.IsProbe })
		})
	})
}

// addProcessKills adds the default, which plans of clusters without native nodes must not have.
func (c *Cluster) addProcessKills(s *nemesis.Space) {
	hasNativeServers := slices.ContainsFunc(c.Groups, func(g *Group) bool { return !g.RunsLoad && c.runsNatively(g) })
	if c.Kills && hasNativeServers && !slices.Contains(c.Faults.Without, killProcessKind) {
		s.Faults = append(s.Faults, nemesis.FaultKind{Kind: killProcessKind, Count: nemesis.Range[int]{Min: 1, Max: 3}, Share: sim.Million / 3})
	}
}

func (c *Cluster) asksForProcessKills() bool {
	return slices.Contains(c.Faults.With, killProcessKind) || slices.ContainsFunc(c.Groups, func(g *Group) bool {
		return slices.Contains(g.Faults.With, killProcessKind) || slices.Contains(g.Faults.Only, killProcessKind)
	})
}

// stateProcessKillEvidence demands nothing of the default, since many servers are one process.
func (c *Cluster) stateProcessKillEvidence() []harness.Evidence {
	if !c.asksForProcessKills() {
		return nil
	}
	return []harness.Evidence{{
		Point: processKilled, Expect: harness.Optionally, Summary: killProcessKind + " found no second process",
		Detail: killProcessKind + " never killed a child process or a native sidecar, so it tested nothing that kill does not",
	}}
}

func countProcessKill(ro *roster) {
	if ro.cluster.asksForProcessKills() {
		ro.run.Situation(processKilled)()
	}
	ro.run.Contents.Add("processes killed", 1)
}
