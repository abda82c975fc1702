package kafka

import (
	"fmt"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	core "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/models/kafka"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

const sessionTimeout = 1500 * time.Millisecond

// results has a record for each of events in a pipeline: its partition as the key, and its offset as the value.
var results = kafka.Partition{Topic: "results"}

func useGroup(_ design, s *harness.Scenario) func(*cluster) {
	addGroupOperations(s)
	return func(c *cluster) { startGroup(c, false) }
}

func usePipeline(_ design, s *harness.Scenario) func(*cluster) {
	addGroupOperations(s)
	s.Space.Facts = append(s.Space.Facts, "TransactionDecided")
	return func(c *cluster) { startGroup(c, true) }
}

func addGroupOperations(s *harness.Scenario) {
	s.Space.OpKinds = append(s.Space.OpKinds, newAction("rebalance", 1), newAction("expire-session", 1),
		nemesis.OpKind{Kind: "append", Weight: 24, Key: true, Value: true},
		nemesis.OpKind{Kind: "stall", Weight: 2, Arg: kit.UpTo(3000)}, // for milliseconds, in the middle of the next batch
		nemesis.OpKind{Kind: "restart", Weight: 1},                    // without leaving the group
		nemesis.OpKind{Kind: "leave", Weight: 1},
	)
	s.Space.Facts = append(s.Space.Facts, "RebalanceStarted", "RebalanceCompleted")
	s.Space.Clients, s.Space.Ops = nemesis.Range[int]{Min: 2, Max: 3}, nemesis.Range[int]{Min: 60, Max: 100}
}

// groupChecker follows a group through the partitions of events.
type groupChecker struct {
	cluster     *cluster
	owners      map[ownership]int
	processed   [2]int64 // the offset up to which records have had their effect
	committed   [2]int64 // the highest so far
	generations [2]int   // of the latest commit
	producing   int      // clients that will append more

	exclusive, fenced, covered *checkers.Property
	exactlyOnce                *checkers.Property // nil without transactions
}

type ownership struct{ generation, partition int32 }

func startGroup(c *cluster, transactional bool) {
	r := c.run
	g := &groupChecker{
		cluster: c, owners: map[ownership]int{}, producing: r.Plan.Clients,
		exclusive: r.Checks.Always("a partition has one consumer in a generation"),
		fenced:    r.Checks.Always("no offset is committed after one of a later generation"),
		covered:   r.Checks.Always("every record below a committed offset has been processed"),
	}
	checkGroup := watchGroupCoordinator(r)
	if transactional {
		g.exactlyOnce = r.Checks.Always("each input has one output, in order")
		checkTxn := watchTxnCoordinator(r)
		checkBoth := func(s *sim.Step, p kafka.Partition, b *core.Batch) {
			checkGroup(s, p, b)
			checkTxn(s, p, b)
		}
		c.start(core.Hooks{Committed: checkBoth, Offset: g.checkOffset, Visible: g.checkOutput}, kafka.Topic{Name: results.Topic})
	} else {
		c.start(core.Hooks{Committed: checkGroup, Offset: g.checkOffset})
	}
	declareSituation[core.MemberRemoved](r, "a group loses a member")
	r.SpawnClients(func(p *sim.Proc, number int, ops []nemesis.Op) {
		(&worker{group: g, proc: p, number: number, client: kafka.NewClient(p, r.Servers())}).run(ops)
	})
	ends := func() [2]int64 { return [2]int64{c.ledger.End(events[0]), c.ledger.End(events[1])} }
	r.Liveness("the group commits every record", harness.Progress{
		Budget: recovery,
		Await: func() (uint64, bool) {
			return uint64(g.committed[0] + g.committed[1]), g.producing == 0 && g.committed == ends()
		},
		Waiting: func() string {
			return fmt.Sprintf("the committed offsets are %v of %v, and %d clients cannot append",
				g.committed, ends(), g.producing)
		},
	})
}

func (g *groupChecker) checkAssignment(client int, c *kafka.Consumer) {
	generation, partitions := c.Assignment()
	for _, p := range partitions {
		key := ownership{generation, p.Index}
		if owner := g.owners[key]; owner != client {
			g.exclusive.Check(owner == 0, func() string {
				return fmt.Sprintf("c%d and c%d both consume %v in generation %d of group workers",
					owner, client, p, generation)
			})
		}
		g.owners[key] = client
	}
}

func (g *groupChecker) checkOffset(_ *sim.Step, group string, o core.GroupOffset) {
	i, generation := o.Partition.Index, kit.Number(o.Metadata)
	g.fenced.Check(generation >= g.generations[i], func() string {
		return fmt.Sprintf("generation %d of group %s commits for %v after generation %d",
			generation, group, o.Partition, g.generations[i])
	})
	g.covered.Check(o.Offset <= g.processed[i], func() string {
		return fmt.Sprintf("group %s commits offset %d without processing %s",
			group, o.Offset, nameRecord(o.Partition, g.processed[i]))
	})
	g.generations[i], g.committed[i] = generation, max(g.committed[i], o.Offset)
}

func (g *groupChecker) checkOutput(_ *sim.Step, p kafka.Partition, b *core.Batch) {
	if p != results {
		return
	}
	for _, r := range b.Records {
		i, offset := kit.Number(string(r.Key)), int64(kit.Number(string(r.Value)))
		g.exactlyOnce.Check(offset == g.processed[i], func() string {
			return fmt.Sprintf("group workers outputs %s, but offset %d is next",
				nameRecord(events[i], offset), g.processed[i])
		})
		g.processed[i]++
	}
}

// worker is a client that consumes whenever it has no operation to perform.
type worker struct {
	group          *groupChecker
	proc           *sim.Proc
	number         int
	client         *kafka.Client
	consumer       *kafka.Consumer
	source, output *kafka.Producer
	stall          time.Duration
}

func (w *worker) run(ops []nemesis.Op) {
	w.restart()
	for w.proc.Elapsed() < w.group.cluster.run.Plan.Duration {
		// A backlog of operations must not starve the heartbeats.
		for until := w.proc.Elapsed() + 3*tick; len(ops) > 0 && ops[0].At <= w.proc.Elapsed() && w.proc.Elapsed() < until; {
			w.perform(ops[0])
			ops = ops[1:]
		}
		w.consume()
	}
	for !w.appendEvent(strconv.Itoa(w.number), "final") {
		w.proc.Sleep(tick)
	}
	w.group.producing--
	for {
		w.consume()
	}
}

func (w *worker) restart() {
	w.consumer = w.client.NewConsumer("workers", sessionTimeout, events...)
	w.source = w.client.NewProducer(kafka.ProducerConfig{})
	w.output = w.client.NewProducer(kafka.ProducerConfig{
		TransactionalID: fmt.Sprint("t", w.number), TransactionTimeout: 2 * transactionTimeout,
	})
}

func (w *worker) perform(op nemesis.Op) {
	switch op.Kind {
	case "append":
		w.appendEvent(op.Key, op.Value)
	case "stall":
		w.stall = kit.Millis(op.Arg)
	case "restart":
		w.restart()
	case "leave":
		completeOperation(w.proc.Op(operation{"leave", "workers"}), nil, w.consumer.Leave())
	}
}

func (w *worker) appendEvent(key, value string) bool {
	call := w.proc.Op(operation{"append", key + " " + value})
	offset, err := w.source.Send(partitionOf(key), kafka.Record{Key: key, Value: value})
	return completeOperation(call, offset, err)
}

func (w *worker) consume() {
	records, err := w.consumer.Poll(2 * tick)
	if w.group.checkAssignment(w.number, w.consumer); err != nil {
		w.proc.Sleep(tick)
	}
	if len(records) == 0 {
		return
	}
	call := w.proc.Op(operation{"process", fmt.Sprintf("%d of %v from %d",
		len(records), records[0].Partition, records[0].Offset)})
	if w.group.exactlyOnce != nil {
		err = w.transform(records)
	} else {
		err = w.process(records)
	}
	if w.stall = 0; !completeOperation(call, nil, err) {
		w.consumer.Rewind()
	}
}

func (w *worker) process(records []kafka.Record) error {
	for _, r := range records {
		if next := &w.group.processed[r.Partition.Index]; r.Offset == *next {
			*next++
		}
	}
	w.proc.Sleep(w.stall)
	return w.consumer.Commit()
}

// transform stalls either before or after it sends its offsets: a different mechanism stops the zombie in each case.
func (w *worker) transform(records []kafka.Record) error {
	outputs := make([]kafka.Record, len(records))
	for i, r := range records {
		outputs[i] = kafka.Record{Key: fmt.Sprint(r.Partition.Index), Value: fmt.Sprint(r.Offset)}
	}
	early := w.stall * time.Duration(w.stall.Milliseconds()%2)
	_, err := w.output.Send(results, outputs...)
	if w.proc.Sleep(early); err == nil {
		err = w.output.SendOffsets(w.consumer)
	}
	if w.proc.Sleep(w.stall - early); err == nil {
		return w.output.Commit()
	}
	_ = w.output.Abort() // if this fails too, the next transaction aborts it
	return err
}
