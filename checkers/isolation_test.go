package checkers

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/checkers/internal/isolation"
)

// TxnOptions.check converts these constants by value.
func TestIsolationHasTheSameConstants(t *testing.T) {
	for public, internal := range []isolation.AnomalyKind{
		Garbage: isolation.Garbage, Duplicate: isolation.Duplicate, Internal: isolation.Internal, G0: isolation.G0,
		G1a: isolation.G1a, G1b: isolation.G1b, G1c: isolation.G1c, IncompatibleOrder: isolation.IncompatibleOrder,
		LostUpdate: isolation.LostUpdate, GSingle: isolation.GSingle, GNonadjacent: isolation.GNonadjacent,
		WriteSkew: isolation.WriteSkew, G2: isolation.G2,
	} {
		assert.EqualValues(t, public, internal)
	}
	for public, internal := range []isolation.TxnOrder{
		DataOrder: isolation.DataOrder, SessionOrder: isolation.SessionOrder, RealTime: isolation.RealTime,
	} {
		assert.EqualValues(t, public, internal)
	}
}
