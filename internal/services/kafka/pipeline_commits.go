package kafka

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

// commitStream identifies commits whose order only the client determines. A request on an abandoned connection may arrive late,
// and a new generation resumes at the last commit that succeeded.
type commitStream struct {
	connection *connection
	member     string
	generation int32
	partition  model.TopicPartition
}

func (p *pipeline) checkCommitOrder(x *exchange, in *kmsg.OffsetCommitRequest, offsets []model.GroupOffset) {
	if p.monotonic == nil || in.Group != p.Group {
		return
	}
	for _, o := range offsets {
		if o.Partition.Topic != p.From.Topic {
			continue
		}
		key := commitStream{x.connection, in.MemberID, in.Generation, o.Partition}
		latest := p.cluster.trails.stamp(x, hop{end: o.Offset})
		if previous, ok := p.requested[key]; ok {
			p.monotonic.Check(previous.end <= latest.end, func() string { return p.describeRewind(key, previous, latest) })
		}
		p.requested[key] = latest
	}
}

func (p *pipeline) describeRewind(key commitStream, previous, latest hop) string {
	name := p.cluster.run.Name
	text := fmt.Sprintf("%s commits %v@%d after offset %d, in generation %d of the group %s",
		name(latest.client), key.partition, latest.end, previous.end, key.generation, p.Group)
	for _, h := range []hop{previous, latest} {
		request := fmt.Sprintf("%s sends OffsetCommit (%v@%d) to %s%s", name(h.client), key.partition, h.end, name(h.broker), h.describeDisruption())
		text += event.Citation{Step: h.step, Text: request}.Encode()
	}
	return text
}
