package nemesis

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/sim"
)

// LoseUnsynced is a Crash that takes all that was not synced.
type LoseUnsynced struct{ Crash }

func init() {
	Register(Kind[LoseUnsynced]{
		Name:    "lose_unsynced",
		Usual:   FaultKind{Window: Range[time.Duration]{200 * time.Millisecond, 4 * time.Second}},
		Brief:   FaultKind{Window: Range[time.Duration]{20 * time.Millisecond, 800 * time.Millisecond}},
		Fields:  (*LoseUnsynced).fields,
		Draw:    (*LoseUnsynced).draw,
		Strike:  LoseUnsynced.strike,
		Aim:     func(t Target, _ *Drawing) LoseUnsynced { return LoseUnsynced{Crash{Target: t}} },
		Crashes: LoseUnsynced.atOnce,
		Story:   TellDamage,
	})
}

func (f LoseUnsynced) String() string { return fmt.Sprintf("LoseUnsynced{%s%s}", f.Target, f.point()) }

func (f LoseUnsynced) strike(on *Scene, id sim.NodeID, until time.Duration) (heal func()) {
	return on.crashLeaving(disksim.LoseAll, f, f.Crash, id, until)
}

// TornWrite is a Crash that leaves any sectors of what was not synced.
type TornWrite struct{ Crash }

func init() {
	Register(Kind[TornWrite]{
		Name:    "torn_write",
		Usual:   FaultKind{Window: Range[time.Duration]{200 * time.Millisecond, 4 * time.Second}},
		Brief:   FaultKind{Window: Range[time.Duration]{20 * time.Millisecond, 800 * time.Millisecond}},
		Fields:  (*TornWrite).fields,
		Draw:    (*TornWrite).draw,
		Strike:  TornWrite.strike,
		Aim:     func(t Target, _ *Drawing) TornWrite { return TornWrite{Crash{Target: t}} },
		Crashes: TornWrite.atOnce,
		Story:   TellDamage,
	})
}

func (f TornWrite) String() string { return fmt.Sprintf("TornWrite{%s%s}", f.Target, f.point()) }

func (f TornWrite) strike(on *Scene, id sim.NodeID, until time.Duration) (heal func()) {
	return on.crashLeaving(disksim.Sectors, f, f.Crash, id, until)
}

// crashLeaving crashes a node at a point that may be still to come. A crash that comes before it leaves the disk like this
// in its place.
func (on *Scene) crashLeaving(m disksim.Mode, f Fault, c Crash, id sim.NodeID, until time.Duration) (heal func()) {
	d := on.diskOf(f, id)
	if d == nil {
		return nil
	}
	d.NextCrash(m)
	return on.crash(f, c, id, until)
}

// SyncError makes a share of a node's syncs fail. Of those that overlap the worst one counts. When it is healed a node
// that is up is rebooted, as somebody who looks after it would: one that did right has stopped for good at the first
// error, and what the failed syncs should have written is lost at the latest now, as a crash has it.
type SyncError struct {
	Target
	Rate sim.PPM
}

func init() {
	Register(Kind[SyncError]{
		Name: "sync_error",
		Usual: FaultKind{
			Window: Range[time.Duration]{500 * time.Millisecond, 5 * time.Second},
			Rate:   Range[sim.PPM]{50_000, sim.Million},
		},
		Brief: FaultKind{
			Window: Range[time.Duration]{200 * time.Millisecond, 3 * time.Second},
			Rate:   Range[sim.PPM]{sim.Million / 20, sim.Million / 2},
		},
		Fields:      (*SyncError).fields,
		Draw:        (*SyncError).draw,
		Strike:      SyncError.strike,
		StrikesDown: true,
	})
}

func (f SyncError) String() string {
	return fmt.Sprintf("SyncError{%s %s}", f.Target, f.Rate.Percent())
}

func (f *SyncError) fields(c *Codec) {
	c.Target(&f.Target)
	c.Share("rate", &f.Rate)
}

func (f *SyncError) draw(d *Drawing, k FaultKind) {
	f.Target, f.Rate = d.Target(), d.Share(k.Rate)
}

