package kafka

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	core "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/models/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

// replicationChecker mirrors every replica from its facts, and checks the invariants of the replication protocol.
type replicationChecker struct {
	run                 *harness.Run
	partitions          map[kafka.Partition]*partitionMirror
	started, registered []int64 // broker epochs, by node

	leaderComplete, candidatesComplete, logsMatch, epochsFence, inSequence *checkers.Property
	countELRElection, countRecovery, countReassignment                     func()
}

type partitionMirror struct {
	name        kafka.Partition
	state       core.PartitionState // on the controller
	logs        [][]*core.Batch     // by node
	epochs      []int32             // the latest leader epoch that each node has acted on
	committed   *core.Batch         // the last; by log matching, a replica that has it has all
	committedIn int32               // the leader epoch of that commit
	previous    map[batchID]batchID
	sequences   map[core.Producer]int32 // the next to be committed
}

type batchID struct{ end, epoch int64 }

func identify(b *core.Batch) batchID { return batchID{b.End(), int64(b.LeaderEpoch)} }

func watchReplication(r *harness.Run) {
	c := &replicationChecker{
		run: r, partitions: map[kafka.Partition]*partitionMirror{},
		started: make([]int64, r.Plan.Nodes+1), registered: slices.Repeat([]int64{1}, r.Plan.Nodes+1),

		leaderComplete:     r.Checks.Always("a leader has every committed record"),
		candidatesComplete: r.Checks.Always("every electable replica has every committed record"),
		logsMatch:          r.Checks.Always("logs that share a batch match up to it"),
		epochsFence:        r.Checks.Always("only fetches of the leader's epoch commit a record"),
		inSequence:         r.Checks.Always("a producer's batches are committed in sequence"),

		countELRElection:  r.Situation("an eligible leader replica is elected"),
		countRecovery:     r.Situation("an unclean recovery elects the most recent log"),
		countReassignment: r.Situation("a reassignment removes a replica"),
	}
	declareSituation[core.RetryDeduplicated](r, "a leader deduplicates a retry")
	w := r.World
	sim.On(w, func(s *sim.Step, f core.BrokerStarted) { c.started[s.Node] = f.Epoch })
	sim.On(w, func(_ *sim.Step, f core.BrokerRegistered) {
		c.registered[f.Broker] = max(c.registered[f.Broker], f.Epoch)
	})
	sim.On(w, func(s *sim.Step, f core.FollowsPartition) { c.mirror(f.Partition).epochs[s.Node] = f.Epoch })
	sim.On(w, func(s *sim.Step, f core.LogRecovered) { c.replaceLog(f.Partition, s.Node, slices.Clone(f.Batches)) })
	sim.On(w, func(s *sim.Step, f core.LogTruncated) {
		log := c.mirror(f.Partition).logs[s.Node]
		c.replaceLog(f.Partition, s.Node, log[:core.Search(log, f.End)])
	})
	sim.On(w, c.checkAppend)
	sim.On(w, c.checkLeader)
	sim.On(w, c.checkCommit)
	sim.On(w, c.checkChange)
}

func (c *replicationChecker) mirror(name kafka.Partition) *partitionMirror {
	p := c.partitions[name]
	if p == nil {
		p = &partitionMirror{
			name: name, logs: make([][]*core.Batch, len(c.started)), epochs: make([]int32, len(c.started)),
			previous: map[batchID]batchID{}, sequences: map[core.Producer]int32{},
		}
		c.partitions[name] = p
	}
	return p
}

func (c *replicationChecker) replaceLog(name kafka.Partition, id sim.NodeID, log []*core.Batch) {
	p := c.mirror(name)
	p.logs[id] = log
	c.checkCandidates(p)
}

// checkAppend proves log matching by induction: a batch has the same predecessor in every log.
func (c *replicationChecker) checkAppend(s *sim.Step, f core.LogAppended) {
	p := c.mirror(f.Partition)
	for _, b := range f.Batches {
		var last batchID
		if log := p.logs[s.Node]; len(log) > 0 {
			last = identify(log[len(log)-1])
		}
		if want, known := p.previous[identify(b)]; known {
			c.logsMatch.Check(last == want, func() string {
				return fmt.Sprintf("%v appends %s after a batch of epoch %d, but elsewhere it follows one of epoch %d",
					s.Node, nameRecord(p.name, b.Offset), last.epoch, want.epoch)
			})
		} else {
			p.previous[identify(b)] = last
		}
		p.logs[s.Node] = append(p.logs[s.Node], b)
	}
}

