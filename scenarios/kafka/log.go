package kafka

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	core "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/models/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	acknowledgedSurvives = "an acknowledged record is never lost"
	storedOnce           = "a record is stored once"
)

// useLog runs the log workload. Its keys share the partitions, so the offsets of one key have gaps. Reads are not
// linearizable, because a deposed leader still serves them.
func useLog(d design, s *harness.Scenario) func(*cluster) {
	choices := workload.Choices{Models: []string{"log"}, Levels: []string{"exactly-once"}}
	if s.Judge = workload.Judge; d.anomaly != "" {
		s.Judge, choices.Operations = nil, []string{"append"}
	}
	selection, err := workload.Select(choices)
	if err != nil {
		panic(err)
	}
	extended := *workload.Log // clients skip the operator's actions
	for _, action := range s.Space.OpKinds {
		skip := &workload.Operation{OpKind: action, Perform: func(*workload.Client, workload.Request) bool { return true }}
		extended.Operations = append(slices.Clip(extended.Operations), skip)
	}
	selection[0].Workload = &extended
	s.Space.OpKinds = append(s.Space.OpKinds, selection.OpKinds()...)
	return func(c *cluster) { startLog(c, selection) }
}

func startLog(c *cluster, selection workload.Selection) {
	r, records := c.run, newRecordChecker(c)
	c.start(core.Hooks{Visible: records.checkCommit, Lost: records.checkLoss})
	if c.anomaly == "" {
		watchHighWatermarks(r)
	}
	if c.topic.RetentionRecords > 0 {
		watchRetention(c)
	}
	bootstrap := func() []sim.NodeID { return []sim.NodeID{1} } // the client finds its own way, so one round of reads will do
	clients := workload.Start(r, workload.Config{
		Workloads: selection, Servers: bootstrap, Healthy: bootstrap, Roaming: true, Recovery: recovery,
		Malformed: func(q *workload.Request, err error) { r.Abort(fmt.Errorf("the result of %v %w", q, err)) },
		Connect: func(p *sim.Proc, _ int) workload.Transport {
			client := kafka.NewClient(p, r.Servers())
			return &transport{p, client, client.NewProducer(c.producer), records}
		},
	})
	r.Liveness("all clients are served", harness.Progress{Budget: recovery, Await: clients.Await, Waiting: func() string {
		client, kind, responses := clients.Unserved()
		if len(responses) == 0 {
			return fmt.Sprintf("c%d waits for its %s", client, kind)
		}
		return fmt.Sprintf("the %s of c%d fails with %s", kind, client, responses[0].Text)
	}})
}

// transport maps the workload's requests to a Kafka client. Each key has a consumer group of its own.
type transport struct {
	*sim.Proc
	client   *kafka.Client
	producer *kafka.Producer
	records  *recordChecker
}

func (t *transport) Attempt(_ sim.NodeID, _ *workload.Operation, r *workload.Request) workload.Reply {
	result, err := t.perform(partitionOf(r.Key), r)
	if err != nil {
		return workload.Reply{Outcome: sim.Info, Text: err.Error()}
	}
	return workload.Reply{Outcome: sim.OK, Result: result}
}

func (t *transport) perform(p kafka.Partition, r *workload.Request) (result workload.Result, err error) {
	switch r.Kind {
	case "append":
		if result.Number, err = t.producer.Send(p, kafka.Record{Key: r.Key, Value: r.Value}); err == nil {
			t.records.checkAcknowledgement(slot{p, result.Number}, r.Value)
		}
		return result, err
	case "commit": // not idempotent: a delayed attempt would overwrite later commits after its retry had succeeded
		retryFor := t.client.RetryFor
		t.client.RetryFor = 0
		err = t.client.CommitOffset(r.Key, p, r.Offset)
		t.client.RetryFor = retryFor
		return result, err
	case "committed":
		result.Number, err = t.client.CommittedOffset(r.Key, p)
		result.OK = result.Number >= 0
		return result, err
	}
	if _, err := t.client.EndOffset(p); err != nil { // as a consumer does that reports its lag
		return result, err
	}
	return t.read(p, r.Key, r.Offset, r.Duration)
}

