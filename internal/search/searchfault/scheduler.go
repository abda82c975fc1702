package searchfault

import (
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/contract/searchhook"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// scheduler carries out a Schedule. It has three kinds of choice point: between moves, at a server's crash points, and
// when a message is sent. Their numbering does not depend on a search's bounds, so a plan replays without them.
type scheduler struct {
	Schedule
	on      *nemesis.Scene
	control searchhook.World[sim.NodeID]
	until   time.Duration

	script   []Choice // still to come
	point    int32    // the latest choice point
	moves    int64
	finished bool
	inFlight []message // in the order of sending
	reboots  []func()  // by server, from index 0; nil unless the schedule has it down
	options  []option  // scratch
	past     history
}

type message struct {
	searchhook.Packet[sim.NodeID]
	LinkRules
	id     uint64 // equal in two runs only if the sender had the same past
	late   bool
	copied bool // it is the second copy, which is late from the start
}

func (m *message) describe() messageFault {
	if m.copied {
		return messageFault{"Duplicate", m.From, m.To, m.Message}
	}
	return messageFault{"Late", m.From, m.To, m.Message}
}

// option is something that can happen at a choice point. The zero option does nothing.
type option struct {
	verb Verb
	arg  int32
	cost Budget
}

func (s *scheduler) start() {
	for s.on.Disk != nil && s.on.Disk(sim.NodeID(len(s.reboots)+1)) != nil { // the stage has a disk for each server
		s.reboots = append(s.reboots, nil)
	}
	s.control.OnPoint(s.visitCrashPoint)
	s.control.Capture(s.capturePacket)
	s.control.AfterInstant(s.on.World.Now(), s.decide)
}

// decide runs whenever the nodes have done all that is due.
func (s *scheduler) decide() {
	w := s.on.World
	if s.finished {
		return
	}
	if s.past.noteObservations(w); s.isExploring() && !s.Guide.Visit(s.fingerprint()) {
		w.Fail("pruned", "the search has been in this state")
		return
	}
	if s.moves == s.Depth {
		s.finish()
		return
	}
	switch o := s.choose(s.listOptions()); o.verb {
	case wait:
		s.moves++
		s.markLate(len(s.inFlight))
		s.past.noteWait()
		s.awaitActivity(w.Steps(), s.point)
		return
	case deliver:
		s.moves++
		s.deliverMessage(int(o.arg) - 1)
	case restart:
		s.rebootServer(sim.NodeID(o.arg))
	default:
		s.crashServer(o)
	}
	s.control.AfterInstant(w.Now(), s.decide)
}

func (s *scheduler) isExploring() bool { return s.Guide != nil && len(s.script) == 0 }

// choose passes a choice point. The default is the first option that costs nothing.
func (s *scheduler) choose(options []option) option {
	s.point++
	s.options = options
	chosen := slices.IndexFunc(options, func(o option) bool { return o.cost == Budget{} })
	switch {
	case s.isExploring():
		for i, o := range options {
			if i != chosen && s.Guide.Budget.Covers(o.cost) && !s.isRedundant(o) {
				s.Guide.Offer(Choice{s.point, o.verb, o.arg}, o.cost, s.on.World.Hash())
			}
		}
	case len(s.script) > 0 && s.script[0].Point == s.point:
		c := s.script[0]
		s.script = s.script[1:]
		if i := slices.IndexFunc(options, func(o option) bool { return o.verb == c.Verb && o.arg == c.Arg }); i >= 0 {
			if s.isExploring() {
				s.Guide.Replayed(s.on.World.Hash())
			}
			return options[i]
		}
		s.on.World.Fault(nemesis.Moot{Of: Schedule{Choices: c.String()}, Why: "this run does not offer that choice"})
	}
	return options[chosen]
}

// isRedundant reports whether o loses the unsynced data of a disk that has none.
func (s *scheduler) isRedundant(o option) bool {
	if o.verb != crashLosing {
		return false
	}
	id := sim.NodeID(o.arg)
	changes, _ := s.on.Disk(id).Control().Snapshot(s.control.Departed(id)).Parts()
	return changes == 0
}

// listOptions returns the options between moves. One of the moves is always free: the oldest message, or else the wait.
func (s *scheduler) listOptions() []option {
	options, overtaken, mayWait := s.options[:0], int32(0), true
	for i := range s.inFlight {
		m := &s.inFlight[i]
		if mayWait = mayWait && m.Delays; m.late {
			continue
		}
		if !s.isBlocked(i) {
			options = append(options, option{deliver, int32(i + 1), Budget{Reorderings: overtaken}})
		}
		overtaken++
	}
	if mayWait {
		options = append(options, option{verb: wait, cost: Budget{Reorderings: overtaken}})
	}
	for i := range s.inFlight {
		if s.inFlight[i].late && !s.isBlocked(i) {
			options = append(options, option{verb: deliver, arg: int32(i + 1)})
		}
	}
	for i, reboot := range s.reboots {
		if reboot != nil {
			options = append(options, option{verb: restart, arg: int32(i + 1)})
		}
		options = s.appendCrashes(options, sim.NodeID(i+1))
	}
	return options
}

// isBlocked reports whether a message waits for an earlier one of its FIFO link.
func (s *scheduler) isBlocked(i int) bool {
	m := &s.inFlight[i]
	return m.FIFO && slices.ContainsFunc(s.inFlight[:i], func(o message) bool { return o.From == m.From && o.To == m.To })
}

func (s *scheduler) appendCrashes(options []option, id sim.NodeID) []option {
	if !s.on.World.Up(id) || s.on.Exempts != nil && s.on.Exempts("crash", id) {
		return options
	}
	cost := Budget{Crashes: 1}
	return append(options, option{crashKeeping, int32(id), cost}, option{crashLosing, int32(id), cost})
}

func (s *scheduler) isServer(id sim.NodeID) bool { return int(id) <= len(s.reboots) }

func (s *scheduler) visitCrashPoint(id sim.NodeID, _ searchhook.Effect) {
	if s.finished || !s.isServer(id) {
		return
	}
	s.past.noteEffect(id)
	if o := s.choose(s.appendCrashes(append(s.options[:0], option{}), id)); o.verb != 0 {
		s.crashServer(o)
	}
}

func (s *scheduler) capturePacket(p searchhook.Packet[sim.NodeID]) {
	m := message{Packet: p, LinkRules: s.Clients, id: s.past.identifyPacket(p.From, p.Number)}
	if s.isServer(p.From) && s.isServer(p.To) {
		m.LinkRules = s.Servers
	}
	if p.From == p.To { // network faults spare a node's messages to itself
		m.Delays, m.Faults = false, false
	}
	options := s.options[:0]
	options = append(options, option{})
	if m.Faults {
		options = append(options, option{verb: drop, cost: Budget{Drops: 1}})
	}
	if m.Faults && !m.FIFO {
		options = append(options, option{verb: duplicate, cost: Budget{Duplicates: 1}})
	}
	switch s.choose(options).verb {
	case drop:
		m.Drop()
		return
	case duplicate:
		s.inFlight = append(s.inFlight, m)
		m.late, m.copied = true, true
		s.on.World.Fault(m.describe())
	}
	s.inFlight = append(s.inFlight, m)
}

// markLate marks the first n messages in flight as overtaken.
func (s *scheduler) markLate(n int) {
	for i := range n {
		if m := &s.inFlight[i]; !m.late {
			m.late = true
			s.on.World.Fault(m.describe())
		}
	}
}

func (s *scheduler) deliverMessage(i int) {
	w, m := s.on.World, s.inFlight[i]
	if m.late {
		w.Fault(nemesis.Healed{Fault: m.describe()})
	} else {
		s.markLate(i)
	}
	s.inFlight = slices.Delete(s.inFlight, i, i+1)
	if w.Up(m.To) {
		s.past.noteInput(m.To, w.Now(), m.id)
	}
	m.Deliver()
}

// awaitActivity lets time pass until a step or a choice point has occurred. Timers that were reset pass unnoticed.
func (s *scheduler) awaitActivity(steps uint64, point int32) {
	s.control.AfterInstant(min(s.control.NextInstant(), clock.Time(s.until)), func() {
		if s.finished || s.on.World.Steps() != steps || s.point != point {
			s.decide()
		} else {
			s.awaitActivity(steps, point)
		}
	})
}

func (s *scheduler) crashServer(o option) {
	id := sim.NodeID(o.arg)
	var loss searchhook.Loss
	if o.verb == crashLosing {
		loss = searchhook.LoseAll()
	}
	s.past.noteInput(id, s.on.World.Now(), uint64(o.verb))
	s.reboots[id-1] = crashNode(s.on, id, loss, s.until)
}

func (s *scheduler) rebootServer(id sim.NodeID) {
	if reboot := s.reboots[id-1]; reboot != nil {
		s.reboots[id-1] = nil
		s.past.noteInput(id, s.on.World.Now(), uint64(restart))
		reboot()
	}
}

// finish hands the run back to the network.
func (s *scheduler) finish() {
	if s.finished {
		return
	}
	s.finished = true
	s.on.World.Fault(nemesis.Healed{Fault: s.Schedule})
	s.control.Capture(nil)
	for i := range s.reboots {
		s.rebootServer(sim.NodeID(i + 1))
	}
	for len(s.inFlight) > 0 {
		s.deliverMessage(0)
	}
}
