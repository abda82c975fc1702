package kafka

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire/wiretest"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

func withSize(frame []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)
}

func TestABadFrameEndsOnlyItsConnection(t *testing.T) {
	runCluster(t, smallConfig(), func(c *testCluster) {
		good := c.connect(1)
		for want, input := range map[string][]byte{
			"a frame of more than 8 MiB": {0xff, 0xff, 0xff, 0xff},
			"a frame without a header":   {0, 0, 0, 0},
			"TLS, which needs tls: true": {22, 3, 1, 0},
			"a malformed header":         withSize([]byte{0, 0, 0, 9, 0, 0, 0, 1, 0, 99}),
			"a malformed Produce v9":     withSize(encodeRequest(produce("a", "x"))[sizeBytes:40]),
			"API key 999":                withSize([]byte{3, 231, 0, 0, 0, 0, 0, 1, 0, 0}),
			"DeleteGroups v1":            encodeRequest(&kmsg.DeleteGroupsRequest{Version: 1}),
		} {
			bad := c.connect(1)
			c.unsupported = nil
			bad.write(input)
			assert.True(t, bad.closed && bad.output == nil, want)
			assert.Equal(t, []string{want}, c.unsupported)
			assert.Equal(t, model.None, findError(good.call(produce("a", "x"))))
		}
	})
}

func TestAnUnsupportedRequestGetsKafkasError(t *testing.T) {
	runCluster(t, smallConfig(), func(c *testCluster) {
		p := c.connect(1)
		assert.Equal(t, unsupportedVersion, findError(p.call(&kmsg.DescribeACLsRequest{Version: 1})))
		p.output = nil
		p.write(encodeRequest(&kmsg.ApiVersionsRequest{Version: 99}))
		r, err := decodeResponse(&kmsg.ApiVersionsRequest{}, p.output[sizeBytes:])
		require.NoError(t, err)
		assert.Equal(t, unsupportedVersion, findError(r))
		assert.Equal(t, []string{"DescribeACLs v1"}, c.unsupported)
	})
}

func TestRequestsAreServedInOrderHoweverTheyArrive(t *testing.T) {
	runCluster(t, smallConfig(), func(c *testCluster) {
		p, poll, unacknowledged := c.connect(1), fetch("a", 0, 0), produce("a", "x")
		poll.MaxWaitMillis, poll.MinBytes, unacknowledged.Acks = 500, 1, 0
		for part := range slices.Chunk(slices.Concat(encodeRequest(poll), encodeRequest(unacknowledged)), 3) {
			p.write(part)
		}
		c.advance(2 * time.Second)
		frame, err := cutFrame(p.output)
		require.NoError(t, err)
		assert.Len(t, p.output, sizeBytes+len(frame), "acks=0 has no response")
		request, response := defaultConfig().DescribeKafka(encodeRequest(poll)[sizeBytes:], frame)
		assert.Equal(t, "Fetch a-0@0: no records", request+": "+response)
		assert.Equal(t, []string{"records a-0@0"}, describeResponse(p.call(poll)))
	})
}

func compressedBatch(codec int16, compress func(records []byte) []byte) []byte {
	b := buildBatch(batchOf("x", "y"))
	b.Attributes, b.Records = codec, compress(b.Records)
	raw := b.AppendTo(nil)
	sealBatch(raw)
	return raw
}

func TestBatchesAreValidated(t *testing.T) {
	encoder, err := zstd.NewWriter(nil)
	require.NoError(t, err)
	for want, raw := range map[model.Code][]byte{
		model.None:            compressedBatch(2, func(b []byte) []byte { return xerial.Encode(nil, b) }),
		corruptMessage:        compressedBatch(1, bytes.Clone),
		model.InvalidRecord:   compressedBatch(0, func(b []byte) []byte { return b[:len(b)/2] }),
		model.MessageTooLarge: compressedBatch(4, func([]byte) []byte { return encoder.EncodeAll(make([]byte, maxInflatedBytes+1), nil) }),
	} {
		_, code := decodeBatch(raw)
		assert.Equal(t, want, code)
	}
}

func TestRecordingsNameRequests(t *testing.T) {
	unacknowledged := produce("a", "x", "y")
	unacknowledged.Acks = 0
	conversation := wiretest.Conversation{Port: brokerPort, Turns: []wiretest.Turn{
		{Client: true, Data: new(kmsg.RequestFormatter).AppendRequest(nil, unacknowledged, 6)},
		{Client: true, Data: encodeRequest(endTxn(model.Producer{}, true))},
		{Data: encodeResponse(7, &kmsg.EndTxnResponse{Version: 3, ErrorCode: int16(model.ProducerFenced)})},
	}}
	traffic, err := wire.Read(wiretest.Open(t, wiretest.Run{Conversations: []wiretest.Conversation{conversation}}.Record(t)))
	require.NoError(t, err)
	var phrases []string
	for _, m := range traffic.Messages {
		if m.Protocol == wire.Kafka {
			phrases = append(phrases, m.Phrase())
		}
	}
	assert.Equal(t, []string{`Produce a-0 "x" and 1 more`, "EndTxn t, commit", "PRODUCER_FENCED for EndTxn t, commit"}, phrases)
}

// FuzzConnection sends a frame to a broker, which must go on serving other connections.
func FuzzConnection(f *testing.F) {
	runScript(func(_ string, q kmsg.Request) kmsg.Response {
		f.Add(encodeRequest(q)[sizeBytes:])
		return q.ResponseKind()
	})
	f.Fuzz(func(t *testing.T, frame []byte) {
		runCluster(t, smallConfig(), func(c *testCluster) {
			c.connect(1).write(frame)
			c.connect(1).write(withSize(frame))
			defaultConfig().DescribeKafka(frame, frame)
			c.connect(1).expect(model.None, initProducer("")) // the frame may have deleted any topic
		})
	})
}

// FuzzBatch gets past the checksum, at which most inputs of FuzzConnection end.
func FuzzBatch(f *testing.F) {
	records := buildBatch(batchOf("x", "y")).Records
	f.Add(int16(0), records)
	f.Add(int16(2), xerial.Encode(nil, records))
	f.Fuzz(func(t *testing.T, codec int16, data []byte) {
		if b, code := decodeBatch(compressedBatch(codec, func([]byte) []byte { return data })); code == model.None {
			b.Raw, b.Count = nil, int32(len(b.Records))
			again, _ := decodeBatch(appendBatch(nil, &b))
			require.Equal(t, b.Records, again.Records)
		}
	})
}