func (f SyncError) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	return on.failSome(f, id, f.Rate, &on.nodes[id].disk.syncErrors, (*disksim.Disk).FailSyncs)
}

// JournalError makes a share of a node's syncs fail when they write the journal of the file system, which is read-only from
// then on until the node starts again. Of those that overlap the worst one counts. Its healing is like that of a SyncError.
type JournalError struct {
	Target
	Rate sim.PPM
}

func init() {
	Register(Kind[JournalError]{
		Name: "journal_error",
		Usual: FaultKind{
			Window: Range[time.Duration]{500 * time.Millisecond, 5 * time.Second},
			Rate:   Range[sim.PPM]{50_000, sim.Million},
		},
		Brief: FaultKind{
			Window: Range[time.Duration]{200 * time.Millisecond, 3 * time.Second},
			Rate:   Range[sim.PPM]{sim.Million / 20, sim.Million / 2},
		},
		Late:        true,
		Fields:      (*JournalError).fields,
		Draw:        (*JournalError).draw,
		Strike:      JournalError.strike,
		StrikesDown: true,
	})
}

func (f JournalError) String() string {
	return fmt.Sprintf("JournalError{%s %s}", f.Target, f.Rate.Percent())
}

func (f *JournalError) fields(c *Codec) {
	c.Target(&f.Target)
	c.Share("rate", &f.Rate)
}

func (f *JournalError) draw(d *Drawing, k FaultKind) {
	f.Target, f.Rate = d.Target(), d.Share(k.Rate)
}

func (f JournalError) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	return on.failSome(f, id, f.Rate, &on.nodes[id].disk.journalErrors, (*disksim.Disk).FailJournal)
}

// failSome has a share of something that a disk does fail: the greatest of rates, those that are in force.
func (on *Scene) failSome(f Fault, id sim.NodeID, rate sim.PPM, rates *[]sim.PPM, fail func(*disksim.Disk, sim.PPM)) (heal func()) {
	d := on.diskOf(f, id)
	if d == nil {
		return nil
	}
	on.Struck(f)
	set := func() { fail(d, slices.Max(append(*rates, 0))) }
	*rates = append(*rates, rate)
	set()
	return on.Healing(f, func() {
		*rates = without(*rates, rate)
		set()
		on.reboot(id)
	})
}

// DiskFull leaves a node's files little room to grow. Of those that overlap the tightest one counts. Its healing is like
// that of a SyncError: a node that is up is rebooted.
type DiskFull struct {
	Target
	Free int64 // bytes, from now on
}

func init() {
	Register(Kind[DiskFull]{
		Name:        "disk_full",
		Usual:       FaultKind{Window: Range[time.Duration]{500 * time.Millisecond, 5 * time.Second}},
		Brief:       FaultKind{Window: Range[time.Duration]{200 * time.Millisecond, 3 * time.Second}},
		Fields:      (*DiskFull).fields,
		Draw:        (*DiskFull).draw,
		Strike:      DiskFull.strike,
		StrikesDown: true,
	})
}

func (f DiskFull) String() string { return fmt.Sprintf("DiskFull{%s %d bytes free}", f.Target, f.Free) }

func (f *DiskFull) fields(c *Codec) {
	c.Target(&f.Target)
	c.Number("free", &f.Free, 0, maxFree)
}

const maxFree = 1 << 40

// draw: within a few records, mostly.
func (f *DiskFull) draw(d *Drawing, _ FaultKind) {
	f.Target, f.Free = d.Target(), int64(d.Below(1<<d.Below(14)))
}

func (f DiskFull) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	d := on.diskOf(f, id)
	if d == nil {
		return nil
	}
	on.Struck(f)
	capacity := max(d.Used()+f.Free, 1) // 0 is no limit
	s := &on.nodes[id].disk
	set := func() {
		limits := s.capacities
		if c := on.plan.Disk.Capacity; c > 0 || len(limits) == 0 {
			limits = append(limits, c)
		}
		d.Limit(slices.Min(limits))
	}
	s.capacities = append(s.capacities, capacity)
	set()
	return on.Healing(f, func() {
		s.capacities = without(s.capacities, capacity)
		set()
		on.reboot(id)
	})
}

