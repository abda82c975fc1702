package kafka

import (
	"cmp"
	"time"
)

// maxTransactionTimeout is Kafka's default for transaction.max.timeout.ms.
const maxTransactionTimeout = 15 * time.Minute

// updateTransaction applies a request to the state of an ID, and calls done with a copy once that state is committed.
func (b *Broker) updateTransaction(id string, update func(*transaction) Code, done func(Code, *transaction)) {
	l, err := b.findCoordinator(TransactionsTopic, id)
	if id == "" {
		err = InvalidRequest
	}
	if err != None {
		done(err, &transaction{})
		return
	}
	t, end := l.transactions.transaction(id), l.end()
	if err = update(t); err != ConcurrentTransactions && l.end() == end {
		l.appendState(barrierRecord, nil)
	}
	state := *t
	l.awaitState(func(writeErr Code) { done(cmp.Or(writeErr, err), &state) })
}

func replyWithProducer(reply func(Response)) func(Code, *transaction) {
	return func(err Code, t *transaction) {
		if err != None {
			reply(&ProducerResponse{err, Producer{-1, -1}})
		} else {
			reply(&ProducerResponse{None, t.producer})
		}
	}
}

func (q *InitProducerIDRequest) serve(b *Broker, reply func(Response)) {
	if q.TransactionalID == "" {
		reply(&ProducerResponse{None, Producer{ID: b.uniqueID()}})
		return
	}
	b.updateTransaction(q.TransactionalID, func(t *transaction) Code {
		if q.Timeout <= 0 || q.Timeout > maxTransactionTimeout {
			return InvalidTransactionTimeout
		}
		return t.initialize(q.Producer, q.Timeout)
	}, replyWithProducer(reply))
}

func (q *AddPartitionsToTxnRequest) serve(b *Broker, reply func(Response)) {
	refusal, refused := repeatError(OperationNotAttempted, len(q.Partitions)), false
	for i, p := range q.Partitions {
		if b.ready && b.image.findPartition(p) == nil {
			refusal.Errs[i], refused = UnknownTopicOrPartition, true
		}
	}
	if refused {
		reply(refusal)
		return
	}
	b.updateTransaction(q.Txn.ID,
		func(t *transaction) Code { return t.addPartitions(q.Txn.Producer, q.Partitions...) },
		func(err Code, _ *transaction) { reply(repeatError(err, len(q.Partitions))) })
}

func (q *AddOffsetsToTxnRequest) serve(b *Broker, reply func(Response)) {
	b.updateTransaction(q.Txn.ID,
		func(t *transaction) Code {
			return t.addPartitions(q.Txn.Producer, b.coordinatorPartition(OffsetsTopic, q.Group))
		},
		func(err Code, _ *transaction) { reply(&ErrorResponse{err}) })
}

func (q *EndTxnRequest) serve(b *Broker, reply func(Response)) {
	outcome := AbortMarker
	if q.Commit {
		outcome = CommitMarker
	}
	b.updateTransaction(q.Txn.ID, func(t *transaction) Code { return t.end(q.Txn, outcome) }, replyWithProducer(reply))
}

// verifyTxnRequest asks whether a partition belongs to an ongoing transaction, or in version 2 adds it. It is answered
// with a txnResponse, possibly twice.
type verifyTxnRequest struct {
	Txn       Txn
	Partition TopicPartition
}

func (q *verifyTxnRequest) serve(b *Broker, reply func(Response)) {
	b.updateTransaction(q.Txn.ID, func(t *transaction) Code {
		if b.image.isDeleted(q.Partition) { // if it exists again, this coordinator would skip its marker
			return UnknownTopicOrPartition
		}
		if !q.Txn.V2 {
			return t.verifyPartition(q.Txn.Producer, q.Partition)
		}
		err := t.addPartitions(q.Txn.Producer, q.Partition)
		if err == ConcurrentTransactions { // the usual case for back-to-back transactions, so it should not cost a tick
			t.blocked = append(t.blocked, func() { q.serve(b, reply) })
		}
		return err
	}, func(err Code, t *transaction) { reply(&txnResponse{err, t.serial}) })
}
