// Package disk has journals on disks that fail in every way: one that loses nothing silently, and many that do what is often done.
package disk

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/wal"
)

// Scenarios are those of journals.
func Scenarios() []*harness.Scenario {
	return append([]*harness.Scenario{journalOnWAL}, naiveJournals...)
}

// What a journal promises.
const (
	recordsKept  = "acknowledged records are kept"
	recordsTrue  = "records are read as they were written"
	errorsHonest = "errors are reported of disks that fail"
)

// journalOnWAL is a journal on package wal, on a disk that does all that disks do. It may stop, and say why; it may not lose
// what it has acknowledged, or read what was not written, without a word.
var journalOnWAL = &harness.Scenario{
	Name:  "disk/wal",
	Words: words,
	Doc:   "A journal on a write-ahead log never loses data silently, under any disk fault.",
	Space: journalSpace("disk/wal", nemesis.Range[int]{Min: 62, Max: 98}, []nemesis.OpKind{
		{Kind: "append", Weight: 8, Value: true, Arg: toBorders},
		{Kind: "post", Weight: 8, Value: true, Arg: toBorders},
		{Kind: "rush", Weight: 2, Value: true, Arg: toBorders},
		{Kind: "abort", Weight: 3, Value: true, Arg: toBorders, Fails: true},
		{Kind: "trim", Weight: 5, Arg: aLateIndex},
		{Kind: "read", Weight: 3, Arg: anIndex},
		{Kind: "scan", Weight: 6},
	},
		nemesis.Often("crash", 4), nemesis.Often("lose_unsynced", 4), nemesis.Often("torn_write", 6), nemesis.Often("pause", 8),
		nemesis.Often("sync_error", 4), nemesis.Often("disk_full", 2), nemesis.Often("slow_disk", 2),
		nemesis.Seldom("bit_rot", 3), nemesis.Seldom("misdirected_write", 3), nemesis.Seldom("read_error", 2), nemesis.Seldom("wipe", 1),
		nemesis.Seldom("journal_error", 2), // twice as often as OnAnyDisk alone injects it
	).OnAnyDisk(),
	Tail:   journalSettles + 6*time.Second,
	Fits:   journalFits,
	Facts:  []string{"JournalFailed"},
	Build:  buildWALJournal,
	Judge:  judgeJournal,
	Floors: []harness.Floor{{Count: "operations", Least: 80}, {Count: "ok", Least: 30}, {Count: "crashes", Least: 3}},
}

// naiveJournals are demonstrations: for each fault of a disk a journal that does what many do, and fails.
var naiveJournals = []*harness.Scenario{
	naiveScenario("lose_unsynced", recordsKept, naive{noSync: true}, anySize,
		"a journal that never syncs loses acknowledged records"),
	naiveScenario("torn_write", recordsTrue, naive{noChecksum: true}, longSize,
		"a journal without checksums reads the remains of a torn write as records"),
	naiveScenario("sync_error", recordsKept, naive{noErrors: true}, anySize,
		"a journal that ignores sync errors acknowledges records that are not durable"),
	naiveScenario("disk_full", recordsKept, naive{noErrors: true}, alignedSize,
		"a journal that ignores write errors acknowledges records that were never written"),
	naiveScenario("slow_disk", recordsKept, naive{}, anySize,
		"a journal that assumes a sync has completed after a fixed delay loses acknowledged records"),
	naiveScenario("bit_rot", recordsKept, naive{}, anySize,
		"a journal that treats all corruption as a torn write truncates the valid records after it"),
	naiveScenario("misdirected_write", recordsTrue, naive{}, alignedSize,
		"a journal whose checksums omit the record's position accepts a misdirected write"),
	naiveScenario("read_error", recordsKept, naive{anyEnd: true}, anySize,
		"a journal that treats a read error as the end of its file truncates the records after it"),
	naiveScenario("wipe", recordsKept, naive{}, anySize,
		"a journal that mistakes a wiped disk for its first boot silently loses everything"),
	naiveScenario("journal_error", recordsKept, naive{}, anySize,
		"a journal that continues after its file system turns read-only serves records that a restart loses"),
	onDisk("disk/naive-sync-again", disksim.Config{}, naiveScenario("sync_error", recordsKept, naive{again: true}, anySize,
		"a journal that retries a failed sync wrongly trusts the retry to have written the lost pages")),
	onDisk("disk/naive-evicted-pages", disksim.Config{Aftermath: disksim.EvictPages},
		naiveScenario("sync_error", recordsKept, naive{rewrites: true}, anySize,
			"a journal that rewrites its file's contents after a failed sync loses the pages that the cache evicted")),
	onDisk("disk/naive-reverted-files", disksim.Config{Aftermath: disksim.RevertFiles},
		naiveScenario("sync_error", recordsKept, naive{rewrites: true}, anySize,
			"a journal that rewrites its file's contents after a failed sync loses data because the file has reverted")),
	onDisk("disk/naive-stale-blocks", disksim.Config{Stale: true, Crash: []disksim.Mode{disksim.Pages}},
		naiveScenario("crash", recordsTrue, naive{compacts: true}, wholePage,
			"a journal whose checksums omit the record's position reads stale blocks of a deleted file")),
}

