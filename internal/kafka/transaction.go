package kafka

import (
	"math"
	"slices"
	"time"
)

// txnCoordinator runs two-phase commit for the transactional IDs of one partition of TransactionsTopic.
type txnCoordinator struct {
	log          *leader
	transactions []*transaction
}

type txnPhase uint8

const (
	idle     txnPhase = iota // Kafka's Empty, CompleteCommit and CompleteAbort
	ongoing                  // partitions accept its writes
	prepared                 // it is decided, and markers are being written
)

// transaction is the state of a transactional ID.
type transaction struct {
	id         string
	producer   Producer
	previous   Producer // before the last bump, if its holder may still retry or recover; otherwise zero
	timeout    time.Duration
	phase      txnPhase
	outcome    Marker // of the latest transaction, until another begins or the producer is reinitialized
	partitions []TopicPartition
	// serial orders the transactions of an ID: it is the coordinator's epoch and log offset at the beginning. It does the
	// work of Kafka's coordinator epoch and verification guard on a network that reorders and duplicates.
	serial int64

	// Not stored.
	log     *leader
	beganAt time.Duration
	blocked []func() // verifications for the next transaction, which wait for the markers
}

// lastEpoch is the last in which a producer ID can begin a transaction. The rest are kept for ending it.
const lastEpoch = math.MaxInt16 - 2

func (t *transaction) code(c *codec) {
	codeString(c, &t.id)
	codeProducer(c, &t.producer)
	codeProducer(c, &t.previous)
	codeInt(c, &t.timeout)
	codeInt(c, &t.phase)
	codeInt(c, &t.outcome)
	codeList(c, &t.partitions, codePartition)
	codeInt(c, &t.serial)
}

func loadTransactions(l *leader) *txnCoordinator {
	c := &txnCoordinator{log: l}
	for _, b := range l.batches {
		for _, t := range decodeRecords(b, txnRecord, (*transaction).code) {
			t.log, t.beganAt = l, l.now()
			*c.transaction(t.id) = *t
		}
	}
	for _, t := range c.transactions {
		if t.phase == prepared {
			l.awaitCommit(l.end(), noDeadline, t.writeMarkers)
		}
	}
	return c
}

// transaction returns the state of an ID. A new one has no producer.
func (c *txnCoordinator) transaction(id string) *transaction {
	if i := slices.IndexFunc(c.transactions, func(t *transaction) bool { return t.id == id }); i >= 0 {
		return c.transactions[i]
	}
	t := &transaction{id: id, log: c.log}
	c.transactions = append(c.transactions, t)
	return t
}

func (c *txnCoordinator) abortExpired(now time.Duration) {
	for _, t := range c.transactions {
		if t.phase == ongoing && now-t.beganAt > t.timeout {
			c.log.broker.emit(TransactionTimedOut{t.id, t.producer})
			t.bumpEpoch(t.producer)
			t.decide(AbortMarker)
		}
	}
}

func (t *transaction) store() { t.log.appendState(txnRecord, encode(t.code)) }

func (t *transaction) bumpEpoch(previous Producer) {
	t.previous = previous
	t.producer.Epoch++
}

// initialize fences all earlier producers of the ID. current is zero unless the caller is the latest of them (KIP-360).
func (t *transaction) initialize(current Producer, timeout time.Duration) Code {
	recovers := current.ID > 0 && t.producer.ID > 0
	switch {
	case recovers && current != t.producer && current != t.previous:
		return ProducerFenced
	case t.phase == prepared:
		return ConcurrentTransactions
	case t.phase == ongoing:
		t.bumpEpoch(current)
		t.decide(AbortMarker)
		return ConcurrentTransactions
	case recovers && current == t.previous && t.outcome == NoMarker: // a retry
		return None
	case t.producer.ID == 0 || t.producer.Epoch >= lastEpoch:
		t.producer, t.previous = Producer{ID: t.log.broker.uniqueID()}, current
	default:
		t.bumpEpoch(current)
	}
	t.timeout, t.outcome = timeout, NoMarker
	t.store()
	return None
}

func (t *transaction) authenticate(p Producer) Code {
	switch {
	case p.ID <= 0 || p.ID != t.producer.ID || p.Epoch > lastEpoch:
		return InvalidProducerIDMapping
	case p.Epoch != t.producer.Epoch:
		return ProducerFenced
	}
	return None
}

func (t *transaction) addPartitions(p Producer, partitions ...TopicPartition) Code {
	switch err := t.authenticate(p); {
	case err != None:
		return err
	case t.phase == prepared:
		return ConcurrentTransactions
	case t.phase == idle:
		t.phase, t.outcome, t.previous, t.beganAt = ongoing, NoMarker, Producer{}, t.log.now()
		t.serial = int64(t.log.state.LeaderEpoch)<<32 + t.log.end()
	}
	for _, partition := range partitions {
		if !slices.Contains(t.partitions, partition) {
			t.partitions = append(t.partitions, partition)
		}
	}
	t.store()
	return None
}

func (t *transaction) verifyPartition(p Producer, partition TopicPartition) Code {
	err := t.authenticate(p)
	if err == None && (t.phase != ongoing || !slices.Contains(t.partitions, partition)) {
		return InvalidTxnState
	}
	return err
}

// end serves EndTxn. Version 1 cannot tell a delayed request from one for the current transaction (KAFKA-17754).
// Version 2 can, because each transaction has its own epoch.
func (t *transaction) end(txn Txn, outcome Marker) Code {
	switch err := t.authenticate(txn.Producer); {
	case txn.V2 && err == ProducerFenced && txn.Producer == t.previous && t.outcome == outcome: // a retry
		return None
	case err != None:
		return err
	case t.phase == ongoing, txn.V2 && t.phase == idle && outcome == AbortMarker:
		if txn.V2 {
			t.bumpEpoch(t.producer)
		}
		t.decide(outcome)
		return None
	case t.phase == prepared && (txn.V2 || t.outcome == outcome):
		return ConcurrentTransactions
	case !txn.V2 && t.outcome == outcome: // a retry
		return None
	}
	return InvalidTxnState
}

func (t *transaction) decide(outcome Marker) {
	t.phase, t.outcome = prepared, outcome
	t.store()
	t.log.awaitCommit(t.log.end(), noDeadline, t.writeMarkers)
}

// writeMarkers follows the commit of the decision. After an error, the next coordinator takes over.
func (t *transaction) writeMarkers(err Code) {
	if err != None {
		return
	}
	t.log.broker.emit(TransactionDecided{t.id, t.producer, t.outcome})
	arrive := gather(len(t.partitions), t.complete)
	for _, p := range t.partitions {
		t.log.callLeader(p, &writeMarkerRequest{p, t.producer, t.outcome, t.serial}, noDeadline, func(r *txnResponse) {
			if r.Err == None {
				arrive()
			}
		})
	}
}

func (t *transaction) complete() {
	t.phase, t.partitions = idle, nil
	t.store()
	for _, retry := range t.blocked {
		t.log.broker.later(retry)
	}
	t.blocked = nil
}