// SlowDisk makes a node's syncs take longer. Of those that overlap the slowest one counts.
type SlowDisk struct {
	Target
	Factor int64
}

func init() {
	Register(Kind[SlowDisk]{
		Name:        "slow_disk",
		Usual:       FaultKind{Window: Range[time.Duration]{500 * time.Millisecond, 10 * time.Second}},
		Brief:       FaultKind{Window: Range[time.Duration]{200 * time.Millisecond, 3 * time.Second}},
		Fields:      (*SlowDisk).fields,
		Draw:        (*SlowDisk).draw,
		Strike:      SlowDisk.strike,
		StrikesDown: true,
	})
}

func (f SlowDisk) String() string { return fmt.Sprintf("SlowDisk{%s ×%d}", f.Target, f.Factor) }

func (f *SlowDisk) fields(c *Codec) {
	c.Target(&f.Target)
	c.Number("factor", &f.Factor, 1, maxFactor)
}

const maxFactor = 100_000

func (f *SlowDisk) draw(d *Drawing, _ FaultKind) { f.Target, f.Factor = d.Target(), 2<<d.Below(9) }

func (f SlowDisk) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	d := on.diskOf(f, id)
	if d == nil {
		return nil
	}
	on.Struck(f)
	s := &on.nodes[id].disk
	set := func() { d.SlowBy(slices.Max(append(s.slowness, 1))) }
	s.slowness = append(s.slowness, f.Factor)
	set()
	return on.Healing(f, func() {
		s.slowness = without(s.slowness, f.Factor)
		set()
	})
}

// BitRot flips bits of one byte at rest, see package disksim, for good.
type BitRot struct {
	Target
	Place sim.PPM // which byte, as a share of all data at rest
	Mask  int     // the bits
}

func init() {
	Register(Kind[BitRot]{
		Name:        "bit_rot",
		Fields:      (*BitRot).fields,
		Draw:        (*BitRot).draw,
		Strike:      BitRot.strike,
		StrikesDown: true,
	})
}

func (f BitRot) String() string {
	return fmt.Sprintf("BitRot{%s at %s mask %#02x}", f.Target, f.Place.Percent(), f.Mask)
}

func (f *BitRot) fields(c *Codec) {
	c.Target(&f.Target)
	c.field("place", func() { c.place(&f.Place) })
	c.field("mask", func() { integer(c, &f.Mask, 1, 255) })
}

func (f *BitRot) draw(d *Drawing, _ FaultKind) {
	f.Target, f.Place = d.Target(), d.place()
	if f.Mask = 1 << d.Below(8); d.Below(4) == 0 {
		f.Mask = 1 + d.Below(255)
	}
}

func (f BitRot) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	on.damage(f, id, func(d *disksim.Disk, bytes, _ int64) bool { return d.Rot(at(f.Place, bytes), byte(f.Mask)) })
	return nil
}

// MisdirectedWrite puts one sector at rest over another one, for good.
type MisdirectedWrite struct {
	Target
	Place sim.PPM // which sector is lost, as a share of all at rest
	From  sim.PPM // whose content is there instead, likewise
}

func init() {
	Register(Kind[MisdirectedWrite]{
		Name:        "misdirected_write",
		Fields:      (*MisdirectedWrite).fields,
		Draw:        (*MisdirectedWrite).draw,
		Strike:      MisdirectedWrite.strike,
		StrikesDown: true,
	})
}

func (f MisdirectedWrite) String() string {
	return fmt.Sprintf("MisdirectedWrite{%s from %s to %s}", f.Target, f.From.Percent(), f.Place.Percent())
}

func (f *MisdirectedWrite) fields(c *Codec) {
	c.Target(&f.Target)
	c.field("place", func() { c.place(&f.Place) })
	c.field("from", func() { c.place(&f.From) })
}

func (f *MisdirectedWrite) draw(d *Drawing, _ FaultKind) {
	f.Target, f.Place, f.From = d.Target(), d.place(), d.place()
}

func (f MisdirectedWrite) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	on.damage(f, id, func(d *disksim.Disk, _, sectors int64) bool {
		return d.Misdirect(at(f.Place, sectors), at(f.From, sectors))
	})
	return nil
}

