package world

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// The workload exits once n1 listens, which it does when it has read what n2 wrote in a partition. Only TCP's retransmission delivers that.
func TestRecoveryAllowsForTCPBackoff(t *testing.T) {
	testtier.Long(t)
	open := func(n1 string) *harness.Scenario {
		w := mustReadText(t, `
program: .
recovery: 4s
nodes: {n1: {args: `+n1+`}, n2: {args: hold=n1:7000}}
workload: {program: ., args: reach=n1:80 exit=0}`)
		w.Folder = "testdata/habits"
		s, err := w.Scenario(t.Context(), os.Stderr)
		require.NoError(t, err)
		s.Tail = 0 // so that a run ends with its last wait
		return s
	}
	correct, stuck := open("read=:7000 listen=:80"), open("read=:7000")
	var longest time.Duration
	for _, until := range []time.Duration{10 * time.Second, 35 * time.Second, 70 * time.Second, 140 * time.Second} {
		p := correct.Calm(2, nemesis.Event{At: 2 * time.Second, Until: until, Fault: nemesis.Isolate{Target: firstNode}})
		p.Duration = until
		r := correct.Run(p, harness.Options{})
		assert.Equal(t, "valid", r.Line(), until)
		longest = max(longest, time.Duration(r.Virtual)-until)
		assert.Equal(t, `eventually "the workload ends"`, stuck.Run(p, harness.Options{}).Property, until)
	}
	assert.Greater(t, longest, 30*time.Second, "the backoff is far longer than the recovery")
}

func TestCrashLoopsOfAnyPeriodAreFound(t *testing.T) {
	const looping = `eventually "all programs run"`
	for args, want := range map[string]string{
		"sleep=4s exit=1":         looping,
		"sleep=17s exit=1":        looping,
		"sleep=2m exit=1":         looping,
		"sleep=40s exit=0":        "", // a periodic job
		"thrice sleep=15s exit=1": "", // it recovers in time
		"once sleep=2m exit=1":    "", // one late failure is no loop
	} {
		w := mustReadText(t, "program: .\nnodes: 1\nargs: "+args)
		w.Folder = "testdata/habits"
		s, err := w.Scenario(t.Context(), os.Stderr)
		require.NoError(t, err)
		r := s.Run(s.Calm(1), harness.Options{})
		assert.Equal(t, want, r.Property, "%s: %s", args, r.Detail)
	}
}