func (p *partitionMirror) isComplete(id sim.NodeID) bool {
	log := p.logs[id]
	i := core.Search(log, p.committed.Offset)
	return i < len(log) && log[i].Same(p.committed)
}

func (p *partitionMirror) describeCommit() string {
	return fmt.Sprintf("%s, which was committed in epoch %d", nameRecord(p.name, p.committed.End()-1), p.committedIn)
}

func (c *replicationChecker) checkLeader(s *sim.Step, f core.LeadsPartition) {
	p := c.mirror(f.Partition)
	p.epochs[s.Node] = f.Epoch
	c.run.Contents.Add("elections", 1)
	if p.committed != nil && f.Epoch >= p.committedIn { // otherwise it was deposed before it heard of its election
		c.leaderComplete.Check(p.isComplete(s.Node), func() string {
			return fmt.Sprintf("%v leads in epoch %d without %s", s.Node, f.Epoch, p.describeCommit())
		})
	}
}

func (c *replicationChecker) checkCommit(s *sim.Step, f core.HighWatermarkAdvanced) {
	p := c.mirror(f.Partition)
	if p.state.Epoch == 0 { // the bootstrap metadata is in no fact
		p.state.ISR, p.state.Leader = f.ISR, s.Node
	}
	for _, b := range f.Batches {
		if p.committed == nil || b.End() > p.committed.End() {
			p.committed, p.committedIn = b, f.Epoch
			c.run.Contents.Add("committed batches", 1)
			c.checkSequence(p, b)
		}
	}
	c.checkCandidates(p)
	for _, id := range f.ISR {
		c.epochsFence.Check(p.epochs[id] >= f.Epoch, func() string {
			return fmt.Sprintf("%v counts %v, which is still in epoch %d, for %s",
				s.Node, id, p.epochs[id], p.describeCommit())
		})
	}
}

func (c *replicationChecker) checkSequence(p *partitionMirror, b *core.Batch) {
	if b.Producer.ID <= 0 || b.Marker != core.NoMarker || core.IsInternal(p.name.Topic) {
		return
	}
	want := p.sequences[b.Producer]
	c.inSequence.Check(b.Sequence == want, func() string {
		return fmt.Sprintf("%s has sequence number %d of %v, but %d is next",
			nameRecord(p.name, b.Offset), b.Sequence, b.Producer, want)
	})
	p.sequences[b.Producer] = want + b.Count
}

func (c *replicationChecker) checkChange(_ *sim.Step, f core.PartitionChanged) {
	p := c.mirror(f.Partition)
	switch {
	case f.State.Epoch <= p.state.Epoch:
		return
	case slices.Contains(p.state.ELR, f.State.Leader):
		c.countELRElection()
	case slices.Contains(p.state.LastKnownELR, f.State.Leader):
		c.countRecovery()
	case len(f.State.Replicas) < len(p.state.Replicas):
		c.countReassignment()
	}
	p.state = f.State
	c.checkCandidates(p)
}

// checkCandidates skips a broker whose restart the controller does not know of yet: it cannot lead until it registers.
func (c *replicationChecker) checkCandidates(p *partitionMirror) {
	for _, candidates := range [...][]sim.NodeID{p.state.ISR, p.state.ELR} {
		for _, id := range candidates {
			if p.committed != nil && c.started[id] == c.registered[id] {
				c.candidatesComplete.Check(p.isComplete(id), func() string {
					return fmt.Sprintf("%v lacks %s, but the controller has %v", id, p.describeCommit(), p.state)
				})
			}
		}
	}
}

// watchHighWatermarks compares each report with the earlier ones of the same or an older epoch. A deposed leader may
// report less than its successor, but a consumer that has seen the newer epoch never asks it.
func watchHighWatermarks(r *harness.Run) {
	monotonic := r.Checks.Always("consumers never see the high-water mark fall")
	var reports []core.HighWatermarkReported
	sim.On(r.World, func(s *sim.Step, f core.HighWatermarkReported) {
		for _, old := range reports {
			if old.Partition == f.Partition && old.Epoch <= f.Epoch {
				monotonic.Check(f.Offset >= old.Offset, func() string {
					return fmt.Sprintf("%v reports %d for partition %v in epoch %d, after %d in epoch %d",
						s.Node, f.Offset, f.Partition, f.Epoch, old.Offset, old.Epoch)
				})
			}
		}
		reports = append(slices.DeleteFunc(reports, func(old core.HighWatermarkReported) bool {
			return old.Partition == f.Partition && old.Epoch == f.Epoch
		}), f)
	})
}
