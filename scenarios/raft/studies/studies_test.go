package studies_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/scenarios/internal/measured"
	"github.com/seedbed-sim/seedbed/scenarios/raft/studies"
)

var all = measured.Studies(studies.Studies())

// Each range of timeouts has the median and the mean that the paper has, but for a few percent. Of a single timeout there are few
// trials, and it depends on how late timers fire.
func TestElectionsTakeAsLongAsPublished(t *testing.T) {
	testtier.Long(t)
	r := all.Run(t, "raft/election", 1)
	require.Len(t, r.Rows, 10)
	for i, c := range r.Design.Cases {
		within := 0.1
		if c.Words[0] == "150-150" {
			within = 0.4
		}
		for k, name := range []string{"median", "mean"} {
			require.InEpsilon(t, c.Published[k], r.Rows[i].Values[k].Mean, within, "%s of %s", name, c.Words[0])
		}
	}
}

// No election is over before a timeout, and curves rise from none to all.
func TestElectionCurves(t *testing.T) {
	d, err := all.Design(t, "raft/election", "--timeouts", "20-40,100-100", "--trials", "30", "--servers", "7")
	require.NoError(t, err)
	require.Nil(t, d.Cases[0].Published, "the paper has five servers")
	r := measured.Result(t, d, 2, 2)
	require.Equal(t, r.Rows, measured.Result(t, d, 2, 1).Rows)
	for i, least := range []float64{20, 100} {
		before := 0.0
		for k, e := range r.Rows[i].Trace {
			require.GreaterOrEqual(t, e.Mean, before)
			if before = e.Mean; d.Plot.Times[k] < least/2 {
				require.Zero(t, e.Mean, "the leader crashed half of a timeout after its heartbeat, or sooner")
			}
		}
		require.InDelta(t, 1, before, 1e-9)
	}
	var svg bytes.Buffer
	require.NoError(t, r.Draw(&svg, "svg"))
	require.Contains(t, svg.String(), ">20-40 ms<")
}

// A slower disk costs more than its writes: while a candidate writes, others become candidates.
func TestSlowDisksSplitVotes(t *testing.T) {
	r := all.Run(t, "raft/election", 1, "--trials", "200", "--timeouts", "150-155", "--sync", "1ms")
	slow := all.Run(t, "raft/election", 1, "--trials", "200", "--timeouts", "150-155", "--sync", "10ms")
	require.Greater(t, slow.Rows[0].Values[0].Mean, 5*r.Rows[0].Values[0].Mean)
}

func TestElectionStudyRefuses(t *testing.T) {
	for flags, want := range map[string]string{
		"--timeouts 150":           `--timeouts: "150" is not a range; give milliseconds from 1 to 1000, such as 150-300`,
		"--timeouts 12-24,300-150": `--timeouts: "300-150" is not a range; give milliseconds from 1 to 1000, such as 150-300`,
		"--timeouts 0-5":           `--timeouts: "0-5" is not a range; give milliseconds from 1 to 1000, such as 150-300`,
		"--timeouts 150-1001":      `--timeouts: "150-1001" is not a range; give milliseconds from 1 to 1000, such as 150-300`,
		"--timeouts=":              "--timeouts: give one or more ranges, such as 150-300",
		"--timeouts 12-24 --sync 12ms": "--timeouts: 12-24 ms leaves no time for a message, a write and an answer, which take 12.4ms with this " +
			"--latency and --sync",
		"--trials 0":     "--trials: 0 is out of range; use 1 to 100000",
		"--servers 2":    "--servers: 2 is out of range, because a quorum must survive the leader; use 3 to 64",
		"--servers 65":   "--servers: 65 is out of range, because a quorum must survive the leader; use 3 to 64",
		"--latency -1ms": "--latency: -1ms is out of range; use 0s to 1s",
		"--sync 2s":      "--sync: 2s is out of range; use 0s to 1s",
	} {
		_, err := all.Design(t, "raft/election", strings.Fields(flags)...)
		require.EqualError(t, err, want)
	}
}
