package kafka

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

type configEntry = kmsg.DescribeConfigsResponseResourceConfig

func (x *exchange) serveDescribeConfigs(in *kmsg.DescribeConfigsRequest) {
	out := kmsg.NewPtrDescribeConfigsResponse()
	for _, r := range in.Resources {
		configs, code := x.listConfigs(r.ResourceType, r.ResourceName)
		resource := kmsg.DescribeConfigsResponseResource{ErrorCode: int16(code), ResourceType: r.ResourceType, ResourceName: r.ResourceName}
		for _, c := range configs {
			if in.IncludeSynonyms {
				c.ConfigSynonyms = []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{{Name: c.Name, Value: c.Value, Source: c.Source}}
			}
			if len(r.ConfigNames) == 0 || slices.Contains(r.ConfigNames, c.Name) {
				resource.Configs = append(resource.Configs, c)
			}
		}
		for _, name := range r.ConfigNames {
			if len(configs) > 0 && !slices.ContainsFunc(configs, func(c configEntry) bool { return c.Name == name }) {
				x.cluster.run.Unsupported("DescribeConfigs of " + name + " (omitted)")
			}
		}
		out.Resources = append(out.Resources, resource)
	}
	x.respond(out)
}

func (x *exchange) listConfigs(kind kmsg.ConfigResourceType, name string) ([]configEntry, model.Code) {
	switch id := strconv.Itoa(int(x.cluster.brokerID(x.env.ID()))); {
	case kind == kmsg.ConfigResourceTypeTopic:
		return x.listTopicConfigs(name)
	case kind != kmsg.ConfigResourceTypeBroker:
		return nil, x.refuseVariant("of a " + kind.String())
	case name == "": // the dynamic defaults of the cluster
		return nil, model.None
	case name == id:
		return encodeConfigs(x.cluster.listBrokerConfigs(id), kmsg.ConfigSourceStaticBrokerConfig), model.None
	}
	return nil, model.InvalidRequest // each broker describes only itself
}

func (b *broker) listTopicConfigs(name string) ([]configEntry, model.Code) {
	t := b.FindTopic(name)
	if t == nil {
		return nil, model.UnknownTopicOrPartition
	}
	overrides := encodeConfigs(t.Overrides, kmsg.ConfigSourceDynamicTopicConfig)
	return append(overrides, encodeConfigs(t.ListDefaults(), kmsg.ConfigSourceDefaultConfig)...), model.None
}

func (c *config) listBrokerConfigs(id string) []model.Setting {
	return []model.Setting{
		{Name: "auto.create.topics.enable", Value: strconv.FormatBool(c.AutoCreateTopics)},
		{Name: "broker.id", Value: id},
		{Name: "default.replication.factor", Value: strconv.Itoa(c.defaultReplicas())},
		{Name: "delete.topic.enable", Value: "true"},
		{Name: "group.max.session.timeout.ms", Value: strconv.FormatInt(maxSessionTimeout.Milliseconds(), 10)},
		{Name: "group.min.session.timeout.ms", Value: strconv.FormatInt(c.MinSessionTimeout.Milliseconds(), 10)},
		{Name: "log.cleanup.policy", Value: "delete"},
		{Name: "log.retention.hours", Value: "168"},
		{Name: "message.max.bytes", Value: strconv.Itoa(model.DefaultMaxBatchBytes)},
		{Name: "min.insync.replicas", Value: strconv.Itoa(cmp.Or(c.MinISR, c.defaultReplicas()/2+1))},
		{Name: "node.id", Value: id},
		{Name: "num.partitions", Value: "1"},
		{Name: "offset.metadata.max.bytes", Value: strconv.Itoa(model.MaxOffsetMetadata)},
		{Name: "socket.request.max.bytes", Value: strconv.Itoa(maxRequestBytes)},
		{Name: "unclean.leader.election.enable", Value: "false"},
	}
}

func encodeConfigs(settings []model.Setting, source kmsg.ConfigSource) (entries []configEntry) {
	for _, s := range settings {
		entries = append(entries, configEntry{
			Name: s.Name, Value: &s.Value, Source: source,
			IsDefault: source == kmsg.ConfigSourceDefaultConfig, ReadOnly: source == kmsg.ConfigSourceStaticBrokerConfig,
		})
	}
	return entries
}

func editOf(op model.EditOp, name string, value *string) model.Edit {
	return model.Edit{Op: op, Setting: model.Setting{Name: name, Value: orEmpty(value)}}
}

func (x *exchange) requireTopic(kind kmsg.ConfigResourceType) model.Code {
	if kind != kmsg.ConfigResourceTypeTopic {
		return x.refuseVariant("of a " + kind.String())
	}
	return model.None
}

func (x *exchange) serveAlterConfigs(in *kmsg.AlterConfigsRequest) {
	changes := newTopicChanges(0, in.ValidateOnly)
	for _, r := range in.Resources {
		change := model.TopicChange{Action: model.ReplaceConfigs, Topic: model.Topic{Name: r.ResourceName}}
		for _, c := range r.Configs {
			change.Edits = append(change.Edits, editOf(model.SetValue, c.Name, c.Value))
		}
		changes.add(change, x.requireTopic(r.ResourceType))
	}
	out := kmsg.NewPtrAlterConfigsResponse()
	x.submitChanges(changes, out, func(i int, code int16) {
		r := in.Resources[i]
		out.Resources = append(out.Resources,
			kmsg.AlterConfigsResponseResource{ErrorCode: code, ResourceType: r.ResourceType, ResourceName: r.ResourceName})
	})
}

func (x *exchange) serveIncrementalAlterConfigs(in *kmsg.IncrementalAlterConfigsRequest) {
	changes := newTopicChanges(0, in.ValidateOnly)
	for _, r := range in.Resources {
		change := model.TopicChange{Action: model.EditConfigs, Topic: model.Topic{Name: r.ResourceName}}
		for _, c := range r.Configs {
			change.Edits = append(change.Edits, editOf(model.EditOp(c.Op), c.Name, c.Value))
		}
		changes.add(change, x.requireTopic(r.ResourceType))
	}
	out := kmsg.NewPtrIncrementalAlterConfigsResponse()
	x.submitChanges(changes, out, func(i int, code int16) {
		r := in.Resources[i]
		out.Resources = append(out.Resources,
			kmsg.IncrementalAlterConfigsResponseResource{ErrorCode: code, ResourceType: r.ResourceType, ResourceName: r.ResourceName})
	})
}
