package olep

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/olep"
	"github.com/seedbed-sim/seedbed/sim"
)

// allLogs are all records that there ever were, by partition and LSN - 1, as brokers have told of them.
type allLogs [][]olep.Entry

// keepLogs takes down what comes to be in the logs of a run. fresh, unless nil, is told of each record.
func keepLogs(r *harness.Run, partitions int, fresh func(partition int, e *olep.Entry)) allLogs {
	all := make(allLogs, partitions)
	sim.On(r.World, func(_ *sim.Step, f olep.Appended) {
		for i := range f.Entries {
			e := &f.Entries[i]
			if e.LSN != olep.LSN(len(all[f.Partition]))+1 {
				continue // it is told again, after a boot
			}
			all[f.Partition] = append(all[f.Partition], *e)
			if fresh != nil {
				fresh(f.Partition, e)
			}
		}
	})
	return all
}

// of are the records of a logical log, up to an LSN.
func (all allLogs) of(partition int, only string, through olep.LSN) []olep.Entry {
	entries := all[partition][:through]
	if only == "" {
		return entries
	}
	return slices.DeleteFunc(slices.Clone(entries), func(e olep.Entry) bool { return e.Log != only })
}

// derived is a view that subscribers have.
type derived struct {
	name, doc string
	partition int
	only      string
	processor olep.Processor
	show      func(s *olep.Store) []olep.Pair
	nodes     []sim.NodeID
}

// prefixed shows the keys with a prefix.
func prefixed(prefix string) func(s *olep.Store) []olep.Pair {
	return func(s *olep.Store) []olep.Pair { return s.Pairs(prefix) }
}

// replay goes through the records once more.
func (all allLogs) replay(v *derived, through olep.LSN) (s *olep.Store) {
	r := sim.NewRecorder(sim.Config{}, 1, 1, func(sim.NodeID) sim.Node { return sim.Spawn(func(*sim.Proc) {}) })
	defer r.World.Close()
	r.Do(func(env sim.Env) { s = olep.Replay(env, v.processor, all.of(v.partition, v.only, through)) })
	return s
}

// views make Views of what subscribers have.
func (all allLogs) views(list []derived) []harness.View {
	views := make([]harness.View, len(list))
	for i := range list {
		v := &list[i]
		views[i] = all.view(v.name, v.partition, v.doc, func(through olep.LSN) []olep.Pair { return v.show(all.replay(v, through)) })
	}
	return views
}

// view makes a View of what a partition's log has.
func (all allLogs) view(name string, partition int, doc string, at func(through olep.LSN) []olep.Pair) harness.View {
	v := harness.View{Name: name + "/" + strconv.Itoa(partition), Doc: doc}
	for i := range all[partition] {
		v.Log = append(v.Log, recordText(&all[partition][i].Record))
	}
	v.At = func(n uint64) []harness.Pair {
		var pairs []harness.Pair
		for _, p := range at(olep.LSN(n)) {
			pairs = append(pairs, harness.Pair{Key: p.Key, Value: p.Value})
		}
		slices.SortFunc(pairs, func(a, b harness.Pair) int { return cmp.Compare(a.Key, b.Key) })
		return pairs
	}
	return v
}

// recordText is all of a record.
func recordText(r *olep.Record) string {
	switch {
	case r.Tombstone:
		return fmt.Sprintf("%s/%s deleted", r.Log, r.Key)
	case r.Key == "":
		return fmt.Sprintf("%s: %s", r.Log, r.Value)
	default:
		return fmt.Sprintf("%s/%s=%s", r.Log, r.Key, r.Value)
	}
}

// following is a node that has a view: an olep.Subscriber or olep.View.
type following interface {
	Store() *olep.Store
	Next() olep.LSN
	Reach() olep.LSN
}

// judge compares what subscribers have, after all that they went through, with what the records make of it.
func (all allLogs) judge(r *harness.Run, list []derived) {
	same := r.Checks.Always("a view is what its log comes to, read again")
	for i := range list {
		v := &list[i]
		for _, id := range v.nodes {
			n := r.World.Node(id).(following)
			if n.Store() == nil {
				continue // its disk has stopped it
			}
			through := n.Next() - 1
			has, want := stateText(n.Store()), stateText(all.replay(v, through))
			if through == 0 && has == want {
				continue
			}
			ahead := has != want && all.comesTo(v, has, through+1, min(n.Reach(), olep.LSN(len(all[v.partition]))))
			same.Check(has == want || ahead, func() string {
				return fmt.Sprintf("%s has as %s/%d at %d\n%sbut the log gives\n%s", id, v.name, v.partition, through, has, want)
			})
		}
	}
}

// comesTo reports whether a view has this state at one of some records.
func (all allLogs) comesTo(v *derived, state string, first, last olep.LSN) bool {
	for through := first; through <= last; through++ {
		if stateText(all.replay(v, through)) == state {
			return true
		}
	}
	return false
}

// stateText is all that a store has of a view, and what was left out of it.
func stateText(s *olep.Store) string {
	var b strings.Builder
	for _, p := range s.Pairs("") {
		b.WriteString("  " + p.Key + "=" + p.Value + "\n")
	}
	fmt.Fprintf(&b, "  without %d\n", olep.Poison(s))
	return b.String()
}
