package studies_test

import (
	"bytes"
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/scenarios/dynamo/studies"
	"github.com/seedbed-sim/seedbed/scenarios/internal/measured"
)

var all = measured.Studies(studies.Studies())

// With the same latencies, the store is as stale as the formula has it, write for write.
func TestTheStoreIsAsStaleAsTheFormula(t *testing.T) {
	testtier.Long(t)
	for _, args := range [][]string{{"--r", "1,2,3", "--w", "1,2,3"}, {"--n", "5", "--r", "1,2", "--w", "1,3"}, {"--n", "1"}} {
		r := all.Run(t, "dynamo/staleness", 1, append(args, "--writes", "1000")...)
		for i := 0; i < len(r.Rows); i += 2 {
			store, formula, name := r.Rows[i], r.Rows[i+1], strings.Join(r.Design.Cases[i].Words, " ")
			require.Equal(t, append(r.Design.Cases[i].Words[:4:4], "formula"), r.Design.Cases[i+1].Words)
			last := len(store.Values) - 1
			for k := range last {
				assert.InDelta(t, formula.Values[k].Mean, store.Values[k].Mean, 0.2, name)
			}
			assert.InDelta(t, formula.Values[last].Mean, store.Values[last].Mean, 0.005*formula.Values[last].Mean, name)
			for k := range store.Trace {
				assert.InDelta(t, formula.Trace[k].Mean, store.Trace[k].Mean, 0.003, name)
			}
		}
	}
}

// Quorums that meet are never stale, and others are less so the more owners a read or a write waits for.
func TestLargerQuorumsAreFresher(t *testing.T) {
	testtier.Long(t)
	m := measured.Means(all.Run(t, "dynamo/staleness", 1, "--r", "1,2,3", "--w", "1,2,3", "--writes", "1000"))
	for _, profile := range []string{"LNKD-SSD", "LNKD-DISK", "YMMR", "WAN"} {
		for _, quorums := range []string{"2 2", "1 3", "3 1", "3 3"} {
			require.Equal(t, []float64{100, 100, 100, 100, 0}, m[profile+" 3 "+quorums+" store"])
		}
		one := m[profile+" 3 1 1 store"][0]
		require.Less(t, one, m[profile+" 3 2 1 store"][0])
		require.Less(t, one, m[profile+" 3 1 2 store"][0])
	}
}

func TestReadsAreAsStaleAsPublished(t *testing.T) {
	testtier.Long(t)
	r := all.Run(t, "dynamo/staleness", 1, "--profile", "LNKD-SSD,LNKD-DISK", "--writes", "20000")
	for _, i := range []int{0, 2} {
		require.InDelta(t, r.Design.Cases[i].Published[0], r.Rows[i].Values[0].Mean, 2)
	}
}

// Without replicas, what nodes have is the sum of so many out of all gaps between random places: the deviation of a beta distribution.
func TestVirtualNodesSpreadKeys(t *testing.T) {
	testtier.Long(t)
	r := all.Run(t, "dynamo/balance", 100, "--n", "1", "--tokens", "1,8,64", "--keys", "20000")
	for i, tokens := range []float64{1, 8, 64} {
		require.InEpsilon(t, 100*math.Sqrt(9/(10*tokens+1)), r.Rows[i].Values[2].Mean, 0.1)
	}
}

func TestWhoJoinsTakesItsShare(t *testing.T) {
	testtier.Long(t)
	r := all.Run(t, "dynamo/balance", 100, "--nodes", "5,20", "--tokens", "16", "--keys", "5000")
	for i, share := range []float64{100. / 6, 100. / 21} {
		moves, theory := r.Rows[i].Values[3], r.Rows[i].Values[4]
		require.InDelta(t, share, theory.Mean, 1e-9)
		require.InDelta(t, share, moves.Mean, 2*moves.Half)
		require.Less(t, moves.Half, share/10)
	}
}

func TestDynamoStudiesRefuse(t *testing.T) {
	for study, refusals := range map[string]map[string]string{
		"dynamo/staleness": {
			"--profile LNKD":     `--profile: unknown profile "LNKD"; choose from LNKD-SSD, LNKD-DISK, YMMR, WAN`,
			"--profile=":         "--profile: name one or more of LNKD-SSD, LNKD-DISK, YMMR, WAN",
			"--n 21":             "--n: 21 is out of range; use 1 to 20",
			"--r 1,4":            "--r: cannot wait for 4 of 3 owners; use 1 to 3",
			"--w 0":              "--w: cannot wait for 0 of 3 owners; use 1 to 3",
			"--after 1ms,2m":     "--after: 2m0s is out of range; use 0s to 1m",
			"--writes 999":       "--writes: 999 is out of range; use 1000 to 1000000",
			"--n 2 --r 1 --w 3 ": "--w: cannot wait for 3 of 2 owners; use 1 to 2",
		},
		"dynamo/balance": {
			"--n 0":          "--n: 0 is out of range; use 1 to 20",
			"--nodes 10,2":   "--nodes: 2 is out of range for 3 owners per key; use 3 to 1000",
			"--tokens 0":     "--tokens: 0 is out of range; use 1 to 1000",
			"--partitions 0": "--partitions: 0 is out of range; use 1 to 1000000",
			"--keys 0":       "--keys: 0 is out of range; use 1 to 100000000",
		},
	} {
		for flags, want := range refusals {
			_, err := all.Design(t, study, strings.Fields(flags)...)
			require.EqualError(t, err, want)
		}
	}
}

func TestDynamoStudiesDraw(t *testing.T) {
	for study, curve := range map[string]string{
		"dynamo/staleness --writes 1000 --profile WAN": "WAN 3 1 1, formula",
		"dynamo/balance --keys 100 --nodes 5,10":       "10 nodes",
	} {
		words := strings.Fields(study)
		var svg bytes.Buffer
		require.NoError(t, all.Run(t, words[0], 2, words[1:]...).Draw(&svg, "svg"))
		require.Contains(t, svg.String(), ">"+curve+"<")
	}
}
