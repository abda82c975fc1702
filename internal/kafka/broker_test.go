package kafka

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/sim"
)

// These tests cover what the scenarios' clients never request, and the exact effect of each fault.

var orders = TopicPartition{Topic: "orders"}

// testCluster has three brokers. At first n1 leads orders, n2 coordinates groups, and n3 transactions.
type testCluster struct {
	*sim.World
	t *testing.T
}

func newTestCluster(t *testing.T, topic Topic) *testCluster {
	w := sim.New(sim.Config{Seed: 1, Disk: func(id sim.NodeID) sim.Storage { return disksim.New(1, id, disksim.Config{}) }})
	t.Cleanup(w.Close)
	topic.Name = orders.Topic
	config := Config{Brokers: []sim.NodeID{1, 2, 3}, Topics: []Topic{topic}, AutoCreate: &Topic{Partitions: 2}}
	for range config.Brokers {
		w.Add(func(sim.NodeID) sim.Node { return NewBroker(config) })
	}
	c := &testCluster{w, t}
	c.wait(3 * time.Second)
	return c
}

func (c *testCluster) wait(d time.Duration) {
	c.RunUntil(c.Now().Add(d))
	require.Nil(c.t, c.Violation())
}

func (c *testCluster) inject(id sim.NodeID, f Fault) {
	c.Node(id).(*Broker).Inject(f, 0)
	c.wait(time.Second)
}

func call[R any](c *testCluster, id sim.NodeID, request Request) (response *R) {
	c.t.Helper()
	require.True(c.t, c.Do(id, func(env sim.Env) {
		c.Node(id).(*Broker).Handle(env, request, func(r Response) { response = r.(*R) })
	}))
	for i := 0; response == nil; i++ {
		require.Less(c.t, i, 100, "no response")
		c.wait(100 * time.Millisecond)
	}
	return response
}

// newBatch parses records such as "k=v", or "k" for a tombstone. Their timestamps are 10, 20 and so on.
func newBatch(records string) (b Batch) {
	for i, text := range strings.Fields(records) {
		key, value, hasValue := strings.Cut(text, "=")
		r := Record{Key: []byte(key), Timestamp: int64(10 * (i + 1))}
		if hasValue {
			r.Value = []byte(value)
		}
		b.Records = append(b.Records, r)
	}
	return b
}

func (c *testCluster) produce(id sim.NodeID, b Batch) Produced {
	request := &ProduceRequest{TransactionalID: "t", Acks: AcksAll, Timeout: 5 * time.Second}
	request.Partitions = []ProducePartition{{orders, b}}
	return call[ProduceResponse](c, id, request).Partitions[0]
}

func (c *testCluster) fetch(id sim.NodeID, p FetchPartition) Fetched {
	p.Partition = orders
	return call[FetchResponse](c, id, &FetchRequest{ReadCommitted: true, Partitions: []FetchPartition{p}}).Partitions[0]
}

func (c *testCluster) describeOrders() PartitionMetadata {
	return call[MetadataResponse](c, 1, &MetadataRequest{}).Topics[0].Partitions[0]
}

func TestBatchSurvivesEncoding(t *testing.T) {
	want := Batch{
		Producer{-1, -1}, -1, true, []Record{{1, -5, nil, []byte{}, []Header{{"h", []byte("v")}}}}, []byte("raw"),
		7, 2, 3, -9, CommitMarker, 1 << 40,
	}
	var got Batch
	var c codec
	c.decodeString(c.encodeString(want.code), got.code)
	require.Equal(t, want, got)
}

func TestTopicCreation(t *testing.T) {
	c := newTestCluster(t, Topic{})
	topics := []Topic{{Name: "new"}, {Name: "new"}, {Name: "a b"}, {Name: "wide", Replicas: 4}, {Name: "big", Partitions: 1 << 20}}
	creations := &ChangeTopicsRequest{}
	for _, topic := range topics {
		creations.Changes = append(creations.Changes, TopicChange{Action: CreateTopic, Topic: topic})
	}
	require.Equal(t, []Code{None, TopicAlreadyExists, InvalidTopic, InvalidReplicationFactor, InvalidPartitions},
		call[ErrorsResponse](c, 2, creations).Errs)

	describe := func(create bool) TopicMetadata {
		return call[MetadataResponse](c, 1, &MetadataRequest{[]string{"auto"}, create}).Topics[0]
	}
	require.Equal(t, UnknownTopicOrPartition, describe(false).Err)
	require.Equal(t, LeaderNotAvailable, describe(true).Err)
	c.wait(time.Second)
	require.Len(t, describe(false).Partitions, 2)
}

