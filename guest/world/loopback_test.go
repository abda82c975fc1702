package world

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

const loopbackAdvice = "other machines cannot reach a socket that is bound to 127.0.0.1 or localhost; " +
	"have the program listen on :PORT, or on {address}:PORT in args"

func TestUnservedClientsNameALoopbackListener(t *testing.T) {
	testtier.Long(t)
	s := openStore(t, "args: -listen 127.0.0.1:80\nrecovery: 2s")
	p := s.Calm(1)
	p.Clients = 1
	r := s.Run(p, harness.Options{})
	assert.Equal(t, `eventually "clients are served"`, r.Property)
	assert.Contains(t, r.Detail, "\nbound to loopback: n1 port 80; "+loopbackAdvice)
}

func TestAFailedWorkloadNamesALoopbackListener(t *testing.T) {
	testtier.Long(t)
	tally := sweepHabits(t, "nodes: 1\nargs: listen=localhost:80\nworkload: {program: ., args: dial=n1:80 exit=1}", 1)
	require.Len(t, tally.Findings, 1)
	assert.Contains(t, tally.Scenario.RunSeed(1, harness.Options{}).Detail, "\nbound to loopback: n1 port 80; ")
}

func TestNodesThatNeverMeetNameALoopbackListener(t *testing.T) {
	testtier.Long(t)
	for _, listen := range []string{"listen=127.0.0.1:7000", "listen-udp=127.0.0.1:7000"} {
		tally := sweepHabits(t, "nodes: {n1: {args: "+listen+"}, n2: {args: send=n1:7000 dial=n1:7000, delay: 1s}}", 2)
		require.Equal(t, []string{"the nodes never exchanged a packet", "ports are bound to loopback"}, summaries(tally), listen)
		assert.Equal(t, loopbackAdvice+":\nn1 port 7000 (2×, first in seed 1)", tally.Remarks()[1].Detail)
	}
	unused := sweepHabits(t, "nodes: {n1: {args: listen=127.0.0.1:6060 listen=:7000}, n2: {args: dial=n1:7000}}", 2)
	assert.Empty(t, unused.Remarks())
}
