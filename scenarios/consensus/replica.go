package consensus

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/replica"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/scenarios/internal/quorumcheck"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// primaryBackup are a primary and its backups, and their master.
func primaryBackup(name, doc string, shipping replica.Config, watch func(r *harness.Run)) Protocol {
	config := func(o group.Options) replica.Config {
		c := shipping
		c.Peers, c.Master, c.Silence, c.MaxBatch = o.Peers, o.Beside, o.ElectionTimeout, o.MaxBatch
		return c
	}
	return Protocol{
		Name: name, doc: doc, watch: watch, traffic: watchShipments, limited: shipping.Shipping == replica.Synchronous,
		Members: group.Protocol{
			Node: func(o group.Options) sim.Node {
				return replicated.NewServer(replicated.NewKV(), func(s *replicated.Server) replicated.Log { return replica.NewLog(config(o), s) })
			},
			Beside: func(o group.Options) sim.Node { return replica.NewMaster(config(o)) },
		},
		says: []trace.Saying{
			{Match: `^Configuration\{Epoch:(\d+) Version:\d+ Primary:(\w+) Copies:(.*)\}$`, Say: "makes $2 the primary in term $1, with replicas on $3", About: []string{"term $1"}},
			{Match: `^Ship\{Epoch:(\d+) .*Entries:(\d+)-(\d+)`, Say: "sends entries $2 to $3 in term $1", About: []string{"index $2", "index $3"}},
		},
		always: []string{`^beat$`, `^Report\{.* Wants:nil\}$`, `^Configuration\{`, `^Have\{`, `^Ship\{Epoch:\d+ Prev:\d+/\d+ Commit:\d+\}$`},
	}
}

// watchCopies checks what the master decides, and that members stand by it.
func watchCopies(r *harness.Run) {
	watchCopiedEntries(r)
	stands := r.Checks.Always("a member goes back to no earlier epoch")
	had := r.Checks.Always("whoever becomes primary was a copy before")
	enough := r.Checks.Always("any two configurations have a copy in common")
	off := r.Checks.Sometimes("a copy was struck off the configuration")
	back := r.Checks.Sometimes("a member became a copy again")
	now := replica.Configuration{Copies: r.Servers()}
	epochs := make([]uint64, r.Plan.Nodes+1) // by member
	r.World.Watch(func(s *sim.Step) {
		if f, ok := s.Payload.(replicated.BecameFollower); ok {
			if f.Term < epochs[s.Node] && !r.Disk(s.Node).Stats().Damaged() {
				stands.Violatef("%v is in epoch %d after having been in epoch %d", s.Node, f.Term, epochs[s.Node])
				return
			}
			stands.HoldIf(epochs[s.Node] > 0)
			epochs[s.Node] = f.Term
		}
		next, ok := s.Payload.(replica.Configuration)
		if !ok {
			return
		}
		if slices.Contains(now.Copies, next.Primary) {
			had.Hold()
		} else {
			had.Violatef("%v becomes primary of epoch %d, but the in-sync replicas are %v", next.Primary, next.Epoch, now.Copies)
		}
		if 2*len(next.Copies) > r.Plan.Nodes {
			enough.Hold()
		} else {
			enough.Violatef("the in-sync replicas are %v, out of %d members", next.Copies, r.Plan.Nodes)
		}
		for _, id := range r.Servers() {
			switch is, was := slices.Contains(next.Copies, id), slices.Contains(now.Copies, id); {
			case was && !is:
				off.Hold()
			case is && !was:
				back.Hold()
			}
		}
		now = next
	})
}

// watchCopiedEntries checks what makes any copy fit to be the next primary: it has all committed entries, from the moment it
// joins the configuration.
func watchCopiedEntries(r *harness.Run) {
	have := r.Checks.Always("every copy of the configuration has all committed entries")
	var now replica.Configuration
	var latest replicated.Committed
	check := func() {
		for _, id := range now.Copies {
			m := r.World.Node(id).(*replicated.Server).Member()
			if latest.Index == 0 || !r.World.Up(id) || m.(replicated.Halting).Halted() || r.Disk(id).Stats().Damaged() {
				continue
			}
			have.Check(m.(replicated.Entries).TermOf(latest.Index) == latest.Term, func() string {
				return fmt.Sprintf("%v is an in-sync replica in epoch %d, but lacks committed entry %d of epoch %d",
					id, now.Epoch, latest.Index, latest.Term)
			})
		}
	}
	sim.On(r.World, func(_ *sim.Step, f replica.Configuration) {
		now = f
		check()
	})
	sim.On(r.World, func(_ *sim.Step, f replicated.Committed) {
		if f.Index > latest.Index {
			latest = f
			check()
		}
	})
}

func watchShipments(r *harness.Run) {
	quorumcheck.WatchBatches(r, memberOptions(r).MaxBatch, func(msg sim.Message) int {
		if m, ok := msg.(*replica.Ship); ok {
			return len(m.Entries)
		}
		return 0
	})
}

// What primaries promise that do not wait.
const (
	writesStay = "a write that was acknowledged is not lost"
	oneWrites  = "a primary acknowledges nothing once there is the next one"
)

// watchWrites checks what primaries take for committed, and so acknowledge.
func watchWrites(r *harness.Run) {
	stay, one := r.Checks.Always(writesStay), r.Checks.Always(oneWrites)
	epoch := uint64(0)              // the latest that the master has begun
	var latest replicated.Committed // the last entry that was acknowledged
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case replica.Configuration:
			epoch = f.Epoch
		case replicated.BecameLeader:
			log := r.World.Node(s.Node).(*replicated.Server).Member().(replicated.Entries)
			if latest.In < f.Term && log.TermOf(latest.Index) != latest.Term {
				stay.Violatef("%v is primary of epoch %d without entry %d of epoch %d", s.Node, f.Term, latest.Index, latest.Term)
				return
			}
			stay.HoldIf(latest.Index > 0)
		case replicated.Committed:
			if !r.World.Node(s.Node).(*replicated.Server).Member().Leads() {
				return
			}
			if f.In < epoch {
				one.Violatef("%v acknowledges entry %d in epoch %d, although epoch %d already has a primary", s.Node, f.Index, f.In, epoch)
				return
			}
			one.Hold()
			if f.Term > latest.Term || f.Term == latest.Term && f.Index > latest.Index { // else it was booted, and counts anew
				latest = f
			}
		}
	})
}
