package kafka

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

const readCommitted = 1 // an isolation level

func (x *exchange) serveProduce(in *kmsg.ProduceRequest) {
	q := &model.ProduceRequest{
		TransactionalID: orEmpty(in.TransactionID), V2: in.Version >= produceTxnV2, Acks: in.Acks, Timeout: millis(in.TimeoutMillis),
	}
	var validity []model.Code // of each batch; only the valid ones are submitted
	for _, t := range in.Topics {
		for _, p := range t.Partitions {
			batch, code := x.admitBatch(t.Topic, p.Records)
			if validity = append(validity, code); code == model.None {
				x.countReceived(measureBatch(&batch))
				q.Partitions = append(q.Partitions, model.ProducePartition{Partition: partitionOf(t.Topic, p.Partition), Batch: batch})
			}
		}
	}
	x.cluster.trails.noteProduce(x, q)
	submit(x, q, func(r *model.ProduceResponse) {
		for _, produced := range r.Partitions {
			x.cluster.countUse(produced.Err, true)
		}
		switch out := x.buildProduceResponse(in, validity, r.Partitions); {
		case in.Acks != 0:
			x.respond(out)
		case findError(out) != model.None: // the only way to tell a producer that expects no response
			x.Close()
		default:
			x.unmute()
		}
	})
}

// admitBatch decodes a batch, and applies the configs of its topic that concern the encoding.
func (x *exchange) admitBatch(topic string, raw []byte) (model.Batch, model.Code) {
	t := x.FindTopic(topic)
	if t != nil && len(raw) > t.MaxBatchBytes {
		return model.Batch{}, model.MessageTooLarge
	}
	batch, code := decodeBatch(raw)
	if code == model.MessageTooLarge {
		x.cluster.run.Unsupported(fmt.Sprintf("a batch of more than %d MiB, or %d MiB once decompressed", maxBatchBytes>>20, maxInflatedBytes>>20))
	}
	if code == model.None && t != nil && t.LogAppendTime {
		stampBatch(&batch, x.cluster.unixMillis(x.env.Now()))
	}
	return batch, code
}

// findAppendTime returns -1 unless the topic has LogAppendTime. A retry gets the time of its original.
func (b *broker) findAppendTime(p model.TopicPartition, offset int64) int64 {
	if batch := b.FindBatch(p, offset); batch != nil && len(batch.Records) > 0 && b.FindTopic(p.Topic).LogAppendTime {
		return batch.Records[0].Timestamp
	}
	return -1
}

func (x *exchange) buildProduceResponse(in *kmsg.ProduceRequest, validity []model.Code, results []model.Produced) *kmsg.ProduceResponse {
	out := kmsg.NewPtrProduceResponse()
	for _, t := range in.Topics {
		topic := kmsg.ProduceResponseTopic{Topic: t.Topic}
		for _, asked := range t.Partitions {
			result, p := model.Produced{Err: takeNext(&validity)}, kmsg.NewProduceResponseTopicPartition()
			if result.Err == model.None {
				result = takeNext(&results)
			}
			p.Partition, p.ErrorCode, p.BaseOffset = asked.Partition, x.encodeCode(result.Err), -1
			if result.Err == model.None {
				p.BaseOffset, p.LogStartOffset = result.Offset, result.LogStart
				p.LogAppendTime = x.findAppendTime(partitionOf(t.Topic, p.Partition), result.Offset)
			}
			topic.Partitions = append(topic.Partitions, p)
		}
		out.Topics = append(out.Topics, topic)
	}
	return out
}

