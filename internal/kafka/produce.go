package kafka

import (
	"slices"
	"time"
)

// These bound a batch whatever its topic allows, since the journal stores both forms in one entry.
const (
	MaxEncodedBytes  = 6 << 20
	MaxExpandedBytes = 8 << 20 // after decompression
)

func (q *ProduceRequest) serve(b *Broker, reply func(Response)) {
	response := &ProduceResponse{make([]Produced, len(q.Partitions))}
	arrive := gather(len(q.Partitions), func() { reply(response) })
	for i := range q.Partitions {
		b.produce(q, &q.Partitions[i], func(p Produced) {
			response.Partitions[i] = p
			arrive()
		})
	}
}

func refuseBatch(err Code) Produced { return Produced{err, -1, -1} }

func (b *Broker) produce(q *ProduceRequest, p *ProducePartition, done func(Produced)) {
	l, err := b.findLeader(p.Partition, NoEpoch)
	if err == None {
		err = l.validateBatch(q, &p.Batch)
	}
	deadline := b.env.Elapsed() + q.Timeout
	proceed := func(err Code) {
		if err != None {
			done(refuseBatch(err))
		} else {
			l.appendFromClient(&p.Batch, q.Acks, deadline, done)
		}
	}
	if err == None && p.Batch.Transactional {
		l.verifyTransaction(Txn{q.TransactionalID, p.Batch.Producer, q.V2}, deadline, proceed)
	} else {
		proceed(err)
	}
}

func (l *leader) validateBatch(q *ProduceRequest, b *Batch) Code {
	switch {
	case q.Acks < AcksAll || q.Acks > 1:
		return InvalidRequiredAcks
	case IsInternal(l.name.Topic):
		return InvalidTopic
	case len(b.Records) == 0 || b.Marker != NoMarker || b.Transactional && (b.Producer.ID <= 0 || q.TransactionalID == ""):
		return InvalidRecord
	case l.topic.Compact && slices.ContainsFunc(b.Records, func(r Record) bool { return r.Key == nil }):
		return InvalidRecord
	case b.size() > min(l.topic.MaxBatchBytes, MaxEncodedBytes) || b.expandedSize() > MaxExpandedBytes:
		return MessageTooLarge
	}
	return None
}

func (l *leader) appendFromClient(batch *Batch, acks int16, deadline time.Duration, done func(Produced)) {
	stored, err := l.producers.check(batch, &l.broker.rules)
	switch {
	case acks == AcksAll && l.underMinISR():
		done(refuseBatch(NotEnoughReplicas))
		return
	case err != None:
		done(refuseBatch(err))
		return
	case stored == nil:
		stored = l.appendBatch(*batch)
	default:
		l.broker.emit(RetryDeduplicated{l.name, stored})
	}
	if acks != AcksAll {
		done(Produced{None, stored.Offset, l.start})
		return
	}
	l.awaitCommit(stored.End(), deadline, func(err Code) {
		switch {
		case err != None:
			done(refuseBatch(err))
		case l.underMinISR():
			done(refuseBatch(NotEnoughReplicasAfterAppend))
		default:
			done(Produced{None, stored.Offset, l.start})
		}
	})
}

// verifyTransaction asks the coordinator before a write opens a transaction in this partition. A write that arrived
// after its marker would open one that nobody ends, and stall read_committed consumers (KIP-890).
func (l *leader) verifyTransaction(txn Txn, deadline time.Duration, done func(Code)) {
	p := l.producers.state(txn.Producer.ID)
	if p.open != nil && p.epoch == txn.Producer.Epoch {
		done(None)
		return
	}
	coordinator := l.broker.coordinatorPartition(TransactionsTopic, txn.ID)
	l.callLeader(coordinator, &verifyTxnRequest{txn, l.name}, deadline, func(r *txnResponse) {
		switch {
		case r.Err == RequestTimedOut: // Kafka's choice: every producer retries it
			done(NotEnoughReplicas)
		case r.Err == ProducerFenced || txn.Producer.Epoch < p.epoch:
			done(InvalidProducerEpoch)
		case r.Err == None && r.Serial <= p.ended: // the marker has overtaken the response
			done(InvalidTxnState)
		default:
			done(r.Err)
		}
	})
}

// writeMarkerRequest ends a transaction in one partition. It is answered with a txnResponse.
type writeMarkerRequest struct {
	Partition TopicPartition
	Producer  Producer
	Marker    Marker
	Serial    int64
}

func (q *writeMarkerRequest) serve(b *Broker, reply func(Response)) {
	l, err := b.findLeader(q.Partition, NoEpoch)
	if err != None {
		reply(&txnResponse{Err: err})
		return
	}
	if q.Serial > l.producers.state(q.Producer.ID).ended { // a late duplicate must not end the next transaction
		l.appendBatch(Batch{Producer: q.Producer, Sequence: -1, Transactional: true, Marker: q.Marker, Serial: q.Serial})
	}
	l.awaitCommit(l.end(), l.now()+b.config.ReplicaLag, func(err Code) { reply(&txnResponse{Err: err}) })
}
