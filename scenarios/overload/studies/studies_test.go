package studies_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/scenarios/internal/measured"
	"github.com/seedbed-sim/seedbed/scenarios/overload/studies"
)

var all = measured.Studies(studies.Studies())

// The longest queues take 40 million requests for a mean that is good to 2 %, so they get a tenth of them here.
func TestQueuesAreAsInTheory(t *testing.T) {
	testtier.Nightly(t)
	for loads, within := range map[string]float64{"50,80": 2, "95": 6} {
		seeds := uint64(8)
		if loads == "95" {
			seeds = 1
		}
		for i, row := range all.Run(t, "overload/queueing", seeds, "--loads", loads).Rows {
			assert.InDelta(t, 0, row.Values[2].Mean, within, "%s, row %d", loads, i)
		}
	}
}

// The same load has another result after a surge, unless retries have a budget.
func TestHysteresis(t *testing.T) {
	testtier.Long(t)
	m := measured.Means(all.Run(t, "overload/hysteresis", 3, "--loads", "20,80"))
	for _, row := range []string{"none 20 before", "none 20 after", "budget 20 after"} {
		assert.InDelta(t, 20, m[row][0], 2, row)
	}
	for _, row := range []string{"none 80 before", "budget 80 before", "budget 80 after"} {
		assert.InDelta(t, 80, m[row][0], 4, row)
	}
	assert.Less(t, m["none 80 after"][0], 1.0)
	assert.InDelta(t, 4, m["none 80 after"][1], 0.1, "each user asks four times")
}

func TestRecovery(t *testing.T) {
	testtier.Long(t)
	m := measured.Means(all.Run(t, "overload/recovery", 3, "--capacity", "150,800", "--defence", "none,backoff,budget,breaker,limit,newest-first,budget+limit"))
	for row, back := range map[string]float64{"none 150": 0, "none 800": 100, "backoff 150": 0, "breaker 150": 100, "limit 150": 100, "budget 150": 0, "budget+limit 150": 100, "newest-first 150": 100} {
		assert.InDelta(t, back, m[row][0], 0, row)
	}
}

func TestAttemptsMultiply(t *testing.T) {
	for _, row := range all.Run(t, "overload/amplification", 1, "--depth", "1,3").Rows {
		require.InEpsilon(t, row.Values[1].Mean, row.Values[0].Mean, 0.02)
	}
}

func TestOverloadStudiesRefuse(t *testing.T) {
	const names = "none, backoff, budget, breaker, deadlines, newest-first, delay, limit, aimd, gradient, bucket"
	for flags, want := range map[string]string{
		"queueing --loads 50,100":       "--loads: the queue has no mean wait at 100 %; use 1 to 99",
		"queueing --servers 1":          "--servers: must be 2 to 1000, not 1",
		"queueing --requests 1":         "--requests: 1 is out of range; use 100 to 10000000",
		"hysteresis --loads 0":          "--loads: 0 % is out of range; use 1 to 200",
		"hysteresis --defence prayer":   `--defence: unknown defence "prayer"; choose from ` + names,
		"recovery --defence limit+":     `--defence: unknown defence ""; choose from ` + names,
		"recovery --defence=":           "--defence: name one or more of " + names,
		"recovery --capacity 10":        "--capacity: 10 % is out of range; use 50 to 2000",
		"amplification --attempts 11":   "--attempts: 11 is out of range; use 1 to 10",
		"amplification --depth 1,2,3,9": "--depth: 9 is out of range; use 1 to 8",
	} {
		words := strings.Fields(flags)
		_, err := all.Design(t, "overload/"+words[0], words[1:]...)
		require.EqualError(t, err, want)
	}
}

func TestOverloadStudiesDraw(t *testing.T) {
	var svg bytes.Buffer
	require.NoError(t, all.Run(t, "overload/hysteresis", 3, "--loads", "20,80").Draw(&svg, "svg"))
	require.Contains(t, svg.String(), ">none, after<")
}
