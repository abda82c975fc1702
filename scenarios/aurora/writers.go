package aurora

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/models/aurora"
	"github.com/seedbed-sim/seedbed/sim"
)

const hearsQuorum = "a recovery hears a read quorum of each group"

// writers checks each decision of a writer against the answers that had reached it. It counts the answers itself, so a wrong
// quorum is found when it is used, and not only when a crash happens to lose the record.
type writers struct {
	volume  aurora.Volume
	terms   []*term // by ascending epoch
	records map[aurora.LSN]*aurora.Record
	durable aurora.LSN       // the highest durable point that a writer has announced
	epoch   uint64           // the last one that the metadata service has issued
	members []aurora.Members // by group, as the metadata service has last reported them

	quorum, recovery, truncation, limit, replacement, metadata *checkers.Property
}

// term is one epoch, from the enrollment of its writer.
type term struct {
	epoch   uint64
	groups  []*groupState
	opened  []sim.NodeID    // the distinct nodes whose Opened has arrived
	history *aurora.History // nil until the recovery has announced one
	durable aurora.LSN      // 0 until the writer has announced a durable point
}

// groupState is what the writer of a term can know of a protection group.
type groupState struct {
	members aurora.Members
	acks    map[sim.NodeID]aurora.Ack // the highest Complete and Round that have arrived
	stored  aurora.LSN                // a write quorum has acknowledged all records up to here
	fenced  bool                      // a write quorum has answered in this epoch
	round   uint64                    // the last one sent
}

func newWriters(checks *checkers.Set, v aurora.Volume) *writers {
	return &writers{
		volume: v, records: make(map[aurora.LSN]*aurora.Record), members: make([]aurora.Members, v.Groups),
		quorum:      checks.Always("a durable point ends a mini-transaction that a write quorum has acknowledged"),
		recovery:    checks.Always(hearsQuorum),
		truncation:  checks.Always("a truncation range covers all that earlier writers may write, and nothing durable"),
		limit:       checks.Always("a writer allocates each LSN once, and within the limit"),
		replacement: checks.Always("a node is replaced by one of its zone that has all durable records"),
		metadata:    checks.Always("only the latest epoch changes a group, and the next epoch knows of it"),
	}
}

// instance reports the messages that reach a database instance to the checks.
type instance struct {
	*aurora.Instance
	writers *writers
	reads   *reads
	point   aurora.LSN // of the view that it follows as a replica
}

// Receive implements sim.Node.
func (i *instance) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	i.writers.onReceive(from, msg)
	if m, ok := msg.(*aurora.Request); ok {
		i.reads.onRequest(from, m, i.point)
	}
	i.Instance.Receive(env, from, msg)
	if m, ok := msg.(*aurora.Stream); ok {
		if state := i.Inspect().(instanceState); state.Role == "replica" {
			i.point = state.Durable
			i.reads.checkFollows(env.ID(), state, m.View)
		}
	}
}

// instanceState is the result of Instance.Inspect.
type instanceState = struct {
	Role     string
	Epoch    uint64
	Durable  aurora.LSN
	Flight   int
	Complete []aurora.LSN
}

func (w *writers) findTerm(epoch uint64) *term {
	for _, t := range slices.Backward(w.terms) {
		if t.epoch == epoch {
			return t
		}
	}
	return nil
}

func (w *writers) onReceive(from sim.NodeID, msg sim.Message) {
	switch m := msg.(type) {
	case *aurora.Opened:
		if t := w.findTerm(m.Epoch); t != nil && !slices.Contains(t.opened, from) {
			t.opened = append(t.opened, from)
		}
	case *aurora.Ack:
		if t := w.findTerm(m.Epoch); t != nil {
			t.groups[m.Group].addAck(from, m, w.volume.WriteQuorum)
		}
	case *aurora.Regrouped:
		if t := w.findTerm(m.Epoch); t != nil && m.Now.Version > t.groups[m.Group].members.Version {
			t.groups[m.Group].members = m.Now
			t.groups[m.Group].recountAcks(w.volume.WriteQuorum)
		}
	}
}

func (g *groupState) addAck(from sim.NodeID, m *aurora.Ack, quorum int) {
	ack := g.acks[from]
	ack.Complete, ack.Round = max(ack.Complete, m.Complete), max(ack.Round, m.Round)
	grown := ack.Complete > g.stored || !g.fenced
	if g.acks[from] = ack; grown {
		g.recountAcks(quorum)
	}
}

