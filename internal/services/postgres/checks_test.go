package postgres_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// billing has checks for the case bill. They begin in line 4.
const billing = `pipelines: [{from: select id from orders, to: table bills; -- all, guarantee: exactly-once}]
    invariants:
      no stray bill: select id from billed where id > 42
      all are billed: {eventually: select id from orders where id not in (table bills)}`

func runChecks(t *testing.T, checks, call string) (r harness.Result, gaps string) {
	t.Helper()
	skipWithoutServer(t)
	s, err := openCase(t, checks+"\n    "+shop+"\nrecovery: 8s", call)
	require.NoError(t, err)
	r = s.Run(s.Calm(s.Space.Nodes.Min), harness.Options{})
	for _, e := range s.Evidence {
		if e.Expect == harness.InEveryRun && r.Coverage.Get(e.Point) == 0 {
			gaps += e.Summary
		}
	}
	return r, gaps
}

func TestChecksReadTablesThatProgramsCreate(t *testing.T) {
	testtier.Long(t)
	r, gaps := runChecks(t, billing, "bill 41 42")
	assert.Equal(t, "valid", r.Line())
	assert.Empty(t, gaps)
	r, _ = runChecks(t, billing, "bill 41 42 43")
	assert.Equal(t, `always "no stray bill"`, r.Property)
	assert.Contains(t, r.Detail, `returns (id="43")`)
}

func TestChecksNameTheRow(t *testing.T) {
	testtier.Nightly(t)
	r, _ := runChecks(t, billing, "bill 41")
	assert.Contains(t, r.Detail, `"42" has no effect`)
	r, _ = runChecks(t, billing, "bill 41 42 42")
	assert.Contains(t, r.Detail, `"42" has 2 effects`)
}

func TestEmptyTablesAreNoPass(t *testing.T) {
	testtier.Nightly(t)
	_, gaps := runChecks(t, "invariants: {a: select id from outbox where id = 7}", "bill")
	assert.Equal(t, "an invariant had no data", gaps)
}

func TestAWrongQueryIsAnErrorInTheSpec(t *testing.T) {
	testtier.Nightly(t)
	for checks, want := range map[string]string{
		"invariants: {a: selct 1}":                          `invariants.a: syntax error at or near "selct"`,
		"invariants: {a: delete from outbox}":               "invariants.a: cannot execute DELETE in a read-only transaction",
		"invariants: {a: commit; delete from outbox}":       "invariants.a: must be exactly one query",
		"pipelines: [{from: table orders, to: table bils}]": `pipelines[0].to: relation "bils" does not exist`,
	} {
		r, _ := runChecks(t, checks, "bill")
		assert.ErrorContains(t, r.Err, "line 4: services.postgres."+want)
	}
}
