package lease

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/lease"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// The operations of the history. Reads and writes are of whoever holds the lock, as far as it knows, and name its generation.
type (
	acquire struct{ Lock string } // outputs the generation
	read    struct {              // outputs the number, or refused
		Lock       string
		Generation uint64
	}
	write struct { // outputs the number, or refused
		Lock       string
		Generation uint64
		Value      uint64
	}
	recall  struct{ Lock string } // outputs the number, from the holder's memory
	look    struct{ Lock string } // outputs the generation of the holder; 0: there is none
	refused struct{}
)

func (o acquire) String() string { return "acquire " + o.Lock }
func (o read) String() string    { return fmt.Sprintf("read %s by %d", o.Lock, o.Generation) }
func (o write) String() string {
	return fmt.Sprintf("write %s=%d by %d", o.Lock, o.Value, o.Generation)
}
func (o recall) String() string { return "recall " + o.Lock }
func (o look) String() string   { return "look " + o.Lock }
func (refused) String() string  { return "refused" }

// holder is a client at work.
type holder struct {
	run     *harness.Run
	watch   *watch
	strikes *strikes
	p       *sim.Proc
	client  *lease.Client
	limits  group.Limits
	setup   setup
}

const updates = 3 // of a number, while its lock is held

func (h *holder) runOps(number int, ops []nemesis.Op) {
	id, booted := h.p.ID(), h.p.Elapsed()
	h.watch.clients[id], h.watch.holds[id] = h.client, 0
	for _, op := range ops {
		if op.At < booted || op.Kind != "update" && op.Kind != "look" {
			continue // a crash has taken it, or it is not for the client to do
		}
		h.client.Sleep(op.At)
		if h.p.Elapsed() >= h.run.Plan.Duration {
			break
		}
		if op.Kind == "look" {
			h.queryHolder(op.Key)
		} else {
			h.updateUnderLock(op.Key, kit.Millis(op.Arg))
		}
	}
	for i := range int(h.run.Scenario.Tail/time.Second) - 3 {
		h.client.Sleep(h.run.Plan.Duration + time.Duration(i)*time.Second)
		h.updateUnderLock(h.run.Scenario.Space.Keys[number%len(h.run.Scenario.Space.Keys)], 0)
	}
	h.closeSession()
}

func (h *holder) closeSession() {
	h.watch.queues.closing[h.client.Session()] = true
	h.client.Close(h.deadline())
}

// deadline is until when the client waits for what begins now. In the quiet tail it gives up nothing.
func (h *holder) deadline() time.Duration {
	if h.run.World.Now() >= h.run.QuietFrom() {
		return math.MaxInt64
	}
	return h.p.Elapsed() + h.limits.Patience
}

// updateUnderLock holds a lock, and adds to the number that it guards.
func (h *holder) updateUnderLock(lock string, thought time.Duration) {
	generation, ok := h.acquireLock(lock)
	if !ok {
		h.closeSession()
		return
	}
	h.watch.holds[h.p.ID()] = generation
	for i := range updates {
		value, ok := h.accessStore(read{lock, generation}, func(end time.Duration) (uint64, error) { return h.client.Read(lock, generation, end) })
		if !ok {
			break
		}
		if i == 0 {
			h.strikes.takeOver(lock)
		}
		h.client.Sleep(h.p.Elapsed() + thought)
		if h.setup.leases && h.client.Leased() > h.p.Elapsed() {
			h.p.Op(recall{lock}).OK(value)
		}
		if !h.writeValue(lock, generation, value+1) {
			break
		}
	}
	h.watch.holds[h.p.ID()] = 0
	h.watch.released[generation] = true
	if errors.Is(h.client.Unlock(lock, generation, h.deadline()), lease.ErrUnsure) {
		h.closeSession()
		return
	}
	h.watch.queues.checkReleased(h.p.ID(), lock, generation)
}

// writeValue puts a number there. It is false if the client cannot go on.
func (h *holder) writeValue(lock string, generation, value uint64) bool {
	roundTrip := 2 * h.run.Plan.ClientLink.Slowest()
	if h.setup.checks && h.client.Leased() <= h.p.Elapsed()+roundTrip {
		return false
	}
	h.strikes.beforeWrite(lock, h.p.ID())
	_, ok := h.accessStore(write{lock, generation, value}, func(end time.Duration) (uint64, error) {
		if h.setup.checks {
			end = min(end, h.client.Leased())
		}
		return value, h.client.Write(lock, generation, value, end)
	})
	return ok
}

// acquireLock waits for a lock, in one session after the other if it must.
func (h *holder) acquireLock(lock string) (generation uint64, ok bool) {
	end, operation := h.deadline(), h.p.Op(acquire{lock})
	checkHolder := h.watch.queues.expectHolder(h.p.ID(), lock)
	for {
		err := h.client.Open(end)
		session := h.client.Session()
		if err == nil {
			generation, err = h.client.Lock(lock, end)
		}
		switch {
		case err == nil:
			operation.OK(generation)
			checkHolder(holding{session, generation})
			return generation, true
		case errors.Is(err, lease.ErrUnsure):
			operation.Info()
			return 0, false
		}
	}
}

// queryHolder asks who holds a lock.
func (h *holder) queryHolder(lock string) {
	operation := h.p.Op(look{lock})
	checkHolder := h.watch.queues.expectHolder(h.p.ID(), lock)
	if session, generation, err := h.client.Leader(lock, h.deadline()); err == nil {
		operation.OK(generation)
		checkHolder(holding{session, generation})
	} else {
		operation.Fail() // it has changed nothing
	}
}

// accessStore is one operation on the store. It is false if the client cannot go on.
func (h *holder) accessStore(input any, do func(end time.Duration) (uint64, error)) (uint64, bool) {
	operation := h.p.Op(input)
	value, err := do(h.deadline())
	switch {
	case err == nil:
		operation.OK(value)
		return value, true
	case errors.Is(err, lease.ErrFenced):
		operation.OK(refused{})
	default:
		operation.Info()
	}
	return 0, false
}
