package gossip

import (
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/models/gossip"
	"github.com/seedbed-sim/seedbed/sim"
)

// scuttleSite is one life of a site that is watched at work.
type scuttleSite struct {
	*gossip.ScuttleSite
	id    sim.NodeID
	group *scuttlebutt

	booted bool         // it has handled nothing since
	asked  int          // updates, in this life
	made   int          // and carried out
	puts   []scuttlePut // that are not answered yet, in the order in which they came
	latest []string     // by key: the value that it was last asked for, in this life
	// last is the latest input and the updates that it has brought about; before are the two latest updates before it.
	last   scuttleInput
	before [2]scuttleInput
}

// scuttleInput is an input that a site has handled.
type scuttleInput struct {
	began, ended time.Duration // on the site's clock
	rate         int64         // at its beginning, in thousandths of an update per second
	updates      int
}

// scuttlePut is an update that a client has asked a site for.
type scuttlePut struct {
	client sim.NodeID
	gossip.ScuttlePut
	had uint64 // the key's version then
}

// scuttleSiteChecks are the properties of single sites.
type scuttleSiteChecks struct {
	keeps    *checkers.Property
	once     *checkers.Property
	answered *checkers.Property
	paced    *checkers.Property // nil without flow control
}

func newScuttleSiteChecks(s *checkers.Set, c gossip.ScuttleConfig) scuttleSiteChecks {
	checks := scuttleSiteChecks{
		keeps:    s.Always("an owner has after a crash what it had told"),
		once:     s.Always("an update is made once each time it is asked for"),
		answered: hearsWhatCameOfIt(s),
	}
	if c.Flow.First > 0 {
		checks.paced = s.Always("updates do not exceed the rate")
	}
	return checks
}

func newScuttleSite(g *scuttlebutt, id sim.NodeID) *scuttleSite {
	return &scuttleSite{ScuttleSite: gossip.NewScuttleSite(g.c), id: id, group: g, latest: make([]string, len(g.c.Keys))}
}

// Start is part of sim.Node.
func (s *scuttleSite) Start(env sim.Env) {
	s.booted = true
	s.ScuttleSite.Start(env)
}

// Receive is part of sim.Node.
func (s *scuttleSite) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	s.checkLastInput(env)
	switch m := msg.(type) {
	case gossip.ScuttlePut:
		s.asked++
		s.latest[m.Key] = m.Value
		s.puts = append(s.puts, scuttlePut{from, m, s.Look(s.id, m.Key).Version})
		s.ScuttleSite.Receive(s.group.ear.wrapEnv(env, s), from, msg)
		s.hasAnsweredPuts()
	case gossip.ScuttleGet:
		s.ScuttleSite.Receive(s.group.ear.wrapEnv(env, s), from, msg)
		if !s.Halted() {
			s.group.ear.checkSends(s.group.sites.answered, word[sim.Message]{from, gossip.ScuttleGot{ID: m.ID, ScuttleDelta: s.Look(m.Owner, m.Key)}})
		}
	default:
		s.ScuttleSite.Receive(env, from, msg)
	}
	s.last.ended = env.Elapsed()
}

// hear takes what the site sends.
func (s *scuttleSite) hear(to sim.NodeID, msg sim.Message) {
	switch msg.(type) {
	case gossip.ScuttleDone, gossip.ScuttleGot:
		s.group.ear.recordSend(to, msg)
	}
}

// hasAnsweredPuts checks that flow control loses no update. One is held back until the site makes it, or a later one of its key in
// its place: then all who have asked for either hear of the version that was made, and the value is that of the last.
func (s *scuttleSite) hasAnsweredPuts() {
	if s.Halted() {
		return
	}
	var due []word[sim.Message]
	held, keys := s.puts[:0], 0
	for _, p := range s.puts {
		switch now := s.Look(s.id, p.Key); {
		case now.Version == p.had:
			if !slices.ContainsFunc(held, func(h scuttlePut) bool { return h.Key == p.Key }) {
				keys++
			}
			held = append(held, p)
		case now.Value != s.latest[p.Key]:
			s.group.sites.answered.Violatef("%v was last asked to set its key %d to %s, but sets it to %s", s.id, p.Key, s.latest[p.Key], now.Value)
			return
		default:
			due = append(due, word[sim.Message]{p.client, gossip.ScuttleDone{ID: p.ID, Version: now.Version}})
		}
	}
	s.puts = held
	if keys != s.Waiting() {
		s.group.sites.answered.Violatef("%v has unapplied updates for %d keys, but holds %d back", s.id, keys, s.Waiting())
		return
	}
	s.group.ear.checkSends(s.group.sites.answered, due...)
}

// Timeout is part of sim.Node.
func (s *scuttleSite) Timeout(env sim.Env, t sim.Timer) {
	s.checkLastInput(env)
	s.ScuttleSite.Timeout(s.group.ear.wrapEnv(env, s), t)
	s.hasAnsweredPuts()
	s.last.ended = env.Elapsed()
}

// checkLastInput looks at what the last input has come to: all that the site had to tell has left it by now.
func (s *scuttleSite) checkLastInput(env sim.Env) {
	if s.booted {
		s.booted = false
		s.hasKept()
	}
	for range s.last.updates {
		s.isPaced()
		s.before = [2]scuttleInput{s.before[1], s.last}
	}
	s.last = scuttleInput{began: env.Elapsed(), rate: s.Rate()}
}

// hasKept checks that an owner finds on its disk what it has told before a crash. It may find more, which it had no time to tell.
func (s *scuttleSite) hasKept() {
	for key, version := range s.group.told[s.id] {
		if has := s.group.has[s.id][s.id][key]; has < version {
			s.group.sites.keeps.Violatef("%v restarted with version %d of its key %d, but had announced %d", s.id, has, key, version)
			return
		}
		s.group.sites.keeps.HoldIf(version > 0)
	}
}

// recordUpdate tells that the site has made an update in this life.
func (s *scuttleSite) recordUpdate(version uint64) {
	s.made++
	s.last.updates++
	s.group.sites.once.Check(s.made <= s.asked, func() string {
		return fmt.Sprintf("%v creates version %d, its update %d since it restarted, but only %d were requested", s.id, version, s.made, s.asked)
	})
}

// isPaced checks an update against the one before the last. Two may follow each other at once, when the site has made none for
// long; the next must wait for as long as the rate says at the second of them.
func (s *scuttleSite) isPaced() {
	first, second := s.before[0], s.before[1]
	if s.group.sites.paced == nil || first.updates == 0 {
		return
	}
	apart, least := s.last.ended-first.began, 1000*time.Second/time.Duration(second.rate)
	s.group.sites.paced.Check(apart >= least, func() string {
		return fmt.Sprintf("%v makes three updates in %v, although its rate allows one every %v", s.id, apart, least)
	})
}