// ReadError makes one sector at rest unreadable, for good.
type ReadError struct {
	Target
	Place sim.PPM // which sector, as a share of all at rest
}

func init() {
	Register(Kind[ReadError]{
		Name:        "read_error",
		Fields:      (*ReadError).fields,
		Draw:        (*ReadError).draw,
		Strike:      ReadError.strike,
		StrikesDown: true,
	})
}

func (f ReadError) String() string {
	return fmt.Sprintf("ReadError{%s at %s}", f.Target, f.Place.Percent())
}

func (f *ReadError) fields(c *Codec) {
	c.Target(&f.Target)
	c.field("place", func() { c.place(&f.Place) })
}

func (f *ReadError) draw(d *Drawing, _ FaultKind) { f.Target, f.Place = d.Target(), d.place() }

func (f ReadError) strike(on *Scene, id sim.NodeID, _ time.Duration) (heal func()) {
	on.damage(f, id, func(d *disksim.Disk, _, sectors int64) bool { return d.Spoil(at(f.Place, sectors)) })
	return nil
}

// Wipe ends a node's life and puts an empty disk in the place of its own; it reboots at the end of the window.
type Wipe struct{ Target }

func init() {
	Register(Kind[Wipe]{
		Name:    "wipe",
		Usual:   FaultKind{Window: Range[time.Duration]{200 * time.Millisecond, 4 * time.Second}},
		Brief:   FaultKind{Window: Range[time.Duration]{20 * time.Millisecond, 800 * time.Millisecond}},
		Fields:  (*Wipe).fields,
		Draw:    (*Wipe).draw,
		Strike:  Wipe.strike,
		Crashes: func(Wipe) bool { return true },
		Story:   TellDamage,
	})
}

func (f Wipe) String() string { return fmt.Sprintf("Wipe{%s}", f.Target) }

func (f *Wipe) fields(c *Codec) { c.Target(&f.Target) }

func (f *Wipe) draw(d *Drawing, _ FaultKind) { f.Target = d.Target() }

func (f Wipe) strike(on *Scene, id sim.NodeID, until time.Duration) (heal func()) {
	d := on.diskOf(f, id)
	if d == nil {
		return nil
	}
	heal = on.crash(f, Crash{Target: f.Target}, id, until)
	d.Wipe()
	return heal
}

// diskState is a node's disk as faults have left it: those that are in force.
type diskState struct {
	syncErrors    []sim.PPM
	journalErrors []sim.PPM
	capacities    []int64
	slowness      []int64
}

// diskOf returns the disk that a fault is to strike. Without one the fault is moot.
func (on *Scene) diskOf(f Fault, id sim.NodeID) *disksim.Disk {
	if on.Disk != nil {
		if d := on.Disk(id); d != nil {
			return d
		}
	}
	on.Moot(f, id, "has no disk")
	return nil
}

// damage has a fault hit data at rest, if there is any that it would change.
func (on *Scene) damage(f Fault, id sim.NodeID, hit func(d *disksim.Disk, bytes, sectors int64) bool) {
	d := on.diskOf(f, id)
	if d == nil {
		return
	}
	if bytes, sectors := d.AtRest(); !hit(d, bytes, sectors) {
		on.Moot(f, id, "has nothing at rest that it would change")
		return
	}
	on.Struck(f)
}

// reboot crashes a node that is up, and boots it at once. One that is down has somebody else to boot it.
func (on *Scene) reboot(id sim.NodeID) {
	if n := &on.nodes[id]; on.World.Crash(id) && !n.gone {
		n.lives++
		on.World.Restart(id)
	}
}

// place is a share of something, without the end of it.
func (c *Codec) place(p *sim.PPM) { integer(c, p, 0, sim.Million-1) }

func (d *Drawing) place() sim.PPM { return sim.PPM(d.Below(int(sim.Million))) }

// at is the number of what is at a place of n things.
func at(place sim.PPM, n int64) int64 { return n * int64(place) / int64(sim.Million) }

// without is the list without one x, which is in it.
func without[T comparable](list []T, x T) []T {
	i := slices.Index(list, x)
	return slices.Delete(list, i, i+1)
}
