package raft

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// A member that hears nobody deposes one leader after the other; with PreVote and CheckQuorum it is harmless.
func TestAVoiceInTheCore(t *testing.T) {
	deaf := nemesis.Event{At: time.Second, Until: nemesis.Forever, // two, so that one of them does not lead
		Fault: nemesis.Partition{Groups: [][]sim.NodeID{{1, 2, 3}, {4, 5}}, OneWay: true}}
	p := deposed.Calm(5, deaf)
	p.Core = []sim.NodeID{1, 2, 3}
	r := deposed.Run(p, harness.Options{})
	require.Equal(t, deposed.Anomaly, r.Property)
	require.Regexp(t, `no leader lasted 1.5s, out of \d+ elected; `, r.Detail)
	r = elections.Run(p, harness.Options{})
	require.Equal(t, checkers.Valid, r.Verdict, r.Detail)
}

// A reader meets one name for an operation: that of its client's session is for the service alone. In this run, some are done once and
// come twice.
func TestRecordingsCallOperationsByTheirNumbers(t *testing.T) {
	var file, text bytes.Buffer
	_, err := keyValues.Record(keyValues.Plan(2), harness.Options{}, &file)
	require.NoError(t, err)
	r, err := trace.Open(bytes.NewReader(file.Bytes()), int64(file.Len()))
	require.NoError(t, err)
	_, last := r.Steps()
	require.NoError(t, trace.Print(&text, r.Header(), r.Window(1, last)))
	for _, named := range []string{`Request\{#\d+ `, `Response\{#\d+ `, `DuplicateSuppressed\{#\d+\}`} {
		require.Regexp(t, named, text.String())
	}
	require.NotRegexp(t, `c\d+:[0-9a-f]{8}/`, text.String())
}
