package redis_test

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
	"github.com/seedbed-sim/seedbed/internal/services/redis"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// seeded is the configuration of most tests, which so share one setup.
const seeded = `init: seed
    password: "it's @ {name}"
    users: {reader: {password: pw, rules: "~* +@read"}}
    settings: {maxclients: 42, save: ""}`

var (
	proxy  = nemesis.Target{All: true}
	server = nemesis.Target{Node: 1}
)

func skipWithoutServer(t *testing.T) {
	t.Helper()
	if _, err := guest.OpenCommand("redis-server"); err != nil {
		t.Skip("it needs native programs and Debian's redis-server")
	}
}

// openCase returns a spec whose workload is a function of cases.sh. The service's fields begin in line 4.
func openCase(t *testing.T, fields, call string) (*harness.Scenario, error) {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata")))
	file := filepath.Join(dir, "seedbed.yaml")
	require.NoError(t, os.WriteFile(file, []byte("workload: {command: sh ./cases.sh "+call+"}\nservices:\n  redis:\n    "+fields), 0o644))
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

func during(fromSecond, untilSecond int, f nemesis.Fault) nemesis.Event {
	return nemesis.Event{At: time.Duration(fromSecond) * time.Second, Until: time.Duration(untilSecond) * time.Second, Fault: f}
}

func TestClientsSeeTheConfiguredServer(t *testing.T) {
	testtier.Long(t)
	runCase(t, seeded, "configuration")
}

func TestAWriteWithoutAReplyHasEitherOutcome(t *testing.T) {
	testtier.Long(t)
	runCase(t, seeded, "lost_replies 3", during(0, 9, redis.LostReply{Target: proxy}))
	runCase(t, seeded, "lost_replies", during(0, 9, redis.LostReply{Target: proxy, Drop: true}))
}

func TestASlowWriteIsOvertaken(t *testing.T) {
	testtier.Long(t)
	runCase(t, seeded, "slow_write", during(0, 9, redis.SlowWrite{Target: proxy, By: 2 * time.Second}))
}

func TestBlockedAndSubscribedClientsAreKilled(t *testing.T) {
	testtier.Long(t)
	kill := redis.KillClient{Target: proxy, Pick: 3}
	runCase(t, seeded, "killed", nemesis.Event{At: time.Second, Fault: kill}, nemesis.Event{At: 2 * time.Second, Fault: kill})
}

func TestTheDefaultsAreDurable(t *testing.T) {
	testtier.Long(t)
	crash := during(1, 2, nemesis.LoseUnsynced{Crash: nemesis.Crash{Target: server}})
	runCase(t, seeded, "survives_crash written", crash)
	runCase(t, "{init: seed, settings: {appendonly: no}}", "survives_crash", crash)
}

func TestATornLogDamagesNoValue(t *testing.T) {
	testtier.Long(t)
	var crashes []nemesis.Event
	for at := time.Duration(0); at < 16*time.Second; at += time.Second {
		torn := nemesis.TornWrite{Crash: nemesis.Crash{Target: server, Sync: sim.InsideSync, AnySync: true}}
		crashes = append(crashes, nemesis.Event{At: at, Until: at + 600*time.Millisecond, Fault: torn})
	}
	runCase(t, seeded, "torn_values", crashes...)
}

func TestAFailoverLosesAnAcknowledgedWrite(t *testing.T) {
	testtier.Long(t)
	const replicated = seeded + "\n    replicas: 1"
	faults := []nemesis.Event{during(1, 8, redis.SentinelFailover{Target: proxy}), during(8, 15, redis.LostReply{Target: proxy})}
	first := runCase(t, replicated, "failover", faults...)
	assert.Equal(t, first, runCase(t, replicated, "failover", faults...), "one seed, one hash")
}

func TestWrongFieldsAreRefused(t *testing.T) {
	for fields, want := range map[string]string{
		"init: missing.redis":              "no such file or directory; name a file",
		"settings: {requirepass: x}":       "use its field password",
		"settings: {cluster-enabled: yes}": "does not run Redis Cluster",
		"users: {seedbed: x}":              "choose another name",
		"master_name: cache":               "replicas: 2",
		"{replicas: 1, port: 26379}":       "leads to redis-sentinel-1",
		"faults: {with: [redis_failover]}": "needs more than one server",
	} {
		_, err := openCase(t, fields, "true")
		assert.ErrorContains(t, err, "line 4: services.redis.", fields)
		assert.ErrorContains(t, err, want, fields)
	}
}

func TestSetupErrorsHaveTheirPlaceAndTheServersMessage(t *testing.T) {
	testtier.Long(t)
	skipWithoutServer(t)
	for fields, want := range map[string]string{
		"init: broken.redis":          `init: broken.redis:3: "ERR value is not an integer or out of range"$`,
		"settings: {apendonly: yes}":  `settings.apendonly: 'apendonly yes': Bad directive or wrong number of arguments$`,
		"users: {x: {rules: +@raed}}": `users.x: .*raed`,
		"modules: /missing.so":        `modules: Module /missing.so failed to load`,
		"root: seed":                  `root: .*shell`,
	} {
		_, err := openCase(t, fields, "true")
		require.Error(t, err, fields)
		assert.Regexp(t, "line 4: services.redis."+want, err.Error())
	}
}
