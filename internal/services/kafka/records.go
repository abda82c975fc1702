package kafka

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"sync"

	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

// The layout of a record batch, in format 2.
const (
	batchMagic = 2

	lengthAt       = 8
	leaderEpochAt  = 12
	magicAt        = 16
	checksumAt     = 17
	attributesAt   = 21 // the checksum covers the batch from here
	maxTimestampAt = 35

	codecMask         = 0x07
	logAppendTimeFlag = 0x08
	transactionalFlag = 0x10
	controlFlag       = 0x20
)

const (
	maxBatchBytes    = model.MaxEncodedBytes
	maxInflatedBytes = model.MaxExpandedBytes
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// decodeBatch validates the records of one partition in a Produce, which must be a single batch.
func decodeBatch(raw []byte) (model.Batch, model.Code) {
	var header kmsg.RecordBatch
	switch {
	case len(raw) > maxBatchBytes:
		return model.Batch{}, model.MessageTooLarge
	case len(raw) <= magicAt || raw[magicAt] != batchMagic:
		return model.Batch{}, model.InvalidRecord
	case header.ReadFrom(raw) != nil:
		return model.Batch{}, corruptMessage
	case int(header.Length) != len(raw)-leaderEpochAt:
		return model.Batch{}, model.InvalidRecord
	case uint32(header.CRC) != crc32.Checksum(raw[attributesAt:], castagnoli):
		return model.Batch{}, corruptMessage
	case header.Attributes&controlFlag != 0 || header.NumRecords < 1 || header.LastOffsetDelta != header.NumRecords-1:
		return model.Batch{}, model.InvalidRecord
	}
	data, err := decompress(header.Attributes&codecMask, header.Records)
	if errors.Is(err, errInflated) || len(data) > maxInflatedBytes {
		return model.Batch{}, model.MessageTooLarge
	} else if err != nil {
		return model.Batch{}, corruptMessage
	}
	records := decodeRecords(data, header.FirstTimestamp)
	if len(records) != int(header.NumRecords) {
		return model.Batch{}, model.InvalidRecord
	}
	return model.Batch{
		Producer: model.Producer{ID: header.ProducerID, Epoch: header.ProducerEpoch}, Sequence: header.FirstSequence,
		Transactional: header.Attributes&transactionalFlag != 0, Records: records, Raw: raw,
	}, model.None
}

// decodeRecords returns nil if a record is malformed.
func decodeRecords(data []byte, firstTimestamp int64) (records []model.Record) {
	for len(data) > 0 {
		var r kmsg.Record
		length, n := kbin.Varint(data)
		end := n + int(length)
		if n <= 0 || length < 0 || end > len(data) || r.ReadFrom(data[:end]) != nil || int(r.OffsetDelta) != len(records) {
			return nil
		}
		record := model.Record{Delta: r.OffsetDelta, Timestamp: firstTimestamp + r.TimestampDelta64, Key: r.Key, Value: r.Value}
		for _, h := range r.Headers {
			record.Headers = append(record.Headers, model.Header(h))
		}
		records, data = append(records, record), data[end:]
	}
	return records
}

var errInflated = errors.New("the records are too large")

//seedbed:ok sync all runs share the decoder, and DecodeAll keeps no state between calls
var sharedZstd = sync.OnceValue(func() *zstd.Decoder {
	const maxWindowBytes = 32 << 20                                        // a stream may declare a window that is larger than its content
	d, _ := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxWindowBytes)) // the options are valid
	return d
})

func decompress(codec int16, data []byte) ([]byte, error) {
	const none, gzipCodec, snappyCodec, lz4Codec, zstdCodec = 0, 1, 2, 3, 4
	switch codec {
	case none:
		return data, nil
	case gzipCodec:
		r, err := gzip.NewReader(bytes.NewReader(data))
		if err != nil {
			return nil, err
		}
		return readInflated(r)
	case snappyCodec:
		const maxRatio = 22 // three bytes copy at most 64
		inflated, err := xerial.DecodeCapped(make([]byte, 0, maxRatio*len(data)), data)
		return bytes.Clone(inflated), err
	case lz4Codec:
		return readInflated(lz4.NewReader(bytes.NewReader(data)))
	case zstdCodec:
		inflated, err := sharedZstd().DecodeAll(data, nil)
		if errors.Is(err, zstd.ErrDecoderSizeExceeded) {
			err = errInflated
		}
		return inflated, err
	}
	return nil, errors.New("unknown codec")
}

