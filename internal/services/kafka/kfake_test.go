package kafka

import (
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"net"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

// asker sends a named request to a broker with the topics of smallConfig.
type asker func(name string, q kmsg.Request) kmsg.Response

func runScript(ask asker) {
	scriptTopics(ask)
	scriptLog(ask)
	scriptGroup(ask)
	scriptTransactions(ask)
	scriptAdmin(ask)
}

func scriptTopics(ask asker) {
	metadata := func(topic string) kmsg.Request {
		return &kmsg.MetadataRequest{Version: 9, Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}
	}
	create := func(topic string, partitions int32, replicas int16) kmsg.Request {
		return &kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: 5000, Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: topic, NumPartitions: partitions, ReplicationFactor: replicas},
		}}
	}
	ask("metadata", metadata("a"))
	ask("metadata of an unknown topic", metadata("c"))
	ask("create", create("c", 1, 1))
	ask("create again", create("c", 1, 1))
	ask("create without partitions", create("d", 0, 1))
	ask("create with too many replicas", create("d", 1, 2))
	ask("metadata of a new topic", metadata("c"))
}

func listOffset(topic string, timestamp int64, isolation int8) kmsg.Request {
	return &kmsg.ListOffsetsRequest{Version: 7, ReplicaID: -1, IsolationLevel: isolation, Topics: []kmsg.ListOffsetsRequestTopic{
		{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Timestamp: timestamp}}},
	}}
}

func scriptLog(ask asker) {
	ask("produce", produce("a", "x", "y"))
	ask("produce to an unknown topic", produce("z", "x"))
	corrupt, badAcks, future := appendBatch(nil, batchOf("x")), produce("a", "x"), fetch("a", 0, 0)
	corrupt[checksumAt]++
	badAcks.Acks, future.Topics[0].Partitions[0].CurrentLeaderEpoch = 2, 5
	ask("produce with a wrong checksum", produceRaw("a", corrupt))
	ask("produce with acks=2", badAcks)
	for _, timestamp := range []int64{model.Earliest, model.Latest, model.Newest, 1001, 5000} {
		ask(fmt.Sprint("list offset ", timestamp), listOffset("a", timestamp, 0))
	}
	p := producerOf(ask("init", initProducer("")))
	ask("idempotent produce", produceAs("", p, 0, "a", "z"))
	ask("duplicate produce", produceAs("", p, 0, "a", "z"))
	ask("produce after a gap", produceAs("", p, 5, "a", "z"))
	for _, offset := range []int64{0, 1, 3, 9} {
		ask(fmt.Sprint("fetch from ", offset), fetch("a", offset, 0))
	}
	ask("fetch of an unknown topic", fetch("z", 0, 0))
	ask("fetch in a future epoch", future)
	ask("end of an epoch", &kmsg.OffsetForLeaderEpochRequest{Version: 4, ReplicaID: -1, Topics: []kmsg.OffsetForLeaderEpochRequestTopic{
		{Topic: "a", Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{}}},
	}})
}

func fetchOffset() kmsg.Request {
	return &kmsg.OffsetFetchRequest{
		Version: 7, Group: "g", RequireStable: true, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "a", Partitions: []int32{0}}},
	}
}

func heartbeat(member string, generation int32) kmsg.Request {
	return &kmsg.HeartbeatRequest{Version: 4, Group: "g", MemberID: member, Generation: generation}
}

func joinGroup(ask asker) (member string) {
	member = ask("first join", join("")).(*kmsg.JoinGroupResponse).MemberID
	ask("join", join(member))
	ask("sync", &kmsg.SyncGroupRequest{
		Version: 5, Group: "g", MemberID: member, Generation: 1, ProtocolType: new("test"), Protocol: new("range"),
		GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{{MemberID: member, MemberAssignment: []byte("all")}},
	})
	return member
}

func scriptGroup(ask asker) {
	ask("find coordinator", &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorKey: "g"})
	member := joinGroup(ask)
	ask("join of a stranger", join("stranger"))
	ask("heartbeat", heartbeat(member, 1))
	ask("stale heartbeat", heartbeat(member, 0))
	ask("heartbeat of a stranger", heartbeat("stranger", 1))
	ask("no offset", fetchOffset())
	ask("commit", commit(member, 1, 2))
	ask("stale commit", commit(member, 0, 1))
	ask("commit of a stranger", commit("stranger", 1, 1))
	ask("offset", fetchOffset())
	ask("leave", &kmsg.LeaveGroupRequest{Version: 4, Group: "g", Members: []kmsg.LeaveGroupRequestMember{{MemberID: member}, {MemberID: "x"}}})
	ask("heartbeat after leaving", heartbeat(member, 1))
}

