package kafka

import (
	"github.com/seedbed-sim/seedbed/harness"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
)

// Counts in the Contents of a run.
const (
	RecordsCommitted = "Kafka records committed"
	OffsetsCommitted = "Kafka offsets committed"
)

// The coverage points and counts of a deployment.
func (d *deployment) isUsed() string { return "a program uses a topic of " + d.name }
func (d *deployment) movesRecords() string {
	return "a program produces or fetches records of " + d.name
}
func (d *deployment) isLoggedInto() string { return "a program authenticates to " + d.name }
func (d *deployment) lacksTopic() string   { return d.name + " is asked for a missing topic" }
func (d *deployment) unknownTopic() string { return "rejected by " + d.name + ": " }

func (d *deployment) stateEvidence() []harness.Evidence {
	list := []harness.Evidence{{
		Point: d.isUsed(), Given: d.lacksTopic(), Causes: d.unknownTopic(),
		Summary: "no topic of " + d.name + " was used",
		Detail:  "services." + d.name + ": programs asked for a topic that does not exist, and used no other",
	}, {
		Point: d.movesRecords(), Expect: harness.InSomeRuns, Causes: d.unknownTopic(),
		Summary: "no record passed through " + d.name,
		Detail:  "services." + d.name + ": no program produced or fetched a record; correct the topic, or give it a feed",
	}}
	if d.SASL != nil {
		list = append(list, harness.Evidence{
			Point: d.isLoggedInto(), Summary: "no program authenticated to " + d.name,
			Detail: d.nameSetting("sasl") + ": no program authenticated; give the programs one of its users, or remove it",
		})
	}
	return append(list, pipeline.StateEvidence(d.name, d.Pipelines)...)
}

// countUse counts the answer for one topic or partition of a program's request.
func (c *cluster) countUse(code model.Code, hasRecords bool) {
	if code != model.None {
		return
	}
	c.run.Situation(c.isUsed())()
	if hasRecords {
		c.run.Situation(c.movesRecords())()
	}
}

// countUnknownTopic leaves out the spec's topics, which a broker that lags may not know yet.
func (c *cluster) countUnknownTopic(t model.TopicMetadata) {
	if _, declared := c.Topics[t.Topic.Name]; !declared && t.Err == model.UnknownTopicOrPartition {
		c.run.Situation(c.lacksTopic())()
		c.run.Contents.Add(c.unknownTopic()+"UNKNOWN_TOPIC_OR_PARTITION "+harness.Printable(t.Topic.Name), 1)
	}
}
