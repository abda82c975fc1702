package kafka

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// How messages appear in traces. Brokers refer to partitions by their number, in order of creation.

// DescribeBatches names the offsets of consecutive batches.
func DescribeBatches(batches []*Batch) string {
	switch len(batches) {
	case 0:
		return "nothing"
	case 1:
		return batches[0].String()
	}
	last := batches[len(batches)-1]
	return fmt.Sprintf("offsets %d-%d (up to epoch %d)", batches[0].Offset, last.End()-1, last.LeaderEpoch)
}

func (s PartitionState) String() string {
	text := "no leader"
	if s.Leader != sim.Nobody {
		text = fmt.Sprint("leader ", s.Leader)
	}
	text += fmt.Sprintf(" in epoch %d, ISR %v", s.LeaderEpoch, s.ISR)
	if len(s.ELR) > 0 {
		text += fmt.Sprint(", ELR ", s.ELR)
	}
	if len(s.LastKnownELR) > 0 {
		text += fmt.Sprint(", last known ELR ", s.LastKnownELR)
	}
	return text
}

func (m *Call) String() string  { return "Call{" + describeBody(m.Request) + "}" }
func (m *Reply) String() string { return "Reply{" + describeBody(m.Response) + "}" }

func describeBody(body any) string {
	v := reflect.ValueOf(body).Elem()
	name := strings.TrimSuffix(strings.TrimSuffix(v.Type().Name(), "Request"), "Response")
	fields := fmt.Sprintf("%+v", v.Interface())
	return name + " " + fields[1:len(fields)-1]
}

func (p ProducePartition) String() string {
	records := collect.Join(p.Batch.Records, " ", func(r Record) string { return fmt.Sprintf("%s=%s", r.Key, r.Value) })
	return fmt.Sprintf("%v %v sequence %d: %s", p.Partition, p.Batch.Producer, p.Batch.Sequence, records)
}

func (f Fetched) String() string {
	if f.Err != None {
		return f.Err.String()
	}
	return fmt.Sprintf("%s, HWM %d, LSO %d", DescribeBatches(f.Batches), f.HighWatermark, f.LastStable)
}

func (m TopicMetadata) String() string {
	if m.Err != None {
		return fmt.Sprint(m.Topic.Name, ": ", m.Err)
	}
	leaders := collect.Map(m.Partitions, func(p PartitionMetadata) sim.NodeID { return p.Leader })
	return fmt.Sprint(m.Topic.Name, " led by ", leaders)
}

func (m *ReplicaFetch) String() string {
	return "ReplicaFetch{" + collect.Join(m.positions, "; ", func(p position) string {
		return fmt.Sprintf("partition %d in epoch %d from %d", p.partition, p.leaderEpoch, p.last.offset)
	}) + "}"
}

func (m *ReplicaData) String() string {
	return "ReplicaData{" + collect.Join(m.parts, "; ", func(p replicaPart) string {
		if p.diverged {
			return fmt.Sprintf("partition %d diverges: epoch %d ends at %d", p.at.partition, p.common.epoch, p.common.offset)
		}
		return fmt.Sprintf("partition %d: %s, HWM %d", p.at.partition, DescribeBatches(p.batches), p.highWatermark)
	}) + "}"
}

func (m *Command) String() string {
	switch m.kind {
	case changeTopic:
		return fmt.Sprintf("Command{%v topic %s}", m.change.Action, m.change.Topic.Name)
	case alterPartition:
		return fmt.Sprintf("Command{set the ISR of partition %d to %v}", m.partition, m.brokers)
	case electLeader:
		return fmt.Sprintf("Command{elect %v for partition %d}", m.broker, m.partition)
	case reassignPartition:
		return fmt.Sprintf("Command{reassign partition %d to %v}", m.partition, m.brokers)
	case reportLog:
		return fmt.Sprintf("Command{partition %d ends at %d (epoch %d)}", m.partition, m.log.offset, m.log.epoch)
	}
	verb := [...]string{registerBroker: "register", fenceBroker: "fence", unfenceBroker: "unfence"}[m.kind]
	return fmt.Sprintf("Command{%s %v epoch %d}", verb, m.broker, m.brokerEpoch)
}