func readInflated(r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, maxInflatedBytes+1))
	if len(data) > maxInflatedBytes {
		return nil, errInflated
	}
	return data, err
}

// appendBatch encodes a batch of the log. One that is intact keeps its producer's bytes, and so its compression.
func appendBatch(out []byte, b *model.Batch) []byte {
	start := len(out)
	if len(b.Raw) > 0 {
		out = append(out, b.Raw...)
	} else {
		out = buildBatch(b).AppendTo(out)
		sealBatch(out[start:])
	}
	binary.BigEndian.PutUint64(out[start:], uint64(b.Offset))
	binary.BigEndian.PutUint32(out[start+leaderEpochAt:], uint32(b.LeaderEpoch))
	return out
}

// stampBatch gives all records the broker's time. In the encoding, a flag makes the header's timestamp override theirs.
func stampBatch(b *model.Batch, timestamp int64) {
	for i := range b.Records {
		b.Records[i].Timestamp = timestamp
	}
	b.Raw = bytes.Clone(b.Raw)
	binary.BigEndian.PutUint16(b.Raw[attributesAt:], binary.BigEndian.Uint16(b.Raw[attributesAt:])|logAppendTimeFlag)
	binary.BigEndian.PutUint64(b.Raw[maxTimestampAt:], uint64(timestamp))
	sealBatch(b.Raw)
}

func sealBatch(raw []byte) {
	binary.BigEndian.PutUint32(raw[lengthAt:], uint32(len(raw)-leaderEpochAt))
	binary.BigEndian.PutUint32(raw[checksumAt:], crc32.Checksum(raw[attributesAt:], castagnoli))
}

// withControlRecord returns a batch as clients see it. The model stores a transaction marker without its record.
func (c *cluster) withControlRecord(b *model.Batch) *model.Batch {
	if b.Marker == model.NoMarker {
		return b
	}
	key := kmsg.ControlRecordKey{Type: kmsg.ControlRecordKeyTypeAbort}
	if b.Marker == model.CommitMarker {
		key.Type = kmsg.ControlRecordKeyTypeCommit
	}
	marker := *b
	marker.Records = []model.Record{{Timestamp: c.unixMillis(b.AppendedAt), Key: key.AppendTo(nil), Value: new(kmsg.EndTxnMarker).AppendTo(nil)}}
	return &marker
}

func buildBatch(b *model.Batch) *kmsg.RecordBatch {
	out := &kmsg.RecordBatch{Magic: batchMagic, LastOffsetDelta: b.Count - 1, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1}
	if b.Producer.ID > 0 {
		out.ProducerID, out.ProducerEpoch, out.FirstSequence = b.Producer.ID, b.Producer.Epoch, b.Sequence
	}
	if b.Transactional {
		out.Attributes = transactionalFlag
	}
	if b.Marker != model.NoMarker {
		out.Attributes, out.FirstSequence = transactionalFlag|controlFlag, -1
	}
	for i, r := range b.Records {
		if i == 0 {
			out.FirstTimestamp = r.Timestamp
		}
		out.NumRecords, out.MaxTimestamp = out.NumRecords+1, max(out.MaxTimestamp, r.Timestamp)
		out.Records = appendRecord(out.Records, r, out.FirstTimestamp)
	}
	return out
}

func appendRecord(out []byte, r model.Record, firstTimestamp int64) []byte {
	record := kmsg.Record{TimestampDelta64: r.Timestamp - firstTimestamp, OffsetDelta: r.Delta, Key: r.Key, Value: r.Value}
	for _, h := range r.Headers {
		record.Headers = append(record.Headers, kmsg.Header(h))
	}
	return kbin.AppendVarintBytes(out, record.AppendTo(nil)[1:]) // replaces the length, which is 0 so far
}
