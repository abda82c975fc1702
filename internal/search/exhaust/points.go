package exhaust

import (
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/searchhook"
	"github.com/seedbed-sim/seedbed/internal/search/searchfault"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// crashPoint is a moment at which a server can crash.
type crashPoint struct {
	node    sim.NodeID
	at      time.Duration // in the plan's time
	number  int           // as in searchfault.CrashState
	outputs int           // messages and facts that have left the node
}

// downtime is short, so that the rest of the workload meets a running server.
const downtime = 10 * time.Millisecond

// armedAt is when the fault begins to count points. It is early because a reboot precedes the faults of its instant.
func (p crashPoint) armedAt() time.Duration {
	if p.number == 0 {
		return p.at
	}
	return max(p.at-time.Nanosecond, 0)
}

func (p crashPoint) buildFault(loss searchhook.Loss) nemesis.Event {
	f := searchfault.CrashState{Target: nemesis.Target{Node: p.node}, Point: p.number, Lose: loss.String()}
	return nemesis.Event{At: p.armedAt(), Until: p.at + downtime, Fault: f}
}

// diskVersion is a disk between two of its changes, with the crash points in between.
type diskVersion struct {
	disk   searchhook.Snapshot
	points []crashPoint
}

// pointRecorder collects the crash points of a run. It changes none of the run's steps.
type pointRecorder struct {
	run         *harness.Run
	origin      clock.Time    // of the plan's time
	from, until time.Duration // there is a last point at until
	servers     []*serverPoints
	versions    []*diskVersion
}

type serverPoints struct {
	id      sim.NodeID
	outputs int
	recent  []time.Duration // the times of the points that a fault armed now would count
	version *diskVersion    // nil if the disk has changed since the last point
	stamp   any             // the disk's Version at the last point
}

func (r *pointRecorder) attach(run *harness.Run, nodes []sim.NodeID) {
	r.run, r.servers = run, make([]*serverPoints, run.Plan.Nodes+1)
	for _, id := range nodes {
		r.servers[id] = &serverPoints{id: id}
	}
	run.World.Control().OnPoint(r.visitPoint)
	run.World.At(r.origin.Add(r.until), func() {
		for _, id := range nodes {
			if run.World.Up(id) {
				r.addPoint(r.servers[id], r.until, 0)
			}
		}
	})
}

func (r *pointRecorder) visitPoint(id sim.NodeID, before searchhook.Effect) {
	if int(id) >= len(r.servers) || r.servers[id] == nil {
		return
	}
	s, now := r.servers[id], r.run.World.Now().Sub(r.origin)
	s.recent = append(s.recent, now)
	for s.recent[0] < now-time.Nanosecond {
		s.recent = s.recent[1:]
	}
	if r.from <= now && now < r.until {
		r.addPoint(s, now, len(s.recent))
	}
	if before.ChangesDisk() {
		s.version = nil
	} else {
		s.outputs++
	}
}

func (r *pointRecorder) addPoint(s *serverPoints, at time.Duration, number int) {
	if stamp := r.run.Disk(s.id).Control().Version(); s.version == nil || stamp != s.stamp {
		s.version, s.stamp = &diskVersion{disk: snapshotDisk(r.run, s.id)}, stamp
		r.versions = append(r.versions, s.version)
	}
	s.version.points = append(s.version.points, crashPoint{s.id, at, number, s.outputs})
}

func snapshotDisk(run *harness.Run, id sim.NodeID) searchhook.Snapshot {
	return run.Disk(id).Control().Snapshot(run.World.Control().Departed(id))
}
