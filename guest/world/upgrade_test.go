package world

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
)

func TestTheNextVersionGetsTheSameDisk(t *testing.T) {
	testtier.Long(t)
	w, err := Read("testdata/rolling-upgrade/seedbed.yaml")
	require.NoError(t, err)
	r := openWithOutput(t, w).RunSeed(1, harness.Options{})
	assert.Equal(t, `eventually "all programs run"`, r.Property)
	assert.Regexp(t, `program \(version 2\) exited .* unknown format`, r.Detail)
}

const pinging = `
nodes: 3
args: -peers {peers:{name}}
output: [{match: cannot decode, never: peers understand each other}]
recovery: 5s
`

func TestIncompatibleFormatsShrinkToOneUpgrade(t *testing.T) {
	testtier.Long(t)
	for args, property := range map[string]string{
		"-format 2 -reads 2":  `eventually "all programs run"`,
		"-wire 2 -decodes 12": `always "peers understand each other"`,
	} {
		s := openFleet(t, pinging+"upgrade: {args: "+args+"}")
		failed := findViolation(s, 50)
		require.NotNil(t, failed, args)
		assert.Equal(t, property, failed.Property)
		shrunk, err := s.Shrink(t.Context(), failed, harness.ShrinkOptions{Workers: 1, Runs: 60})
		require.NoError(t, err)
		require.Len(t, shrunk.Plan().Faults, 1, shrunk.Plan())
		assert.IsType(t, Upgrade{}, shrunk.Plan().Faults[0].Fault)
	}
}

func TestOnlyARollbackFindsAFormatThatTheOldVersionCannotRead(t *testing.T) {
	testtier.Long(t)
	const spec = pinging + "upgrade: {args: -format 2 -reads 12}\n"
	assert.NotNil(t, findViolation(openFleet(t, spec), 50))
	s := openFleet(t, spec+"rollback: false")
	assert.Nil(t, findViolation(s, 10))
	assert.ErrorContains(t, s.Check(planOf(s, Upgrade{Node: 1, Version: 2}, Upgrade{Node: 1, Version: 1})), "the spec has rollback: false")
}

func TestUpgradesReachNodesThatAreDownOrIgnoreSIGTERM(t *testing.T) {
	testtier.Long(t)
	s := openFleet(t, "nodes: {a: {args: -stubborn}, b: {}}\nupgrade: {args: -batch 2}")
	p := planOf(s, Upgrade{Node: 1, Version: 2}, nemesis.Crash{Target: nemesis.Target{Node: 2}}, Upgrade{Node: 2, Version: 2})
	p.Faults[1].Until = p.Faults[2].At + time.Second
	r, lines := runLogged(t, s, p)
	assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)
	assertInOrder(t, lines, "a: got terminated", "a: starts on a used disk with -batch 2 -stubborn", "b: starts on a used disk with -batch 2")
}

func TestRolloutsKeepToAdjacentVersions(t *testing.T) {
	w := mustReadText(t, head+"versions: [v1.0.0, a.b/c@v2.0.0, .]")
	assert.Equal(t, []Version{{Revision: "v1.0.0"}, {Module: "a.b/c@v2.0.0"}, {Program: "."}}, w.Versions)
	space := w.faultSpace()
	for seed := range uint64(200) {
		require.NoError(t, describeScenario(w).Fits(space.Draw(seed)))
	}
	p := nemesis.Plan{Nodes: len(w.Nodes), Faults: []nemesis.Event{{Fault: Upgrade{Node: 1, Version: 3}}}}
	assert.ErrorContains(t, describeScenario(w).Fits(p), "only adjacent versions may meet")
}
