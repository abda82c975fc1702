package world

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// operated has one node that accepts requests, as a leader would.
const operated = `
nodes: {n1: {args: -status 404}, n2: {args: -status 404}, n3: {}}
args: -peers {members:{name}}
spares: 2
spare_args: -status 200
ready: {port: 80}
recovery: 10s
operators:
  join: {request: "POST /join/{name}", port: 80, effect: join, start: after}
  learn: {request: "POST /learn/{name}", port: 80, effect: join, non_voter: true}
  promote: {request: "POST /promote/{name}", port: 80, effect: promote}
  remove: {request: "POST /remove/{name}/at/{via}", port: 80, effect: remove}
  replace: {effect: replace}
  snapshot: {request: POST /snapshot, port: 80}
  reload: {signal: HUP}
`

func act(action string, id sim.NodeID) Operate {
	return Operate{Target: nemesis.Target{Node: id}, Action: action}
}

func TestMembersJoinLeaveAndAreReplaced(t *testing.T) {
	testtier.Long(t)
	s := openFleet(t, operated)
	r, lines := runLogged(t, s, planOf(s, act("replace", 2), act("join", 4), act("remove", 1), act("learn", 5), act("promote", 5),
		act("snapshot", 3), act("reload", 2)))
	assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)
	assertInOrder(t, lines,
		"n3: serves /remove/n2/at/n3", "n3: serves /join/n2", "n2: starts on an empty disk with -peers n1,n3,n2 -status 404 -status 200",
		"n1: serves /join/n4", "n2: serves /join/n4", "n4: starts on an empty disk with -peers n1,n2,n3,n4 -status 200",
		"n2: serves /remove/n1/at/n2",
		"n5: ready", "n2: serves /learn/n5", "n2: serves /promote/n5", "n3: serves /snapshot", "n2: got hangup")
	log := strings.Join(lines, "\n")
	assert.Equal(t, 1, strings.Count(log, "n1: starts"), "a removed node stays stopped")
	assert.Equal(t, 2, strings.Count(log, "n2: starts"), "a handled signal restarts nothing")
}

func TestRemovalsLeaveAQuorumOfVoters(t *testing.T) {
	testtier.Long(t)
	s := openFleet(t, operated)
	r, _ := runLogged(t, s, planOf(s, act("learn", 4), act("remove", 1), act("remove", 2), act("replace", 2), act("remove", 4)))
	assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)
	assert.EqualValues(t, 2, r.Contents.Get("actions: remove"), "n1, and the non-voter")
	assert.Zero(t, r.Contents.Get("actions: replace"))
}

func TestDemotionsLeaveAQuorumOfVoters(t *testing.T) {
	testtier.Long(t)
	const demote = `  demote: {request: "POST /demote/{name}", port: 80, effect: demote}`
	for status, promotions := range map[string]int{"404": 1, "500": 0} { // 500 leaves the demotion in doubt
		s := openFleet(t, strings.Replace(operated, "404", status, 1)+demote)
		r, _ := runLogged(t, s, planOf(s, act("demote", 1), act("demote", 1), act("demote", 2), act("promote", 1)))
		assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)
		assert.EqualValues(t, 1, r.Contents.Get("actions: demote"), status)
		assert.EqualValues(t, promotions, r.Contents.Get("actions: promote"), status)
	}
}

func TestARemovalInDoubtDelaysTheJoin(t *testing.T) {
	testtier.Long(t)
	for status, delayed := range map[string]bool{"404": false, "500": true} {
		s := openFleet(t, strings.Replace(operated, "404", status, 1))
		p := planOf(s, act("replace", 2))
		p.Duration = 30 * time.Second
		r, _ := runLogged(t, s, p)
		assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)
		assert.EqualValues(t, 1, r.Contents.Get("actions: replace"))
		assert.Equal(t, delayed, r.Virtual > s.End(p), status)
	}
}