func (g *groupState) recountAcks(quorum int) {
	g.fenced = g.fenced || g.hasQuorum(quorum, func(a aurora.Ack) bool { return a.Round > 0 })
	for _, set := range g.members.Sets {
		for _, id := range set {
			at := g.acks[id].Complete
			if at > g.stored && g.hasQuorum(quorum, func(a aurora.Ack) bool { return a.Complete >= at }) {
				g.stored = at
			}
		}
	}
}

// hasQuorum reports whether the answers of a quorum of each member set satisfy a condition.
func (g *groupState) hasQuorum(quorum int, satisfies func(a aurora.Ack) bool) bool {
	for _, set := range g.members.Sets {
		if collect.Count(set, func(id sim.NodeID) bool { return satisfies(g.acks[id]) }) < quorum {
			return false
		}
	}
	return true
}

func (w *writers) onSend(p *sim.Packet) {
	switch m := p.Msg.(type) {
	case *aurora.Enrolled:
		w.checkEnrollment(m)
	case *aurora.Regrouped:
		w.checkRegrouping(m)
	case *aurora.Regroup:
		w.checkReplacement(m)
	case *aurora.Append:
		t := w.findTerm(m.Epoch)
		if t.history == nil {
			t.history = m.History
			w.checkRecovery(t)
			w.checkTruncation(t)
		}
		t.groups[m.Group].round = m.Round
		w.checkDurable(m.Epoch, m.Durable)
		for _, record := range m.Records {
			w.checkAllocation(t, record)
		}
	case *aurora.Stream:
		w.checkDurable(m.View.Epoch, m.View.Point)
	}
}

func (w *writers) checkEnrollment(m *aurora.Enrolled) {
	if m.Epoch <= w.epoch {
		w.metadata.Violatef("the metadata service issues epoch %d after epoch %d", m.Epoch, w.epoch)
		return
	}
	w.epoch = m.Epoch
	t := &term{epoch: m.Epoch}
	for group, members := range m.Groups {
		if last := w.members[group].Version; last > 1 {
			w.metadata.Check(members.Version == last, func() string {
				return fmt.Sprintf("epoch %d is given version %d of group %d, whose version is %d", m.Epoch, members.Version, group, last)
			})
		}
		w.members[group] = members
		t.groups = append(t.groups, &groupState{members: members, acks: make(map[sim.NodeID]aurora.Ack)})
	}
	w.terms = append(w.terms, t)
}

func (w *writers) checkRegrouping(m *aurora.Regrouped) {
	last := w.members[m.Group]
	if m.Now.Version == last.Version && slices.EqualFunc(m.Now.Sets, last.Sets, slices.Equal) {
		return
	}
	w.metadata.Check(m.Epoch == w.epoch && m.Now.Version == last.Version+1, func() string {
		return fmt.Sprintf("epoch %d changes group %d from version %d to %d, but the latest epoch is %d",
			m.Epoch, m.Group, last.Version, m.Now.Version, w.epoch)
	})
	w.members[m.Group] = m.Now
}

// checkReplacement checks a request for other members. A node may enter the first set, which recoveries read, only if it has
// every durable record.
func (w *writers) checkReplacement(m *aurora.Regroup) {
	t := w.findTerm(m.Epoch)
	g := t.groups[m.Group]
	for _, set := range m.Next.Sets {
		for _, zone := range w.volume.Zones {
			if n := collect.Count(zone, func(id sim.NodeID) bool { return slices.Contains(set, id) }); n != len(set)/zoneCount {
				w.replacement.Violatef("epoch %d proposes %v for group %d, with %d nodes of zone %v", m.Epoch, set, m.Group, n, zone)
			}
		}
	}
	for _, id := range m.Next.Sets[0] {
		if slices.Contains(g.members.Sets[0], id) {
			continue
		}
		if tail := w.tailOf(m.Group, t.history, max(t.durable, endOf(t.history))); tail > 0 {
			w.replacement.Check(g.acks[id].Complete >= tail, func() string {
				return fmt.Sprintf("epoch %d adds %v to group %d with records only through %d, but record %d is durable",
					m.Epoch, id, m.Group, g.acks[id].Complete, tail)
			})
		}
	}
}

