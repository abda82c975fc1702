package studies

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Under steady load a cycle is the batch time and two requests. A record waits for half a cycle, and then for those requests.
func TestBatchingFollowsTheCycleTime(t *testing.T) {
	const rate, roundTrip = 200, 22 * ms
	for _, batchTime := range []time.Duration{25 * ms, 250 * ms} {
		s, err := measureBatching(1, batchTime, 20*ms, rate)
		require.NoError(t, err)
		cycle := batchTime + 2*roundTrip
		require.InEpsilon(t, 2/(rate*cycle.Seconds()), s.Values[0], 0.15)
		require.InEpsilon(t, toMillis(cycle/2+2*roundTrip), s.Values[1], 0.15)
	}
}
