package olep

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/olep"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

// logCheck compares the facts of a log service with what it promises: its clients see no anomaly (Topic), its brokers agree
// (Log), and what goes is what may go.
type logCheck struct {
	c     choice
	parts []partCheck
	topic *checkers.Topic[int, string]
	poll  []checkers.Polled[string] // what is told to topic

	definite *checkers.Property // what is refused
	gaps     *checkers.Property
	latest   *checkers.Property
	tombs    *checkers.Property
	leaves   *checkers.Property
	readers  *checkers.Property
	clock    *checkers.Property
	position *checkers.Property
	forward  *checkers.Property
	behind   *checkers.Property
	present  *checkers.Property
	unsure   *checkers.Property
	counts   *checkers.Property
	asked    *checkers.Property // what reads give

	absent func() // a key that is not there was deleted
	atEnd  func() // a read began at the end

	*machines
	members   *members
	world     *sim.World
	run       *harness.Run
	logs      allLogs
	assigned  [][]offsets // by generation and partition
	owners    map[ownership]sim.NodeID
	positions map[groupReader]olep.LSN
}

// offsets are those that a generation may begin at: what was committed when it began, and what it has committed since.
type offsets []olep.LSN

// groupReader is a consumer in one partition.
type groupReader struct {
	node      sim.NodeID
	partition int
}

// ownership is a partition in one generation.
type ownership struct {
	generation uint64
	partition  int
}

// partCheck is what is known of a partition.
type partCheck struct {
	log       *checkers.Log[string]
	entries   []seenEntry // by LSN - 1: all that there ever were
	bytes     int         // of those that are neither below low nor dropped
	low       olep.LSN
	clean     olep.LSN // records below this have been through a compaction
	latest    map[logKey]olep.LSN
	committed olep.LSN
	reached   olep.LSN // where a consumer has come to, in this generation
	processed olep.LSN // all below were processed, or are gone
}

type logKey struct{ log, key string }

type seenEntry struct {
	olep.Entry
	seen    bool       // by the group
	dropped bool       // by compaction
	kept    bool       // a tombstone: by a compaction,
	since   clock.Time // the first of which was then
}