func TestISRShrinksAndGrows(t *testing.T) {
	c := newTestCluster(t, Topic{MinISR: 3})
	c.Crash(3)
	c.wait(5 * time.Second)
	require.Equal(t, []sim.NodeID{1, 2}, c.describeOrders().ISR)
	require.Equal(t, NotEnoughReplicas, c.produce(1, newBatch("a=1")).Err)
	c.Restart(3)
	c.wait(5 * time.Second)
	require.Equal(t, None, c.produce(1, newBatch("a=1")).Err)
}

func TestMovedLeaderFencesOtherEpochs(t *testing.T) {
	c := newTestCluster(t, Topic{})
	c.produce(1, newBatch("a=1 b=1"))
	c.inject(1, MoveLeaders)
	require.Equal(t, NotLeaderOrFollower, c.produce(1, newBatch("c=1")).Err)
	require.Equal(t, Produced{Offset: 2}, c.produce(2, newBatch("c=1")))
	require.Equal(t, FencedLeaderEpoch, c.fetch(2, FetchPartition{LeaderEpoch: 0}).Err)
	require.Equal(t, UnknownLeaderEpoch, c.fetch(2, FetchPartition{LeaderEpoch: 2}).Err)
	require.Len(t, c.fetch(2, FetchPartition{LeaderEpoch: 1, MaxBytes: 1}).Batches, 1)

	epochs := &OffsetForLeaderEpochRequest{[]EpochQuery{{orders, 1, 0}, {orders, 1, 1}, {orders, 1, 2}}}
	require.Equal(t, []EpochEnd{{None, 0, 2}, {None, 1, 3}, {None, -1, -1}},
		call[OffsetForLeaderEpochResponse](c, 2, epochs).Partitions)
	times := &ListOffsetsRequest{Partitions: []OffsetQuery{{orders, 1, 15}, {orders, 1, Newest}, {orders, 1, 21}}}
	require.Equal(t, []ListedOffset{{None, 1, 20, 0}, {None, 1, 20, 0}, {None, -1, -1, -1}},
		call[ListOffsetsResponse](c, 2, times).Partitions)
}

func TestALateDuplicateChangesNoTopic(t *testing.T) {
	im := newImage(&Config{Brokers: []sim.NodeID{1}}, &Rules{}, func(sim.Fact) {})
	creation := TopicChange{Action: CreateTopic, Topic: Topic{Name: "a"}}
	deletion := TopicChange{Action: DeleteTopic, Topic: Topic{Name: "a"}}
	im.applyChange(1, creation)
	im.applyChange(2, deletion)
	im.applyChange(1, creation)
	require.Nil(t, im.findTopic("a"))
	im.applyChange(3, creation)
	im.applyChange(2, deletion)
	require.NotNil(t, im.findTopic("a"))
}

func TestRetentionOvertakesAConsumer(t *testing.T) {
	c := newTestCluster(t, Topic{Retention: time.Minute})
	c.produce(1, newBatch("a=1"))
	c.wait(40 * time.Second)
	c.produce(1, newBatch("b=1"))
	c.wait(40 * time.Second)
	require.Equal(t, OffsetOutOfRange, c.fetch(1, FetchPartition{}).Err)
	require.Len(t, c.fetch(1, FetchPartition{Offset: 1}).Batches, 1)
	c.inject(1, ExpireRecords)
	c.inject(1, MoveLeaders)
	require.Equal(t, OffsetOutOfRange, c.fetch(2, FetchPartition{LeaderEpoch: 1, Offset: 1}).Err)
}

func TestCompactionKeepsTombstonesForAWhile(t *testing.T) {
	c := newTestCluster(t, Topic{Compact: true, DeleteRetention: 10 * time.Second})
	batch := newBatch("a=1 b=1 a b=2")
	c.produce(1, batch)
	for _, want := range [][]int32{{2, 3}, {3}} {
		c.produce(1, newBatch("w=1 x=1 y=1 z=1"))
		c.wait(time.Minute)
		var deltas []int32
		for _, r := range c.fetch(1, FetchPartition{}).Batches[0].Records {
			deltas = append(deltas, r.Delta)
		}
		require.Equal(t, want, deltas)
	}
	require.Equal(t, InvalidRecord, c.produce(1, Batch{Records: []Record{{}}}).Err)
}

