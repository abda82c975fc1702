package workload

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// injectDataLoss restarts the store once, if that is its bug.
func (s *store) injectDataLoss() {
	now, quiet := s.run.World.Now(), s.run.QuietFrom()
	switch {
	case s.restarts != nil:
		return
	case s.bug == "wiped" && now >= quiet, s.bug == "wiped early" && now >= quiet/2:
		clear(s.values)
		clear(s.numbers)
		clear(s.queues)
	case s.bug == "rolls back" && now >= quiet:
		s.values = s.past[len(s.past)/2].values
	case s.bug == "lags" && s.reliable && now >= quiet/2:
	default:
		return
	}
	s.restarts = []Restart{{Node: 1, Step: s.run.World.Steps()}}
}

// isWedged reports whether a request writes a key that the faults have left unwritable. No probe uses that key.
func (s *store) isWedged(r *Request) bool {
	touches := r.Key == "c" || slices.ContainsFunc(r.Steps, func(step Step) bool { return step.Key == "3" && step.Kind != "read" })
	return s.bug == "wedged" && s.run.World.Now() >= s.run.QuietFrom() && touches && Find(r.Model).Operation(r.Kind).Stores
}

// findViolation returns the first invalid result of a few seeds, or else the last result.
func (sys system) findViolation(t *testing.T) (r harness.Result) {
	s := sys.scenario(t)
	for seed := uint64(1); seed <= 3 && r.Verdict != checkers.Invalid; seed++ {
		r = s.RunSeed(seed, harness.Options{})
	}
	return r
}

var storingWorkloads = []*Workload{Keys, Register, Lists, ListAppend, ReadWrite, Set, Counter, Bank, Queue, Lock}

func TestEveryLevelNoticesLostData(t *testing.T) {
	for _, w := range storingWorkloads {
		for _, l := range w.Levels {
			systems := []system{{bug: "wiped"}, {bug: "wiped", singleKey: true}}
			if w == ReadWrite || w == ListAppend || w == Lists {
				systems = append(systems, system{bug: "rolls back"})
			}
			for _, sys := range systems {
				sys.models, sys.level = w.Name, l.Name
				if w == Keys {
					sys.operations = "get put" // a delete would explain an empty key
				}
				r := sys.findViolation(t)
				assert.Equal(t, checkers.Invalid, r.Verdict, "%+v", sys)
				assert.Contains(t, r.Property, l.Property, "%+v", sys)
			}
		}
	}
}

func TestUsedKeysMustStayWritable(t *testing.T) {
	for _, w := range storingWorkloads {
		r := system{models: w.Name, bug: "wedged"}.findViolation(t)
		assert.Equal(t, `eventually "clients are served"`, r.Property, w.Name)
	}
}

func TestReplicasThatMayDivergeNeedOneCopyOfAWrite(t *testing.T) {
	newTxn := func(id int, step checkers.Mop) *sim.Op {
		return &sim.Op{ID: id, Call: uint64(2 * id), Return: uint64(2*id + 1), Outcome: sim.OK, Input: checkers.Txn{step}}
	}
	h := &History{round: 1, records: map[int]*record{0: {node: 1}, 1: {node: 2, round: 1}, 2: {node: 1, round: 1}}, Ops: []*sim.Op{
		newTxn(0, checkers.ListAppend{Key: "1", Element: 7}),
		newTxn(1, checkers.ListRead{Key: "1"}),
		newTxn(2, checkers.ListRead{Key: "1", List: []int{7}}),
	}}
	assert.Equal(t, checkers.Invalid, checkDurability(h).Verdict)
	h.mayDiverge = true
	assert.Equal(t, checkers.Valid, checkDurability(h).Verdict)
	h.Ops[2] = newTxn(2, checkers.ListRead{Key: "1"})
	assert.Equal(t, checkers.Invalid, checkDurability(h).Verdict)
}

func TestEveryPlanStoresData(t *testing.T) {
	for _, name := range append(Names(), "set counter") {
		s := system{models: name}.scenario(t)
		for seed := range uint64(30) {
			stores := func(op nemesis.Op) bool { return slices.Contains(s.Space.Stores, op.Kind) }
			assert.True(t, slices.ContainsFunc(s.Plan(seed).Ops, stores), "%s, seed %d", name, seed)
		}
	}
}

func TestAWeakerLevelIsNoAdviceForDataLoss(t *testing.T) {
	run := func(sys system, ops []nemesis.Op) string {
		sys.reliable = true
		s := sys.scenario(t)
		p := s.Plan(1)
		p.Clients, p.Ops = 1, ops
		for i := range ops { // the restart falls between the first two
			ops[i].Client = 1
			ops[i].At = p.Duration/2 - 500*time.Millisecond + time.Duration(i)*time.Second
		}
		return s.Run(p, harness.Options{}).Detail
	}
	get, read := nemesis.Op{Kind: "get", Key: "a"}, nemesis.Op{Kind: "txn", Arg: "r 2"}
	for model, ops := range map[string][]nemesis.Op{
		"keys":        {{Kind: "append", Key: "a", Value: "v1"}, get, get, get, {Kind: "put", Key: "a", Value: "v2"}},
		"rw-register": {{Kind: "txn", Arg: "w 2 1"}, read, read, read, {Kind: "txn", Arg: "w 2 2"}},
	} {
		lost := run(system{models: model, bug: "wiped early"}, ops)
		assert.Contains(t, lost, "has lost it in the crash")
		assert.NotContains(t, lost, "declare")
		assert.Contains(t, run(system{models: model, bug: "lags"}, ops), "declare", "a write that appears later is not lost")
	}
}
