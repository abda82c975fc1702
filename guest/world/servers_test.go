package world

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func TestAServerGetsItsPasswordAndTimeToMigrate(t *testing.T) {
	testtier.Long(t)
	if _, err := guest.OpenCommand("redis-server"); err != nil {
		t.Skip("it needs native programs and Debian's redis-server")
	}
	d := newChoresDirectory(t)
	r := runWithFaults(d.mustOpen(`command: [sh, -c, 'echo "$REDIS_PASSWORD"; sleep 40; echo migrated; exit 1']
nodes: 1
services: {redis: {password: 'a{name}'}}
clients: {port: 80, count: 1, operations: {put: 'PUT /{value}', get: GET /}}`), killFirstNode)
	assert.Regexp(t, `^[^{]*a\{name\}[^{]*migrated`, r.lines, "the first start is not killed")
}
