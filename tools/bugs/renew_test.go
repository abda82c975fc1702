package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// fakeSeedbed treats a plan as its own result and story. Searches find the files nearby and swept, and shrink gives shrunk.
const fakeSeedbed = `#!/bin/sh
echo "$*" >>commands
for last; do :; done
case "$*" in
run*|explain*) cat "$2"; exit 1;;
verify*--scenario*) cat fixed;;
verify*--out*) cp "$2" "$last"; echo {};;
verify*) [ -f nearby ] && echo "{\"example\": {}, \"failing_plan\": $(cat nearby)}" || echo {};;
sweep*) [ -f swept ] && echo "{\"findings\": [$(cat swept)]}" || echo {};;
plan*) cp swept "$last";;
shrink*) cp shrunk "$last";;
esac
`

const stalePlan = `{"seed": "1", "verdict": "valid", "faults": [{"fault": {"kind": "crash"}}]}`

func makeFailingPlan(detail, fault string) string {
	return `{"seed": "7", "verdict": "invalid", "detail": "` + detail + `", "faults": [{"fault": {"kind": "` + fault + `"}}]}`
}

// newFakeRenewal has a budget that its first batch uses up.
func newFakeRenewal(t *testing.T, b bug, files map[string]string) *renewal {
	t.Chdir(t.TempDir())
	b.Name = "a"
	b.Failure = "lost"
	r := &runner{seedbed: "./seedbed", scratch: t.TempDir(), budget: 2 * time.Nanosecond, ctx: t.Context(), log: t.Output()}
	n := &renewal{runner: r, bug: b, file: b.listPlans()[0]}
	files["seedbed"] = fakeSeedbed
	files[n.file] = stalePlan
	require.NoError(t, os.MkdirAll(filepath.Dir(n.file), 0o777))
	for name, content := range files {
		require.NoError(t, os.WriteFile(name, []byte(content), 0o755))
	}
	return n
}

func TestRenewalAcceptsOnlyTheSameBug(t *testing.T) {
	large, small, other := makeFailingPlan("lost 100", "crash"), makeFailingPlan("lost 1", "crash"), makeFailingPlan("hangs", "crash")
	for name, c := range map[string]struct {
		bug                         bug
		nearby, shrunk, fixed, want string
	}{
		"shrunk":           {bug{}, large, small, "", small},
		"shrinking drifts": {bug{}, large, other, "", large},
		"other failure":    {bug{}, other, small, "", stalePlan},
		"other cause":      {bug{Cause: "fsync"}, large, small, "", stalePlan},
		"fixed passes":     {bug{FixedIn: "v2"}, large, small, "{}", small},
		"fixed fails":      {bug{FixedIn: "v2"}, large, small, `{"example": {}}`, stalePlan},
		"fixed is masked":  {bug{FixedIn: "v2"}, large, small, `{"others": [{"method": "schedules", "schedules": 20}]}`, stalePlan},
		"fixed cannot run": {bug{FixedIn: "v2"}, large, small, "", stalePlan},
	} {
		t.Run(name, func(t *testing.T) {
			n := newFakeRenewal(t, c.bug, map[string]string{"nearby": c.nearby, "shrunk": c.shrunk, "fixed": c.fixed})
			_, err := n.renewPlan()
			assert.Equal(t, c.want == stalePlan, err != nil, "%v", err)
			assert.Equal(t, c.want, readFile(t, n.file))
		})
	}
}

func TestResumedSweepNeedsTheOldKindsOfFaults(t *testing.T) {
	for _, c := range []struct {
		fault                 string
		isAmbiguous, accepted bool
	}{{"crash", false, true}, {"disk_full", false, false}, {"crash", true, false}} {
		plan := makeFailingPlan("lost", c.fault)
		n := newFakeRenewal(t, bug{}, map[string]string{"swept": plan, "shrunk": plan})
		require.NoError(t, n.loadProgress())
		n.progress.NearbyCPU = n.budget / 2
		n.progress.Seeds = 4
		require.NoError(t, n.saveProgress())

		resumed := renewal{runner: n.runner, bug: n.bug, file: n.file, isAmbiguous: c.isAmbiguous}
		_, err := resumed.renewPlan()
		assert.Equal(t, c.accepted, err == nil, "%+v: %v", c, err)
		assert.Equal(t, c.accepted, readFile(t, n.file) == plan)
		assert.Contains(t, readFile(t, "commands"), "--seeds 5-")
	}
}

func TestRenewalContinuesAfterAMiss(t *testing.T) {
	n := newFakeRenewal(t, bug{}, map[string]string{plansDirectory + "b.json": makeFailingPlan("lost", "crash")})
	var out strings.Builder
	err := n.applyToAll([]bug{n.bug, {Name: "b", Failure: "lost"}}, func(b bug) (string, error) { return n.renewPlans(b, nil) }, &out)
	assert.EqualError(t, err, "1 of 2 failed: a")
	assert.Regexp(t, `FAIL  a: .*not found.*\nok    b: reproduced`, out.String())
}
