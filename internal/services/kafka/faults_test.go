package kafka

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

func TestALostAckHidesAStoredRecord(t *testing.T) {
	runCluster(t, smallConfig(), func(c *testCluster) {
		for i, answer := range ambiguousErrors[0].listAnswers() {
			undo, p := c.injectFault(LostAck{Request: "Produce", Answer: answer}, 1), c.connect(1)
			got := answerNothing
			if r := p.call(produce("a", "x")); r != nil {
				got = nameCode(findError(r))
			} else if p.closed {
				got = answerReset
			}
			undo()
			assert.Equal(t, answer, got)
			assert.EqualValues(t, i+1, c.ledger.End(partitionOf("a", 0)))
		}
	})
}

func TestEachRetriableErrorIsInjected(t *testing.T) {
	samples := map[kmsg.Key]kmsg.Request{}
	runScript(func(_ string, q kmsg.Request) kmsg.Response {
		samples[kmsg.Key(q.Key())] = q
		return q.ResponseKind()
	})
	samples[kmsg.Metadata], samples[kmsg.Produce] = &kmsg.MetadataRequest{Version: 9}, produce("a", "x")
	runCluster(t, smallConfig(), func(c *testCluster) {
		p := c.connect(1)
		for _, set := range retriableErrors {
			for _, code := range set.codes {
				assert.True(t, kerr.IsRetriable(kerr.ErrorForCode(int16(code))) || code == model.ConcurrentTransactions, code)
				c.injectFault(RetriableError{Request: set.name(), Code: nameCode(code), Count: 1}, 1)
				assert.Equal(t, code, findError(p.call(samples[set.key])), set.name())
			}
		}
		assert.Equal(t, []string{"stored at a-0@0"}, describeResponse(p.call(produce("a", "x"))))
	})
}

func TestInternalErrorsNeverReachClients(t *testing.T) {
	space := nemesis.DefaultSpace("kafka")
	space.Faults = []nemesis.FaultKind{nemesis.Always("kafka_error", 20)}
	drawn := map[string]bool{}
	for seed := range uint64(50) {
		for _, e := range space.Draw(seed).Faults {
			drawn[e.Fault.(RetriableError).Code] = true
		}
	}
	assert.Contains(t, drawn, "CORRUPT_MESSAGE")
	assert.NotContains(t, drawn, "NETWORK_EXCEPTION")
	assert.NotContains(t, drawn, "REPLICA_NOT_AVAILABLE")
	runCluster(t, smallConfig(), func(c *testCluster) {
		c.injectFault(RetriableError{Request: "Fetch", Code: nameCode(storageError)}, 1)
		old := fetch("a", 0, 0)
		old.Version = 5
		c.connect(1).expect(model.NotLeaderOrFollower, old)
	})
}

func TestThrottlingDelaysOldClientsAndMutesNewOnes(t *testing.T) {
	runCluster(t, smallConfig(), func(c *testCluster) {
		c.injectFault(QuotaThrottle{By: time.Second}, 1)
		for version, want := range map[int16]time.Duration{5: 2 * time.Second, 9: time.Second} {
			p, q, start := c.connect(1), produce("a", "x"), c.run.World.Now()
			q.Version = version
			p.call(q)
			assert.EqualValues(t, 1000, p.call(q).(*kmsg.ProduceResponse).ThrottleMillis)
			assert.Equal(t, want, c.run.World.Now().Sub(start).Round(time.Second))
		}
	})
}

func TestClientsNoticeClusterEvents(t *testing.T) {
	settings := smallConfig()
	settings.Brokers = 3
	for fault, want := range map[nemesis.Fault][2]model.Code{ // of a fetch and a heartbeat
		MoveLeaders{}:      {model.FencedLeaderEpoch, model.None},
		ExpireRecords{}:    {model.OffsetOutOfRange, model.None},
		MoveCoordinators{}: {model.None, model.NotCoordinator},
		ForceRebalance{}:   {model.None, model.RebalanceInProgress},
		ExpireSession{}:    {model.None, model.UnknownMemberID},
	} {
		runCluster(t, settings, func(c *testCluster) {
			found := c.connect(1).call(&kmsg.FindCoordinatorRequest{CoordinatorKey: "g"}).(*kmsg.FindCoordinatorResponse)
			topics := c.connect(1).call(&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new("a")}}}).(*kmsg.MetadataResponse).Topics
			coordinator, leader := c.connect(sim.NodeID(found.NodeID)), c.connect(sim.NodeID(topics[0].Partitions[0].Leader))
			member := joinGroup(func(_ string, q kmsg.Request) kmsg.Response { return coordinator.call(q) })
			leader.call(produce("a", "x"))
			for _, id := range c.run.Nodes {
				c.injectFault(fault, id)
			}
			c.advance(2 * time.Second)
			assert.Equal(t, want, [2]model.Code{findError(leader.call(fetch("a", 0, 0))), findError(coordinator.call(heartbeat(member, 1)))}, fault)
		})
	}
}

func TestFaultsSurviveTheirPlanFile(t *testing.T) {
	space := nemesis.DefaultSpace("kafka")
	space.Faults = nil
	for _, k := range ownFaults {
		space.Faults = append(space.Faults, nemesis.Always(k.Kind, 4))
	}
	for seed := range uint64(20) {
		var read nemesis.Plan
		p := space.Draw(seed)
		data, err := p.MarshalJSON()
		require.NoError(t, err)
		require.NoError(t, read.UnmarshalJSON(data))
		assert.Equal(t, p.Faults, read.Faults)

		p.Faults = []nemesis.Event{{Until: time.Second, Fault: RetriableError{nemesis.Target{Node: 1}, "Fetch", "NOT_COORDINATOR", 1}}}
		assert.ErrorContains(t, p.Check(), `"NOT_COORDINATOR" is not one of NOT_LEADER_OR_FOLLOWER,`)
	}
}
