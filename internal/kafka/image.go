package kafka

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// image is the cluster's metadata: a deterministic state machine over the commands of the metadata log.
type image struct {
	config     *Config
	rules      *Rules
	brokers    []registration // parallel to config.Brokers
	topics     []*topic
	partitions []*partition   // numbered in order of creation
	emit       func(sim.Fact) // nil except on the active controller
	emitAlways func(sim.Fact)

	outcomes map[int64]Code // of topic changes, by their ID
	// firstEpochs has, for the name of a deleted topic, the leader epoch at which a successor begins. That is above all epochs of its
	// predecessors, so an epoch identifies the incarnation.
	firstEpochs map[string]int32
}

type registration struct {
	epoch  int64
	fenced bool
}

type topic struct {
	*TopicConfig
	partitions []*partition
}

type partition struct {
	PartitionState
	name    TopicPartition
	number  int
	topic   *TopicConfig
	target  []sim.NodeID          // of a reassignment in progress
	reports map[sim.NodeID]logEnd // of an unclean recovery in this leader epoch
}

// PartitionState is the controller's record of a partition. Its slices are replaced, never modified.
type PartitionState struct {
	Leader      sim.NodeID
	LeaderEpoch int32 // rises with each change of the leader, and each removal of a replica
	Epoch       int32 // rises with every change
	Replicas    []sim.NodeID
	ISR         []sim.NodeID
	// ELR holds the replicas whose departure left the ISR below MinISR. They stay complete, because the high-water mark
	// does not advance meanwhile (KIP-966). One that restarts uncleanly moves to LastKnownELR.
	ELR, LastKnownELR []sim.NodeID
}

func (s *PartitionState) needsRecovery() bool { return len(s.ISR) == 0 && len(s.ELR) == 0 }

// newImage returns the bootstrap metadata, in which the first boot of every broker is already registered.
func newImage(c *Config, rules *Rules, emit func(sim.Fact)) *image {
	im := &image{
		config: c, rules: rules, brokers: slices.Repeat([]registration{{epoch: 1}}, len(c.Brokers)),
		emitAlways: emit, outcomes: map[int64]Code{}, firstEpochs: map[string]int32{},
	}
	for _, t := range c.Topics {
		if err := im.validateTopic(t); err != None {
			panic(fmt.Sprintf("kafka: cannot create topic %q on %d brokers: %v", t.Name, len(c.Brokers), err))
		}
		im.createTopic(im.declareTopic(t))
	}
	im.createTopic(im.declareTopic(Topic{Name: OffsetsTopic, Partitions: c.CoordinatorPartitions}))
	im.createTopic(im.declareTopic(Topic{Name: TransactionsTopic, Partitions: c.CoordinatorPartitions}))
	return im
}

func (im *image) apply(m *Command) {
	switch m.kind {
	case registerBroker:
		im.registerBroker(m)
	case fenceBroker, unfenceBroker:
		if im.broker(m.broker).epoch == m.brokerEpoch {
			im.setFenced(m.broker, m.kind == fenceBroker)
		}
	case changeTopic:
		im.applyChange(m.changeID, *m.change)
	case alterPartition:
		im.alterPartition(im.partitions[m.partition], m)
	case electLeader:
		im.moveLeader(im.partitions[m.partition], m)
	case reassignPartition:
		im.startReassignment(im.partitions[m.partition], m)
	case reportLog:
		im.recordReport(im.partitions[m.partition], m)
	}
}

func (im *image) broker(id sim.NodeID) *registration {
	return &im.brokers[slices.Index(im.config.Brokers, id)]
}

func (im *image) findTopic(name string) *topic {
	for _, t := range im.topics {
		if t.Name == name {
			return t
		}
	}
	return nil
}

func (im *image) findPartition(name TopicPartition) *partition {
	if t := im.findTopic(name.Topic); t != nil && name.Index >= 0 && int(name.Index) < len(t.partitions) {
		return t.partitions[name.Index]
	}
	return nil
}

func (im *image) validateTopic(t Topic) Code {
	if im.findTopic(t.Name) != nil {
		return TopicAlreadyExists
	}
	return t.Validate(len(im.brokers))
}

func (im *image) createTopic(config *TopicConfig) {
	t := &topic{TopicConfig: config}
	im.topics = append(im.topics, t)
	im.addPartitions(t)
}

// addPartitions brings a topic to its configured size. It places replicas round robin.
func (im *image) addPartitions(t *topic) {
	for index := int32(len(t.partitions)); int(index) < t.Partitions; index++ {
		p := &partition{name: TopicPartition{t.Name, index}, number: len(im.partitions), topic: t.TopicConfig}
		p.Replicas = make([]sim.NodeID, t.Replicas)
		for i := range p.Replicas {
			p.Replicas[i] = im.config.Brokers[(p.number+i)%len(im.brokers)]
		}
		p.ISR, p.Leader = p.Replicas, p.Replicas[0]
		p.LeaderEpoch = im.firstEpochs[t.Name]
		t.partitions, im.partitions = append(t.partitions, p), append(im.partitions, p)
		for _, id := range p.Replicas {
			if im.broker(id).fenced {
				im.removeFromISR(p, id)
			}
		}
	}
}

// registerBroker ends the broker's previous epoch, with its leaderships and ISR memberships, and begins the next.
func (im *image) registerBroker(m *Command) {
	if m.brokerEpoch <= im.broker(m.broker).epoch {
		return
	}
	im.setFenced(m.broker, true)
	for _, p := range im.partitions {
		delete(p.reports, m.broker)
		if !m.clean && slices.Contains(p.ELR, m.broker) {
			p.ELR, p.LastKnownELR = without(p.ELR, m.broker), union(p.LastKnownELR, m.broker)
			im.publish(p)
		}
	}
	im.broker(m.broker).epoch = m.brokerEpoch
	if im.emit != nil {
		im.emit(BrokerRegistered{m.broker, m.brokerEpoch})
	}
	im.setFenced(m.broker, false)
}

func (im *image) setFenced(id sim.NodeID, fenced bool) {
	im.broker(id).fenced = fenced
	for _, p := range im.partitions {
		if fenced {
			im.removeFromISR(p, id)
		} else if im.fillVacancy(p) {
			im.publish(p)
		}
	}
}

// publish completes a change of a partition.
func (im *image) publish(p *partition) {
	p.Epoch++
	if im.emit != nil {
		im.emit(PartitionChanged{p.name, p.PartitionState})
	}
}

func without[T comparable](list []T, ids ...T) []T {
	listed := func(id T) bool { return slices.Contains(ids, id) }
	if !slices.ContainsFunc(list, listed) {
		return list
	}
	return slices.DeleteFunc(slices.Clone(list), listed)
}

func union[T comparable](list []T, ids ...T) []T {
	return slices.Concat(list, without(ids, list...))
}
