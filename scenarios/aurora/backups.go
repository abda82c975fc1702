package aurora

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/aurora"
	"github.com/seedbed-sim/seedbed/sim"
)

// backups is the archive, together with an independent record of how far it has been filled.
type backups struct {
	*aurora.Archive
	watch   *watch
	through []aurora.LSN // by group
	points  []restorePoint

	staged, restored *checkers.Property
}

// restorePoint is a durable point up to which all groups had reached the archive at a time.
type restorePoint struct {
	at  clock.Time
	lsn aurora.LSN
}

func newBackups(checks *checkers.Set, w *watch) *backups {
	return &backups{
		Archive: aurora.NewArchive(w.volume), watch: w, through: make([]aurora.LSN, w.volume.Groups),
		staged:   checks.Always("only durable records are archived"),
		restored: checks.Always("a restored volume is as it was"),
	}
}

// Receive implements sim.Node.
func (b *backups) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	b.Archive.Receive(env, from, msg)
	m, ok := msg.(*aurora.Stage)
	if !ok {
		return
	}
	b.through[m.Group] = max(b.through[m.Group], m.Through)
	if all := slices.Min(b.through); all > b.pointAt(env.Now()) {
		b.points = append(b.points, restorePoint{env.Now(), all})
		b.checkRestore(env.Now()) // a later Stage would hide a gap by filling it
	}
}

// Inspect implements sim.Inspector: recordings show the archive, and not the state of its checks.
func (b *backups) Inspect() any { return b.Archive }

func (b *backups) pointAt(then clock.Time) aurora.LSN {
	for _, p := range slices.Backward(b.points) {
		if p.at <= then {
			return p.lsn
		}
	}
	return 0
}

func (b *backups) checkStage(from sim.NodeID, m *aurora.Stage) {
	durable := b.watch.writers.durable
	if m.Through > durable {
		b.staged.Violatef("%v archives group %d through record %d, but the durable point is %d", from, m.Group, m.Through, durable)
	}
	for _, record := range m.Records {
		b.staged.Check(record.LSN <= durable && !b.watch.history.Annuls(record.LSN), func() string {
			return fmt.Sprintf("%v archives record %v, which is not durable; the durable point is %d", from, record, durable)
		})
	}
}

// checkRestore compares the volume that the archive restores for a time with the writes up to there. An empty volume proves
// nothing, so it does not count.
func (b *backups) checkRestore(then clock.Time) {
	pages, durable := b.Restore(then)
	if want := b.pointAt(then); durable != want {
		b.restored.Violatef("as of %v the archive restores through record %d, but it had received everything through record %d", then, durable, want)
	}
	for _, key := range b.watch.run.Scenario.Space.Keys {
		switch row, index, want := pages[key], pages["index/"+key], b.watch.valueAt(key, durable); {
		case row != want || index != want:
			b.restored.Violatef("as of %v (record %d), %s is %q and its index entry is %q, but %q was written", then, durable, key, row, index, want)
		case want != "":
			b.restored.Hold()
		}
	}
}

const (
	copiesCatchUp = "acknowledged writes reach all members and the archive"
	// copyRounds is how many rounds of gossip must fit into the quiet tail for a run to wait for the copies. With slower
	// gossip, which is drawn to leave gaps open, the wait would make the run several times as long.
	copyRounds = 10
)

// awaitCopies requires that the writes which were acknowledged during the faults reach every member of their group, and the
// archive. Without it an archive that stays empty, or a gap that is never filled, would violate nothing.
func (w *watch) awaitCopies() {
	r := w.run
	r.Checks.Eventually(copiesCatchUp)
	if w.gossipIsSlow() {
		return
	}
	var target aurora.LSN
	r.World.At(r.QuietFrom(), func() { target = slices.Max(append([]aurora.LSN{0}, w.acked...)) })
	r.Liveness(copiesCatchUp, harness.Progress{
		Budget:  time.Minute, // recoveries, and then at least 200 chances of one in six that a node archives
		Await:   func() (progress uint64, done bool) { return 0, w.missingCopy(target) == "" },
		Waiting: func() string { return w.missingCopy(target) },
	})
}

func (w *watch) gossipIsSlow() bool { return w.volume.Gossip*copyRounds > w.run.Scenario.Tail }

// missingCopy names a node that lacks records up to a point; it is empty if none does.
func (w *watch) missingCopy(target aurora.LSN) string {
	if target == 0 {
		return ""
	}
	if archived := w.backups.pointAt(w.run.World.Now()); archived < target {
		return fmt.Sprintf("the archive ends at record %d, but record %d was acknowledged", archived, target)
	}
	return w.laggingMember(target)
}

// laggingMember names a member of a group that has not acknowledged its records up to a point; it is empty if all have.
func (w *watch) laggingMember(target aurora.LSN) string {
	if target == 0 {
		return ""
	}
	for group, members := range w.writers.members {
		tail := w.writers.tailOf(group, w.history, target)
		for _, id := range members.Sets[0] {
			if has := w.stores.nodes[id].complete[group]; has < tail {
				return fmt.Sprintf("%v has group %d only through record %d, but record %d is durable", id, group, has, tail)
			}
		}
	}
	return ""
}