func watchOlep(r *harness.Run, c choice) *logCheck {
	k := &logCheck{
		c:         c,
		topic:     checkers.NewTopic[int](r.Checks, checkers.TopicOptions[string]{First: 1, Producer: producerOf}),
		definite:  r.Checks.Always("what is refused leaves no trace"),
		gaps:      r.Checks.Always("reads leave out only what compaction has dropped"),
		latest:    r.Checks.Always("compaction keeps the last record of a key"),
		tombs:     r.Checks.Always("a tombstone is kept for a while"),
		leaves:    r.Checks.Always("compaction leaves nothing that has had its time"),
		clock:     r.Checks.Always("a partition's clock never goes back"),
		readers:   r.Checks.Always("a partition has one reader in a generation"),
		position:  r.Checks.Always("consumers go back only to what is committed"),
		forward:   r.Checks.Always("committed offsets never go back"),
		behind:    r.Checks.Always("what is committed was processed"),
		present:   r.Checks.Always("only the present generation commits"),
		unsure:    r.Checks.Sometimes("a producer gave up"),
		absent:    r.Situation("a key is deleted that is not there"),
		atEnd:     r.Situation("a read begins at the end of a partition"),
		counts:    r.Checks.Always("what is answered counts"),
		asked:     r.Checks.Always("a read gives what was asked for"),
		machines:  newMachines(r, c.broker.Partitions),
		members:   newMembers(r, c.broker.Session, c.broker.Log == nil),
		world:     r.World,
		run:       r,
		logs:      keepLogs(r, c.broker.Partitions, nil),
		assigned:  make([][]offsets, 1),
		owners:    make(map[ownership]sim.NodeID),
		positions: make(map[groupReader]olep.LSN),
	}
	for i := range c.broker.Partitions {
		k.topic.Commit(c.consumer.Group, i, 1) // where a group begins
		k.parts = append(k.parts, partCheck{
			log: checkers.NewLog(r.Checks, checkers.LogOptions[string]{First: 1, Producer: producerOf}),
			low: 1, clean: 1, committed: 1, reached: 1, processed: 1, latest: make(map[logKey]olep.LSN),
		})
	}
	duplicate := r.Checks.Sometimes("a duplicate was suppressed")
	fenced := r.Checks.Sometimes("a producer was fenced")
	inFlight := r.Checks.Sometimes("a partition was rebalanced with records in flight")
	collected := r.Checks.Sometimes("a tombstone was collected")
	trimmed := r.Checks.Sometimes("a read was below the low-water mark")
	skipped := r.Checks.Sometimes("a group was too slow for retention")
	refused := r.Checks.Sometimes("a commit of an old generation was refused")
	halted := r.Checks.Sometimes("a disk error stopped a log")
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case olep.Booted:
			for i := range k.parts {
				k.parts[i].log.Restart(s.Node, 1, 1)
			}
			k.recordBoot(s.Node)
			k.members.since = 0
		case sim.Scoped:
			switch f.Inner.(type) {
			case olep.Stopped, replicated.Stopped:
				halted.Hold()
			}
		case olep.Appended:
			r.Contents.Add("records appended", int64(k.appended(s.Node, f)))
		case olep.Acknowledged:
			for i := range f.Records {
				lsn, text := uint64(f.First)+uint64(i), judgedText(&f.Records[i])
				k.topic.Acknowledge(f.Partition, lsn, text)
				k.parts[f.Partition].log.Acknowledge(lsn, text)
			}
		case olep.Truncated:
			k.truncated(s.Node, f)
		case olep.Compacted:
			if k.isFirstReport(s.Node, f.Partition, machineFact{'C', uint64(f.End), uint64(f.At), uint64(len(f.Dropped))}) && k.compacted(f) {
				collected.Hold()
			}
		case olep.Assigned:
			k.assign(s.Node, f)
		case olep.Expelled:
			k.members.checkExpulsion(s.Node, f)
		case olep.Revoked:
			for i := range k.parts {
				k.topic.Revoke(s.Node, i)
			}
		case olep.Skipped:
			k.moves(s.Node, f.Partition, f.From, f.To)
			skipped.Hold()
		case olep.Delivered:
			r.Contents.Add("records processed", int64(len(f.Entries)))
			k.delivered(s.Node, f)
		case olep.OffsetCommitted:
			if k.isFirstReport(s.Node, olep.Coordinator, machineFact{'O', f.Generation, uint64(f.Partition), uint64(f.Offset)}) {
				k.commits(f)
			}
			k.members.recordCommand(s.At)
		case olep.Committed:
			k.counts.Check(k.parts[f.Partition].committed >= f.Offset, func() string {
				return fmt.Sprintf("%s was told that offset %d of partition %d is committed, but the committed offset is %d",
					s.Node, f.Offset, f.Partition, k.parts[f.Partition].committed)
			})
		case olep.Rebalanced:
			if k.isFirstReport(s.Node, olep.Coordinator, machineFact{'R', f.Generation, uint64(len(f.Members)), uint64(f.Owners[0])}) {
				r.Contents.Add("rebalances", 1)
				k.members.recordMembers(s.At, f.Members)
				inFlight.HoldIf(k.rebalanced(f))
			}
		case olep.DuplicateSuppressed:
			duplicate.Hold()
		case olep.ProducerFenced:
			fenced.Hold()
		case olep.ReadTrimmed:
			trimmed.Hold()
		case olep.CommitRefused:
			refused.Hold()
		}
	})
	return k
}

// recordText is what the log family knows a record by.
func judgedText(r *olep.Record) string {
	if r.Tombstone {
		return "deleted " + r.Log + "/" + r.Key
	}
	return r.Value
}

