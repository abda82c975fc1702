package kafka

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

func createTopic(name string, configs ...string) kmsg.Request {
	t := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: 1, ReplicationFactor: -1}
	for _, c := range configs {
		key, value, _ := strings.Cut(c, "=")
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	return &kmsg.CreateTopicsRequest{Version: 7, Topics: []kmsg.CreateTopicsRequestTopic{t}}
}

func deleteTopic(name string) kmsg.Request {
	return &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 5000, TopicNames: []string{name}}
}

func editConfig(topic string, op kmsg.IncrementalAlterConfigOp, name, value string) kmsg.Request {
	return &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Op: op, Value: &value}},
	}}}
}

func describeConfig(topic, name string) kmsg.Request {
	return &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: []string{name}},
	}}
}

// scriptAdmin follows the other scripts, which create the topic c and the group g.
func scriptAdmin(ask asker) {
	grow := &kmsg.CreatePartitionsRequest{Version: 3, TimeoutMillis: 5000, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "c", Count: 3}}}
	ask("add partitions", grow)
	ask("metadata of a grown topic", &kmsg.MetadataRequest{Version: 9, Topics: []kmsg.MetadataRequestTopic{{Topic: new("c")}}})
	grow.Topics[0].Count = 2
	ask("remove a partition", grow)
	ask("set a config", editConfig("c", kmsg.IncrementalAlterConfigOpSet, "retention.ms", "1000"))
	ask("describe configs", describeConfig("c", "retention.ms"))
	ask("delete", deleteTopic("c"))
	ask("delete again", deleteTopic("c"))
	ask("grow a deleted topic", grow)
	ask("describe a deleted topic", describeConfig("c", "retention.ms"))
	ask("describe groups", &kmsg.DescribeGroupsRequest{Version: 5, Groups: []string{"g", "unknown"}})
	ask("list groups", &kmsg.ListGroupsRequest{Version: 5})
	ask("list stable groups", &kmsg.ListGroupsRequest{Version: 5, StatesFilter: []string{"Stable"}})
	ask("describe the cluster", &kmsg.DescribeClusterRequest{})
}

// expect returns the response to a request, whose first error must be want.
func (p *pipe) expect(want model.Code, q kmsg.Request) kmsg.Response {
	p.cluster.t.Helper()
	r := p.call(q)
	require.NotNil(p.cluster.t, r)
	require.Equal(p.cluster.t, nameCode(want), nameCode(findError(r)))
	return r
}

func (p *pipe) readConfig(topic, name string) string {
	return *p.expect(model.None, describeConfig(topic, name)).(*kmsg.DescribeConfigsResponse).Resources[0].Configs[0].Value
}

func TestConfigsAreStoredAndTakeEffect(t *testing.T) {
	runCluster(t, smallConfig(), func(c *testCluster) {
		p := c.connect(1)
		p.expect(model.InvalidConfig, createTopic("c", "cleanup.policy=compacted"))
		p.expect(model.None, createTopic("c", "cleanup.policy=compact", "retention.ms=1000", "flush.ms=5", "retention.bytes=-1"))
		assert.Equal(t, "5", p.readConfig("c", "flush.ms"))
		assert.Equal(t, []string{"the topic config flush.ms (ignored)"}, c.unsupported)
		p.expect(model.None, produce("c", "x"))
		c.advance(3 * time.Second)
		p.expect(model.None, fetch("c", 0, 0))

		p.expect(model.None, editConfig("c", kmsg.IncrementalAlterConfigOpAppend, "cleanup.policy", "delete"))
		assert.Equal(t, "compact,delete", p.readConfig("c", "cleanup.policy"))
		c.advance(time.Second)
		p.expect(model.OffsetOutOfRange, fetch("c", 0, 0))

		p.expect(model.None, &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "c"},
		}})
		assert.Equal(t, "604800000", p.readConfig("c", "retention.ms"))
	})
}

