package workload

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// keyAccesses are the reads and writes of one key, register or list, in order of invocation. A value is a sequence of parts, each
// of which identifies its write: at most one overwrite, and then any number of appends.
type keyAccesses struct {
	key    string
	reads  []keyRead  // that succeeded
	writes []keyWrite // that may have taken effect
}

type keyRead struct {
	op    *sim.Op
	parts []string
}

type keyWrite struct {
	op      *sim.Op
	part    string // empty for a delete
	appends bool
}

// valuePart splits a value of Keys, whose appends have no delimiter, before each "v".
var valuePart = regexp.MustCompile(`.[^v]*`)

// accessIndex has the accesses of a history, by key in order of first use.
type accessIndex []*keyAccesses

// indexAccesses ignores the operations of all workloads but keys, registers, lists and their transactions.
func indexAccesses(ops []*sim.Op) (index accessIndex) {
	for _, op := range ops {
		if op.Outcome == sim.Fail || op.Output == checkers.Swapped(false) {
			continue
		}
		switch in := op.Input.(type) {
		case checkers.Get:
			value, _ := op.Output.(checkers.Value)
			index.addRead(in.Key, keyRead{op, valuePart.FindAllString(value.Text, -1)})
		case checkers.Put:
			index.addWrite(in.Key, keyWrite{op: op, part: in.Text})
		case checkers.CAS:
			index.addWrite(in.Key, keyWrite{op: op, part: in.To})
		case checkers.Append:
			index.addWrite(in.Key, keyWrite{op: op, part: in.Text, appends: true})
		case checkers.Delete:
			index.addWrite(in.Key, keyWrite{op: op})
		case checkers.Txn:
			index.addTransaction(op, in)
		}
	}
	return index
}

func (index *accessIndex) addTransaction(op *sim.Op, steps checkers.Txn) {
	if completed, ok := op.Output.(checkers.Txn); ok {
		steps = completed
	}
	for _, step := range steps {
		switch s := step.(type) {
		case checkers.ListRead:
			index.addRead(s.Key, keyRead{op, collect.Map(s.List, strconv.Itoa)})
		case checkers.ListAppend:
			index.addWrite(s.Key, keyWrite{op: op, part: strconv.Itoa(s.Element), appends: true})
		case checkers.RegisterRead:
			read := keyRead{op: op}
			if s.Value.Found {
				read.parts = []string{s.Value.Text}
			}
			index.addRead(s.Key, read)
		case checkers.RegisterWrite:
			index.addWrite(s.Key, keyWrite{op: op, part: s.Text})
		}
	}
}

func (index *accessIndex) addRead(key string, r keyRead) {
	if r.op.Outcome == sim.OK {
		k := index.findOrAdd(key)
		k.reads = append(k.reads, r)
	}
}

func (index *accessIndex) addWrite(key string, w keyWrite) {
	k := index.findOrAdd(key)
	k.writes = append(k.writes, w)
}

func (index *accessIndex) findOrAdd(key string) *keyAccesses {
	for _, k := range *index {
		if k.key == key {
			return k
		}
	}
	k := &keyAccesses{key: key}
	*index = append(*index, k)
	return k
}

func completedBefore(a, b *sim.Op) bool { return a.Outcome == sim.OK && a.Return < b.Call }

func (r keyRead) returns(w keyWrite) bool {
	return slices.Contains(r.parts, w.part) || w.part == "" && len(r.parts) == 0
}

// misses reports whether a read that began after a write was acknowledged shows a state from before that write. precedes reports
// whether one write certainly took effect before another.
func (k *keyAccesses) misses(r keyRead, w keyWrite, precedes func(a, b keyWrite) bool) bool {
	if !completedBefore(w.op, r.op) || r.returns(w) {
		return false
	}
	base := "" // the overwrite on which the value rests: without one, the initial state or any delete
	if len(r.parts) > 0 {
		first := slices.IndexFunc(k.writes, func(other keyWrite) bool { return other.part == r.parts[0] })
		if first < 0 { // an invented or aborted value is another anomaly
			return false
		}
		if !k.writes[first].appends {
			base = r.parts[0]
		}
	}
	return !slices.ContainsFunc(k.writes, func(other keyWrite) bool {
		return other.part == base && other.op.Call <= r.op.Return && !precedes(other, w)
	})
}

// checkDurability checks that the final reads reflect each committed transaction. Isolation levels below strict serializability do
// not imply that: they let every read precede every write.
func checkDurability(h *History) checkers.Result {
	for _, k := range indexAccesses(h.Ops) {
		finals := slices.DeleteFunc(slices.Clone(k.reads), func(r keyRead) bool { return !h.Final(r.op) })
		// As at the level eventual, real time alone orders no writes: replicas may use logical clocks.
		precedes := func(a, b keyWrite) bool {
			observed := slices.ContainsFunc(k.reads, func(r keyRead) bool { return r.op == b.op && r.returns(a) })
			return completedBefore(a.op, b.op) && (observed || h.Session(a.op) == h.Session(b.op) || h.Node(a.op) == h.Node(b.op))
		}
		for _, w := range slices.Backward(k.writes) {
			stale := slices.DeleteFunc(slices.Clone(finals), func(r keyRead) bool { return !k.misses(r, w, precedes) })
			if len(stale) == 0 || h.mayDiverge && len(stale) < len(finals) {
				continue
			}
			read := stale[0].op
			return checkers.Result{Verdict: checkers.Invalid, Anomaly: "lost write", Ops: []*sim.Op{w.op, read}, Detail: fmt.Sprintf(
				"%s was acknowledged and then lost: the final read %s does not reflect its write to key %s", h.describe(w.op), h.describe(read), k.key)}
		}
	}
	return checkers.Result{Verdict: checkers.Valid}
}

func (h *History) describe(op *sim.Op) string {
	return fmt.Sprintf("%v's %v at %v (steps %d–%d)", op.Client, op.Input, h.Node(op), op.Call, op.Return)
}

// findLossInRestart returns an acknowledged write that disappeared with a restart, or nil. A weak level cannot tell that from a
// stale read once the key is overwritten.
func (cs *Clients) findLossInRestart(h *History) *sim.Op {
	inRealTime := func(a, b keyWrite) bool { return completedBefore(a.op, b.op) }
	for _, k := range indexAccesses(h.Ops) {
		for _, r := range k.reads {
			for _, w := range slices.Backward(k.writes) {
				if !k.misses(r, w, inRealTime) || !cs.restartMayExplain(h, w.op, r.op) {
					continue
				}
				if !slices.ContainsFunc(k.reads, func(later keyRead) bool { return later.op.Call > r.op.Call && later.returns(w) }) {
					return w.op
				}
			}
		}
	}
	return nil
}

// restartMayExplain reports whether the node that acknowledged a write restarted before a read. If that node also served the read,
// so that replication lag is a poor explanation, any restart counts: the node may keep its data on another.
func (cs *Clients) restartMayExplain(h *History, write, read *sim.Op) bool {
	return slices.ContainsFunc(cs.Restarts(), func(r Restart) bool {
		return write.Return < r.Step && r.Step < read.Return && (r.Node == h.Node(write) || h.Node(write) == h.Node(read))
	})
}
