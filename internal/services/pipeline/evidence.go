package pipeline

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
)

// pipelineName is a pipeline's path under services. Its methods name coverage points and counts.
type pipelineName string

func namePipeline(owner string, index int) pipelineName {
	return pipelineName(owner + "." + formatField(index))
}

func (n pipelineName) hasRecords() string   { return string(n) + " has records" }
func (n pipelineName) hasEffects() string   { return string(n) + " has effects" }
func (n pipelineName) hasCommits() string   { return string(n) + " has commits" }
func (n pipelineName) strayEffects() string { return "effects without a record in " + string(n) }

// These take the path of a query or key under services.
func nameFinalRead(field string) string  { return field + " is read after the faults" }
func nameReadErrors(field string) string { return field + " failed: " }
func nameDataSeen(field string) string   { return field + " has data" }

// StateEvidence returns the evidence of a service's pipelines.
func StateEvidence(owner string, pipelines []Config) (list []harness.Evidence) {
	for i, p := range pipelines {
		list = append(list, p.expand().stateEvidence(namePipeline(owner, i))...)
	}
	return list
}

func (p Config) stateEvidence(name pipelineName) (list []harness.Evidence) {
	at := "services." + name
	advice := "give the topic a feed"
	if p.From.isPolled() {
		advice = "add a load that writes to it"
		list = append(list, stateFinalRead(string(name)+".from"))
	}
	if p.To.isPolled() {
		list = append(list, stateFinalRead(string(name)+".to"))
	}
	list = append(list, harness.Evidence{
		Point: name.hasRecords(), Summary: "a pipeline had no records",
		Detail: fmt.Sprintf("%s: nothing appeared in %v, so it checked nothing; correct from, or %s", at, &p.From, advice),
	})
	if p.To != nil {
		list = append(list, harness.Evidence{
			Point: name.hasEffects(), Given: name.hasRecords(), Summary: "a pipeline had no effects",
			Detail: fmt.Sprintf("%s: no record took effect in %v; all were excused, so it checked nothing", at, p.To),
		})
	}
	if p.Group != "" {
		list = append(list, harness.Evidence{
			Point: name.hasCommits(), Given: name.hasRecords(), Summary: "a pipeline had no commits",
			Detail: fmt.Sprintf("%s: the group %s committed no record; all were excused, so it checked nothing", at, p.Group),
		})
	}
	return list
}

func stateFinalRead(field string) harness.Evidence {
	return harness.Evidence{
		Point: nameFinalRead(field), Causes: nameReadErrors(field), Summary: "a query or key could not be read",
		Detail: "services." + field + ": it could not be read after the faults, so its check is incomplete",
	}
}

// ReviewSweep notes effects without a record. They are no violation, since another source may write to the same place.
func ReviewSweep(owner string, pipelines []Config) func(*harness.Tally) []harness.Remark {
	return func(t *harness.Tally) (remarks []harness.Remark) {
		for i, p := range pipelines {
			p = p.expand()
			name := namePipeline(owner, i)
			excuse := "they have another source"
			if p.From.isPolled() {
				excuse += ", or their records were deleted between two polls"
			}
			if n := t.Total(name.strayEffects()); n > 0 {
				remarks = append(remarks, harness.Remark{Summary: "effects without a record", Detail: fmt.Sprintf(
					"services.%s: %d effects in %v match no record in %v, first in seed %d; unless %s, they are invented",
					name, n, p.To, &p.From, t.FirstSeed(name.strayEffects()), excuse)})
			}
		}
		return remarks
	}
}

// countEvidence runs at the end, when no further record can arrive for an effect.
func (p *pipeline) countEvidence() {
	for _, it := range p.order {
		switch {
		case len(it.effects) == 0:
		case len(it.records) > 0:
			p.run.Situation(p.name.hasEffects())()
		case len(it.aborted) == 0 && (p.source == nil || p.source.latest.follows(it.effects[0].step)):
			p.run.Contents.Add(p.name.strayEffects(), int64(len(it.effects)))
		}
		if p.Group != "" && slices.ContainsFunc(it.records, p.isCommitted) {
			p.run.Situation(p.name.hasCommits())()
		}
	}
}
