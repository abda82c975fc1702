package aurora

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/models/aurora"
	"github.com/seedbed-sim/seedbed/sim"
)

// reads checks each read where it is answered: by a storage node, a replica or the writer.
type reads struct {
	watch   *watch
	pages   map[uint64]*aurora.Read // by ID
	queries map[requestID]*query

	exact, confirmed, follows *checkers.Property
}

type requestID struct {
	client sim.NodeID
	id     uint64
}

// query is a client's read that has reached an instance.
type query struct {
	*aurora.Request
	points []aurora.LSN // of the replica's view, when each copy of the request arrived
	rounds []uint64     // by group, the writer's last round before the first copy arrived
}

func newReads(checks *checkers.Set, w *watch) *reads {
	return &reads{
		watch: w, pages: make(map[uint64]*aurora.Read), queries: make(map[requestID]*query),
		exact:     checks.Always("a page is read as of a durable point"),
		follows:   checks.Always("a replica moves on to the durable point that its writer announces"),
		confirmed: checks.Always("the writer answers a read only after a write quorum has confirmed its epoch"),
	}
}

func (r *reads) onRequest(client sim.NodeID, m *aurora.Request, point aurora.LSN) {
	if m.Do == aurora.Write {
		return
	}
	q := r.queries[requestID{client, m.ID}]
	if q == nil {
		q = &query{Request: m}
		if t := r.watch.writers.findTerm(m.Epoch); t != nil {
			for _, g := range t.groups {
				q.rounds = append(q.rounds, g.round)
			}
		}
		r.queries[requestID{client, m.ID}] = q
	}
	q.points = append(q.points, point)
}

func (r *reads) onSend(p *sim.Packet) {
	switch m := p.Msg.(type) {
	case *aurora.Read:
		r.pages[m.ID] = m
	case *aurora.Page:
		read := r.pages[m.ID]
		r.watch.stores.checkFence(p.From, read.Epoch)
		r.checkValue(p.From, read.Key, m.Value, read.Point)
	case *aurora.Answer:
		switch q := r.queries[requestID{p.To, m.ID}]; {
		case q == nil || len(m.Values) == 0:
		case q.Do == aurora.Glance:
			r.checkValue(p.From, q.Key, m.Values[0], q.points...)
		default:
			r.checkConfirmed(p.From, q)
		}
	}
}

// checkFollows checks a replica that has received a view. Its reads may be stale, so one that stands still would pass them all.
func (r *reads) checkFollows(id sim.NodeID, state instanceState, view *aurora.View) {
	if view.Epoch == state.Epoch && view.Point > 0 {
		r.follows.Check(state.Durable >= view.Point, func() string {
			return fmt.Sprintf("%v learns of durable point %d in epoch %d, but stays at %d", id, view.Point, view.Epoch, state.Durable)
		})
	}
}

// checkValue checks that a page had a value at one of the points.
func (r *reads) checkValue(from sim.NodeID, key, value string, points ...aurora.LSN) {
	durable := r.watch.writers.durable
	switch {
	case !slices.ContainsFunc(points, func(at aurora.LSN) bool { return at <= durable && r.watch.valueAt(key, at) == value }):
		r.exact.Violatef("%v returns %q for %s as of record %d, when the value was %q; the durable point is %d",
			from, value, key, points[0], r.watch.valueAt(key, points[0]), durable)
	case value != "":
		r.exact.Hold()
	}
}

// checkConfirmed checks that a write quorum of some group has answered a round that began after the request arrived. A later
// writer locks a read quorum of every group first, so there was none at that time.
func (r *reads) checkConfirmed(from sim.NodeID, q *query) {
	confirmed := false
	for number, round := range q.rounds {
		g := r.watch.writers.findTerm(q.Epoch).groups[number]
		confirmed = confirmed || g.hasQuorum(r.watch.volume.WriteQuorum, func(a aurora.Ack) bool { return a.Round > round })
	}
	r.confirmed.Check(confirmed, func() string {
		return fmt.Sprintf("%v serves a read of %s in epoch %d without hearing from a write quorum since the request", from, q.Key, q.Epoch)
	})
}
