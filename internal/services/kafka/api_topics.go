package kafka

import (
	"crypto/sha256"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

func (x *exchange) serveMetadata(in *kmsg.MetadataRequest) {
	q := &model.MetadataRequest{AutoCreate: in.AllowAutoTopicCreation || in.Version < 4}
	if in.Topics != nil && in.Version > 0 { // an empty list means none, except in version 0
		q.Topics = []string{}
	}
	for _, t := range in.Topics {
		q.Topics = append(q.Topics, orEmpty(t.Topic))
	}
	submit(x, q, func(r *model.MetadataResponse) {
		c, out := x.cluster, kmsg.NewPtrMetadataResponse()
		out.ClusterID, out.ControllerID = &c.name, c.brokerID(r.Controller)
		for _, id := range r.Brokers {
			out.Brokers = append(out.Brokers, c.addresses[c.brokerID(id)-1])
		}
		for _, t := range r.Topics {
			c.countUnknownTopic(t)
			out.Topics = append(out.Topics, x.encodeTopic(t, r.Brokers))
		}
		x.respond(out)
	})
}

func (b *broker) encodeTopic(t model.TopicMetadata, online []sim.NodeID) kmsg.MetadataResponseTopic {
	c, out := b.cluster, kmsg.NewMetadataResponseTopic()
	out.ErrorCode, out.Topic, out.IsInternal = int16(t.Err), &t.Topic.Name, model.IsInternal(t.Topic.Name)
	if t.Err == model.None {
		out.TopicID = b.deriveTopicID(t.Topic.Name)
	}
	for i, p := range t.Partitions {
		offline := slices.DeleteFunc(slices.Clone(p.Replicas), func(id sim.NodeID) bool { return slices.Contains(online, id) })
		out.Partitions = append(out.Partitions, kmsg.MetadataResponseTopicPartition{
			ErrorCode: int16(p.Err), Partition: int32(i), Leader: c.brokerID(p.Leader), LeaderEpoch: p.LeaderEpoch,
			Replicas: collect.Map(p.Replicas, c.brokerID), ISR: collect.Map(p.ISR, c.brokerID),
			OfflineReplicas: collect.Map(offline, c.brokerID),
		})
	}
	return out
}

// deriveTopicID gives a topic another ID than its deleted predecessors, by which clients notice the change.
func (b *broker) deriveTopicID(name string) [16]byte {
	if n := b.Incarnation(name); n > 0 {
		name += "/" + strconv.Itoa(int(n))
	}
	sum := sha256.Sum256([]byte(name))
	return [16]byte(sum[:])
}