func scriptTransactions(ask asker) {
	p := producerOf(ask("init transactions", initProducer("t")))
	ask("end without a transaction", endTxn(p, true))
	ask("add an unknown partition", addPartition(p, "z"))
	for i, name := range []string{"abort", "commit"} {
		ask(name+": add partition", addPartition(p, "b"))
		ask(name+": produce", produceAs("t", p, int32(i), "b", name))
		ask(name+": add offsets", &kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: "t", ProducerID: p.ID, ProducerEpoch: p.Epoch, Group: "g"})
		ask(name+": commit offsets", &kmsg.TxnOffsetCommitRequest{
			Version: 3, TransactionalID: "t", ProducerID: p.ID, ProducerEpoch: p.Epoch, Group: "g", Generation: -1,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: "a", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 3}}}},
		})
		ask(name+": unstable offset", fetchOffset())
		ask(name+": last stable offset", listOffset("b", model.Latest, readCommitted))
		ask(name+": fetch before", fetch("b", 0, readCommitted))
		ask(name, endTxn(p, i == 1))
		ask(name+" again", endTxn(p, i == 1))
		ask(name+": fetch after", fetch("b", 0, readCommitted))
		ask(name+": offset", fetchOffset())
	}
	ask("init of a successor", initProducer("t"))
	ask("add by a fenced producer", addPartition(p, "b"))
	ask("end by a fenced producer", endTxn(p, true))
}

// ownChoices are the fields whose values each implementation chooses: identifiers, addresses and prose.
var ownChoices = strings.Fields(
	"Brokers ClusterID ControllerID Leader Replicas ISR NodeID Host Port MemberID LeaderID ProducerID ErrorMessage Configs UnknownTags")

// flatten adds the fields of a response by path. Beside an error code, the other fields have no meaning.
func flatten(fields map[string]string, path string, v reflect.Value) {
	switch v = reflect.Indirect(v); {
	case !v.IsValid():
	case v.Kind() == reflect.Struct:
		if code := v.FieldByName("ErrorCode"); code.IsValid() && code.Int() != 0 {
			fields[path+".ErrorCode"] = nameCode(model.Code(code.Int()))
			return
		}
		for field, value := range v.Fields() {
			if !slices.Contains(ownChoices, field.Name) {
				flatten(fields, path+"."+field.Name, value)
			}
		}
	case strings.HasSuffix(path, ".RecordBatches"):
		for b, raw := (kmsg.RecordBatch{}), v.Bytes(); b.ReadFrom(raw) == nil; raw = raw[leaderEpochAt+b.Length:] {
			fields[path] += fmt.Sprintf("[%d epoch %d flags %x %x]", b.FirstOffset, b.PartitionLeaderEpoch, b.Attributes, b.Records)
		}
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		for i := range v.Len() {
			flatten(fields, fmt.Sprint(path, i), v.Index(i))
		}
	default:
		fields[path] = fmt.Sprint(v)
	}
}

func recordScript(t *testing.T, call func(kmsg.Request) kmsg.Response) (fields map[string]string, requests int) {
	fields = map[string]string{}
	runScript(func(name string, q kmsg.Request) kmsg.Response {
		r := call(q)
		require.NotNil(t, r, name)
		if metadata, ok := r.(*kmsg.MetadataResponse); ok { // kfake lists partitions in random order
			slices.SortFunc(metadata.Topics[0].Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return int(a.Partition - b.Partition) })
		}
		flatten(fields, name, reflect.ValueOf(r))
		requests++
		return r
	})
	return fields, requests
}

func callSocket(t *testing.T, conn net.Conn, q kmsg.Request) kmsg.Response {
	_, err := conn.Write(encodeRequest(q))
	require.NoError(t, err)
	var size uint32
	require.NoError(t, binary.Read(conn, binary.BigEndian, &size))
	frame := make([]byte, size)
	_, err = io.ReadFull(conn, frame)
	require.NoError(t, err)
	r, err := decodeResponse(q, frame)
	require.NoError(t, err)
	return r
}

// callAndSettle leaves time for transaction markers, which kfake writes at once.
func (p *pipe) callAndSettle(q kmsg.Request) kmsg.Response {
	defer p.cluster.advance(time.Second)
	return p.call(q)
}

func TestAnswersAsKfakeDoes(t *testing.T) {
	fake, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "a", "b"))
	require.NoError(t, err)
	defer fake.Close()
	conn, err := net.Dial("tcp", fake.ListenAddrs()[0])
	require.NoError(t, err)
	defer conn.Close()
	theirs, requests := recordScript(t, func(q kmsg.Request) kmsg.Response { return callSocket(t, conn, q) })
	var ours map[string]string
	runCluster(t, smallConfig(), func(c *testCluster) { ours, _ = recordScript(t, c.connect(1).callAndSettle) })

	all := maps.Clone(ours)
	maps.Copy(all, theirs)
	var differences []string
	for _, path := range slices.Sorted(maps.Keys(all)) {
		if ours[path] != theirs[path] {
			differences = append(differences, fmt.Sprintf("%s: %s, kfake %s", path, ours[path], theirs[path]))
		}
	}
	t.Logf("%d requests, %d fields", requests, len(all))
	assert.Equal(t, explainedDifferences, differences)
}

var explainedDifferences = []string{
	// Kafka's ProduceResponse defines the field as the log start offset, with the default -1. kfake leaves the default for a duplicate.
	"duplicate produce.Topics0.Partitions0.LogStartOffset: 0, kfake -1",
}
