package kafka

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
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

func (d *deployment) namePipeline(i int) string       { return fmt.Sprintf("%s.pipelines[%d]", d.name, i) }
func (d *deployment) pipelineHasRecords(i int) string { return d.namePipeline(i) + " has records" }
func (d *deployment) pipelineHasEffects(i int) string { return d.namePipeline(i) + " has effects" }
func (d *deployment) pipelineHasCommits(i int) string { return d.namePipeline(i) + " has commits" }
func (d *deployment) strayEffects(i int) string {
	return "effects without a record in " + d.namePipeline(i)
}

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
	for i := range d.Pipelines {
		list = append(list, d.statePipelineEvidence(i)...)
	}
	return list
}

func (d *deployment) statePipelineEvidence(i int) []harness.Evidence {
	p := &d.Pipelines[i]
	at := "services." + d.namePipeline(i)
	list := []harness.Evidence{{
		Point: d.pipelineHasRecords(i), Summary: "a pipeline had no records",
		Detail: fmt.Sprintf("%s: nothing appeared in %v, so it checked nothing; correct from, or give the topic a feed", at, &p.From),
	}}
	if p.To != nil {
		list = append(list, harness.Evidence{
			Point: d.pipelineHasEffects(i), Given: d.pipelineHasRecords(i), Summary: "a pipeline had no effects",
			Detail: fmt.Sprintf("%s: no record took effect in %v; all were excused, so it checked nothing", at, p.To),
		})
	}
	if p.Group != "" {
		list = append(list, harness.Evidence{
			Point: d.pipelineHasCommits(i), Given: d.pipelineHasRecords(i), Summary: "a pipeline had no commits",
			Detail: fmt.Sprintf("%s: the group %s committed no record; all were excused, so it checked nothing", at, p.Group),
		})
	}
	return list
}

// reviewSweep notes effects without a record. They are no violation, since another source may write to the same place.
func (d *deployment) reviewSweep(t *harness.Tally) (remarks []harness.Remark) {
	for i, p := range d.Pipelines {
		if n := t.Total(d.strayEffects(i)); n > 0 {
			remarks = append(remarks, harness.Remark{Summary: "effects without a record", Detail: fmt.Sprintf(
				"services.%s: %d effects in %v match no record in %v, first in seed %d; unless they have another source, they are invented",
				d.namePipeline(i), n, p.To, &p.From, t.FirstSeed(d.strayEffects(i)))})
		}
	}
	return remarks
}

// countEvidence runs at the end, when no further record can arrive for an effect.
func (p *pipeline) countEvidence() {
	c := p.cluster
	for _, it := range p.order {
		switch {
		case len(it.effects) == 0:
		case len(it.records) > 0:
			c.run.Situation(c.pipelineHasEffects(p.index))()
		case len(it.aborted) == 0:
			c.run.Contents.Add(c.strayEffects(p.index), int64(len(it.effects)))
		}
		if p.Group != "" && slices.ContainsFunc(it.records, p.isCommitted) {
			c.run.Situation(c.pipelineHasCommits(p.index))()
		}
	}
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
