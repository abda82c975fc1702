package disk

import (
	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/wal"
)

// promises are what a write-ahead log has told its journal. They are held against it at each boot, before any client asks, and
// whenever it says that all is on disk.
type promises struct {
	kept, trimmed, tidy *checkers.Property

	check   *journalCheck
	disk    sim.Disk // of the incarnation that is up
	durable uint64   // all records up to this one are on disk
	first   uint64   // and it is on disk that this is the first
	wiped   int      // how often the disk had been wiped when that was told
}

func watchPromises(r *harness.Run, check *journalCheck) *promises {
	k := &promises{
		kept:    check.kept,
		trimmed: r.Checks.Always("a trim takes what it was to take, for good"),
		tidy:    r.Checks.Always("files go with their records"),
		check:   check,
	}
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case JournalOpened:
			k.checkRecovery(f)
			k.checkFileCount(r.World.Node(s.Node))
		case JournalWrote:
			k.durable = max(k.durable, f.Index)
			k.first = r.World.Node(s.Node).(*journal).log.First() // nothing was trimmed since the sync: the node is busy until it has told of it
			k.checkFileCount(r.World.Node(s.Node))
		case JournalSynced:
			k.durable = max(k.durable, f.Index)
		case JournalSaw:
			if f.Op.Kind == "trim" && f.Outcome == sim.OK {
				k.checkTrim(f)
			}
		}
	})
	return k
}

// checkRecovery compares what a log has with what it had. One that was wiped before any client knew of a record begins anew, rightly;
// if a client does, it does not open.
func (k *promises) checkRecovery(f JournalOpened) {
	if wiped := k.check.disk().Wiped; wiped > k.wiped {
		k.wiped, k.durable, k.first = wiped, 0, 0
	}
	if f.Last < k.durable {
		k.kept.Violatef("the journal opens with records through %d, but had synced records through %d", f.Last, k.durable)
	}
	if f.First < k.first {
		k.trimmed.Violatef("the journal opens with record %d, but had durably trimmed below %d", f.First, k.first)
	} else if k.first > 1 {
		k.trimmed.Hold()
	}
}

// checkTrim checks that a trim has left no record below its index, which is the first from then on, or behind the last.
func (k *promises) checkTrim(f JournalSaw) {
	for index := f.Answer.Index; index < min(f.Op.Index, uint64(len(k.check.records))); index++ {
		if r := &k.check.records[index]; r.since != 0 && r.since < f.Call {
			k.trimmed.Violatef("%s leaves record %d, %s", f.Op, index, brief(r.record))
			return
		}
	}
	k.trimmed.Hold()
}

// checkFileCount counts files, when a log has synced all that it has. Each but the first begins with a record of its own, which is there
// or the next.
func (k *promises) checkFileCount(node sim.Node) {
	log := node.(*journal).log.(*wal.Log)
	files, most := len(k.disk.List("journal/")), log.Next()-log.First()+1
	if uint64(files) > most {
		k.tidy.Violatef("the journal has %d files for the records from %d up to %d", files, log.First(), log.Next())
	} else if log.First() > 1 {
		k.tidy.Hold()
	}
}
