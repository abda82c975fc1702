package kafka

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// ChangeTopicsRequest is answered with an ErrorsResponse once this broker has applied the controller's decisions. After
// RequestTimedOut, a change may still take effect.
type ChangeTopicsRequest struct {
	Changes      []TopicChange
	ValidateOnly bool
	Timeout      time.Duration
}

// TopicChange is an administrator's change to the topic Topic.Name.
type TopicChange struct {
	Action TopicAction
	Topic  Topic
	Edits  []Edit
}

// TopicAction is the type of a TopicChange.
type TopicAction uint8

// The actions.
const (
	CreateTopic    TopicAction = iota // configured by Edits, or else by Topic
	DeleteTopic                       // with its records and committed offsets
	GrowTopic                         // to Topic.Partitions
	EditConfigs                       // keeps the other overrides
	ReplaceConfigs                    // resets them
)

func (a TopicAction) String() string {
	return [...]string{"create", "delete", "add partitions to", "configure", "reconfigure"}[a]
}

// pendingChange is a command that this broker resends until its image has the outcome.
type pendingChange struct {
	command  *Command
	deadline time.Duration
	done     func(Code)
}

func (q *ChangeTopicsRequest) serve(b *Broker, reply func(Response)) {
	response := &ErrorsResponse{make([]Code, len(q.Changes))}
	arrive := gather(len(q.Changes), func() { reply(response) })
	for i, change := range q.Changes {
		done := func(err Code) {
			response.Errs[i] = err
			arrive()
		}
		if q.ValidateOnly {
			_, err := b.image.planChange(change)
			done(err)
		} else { // even if this broker's image, which may be stale, would refuse it
			b.requestChange(change, q.Timeout, done)
		}
	}
}

func (b *Broker) requestChange(change TopicChange, timeout time.Duration, done func(Code)) {
	if timeout <= 0 {
		timeout = writeTimeout
	}
	m := &Command{kind: changeTopic, change: &change, changeID: b.uniqueID()}
	b.changes = append(b.changes, &pendingChange{m, b.env.Elapsed() + timeout, done})
	b.submit(m)
}

func (b *Broker) completeChanges() {
	b.changes = slices.DeleteFunc(b.changes, func(c *pendingChange) bool {
		err, decided := b.image.outcomes[c.command.changeID]
		if decided {
			c.done(err)
		}
		return decided
	})
}

func (b *Broker) retryChanges(now time.Duration) {
	b.changes = slices.DeleteFunc(b.changes, func(c *pendingChange) bool {
		if now >= c.deadline {
			c.done(RequestTimedOut)
			return true
		}
		b.submit(c.command)
		return false
	})
}

// planChange validates a change, and returns the topic's configuration after it.
func (im *image) planChange(change TopicChange) (*TopicConfig, Code) {
	t := im.findTopic(change.Topic.Name)
	switch {
	case change.Action == CreateTopic:
		if err := im.validateTopic(change.Topic); err != None {
			return nil, err
		}
		if len(change.Edits) == 0 {
			return im.declareTopic(change.Topic), None
		}
		return im.editTopic(change.Topic, nil, change.Edits)
	case t == nil:
		return nil, UnknownTopicOrPartition
	case IsInternal(t.Name):
		return nil, InvalidTopic
	case change.Action == DeleteTopic:
		return nil, None
	case change.Action == EditConfigs:
		return im.editTopic(t.Topic, t.Overrides, change.Edits)
	case change.Action == ReplaceConfigs:
		return im.editTopic(t.Topic, nil, change.Edits)
	case change.Topic.Partitions <= t.Partitions || change.Topic.Partitions > MaxPartitions:
		return nil, InvalidPartitions
	}
	grown := *t.TopicConfig
	grown.Partitions = change.Topic.Partitions
	return &grown, None
}

func (im *image) editTopic(t Topic, overrides []Setting, edits []Edit) (*TopicConfig, Code) {
	overrides, err := applyEdits(overrides, edits)
	if err != None {
		return nil, err
	}
	return im.configureTopic(t, overrides)
}

// applyChange decides each change once: a late duplicate must not revive a deleted topic, or delete its successor.
func (im *image) applyChange(id int64, change TopicChange) {
	if _, decided := im.outcomes[id]; decided {
		return
	}
	config, err := im.planChange(change)
	im.outcomes[id] = err
	switch t := im.findTopic(change.Topic.Name); {
	case err != None:
	case change.Action == CreateTopic:
		im.createTopic(config)
	case change.Action == DeleteTopic:
		im.deleteTopic(t)
	default:
		im.reconfigureTopic(t, config)
	}
}

