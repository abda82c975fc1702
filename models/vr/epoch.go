package vr

import (
	"slices"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// Reconfiguration (paper, section 7). The last request of an epoch says who is in the group from then on. Once it is committed, the next epoch
// begins like the first one: in a view 0, where all have the same log and nobody leads. So the paper's status of transitioning is that of a
// view change here, and the new group has a primary once a quorum of it has all that the old one has committed.

// perEpoch is how far apart the views of two epochs are numbered: 2_000_000_003 is view 3 of epoch 2. So views go on counting, and each
// message tells its epoch. In view 0 nobody leads. The first view of an epoch must not depend on the one in which the old group has ended:
// several of its primaries may commit the last request, one after the other, and the new group would have as many (section 8.3).
const perEpoch = 1_000_000_000

// EpochOf returns the epoch of a view.
func EpochOf(view uint64) uint64 { return view / perEpoch }

func (r *replica) Reseat(choose func(now replicated.Members) []replicated.Move) { r.wanted = choose }

// maybeReconfigure ends the epoch, if that is wanted, once a quorum of the next group has answered lately. Then it has nearly everything, and
// the service pauses for a view change only. That is what learners are for (section 7.5).
func (r *replica) maybeReconfigure(env sim.Env) {
	if r.wanted == nil || r.ending() != nil {
		return
	}
	next := r.seats.After(r.wanted(r.group))
	group := next.Members()
	viable := !r.InMemory || len(group.Voters) > 2 // of two, none could recover (section 7.1)
	if viable && !slices.Equal(next, r.seats) && group.Quorum(r.followers.Follows) {
		_ = r.Propose(env, next.Command())
	}
}

// ending returns the last request of the epoch; nil if the log does not have it. No primary puts anything behind it, not even one of a later
// view that does not know whether it is committed (section 7.2).
func (r *replica) ending() *replicated.Entry {
	if e := r.At(r.Last()); e.ChangesSeats() && EpochOf(e.Term) == EpochOf(r.View) {
		return e
	}
	return nil
}

// startEpoch ends the epoch of this replica, and wants the first view of the next one at once.
func (r *replica) startEpoch(env sim.Env) {
	if r.Leads() {
		r.heartbeat(env) // which tells the others what is committed
	}
	view := (EpochOf(r.View) + 1) * perEpoch
	r.stand(env, Standing{View: view, Normal: view})
	if r.persist(env) {
		r.Timeout(env, viewTimer)
	}
}

// askGroup is for a replica that has no vote, and hears no primary. Until its epoch has one, nobody else may have the state that the new group
// needs (section 7.1.2). By the question the others learn of the epoch, and can ask back. In the paper the replica shuts down after that. Here it
// still answers: others of the old group may not know yet that their epoch is over.
func (r *replica) askGroup(env sim.Env) {
	r.leave(env, replicated.WhyQuorum)
	if r.Normal%perEpoch == 0 {
		r.group.Broadcast(env, &GetState{View: r.View, After: r.Committed()})
	}
}

// seatsIn returns who is in the group in an epoch, as a log of it says.
func (r *replica) seatsIn(epoch uint64, log replicated.History) replicated.Seats {
	for i := len(log) - 1; i >= 0 && epoch > 0; i-- { // nothing comes before the founders
		if e := &log[i]; e.ChangesSeats() && EpochOf(e.Term) < epoch {
			return e.Seats()
		}
	}
	return replicated.Founders(r.c.Peers[:r.c.Founders])
}

// Members are those of the epoch; at its end, those of the next one, too.
func (r *replica) Members() replicated.Members {
	now := r.group
	if last := r.ending(); last != nil {
		now = last.Seats().Members()
		now.Outgoing = r.group.Voters
	}
	return now
}

func (r *replica) DiskOf(id sim.NodeID) uint32 { return r.seats.Of(id).Disk }
