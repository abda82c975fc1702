package gossip

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/models/gossip"
	"github.com/seedbed-sim/seedbed/sim"
)

// entropySite is one life of a site that is watched at work: facts say what it has, and here is checked that it is so, and that
// the site does what it was asked to, when it was asked to.
type entropySite struct {
	*gossip.EntropySite
	id     sim.NodeID
	group  *entropyGroup
	booted bool // it has handled nothing since

	periods int // so far
}

// lookEach is how often a site is looked at: in one of so many periods, as that takes longer than what the site does in them.
const lookEach = 8

// entropyGroup is what is known of all sites.
type entropyGroup struct {
	c      gossip.EntropyConfig
	spread *entropySpread
	keys   []string // of the plan
	sites  []entropyRecord
	// sums are those of each database that a site was seen to have, and the other way round.
	sums      map[uint64][2]uint64
	databases map[[2]uint64]uint64
	ear       ear[gossip.EntropyAnswer]

	told, tells, overrules, once, answered, summed, sleeps *checkers.Property
}

// entropyRecord is what is known of a site, whatever happens to it.
type entropyRecord struct {
	seen    gossip.EntropyStamp // the latest of all that it has had on its disk
	own     gossip.EntropyStamp // and of its own
	updates int                 // that it may make now
}

func newEntropyGroup(r *harness.Run, c gossip.EntropyConfig, spread *entropySpread) *entropyGroup {
	g := &entropyGroup{
		c: c, spread: spread, sites: make([]entropyRecord, r.Plan.Nodes+1),
		sums: make(map[uint64][2]uint64), databases: make(map[[2]uint64]uint64),
		told:      r.Checks.Always("a site has what it has told, also after a crash"),
		tells:     r.Checks.Always("sites tell each other what they have, and nothing that is dormant"),
		overrules: r.Checks.Always("an update overrules all that its site has seen"),
		once:      r.Checks.Always("an update is made once each time it is asked for"),
		answered:  hearsWhatCameOfIt(r.Checks),
		summed:    r.Checks.Always("checksums are equal where databases are, and only there"),
		sleeps:    r.Checks.Always("a certificate is active for its time, and no longer"),
	}
	for _, op := range r.Plan.Ops {
		g.keys = collect.AppendUnique(g.keys, op.Key)
	}
	return g
}

func newEntropySite(g *entropyGroup, id sim.NodeID) *entropySite {
	return &entropySite{EntropySite: gossip.NewEntropySite(g.c), id: id, group: g}
}

// Start is part of sim.Node.
func (s *entropySite) Start(env sim.Env) {
	s.group.sites[s.id].updates = 1 // that was on the disk when the site crashed, and untold
	s.booted = true
	s.EntropySite.Start(env)
}

// Receive is part of sim.Node.
func (s *entropySite) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	if s.booted {
		s.hasWhatItTold()
	}
	site := &s.group.sites[s.id]
	site.updates = 0
	env = s.group.ear.wrapEnv(env, s)
	switch m := msg.(type) {
	case gossip.EntropyPut:
		seen := site.seen
		site.updates = 1
		s.EntropySite.Receive(env, from, msg)
		s.hasUpdated(gossip.EntropyEntry{Key: m.Key, Value: m.Value}, seen)
		s.hasAnswered(from, m.ID, m.Key)
	case gossip.EntropyDelete:
		seen := site.seen
		site.updates = 1
		s.EntropySite.Receive(env, from, msg)
		s.hasUpdated(gossip.EntropyEntry{Key: m.Key, Dead: true}, seen)
		s.hasAnswered(from, m.ID, m.Key)
	case gossip.EntropyGet:
		s.EntropySite.Receive(env, from, msg)
		s.hasAnswered(from, m.ID, m.Key)
	default:
		s.EntropySite.Receive(env, from, msg)
	}
}

// hear takes what the site sends.
func (s *entropySite) hear(to sim.NodeID, msg sim.Message) {
	switch m := msg.(type) {
	case gossip.EntropyAnswer:
		s.group.ear.recordSend(to, m)
	case interface{ Tells() []gossip.EntropyEntry }:
		s.hasWhatItTells(to, m.Tells())
	}
}

// hasWhatItTells checks a message to another site, at once: it is made of what the site has now, of which certificates that sleep are
// kept for itself alone (Demers et al. 1987, section 2.1).
func (s *entropySite) hasWhatItTells(to sim.NodeID, entries []gossip.EntropyEntry) {
	for _, e := range entries {
		if has, dormant, ok := s.Look(e.Key); !ok || dormant || has.Stamp != e.Stamp || has.Woken != e.Woken {
			s.group.tells.Violatef("%v sends %v the entry %v, but has %v, dormant: %t", s.id, to, e, has, dormant)
			return
		}
	}
	s.group.tells.HoldIf(len(entries) > 0)
}

// Timeout is part of sim.Node: a period is over.
func (s *entropySite) Timeout(env sim.Env, t sim.Timer) {
	s.group.sites[s.id].updates = 0
	env = s.group.ear.wrapEnv(env, s)
	if s.periods++; !s.booted && s.periods%lookEach != 0 {
		s.EntropySite.Timeout(env, t)
		return
	}
	s.hasWhatItTold()
	before, slept := env.Now(), s.dormantKeys()
	s.EntropySite.Timeout(env, t)
	s.hasAged(before, env.Now(), slept)
	s.addsUp()
}