// onDisk is a demonstration under another name, on disks that treat files like this.
func onDisk(name string, like disksim.Config, s *harness.Scenario) *harness.Scenario {
	s.Name, s.Space.Scenario = name, name
	for _, c := range []*disksim.Config{&s.Space.Disks[0].Min, &s.Space.Disks[0].Max} {
		c.Aftermath, c.Stale, c.Crash = like.Aftermath, like.Stale, like.Crash
	}
	return s
}

// naiveScenario is the demonstration for one fault, and what it shows. Crashes beside it have the journal read its disk.
func naiveScenario(fault, property string, n naive, size func(nemesis.Op, []nemesis.Op, func(int) int) string, doc string) *harness.Scenario {
	name := "disk/naive-" + strings.ReplaceAll(fault, "_", "-")
	write := nemesis.OpKind{Kind: "append", Weight: 3, Value: true, Arg: size}
	j := journal{open: n.open}
	if fault == "slow_disk" {
		write.Kind, j.guess = "post", longestSync
	}
	var faults []nemesis.FaultKind
	switch fault {
	case "crash":
		faults = append(faults, nemesis.Always(fault, 12))
	case "lose_unsynced", "torn_write": // which crash themselves
		faults = append(faults, nemesis.Always(fault, 3))
	default:
		faults = append(faults, nemesis.Always(fault, 3), nemesis.Always("crash", 4))
	}
	space := journalSpace(name, nemesis.Range[int]{Min: 60, Max: 100}, []nemesis.OpKind{write, {Kind: "scan", Weight: 1}}, faults...)
	space.Facts = []string{"JournalOpened"}
	if j.guess > 0 {
		space.Facts = append(space.Facts, "JournalWaits")
	}
	return &harness.Scenario{
		Name:    name,
		Words:   words,
		Doc:     "A demonstration: " + doc + ".",
		Anomaly: kit.Always(property),
		Space:   space,
		Tail:    journalSettles + 6*time.Second,
		Fits:    journalFits,
		Build: func(r *harness.Run) {
			check := watchJournal(r)
			check.honest.Waive() // most of these journals fail by reporting no error
			buildJournal(r, check, func() journal { return j })
		},
		Judge: judgeJournal,
		Form:  journalForm,
	}
}

// journalForm makes a log of a journal that is appended to and scanned. One that is trimmed, or drops what was aborted, is
// none of the objects that package checkers knows; so disk/wal has no form.
func journalForm(input, output any) (any, any) {
	op := input.(JournalOp)
	answer, ended := output.(JournalAnswer)
	if op.Kind == "scan" {
		if ended {
			output = checkers.Records(answer.Records)
		}
		return checkers.LogRead{Max: math.MaxInt64}, output
	}
	if ended {
		output = checkers.Offset(answer.Index - 1)
	}
	return checkers.LogAppend{Record: op.Record}, output
}

