package world

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestDensityScalesTheNumberOfFaults(t *testing.T) {
	countFaults := func(density string) (n float64) {
		space := mustReadText(t, "program: .\nnodes: 3\nfaults: {blind: true, all_end: true, density: "+density+"}").faultSpace()
		for seed := range uint64(200) {
			n += float64(len(space.Draw(seed).Faults))
		}
		return n
	}
	assert.InDelta(t, 0.3, countFaults("30")/countFaults("100"), 0.07)
}