func (k *logCheck) appended(id sim.NodeID, f olep.Appended) (fresh int) {
	part := &k.parts[f.Partition]
	first := &f.Entries[0]
	news := k.isFirstReport(id, f.Partition, machineFact{'A', uint64(first.LSN), uint64(len(f.Entries)), uint64(first.At)})
	for i := range f.Entries {
		e := &f.Entries[i]
		part.log.Append(id, uint64(e.LSN), judgedText(&e.Record))
		if !news || e.LSN != olep.LSN(len(part.entries))+1 {
			continue
		}
		fresh++
		k.topic.Append(f.Partition, uint64(e.LSN), judgedText(&e.Record))
		if n := len(part.entries); n > 0 {
			before := &part.entries[n-1]
			k.clock.Check(before.At <= e.At, func() string {
				return fmt.Sprintf("%s of partition %d is from %s, and %s before it from %s", e, f.Partition, e.At, before, before.At)
			})
		}
		part.entries = append(part.entries, seenEntry{Entry: *e})
		part.bytes += size(e)
		if e.Key != "" && k.c.broker.Partition.Compact > 0 {
			name := logKey{e.Log, e.Key}
			if last := part.latest[name]; e.Tombstone && (last == 0 || part.entries[last-1].Tombstone) {
				k.absent()
			}
			part.latest[name] = e.LSN
		}
		if strings.HasPrefix(e.Value, "wrong") {
			k.definite.Violatef("%s was rejected, but is in partition %d", e, f.Partition)
		}
	}
	return fresh
}

func size(e *olep.Entry) int { return len(e.Log) + len(e.Key) + len(e.Value) }

// truncated checks that what is gone was too old or too much.
func (k *logCheck) truncated(id sim.NodeID, f olep.Truncated) {
	part, c := &k.parts[f.Partition], k.c.broker.Partition
	if k.isFirstReport(id, f.Partition, machineFact{'T', uint64(f.Low), uint64(f.At), 0}) {
		mark, bytes := part.low, part.bytes
		for ; mark <= olep.LSN(len(part.entries)); mark++ {
			e := &part.entries[mark-1]
			if e.dropped {
				continue
			}
			if old := c.Retain > 0 && f.At.Sub(e.At) > c.Retain; !old && (c.RetainSize == 0 || bytes <= c.RetainSize) {
				break
			}
			bytes -= size(&e.Entry)
		}
		part.log.LowWater(uint64(mark))
		k.topic.LowWater(f.Partition, uint64(min(mark, f.Low)))
		for ; part.low < f.Low && part.low <= olep.LSN(len(part.entries)); part.low++ {
			if e := &part.entries[part.low-1]; !e.dropped {
				part.bytes -= size(&e.Entry)
			}
		}
	}
	part.log.Truncate(id, uint64(f.Low))
}

// compacted checks what was dropped, and reports whether tombstones were.
func (k *logCheck) compacted(f olep.Compacted) (tombstones bool) {
	part := &k.parts[f.Partition]
	for _, lsn := range f.Dropped {
		if lsn > olep.LSN(len(part.entries)) {
			k.latest.Violatef("partition %d drops %d, but has %d records", f.Partition, lsn, len(part.entries))
			return false
		}
		e := &part.entries[lsn-1]
		later := part.latest[logKey{e.Log, e.Key}] > lsn
		switch {
		case e.Key == "" || !later && !e.Tombstone:
			k.latest.Violatef("partition %d drops %s, the latest record of its key", f.Partition, e)
			return false
		case later:
			k.latest.Hold()
		case !e.kept || f.At.Sub(e.since) < k.c.broker.Partition.Tombstones:
			k.tombs.Violatef("partition %d drops %s at %s; a compaction has kept it: %t, first at %s; from then on it stays for %v",
				f.Partition, e, f.At, e.kept, e.since, k.c.broker.Partition.Tombstones)
			return false
		default:
			k.tombs.Hold()
			tombstones = true
		}
		e.dropped = true
		k.topic.Removed(f.Partition, uint64(lsn))
		part.bytes -= size(&e.Entry)
	}
	for lsn := part.low; lsn < f.End && lsn <= olep.LSN(len(part.entries)); lsn++ {
		e := &part.entries[lsn-1]
		if e.Key == "" || e.dropped {
			continue
		}
		if e.Tombstone && !e.kept {
			e.kept, e.since = true, f.At
		}
		past := e.kept && f.At.Sub(e.since) > k.c.broker.Partition.Tombstones
		k.leaves.Check(part.latest[logKey{e.Log, e.Key}] == lsn && !past, func() string {
			return fmt.Sprintf("partition %d was compacted up to %d at %s, but still has %s; a tombstone since %s: %t",
				f.Partition, f.End, f.At, e, e.since, e.kept)
		})
	}
	part.clean = max(part.clean, f.End)
	return tombstones
}

