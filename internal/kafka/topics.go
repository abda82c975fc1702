package kafka

import "github.com/seedbed-sim/seedbed/sim"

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
			b.requestChange(TopicChange{Action: CreateTopic, Topic: config}, 0, func(Code) {})
		}
	default:
		m.Err = UnknownTopicOrPartition
	}
	return m
}
