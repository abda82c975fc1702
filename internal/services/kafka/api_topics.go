package kafka

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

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
			out.Topics = append(out.Topics, c.encodeTopic(t, r.Brokers))
		}
		x.respond(out)
	})
}

func (c *cluster) encodeTopic(t model.TopicMetadata, online []sim.NodeID) kmsg.MetadataResponseTopic {
	out := kmsg.NewMetadataResponseTopic()
	out.ErrorCode, out.Topic, out.IsInternal = int16(t.Err), &t.Topic.Name, model.IsInternal(t.Topic.Name)
	if t.Err == model.None {
		out.TopicID = deriveTopicID(t.Topic.Name)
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

// deriveTopicID can use the name because topics are never deleted.
func deriveTopicID(name string) [16]byte {
	sum := sha256.Sum256([]byte(name))
	return [16]byte(sum[:])
}

func (x *exchange) serveCreateTopics(in *kmsg.CreateTopicsRequest) {
	// Many clients leave the timeout at 0, and still expect the topic to exist afterwards.
	q := &model.CreateTopicsRequest{ValidateOnly: in.ValidateOnly, Timeout: cmp.Or(max(millis(in.TimeoutMillis), 0), 30*time.Second)}
	var validity []model.Code
	for _, t := range in.Topics {
		topic, code := x.decodeTopic(t)
		if validity = append(validity, code); code == model.None {
			q.Topics = append(q.Topics, topic)
		}
	}
	submit(x, q, func(r *model.ErrorsResponse) {
		for _, code := range r.Errs {
			x.cluster.countUse(code, false)
		}
		out, results, submitted := kmsg.NewPtrCreateTopicsResponse(), r.Errs, q.Topics
		for i, t := range in.Topics {
			topic, code := kmsg.NewCreateTopicsResponseTopic(), validity[i]
			if code == model.None {
				created := takeNext(&submitted)
				if code = takeNext(&results); code == model.None {
					topic.TopicID, topic.NumPartitions = deriveTopicID(t.Topic), int32(created.Partitions)
					topic.ReplicationFactor = int16(created.Replicas)
				}
			}
			topic.Topic, topic.ErrorCode = t.Topic, int16(code)
			out.Topics = append(out.Topics, topic)
		}
		x.respond(out)
	})
}

func (x *exchange) decodeTopic(in kmsg.CreateTopicsRequestTopic) (model.Topic, model.Code) {
	const useDefault = -1
	t := model.Topic{
		Name: in.Topic, Partitions: max(int(in.NumPartitions), 1),
		Replicas: cmp.Or(max(int(in.ReplicationFactor), 0), x.cluster.defaultReplicas()),
	}
	switch {
	case len(in.ReplicaAssignment) > 0:
		x.cluster.run.Unsupported("CreateTopics with a replica assignment")
		return t, model.InvalidRequest
	case in.NumPartitions < 1 && in.NumPartitions != useDefault:
		return t, model.InvalidPartitions
	case in.ReplicationFactor < 1 && in.ReplicationFactor != useDefault:
		return t, model.InvalidReplicationFactor
	}
	for _, c := range in.Configs {
		if err := applyTopicConfig(&t, c.Name, orEmpty(c.Value)); errors.Is(err, errors.ErrUnsupported) {
			x.cluster.run.Unsupported("the topic config " + c.Name + " (ignored)")
		} else if err != nil {
			return t, model.InvalidConfig
		}
	}
	return t, model.None
}

func applyTopicConfig(t *model.Topic, name, value string) (err error) {
	switch name {
	case "min.insync.replicas":
		t.MinISR, err = strconv.Atoi(value)
	case "unclean.leader.election.enable":
		t.UncleanElection, err = strconv.ParseBool(value)
	case "retention.ms":
		t.Retention, err = parseRetention(value)
	case "delete.retention.ms":
		t.DeleteRetention, err = parseRetention(value)
	case "cleanup.policy":
		if t.Compact = strings.Contains(value, "compact"); !t.Compact && value != "delete" {
			err = strconv.ErrSyntax
		}
	default:
		err = errors.ErrUnsupported
	}
	return err
}

// parseRetention returns 0 for no limit.
func parseRetention(value string) (time.Duration, error) {
	const longerThanAnyRun = 1 << 40
	n, err := strconv.ParseInt(value, 10, 64)
	if n < 0 {
		return 0, err
	}
	return time.Duration(min(max(n, 1), longerThanAnyRun)) * time.Millisecond, err
}