func (im *image) reconfigureTopic(t *topic, config *TopicConfig) {
	t.TopicConfig = config
	for _, p := range t.partitions {
		p.topic = config
		im.setISR(p, p.ISR) // a lower minimum lets the leader commit without the ELR
		im.fillVacancy(p)   // unclean elections may now be allowed
		im.publish(p)
	}
	im.addPartitions(t)
}

// deleteTopic leaves the partitions without replicas, so that brokers drop their logs. Their numbers are not reused.
func (im *image) deleteTopic(t *topic) {
	im.topics = without(im.topics, t)
	for _, p := range t.partitions {
		p.setLeader(sim.Nobody)
		p.Replicas, p.ISR, p.ELR, p.LastKnownELR = nil, nil, nil, nil
		im.firstEpochs[t.Name] = max(im.firstEpochs[t.Name], p.LeaderEpoch)
		im.publish(p)
	}
	im.emitAlways(TopicDeleted{t.Name, t.Partitions, im.firstEpochs[t.Name]})
}

// isDeleted tells a partition that is gone from one that this image does not know yet.
func (im *image) isDeleted(p TopicPartition) bool {
	return im.firstEpochs[p.Topic] > 0 && im.findPartition(p) == nil
}

// FindTopic returns the broker's view of a topic's configuration, or nil.
func (b *Broker) FindTopic(name string) *TopicConfig {
	if t := b.image.findTopic(name); t != nil {
		return t.TopicConfig
	}
	return nil
}

// Incarnation distinguishes a topic from deleted ones of its name. It is 0 for the first.
func (b *Broker) Incarnation(topic string) int32 { return b.image.firstEpochs[topic] }

// FindBatch returns the batch at an offset of this broker's replica, or nil.
func (b *Broker) FindBatch(name TopicPartition, offset int64) *Batch {
	p := b.image.findPartition(name)
	if p == nil || offset >= b.replica(p.number).end() {
		return nil
	}
	batches := b.replica(p.number).batches
	return batches[Search(batches, offset)]
}

// GroupDescription is a group as administrators see it. Only a stable one has a protocol, metadata and assignments.
type GroupDescription struct {
	Name, State, ProtocolType, Protocol string
	Members                             []MemberDescription
}

// MemberDescription is part of a GroupDescription.
type MemberDescription struct {
	JoinedMember
	Assignment []byte
}

// deadGroup is the state of a group that has never had a member, and has no offsets.
const deadGroup = "Dead"

// DescribeGroup must be called on the group's coordinator.
func (b *Broker) DescribeGroup(name string) (GroupDescription, Code) {
	g, err := b.findGroup(name)
	if err != None {
		return GroupDescription{Name: name}, err
	}
	return g.describe(), None
}

// ListGroups returns the groups that the broker coordinates.
func (b *Broker) ListGroups() (list []GroupDescription, err Code) {
	for _, r := range b.replicas {
		if r.leader == nil || r.leader.groups == nil {
			continue
		}
		if r.highWatermark < r.leader.epochStart {
			return nil, CoordinatorLoadInProgress
		}
		coordinator := r.leader.groups
		for _, o := range coordinator.offsets {
			coordinator.group(o.group) // a group that only commits has no record of its own
		}
		for _, g := range coordinator.groups {
			if d := g.describe(); d.State != deadGroup {
				list = append(list, d)
			}
		}
	}
	return list, None
}

func (g *group) describe() GroupDescription {
	d := GroupDescription{Name: g.name, State: g.nameState(), ProtocolType: g.protocolType}
	for _, m := range g.members {
		described := MemberDescription{JoinedMember: JoinedMember{MemberID: m.id, InstanceID: m.instanceID}}
		if g.phase == stable {
			d.Protocol = g.protocol
			described.Metadata, _ = findNamed(m.protocols, g.protocol)
			described.Assignment = m.assignment
		}
		d.Members = append(d.Members, described)
	}
	return d
}

func (g *group) nameState() string {
	switch {
	case g.phase == joining:
		return "PreparingRebalance"
	case g.phase != stable:
		return "CompletingRebalance"
	case len(g.members) > 0:
		return "Stable"
	case g.generation > 0 || slices.ContainsFunc(g.log.groups.offsets, func(o *storedOffset) bool { return o.group == g.name }):
		return "Empty"
	}
	return deadGroup
}
