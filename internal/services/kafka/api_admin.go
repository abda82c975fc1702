package kafka

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

// topicChanges collects the items of an admin request.
type topicChanges struct {
	model.ChangeTopicsRequest
	validity []model.Code // of each item; only the valid ones are in Changes
}

func newTopicChanges(timeoutMillis int32, validateOnly bool) *topicChanges {
	// Many clients leave the timeout at 0, and still expect the change to be made afterwards.
	timeout := cmp.Or(max(millis(timeoutMillis), 0), 30*time.Second)
	return &topicChanges{ChangeTopicsRequest: model.ChangeTopicsRequest{Timeout: timeout, ValidateOnly: validateOnly}}
}

func (c *topicChanges) add(change model.TopicChange, validity model.Code) {
	c.validity = append(c.validity, validity)
	if validity == model.None {
		c.Changes = append(c.Changes, change)
	}
}

// submitChanges calls addResult for each item in order, and then responds with out.
func (x *exchange) submitChanges(c *topicChanges, out kmsg.Response, addResult func(i int, code int16)) {
	for _, change := range c.Changes {
		for _, e := range change.Edits {
			x.countReceived(len(e.Name) + len(e.Value))
			if e.Op != model.DeleteValue && e.IsIgnored() {
				x.cluster.run.Unsupported("the topic config " + e.Name + " (ignored)")
			}
		}
	}
	submit(x, &c.ChangeTopicsRequest, func(r *model.ErrorsResponse) {
		results := r.Errs
		for i, code := range c.validity {
			if code == model.None {
				code = takeNext(&results)
			}
			x.cluster.countUse(code, false)
			addResult(i, int16(code))
		}
		x.respond(out)
	})
}

func (x *exchange) serveCreateTopics(in *kmsg.CreateTopicsRequest) {
	changes := newTopicChanges(in.TimeoutMillis, in.ValidateOnly)
	for _, t := range in.Topics {
		change := model.TopicChange{Action: model.CreateTopic, Topic: x.cluster.decodeTopic(t)}
		for _, c := range t.Configs {
			change.Edits = append(change.Edits, editOf(model.SetValue, c.Name, c.Value))
		}
		changes.add(change, x.validateCreation(t))
	}
	out := kmsg.NewPtrCreateTopicsResponse()
	x.submitChanges(changes, out, func(i int, code int16) {
		asked := x.cluster.decodeTopic(in.Topics[i])
		topic := kmsg.NewCreateTopicsResponseTopic()
		topic.Topic, topic.ErrorCode = asked.Name, code
		if code == 0 {
			topic.TopicID = x.deriveTopicID(asked.Name)
			topic.NumPartitions, topic.ReplicationFactor = int32(asked.Partitions), int16(asked.Replicas)
			configs, _ := x.listTopicConfigs(asked.Name) // none with ValidateOnly
			topic.Configs = collect.Map(configs, func(c configEntry) kmsg.CreateTopicsResponseTopicConfig {
				return kmsg.CreateTopicsResponseTopicConfig{Name: c.Name, Value: c.Value, Source: int8(c.Source)}
			})
		}
		out.Topics = append(out.Topics, topic)
	})
}

func (c *config) decodeTopic(in kmsg.CreateTopicsRequestTopic) model.Topic {
	return model.Topic{
		Name: in.Topic, Partitions: max(int(in.NumPartitions), 1), Replicas: cmp.Or(max(int(in.ReplicationFactor), 0), c.defaultReplicas()),
	}
}

func (x *exchange) validateCreation(in kmsg.CreateTopicsRequestTopic) model.Code {
	const useDefault = -1
	switch {
	case len(in.ReplicaAssignment) > 0:
		return x.refuseVariant("with a replica assignment")
	case in.NumPartitions < 1 && in.NumPartitions != useDefault:
		return model.InvalidPartitions
	case in.ReplicationFactor < 1 && in.ReplicationFactor != useDefault:
		return model.InvalidReplicationFactor
	}
	return model.None
}

// refuseVariant reports an unsupported use of a supported request.
func (x *exchange) refuseVariant(variant string) model.Code {
	x.cluster.run.Unsupported(x.key.Name() + " " + variant)
	return model.InvalidRequest
}

