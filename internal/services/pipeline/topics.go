package pipeline

import (
	"slices"
	"strings"
	"unicode"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

// Cluster is a Kafka service, as the pipelines of all services see it.
type Cluster struct {
	ledger  *model.Ledger
	owner   *Checks
	tracer  Tracer
	trimmed []model.TopicPartition // that retention has deleted from
}

// Tracer adds Kafka's requests to the way of a record.
type Tracer interface {
	TraceWrite(w *Way, r Record)
	TraceReads(w *Way, r Record, group string)
}

// Record is a record in a topic.
type Record struct {
	Name, Value string // quoted
	Partition   model.TopicPartition
	Offset      int64
	Batch       *model.Batch
	Step        uint64 // at which it was committed or aborted
	Aborted     bool
}

// AddCluster offers the service's topics to all pipelines.
func (c *Checks) AddCluster(ledger *model.Ledger, tracer Tracer) *Cluster {
	cluster := &Cluster{ledger: ledger, owner: c, tracer: tracer}
	c.registry.clusters = append(c.registry.clusters, cluster)
	sim.On(c.run.World, func(_ *sim.Step, f model.LogStartAdvanced) {
		cluster.trimmed = collect.AppendUnique(cluster.trimmed, f.Partition)
	})
	return cluster
}

// AddBatch reports a batch that was committed or aborted.
func (c *Cluster) AddBatch(at model.TopicPartition, b *model.Batch, aborted bool) {
	for _, p := range c.owner.registry.pipelines {
		p.addBatch(c, at, b, aborted)
	}
}

// CommitOffset reports an offset that a group has committed.
func (c *Cluster) CommitOffset(group string, o model.GroupOffset) {
	for _, p := range c.owner.registry.pipelines {
		if p.Group == group && p.From.isTopic(c, o.Partition.Topic) {
			p.commitOffset(o)
		}
	}
}

// ListMonotonic returns the properties by which a group's commits for a topic must not go back.
func (c *Cluster) ListMonotonic(group, topic string) (list []*checkers.Property) {
	for _, p := range c.owner.registry.pipelines {
		if p.Monotonic && p.Group == group && p.From.isTopic(c, topic) {
			list = append(list, p.monotonic)
		}
	}
	return list
}

// ChecksTopic reports whether a pipeline begins or ends in a topic.
func (c *Cluster) ChecksTopic(topic string) bool {
	return slices.ContainsFunc(c.owner.registry.pipelines, func(p *pipeline) bool { return p.From.isTopic(c, topic) || p.To.isTopic(c, topic) })
}

// IsChecked reports whether any pipeline may pass through the cluster.
func (c *Cluster) IsChecked() bool {
	return slices.ContainsFunc(c.owner.registry.pipelines, c.mayCarry)
}

// mayCarry is false only for the pipelines of another cluster that do not name this one.
func (c *Cluster) mayCarry(p *pipeline) bool {
	return p.owner == c.owner || p.owner.Medium != Topics || p.From.isIn(Topics, c.owner.Service) || p.To.isIn(Topics, c.owner.Service)
}

func (e *Endpoint) isTopic(c *Cluster, topic string) bool {
	return e.isIn(Topics, c.owner.Service) && e.Topic == topic
}

// wasDeleted reports whether retention has removed a record that carries an ID, from any topic but that of the effects. The pipeline
// may pass through topics that its spec does not name, and whose format is unknown, so any mention counts there.
func (p *pipeline) wasDeleted(id string) bool {
	return slices.ContainsFunc(p.owner.registry.clusters, func(c *Cluster) bool { return c.mayCarry(p) && p.wasDeletedFrom(c, id) })
}

func (p *pipeline) wasDeletedFrom(c *Cluster, id string) bool {
	for _, at := range c.trimmed {
		carriesID := func(r model.Record) bool {
			if !mentions(string(r.Value), id) {
				return false
			}
			own, _, ok := p.From.identify(string(r.Value))
			return !p.From.isTopic(c, at.Topic) || !ok || own == id
		}
		for _, b := range c.ledger.Batches(at) {
			if p.To.isTopic(c, at.Topic) || b.Offset >= c.ledger.Start(at) {
				break
			}
			if slices.ContainsFunc(b.Records, carriesID) {
				return true
			}
		}
	}
	return false
}

// mentions does not find "order-1" in "order-12".
func mentions(text, id string) bool {
	isInWord := func(i int) bool {
		return 0 <= i && i < len(text) && unicode.In(rune(text[i]), unicode.Letter, unicode.Digit)
	}
	for i := range len(text) {
		if strings.HasPrefix(text[i:], id) && !isInWord(i-1) && !isInWord(i+len(id)) {
			return true
		}
	}
	return false
}
