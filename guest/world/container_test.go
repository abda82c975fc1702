package world

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// collectLines returns what testdata/habits prints after "say " in a run with just these faults.
func collectLines(t *testing.T, spec string, faults ...nemesis.Event) (lines []string) {
	t.Helper()
	s := *sweepHabits(t, spec+"\noutput: [{match: '^say ', fact: Said}]\nfaults: {time: 5s, all_end: true}", 1).Scenario
	build := s.Build
	s.Build = func(r *harness.Run) {
		build(r)
		r.World.Watch(func(step *sim.Step) {
			if printed, ok := step.Payload.(Printed); ok {
				lines = append(lines, printed.Line[len("say "):])
			}
		})
	}
	result := s.Run(s.Calm(s.Plan(1).Nodes, faults...), harness.Options{})
	require.Empty(t, result.Detail, spec)
	return lines
}

func TestForwardedPortsLeadToLiveNodes(t *testing.T) {
	const spec = "forward: {80: 'db:81', 81: db}\ngroups:\n  db: {nodes: {a: {args: 'greet=:81'}, b: {}, c: {args: 'greet=:81'}}}\n  app: "
	for app, want := range map[string][]string{
		"{args: 'sleep=1s ask=127.0.0.1:80 ask=[::1]:80'}":            {"c at 127.0.0.1:80", "a at [::1]:80"},
		"{args: 'sleep=1s ask=127.0.0.1:81', forward: {81: a}}":       {"a at 127.0.0.1:81"},
		"{args: 'sleep=1s greet=:80 ask=127.0.0.1:80'}":               {"app1 at 127.0.0.1:80"},
		"{args: 'sleep=1s ask=app1:80 ask=127.0.0.1:82'}":             {"no answer", "no answer"},
		"{}\nworkload: {program: ., args: 'sleep=6s ask=:81 exit=0'}": {"a at 127.0.0.1:81"},
	} {
		assert.Equal(t, want, collectLines(t, spec+app), app)
	}
}

func TestStartTimeSetsEveryClock(t *testing.T) {
	const spec = "nodes: 1\nargs: date\nworkload: {program: ., args: date exit=0}\nstart_time: "
	for _, start := range []string{"2031-05-06", "'2031-05-06'", "2031-05-05T23:00:00-03:00"} {
		assert.Equal(t, []string{"2031-05-06", "2031-05-06"}, collectLines(t, spec+start), start)
	}
}

func TestS3FollowsTheStartTime(t *testing.T) {
	lines := collectLines(t, "nodes: 1\nargs: 'fetch=s3:9000'\nservices: {s3: {buckets: [logs]}}\nstart_time: 2031-05-06")
	require.Len(t, lines, 1)
	assert.Contains(t, lines[0], "Date: Tue, 06 May 2031")
	assert.Contains(t, lines[0], "<CreationDate>2031-05-06")
}

func TestACertificateFromTheFutureGetsAHint(t *testing.T) {
	tally := sweepHabits(t, "nodes: 1\nargs: ['print=certificate is not yet valid', panic]", 1)
	failed := tally.Scenario.RunSeed(1, harness.Options{})
	assert.Contains(t, tally.Scenario.Annotate(&failed), "clocks start on 2026-01-01; set start_time")
	assert.Equal(t, []string{"certificates rejected for their dates"}, summaries(tally))
}

func TestFilesCanHaveAnEmptyDirectory(t *testing.T) {
	assert.Equal(t, []string{"[] <nil>"}, collectLines(t, "nodes: 1\nargs: list=/srv/data\nfiles: {/srv/data: ''}"))
}

func TestTheGracePeriodEndsAShutdown(t *testing.T) {
	const spec = "nodes: 1\nargs: drain=100s\nupgrade: {env: {V: 2}}\n"
	stop := nemesis.Event{At: time.Second, Until: 2 * time.Second, Fault: Stop{Target: nemesis.Target{Node: 1}}}
	upgrade := nemesis.Event{At: time.Second, Fault: Upgrade{Node: 1, Version: 2}}
	drained := []string{"drained"}
	assert.Equal(t, drained, collectLines(t, spec, stop))
	assert.Empty(t, collectLines(t, spec, upgrade))
	for _, fault := range []nemesis.Event{stop, upgrade} {
		assert.Equal(t, drained, collectLines(t, spec+"grace_period: 101s", fault))
		assert.Empty(t, collectLines(t, spec+"grace_period: 99s", fault))
	}
}

func TestAProgramThatOutlivesSIGTERMGetsARemark(t *testing.T) {
	const spec = "nodes: 1\nupgrade: {env: {V: 2}}\nfaults: {time: 20s}\n"
	slow := sweepHabits(t, spec+"args: drain=6s", 10)
	assert.Equal(t, []string{"no exit on SIGTERM"}, summaries(slow))
	assert.True(t, slow.AsExpected())
	for _, correct := range []string{"", "args: drain=4s", "args: drain=6s\ngrace_period: 7s"} {
		assert.Empty(t, sweepHabits(t, spec+correct, 10).Remarks(), correct)
	}
}

func TestContainerFieldsAreChecked(t *testing.T) {
	for field, want := range map[string]string{
		"forward: {80: db}":      `line 3: forward.80: there is no service, group or node "db"; the names are: n1`,
		"forward: {http: n1}":    `"http" is not a port`,
		"forward: {80: 'n1:0'}":  `"0" is not a port`,
		"grace_period: 2h":       "line 3: grace_period: 2h0m0s is not from",
		"start_time: now":        `line 3: start_time: "now" is neither a date`,
		"start_time: 2300-01-01": "the year 2300",
	} {
		_, err := readText(t, "program: .\nnodes: 1\n"+field)
		assert.ErrorContains(t, err, want)
	}
}
