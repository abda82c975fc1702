package nemesis

import (
	"fmt"
	"math"
	"time"
)

// Baseline records how a plan failed when it was saved, so that a later build can be compared with it. It has no effect on
// a run. The zero Baseline means that nothing was recorded.
type Baseline struct {
	Digest   string // of the real programs and their spec, as in harness.Scenario; empty for a model
	Property string // that was violated, with its quantifier
	Symptom  string // may be empty
	// Failed of Schedules other schedules had this failure. The plan's own is not counted, because it was chosen for failing.
	// Schedules is 0 if the rate was not measured.
	Failed, Schedules int
	Jitter            time.Duration // the most by which those schedules changed the time between two faults
	// SearchFailed of SearchRuns variants of the plan and fresh seeds, half of each, had the failure. They are measured only if too few
	// schedules had it for a comparison.
	SearchFailed, SearchRuns int
}

// String is the failure and its rate.
func (b Baseline) String() string {
	text := b.Property
	if b.Symptom != "" {
		text += ": " + b.Symptom
	}
	if b.Schedules > 0 {
		text += fmt.Sprintf(", in %d of %d other schedules", b.Failed, b.Schedules)
	}
	return text
}

func (b *Baseline) fields(c *Codec) {
	c.object(func() {
		c.maybe("digest", b.Digest != "", func() { c.text(&b.Digest) })
		c.field("property", func() {
			if c.text(&b.Property); b.Property == "" {
				c.fail("the property is empty; omit the baseline if the plan did not fail")
			}
		})
		c.maybe("symptom", b.Symptom != "", func() { c.text(&b.Symptom) })
		c.maybe("schedules", b.Schedules != 0, func() { integer(c, &b.Schedules, 1, math.MaxInt32) })
		c.maybe("failed", b.Schedules != 0 || b.Failed != 0, func() { integer(c, &b.Failed, 0, b.Schedules) })
		c.maybe("jitter", b.Jitter != 0, func() { c.duration(&b.Jitter) })
		c.maybe("search_runs", b.SearchRuns != 0, func() { integer(c, &b.SearchRuns, 1, math.MaxInt32) })
		c.maybe("search_failed", b.SearchRuns != 0 || b.SearchFailed != 0, func() { integer(c, &b.SearchFailed, 0, b.SearchRuns) })
	})
}