func (t *transport) read(p kafka.Partition, key string, offset int64, wait time.Duration) (result workload.Result, err error) {
	records, _, err := t.client.Fetch(p, offset, wait)
	if errors.Is(err, kafka.ErrOffsetOutOfRange) {
		if result.Oldest, err = t.client.StartOffset(p); err == nil {
			t.records.checkLogStart(p, result.Oldest)
			records, _, err = t.client.Fetch(p, max(offset, result.Oldest), wait)
		}
	}
	for _, r := range records {
		if r.Key == key {
			result.Records = append(result.Records, workload.Record{Offset: r.Offset, Value: r.Value})
		}
	}
	return result, err
}

// slot is the place of a record.
type slot struct {
	partition kafka.Partition
	offset    int64
}

func (s slot) String() string { return nameRecord(s.partition, s.offset) }

// recordChecker compares acknowledgements with the committed log as they happen. Each batch has one record.
type recordChecker struct {
	cluster                 *cluster
	acknowledged, committed map[slot]string
	slots                   map[string]slot // by value
	survives, once          *checkers.Property
}

func newRecordChecker(c *cluster) *recordChecker {
	checker := &recordChecker{
		cluster: c, acknowledged: map[slot]string{}, committed: map[slot]string{}, slots: map[string]slot{},
		survives: c.run.Checks.Always(acknowledgedSurvives),
	}
	if c.anomaly != acknowledgedSurvives { // a log that loses records also forgets their sequence numbers
		checker.once = c.run.Checks.Always(storedOnce)
	}
	return checker
}

func (c *recordChecker) checkAcknowledgement(at slot, value string) {
	if other, taken := c.acknowledged[at]; taken {
		c.survives.Violatef("both %s and %s were acknowledged as %v", other, value, at)
	}
	c.acknowledged[at] = value
	c.compare(at)
}

func (c *recordChecker) checkCommit(_ *sim.Step, p kafka.Partition, b *core.Batch) {
	at, value := slot{p, b.Offset}, string(b.Records[0].Value)
	if first, repeated := c.slots[value]; c.once != nil {
		c.once.Check(!repeated, func() string { return fmt.Sprintf("%s is both %v and %v", value, first, at) })
	}
	c.committed[at], c.slots[value] = value, at
	c.compare(at)
}

func (c *recordChecker) compare(at slot) {
	if want, got := c.acknowledged[at], c.committed[at]; want != "" && got != "" {
		c.survives.Check(got == want, func() string {
			return fmt.Sprintf("%s was acknowledged as %v, but %s is committed there", want, at, got)
		})
	}
}

func (c *recordChecker) checkLoss(s *sim.Step, p kafka.Partition, b *core.Batch) {
	if at := (slot{p, b.Offset}); c.acknowledged[at] != "" {
		c.survives.Violatef("%s was acknowledged as %v, but %v leads without it", c.acknowledged[at], at, s.Node)
	}
}

// checkLogStart keeps a broker from excusing its own losses: the workload demands no record below a reported start.
func (c *recordChecker) checkLogStart(p kafka.Partition, reported int64) {
	if start := c.cluster.ledger.Start(p); reported > start {
		c.survives.Violatef("a consumer is told to skip to offset %d, but retention has kept %v", reported, slot{p, start})
	}
}

func watchRetention(c *cluster) {
	bounded := c.run.Checks.Always("retention keeps the newest committed records")
	sim.On(c.run.World, func(s *sim.Step, f core.LogStartAdvanced) {
		kept := c.ledger.End(f.Partition) - f.Start
		bounded.Check(kept >= int64(c.topic.RetentionRecords), func() string {
			return fmt.Sprintf("%v keeps %d records of partition %v, not %d",
				s.Node, kept, f.Partition, c.topic.RetentionRecords)
		})
	})
}
