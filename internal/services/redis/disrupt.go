package redis

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Disrupted is the fact that a fault has struck a connection.
type Disrupted struct {
	Client                  sim.NodeID
	Connection, Transaction int    // as in Command
	Command                 string // empty if none was under way
	Effect                  string // a clause
}

func (d Disrupted) String() string {
	if d.Command == "" {
		return d.Effect
	}
	return d.Command + ": " + d.Effect
}

// ProxyEvent returns the form that a trace stores.
func (d Disrupted) ProxyEvent() event.Proxy {
	if d.Command == "" {
		return event.Proxy{}
	}
	return event.Proxy{Client: d.Client, Effect: d.Effect}
}

func (c *cluster) reportDisruption(command Command, effect string) {
	d := Disrupted{Client: command.Client, Connection: command.Connection, Transaction: command.Transaction, Effect: effect}
	if command.Name != "" {
		d.Command = command.formatRequest()
	}
	c.proxy.Env.Emit(d)
	c.run.Contents.Add("Redis connections disrupted", 1)
}

// writeFault is a LostReply or SlowWrite in force.
type writeFault struct {
	nemesis.Fault
	limit, used int // a limit of 0 is none
}

func (c *cluster) addWriteFault(f *writeFault) (undo func()) {
	c.writeFaults = append(c.writeFaults, f)
	return func() { c.removeWriteFault(f) }
}

func (c *cluster) removeWriteFault(f *writeFault) {
	c.writeFaults = slices.DeleteFunc(c.writeFaults, func(other *writeFault) bool { return other == f })
}

// takeWriteFault spends one use of the oldest fault that applies.
func takeWriteFault[F nemesis.Fault](c *cluster, applies func(F) bool) (fault F, found bool) {
	for _, active := range c.writeFaults {
		if f, ok := active.Fault.(F); ok && applies(f) {
			active.used++
			if active.used == active.limit {
				c.removeWriteFault(active)
			}
			return f, true
		}
	}
	return fault, false
}

// interceptWrite reports whether a fault has taken a write, so that the server does not get it now.
func (s *session) interceptWrite(r *request, raw []byte) bool {
	c := s.cluster
	if _, found := takeWriteFault(c, func(f LostReply) bool { return f.Drop }); found {
		c.reportDisruption(r.Command, "the connection is lost before the command reaches the server")
		r.writes = false
		s.doomed = true
		return true
	}
	// One write is delayed at a time: if all writers waited, none would overtake another.
	isHolding := func(other *session) bool { return other.holding }
	f, found := takeWriteFault(c, func(SlowWrite) bool { return !slices.ContainsFunc(c.sessions, isHolding) })
	if !found {
		return false
	}
	delay := max(min(f.By, c.run.QuietFrom().Sub(c.run.World.Now())), 0) // final checks must not be overtaken
	c.reportDisruption(r.Command, fmt.Sprintf("the command is delayed by %v", delay))
	s.holding = true
	c.proxy.After(delay, func() {
		s.holding = false
		s.server.Send(raw)
		s.forwardCommands()
	})
	return true
}

// interceptReply reports whether a fault has taken the reply to a write.
func (s *session) interceptReply(r *request, reply value) bool {
	if reply.isError() || s.cluster.isEmptyPoll(r, reply) {
		return false
	}
	_, s.doomed = takeWriteFault(s.cluster, func(f LostReply) bool { return !f.Drop })
	if s.doomed {
		s.cluster.reportDisruption(r.Command, "the server has run the command, and the connection is lost before its reply")
	}
	return s.doomed
}

// isEmptyPoll reports whether a script that has had results before has none now. Idle workers of a job queue would use up all faults.
func (c *cluster) isEmptyPoll(r *request, reply value) bool {
	if !isScript(r.Name) || len(r.Args) == 0 {
		return false
	}
	script := r.Args[0]
	if reply.kind == nullKind {
		return c.scriptsWithResults[script]
	}
	c.scriptsWithResults[script] = true
	return false
}

func (c *cluster) killClients(pick int) {
	victims := slices.Clone(c.sessions)
	if pick > 0 && len(victims) > 0 {
		if slices.ContainsFunc(victims, (*session).isBusy) {
			victims = slices.DeleteFunc(victims, func(s *session) bool { return !s.isBusy() })
		}
		victims = []*session{victims[(pick-1)%len(victims)]}
	}
	for _, s := range victims {
		command := s.tracker.origin
		if len(s.tracker.pending) > 0 {
			command = s.tracker.pending[0].Command
		}
		c.reportDisruption(command, "the connection is killed")
		s.abort()
	}
}

func (s *session) isBusy() bool {
	t := &s.tracker
	return len(t.pending) > 0 || len(t.subscriptions) > 0 || t.inTransaction()
}
