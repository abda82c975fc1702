package olep

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/olep"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// What scenarios of event logs have in common.

// spreadPartitions spreads partitions, and the groups, over so many brokers, which are the first nodes.
func spreadPartitions(partitions, brokers int) olep.Cluster {
	hosts := make([][]sim.NodeID, brokers) // clients look them up for every request
	for i := range hosts {
		hosts[i] = []sim.NodeID{sim.NodeID(1 + i)}
	}
	return olep.Cluster{Partitions: partitions, Hosts: func(part int) []sim.NodeID { return hosts[(part+partitions)%brokers] }}
}

// singleCopyClient is how clients ask a log with one copy of each partition.
func singleCopyClient(r *harness.Run, c olep.Cluster) olep.ClientConfig {
	return clientConfig(singleCopyLimits(r.Plan), c, r.Plan)
}

// hastyClient is asking, but in some runs all give up soon.
func hastyClient(r *harness.Run, c olep.Cluster, d *sim.Stream) olep.ClientConfig {
	asks := singleCopyClient(r, c)
	if d.Below(2) == 0 {
		asks.Deadline = asks.Retry
	}
	return asks
}

// watchHalts checks why brokers, subscribers and databases halt. The other checks skip a node that has halted.
func watchHalts(r *harness.Run) {
	monitor.WatchHalts(r, func(f sim.Fact) bool {
		return monitor.Is[olep.Stopped](f) || monitor.Is[olep.Halted](f) || monitor.Is[replicated.Stopped](f)
	})
}

// acknowledgedInLog is the property that compares the log with the answers to its clients' appends.
func acknowledgedInLog(r *harness.Run) *checkers.Property {
	return r.Checks.Always("an acknowledged record is in the log, at the LSN that its client was told")
}

// checkAcknowledged checks an append that has returned an LSN. log has all entries that its partition ever had.
func checkAcknowledged(r *harness.Run, log []olep.Entry, first olep.LSN, records ...olep.Record) {
	for i := range records {
		lsn := first + olep.LSN(i)
		acknowledgedInLog(r).Check(1 <= lsn && lsn <= olep.LSN(len(log)) && log[lsn-1].Record == records[i], func() string {
			return fmt.Sprintf("%s is acknowledged as record %d, but the log of %d records has a different record there",
				recordText(&records[i]), lsn, len(log))
		})
	}
}

// clientKey is a key of a client's own: a letter, while there are any.
func clientKey(number int) string {
	if letter := 'a' + rune(number); letter <= 'z' {
		return string(letter)
	}
	return fmt.Sprintf("client%d", number)
}

// viewOf is the view of a node.
func viewOf(r *harness.Run, id sim.NodeID) *olep.View { return r.World.Node(id).(*olep.View) }

// compareViews checks that views of one log are equal once quiet. Empty views prove nothing, so they are no case.
func compareViews(r *harness.Run, views []sim.NodeID) {
	same := checkers.NewConvergence[string](r.Checks)
	for _, id := range views {
		if contents := viewOf(r, id).Contents(); contents != "" {
			same.State(id, contents)
		}
	}
	same.Quiet(views...)
}

// viewClients adds the plan's clients, and demands that once faults are over their operations succeed, and what is called
// name: that all views come to the ends of their logs. last is the last record that a view has to take in.
func viewClients(
	r *harness.Run, body func(p *sim.Proc, number int, ops []nemesis.Op), name string, views []sim.NodeID, last func(view sim.NodeID) olep.LSN,
) {
	watchPositions(r, views...)
	watchHalts(r)
	idle := r.SpawnClients(body)
	budget := singleCopyLimits(r.Plan).Budget
	tail := kit.AwaitTail(r, idle, budget)
	r.Liveness(name, harness.Progress{
		Budget: budget,
		Await: func() (progress uint64, done bool) {
			done = true
			for _, id := range views {
				next := viewOf(r, id).Next()
				progress += uint64(next)
				done = done && next == last(id)+1
			}
			return progress, done
		},
		Waiting: func() string {
			return collect.Join(views, "; ", func(id sim.NodeID) string {
				return fmt.Sprintf("%s waits for %d, but the log ends at %d", id, viewOf(r, id).Next(), last(id))
			})
		},
	}.After(tail))
}