// gone is how far retention and compaction have come.
func (k *logCheck) gone() (progress uint64) {
	for i := range k.parts {
		progress += uint64(k.parts[i].low + k.parts[i].clean)
	}
	return progress
}

// overdue says what retention or compaction has still to do: nothing, if no record comes for a while.
func (k *logCheck) overdue() string {
	c := k.c.broker.Partition
	for i := range k.parts {
		part := &k.parts[i]
		end := olep.LSN(len(part.entries))
		if c.RetainSize > 0 && part.bytes > c.RetainSize {
			return fmt.Sprintf("partition %d has %d bytes, but its limit is %d", i, part.bytes, c.RetainSize)
		}
		if since := end + 1 - max(part.clean, part.low); c.Compact > 0 && since >= olep.LSN(c.Compact) {
			return fmt.Sprintf("%d records of partition %d are awaiting compaction", since, i)
		}
		if age, e := k.oldest(i); c.Retain > 0 && age > c.Retain+lateTrim {
			return fmt.Sprintf("partition %d still has %s, which is %v old by its clock", i, e, age)
		} else if c.Retain == shortRetain && age > 0 {
			return fmt.Sprintf("partition %d has %s, which is due for removal without a later record", i, e)
		}
		for lsn := part.low; c.Retain > 0 && lsn < end; lsn++ {
			if e := &part.entries[lsn-1]; !e.dropped && part.entries[end-1].At.Sub(e.At) > c.Retain {
				return fmt.Sprintf("%s is from %s, but partition %d resumes at %s", e, e.At, i, part.entries[end-1].At)
			}
		}
	}
	return ""
}

// shortRetain is for how long partitions keep records in some runs. These go on until the last one is gone.
const shortRetain = 3 * time.Second

// lateTrim is how long a record may stay when it has had its time: a broker looks for such ten times a second.
const lateTrim = time.Second

// oldest is the first record of a partition that is there, and its age by the clock of a broker that has it: what is old goes also
// where nothing new comes.
func (k *logCheck) oldest(part int) (age time.Duration, e *seenEntry) {
	p := &k.parts[part]
	for lsn := p.low; lsn <= olep.LSN(len(p.entries)); lsn++ {
		if e = &p.entries[lsn-1]; e.dropped {
			continue
		}
		age = 1 << 62
		for _, id := range k.c.broker.Hosts(part) { // any of them may lead
			age = min(age, k.world.Now().Add(k.world.Skew(id)).Sub(e.At))
		}
		return age, e
	}
	return 0, nil
}