func (w *writers) checkRecovery(t *term) {
	for number, g := range t.groups {
		set := g.members.Sets[0]
		heard := collect.Count(set, func(id sim.NodeID) bool { return slices.Contains(t.opened, id) })
		w.recovery.Check(heard >= w.volume.ReadQuorum, func() string {
			return fmt.Sprintf("recovery in epoch %d heard from %v: %d of the nodes %v of group %d, but a read quorum is %d",
				t.epoch, t.opened, heard, set, number, w.volume.ReadQuorum)
		})
	}
}

// checkTruncation compares the history of a recovery with the terms before it that have served clients.
func (w *writers) checkTruncation(t *term) {
	for _, earlier := range w.terms {
		if earlier.epoch >= t.epoch || earlier.durable == 0 {
			continue
		}
		if earlier.durable != endOf(earlier.history) && t.history.Annuls(earlier.durable) {
			w.truncation.Violatef("epoch %d truncates record %d, which was durable in epoch %d", t.epoch, earlier.durable, earlier.epoch)
		}
		reach := earlier.durable + w.volume.Limit
		w.truncation.Check(endOf(t.history) >= reach, func() string {
			return fmt.Sprintf("epoch %d truncates through record %d, but the writer of epoch %d may write through record %d",
				t.epoch, endOf(t.history), earlier.epoch, reach)
		})
	}
}

// endOf is the end of a history's last truncation range, which is the first durable point of its epoch.
func endOf(h *aurora.History) aurora.LSN {
	if len(h.Cuts) == 0 {
		return 0
	}
	return h.Cuts[len(h.Cuts)-1].Until
}

func (w *writers) checkAllocation(t *term, r *aurora.Record) {
	switch known := w.records[r.LSN]; {
	case known == nil:
		w.records[r.LSN] = r
		w.limit.Check(t.durable < r.LSN && r.LSN <= t.durable+w.volume.Limit, func() string {
			return fmt.Sprintf("the writer of epoch %d allocates record %d; its durable point is %d, and the limit %d",
				t.epoch, r.LSN, t.durable, w.volume.Limit)
		})
	case *known != *r:
		w.limit.Violatef("the writer of epoch %d sends record %+v, which was previously %+v", t.epoch, *r, *known)
	}
}

// checkDurable checks a durable point that a writer announces, in a message or a fact.
func (w *writers) checkDurable(epoch uint64, point aurora.LSN) {
	t := w.findTerm(epoch)
	if point <= t.durable {
		return
	}
	t.durable, w.durable = point, max(w.durable, point)
	if last := w.records[point]; point != endOf(t.history) && (last == nil || !last.End) {
		w.quorum.Violatef("the writer of epoch %d announces durable point %d, which is not the end of a mini-transaction", epoch, point)
	}
	for number, g := range t.groups {
		tail := w.tailOf(number, t.history, point)
		switch {
		case !g.fenced:
			w.quorum.Violatef("the writer of epoch %d serves clients before a write quorum of group %d has answered it", epoch, number)
		case tail > 0:
			w.quorum.Check(g.stored >= tail, func() string {
				return fmt.Sprintf("the writer of epoch %d announces durable point %d, which needs record %d of group %d; "+
					"%d nodes of %v have acknowledged only up to record %d", epoch, point, tail, number, w.volume.WriteQuorum, g.members.Sets, g.stored)
			})
		}
	}
}

// tailOf is the last record of a group up to a point, among those that a history keeps; 0 if there is none.
func (w *writers) tailOf(group int, h *aurora.History, point aurora.LSN) aurora.LSN {
	for at := point; at > 0; at-- {
		if i := slices.IndexFunc(h.Cuts, func(c aurora.Cut) bool { return c.After < at && at <= c.Until }); i >= 0 {
			at = h.Cuts[i].After + 1
		} else if r := w.records[at]; r != nil && r.Group == group {
			return at
		}
	}
	return 0
}

// isTruncated reports whether any recovery has annulled a record, even an interrupted one: a node may have dropped it since.
func (w *writers) isTruncated(at aurora.LSN) bool {
	return slices.ContainsFunc(w.terms, func(t *term) bool { return t.history != nil && t.history.Annuls(at) })
}
