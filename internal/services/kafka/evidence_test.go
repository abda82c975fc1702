package kafka

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyCheckedRecordsAreEvidence(t *testing.T) {
	d := smallConfig(topicToTopic).deploy("kafka")
	for actions, want := range map[string][]string{
		"a x; b x; commit 1": nil,
		"a x; expire":        {"a pipeline had no effects", "a pipeline had no commits"},
		"fetch":              {"no record passed through kafka", "a pipeline had no records"},
		"describe typo":      {"no topic of kafka was used", "no record passed through kafka", "a pipeline had no records"},
	} {
		covered := runPipeline(t, topicToTopic, actions).Coverage
		var missing []string
		for _, e := range d.stateEvidence() {
			if covered.Get(e.Point) == 0 && (e.Given == "" || covered.Get(e.Given) > 0) {
				missing = append(missing, e.Summary)
			}
		}
		assert.Equal(t, want, missing, actions)
	}
}

func TestEffectsWithoutARecordAreCounted(t *testing.T) {
	const stray = "effects without a record in kafka.pipelines[0]"
	assert.EqualValues(t, 1, runPipeline(t, atLeastOnce, "a x; b x y").Contents.Get(stray))
	assert.Zero(t, runPipeline(t, atLeastOnce, "b x; a x").Contents.Get(stray))
}
