package aurora

import (
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// Instance is a database instance: a replica, until it misses the writer. Then it becomes the writer, whether the last one is gone or not:
// storage nodes take nothing more from that. It keeps nothing on a disk.
type Instance struct {
	v       Volume
	epoch   uint64 // the latest that it has heard of
	first   uint64 // that it has got itself since it has booted; 0: none
	replica        // what it follows, unless it is the writer

	// At most one of these is there.
	recovery *recovery
	writer   *writer

	queries []*query
	asked   uint64                // pages
	clients map[sim.NodeID]uint64 // the last request of each that was taken since it has booted, as this writer or as one before it
}

// NewInstance returns an instance.
func NewInstance(v Volume) *Instance { return &Instance{v: v, clients: make(map[sim.NodeID]uint64)} }

var (
	beatTimer    = sim.Timer{Name: "beat"}
	silenceTimer = sim.Timer{Name: "silence"}
)

// Start implements sim.Node.
func (i *Instance) Start(env sim.Env) {
	i.asked = env.Rand().Uint64() // late answers are to the instance that it was before
	env.SetTimer(beatTimer, i.v.Beat)
	i.await(env)
}

// await has the instance wait for the writer, for a while of random length: so two hardly ever lose patience at once.
func (i *Instance) await(env sim.Env) {
	env.SetTimer(silenceTimer, i.v.Silence+time.Duration(env.Rand().Int64N(int64(i.v.Silence))))
}

// Timeout implements sim.Node.
func (i *Instance) Timeout(env sim.Env, t sim.Timer) {
	if t == silenceTimer {
		i.takeOver(env)
		return
	}
	env.SetTimer(beatTimer, i.v.Beat)
	switch {
	case i.writer != nil:
		i.writer.beat(env)
	case i.recovery != nil:
		i.recovery.beat(env)
	}
	for _, q := range i.queries {
		i.ask(env, q)
	}
}

// Receive implements sim.Node.
func (i *Instance) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	switch m := msg.(type) {
	case *Request:
		i.onRequest(env, from, m)
	case *Stream:
		if m.View.Epoch >= i.epoch {
			i.follow(env, m.View.Epoch)
			i.replica.take(m)
		}
	case *Refused:
		if m.Epoch > i.epoch {
			i.follow(env, m.Epoch)
		}
	case *Page:
		i.onPage(env, m)
	case *Enrolled:
		i.onEnrolled(env, m)
	case *Opened:
		i.onOpened(env, from, m)
	case *Ack:
		if i.writer != nil && m.Epoch == i.writer.epoch {
			i.writer.onAck(env, from, m)
			i.answerAll(env)
		}
	case *Regrouped:
		if i.writer != nil {
			i.writer.onRegrouped(env, m)
		}
	}
}

// follow makes the instance a replica of whoever has this epoch.
func (i *Instance) follow(env sim.Env, epoch uint64) {
	if i.writer != nil || i.recovery != nil {
		env.Emit(SteppedDown{epoch})
	}
	if epoch != i.epoch { // storage nodes answer no questions of the last one
		i.queries = nil
	}
	i.epoch, i.writer, i.recovery = epoch, nil, nil
	i.await(env)
}

// onRequest does what a client asks for, or refuses it: then nothing is done, now or later.
func (i *Instance) onRequest(env sim.Env, from sim.NodeID, m *Request) {
	w := i.writer
	switch {
	case m.ID <= i.clients[from]: // a copy: to refuse it would say that the first one was not done, either
	case m.Do == Write && m.Epoch != 0 && (i.first == 0 || m.Epoch < i.first): // likewise, if the first one came before a crash
		env.Send(from, &Answer{ID: m.ID, Unsure: true})
	case m.Do == Glance && w == nil && i.view != nil && i.view.Point > 0:
		i.look(env, &query{client: from, request: m.ID, view: i.view, keys: []string{m.Key, indexOf(m.Key)}})
	case m.Do == Glance || w == nil || !w.confirmed:
		env.Send(from, &Answer{ID: m.ID, Refused: true})
	case m.Epoch != w.epoch:
		env.Send(from, &Answer{ID: m.ID, Epoch: w.epoch, Refused: true})
	case m.Do == Write:
		i.clients[from] = m.ID
		w.write(env, from, m)
	default:
		i.clients[from] = m.ID
		// Only the next writer can make this read stale, and it begins with locking out this one. So a quorum must hear this one still.
		// The papers do without (2018, section 3.1): see models/aurora/README.md.
		group := i.v.groupOf(m.Key)
		w.send(env, group)
		i.look(env, &query{client: from, request: m.ID, view: w.view(), keys: []string{m.Key}, group: group, round: w.groups[group].round})
	}
}