// serveFetch declines fetch sessions, as a broker with a full cache does, so each request lists all its partitions.
func (x *exchange) serveFetch(in *kmsg.FetchRequest) {
	if in.SessionEpoch > 0 {
		x.respond(&kmsg.FetchResponse{ErrorCode: int16(fetchSessionIDNotFound)})
		return
	}
	q := &model.FetchRequest{
		MaxWait: millis(in.MaxWaitMillis), MinBytes: int(in.MinBytes), MaxBytes: max(int(in.MaxBytes), 1),
		ReadCommitted: in.IsolationLevel == readCommitted,
	}
	for _, t := range in.Topics {
		for _, p := range t.Partitions {
			q.Partitions = append(q.Partitions, model.FetchPartition{
				Partition: partitionOf(t.Topic, p.Partition), LeaderEpoch: p.CurrentLeaderEpoch,
				Offset: p.FetchOffset, MaxBytes: max(int(p.PartitionMaxBytes), 1),
			})
		}
	}
	submit(x, q, func(r *model.FetchResponse) {
		x.cluster.trails.noteFetch(x, q, r)
		for _, fetched := range r.Partitions {
			x.cluster.countUse(fetched.Err, len(fetched.Batches) > 0)
		}
		out, results := kmsg.NewPtrFetchResponse(), r.Partitions
		for _, t := range in.Topics {
			topic := kmsg.FetchResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, x.encodeFetched(p.Partition, takeNext(&results)))
			}
			out.Topics = append(out.Topics, topic)
		}
		x.respond(out)
	})
}

func (x *exchange) encodeFetched(index int32, f model.Fetched) kmsg.FetchResponseTopicPartition {
	p := kmsg.NewFetchResponseTopicPartition()
	p.Partition, p.ErrorCode, p.HighWatermark, p.RecordBatches = index, x.encodeCode(f.Err), -1, []byte{}
	if f.Err != model.None {
		return p
	}
	p.HighWatermark, p.LastStableOffset, p.LogStartOffset = f.HighWatermark, f.LastStable, f.LogStart
	for _, txn := range f.Aborted {
		p.AbortedTransactions = append(p.AbortedTransactions,
			kmsg.FetchResponseTopicPartitionAbortedTransaction{ProducerID: txn.ProducerID, FirstOffset: txn.FirstOffset})
	}
	for _, b := range f.Batches {
		p.RecordBatches = appendBatch(p.RecordBatches, x.cluster.withControlRecord(b))
	}
	return p
}

func (x *exchange) serveListOffsets(in *kmsg.ListOffsetsRequest) {
	q := &model.ListOffsetsRequest{ReadCommitted: in.IsolationLevel == readCommitted}
	for _, t := range in.Topics {
		for _, p := range t.Partitions {
			q.Partitions = append(q.Partitions,
				model.OffsetQuery{Partition: partitionOf(t.Topic, p.Partition), LeaderEpoch: p.CurrentLeaderEpoch, Timestamp: p.Timestamp})
		}
	}
	submit(x, q, func(r *model.ListOffsetsResponse) {
		out, results := kmsg.NewPtrListOffsetsResponse(), r.Partitions
		for _, t := range in.Topics {
			topic := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				found := takeNext(&results)
				topic.Partitions = append(topic.Partitions, kmsg.ListOffsetsResponseTopicPartition{
					Partition: p.Partition, ErrorCode: x.encodeCode(found.Err),
					Offset: found.Offset, Timestamp: found.Timestamp, LeaderEpoch: found.LeaderEpoch,
				})
			}
			out.Topics = append(out.Topics, topic)
		}
		x.respond(out)
	})
}

func (x *exchange) serveOffsetForLeaderEpoch(in *kmsg.OffsetForLeaderEpochRequest) {
	q := &model.OffsetForLeaderEpochRequest{}
	for _, t := range in.Topics {
		for _, p := range t.Partitions {
			q.Partitions = append(q.Partitions,
				model.EpochQuery{Partition: partitionOf(t.Topic, p.Partition), LeaderEpoch: p.CurrentLeaderEpoch, Epoch: p.LeaderEpoch})
		}
	}
	submit(x, q, func(r *model.OffsetForLeaderEpochResponse) {
		out, results := kmsg.NewPtrOffsetForLeaderEpochResponse(), r.Partitions
		for _, t := range in.Topics {
			topic := kmsg.OffsetForLeaderEpochResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				found := takeNext(&results)
				topic.Partitions = append(topic.Partitions, kmsg.OffsetForLeaderEpochResponseTopicPartition{
					Partition: p.Partition, ErrorCode: int16(found.Err), LeaderEpoch: found.Epoch, EndOffset: found.End,
				})
			}
			out.Topics = append(out.Topics, topic)
		}
		x.respond(out)
	})
}