// journalFits refuses clusters, records without contents, and sizes and indexes that are none.
func journalFits(p nemesis.Plan) error {
	if p.Nodes > 1 {
		return fmt.Errorf("nodes: a journal runs on one node, not %d", p.Nodes)
	}
	for i, op := range p.Ops {
		if op.Value == "" && slices.Contains([]string{"append", "post", "abort", "rush"}, op.Kind) {
			return fmt.Errorf("ops[%d].value: missing; it is the content of the record", i)
		}
	}
	return harness.ArgsAre(p, fmt.Sprintf("a number from 0 to %d", longestRecord), func(op nemesis.Op) bool {
		return op.Arg == "" || kit.IsNumber(op.Arg, 0, longestRecord)
	})
}

// longestRecord is longer than any that is drawn; an index has no more either.
const longestRecord = 1 << 16

// journalSpace has one server. Its crashes are short, so that much happens between them.
func journalSpace(name string, ops nemesis.Range[int], kinds []nemesis.OpKind, faults ...nemesis.FaultKind) nemesis.Space {
	return nemesis.Space{
		Scenario: name,
		Nodes:    nemesis.Range[int]{Min: 1, Max: 1},
		Clients:  nemesis.Range[int]{Min: 2, Max: 6},
		Duration: nemesis.Range[time.Duration]{Min: 4 * time.Second, Max: 8 * time.Second},
		Disks: []nemesis.Range[disksim.Config]{{
			Min: disksim.Config{SyncMin: 100 * time.Microsecond, SyncMax: time.Millisecond},
			Max: disksim.Config{SyncMin: 5 * time.Millisecond, SyncMax: longestSync},
		}},
		Faults:  faults,
		Facts:   []string{"JournalOpened", "JournalWaits", "JournalTrimmed"},
		Swarm:   true,
		Storms:  nemesis.Range[int]{Max: 4},
		Ops:     ops,
		OpKinds: kinds,
	}
}

// longestSync is how long a sync takes at most, of a disk that is not slow.
const longestSync = 20 * time.Millisecond

// buildWALJournal opens a log with segments so small that much depends on their order. Who boots it knows whether anything
// has been acknowledged, so that a log must be there.
func buildWALJournal(r *harness.Run) {
	d := sim.NewStream(r.Plan.Seed, "journal")
	sizes := []int64{150, 400, 1000, 4000}
	if paged := strconv.Itoa(inPages); slices.ContainsFunc(r.Plan.Ops, func(op nemesis.Op) bool { return op.Arg == paged }) {
		sizes = []int64{disksim.PageSize, 10_000, 4 * disksim.PageSize, 40_000}
	}
	options := wal.Options{SegmentSize: sizes[d.Below(4)]}
	check := watchJournal(r)
	told, borders := watchPromises(r, check), watchBorders(r, options.SegmentSize)
	shared := slices.ContainsFunc(r.Plan.Faults, func(e nemesis.Event) bool { return nemesis.KindName(e.Fault) == "journal_error" })
	buildJournal(r, check, func() journal {
		return journal{shared: shared, open: func(disk sim.Disk) (journalLog, error) {
			o := options
			told.disk = disk
			o.Existing = check.acknowledged()
			return wal.Open(borderDisk{disk, borders}, "journal", o)
		}}
	})
	countRecords(r, options.SegmentSize)
	busy := []time.Duration{0, time.Millisecond, 5 * time.Millisecond, 20 * time.Millisecond}[d.Below(4)]
	r.World.Cost(r.Servers()[0], func(_ sim.Kind, of any) time.Duration { // inputs queue meanwhile
		if req, ok := of.(JournalRequest); ok && req.Op.Slow {
			return busy + slowScan
		}
		return busy
	})
	torn := r.Checks.Sometimes("a torn tail was dropped")
	sorts := map[errorSort]*checkers.Property{
		errorIO:      r.Checks.Sometimes("an input or output error was reported"),
		errorFull:    r.Checks.Sometimes("a full disk was reported"),
		errorFixed:   r.Checks.Sometimes("a read-only file system was reported"),
		errorCorrupt: r.Checks.Sometimes("damage was reported"),
		errorMissing: r.Checks.Sometimes("a log was reported missing"),
	}
	sim.On(r.World, func(_ *sim.Step, f JournalOpened) {
		torn.HoldIf(f.TornBytes > 0)
	})
	sim.On(r.World, func(_ *sim.Step, f JournalFailed) {
		if p := sorts[f.Sort]; p != nil {
			p.Hold()
		}
	})
}

