package main

import (
	"context"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// bug is a published one. An open one has no Title, Link or What: docs/bugs/open has its report.
type bug struct {
	Name      string // of its plan, too
	Title     string
	Link      string  // where it was published
	What      string  // is wrong, in the words of a user of the library
	In, Fixed version // the second is empty if none is
	Scenario  string
	Property  string // that it breaks
	First     int    // seed that is tried; 0: 1
	// Terms separates bugs that violate the same property in the same version: whether the members that campaign
	// at the end are in oneTerm or in severalTerms. Zero matches both.
	Terms int
}

// isShownBy reports whether a plan that violates the bug's property does so because of this bug.
func (b *bug) isShownBy(ctx context.Context, p program, plan string) (bool, error) {
	if b.Terms == 0 {
		return true, nil
	}
	file := string(p) + ".trace"
	if _, err := p.command(ctx, "run", "--plan", plan, "--trace", file); err != nil {
		return false, err
	}
	t, err := trace.OpenFile(file)
	if err != nil {
		return false, err
	}
	defer t.Close()
	var faults struct{ Core []sim.NodeID }
	if err := json.Unmarshal(t.Header().Plan, &faults); err != nil {
		return false, err
	}
	campaigns := map[sim.NodeID]string{} // for each pre-candidate, the fields of its fact: only the term
	for step, err := range t.All() {
		if err != nil {
			return false, err
		}
		switch fact, fields, _ := strings.Cut(step.Text, "{"); {
		case step.Kind != sim.KindFact || len(faults.Core) > 0 && !slices.Contains(faults.Core, step.Node):
		case fact == reflect.TypeFor[replicated.BecamePreCandidate]().Name():
			campaigns[step.Node] = fields
		case strings.HasPrefix(fact, "Became"): // another role
			delete(campaigns, step.Node)
		}
	}
	terms := slices.Compact(slices.Sorted(maps.Values(campaigns)))
	return min(len(terms), severalTerms) == b.Terms, nil
}

const oneTerm, severalTerms = 1, 2

const (
	reads        = `always "a confirmed read covers what was committed before it"`
	oneLeader    = `eventually "all follow one leader"`
	linearizable = `always "linearizable"`
)

var (
	v311  = version{"github.com/coreos/etcd", "v3.1.1+incompatible", "github.com/coreos/etcd/raft", "v31.go"}
	v312  = version{"github.com/coreos/etcd", "v3.1.2+incompatible", "github.com/coreos/etcd/raft", "v31.go"}
	v3327 = version{"github.com/coreos/etcd", "v3.3.27+incompatible", "github.com/coreos/etcd/raft", "v31.go"}
	v3535 = version{"go.etcd.io/etcd/raft/v3", "v3.5.35", "go.etcd.io/etcd/raft/v3", "v35.go"}
	v360  = version{"go.etcd.io/raft/v3", "v3.6.0", "go.etcd.io/raft/v3", "v36.go"}
	v370  = version{"go.etcd.io/raft/v3", "v3.7.0", "go.etcd.io/raft/v3", ""} // as the module has it
)

var bugs = []bug{
	{
		Name:  "read-before-commit",
		Title: "A new leader serves stale reads",
		Link:  "https://github.com/etcd-io/etcd/issues/7331",
		What: "A new leader has every committed entry, but does not know the commit index until it has committed an entry of " +
			"its own term. It answered `ReadIndex` before that point, so clients read stale data.",
		In: v311, Fixed: v312, Scenario: "etcdraft/kv", Property: reads,
	},
	{
		Name:  "pre-vote-old-refusals",
		Title: "Rejections from an earlier election count forever",
		Link:  "https://github.com/etcd-io/etcd/pull/8346",
		What: "Two candidates reject each other's vote requests. With `PreVote` they start a new round, in which each would " +
			"grant its vote. But each kept the other's first response, so no leader was ever elected.",
		In: v311, Fixed: v3535, Scenario: "etcdraft/kv", Property: oneLeader, Terms: oneTerm,
	},
	{
		Name:  "pre-vote-lower-term",
		Title: "Members with different terms never elect a leader",
		Link:  "https://github.com/etcd-io/etcd/issues/8243",
		What: "With `PreVote`, a member that was partitioned has a lower term than the others, and keeps it while they " +
			"campaign. They dropped its requests and responses because of that term. If its vote was needed for a quorum, no " +
			"leader was ever elected.",
		In: v311, Fixed: v3535, Scenario: "etcdraft/kv", Property: oneLeader, Terms: severalTerms,
	},
	{
		Name:  "pre-vote-shorter-log",
		Title: "A member with a higher term and a shorter log blocks elections",
		Link:  "https://github.com/etcd-io/etcd/issues/8501",
		What: "With `PreVote`, a member with a higher term but a shorter log gets no votes. The member with the longer log " +
			"could win, but its requests were silently dropped because of their lower term, so neither became leader.",
		In: v3327, Fixed: v3535, Scenario: "etcdraft/kv", Property: oneLeader,
	},
	{
		Name:  "acknowledged-too-early",
		Title: "A single-member group acknowledges writes before they are durable",
		Link:  "https://github.com/etcd-io/etcd/issues/14370",
		What: "A member may apply committed entries while its disk write is still in progress. A single-member group treated " +
			"entries as committed as soon as they were proposed, so it acknowledged writes that a crash could still lose.",
		In: v3535, Fixed: v360, Scenario: "etcdraft/server", Property: linearizable,
	},
	{
		Name:  "read-repeated",
		Title: "A retried ReadIndex confirms unrelated reads",
		Link:  "https://github.com/etcd-io/raft/pull/397",
		What: "A follower retries a `ReadIndex` request with the same context when the response may have been lost. Delayed " +
			"responses to the heartbeats of the first request then counted for the retry, and for every request ahead of it " +
			"in the queue. A leader that had been deposed in the meantime thus confirmed its own stale reads.",
		In: v360, Fixed: v370, Scenario: "etcdraft/server", Property: reads,
	},
	{
		Name: "read-alone",
		In:   v370, Scenario: "etcdraft/alone", Property: reads,
	},
	{
		Name: "leader-abdicates",
		In:   v370, Scenario: "etcdraft/abdication", Property: oneLeader, First: 20_000_001,
	},
}
