package kafka

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	model "github.com/seedbed-sim/seedbed/internal/kafka"
)

func (x *exchange) txnOf(id string, producerID int64, epoch int16) model.Txn {
	return model.Txn{ID: id, Producer: model.Producer{ID: producerID, Epoch: epoch}, V2: x.version >= endTxnV2}
}

func grantedProducer(r *model.ProducerResponse) model.Producer {
	if r.Err != model.None {
		return model.Producer{ID: -1, Epoch: -1}
	}
	return r.Producer
}

func (x *exchange) serveInitProducerID(in *kmsg.InitProducerIDRequest) {
	q := &model.InitProducerIDRequest{
		TransactionalID: orEmpty(in.TransactionalID), Timeout: millis(in.TransactionTimeoutMillis),
		Producer: model.Producer{ID: in.ProducerID, Epoch: in.ProducerEpoch},
	}
	submit(x, q, func(r *model.ProducerResponse) {
		p := grantedProducer(r)
		x.respond(&kmsg.InitProducerIDResponse{ErrorCode: x.encodeCode(r.Err), ProducerID: p.ID, ProducerEpoch: p.Epoch})
	})
}

func (x *exchange) serveAddPartitionsToTxn(in *kmsg.AddPartitionsToTxnRequest) {
	q := &model.AddPartitionsToTxnRequest{Txn: x.txnOf(in.TransactionalID, in.ProducerID, in.ProducerEpoch)}
	for _, t := range in.Topics {
		for _, index := range t.Partitions {
			q.Partitions = append(q.Partitions, partitionOf(t.Topic, index))
		}
	}
	submit(x, q, func(r *model.ErrorsResponse) {
		out, results := kmsg.NewPtrAddPartitionsToTxnResponse(), r.Errs
		for _, t := range in.Topics {
			topic := kmsg.AddPartitionsToTxnResponseTopic{Topic: t.Topic}
			for _, index := range t.Partitions {
				topic.Partitions = append(topic.Partitions,
					kmsg.AddPartitionsToTxnResponseTopicPartition{Partition: index, ErrorCode: x.encodeCode(takeNext(&results))})
			}
			out.Topics = append(out.Topics, topic)
		}
		x.respond(out)
	})
}

func (x *exchange) serveAddOffsetsToTxn(in *kmsg.AddOffsetsToTxnRequest) {
	q := &model.AddOffsetsToTxnRequest{Txn: x.txnOf(in.TransactionalID, in.ProducerID, in.ProducerEpoch), Group: in.Group}
	submit(x, q, func(r *model.ErrorResponse) { x.respond(&kmsg.AddOffsetsToTxnResponse{ErrorCode: x.encodeCode(r.Err)}) })
}

func (x *exchange) serveTxnOffsetCommit(in *kmsg.TxnOffsetCommitRequest) {
	q := &model.TxnOffsetCommitRequest{
		Txn:    x.txnOf(in.TransactionalID, in.ProducerID, in.ProducerEpoch),
		Member: membershipOf(in.Group, in.MemberID, in.InstanceID, in.Generation),
	}
	for _, t := range in.Topics {
		for _, p := range t.Partitions {
			x.countReceived(len(orEmpty(p.Metadata)))
			q.Offsets = append(q.Offsets, model.GroupOffset{
				Partition: partitionOf(t.Topic, p.Partition), Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: orEmpty(p.Metadata),
			})
		}
	}
	submit(x, q, func(r *model.ErrorsResponse) {
		out, results := kmsg.NewPtrTxnOffsetCommitResponse(), r.Errs
		for _, t := range in.Topics {
			topic := kmsg.TxnOffsetCommitResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions,
					kmsg.TxnOffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: x.encodeCode(takeNext(&results))})
			}
			out.Topics = append(out.Topics, topic)
		}
		x.respond(out)
	})
}

func (x *exchange) serveEndTxn(in *kmsg.EndTxnRequest) {
	q := &model.EndTxnRequest{Txn: x.txnOf(in.TransactionalID, in.ProducerID, in.ProducerEpoch), Commit: in.Commit}
	x.cluster.trails.noteEndTxn(x, q)
	submit(x, q, func(r *model.ProducerResponse) {
		p := grantedProducer(r)
		x.respond(&kmsg.EndTxnResponse{ErrorCode: x.encodeCode(r.Err), ProducerID: p.ID, ProducerEpoch: p.Epoch})
	})
}