func TestAReplacementAfterOtherChangesRejoinsOnceFaultsAreOver(t *testing.T) {
	testtier.Long(t)
	s := openFleet(t, operated)
	p := planOf(s, act("join", 4), act("replace", 2))
	r, _ := runLogged(t, s, p)
	assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)
	assert.EqualValues(t, 1, r.Contents.Get("actions: replace"))
	assert.Greater(t, time.Duration(r.Virtual), p.Duration+20*time.Second, "the operator lets the cluster settle")
}

func TestAChangeThatNeverCompletesIsAViolation(t *testing.T) {
	testtier.Long(t)
	s := openFleet(t, strings.Replace(operated, "n3: {}", "n3: {args: -status 500}", 1))
	r, _ := runLogged(t, s, planOf(s, act("join", 4)))
	assert.Equal(t, `eventually "membership changes complete"`, r.Property)
	assert.Contains(t, r.Detail, "the action join on n4 is not complete: n1: HTTP 404; n2: HTTP 404; n3: HTTP 500")
	assert.Contains(t, reportOf(t, s, &r), "Operate{join n4}")
}

func TestAJoinInDoubtIsConfirmedByItsSubject(t *testing.T) {
	testtier.Long(t)
	for status, want := range map[string]checkers.Verdict{"500": checkers.Valid, "404": checkers.Invalid} {
		s := openFleet(t, strings.NewReplacer("n3: {}", "n3: {args: -status "+status+"}", ", start: after", "").Replace(operated))
		r, _ := runLogged(t, s, planOf(s, act("join", 4))) // only n4 accepts requests, as if it had been elected
		assert.Equal(t, want, r.Verdict, status)
	}
}

func TestASweepTellsOfActionsThatNeverSucceed(t *testing.T) {
	testtier.Long(t)
	s := openFleet(t, operated)
	r, _ := runLogged(t, s, planOf(s, act("snapshot", 1)))
	remarks := slices.DeleteFunc(s.RemarksOn(&r), func(r harness.Remark) bool { return strings.HasSuffix(r.Summary, "was never attempted") })
	require.Len(t, remarks, 1)
	assert.Equal(t, "the action snapshot never succeeded", remarks[0].Summary)
	assert.Contains(t, remarks[0].Detail, "HTTP 404 (1×)")
}

func TestMaxCountBoundsTheActionsOfAPlan(t *testing.T) {
	testtier.Long(t)
	s := openFleet(t, operated+"  rotate: {signal: USR1, max_count: 8}")
	most := map[string]int{}
	for seed := range uint64(100) {
		counts := map[string]int{}
		for _, e := range s.Plan(seed + 1).Faults {
			if o, ok := e.Fault.(Operate); ok {
				counts[o.Action]++
				most[o.Action] = max(most[o.Action], counts[o.Action])
			}
		}
	}
	assert.Equal(t, 8, most["rotate"])
	assert.Equal(t, 3, most["reload"])
}

func TestDrawnActionsRaiseNoFalseAlarm(t *testing.T) {
	testtier.Long(t)
	s := openFleet(t, strings.ReplaceAll(operated, "404", "200")+"upgrade: {args: -batch 2}")
	var done harness.Contents
	for seed := range uint64(20) {
		r, _ := runLogged(t, s, s.Plan(seed+1))
		require.Equal(t, checkers.Valid, r.Verdict, "seed %d: %s", seed+1, r.Detail)
		for _, c := range r.Contents {
			done.Add(c.Name, c.N)
		}
	}
	for _, action := range []string{"join", "learn", "remove", "replace", "snapshot", "reload"} {
		assert.Positive(t, done.Get("actions: "+action), action)
	}
	p := planOf(s, act("remove", 1))
	p.Core = []sim.NodeID{1, 2, 4, 5}
	assert.ErrorContains(t, s.Check(p), "all nodes of the cluster must be in the core")
}
