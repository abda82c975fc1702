package kafka

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/harness"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
	"github.com/seedbed-sim/seedbed/sim"
)

// testCluster is a cluster whose time a test advances.
type testCluster struct {
	*cluster
	t           *testing.T
	unsupported []string
}

// smallConfig has one broker, and the topics a and b with one partition each.
func smallConfig(pipelines ...pipeline.Config) *config {
	c := defaultConfig()
	c.Brokers, c.Topics, c.Pipelines = 1, map[string]topicConfig{"a": {}, "b": {}}, pipelines
	return c
}

// runCluster calls body once the brokers have started, and then completes the run.
func runCluster(t *testing.T, settings *config, body func(c *testCluster)) harness.Result {
	t.Helper()
	require.NoError(t, settings.validate())
	c := &testCluster{t: t}
	s := &harness.Scenario{Name: "kafka", Judge: func(*harness.Run) { c.instance().Judge() }, Build: func(r *harness.Run) {
		c.cluster = settings.deploy("kafka").startCluster(&service.Run{
			StartTime: time.Date(2031, time.May, 6, 0, 0, 0, 0, time.UTC),
			Run:       r, Nodes: r.Servers(), Unsupported: func(request string) { c.unsupported = append(c.unsupported, request) },
			Await: func(name string, p harness.Progress) {
				p.Budget = 10 * time.Second
				r.Liveness(name, p)
			},
		})
		r.AddServers(c.newBroker)
		c.advance(2 * time.Second)
		body(c)
	}}
	r := s.Run(s.Calm(settings.Brokers), harness.Options{})
	require.Empty(t, r.Stack, r.Detail)
	return r
}

func (c *testCluster) advance(d time.Duration) bool {
	return c.run.World.RunUntil(c.run.World.Now().Add(d))
}

// runOn waits until a node is idle.
func (c *testCluster) runOn(id sim.NodeID, f func(env sim.Env)) {
	for !c.run.World.Do(id, f) {
		if !c.advance(time.Millisecond) {
			return
		}
	}
}

// pipe is a connection to a broker without TCP.
type pipe struct {
	cluster       *testCluster
	node          sim.NodeID
	served        *connection
	input, output []byte
	closed        bool
}

func (c *testCluster) connect(id sim.NodeID) *pipe {
	p := &pipe{cluster: c, node: id}
	p.served = c.brokers[id].accept(p)
	return p
}

func (p *pipe) Peer() sim.NodeID { return 9 }
func (p *pipe) Input() []byte    { return p.input }
func (p *pipe) Consume(n int)    { p.input = p.input[n:] }
func (p *pipe) Ended() bool      { return p.closed }
func (p *pipe) Send(b []byte)    { p.output = append(p.output, b...) }
func (p *pipe) Close()           { p.closed, p.input = true, nil }
func (p *pipe) Reset()           { p.Close() }

func (p *pipe) write(b []byte) {
	p.input = append(p.input, b...)
	p.cluster.runOn(p.node, func(sim.Env) { p.served.serveRequests() })
}

func encodeRequest(q kmsg.Request) []byte {
	return kmsg.NewRequestFormatter(kmsg.FormatterClientID("test")).AppendRequest(nil, q, 7)
}

// call returns nil if there is no response within ten seconds.
func (p *pipe) call(q kmsg.Request) kmsg.Response {
	p.output = nil
	p.write(encodeRequest(q))
	for i := 0; i < 1000 && p.output == nil && !p.closed; i++ {
		p.cluster.advance(10 * time.Millisecond)
	}
	if p.output == nil {
		return nil
	}
	r, err := decodeResponse(q, p.output[sizeBytes:])
	require.NoError(p.cluster.t, err)
	return r
}

func batchOf(values ...string) *model.Batch {
	b := &model.Batch{Count: int32(len(values)), LeaderEpoch: -1}
	for i, v := range values {
		b.Records = append(b.Records, model.Record{Delta: int32(i), Timestamp: 1000 + int64(i), Key: []byte("k"), Value: []byte(v)})
	}
	return b
}

func produceRaw(topic string, raw []byte) *kmsg.ProduceRequest {
	return &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 5000, Topics: []kmsg.ProduceRequestTopic{
		{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: raw}}},
	}}
}

func produce(topic string, values ...string) *kmsg.ProduceRequest {
	return produceRaw(topic, appendBatch(nil, batchOf(values...)))
}

// produceAs is transactional if it has an ID.
func produceAs(id string, p model.Producer, sequence int32, topic string, values ...string) *kmsg.ProduceRequest {
	b := batchOf(values...)
	b.Producer, b.Sequence, b.Transactional = p, sequence, id != ""
	q := produceRaw(topic, appendBatch(nil, b))
	q.TransactionID = orNull(id)
	return q
}

func fetch(topic string, offset int64, isolation int8) *kmsg.FetchRequest {
	q, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset, p.PartitionMaxBytes, p.CurrentLeaderEpoch = offset, 1<<20, 0
	q.Version, q.IsolationLevel = 12, isolation
	q.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return q
}

func commit(member string, generation int32, offset int64) *kmsg.OffsetCommitRequest {
	return &kmsg.OffsetCommitRequest{Version: 8, Group: "g", MemberID: member, Generation: generation, Topics: []kmsg.OffsetCommitRequestTopic{
		{Topic: "a", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset, Metadata: new("note")}}},
	}}
}

func join(member string) *kmsg.JoinGroupRequest {
	return &kmsg.JoinGroupRequest{
		Version: 7, Group: "g", MemberID: member, SessionTimeoutMillis: 120_000, RebalanceTimeoutMillis: 120_000, ProtocolType: "test",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: []byte("subscription")}},
	}
}

func initProducer(id string) *kmsg.InitProducerIDRequest {
	return &kmsg.InitProducerIDRequest{
		Version: 4, TransactionalID: orNull(id), TransactionTimeoutMillis: 120_000, ProducerID: -1, ProducerEpoch: -1,
	}
}

func producerOf(r kmsg.Response) model.Producer {
	granted := r.(*kmsg.InitProducerIDResponse)
	return model.Producer{ID: granted.ProducerID, Epoch: granted.ProducerEpoch}
}

func addPartition(p model.Producer, topic string) *kmsg.AddPartitionsToTxnRequest {
	return &kmsg.AddPartitionsToTxnRequest{
		Version: 3, TransactionalID: "t", ProducerID: p.ID, ProducerEpoch: p.Epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0}}},
	}
}

func endTxn(p model.Producer, commit bool) *kmsg.EndTxnRequest {
	return &kmsg.EndTxnRequest{Version: 3, TransactionalID: "t", ProducerID: p.ID, ProducerEpoch: p.Epoch, Commit: commit}
}
