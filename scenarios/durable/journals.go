package durable

import (
	"fmt"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/durable"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

const samePath = "a handler takes the path of its journal"

// journals checks what partitions and workers state, whatever the handlers do. It keeps its own account of attempts, locks, state and
// promises, from nothing but the facts.
type journals struct {
	run         *harness.Run
	handlers    durable.Handlers
	told        [][]durable.Placed // by partition: what some copy has told, in its order
	invocations map[string]*invocation
	writers     map[string]string            // by object: the invocation that has its lock
	state       map[string]map[string]string // by object
	suspended   map[string]wait              // by promise
	outcomes    map[string]durable.Outcome   // by promise
	fast        time.Duration                // how much a clock can gain in a second

	same, latest, once, writer, reads, promise, early, path, awaits *checkers.Property
	results                                                         *checkers.Property
	fenced, zombie, afterCrash, long, again                         *checkers.Property

	queues, unheard, cancels func()                                          // count situations
	counted                  func(f *durable.Journaled, handler, old string) // old: the value that a set replaces
}

// invocation is what the facts say of one.
type invocation struct {
	handler  string
	epoch    uint64 // the latest attempt
	steps    uint64
	worker   sim.NodeID // that has the latest attempt
	paused   uint64     // the attempt whose worker was paused when another took over
	returned bool
	input    string
	result   string // as a client gets it, once it has returned
}

// wait is one for a promise.
type wait struct {
	at          clock.Time
	least       time.Duration
	node        sim.NodeID
	incarnation uint32
}

func watchJournals(r *harness.Run, partitions int, handlers durable.Handlers) *journals {
	j := &journals{
		run: r, handlers: handlers, told: make([][]durable.Placed, partitions),
		invocations: map[string]*invocation{}, writers: map[string]string{}, state: map[string]map[string]string{},
		suspended: map[string]wait{}, outcomes: map[string]durable.Outcome{},

		same:    r.Checks.Always("all copies of a log come to the same"),
		latest:  r.Checks.Always("only steps of the latest attempt count"),
		once:    r.Checks.Always("a journal has each step once"),
		writer:  r.Checks.Always("an object has one writer"),
		reads:   r.Checks.Always("a handler reads what was written last"),
		promise: r.Checks.Always("a promise is completed once"),
		early:   r.Checks.Always("no timer is early"),
		path:    r.Checks.Always(samePath),
		awaits:  r.Checks.Always("a wait ends with what the promise was completed with"),
		results: r.Checks.Always("a client gets the result that the journal of its request ends with"),

		fenced:     r.Checks.Sometimes("an attempt was fenced"),
		zombie:     r.Checks.Sometimes("a paused handler woke as a zombie"),
		afterCrash: r.Checks.Sometimes("a timer fired after its node's crash"),
		long:       r.Checks.Sometimes("a journal of more than 10 steps was replayed"),
		again:      r.Checks.Sometimes("a partition was made anew from its log"),
	}
	j.queues = r.Situation("an invocation waits for the lock of its object")
	j.unheard = r.Situation("a promise is completed, and nobody waits")
	j.cancels = r.Situation("a wait is cancelled")
	for _, e := range r.Plan.Faults {
		if drift, ok := e.Fault.(nemesis.ClockDrift); ok && drift.PPM > 0 {
			j.fast += time.Duration(drift.PPM) * time.Microsecond // they may strike one clock at a time
		}
	}
	r.World.Watch(j.watchStep)
	return j
}

func (j *journals) watchStep(s *sim.Step) {
	if f, ok := s.Payload.(durable.Placed); ok {
		if j.isFirstReport(s, f) {
			j.applyFact(s, f)
		}
		return
	}
	switch f := s.Payload.(type) {
	case durable.Took:
		if v := j.invocations[f.ID]; v != nil && f.Epoch == v.epoch {
			v.worker = s.Node
		}
	case durable.Replayed:
		j.path.Hold()
		j.long.HoldIf(f.Steps > 10)
	case durable.Mismatched:
		j.path.Violatef("step %d of %s was %s, but is now %s", f.Index, f.ID, f.Was, f.Want)
	case durable.Outdated:
		if v := j.invocations[f.ID]; v != nil && v.paused == f.Epoch {
			j.zombie.Hold()
		}
	}
}

// isFirstReport reports whether no copy has told this before. A copy that tells it again must say the same.
func (j *journals) isFirstReport(s *sim.Step, f durable.Placed) bool {
	place := f.Where()
	told := &j.told[place.Partition]
	switch at := int(place.At); {
	case at == len(*told)+1:
		*told = append(*told, f)
		return true
	case at > len(*told):
		j.same.Violatef("%s emits %v as the next fact after %d facts", s.Node, f, len(*told))
	default:
		j.again.HoldIf(s.Incarnation > 1)
		j.same.Check((*told)[at-1] == f, func() string { return fmt.Sprintf("%s has %v, but had %v", s.Node, f, (*told)[at-1]) })
	}
	return false
}

// applyFact keeps the account.
func (j *journals) applyFact(s *sim.Step, f durable.Placed) {
	switch f := f.(type) {
	case durable.Invoked:
		if j.invocations[f.ID] != nil {
			j.once.Violatef("%s is invoked again, with a new journal", f.ID)
		}
		j.invocations[f.ID] = &invocation{handler: f.Handler, input: f.Input}
		if j.writers[durable.ObjectOf(f.ID)] != "" && !j.handlers[f.Handler].Shared {
			j.queues()
		}
	case durable.Began:
		j.checkAttempt(&f)
	case durable.Journaled:
		j.checkStep(&f)
	case durable.StepRefused:
		j.fenced.HoldIf(f.Epoch < f.Latest)
	case durable.Suspends:
		j.suspended[f.Promise] = wait{s.At, f.For, s.Node, s.Incarnation}
	case durable.Completed:
		j.checkCompletion(s, &f)
	}
}

func (j *journals) checkAttempt(f *durable.Began) {
	v := j.invocations[f.ID]
	if v.epoch > 0 && v.worker != sim.Nobody && j.run.World.Paused(v.worker) {
		v.paused = v.epoch
	}
	j.latest.Check(f.Epoch == v.epoch+1, func() string {
		return fmt.Sprintf("attempt %d of %s begins after attempt %d", f.Epoch, f.ID, v.epoch)
	})
	if uint64(f.Steps) != v.steps {
		j.once.Violatef("attempt %d of %s begins with %d steps, but its journal had %d", f.Epoch, f.ID, f.Steps, v.steps)
	}
	v.epoch, v.worker = f.Epoch, sim.Nobody
	if j.handlers[v.handler].Shared || v.returned {
		return
	}
	object := durable.ObjectOf(f.ID)
	holder := j.writers[object]
	j.writer.Check(holder == "" || holder == f.ID, func() string {
		return fmt.Sprintf("%s begins while %s holds the lock", f.ID, holder)
	})
	j.writers[object] = f.ID
}

func (j *journals) checkStep(f *durable.Journaled) {
	v := j.invocations[f.ID]
	j.latest.Check(f.Epoch == v.epoch, func() string {
		return fmt.Sprintf("step %d of %s belongs to attempt %d, but the latest attempt is %d", f.Index, f.ID, f.Epoch, v.epoch)
	})
	j.once.Check(f.Index == v.steps && (!v.returned || f.Kind == durable.Told), func() string {
		return fmt.Sprintf("step %d of %s is appended to a journal of %d steps", f.Index, f.ID, v.steps)
	})
	v.steps++
	j.run.Contents.Add("steps journaled", 1)
	object := durable.ObjectOf(f.ID)
	state := j.state[object]
	old := state[f.Name]
	switch f.Kind {
	case durable.Get:
		j.reads.Check(f.Value == state[f.Name], func() string {
			return fmt.Sprintf("%s reads %q from %s, which was %q", f.ID, f.Value, f.Name, state[f.Name])
		})
	case durable.Set:
		if f.Failed {
			break
		}
		if state == nil {
			state = map[string]string{}
			j.state[object] = state
		}
		state[f.Name] = f.Input
	case durable.Await:
		j.checkAwait(f)
	case durable.Return:
		v.returned, v.result = true, f.Input
		if f.Failed {
			v.result = "failed: " + f.Input
		}
		if j.writers[object] == f.ID {
			delete(j.writers, object)
		}
	}
	if j.counted != nil {
		j.counted(f, v.handler, old)
	}
}

// checkResult compares the answer that a client has got with the journal of its invocation.
func (j *journals) checkResult(i Invocation, result string) {
	switch v := j.invocations[durable.InvocationID(i.Object, i.Key)]; {
	case v == nil && result == "failed: "+durable.BadObject.Error(): // refused by the client itself
	case v == nil || !v.returned:
		j.results.Violatef("%s ends with %q, but its handler has not returned", i, result)
	default:
		j.results.Check(v.handler == i.Handler && v.input == i.Input && v.result == result, func() string {
			return fmt.Sprintf("%s ends with %q, but the journal has %s(%s), which returns %q", i, result, v.handler, v.input, v.result)
		})
	}
}

// checkAwait checks what a wait came to. One that was cancelled has nothing to do with its promise.
func (j *journals) checkAwait(f *durable.Journaled) {
	switch f.Err() {
	case durable.Cancelled:
		j.cancels()
		return
	case durable.UnknownPromise:
		return
	}
	name := f.Name
	if name == "" {
		name = strconv.FormatUint(f.Index, 10)
	}
	outcome, done := j.outcomes[f.ID+"#"+name]
	j.awaits.Check(done && outcome == f.Outcome, func() string {
		return fmt.Sprintf("step %d of %s is %s; the promise was completed with %s (%t)", f.Index, f.ID, f.Step, outcome, done)
	})
}

func (j *journals) checkCompletion(s *sim.Step, f *durable.Completed) {
	first, again := j.outcomes[f.Promise]
	j.promise.Check(!again, func() string {
		return fmt.Sprintf("%s is completed with %s, but was already completed with %s", f.Promise, f.Outcome, first)
	})
	j.outcomes[f.Promise] = f.Outcome
	w, waits := j.suspended[f.Promise]
	if !waits {
		j.unheard()
	}
	if f.Timer && waits {
		j.afterCrash.HoldIf(s.Node == w.node && s.Incarnation > w.incarnation)
		took := s.At.Sub(w.at)
		gained := time.Duration(took.Microseconds()*j.fast.Microseconds()/1e6+1) * time.Microsecond
		j.early.Check(took+gained >= w.least, func() string {
			return fmt.Sprintf("%s should have taken %v, but took %v", f.Promise, w.least, took)
		})
	}
}
