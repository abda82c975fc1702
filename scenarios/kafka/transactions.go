package kafka

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	core "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/models/kafka"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

const transactionTimeout = 2 * time.Second

// transactionKinds are the operations that write to both partitions, with a pause of Arg milliseconds in between.
var transactionKinds = []string{
	"transact", // commits
	"delete",   // also writes a tombstone
	"takeover", // uses the transactional ID of the next client
	"abort",
	"cancel",  // aborts while its last write is in flight
	"abandon", // forgets its producer, as in a crash
}

func useTransactions(d design, s *harness.Scenario) func(*cluster) {
	for i, weight := range []int{8, 2, 1, 2, 3, 1} {
		s.Space.OpKinds = append(s.Space.OpKinds, nemesis.OpKind{
			Kind: transactionKinds[i], Weight: weight, Key: true, Value: true, Arg: kit.UpTo(300),
		})
	}
	s.Space.OpKinds = append(s.Space.OpKinds, nemesis.OpKind{Kind: "scan", Weight: 5, Key: true})
	s.Space.Facts = append(s.Space.Facts, "TransactionDecided")
	s.Space.Ops = nemesis.Range[int]{Min: 60, Max: 100}
	if d.anomaly != "" {
		delayRequestsOnly(s)
	}
	return startTransactions
}

// delayRequestsOnly keeps the cluster healthy and its clients busy, so that a delayed request meets the next transaction.
func delayRequestsOnly(s *harness.Scenario) {
	space, link := &s.Space, &s.Space.ClientLinks[0]
	s.Facts, space.Facts, space.Roles, space.Faults, space.Swarm, space.Buggify = nil, nil, nil, nil, false, false
	space.OpKinds = slices.DeleteFunc(space.OpKinds, func(k nemesis.OpKind) bool {
		return k.Kind != "transact" && k.Kind != "scan"
	})
	space.Ops, link.Min = nemesis.Range[int]{Min: 150, Max: 200}, link.Max
}

func startTransactions(c *cluster) {
	r, checker := c.run, newTxnChecker(c)
	hooks := core.Hooks{Visible: checker.checkVisible, Aborted: checker.checkAborted}
	if c.anomaly == "" {
		hooks.Committed = watchTxnCoordinator(r)
	}
	c.start(hooks)
	declareSituation[core.TransactionTimedOut](r, "a transaction times out")
	countFenced := r.Situation("a producer is fenced")
	var committed, scanned uint64 // clients in the final phase
	idle := r.SpawnClients(func(p *sim.Proc, number int, ops []nemesis.Op) {
		t := &transactor{
			cluster: c, proc: p, number: number, client: kafka.NewClient(p, r.Servers()),
			checker: checker, countFenced: countFenced,
		}
		t.runPlan(ops)
		committed++
		t.scanToEnd()
		scanned++
	})
	r.Liveness("transactions commit, and consumers reach the end", harness.Progress{
		Budget: recovery,
		Await:  func() (uint64, bool) { return committed + scanned, idle() },
		Waiting: func() string {
			if p, b := c.ledger.Undecided(); b != nil {
				return fmt.Sprintf("the transaction of %s never ends", nameRecord(p, b.Offset))
			}
			return fmt.Sprintf("of %d clients, %d have committed and %d have read everything",
				r.Plan.Clients, committed, scanned)
		},
	})
}

// transactor is a client that runs transactions, and scans with read_committed.
type transactor struct {
	cluster     *cluster
	proc        *sim.Proc
	number      int
	client      *kafka.Client
	producer    *kafka.Producer // nil if the next transaction needs a new one
	checker     *txnChecker
	countFenced func()
}

