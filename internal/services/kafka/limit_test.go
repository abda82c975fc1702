package kafka

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestProducingBeyondTheLimitEndsTheRun(t *testing.T) {
	for batches, want := range map[int]string{2: "", 3: "services.kafka.max_total_mb"} {
		settings := smallConfig()
		settings.MaxTotalMB = 1
		r := runCluster(t, settings, func(c *testCluster) {
			for range batches {
				c.connect(1).call(produce("a", strings.Repeat("x", 400_000)))
			}
		})
		assert.Equal(t, want, r.Symptom, r.Line())
	}
}
