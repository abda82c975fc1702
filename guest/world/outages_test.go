package world

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/nemesis"
)

func TestLongOutagesOutlastTheUsualFaults(t *testing.T) {
	countLongPartitions := func(f Faults) (count int) {
		f.Time, f.AllEnd = 5*time.Minute, true
		space := (&World{Name: "outages", Program: "-", Nodes: Count(3), Faults: f}).faultSpace()
		for seed := range uint64(40) {
			for _, e := range space.Draw(seed + 1).Faults {
				if _, ok := e.Fault.(nemesis.Partition); ok && e.Until-e.At >= 30*time.Second {
					count++
				}
			}
		}
		return count
	}
	assert.Zero(t, countLongPartitions(Faults{}))
	assert.Greater(t, countLongPartitions(Faults{LongOutages: time.Minute}), 10)
	assert.Zero(t, countLongPartitions(Faults{LongOutages: time.Minute, Without: []string{"partition"}}))
}