// runPlan performs the client's operations, and then commits one transaction after the faults.
func (t *transactor) runPlan(ops []nemesis.Op) {
	r := t.cluster.run
	t.client.ReadCommitted = true
	for _, op := range r.Due(t.proc, ops) {
		if op.Kind == "scan" {
			t.scan(partitionOf(op.Key))
		} else if slices.Contains(transactionKinds, op.Kind) {
			t.transact(op)
		}
	}
	t.proc.Sleep(r.Plan.Duration - t.proc.Elapsed())
	for try := 1; !t.transact(nemesis.Op{Kind: "transact", Key: "final", Value: fmt.Sprintf("c%d-%d",
		t.number, try)}); try++ {
		t.proc.Sleep(tick)
	}
}

// takeProducer gives even clients version 1 of the protocol, which is safe if each transaction has a new producer.
func (t *transactor) takeProducer(kind string) *kafka.Producer {
	producer, config, owner := t.producer, t.cluster.producer, t.number
	if kind == "takeover" {
		producer, owner = nil, owner%t.cluster.run.Plan.Clients+1
	}
	singleUse := t.number%2 == 0 && !config.TransactionsV1
	if producer == nil {
		config.TransactionalID, config.TransactionTimeout = fmt.Sprint("t", owner), transactionTimeout
		config.BatchRecords, config.TransactionsV1 = 2, config.TransactionsV1 || singleUse
		producer = t.client.NewProducer(config)
	}
	if t.producer = producer; singleUse || kind == "takeover" || kind == "abandon" {
		t.producer = nil
	}
	return producer
}

// transact reports whether the operation did what it was meant to.
func (t *transactor) transact(op nemesis.Op) bool {
	call, producer := t.proc.Op(operation{op.Kind, op.Key + " " + op.Value}), t.takeProducer(op.Kind)
	err := t.write(producer, op)
	switch {
	case op.Kind == "abandon":
	case op.Kind == "abort" || op.Kind == "cancel":
		err = producer.Abort()
	case err != nil:
		err = errors.Join(err, producer.Abort())
	default:
		t.checker.requestCommit(op.Value)
		if err = producer.Commit(); err == nil {
			t.checker.checkCommitted(op.Value)
		}
	}
	if errors.Is(err, kafka.ErrFenced) {
		t.countFenced()
	}
	return completeOperation(call, nil, err)
}

// write sends recordsPerTransaction records with the operation's value. The first three take two concurrent batches.
func (t *transactor) write(producer *kafka.Producer, op nemesis.Op) error {
	first, record := partitionOf(op.Key), kafka.Record{Key: op.Key, Value: op.Value}
	records := []kafka.Record{{Key: "latest", Value: op.Value}, record, {Key: op.Kind, Value: op.Value}}
	if op.Kind == "delete" {
		records = append(records, kafka.Record{Key: op.Key})
	}
	if _, err := producer.Send(first, records...); err != nil {
		return err
	}
	t.proc.Sleep(kit.Millis(op.Arg))
	if c := t.client; op.Kind == "cancel" {
		timeout, retryFor := c.RequestTimeout, c.RetryFor
		defer func() { c.RequestTimeout, c.RetryFor = timeout, retryFor }()
		c.RequestTimeout, c.RetryFor = tick/2, 0
	}
	_, err := producer.Send(events[1-first.Index], record)
	return err
}

// scan reads a partition from its start, and returns the offset that it reached.
func (t *transactor) scan(p kafka.Partition) int64 {
	call := t.proc.Op(operation{"scan", p.String()})
	records, next, err := t.client.Fetch(p, 0, 0)
	if completeOperation(call, fmt.Sprintf("%d records below offset %d", len(records), next), err) {
		t.checker.checkScan(p, records, next)
	}
	return next
}

func (t *transactor) scanToEnd() {
	for _, p := range events {
		for end := t.cluster.ledger.End(p); t.scan(p) < end; {
			t.proc.Sleep(5 * tick)
		}
	}
}

// operation is an input in the history.
type operation struct{ Kind, Subject string }

func (o operation) String() string { return o.Kind + " " + o.Subject }

func completeOperation(call sim.Operation, output any, err error) bool {
	if err != nil {
		call.Info()
	} else {
		call.OK(output)
	}
	return err == nil
}