// hasWhatItTold compares the site's database with its facts. All that it has told has left it by now, and what is on its disk
// it tells at boot.
func (s *entropySite) hasWhatItTold() {
	if s.Halted() {
		return
	}
	if s.booted {
		s.booted = false
		seen := s.group.sites[s.id].seen.Hybrid
		s.group.overrules.Check(!s.Latest().Before(seen), func() string {
			return fmt.Sprintf("%v restarted with its clock at %v, but had seen %v", s.id, s.Latest(), seen)
		})
	}
	for _, key := range s.group.keys {
		e, _, ok := s.Look(key)
		since := clock.Time(0)
		if e.Dead {
			since = activeSince(e)
		}
		told, toldSince, known := s.group.spread.Has(s.id, key)
		if ok != known || e.Stamp != told || since != toldSince {
			s.group.told.Violatef("%v has %v for %s instead of %v, which it reported", s.id, stampText(e.Stamp, since, ok), key, stampText(told, toldSince, known))
			return
		}
		s.group.told.HoldIf(ok)
	}
}

// activeSince is the time from which a certificate's age counts: that of the delete, or when it was last woken. At a site it only
// grows. Who wakes a certificate has let it sleep before, and until then more time passes than clocks differ by.
func activeSince(e gossip.EntropyEntry) clock.Time { return max(e.Stamp.Wall, e.Woken) }

func stampText(stamp gossip.EntropyStamp, since clock.Time, ok bool) string {
	if !ok {
		return "nothing"
	}
	if since != 0 {
		return fmt.Sprintf("the delete %v, active since %v,", stamp, since)
	}
	return stamp.String()
}

// hasUpdated checks that a client's update is what the site has now. A site's stamps are later than all that it has seen, in
// earlier lives as well.
func (s *entropySite) hasUpdated(asked gossip.EntropyEntry, seen gossip.EntropyStamp) {
	if s.Halted() {
		return
	}
	e, _, ok := s.Look(asked.Key)
	done := ok && e.Stamp.Site == s.id && e.Value == asked.Value && e.Dead == asked.Dead
	s.group.overrules.Check(done && seen.Before(e.Stamp), func() string {
		what, has := fmt.Sprintf("set %s to %s", asked.Key, asked.Value), "nothing"
		if asked.Dead {
			what = "delete " + asked.Key
		}
		if ok {
			has = e.String()
		}
		return fmt.Sprintf("%v was asked to %s, but stores %s for it; it had seen %v before", s.id, what, has, seen)
	})
}

// hasAnswered checks that the client hears what the site has of the key now, in the input that asks for it: only a disk that fails
// keeps a site from answering.
func (s *entropySite) hasAnswered(client sim.NodeID, id uint64, key string) {
	if s.Halted() {
		return
	}
	a := gossip.EntropyAnswer{ID: id}
	if e, _, ok := s.Look(key); ok {
		a.Value, a.Found, a.Stamp = e.Value, !e.Dead, e.Stamp
	}
	s.group.ear.checkSends(s.group.answered, word[gossip.EntropyAnswer]{client, a})
}

// recordStored takes note of what a site has on its disk from now on.
func (g *entropyGroup) recordStored(id sim.NodeID, stamp gossip.EntropyStamp) {
	site := &g.sites[id]
	if site.seen.Before(stamp) {
		site.seen = stamp
	}
	if stamp.Site != id || !site.own.Before(stamp) {
		return
	}
	site.own = stamp
	site.updates--
	g.once.Check(site.updates >= 0, func() string { return fmt.Sprintf("%v makes an update (%v) that no client is requesting", id, stamp) })
}

// dormantKeys are the keys whose certificates are dormant, a bit each.
func (s *entropySite) dormantKeys() (set uint64) {
	for i, key := range s.group.keys {
		if _, dormant, _ := s.Look(key); dormant {
			set |= 1 << (i % 64)
		}
	}
	return set
}

// hasAged checks certificates at the end of a period, by the site's own clock when it began to look at them and when it was
// done. One that slept may be young again, as clocks jump back.
func (s *entropySite) hasAged(before, after clock.Time, slept uint64) {
	if s.Halted() {
		return
	}
	for i, key := range s.group.keys {
		e, dormant, _ := s.Look(key)
		if !e.Dead {
			continue
		}
		since := activeSince(e)
		switch {
		case !dormant && before.Sub(since) >= s.group.c.Retain:
			s.group.sleeps.Violatef("%v still propagates after %v that %s was deleted (%v), but should stop after %v", s.id, before.Sub(since), key, e.Stamp, s.group.c.Retain)
			return
		case dormant && slept&(1<<(i%64)) == 0 && after.Sub(since) < s.group.c.Retain:
			s.group.sleeps.Violatef("%v stops propagating after %v that %s was deleted (%v), but should continue for %v", s.id, after.Sub(since), key, e.Stamp, s.group.c.Retain)
			return
		}
		s.group.sleeps.Hold()
	}
}

// addsUp compares the site's sums with those of the same database elsewhere, and its database with those of the same sums.
func (s *entropySite) addsUp() {
	if s.Halted() {
		return
	}
	var database uint64
	for i, key := range s.group.keys {
		if e, dormant, ok := s.Look(key); ok && !dormant {
			database = sim.Mix(database + uint64(i))
			database = sim.Mix(database ^ uint64(e.Stamp.Wall))
			database = sim.Mix(database ^ e.Stamp.Count<<20 ^ uint64(e.Stamp.Site))
		}
	}
	checksum, root := s.Sums()
	sums := [2]uint64{checksum, root}
	g := s.group
	other, known := g.sums[database]
	if !known {
		g.sums[database] = sums
	}
	same, met := g.databases[sums]
	if !met {
		g.databases[sums] = database
	}
	if !known && !met || database == 0 && other == sums && same == database {
		return // nothing to compare with, or both are empty
	}
	g.summed.Check((!known || other == sums) && (!met || same == database), func() string {
		return fmt.Sprintf("%v has the checksums %x for %v; either the same contents had other checksums, or other contents had these", s.id, sums, s.Inspect())
	})
}
