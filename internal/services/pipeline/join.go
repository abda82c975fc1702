package pipeline

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/guest/service"
	model "github.com/seedbed-sim/seedbed/internal/kafka"
	"github.com/seedbed-sim/seedbed/sim"
)

// pipeline matches records with their effects by ID. properties.go has its properties.
type pipeline struct {
	Config
	properties
	owner        *Checks
	run          *service.Run
	name         pipelineName
	index        int
	countRecord  func()
	source, sink *watch // of From and To; nil unless they are polled

	items     map[string]*item
	order     []*item                        // by their first appearance
	records   []*occurrence                  // likewise
	unread    []*occurrence                  // the records that the group has not committed yet
	committed map[model.TopicPartition]int64 // the group's highest offsets
	listings  map[sim.NodeID][]*occurrence   // of the programs that have started, and not yet printed To.Recovered
}

// item is all that has happened under one ID.
type item struct {
	id               string
	records, effects []*occurrence
	aborted          []*occurrence // records
	undone           []*occurrence // effects that were aborted, or that a store has lost
}

// lane is a sequence whose order is defined: a partition, a node's output, or one snapshot.
type lane struct {
	partition model.TopicPartition
	node      sim.NodeID
	snapshot  int // the latest that has the row
}

// occurrence is a record or an effect.
type occurrence struct {
	*item
	lane
	position   int64 // the offset of a record, the step of a line, or the index of a row
	key, text  string
	batch      *model.Batch // nil unless it is in a topic
	cluster    *Cluster     // that has the batch
	row        *sightedRow  // nil unless it is in a store
	step       uint64       // at which it was committed, aborted, printed or first seen
	at         clock.Time
	undoneAt   uint64 // the step at which it was aborted or found missing, or 0
	consumedAt uint64 // the step at which the group committed past it, or 0
	// unexcused is set if the record had no excuse when its offset was committed or, for an effect, when that appeared. A later
	// deletion cannot explain what went wrong then.
	unexcused bool
}

func (o *occurrence) String() string {
	if o.batch == nil {
		return quote(o.id)
	}
	return fmt.Sprintf("%s (%v@%d)", quote(o.id), o.partition, o.position)
}

func (c *Checks) startPipeline(index int) *pipeline {
	p := &pipeline{
		Config: c.Pipelines[index].bind(c.Declaration), owner: c, run: c.run, name: namePipeline(c.Service, index), index: index,
		items: map[string]*item{}, committed: map[model.TopicPartition]int64{}, listings: map[sim.NodeID][]*occurrence{},
	}
	p.countRecord = c.run.Situation(p.name.hasRecords())
	if p.From.isPolled() {
		p.source = c.addWatch(formatField(index)+".from", &p.From, p.updateRecords)
	}
	if p.To.isPolled() {
		p.sink = c.addWatch(formatField(index)+".to", p.To, p.updateEffects)
	}
	p.registerProperties()
	return p
}

func (e *Endpoint) contains(o *occurrence) bool {
	switch {
	case e == nil:
		return false
	case o.batch != nil:
		return e.isTopic(o.cluster, o.partition.Topic)
	case o.row != nil:
		return o.row.watch.endpoint == e
	}
	return e.Log != nil
}

// identify completes an occurrence, or returns nil if it does not belong to the endpoint.
func (p *pipeline) identify(e *Endpoint, o occurrence) *occurrence {
	if !e.contains(&o) {
		return nil
	}
	id, key, ok := e.identify(o.text)
	if !ok {
		return nil
	}
	if p.items[id] == nil {
		p.items[id] = &item{id: id}
		p.order = append(p.order, p.items[id])
	}
	world := p.run.World
	o.item, o.key, o.step, o.at = p.items[id], cmp.Or(key, o.key), world.Steps(), world.Now()
	return &o
}