func (c *testCluster) joinAlone(id sim.NodeID, memberID, instanceID string) Membership {
	joined := call[JoinGroupResponse](c, id, &JoinGroupRequest{
		Group: "g", MemberID: memberID, InstanceID: instanceID, SessionTimeout: time.Minute,
		ProtocolType: "consumer", Protocols: []Named{{Name: "range"}},
	})
	m := Membership{"g", joined.MemberID, instanceID, joined.Generation}
	synced := call[SyncGroupResponse](c, id, &SyncGroupRequest{m, []Named{{m.MemberID, []byte("all")}}})
	require.Equal(c.t, &SyncGroupResponse{None, "consumer", "range", []byte("all")}, synced)
	return m
}

func (c *testCluster) heartbeat(id sim.NodeID, m Membership) Code {
	return call[ErrorResponse](c, id, &HeartbeatRequest{m}).Err
}

func TestGroupFaults(t *testing.T) {
	c := newTestCluster(t, Topic{})
	first := c.joinAlone(2, "", "")
	c.inject(2, MoveCoordinators)
	require.Equal(t, NotCoordinator, c.heartbeat(2, first))
	require.Equal(t, None, c.heartbeat(3, first))
	c.inject(3, ForceRebalance)
	require.Equal(t, RebalanceInProgress, c.heartbeat(3, first))
	second := c.joinAlone(3, first.MemberID, "")
	require.Equal(t, IllegalGeneration, c.heartbeat(3, first))
	c.inject(3, ExpireSession)
	require.Equal(t, UnknownMemberID, c.heartbeat(3, second))
}

func TestAssignmentToAFormerMemberRestartsTheRebalance(t *testing.T) {
	c := newTestCluster(t, Topic{})
	joined := call[JoinGroupResponse](c, 2, &JoinGroupRequest{
		Group: "g", SessionTimeout: time.Minute, ProtocolType: "consumer", Protocols: []Named{{Name: "range"}},
	})
	stale := &SyncGroupRequest{Membership{"g", joined.MemberID, "", joined.Generation}, []Named{{"gone", []byte("all")}}}
	require.Equal(t, RebalanceInProgress, call[SyncGroupResponse](c, 2, stale).Err)
}

func TestStaticMemberFencesItsPredecessor(t *testing.T) {
	c := newTestCluster(t, Topic{})
	old := c.joinAlone(2, "", "pod")
	require.Equal(t, None, c.heartbeat(2, c.joinAlone(2, "", "pod")))
	require.Equal(t, FencedInstanceID, c.heartbeat(2, old))
	stranger := &JoinGroupRequest{Group: "g", SessionTimeout: time.Minute, ProtocolType: "consumer", Protocols: []Named{{Name: "x"}}}
	require.Equal(t, InconsistentGroupProtocol, call[JoinGroupResponse](c, 2, stranger).Err)
}

func TestProducerRecoversFromATimeoutButNotFromASuccessor(t *testing.T) {
	c := newTestCluster(t, Topic{})
	initialize := func(p Producer) *ProducerResponse {
		return call[ProducerResponse](c, 3, &InitProducerIDRequest{"t", 5 * time.Second, p})
	}
	txn, batch := Txn{ID: "t", Producer: initialize(Producer{}).Producer}, newBatch("a=1")
	batch.Producer, batch.Transactional = txn.Producer, true
	require.Equal(t, InvalidTxnState, c.produce(1, batch).Err, "the partition was not added")
	call[ErrorsResponse](c, 3, &AddPartitionsToTxnRequest{txn, []TopicPartition{orders}})
	require.Equal(t, None, c.produce(1, batch).Err)
	require.Empty(t, c.fetch(1, FetchPartition{}).Batches)

	c.wait(10 * time.Second)
	require.Equal(t, []AbortedTxn{{txn.Producer.ID, 0, 1}}, c.fetch(1, FetchPartition{}).Aborted)
	require.Equal(t, ProducerFenced, call[ProducerResponse](c, 3, &EndTxnRequest{txn, true}).Err)
	recovered := initialize(txn.Producer)
	require.Equal(t, None, recovered.Err)
	require.Equal(t, recovered, initialize(txn.Producer), "a retry")
	initialize(Producer{})
	require.Equal(t, ProducerFenced, initialize(recovered.Producer).Err)
}