func TestTheServiceSetsTheMinimumISR(t *testing.T) {
	for minISR, want := range map[int]string{0: "2", 1: "1"} {
		settings := smallConfig()
		settings.Brokers, settings.MinISR = 3, minISR
		runCluster(t, settings, func(c *testCluster) {
			p := c.connect(1)
			p.expect(model.None, createTopic("c", "retention.ms=-1"))
			assert.Equal(t, want, p.readConfig("a", "min.insync.replicas"))
			assert.Equal(t, want, p.readConfig("c", "min.insync.replicas"))
			assert.Equal(t, "2", p.readConfig(model.TransactionsTopic, "min.insync.replicas"))
		})
	}
}

func TestCompactionSparesRecentRecords(t *testing.T) {
	for configs, want := range map[string]string{
		"":                           "0..7",
		"segment.ms=5500":            "5..7",
		"max.compaction.lag.ms=5500": "5..7",
		"segment.bytes=400":          "4..7",
		"segment.ms=5500 min.compaction.lag.ms=60000": "0..7",
	} {
		runCluster(t, smallConfig(), func(c *testCluster) {
			p := c.connect(1)
			p.expect(model.None, createTopic("c", strings.Fields("cleanup.policy=compact "+configs)...))
			for range 8 {
				p.callAndSettle(produce("c", "x"))
			}
			assert.Equal(t, []string{"records c-0@" + want}, describeResponse(p.call(fetch("c", 0, 0))), configs)
		})
	}
}

func TestATopicLimitsAndStampsItsBatches(t *testing.T) {
	runCluster(t, smallConfig(), func(c *testCluster) {
		p, large := c.connect(1), strings.Repeat("x", 1100_000)
		p.expect(model.None, createTopic("c", "max.message.bytes=2000000", "message.timestamp.type=LogAppendTime"))
		p.expect(model.MessageTooLarge, produce("a", large))
		want := c.run.StartTime.Add(time.Duration(c.run.World.Now())).UnixMilli()
		for range 2 { // the second is a retry
			r := p.callAndSettle(produceAs("", model.Producer{ID: 1}, 0, "c", large))
			assert.Equal(t, want, r.(*kmsg.ProduceResponse).Topics[0].Partitions[0].LogAppendTime)
		}
		var stored kmsg.RecordBatch
		require.NoError(t, stored.ReadFrom(p.call(fetch("c", 0, 0)).(*kmsg.FetchResponse).Topics[0].Partitions[0].RecordBatches))
		assert.Equal(t, want, stored.MaxTimestamp)
		assert.EqualValues(t, logAppendTimeFlag, stored.Attributes)
	})
}

func TestADeletedTopicLeavesNothingBehind(t *testing.T) {
	runCluster(t, smallConfig(), func(c *testCluster) {
		p := c.connect(1)
		readOffset := func() int64 {
			return p.expect(model.None, fetchOffset()).(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0].Offset
		}
		producer := producerOf(p.call(initProducer("t")))
		p.expect(model.None, addPartition(producer, "a"))
		p.expect(model.None, produceAs("t", producer, 0, "a", "x", "y"))
		p.expect(model.None, commit("", -1, 2))
		p.expect(model.None, deleteTopic("a"))
		p.callAndSettle(endTxn(producer, true))
		p.expect(model.None, addPartition(producer, "b")) // the transaction has completed without its marker

		p.expect(model.None, createTopic("a"))
		assert.EqualValues(t, -1, readOffset())
		p.expect(model.None, produce("a", "x"))
		p.expect(model.None, commit("", -1, 1))
		c.scheduleReboot(1)
		c.advance(5 * time.Second)
		p = c.connect(1)
		assert.EqualValues(t, 1, readOffset())
		assert.Equal(t, []string{"stored at a-0@1"}, describeResponse(p.call(produce("a", "y"))))
		assert.Len(t, c.ledger.Batches(partitionOf("a", 0)), 2)
		assert.Zero(t, c.run.Contents.Get("Kafka batches lost"))
	})
}

