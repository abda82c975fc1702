package kafka

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/models/raft"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// controller is a broker's part in the controller quorum, whose leader is the active controller.
type controller struct {
	quorum    *raft.Raft
	term      uint64        // in which this broker was last active
	proposed  []string      // in that term, and not yet applied
	heldUntil time.Duration // sim.Buggify delays this broker's commands
}

// Command asks the controller to change the metadata. Every broker validates it when it applies the metadata log, so a
// late or duplicate command is harmless, and the sender learns the outcome from its own image.
type Command struct {
	kind        commandKind
	broker      sim.NodeID
	brokerEpoch int64
	clean       bool // registerBroker: the previous boot lost nothing

	partition int
	epoch     int32        // the partition epoch of alterPartition; otherwise the leader epoch
	brokers   []sim.NodeID // the new ISR, or the target of a reassignment
	epochs    []int64      // alterPartition: the broker epochs with which the members fetched
	log       logEnd       // reportLog

	change   *TopicChange
	changeID int64 // distinguishes a retry of changeTopic from a competing one
}

type commandKind uint8

const (
	registerBroker commandKind = iota
	fenceBroker
	unfenceBroker
	changeTopic
	alterPartition
	electLeader
	reassignPartition
	reportLog
)

func (m *Command) code(c *codec) {
	codeInt(c, &m.kind)
	codeInt(c, &m.broker)
	codeInt(c, &m.brokerEpoch)
	codeBool(c, &m.clean)
	codeInt(c, &m.partition)
	codeInt(c, &m.epoch)
	codeList(c, &m.brokers, codeInt)
	codeList(c, &m.epochs, codeInt)
	codeInt(c, &m.log.epoch)
	codeInt(c, &m.log.offset)
	if m.kind == changeTopic {
		if c.decoding {
			m.change = new(TopicChange)
		}
		m.change.code(c)
		codeInt(c, &m.changeID)
	}
}

func newController(b *Broker) controller {
	return controller{quorum: raft.New(raft.Config{
		Peers: b.config.Brokers, ElectionTimeout: 3 * b.config.Tick, PreVote: true, CheckQuorum: true, Log: "metadata",
	}, b.applyCommand)}
}

func (b *Broker) applyCommand(_ sim.Env, e replicated.Entry) {
	var m Command
	b.scratch.decodeString(e.Cmd, m.code)
	b.image.emit = nil
	if b.controller.quorum.Leads() {
		b.image.emit = b.emit
		b.controller.proposed = slices.DeleteFunc(b.controller.proposed, func(p string) bool { return p == e.Cmd })
	}
	b.image.apply(&m)
	if !b.imageChanged && sim.Buggify(b.env, "kafka: a broker acts late on new metadata") {
		b.metadataHeldUntil = b.drawDelay()
	}
	b.imageChanged = true
}

// submit sends a command to the active controller, once.
func (b *Broker) submit(m *Command) {
	switch active := b.controller.quorum.Leader(); {
	case active == sim.Nobody || b.env.Elapsed() < b.controller.heldUntil:
	case active == b.id:
		b.propose(m)
	default:
		b.send(active, m)
	}
}

func (b *Broker) propose(m *Command) {
	if !b.activateController() {
		return
	}
	c, encoded := &b.controller, b.scratch.encodeString(m.code)
	if !slices.Contains(c.proposed, encoded) {
		c.proposed = append(c.proposed, encoded)
		_, _, _ = c.quorum.Propose(b.env, encoded) // a leader fails only by halting, which finish notices
	}
}

// activateController reports whether this broker is the active controller. A new one renews every live session.
func (b *Broker) activateController() bool {
	c := &b.controller
	if b.halted || !c.quorum.Leads() {
		return false
	}
	if c.term != c.quorum.Term() {
		c.term, c.proposed = c.quorum.Term(), nil
		for i := range b.peers {
			if !b.image.brokers[i].fenced {
				b.peers[i].sessionEnd = b.env.Elapsed() + b.config.SessionTimeout
			}
		}
	}
	return true
}

// receiveQuorumMessage also counts the message as its sender's heartbeat.
func (b *Broker) receiveQuorumMessage(from sim.NodeID, msg sim.Message) {
	if _, ok := msg.(*raft.AppendResponse); ok {
		b.peer(from).sessionEnd = b.env.Elapsed() + b.config.SessionTimeout
	}
	b.controller.quorum.Receive(b.env, from, msg)
}

func (b *Broker) checkBrokerSessions(now time.Duration) {
	if !b.activateController() || !b.controller.quorum.CaughtUp() {
		return
	}
	for i := range b.peers {
		p, registered := &b.peers[i], b.image.brokers[i]
		switch alive := p.id == b.id || now < p.sessionEnd; {
		case alive && registered.fenced:
			b.propose(&Command{kind: unfenceBroker, broker: p.id, brokerEpoch: registered.epoch})
		case !alive && !registered.fenced:
			b.propose(&Command{kind: fenceBroker, broker: p.id, brokerEpoch: registered.epoch})
		}
	}
}

func (b *Broker) register() {
	if b.controller.quorum.Leader() != sim.Nobody && b.image.broker(b.id).epoch < b.epoch {
		b.submit(&Command{kind: registerBroker, broker: b.id, brokerEpoch: b.epoch, clean: b.config.Flush})
	}
}

// reportLog takes part in an unclean recovery, in which the controller elects the replica with the most recent log.
func (b *Broker) reportLog(r *replica) {
	if !r.hosted || !r.state.needsRecovery() || !slices.Contains(r.state.LastKnownELR, b.id) {
		return
	}
	if _, reported := b.image.partitions[r.number].reports[b.id]; !reported {
		b.submit(&Command{
			kind: reportLog, broker: b.id, brokerEpoch: b.epoch, partition: r.number, epoch: r.state.LeaderEpoch, log: r.last(),
		})
	}
}
