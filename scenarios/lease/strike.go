package lease

import (
	"cmp"
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// strikes has the operations of a plan that are no client's to do happen to clients, and to the store. Faults of plans strike servers
// alone, and here it is clients that matter. All is well again when the quiet tail begins.
type strikes struct {
	run    *harness.Run
	watch  *watch
	store  sim.NodeID
	ttl    time.Duration
	asleep map[string]func() // by lock: wakes up the holder that was paused until the next one is at work
	stalls map[string]bool   // by lock: its holder is paused when it is about to write
	reboot time.Duration     // the store reboots for so long before one of them wakes up; 0: it does not
}

func (s *strikes) scheduleFaults() {
	for _, op := range s.run.Plan.Ops {
		s.run.World.At(clock.Time(op.At), func() { s.injectFault(op, s.run.Plan.ClientNode(op.Client)) })
	}
	s.run.World.At(s.run.QuietFrom(), func() {
		for i := range s.run.Plan.Clients {
			driftClock(s.run, s.run.Plan.ClientNode(i+1), 0)
		}
	})
}

func (s *strikes) injectFault(op nemesis.Op, client sim.NodeID) {
	end := min(clock.Time(op.At+s.ttl*time.Duration(kit.Number(op.Arg))/100), s.run.QuietFrom()) // of pauses and cuts
	switch op.Kind {
	case "pause":
		s.run.World.At(end, s.pauseClient(cmp.Or(s.watch.atWork(op.Key), client)))
	case "oversleep":
		if holder := s.watch.atWork(op.Key); holder != sim.Nobody && s.asleep[op.Key] == nil {
			s.asleep[op.Key] = s.pauseClient(holder)
			s.run.World.At(s.run.QuietFrom(), func() { s.takeOver(op.Key) })
		}
	case "stall":
		s.stalls[op.Key] = true
	case "cut":
		isolateClient(s.run, cmp.Or(s.watch.atWork(op.Key), client), end)
	case "crash":
		s.run.CrashFor(client, op.At, kit.Millis(op.Arg))
	case "drift":
		driftClock(s.run, client, kit.Number(op.Arg))
	case "reboot":
		if len(s.asleep) > 0 {
			s.reboot = kit.Millis(op.Arg)
		} else {
			s.run.CrashFor(s.store, op.At, kit.Millis(op.Arg))
		}
	}
}

// takeOver is told of a holder that has begun its work. If the one before it is asleep, that one wakes up now, when each can undo what
// the other does; and if the store is to reboot, it does so before that, since all depends on what it remembers.
func (s *strikes) takeOver(lock string) {
	wake := s.asleep[lock]
	if wake == nil {
		return
	}
	delete(s.asleep, lock)
	now := s.run.World.Now()
	if s.reboot > 0 && now < s.run.QuietFrom() {
		s.run.CrashFor(s.store, time.Duration(now), s.reboot)
		now = now.Add(s.reboot)
	}
	s.reboot = 0
	s.run.World.At(now, wake)
}

// beforeWrite is told of a holder that has made up its mind to write. It may be paused between that and the writing.
func (s *strikes) beforeWrite(lock string, client sim.NodeID) {
	if s.stalls[lock] && s.run.World.Now() < s.run.QuietFrom().Add(-2*s.ttl) {
		delete(s.stalls, lock)
		s.run.World.PauseAtEffect(client, 2, 2*s.ttl) // the first one is that the operation begins
	}
}

// pauseClient pauses a client. What it returns wakes that up again, and looks what it wakes up to.
func (s *strikes) pauseClient(client sim.NodeID) (wake func()) {
	held := s.watch.holds[client]
	if !s.run.World.Pause(client) {
		return func() {}
	}
	return func() {
		if s.run.World.Resume(client) && held != 0 && s.watch.holds[client] == held && s.watch.gone[held] {
			s.watch.zombie.Hold()
		}
	}
}

// told is what recordings say of what has happened to a client.
type told string

func (t told) String() string { return string(t) }

// isolateClient keeps a client from the service, but not from the store.
func isolateClient(r *harness.Run, client sim.NodeID, end clock.Time) {
	links := netsim.Between([]sim.NodeID{client}, r.Servers())
	r.World.Fault(told(fmt.Sprintf("Cut{%s}", links)))
	heal := r.Net.Cut(links)
	r.World.At(end, func() {
		r.World.Fault(told(fmt.Sprintf("Healed Cut{%s}", links)))
		heal()
	})
}

func driftClock(r *harness.Run, client sim.NodeID, percent int) {
	r.World.Fault(told(fmt.Sprintf("ClockDrift{%s %+d%%}", client, percent)))
	r.World.Clock(client, func(s *clock.Skew, now clock.Time) { s.SetDrift(now, int64(percent)*10_000) })
}
