package postgres_test

import (
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/services/postgres"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// shop is the configuration of most tests, which so share one setup.
const shop = `init: migrations
    user: app
    password: "it's @ secret"
    database: shop
    users: {relay: {options: replication}}
    databases: {billing: {owner: relay, init: billing.sh}}
    extensions: citext
    settings: {max_connections: 42}
    standbys: 1`

var endpoints = nemesis.Target{All: true}

func skipWithoutServer(t *testing.T) {
	t.Helper()
	installed, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if _, err := guest.OpenCommand("sh"); err != nil || len(installed) == 0 {
		t.Skip("it needs native programs and Debian's postgresql")
	}
}

// openCase returns a spec whose workload is a function of cases.sh. The service's fields begin in line 4.
func openCase(t *testing.T, fields, call string) (*harness.Scenario, error) {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata")))
	file := filepath.Join(dir, "seedbed.yaml")
	spec := "workload: {command: sh ./cases.sh " + call + "}\nservices:\n  postgres:\n    " + fields
	require.NoError(t, os.WriteFile(file, []byte(spec), 0o644))
	w, err := world.Read(file)
	if err != nil {
		return nil, err
	}
	return w.Scenario(t.Context(), io.Discard)
}

func runCase(t *testing.T, fields, call string, faults ...nemesis.Event) (hash uint64) {
	t.Helper()
	skipWithoutServer(t)
	s, err := openCase(t, fields, call)
	require.NoError(t, err)
	plan := s.Calm(s.Space.Nodes.Min, faults...)
	plan.Duration = s.Space.Duration.Max
	r := s.Run(plan, harness.Options{})
	require.NoError(t, r.Err)
	assert.Equal(t, "valid", r.Line(), call)
	return r.Hash
}

func throughout(f nemesis.Fault) nemesis.Event {
	return nemesis.Event{Until: 20 * time.Second, Fault: f}
}

func TestClientsSeeTheConfiguredServer(t *testing.T) {
	testtier.Long(t)
	runCase(t, shop, "configuration")
}

func TestALostCommitHasEitherOutcome(t *testing.T) {
	testtier.Long(t)
	runCase(t, shop, "lost_commits 5", throughout(postgres.LostCommit{Target: endpoints}))
	runCase(t, shop, "lost_commits 0", throughout(postgres.LostCommit{Target: endpoints, Rollback: true}))
}

func TestASlowCommitIsOvertakenAndOtherwiseUnchanged(t *testing.T) {
	testtier.Long(t)
	runCase(t, shop, "slow_commits", throughout(postgres.SlowCommit{Target: endpoints, By: 2 * time.Second}))
}

func TestBackendsAreTerminated(t *testing.T) {
	testtier.Nightly(t)
	runCase(t, shop, "terminate", nemesis.Event{At: time.Second, Fault: postgres.TerminateBackend{Target: endpoints, Pick: 3}})
}

func TestAStopDoesNotWaitForClients(t *testing.T) {
	testtier.Nightly(t)
	runCase(t, shop, "restart", nemesis.Event{At: 2 * time.Second, Until: 3 * time.Second, Fault: world.Stop{Target: nemesis.Target{Node: 1}}})
}

func TestTheReadEndpointLagsAndCatchesUp(t *testing.T) {
	testtier.Long(t)
	runCase(t, shop, "lag", nemesis.Event{Until: 4 * time.Second, Fault: postgres.ReplicaLag{Target: endpoints}})
}

func TestOnlyAnAsynchronousFailoverLosesAcknowledgedWrites(t *testing.T) {
	testtier.Long(t)
	failover := postgres.Failover{Target: endpoints, Lag: 2 * time.Second}
	twice := []nemesis.Event{{At: 2 * time.Second, Fault: failover}, {At: 12 * time.Second, Fault: failover}}
	runCase(t, shop+"\n    replication: asynchronous", "failovers 0", twice...)
	first := runCase(t, shop, "failovers 1", twice...)
	assert.Equal(t, first, runCase(t, shop, "failovers 1", twice...), "one seed, one hash")
}

func TestAPlanMayNotCrashTheProxy(t *testing.T) {
	testtier.Nightly(t)
	skipWithoutServer(t)
	s, err := openCase(t, shop, "true")
	require.NoError(t, err)
	crash := nemesis.Event{At: time.Second, Until: 2 * time.Second, Fault: nemesis.Crash{Target: nemesis.Target{Node: 3}}}
	assert.ErrorContains(t, s.Run(s.Calm(s.Space.Nodes.Min, crash), harness.Options{}).Err, "crash a server, such as postgres-1")
}

func TestWrongFieldsAreRefused(t *testing.T) {
	for fields, want := range map[string]string{
		"init: missing.sql":                   "missing.sql: no such file or directory; name a file",
		"settings: {port: 1}":                 "use its field port",
		"replication: asynchronous":           "standbys: 1",
		"users: {postgres: x}":                "is the service's superuser",
		"user: seedbed":                       "choose another name",
		"{root: ., image: ./x.tar}":           "keep one of the two",
		"faults: {with: [postgres_failover]}": "needs more than one server",
	} {
		_, err := openCase(t, fields, "true")
		assert.ErrorContains(t, err, "line 4: services.postgres.", fields)
		assert.ErrorContains(t, err, want, fields)
	}
}

func TestSetupErrorsHaveTheirPlaceAndTheServersMessage(t *testing.T) {
	testtier.Nightly(t) // each runs initdb
	skipWithoutServer(t)
	for fields, want := range map[string]string{
		"init: broken.sql":               `init: psql:broken.sql:2: ERROR: +type "nit" does not exist`,
		"settings: {wal_levle: logical}": `settings.wal_levle: FATAL: +unrecognized configuration parameter "wal_levle"$`,
		"settings: {wal_level: minimal}": `settings: FATAL: +WAL streaming`,
		"extensions: nothing":            `extensions: ERROR: .*nothing`,
		"root: migrations":               `root: .*shell`,
	} {
		_, err := openCase(t, fields, "true")
		require.Error(t, err, fields)
		assert.Regexp(t, "line 4: services.postgres."+want, err.Error())
	}
}