// countRecords counts the situations that a log must get right, by what its journal and clients say of its records.
func countRecords(r *harness.Run, segment int64) {
	long := r.Situation("a record is longer than a segment")
	synced := r.Situation("an abort takes back what was synced")
	all := r.Situation("a trim leaves no record")
	empty := r.Situation("a log is opened that was trimmed to nothing")
	below := r.Situation("a read is below the first record")
	behind := r.Situation("a read is behind the last record")
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case JournalOpened:
			if f.First > 1 && f.Last < f.First {
				empty()
			}
		case JournalTrimmed:
			if f.First == r.World.Node(s.Node).(*journal).log.Next() {
				all()
			}
		case JournalSaw:
			switch {
			case f.Op.Kind == "abort" && f.Outcome == sim.Fail && f.Op.Synced:
				synced()
			case f.Outcome != sim.OK:
			case f.Op.Kind == "read" && f.Answer.Index > f.Op.Index:
				below()
			case f.Op.Kind == "read" && len(f.Answer.Records) == 0:
				behind()
			case int64(len(f.Op.Record)) > segment:
				long()
			}
		}
	})
}

// buildJournal adds a journal and its clients, who also write and read when all has settled.
func buildJournal(r *harness.Run, check *journalCheck, create func() journal) {
	r.State = check
	r.AddServers(func(sim.NodeID) sim.Node {
		j := create()
		return &j
	})
	r.AddClients(func(client int, ops []nemesis.Op) sim.Node {
		for i := range 4 {
			op := nemesis.Op{At: r.Plan.Duration + journalSettles + time.Duration(i)*time.Second, Client: client, Kind: "scan"}
			if i%2 == 0 {
				op.Kind, op.Value, op.Arg = "append", "v"+strconv.Itoa(1000*client+i), "50"
			}
			ops = append(ops, op)
		}
		return journalClient(r, ops)
	})
}

// journalSettles is how long what a slow disk has begun may take to end, once the disk is healed.
const journalSettles = 60 * time.Second

// journalCheck compares what clients see with what they have been told.
type journalCheck struct {
	kept, isTrue, honest *checkers.Property

	world   *sim.World
	disk    func() disksim.Stats
	asked   int                // operations of the history that are known
	records []knownRecord      // by index: those that must be there, from some step on
	written map[string]written // by record
	trimmed uint64             // below this index records may be gone
	down    bool               // the journal has reported an error since it was last opened

	// An error that the disk has returned explains failures of that incarnation only; damage lasts.
	incarnation     uint32
	reported, spent disksim.Stats // at the latest failure, and at the last one of an earlier incarnation
}

type knownRecord struct {
	record string
	since  uint64 // the step; 0: nothing is known
}

type written struct {
	index   uint64 // where it is; 0: nobody knows
	aborted uint64 // the step from which on it must not be there; 0: it may
}

func watchJournal(r *harness.Run) *journalCheck {
	c := &journalCheck{
		kept: r.Checks.Always(recordsKept), isTrue: r.Checks.Always(recordsTrue), honest: r.Checks.Always(errorsHonest),
		world: r.World, disk: func() disksim.Stats { return r.Disks[0].Stats() },
		records: make([]knownRecord, 1), written: map[string]written{},
	}
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case JournalOpened:
			c.down = false
		case JournalFailed:
			c.down = true
			c.failed(s.Incarnation, f)
			r.Contents.Add("errors reported", 1)
		case JournalSaw:
			c.saw(s.N, f)
		}
	})
	return c
}

// acknowledged reports whether a client knows of any record.
func (c *journalCheck) acknowledged() bool { return len(c.records) > 1 }

