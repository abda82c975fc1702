package olep

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/olep"
	"github.com/seedbed-sim/seedbed/sim"
)

// machines compare what brokers tell of the commands of a machine. A broker tells anew with each boot what it has, from the first
// command on, and others tell the same: logs hand on all commands, in one order. So what has been told once counts for good.
type machines struct {
	same *checkers.Property
	list []machine // that of the groups, then those of the partitions
}

type machine struct {
	facts []machineFact // that some broker has told
	told  []int         // by broker: how many of them it has told since it booted
}

// machineFact is as much of a fact as two that differ do not share.
type machineFact struct {
	kind    byte
	a, b, c uint64
}

var factNames = map[byte]string{'A': "records", 'T': "a truncation", 'C': "a compaction", 'R': "a generation", 'O': "an offset"}

func (f machineFact) String() string {
	return fmt.Sprintf("%s %d/%d/%d", factNames[f.kind], f.a, f.b, f.c)
}

func newMachines(r *harness.Run, partitions int) *machines {
	m := &machines{same: r.Checks.Always("a log gives back all that it has given, in its order"), list: make([]machine, 1+partitions)}
	for i := range m.list {
		m.list[i].told = make([]int, r.Plan.Nodes+1)
	}
	return m
}

func (m *machines) machineOf(part int) *machine { return &m.list[part-olep.Coordinator] }

// recordBoot has a broker begin anew.
func (m *machines) recordBoot(id sim.NodeID) {
	for i := range m.list {
		m.list[i].told[id] = 0
	}
}

// isFirstReport reports whether a broker tells of a command that none has told of.
func (m *machines) isFirstReport(id sim.NodeID, part int, f machineFact) bool {
	of := m.machineOf(part)
	n := of.told[id]
	of.told[id]++
	if n == len(of.facts) {
		of.facts = append(of.facts, f)
		return true
	}
	if of.facts[n] != f {
		m.same.Violatef("%s has %v as fact %d of %s, which was previously %v", id, f, n+1, machineName(part), of.facts[n])
	}
	m.same.Hold()
	return false
}

// checkQuiescent asks a broker that is the only one with a machine for all that it has told.
func (m *machines) checkQuiescent(id sim.NodeID, part int) {
	of := m.machineOf(part)
	if len(of.facts) == 0 {
		return
	}
	m.same.Check(of.told[id] == len(of.facts), func() string {
		return fmt.Sprintf("%s has %d facts of %s, but had %d", id, of.told[id], machineName(part), len(of.facts))
	})
}

func machineName(part int) string {
	if part == olep.Coordinator {
		return "the groups"
	}
	return fmt.Sprintf("partition %d", part)
}