func (p *pipeline) addBatch(c *Cluster, at model.TopicPartition, b *model.Batch, aborted bool) {
	for _, r := range b.Records {
		seen := occurrence{lane: lane{partition: at}, position: b.Offset + int64(r.Delta), key: string(r.Key), text: string(r.Value), batch: b}
		seen.cluster = c
		if o := p.identify(&p.From, seen); o != nil && aborted {
			o.undoneAt, o.aborted = o.step, append(o.aborted, o)
		} else if o != nil {
			p.addRecord(o)
		}
		if o := p.identify(p.To, seen); o != nil && aborted {
			o.undoneAt, o.undone = o.step, append(o.undone, o)
		} else if o != nil {
			p.addEffect(o)
		}
	}
}

func (p *pipeline) addRecord(o *occurrence) {
	p.countRecord()
	o.records, p.records, p.unread = append(o.records, o), append(p.records, o), append(p.unread, o)
}

func (p *pipeline) addEffect(o *occurrence) {
	o.unexcused = p.Ordered && len(o.records) > 0 && !slices.ContainsFunc(o.records, p.isExcused)
	o.effects = append(o.effects, o)
	if p.source == nil {
		p.checkOnce(o.item)
	} else if p.hasUncheckedDuplicate(o.item) { // the source may have another copy of the record by now
		p.source.requestPoll()
	}
}

func matches(pattern *regexp.Regexp, line string) bool {
	return pattern != nil && pattern.MatchString(line)
}

func (p *pipeline) readsLine(line string) bool {
	return matches(p.From.Log, line) || p.To != nil && (matches(p.To.Log, line) || matches(p.To.Recovered, line))
}

func (p *pipeline) addLine(node sim.NodeID, line string) {
	seen := occurrence{lane: lane{node: node}, position: int64(p.run.World.Steps()), text: line}
	if o := p.identify(&p.From, seen); o != nil && len(o.records) == 0 { // a program may print it again when it restarts
		p.addRecord(o)
	}
	listed, listing := p.listings[node]
	switch o := p.identify(p.To, seen); {
	case o != nil && listing:
		p.listings[node] = append(listed, o)
	case o != nil:
		p.addEffect(o)
	case listing && matches(p.To.Recovered, line):
		delete(p.listings, node)
		p.reconcileStore(node, listed)
	}
}

func (p *pipeline) beginListing(node sim.NodeID) {
	if p.To != nil && p.To.Recovered != nil {
		p.listings[node] = nil
	}
}

// reconcileStore replaces a node's effects by those that its store has listed. A crash may have kept an effect from being printed, or
// undone one that was.
func (p *pipeline) reconcileStore(node sim.NodeID, listed []*occurrence) {
	unmatched := map[*item]int{}
	for _, o := range listed {
		unmatched[o.item]++
	}
	for _, it := range p.order {
		before := len(it.effects)
		it.effects = slices.DeleteFunc(it.effects, func(o *occurrence) bool {
			if o.node != node {
				return false
			}
			if unmatched[it]--; unmatched[it] < 0 {
				o.undoneAt, it.undone = p.run.World.Steps(), append(it.undone, o)
			}
			return unmatched[it] < 0
		})
		if len(it.effects) < before && len(it.records) > 0 && p.isCommitted(it.records[0]) {
			p.checkDurable(it.records[0])
		}
	}
	for _, o := range listed {
		if unmatched[o.item]--; unmatched[o.item] >= 0 {
			p.addEffect(o)
		}
	}
}

func (p *pipeline) commitOffset(o model.GroupOffset) {
	p.committed[o.Partition] = max(p.committed[o.Partition], o.Offset)
	p.unread = slices.DeleteFunc(p.unread, func(record *occurrence) bool {
		if !p.isCommitted(record) {
			return false
		}
		record.unexcused = !p.isExcused(record)
		record.consumedAt = p.run.World.Steps()
		if p.sink == nil {
			p.checkDurable(record)
		} else {
			p.sink.requestPoll()
		}
		return true
	})
}

func (p *pipeline) isCommitted(record *occurrence) bool {
	return record.position < p.committed[record.partition]
}
