package kafka

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
)

// PipelineLine is pipeline.Line under the name that the hashes of saved runs have.
type PipelineLine pipeline.Line

func (l PipelineLine) String() string { return l.Line }

// DeclarePipelines implements pipeline.Declarer.
func (c *config) DeclarePipelines(name string) pipeline.Declaration {
	compacted := collect.Filter(c.topicNames(), func(topic string) bool { return c.Topics[topic].Compact })
	return pipeline.Declaration{Service: name, Medium: pipeline.Topics, Pipelines: c.Pipelines, Compacted: compacted}
}

// commitStream identifies commits whose order only the client determines. A request on an abandoned connection may arrive late,
// and a new generation resumes at the last commit that succeeded.
type commitStream struct {
	connection *connection
	group      string
	member     string
	generation int32
	partition  model.TopicPartition
}

func (c *cluster) checkCommitOrder(x *exchange, in *kmsg.OffsetCommitRequest, offsets []model.GroupOffset) {
	for _, o := range offsets {
		key := commitStream{x.connection, in.Group, in.MemberID, in.Generation, o.Partition}
		previous, hasPrevious := c.requested[key]
		for _, monotonic := range c.pipelines.ListMonotonic(in.Group, o.Partition.Topic) {
			latest := c.trails.stamp(x, hop{end: o.Offset})
			if hasPrevious {
				monotonic.Check(previous.end <= latest.end, func() string { return c.describeRewind(key, previous, latest) })
			}
			c.requested[key] = latest
		}
	}
}

func (c *cluster) describeRewind(key commitStream, previous, latest hop) string {
	name := c.run.Name
	text := fmt.Sprintf("%s commits %v@%d after offset %d, in generation %d of the group %s",
		name(latest.client), key.partition, latest.end, previous.end, key.generation, key.group)
	for _, h := range []hop{previous, latest} {
		request := fmt.Sprintf("%s sends OffsetCommit (%v@%d) to %s%s", name(h.client), key.partition, h.end, name(h.broker), h.describeDisruption())
		text += event.Citation{Step: h.step, Text: request}.Encode()
	}
	return text
}
