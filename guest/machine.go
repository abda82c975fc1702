package guest

import (
	"time"

	"github.com/seedbed-sim/seedbed/guest/files"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/guest/udp"
	"github.com/seedbed-sim/seedbed/sim"
)

// machine is what outlives a program on a node, as a kernel does: its network, its files, and who is to be told of a signal.
type machine struct {
	*sim.Proc
	name    string
	knows   map[sim.NodeID]bool // which nodes there are
	streams *tcp.Stack
	packets *udp.Stack
	sockets map[uint64]*tcp.Listener // of Unix, by the inode of their file
	tree    *files.Tree
	console Console                // may be nil
	syncs   map[sim.Timer]*syncing // in the background
	issued  uint64                 // of these, so far

	heard    map[sim.NodeID]bool // who has sent something since the program started
	signals  []byte              // that were sent, and not yet taken
	stopping bool                // a signal was sent, and the supervisor is to wait for Start
}

func newMachine(p *sim.Proc, o *Options, name string) *machine {
	m := &machine{
		Proc: p, name: name, knows: map[sim.NodeID]bool{p.ID(): true},
		streams: tcp.New(p), tree: files.New(p.Disk(), defaultFiles(o, name, p.ID())), syncs: map[sim.Timer]*syncing{}, sockets: map[uint64]*tcp.Listener{}, heard: map[sim.NodeID]bool{},
	}
	m.packets = udp.New(p, m)
	m.tree.SetClock(p.Now)
	for _, id := range o.Hosts {
		m.knows[id] = true
	}
	return m
}

// waitForEvent lets time pass until something has arrived or is due, at most until this time of Elapsed. What the network owes, such as an
// acknowledgement, leaves before that: a program that has answered meanwhile has sent it along.
func (m *machine) waitForEvent(until time.Duration) {
	due, waits := m.streams.Due()
	if waits && due <= m.Elapsed() {
		m.streams.Tick()
		return // something may have come of it
	}
	if waits {
		until = min(until, due)
	}
	timeout := sim.Forever
	if until != never {
		timeout = max(until-m.Elapsed(), 0)
	}
	for { // a pause ends with a burst
		mail, came := m.Recv(timeout)
		if !came {
			return
		}
		m.receiveMessage(mail)
		timeout = 0
	}
}

// never is a time that does not come.
const never = time.Duration(1<<63 - 1)

// idleFor has the machine run without a program for a time, so that who connects is refused.
func (m *machine) idleFor(d time.Duration) {
	until := never
	if d != sim.Forever {
		until = m.Elapsed() + d
	}
	for m.Elapsed() < until {
		m.waitForEvent(until)
	}
}

func (m *machine) receiveMessage(mail sim.Mail) {
	timer, timed := mail.Msg.(sim.Timer)
	switch {
	case !timed:
		m.heard[mail.From] = true
		if !m.streams.Receive(mail.From, mail.Msg) && !m.packets.Receive(mail.From, mail.Msg) && m.console != nil {
			m.console.Receive(m.Env, mail.Msg)
		}
	case timer.Name == signalTimer:
		m.signals = append(m.signals, byte(timer.Key))
		m.stopping = true
	case timer.Name == startTimer:
		m.stopping = false
	default:
		if s := m.syncs[timer]; s != nil {
			s.over = true
		}
	}
}
