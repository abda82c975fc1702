package redis_test

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// everyType stores the IDs x and y in each form that a pipeline can read.
const everyType = `for id in x y; do
	echo "sadd set $id"; echo "rpush list $id"; echo "hset hash $id 1"; echo "zadd zset 1 $id"; echo "xadd stream * key k id $id"
	echo "set [a]:$id:z 1"; echo "hset job:9$id id $id"
done | redis-cli -h redis
redis-cli -h redis "$@"`

const everyPipeline = `
      - {from: {key: stream, field: id}, to: {key: list}, guarantee: exactly-once, ordered: true}
      - {from: {key: set}, to: {key: hash, match: '(\w) 1'}}
      - {from: {key: zset}, to: {key: '[a]:*:z'}, guarantee: mirror}
      - {from: {key: 'job:*', field: id}, to: {key: hash}}`

func runPipelines(t *testing.T, pipelines, lastCommand string) harness.Result {
	t.Helper()
	if _, err := guest.OpenCommand("redis-server"); err != nil {
		t.Skip("it needs native programs and Redis")
	}
	dir := t.TempDir()
	spec := "workload: {command: sh ./load.sh " + lastCommand + "}\nrecovery: 8s\nservices:\n  redis:\n    pipelines: " + pipelines
	require.NoError(t, os.WriteFile(filepath.Join(dir, "seedbed.yaml"), []byte(spec), 0o644))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "load.sh"), []byte(everyType), 0o644))
	w, err := world.Read(filepath.Join(dir, "seedbed.yaml"))
	require.NoError(t, err)
	s, err := w.Scenario(t.Context(), io.Discard)
	require.NoError(t, err)
	return s.Run(s.Calm(s.Space.Nodes.Min), harness.Options{})
}

func TestPipelinesReadEveryType(t *testing.T) {
	testtier.Long(t)
	r := runPipelines(t, everyPipeline, "ping")
	require.Equal(t, "valid", r.Line())
	for i := range strings.Count(everyPipeline, "\n") {
		assert.EqualValues(t, 2, r.Coverage.Get(fmt.Sprintf("redis.pipelines[%d] has effects", i)), i)
	}
}

func TestPipelinesNameTheElement(t *testing.T) {
	testtier.Nightly(t)
	for command, want := range map[string]string{
		"rpush list x":        `"x" has 2 effects in the key list`,
		"rpoplpush list list": `"y" took effect before "x"`,
		"hset hash y 2":       `"y" has no effect in the key hash`,
		"zrem zset x":         `"x" is in the key [a]:*:z, but not in the key zset`,
	} {
		assert.Contains(t, runPipelines(t, everyPipeline, command).Detail, want)
	}
	for from, want := range map[string]string{
		"{key: set, field: id}":     "WRONGTYPE set is a set",
		"{key: set, database: 99}":  "ERR DB index is out of range",
		"{key: set}, ordered: true": "ordered needs",
	} {
		r := runPipelines(t, "[{to: {key: list}, from: "+from+"}]", "ping")
		assert.ErrorContains(t, r.Err, "line 5: services.redis.pipelines[0].from: "+want)
	}
}