func TestKafkasBoundsApply(t *testing.T) {
	settings := smallConfig()
	settings.MinSessionTimeout = 6 * time.Second
	runCluster(t, settings, func(c *testCluster) {
		p := c.connect(1)
		for session, want := range map[int32]model.Code{
			5999: model.InvalidSessionTimeout, 6000: model.MemberIDRequired, 1800_001: model.InvalidSessionTimeout,
		} {
			q := join("")
			q.SessionTimeoutMillis = session
			p.expect(want, q)
		}
		for size, want := range map[int]model.Code{4096: model.None, 4097: model.OffsetMetadataTooLarge} {
			q := commit("", -1, 0)
			q.Topics[0].Partitions[0].Metadata = new(strings.Repeat("x", size))
			p.expect(want, q)
		}
	})
}

func TestASecondBatchCanOvertakeTheFirst(t *testing.T) {
	runCluster(t, smallConfig(), func(c *testCluster) {
		p := c.connect(1)
		producer := producerOf(p.call(initProducer("")))
		p.expect(model.None, produceAs("", producer, 1, "a", "y"))
		p.expect(model.OutOfOrderSequenceNumber, produceAs("", producer, 0, "a", "x"))
	})
}

func TestStaticMembersOutlastRestartsAndRebalances(t *testing.T) {
	runCluster(t, smallConfig(), func(c *testCluster) {
		p := c.connect(1)
		enter := func(instance string) (*kmsg.JoinGroupResponse, string) {
			q := join("")
			q.InstanceID, q.RebalanceTimeoutMillis = &instance, 2000
			joined := p.expect(model.None, q).(*kmsg.JoinGroupResponse)
			sync := &kmsg.SyncGroupRequest{Group: "g", MemberID: joined.MemberID, Generation: joined.Generation}
			for _, m := range joined.Members {
				sync.GroupAssignment = append(sync.GroupAssignment,
					kmsg.SyncGroupRequestGroupAssignment{MemberID: m.MemberID, MemberAssignment: []byte(*m.InstanceID)})
			}
			return joined, string(p.expect(model.None, sync).(*kmsg.SyncGroupResponse).MemberAssignment)
		}
		first, _ := enter("pod1")
		restarted, assignment := enter("pod1")
		assert.Equal(t, first.Generation, restarted.Generation)
		assert.Equal(t, first.MemberID, restarted.LeaderID)
		assert.Equal(t, "pod1", assignment)

		other, _ := enter("pod2")
		assert.Len(t, other.Members, 2, "pod1 has missed the join, and stays")
		describe := func() kmsg.DescribeGroupsResponseGroup {
			return p.call(&kmsg.DescribeGroupsRequest{Groups: []string{"g"}}).(*kmsg.DescribeGroupsResponse).Groups[0]
		}
		assert.Equal(t, kmsg.DescribeGroupsResponseGroupMember{
			MemberID: restarted.MemberID, ClientID: "test", ClientHost: "/10.0.0.9",
			ProtocolMetadata: []byte("subscription"), MemberAssignment: []byte("pod1"),
		}, describe().Members[1])
		c.advance(3 * time.Second)
		assert.Len(t, describe().Members, 1, "pod1 has missed the sync too")
	})
}

func TestEachRefusedRequestIsAdvertisedAndNamed(t *testing.T) {
	runCluster(t, smallConfig(), func(c *testCluster) {
		for _, key := range refusedAPIs {
			assert.Contains(t, c.listVersions(), kmsg.ApiVersionsResponseApiKey{ApiKey: int16(key), MaxVersion: key.Request().MaxVersion()})
			c.connect(1).call(key.Request())
			assert.Contains(t, c.unsupported, key.Name()+" v0")
		}
	})
}