func (x *exchange) serveCreatePartitions(in *kmsg.CreatePartitionsRequest) {
	changes := newTopicChanges(in.TimeoutMillis, in.ValidateOnly)
	for _, t := range in.Topics {
		validity := model.None
		if len(t.Assignment) > 0 {
			validity = x.refuseVariant("with a replica assignment")
		}
		changes.add(model.TopicChange{Action: model.GrowTopic, Topic: model.Topic{Name: t.Topic, Partitions: int(t.Count)}}, validity)
	}
	out := kmsg.NewPtrCreatePartitionsResponse()
	x.submitChanges(changes, out, func(i int, code int16) {
		out.Topics = append(out.Topics, kmsg.CreatePartitionsResponseTopic{Topic: in.Topics[i].Topic, ErrorCode: code})
	})
}

// serveDeleteTopics keeps the topics of pipelines, whose checks rely on offsets that are never reused.
func (x *exchange) serveDeleteTopics(in *kmsg.DeleteTopicsRequest) {
	changes := newTopicChanges(in.TimeoutMillis, false)
	for _, name := range in.TopicNames {
		validity := model.None
		if x.cluster.pipelines.ChecksTopic(name) {
			validity = x.refuseVariant("of " + name + ", which a pipeline checks")
		}
		changes.add(model.TopicChange{Action: model.DeleteTopic, Topic: model.Topic{Name: name}}, validity)
	}
	out := kmsg.NewPtrDeleteTopicsResponse()
	x.submitChanges(changes, out, func(i int, code int16) {
		out.Topics = append(out.Topics, kmsg.DeleteTopicsResponseTopic{Topic: &in.TopicNames[i], ErrorCode: code})
	})
}

func (x *exchange) serveDescribeCluster(*kmsg.DescribeClusterRequest) {
	submit(x, &model.MetadataRequest{Topics: []string{}}, func(r *model.MetadataResponse) {
		c, out := x.cluster, kmsg.NewPtrDescribeClusterResponse()
		out.ClusterID, out.ControllerID = c.name, c.brokerID(r.Controller)
		for _, id := range r.Brokers {
			at := c.addresses[c.brokerID(id)-1]
			out.Brokers = append(out.Brokers, kmsg.DescribeClusterResponseBroker{NodeID: at.NodeID, Host: at.Host, Port: at.Port})
		}
		x.respond(out)
	})
}

func (x *exchange) serveListGroups(in *kmsg.ListGroupsRequest) {
	const groupType = "classic"
	passes := func(filter []string, value string) bool {
		return len(filter) == 0 || slices.ContainsFunc(filter, func(s string) bool { return strings.EqualFold(s, value) })
	}
	groups, code := x.ListGroups()
	out := &kmsg.ListGroupsResponse{ErrorCode: int16(code)}
	for _, g := range groups {
		if passes(in.StatesFilter, g.State) && passes(in.TypesFilter, groupType) {
			out.Groups = append(out.Groups,
				kmsg.ListGroupsResponseGroup{Group: g.Name, ProtocolType: g.ProtocolType, GroupState: g.State, GroupType: groupType})
		}
	}
	x.respond(out)
}

// memberClient is the origin of a group member, which the model does not need.
type memberClient struct{ id, host string }

func (x *exchange) serveDescribeGroups(in *kmsg.DescribeGroupsRequest) {
	out := kmsg.NewPtrDescribeGroupsResponse()
	for _, name := range in.Groups {
		g, code := x.DescribeGroup(name)
		group := kmsg.NewDescribeGroupsResponseGroup()
		group.ErrorCode = int16(code)
		group.Group, group.State, group.ProtocolType, group.Protocol = g.Name, g.State, g.ProtocolType, g.Protocol
		for _, m := range g.Members {
			client := x.cluster.members[m.MemberID]
			group.Members = append(group.Members, kmsg.DescribeGroupsResponseGroupMember{
				MemberID: m.MemberID, InstanceID: orNull(m.InstanceID), ClientID: client.id, ClientHost: client.host,
				ProtocolMetadata: m.Metadata, MemberAssignment: m.Assignment,
			})
		}
		out.Groups = append(out.Groups, group)
	}
	x.respond(out)
}
