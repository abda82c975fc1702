package gossip

import (
	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/models/gossip"
	"github.com/seedbed-sim/seedbed/sim"
)

// rumorSite is one life of a site that is watched at work.
type rumorSite struct {
	*gossip.Rumor
	id     sim.NodeID
	known  *interests
	checks rumorSiteChecks
}

// rumorSiteChecks are the properties of single sites.
type rumorSiteChecks struct {
	knows  *checkers.Property
	stops  *checkers.Property // nil where interest is lost by chance
	enough int32              // cycles in vain
}

func newRumorSiteChecks(s *checkers.Set, c *gossip.RumorConfig) rumorSiteChecks {
	checks := rumorSiteChecks{knows: s.Always("a site knows what it was told"), enough: int32(c.K)}
	if !c.Coin || c.K == 1 {
		checks.stops = s.Always("what was told in vain often enough is told no more")
	}
	return checks
}

// Receive is part of sim.Node. A site may turn others away, but neither a client nor what it has asked for itself.
func (s *rumorSite) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	s.Rumor.Receive(env, from, msg)
	switch m := msg.(type) {
	case *gossip.RumorTell:
		s.knowsOf(m.Update)
	case *gossip.RumorNews:
		if m.Backup {
			for _, u := range m.Updates {
				s.knowsOf(u)
			}
		}
	}
}

func (s *rumorSite) knowsOf(u *gossip.Update) {
	if !s.Knows(u.ID) {
		s.checks.knows.Violatef("%v was sent rumor %d, but does not know it", s.id, u.ID)
		return
	}
	s.checks.knows.Hold()
}

// Timeout is part of sim.Node.
func (s *rumorSite) Timeout(env sim.Env, t sim.Timer) {
	if t.Name == "cycle" && s.checks.stops != nil {
		s.checkLastCycle()
	}
	s.Rumor.Timeout(env, t)
}

// checkLastCycle checks what the last cycle has come to, which the site has told by now, and counts the one that is over.
func (s *rumorSite) checkLastCycle() {
	if s.Known() == 0 { // what is known of its interests is of an earlier life
		return
	}
	for i := range s.known.sites[s.id] {
		n := &s.known.sites[s.id][i]
		if !n.hot {
			continue
		}
		if n.cycles >= s.checks.enough {
			s.checks.stops.Violatef("%v still spreads rumor %d after %d consecutive unproductive cycles; the limit is %d", s.id, n.rumor, n.cycles, s.checks.enough)
			return
		}
		s.checks.stops.Hold()
		n.countCycle()
	}
}

// life is a node and its incarnation.
type life struct {
	node   sim.NodeID
	number uint32
}

// interests are what is known of each site's interest in rumors, in its last life. Large groups have very many.
type interests struct {
	lives []uint32 // by site
	sites [][]interest
	taken [][]interest // by the last crash, from sites
}

func newInterests(nodes int) *interests {
	return &interests{make([]uint32, nodes+1), make([][]interest, nodes+1), make([][]interest, nodes+1)}
}

// interestIn is a site's interest in a rumor; nil if it has not learned it in this life.
func (k *interests) interestIn(me life, rumor uint64) *interest {
	if k.lives[me.node] != me.number {
		return nil
	}
	for i := range k.sites[me.node] {
		if n := &k.sites[me.node][i]; n.rumor == rumor {
			return n
		}
	}
	return nil
}

func (k *interests) recordLearned(me life, rumor uint64, hot bool) {
	if k.lives[me.node] != me.number {
		k.lives[me.node], k.taken[me.node], k.sites[me.node] = me.number, k.sites[me.node], nil
	}
	k.sites[me.node] = append(k.sites[me.node], interest{rumor: rumor, hot: hot})
}

// interestAtCrash is a site's interest in a rumor as it was when a crash took it; nil if the site did not know it.
func (k *interests) interestAtCrash(site sim.NodeID, rumor uint64) *interest {
	for i := range k.taken[site] {
		if n := &k.taken[site][i]; n.rumor == rumor {
			return n
		}
	}
	return nil
}

// interest is what is known of a site's interest in a rumor.
type interest struct {
	rumor uint64
	hot   bool
	vain  int32 // contacts in a row. Those of one cycle are judged together, so there are as many at least as the site counts

	needed, needless bool  // what the contacts since the last cycle have shown
	cycles           int32 // in a row, of those that had contacts, whose contacts were all in vain
}

// countContact counts one: those in vain up to one that was not (Demers et al. 1987, section 1.4).
func (i *interest) countContact(vain bool) {
	if vain {
		i.vain++
		i.needless = true
	} else {
		i.vain = 0
		i.needed = true
	}
}

// countCycle counts the cycle that is over.
func (i *interest) countCycle() {
	switch {
	case i.needed:
		i.cycles = 0
	case i.needless:
		i.cycles++
	}
	i.needed, i.needless = false, false
}