// catchUp takes down what clients have asked for.
func (c *journalCheck) catchUp() {
	history := c.world.History()
	for _, o := range history[c.asked:] {
		op := o.Input.(JournalOp)
		for _, record := range op.records() {
			c.written[record] = written{}
		}
		if op.Kind == "trim" {
			c.trimmed = max(c.trimmed, op.Index)
		}
	}
	c.asked = len(history)
}

// saw takes what a client knows from this step on.
func (c *journalCheck) saw(now uint64, f JournalSaw) {
	c.catchUp()
	switch {
	case f.Outcome == sim.Fail && f.Op.Kind == "abort":
		for i := range f.Op.Count {
			c.written[f.Op.part(i)] = written{aborted: now}
		}
	case f.Outcome != sim.OK:
	case f.Op.Kind == "append", f.Op.Kind == "post":
		c.keep(now, f.Answer.Index, f.Op.Record)
	case f.Op.Kind == "read":
		c.read(now, f, f.Op.Index, f.Op.Index)
	case f.Op.Kind == "scan":
		c.read(now, f, 1, uint64(len(c.records)-1))
	}
}

// read checks an answer of all that is there between two indexes.
func (c *journalCheck) read(now uint64, f JournalSaw, lo, hi uint64) {
	first, next := f.Answer.Index, f.Answer.Index+uint64(len(f.Answer.Records))
	for i, rec := range f.Answer.Records {
		index := first + uint64(i)
		switch w, ok := c.written[rec]; {
		case !ok:
			c.isTrue.Violatef("record %d, %s, was never written", index, brief(rec))
		case w.index != 0 && w.index != index:
			c.isTrue.Violatef("record %d is %s, which was written as record %d", index, brief(rec), w.index)
		case w.aborted != 0 && w.aborted < f.Call:
			c.isTrue.Violatef("record %d is %s, which was aborted", index, brief(rec))
		default:
			c.isTrue.Hold()
		}
	}
	for index := lo; index <= hi && index < uint64(len(c.records)); index++ {
		k := &c.records[index]
		gone := index >= next || index < first && index >= c.trimmed
		if gone && k.since != 0 && k.since < f.Call {
			c.kept.Violatef("record %d, %s, is lost: the journal has records %d up to %d", index, brief(k.record), first, next)
			return
		}
	}
	for i, rec := range f.Answer.Records {
		c.keep(now, first+uint64(i), rec)
	}
}

// keep says that a record must be at this index from now on, as must the one that is known to be there already.
func (c *journalCheck) keep(now, index uint64, rec string) {
	switch k := collect.Slot(&c.records, int(index)); {
	case k.since == 0:
		*k = knownRecord{rec, now}
		c.written[rec] = written{index: index}
	case k.record != rec:
		c.kept.Violatef("record %d, %s, is lost: %s is in its place", index, brief(k.record), brief(rec))
		return
	}
	c.kept.Hold()
}

// failed checks that an error has a cause.
func (c *journalCheck) failed(incarnation uint32, f JournalFailed) {
	if incarnation != c.incarnation {
		c.incarnation, c.spent = incarnation, c.reported
	}
	ok, d := false, c.disk()
	c.reported = d
	switch f.Sort {
	case errorIO:
		ok = d.SyncErrors+d.ReadErrors > c.spent.SyncErrors+c.spent.ReadErrors
	case errorFull:
		ok = d.Refused > c.spent.Refused
	case errorFixed:
		ok = d.ReadOnly > c.spent.ReadOnly
	case errorCorrupt:
		ok = d.Rotten+d.Misdirected > 0
	case errorMissing:
		ok = d.Wiped > 0
	}
	c.honest.Check(ok, func() string { return "no injected disk fault explains: " + f.Why })
}

// judgeJournal asks a journal that has not stopped to work again.
func judgeJournal(r *harness.Run) {
	c := r.State.(*journalCheck)
	if c.down {
		return
	}
	works := r.Checks.Always("a journal that has not stopped works once quiet")
	for _, op := range r.World.History() {
		if op.Invoked >= r.QuietFrom().Add(journalSettles) {
			works.Check(op.Outcome == sim.OK, func() string {
				return op.Input.(JournalOp).String() + " of " + r.Name(op.Client) + " ended as " + op.Outcome.String()
			})
		}
	}
}
