package kafka

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

func (q *MetadataRequest) serve(b *Broker, reply func(Response)) {
	response := &MetadataResponse{Controller: b.id, Brokers: make([]sim.NodeID, 0, len(b.peers))}
	for i, id := range b.config.Brokers {
		if id == b.id || !b.image.brokers[i].fenced {
			response.Brokers = append(response.Brokers, id)
		}
	}
	names := q.Topics
	if names == nil {
		for _, t := range b.image.topics {
			names = append(names, t.Name)
		}
	}
	for _, name := range names {
		response.Topics = append(response.Topics, b.describeTopic(name, q.AutoCreate))
	}
	reply(response)
}

func (b *Broker) describeTopic(name string, autoCreate bool) TopicMetadata {
	m := TopicMetadata{Topic: Topic{Name: name}}
	switch t := b.image.findTopic(name); {
	case !b.ready:
		m.Err = LeaderNotAvailable
	case t != nil:
		m.Topic, m.Partitions = t.Topic, make([]PartitionMetadata, len(t.partitions))
		for i, p := range t.partitions {
			m.Partitions[i] = PartitionMetadata{None, p.Leader, p.LeaderEpoch, p.Replicas, p.ISR}
			if p.Leader == sim.Nobody {
				m.Partitions[i].Err = LeaderNotAvailable
			}
		}
	case !isTopicName(name):
		m.Err = InvalidTopic
	case autoCreate && b.config.AutoCreate != nil:
		config := *b.config.AutoCreate
		config.Name = name
		if m.Err = b.image.validateTopic(config); m.Err == None {
			m.Err = LeaderNotAvailable
			b.requestTopic(config, 0, func(Code) {})
		}
	default:
		m.Err = UnknownTopicOrPartition
	}
	return m
}

// creation is a request for a topic that has not yet appeared in the image.
type creation struct {
	command  *Command
	deadline time.Duration
	done     func(Code)
}

func (q *CreateTopicsRequest) serve(b *Broker, reply func(Response)) {
	response := &ErrorsResponse{make([]Code, len(q.Topics))}
	arrive := gather(len(q.Topics), func() { reply(response) })
	for i, t := range q.Topics {
		done := func(err Code) {
			response.Errs[i] = err
			arrive()
		}
		if err := b.image.validateTopic(t); err != None || q.ValidateOnly {
			done(err)
		} else {
			b.requestTopic(t, q.Timeout, done)
		}
	}
}

func (b *Broker) requestTopic(t Topic, timeout time.Duration, done func(Code)) {
	if timeout <= 0 {
		timeout = writeTimeout
	}
	m := &Command{kind: createTopic, topic: &t, creator: b.uniqueID()}
	b.creations = append(b.creations, &creation{m, b.env.Elapsed() + timeout, done})
	b.submit(m)
}

func (b *Broker) completeCreations() {
	b.creations = slices.DeleteFunc(b.creations, func(c *creation) bool {
		switch t := b.image.findTopic(c.command.topic.Name); {
		case t == nil:
			return false
		case t.creator == c.command.creator:
			c.done(None)
		default:
			c.done(TopicAlreadyExists)
		}
		return true
	})
}

func (b *Broker) retryCreations(now time.Duration) {
	b.creations = slices.DeleteFunc(b.creations, func(c *creation) bool {
		if now >= c.deadline {
			c.done(RequestTimedOut)
			return true
		}
		b.submit(c.command)
		return false
	})
}