// reads checks what somebody has read.
func (k *logCheck) reads(partition int, r olep.Records, do olep.Read) {
	part, only := &k.parts[partition], do.Only
	stranger := slices.ContainsFunc(r.Entries, func(e olep.Entry) bool { return only != "" && e.Log != only })
	if r.From != do.From || len(r.Entries) > do.Max || stranger {
		k.asked.Violatef("a read of partition %d as %+v gives %d records from %d on: %v", partition, do, len(r.Entries), r.From, r.Entries)
	}
	k.asked.HoldFor(len(r.Entries))
	lsn := r.From
	missing := func(end olep.LSN) {
		for ; lsn < end; lsn++ {
			if lsn > olep.LSN(len(part.entries)) {
				return // the log family sees to that
			}
			if e := &part.entries[lsn-1]; !e.dropped && (only == "" || e.Log == only) {
				k.gaps.Violatef("a read of partition %d from %d to %d omits %s", partition, r.From, r.Next, e)
			}
		}
	}
	for i := range r.Entries {
		e := &r.Entries[i]
		part.log.Read(sim.Nobody, uint64(e.LSN), judgedText(&e.Record))
		if e.LSN <= olep.LSN(len(part.entries)) && e.Record != part.entries[e.LSN-1].Record {
			k.asked.Violatef("a read of partition %d returns %s, but the log has %s", partition, e, &part.entries[e.LSN-1].Entry)
		}
		missing(e.LSN)
		lsn = e.LSN + 1
	}
	missing(r.Next)
	k.gaps.HoldFor(int(r.Next) - int(r.From))
}

func (k *logCheck) assign(id sim.NodeID, f olep.Assigned) {
	if f.Generation >= uint64(len(k.assigned)) || k.assigned[f.Generation] == nil {
		k.position.Violatef("generation %d was never announced", f.Generation)
		return
	}
	at := k.assigned[f.Generation][f.Partition]
	k.position.Check(slices.Contains(at, f.Offset), func() string {
		return fmt.Sprintf("%s resumes at %d of partition %d in generation %d, but the committed offset is %d",
			id, f.Offset, f.Partition, f.Generation, at)
	})
	k.positions[groupReader{id, f.Partition}] = f.Offset
	if f.Generation == uint64(len(k.assigned)-1) {
		k.topic.Assign(id, f.Group, f.Partition)
	} else { // there is a later one, which may have committed more
		k.topic.Seek(id, f.Partition, uint64(f.Offset))
	}
	owned := ownership{f.Generation, f.Partition}
	owner, known := k.owners[owned]
	k.readers.Check(!known || owner == id, func() string {
		return fmt.Sprintf("%s reads partition %d in generation %d, and so does %s", id, f.Partition, f.Generation, owner)
	})
	k.owners[owned] = id
}

// moves checks that a consumer goes on where it was.
func (k *logCheck) moves(id sim.NodeID, partition int, from, to olep.LSN) {
	reader := groupReader{id, partition}
	at := k.positions[reader]
	k.position.Check(at == from && to > from, func() string {
		return fmt.Sprintf("%s reads partition %d from %d to %d, but was at %d", id, partition, from, to, at)
	})
	k.positions[reader] = to
	if part := &k.parts[partition]; to > part.reached {
		part.reached = to
	}
}

func (k *logCheck) delivered(id sim.NodeID, f olep.Delivered) {
	k.poll = k.poll[:0]
	for i := range f.Entries {
		e := &f.Entries[i]
		k.poll = append(k.poll, checkers.Polled[string]{Offset: uint64(e.LSN), Record: judgedText(&e.Record)})
	}
	k.topic.Poll(id, f.Partition, k.poll...)
	k.reads(f.Partition, f.Records, olep.Read{From: f.From, Max: k.c.consumer.Max})
	k.moves(id, f.Partition, f.From, f.Next)
	part := &k.parts[f.Partition]
	for i := range f.Entries {
		if lsn := f.Entries[i].LSN; lsn <= olep.LSN(len(part.entries)) {
			part.entries[lsn-1].seen = true
		}
	}
}

