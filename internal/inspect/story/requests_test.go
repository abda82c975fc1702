package story

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// call takes three steps: the invocation, a response from n2, and the return.
func call(id int, input string, outcome sim.Outcome) action {
	return func(r *recording) {
		op := &sim.Op{ID: id, Input: input, Outcome: outcome}
		step(sim.KindInvoke, client, op)(r)
		r.steps++
		r.Step(&sim.Step{N: r.steps, At: r.now, Kind: sim.KindDeliver, Node: client, Peer: 2})
		step(sim.KindReturn, client, op)(r)
	}
}

func TestOperations(t *testing.T) {
	checkProposals(t, (*run).proposeRequests, map[string]proposalCase{
		"the last witness is the violation": {
			outcome: trace.Outcome{Ops: []uint64{3, 6}},
			script:  script{call(1, "put", sim.Info), call(2, "get", sim.OK), call(3, "get", sim.OK)},
			want: []string{
				"essential [c1] put (#1): outcome unknown at 0.000s",
				"essential [c1] the violation: get (#2): ok at 0.000s, from n2",
			},
		},
		"the first failure after the last success": {
			outcome: noProgress,
			script:  script{call(1, "put", sim.Fail), call(2, "put", sim.OK), call(3, "put", sim.Fail), call(4, "put", sim.Info)},
			want:    []string{"likely [c1] put (#3): failed at 0.000s; no operation succeeds from now on"},
		},
	})
}

func TestStoryEndsWithItsLastWitness(t *testing.T) {
	c := proposalCase{outcome: trace.Outcome{Ops: []uint64{3}}, script: script{call(1, "get", sim.OK), crash(1)}}
	assert.EqualValues(t, 5, readTrace(t, c.record(t)).end)
}

// proposeWithTraffic has n1 receive a request in each of the steps 2 to 4, and respond to the first.
func proposeWithTraffic(r *run) []Event {
	for n := uint64(2); n <= 4; n++ {
		request := &wire.Message{Kind: wire.Request, Text: fmt.Sprint("GET /", n), From: client, To: 1, Arrived: true, Step: n}
		r.traffic.Messages = append(r.traffic.Messages, request)
	}
	r.traffic.Messages = append(r.traffic.Messages, &wire.Message{Kind: wire.Response, Text: "200", From: 1, Request: r.traffic.Messages[0]})
	return r.proposeRequests()
}

func TestUnansweredRequests(t *testing.T) {
	checkProposals(t, proposeWithTraffic, map[string]proposalCase{
		"a server stops responding": {
			outcome: noProgress,
			script:  script{sleep(0), sleep(leastWait)},
			want: []string{
				"likely [n1] receives GET /3 from c1, and never responds, nor to 1 later request",
				"plausible [n1] sends its last response: 200 for GET /2",
			},
		},
		"it has had no time": {
			outcome: noProgress,
			script:  script{sleep(0), sleep(time.Second)},
		},
		"an earlier process got them": {
			outcome: noProgress,
			script:  script{sleep(0), sleep(leastWait), start(1)},
		},
		"it never recovers": {
			outcome: noProgress,
			plan:    `"core": [2],`,
			script:  script{sleep(0), sleep(leastWait)},
		},
		"the request at the violation": {
			outcome: trace.Outcome{Step: 4, Node: 1},
			script:  script{sleep(0), sleep(0)},
			want:    []string{"plausible [n1] receives GET /4 from c1"},
		},
	})
}

func serve(from sim.NodeID, key string, effect objectstore.Effect) action {
	return step(sim.KindFact, 2, objectstore.Served{
		Client: from, Effect: effect, Request: &objectstore.Request{Op: "Put", Bucket: "b", Key: key}, Response: &objectstore.Response{Status: 200},
	})
}

func TestObjectRequests(t *testing.T) {
	checkProposals(t, (*run).proposeObjectRequests, map[string]proposalCase{
		"a fault, the retry, and the next request of that client": {
			script: script{
				serve(1, "old", 0), serve(1, "a", objectstore.IgnoredConditions),
				serve(client, "a", 0), serve(1, "a", 0), serve(1, "next", 0),
			},
			want: []string{
				"likely [n2] Put b/a from n1: 200; fault: its condition is ignored",
				"likely [n2] Put b/a from n1: 200",
				"plausible [n2] Put b/next from n1: 200",
			},
		},
		"a key that reads like a fault": {
			script: script{serve(client, "; fault: a", 0)},
			want:   []string{"plausible [n2] Put b/; fault: a from c1: 200"},
		},
	})
}