func (k *logCheck) commits(f olep.OffsetCommitted) {
	part := &k.parts[f.Partition]
	k.forward.Check(f.Offset > part.committed, func() string {
		return fmt.Sprintf("generation %d commits %d of partition %d, where %d was committed",
			f.Generation, f.Offset, f.Partition, part.committed)
	})
	k.present.Check(f.Generation == uint64(len(k.assigned)-1), func() string {
		return fmt.Sprintf("generation %d commits %d of partition %d, in generation %d",
			f.Generation, f.Offset, f.Partition, len(k.assigned)-1)
	})
	part.committed = f.Offset
	k.topic.Commit(f.Group, f.Partition, uint64(f.Offset))
	if begin := k.assigned[f.Generation]; begin != nil {
		begin[f.Partition] = append(begin[f.Partition], f.Offset)
	}
	part.advance()
	k.behind.Check(part.processed >= f.Offset, func() string {
		return fmt.Sprintf("offset %d of partition %d is committed, but the records from %d on, of %d, were not processed",
			f.Offset, f.Partition, part.processed, len(part.entries))
	})
}

// rebalanced takes down what is committed, and reports whether consumers had come further.
func (k *logCheck) rebalanced(f olep.Rebalanced) (inFlight bool) {
	begin := make([]offsets, len(k.parts))
	for i := range k.parts {
		part := &k.parts[i]
		begin[i] = offsets{part.committed}
		inFlight = inFlight || part.reached > part.committed
		part.reached = part.committed
	}
	for uint64(len(k.assigned)) <= f.Generation {
		k.assigned = append(k.assigned, nil)
	}
	k.assigned[f.Generation] = begin
	return inFlight
}

// advance moves processed on.
func (p *partCheck) advance() {
	for ; p.processed <= olep.LSN(len(p.entries)); p.processed++ {
		if e := &p.entries[p.processed-1]; !e.seen && !e.dropped && e.LSN >= p.low {
			return
		}
	}
}

// missing counts the records that no consumer has processed, and that are still there.
func (p *partCheck) missing() (n int) {
	p.advance()
	for lsn := p.processed; lsn <= olep.LSN(len(p.entries)); lsn++ {
		if e := &p.entries[lsn-1]; !e.seen && !e.dropped && e.LSN >= p.low {
			n++
		}
	}
	return n
}

func (k *logCheck) waiting() string {
	var text []string
	for i := range k.parts {
		if n := k.parts[i].missing(); n > 0 {
			first := k.parts[i].entries[k.parts[i].processed-1]
			text = append(text, fmt.Sprintf("%d records of partition %d were never processed, starting with %s", n, i, first))
		}
	}
	if len(text) == 0 {
		return "producers have not finished"
	}
	return strings.Join(text, "; ")
}

// judgeOlep asks a single copy for all that was acknowledged; of several, somebody has it. The group has seen it all.
func judgeOlep(r *harness.Run) {
	k := r.State.(*logCheck)
	k.topic.Quiet()
	if k.c.broker.Log == nil {
		k.checkQuiescent(k.c.broker.Hosts(olep.Coordinator)[0], olep.Coordinator)
	}
	for i := range k.parts {
		if k.c.broker.Log == nil {
			k.checkQuiescent(k.c.broker.Hosts(i)[0], i)
			k.parts[i].log.Quiet(k.c.broker.Hosts(i)...)
		} else {
			k.parts[i].log.Quiet()
		}
	}
}

// viewsOlep are what compaction keeps of partitions: the last of each key.
func viewsOlep(r *harness.Run) (views []harness.View) {
	all := r.State.(*logCheck).logs
	for i := range all {
		views = append(views, all.view("latest", i, "the last value of each key", func(through olep.LSN) []olep.Pair {
			return pairs(latest(all[i][:through]))
		}))
	}
	return views
}

// latest has the last value of each key, by its logical log.
func latest(entries []olep.Entry) map[string]string {
	table := make(map[string]string)
	for i := range entries {
		switch e := &entries[i]; {
		case e.Tombstone:
			delete(table, e.Log+"/"+e.Key)
		case e.Key != "":
			table[e.Log+"/"+e.Key] = e.Value
		}
	}
	return table
}
