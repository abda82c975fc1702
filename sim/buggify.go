package sim

// Oddities is how often what a model marks with Buggify happens in a world. The
// zero Oddities is never.
type Oddities struct {
	Sites  PPM // the share of sites that are switched on, for the whole run
	Visits PPM // the share of visits at which one that is on fires
}

// Buggify reports whether something odd but legal is to happen here, now: a
// batch of one, a retry that comes early, a buffer that is flushed for no
// reason. Model authors put it where a rare choice of their own code may hide a
// mistake (FoundationDB's BUGGIFY: Zhou et al., FoundationDB: A Distributed
// Unbundled Transactional Key Value Store, SIGMOD 2021, section 4). It must
// never make a correct model wrong.
//
// A site is a name, such as "raft: heartbeat at once". Config.Buggify switches
// some of the sites on for a run, and has those fire at some visits: so a run has
// much of one oddity and none of the others. The draws
// are the site's own, by node and incarnation. It is false at all sites of
// worlds that do not set Config.Buggify.
func Buggify(env Env, site string) bool {
	n := env.base()
	o := n.w.config.Buggify
	if o.Sites == 0 || n.guard&guardVoid != 0 {
		return false
	}
	s := n.slow().oddity(site)
	if s == nil {
		s = n.meet(site)
	}
	return s.on && s.visits.Chance(o.Visits)
}

// oddity finds a site, nil if it was not visited yet. There are few, so that a list is quicker than a map.
func (r *rare) oddity(site string) *oddity {
	for i := range r.odd {
		if r.odd[i].site == site {
			return &r.odd[i]
		}
	}
	return nil
}

// meet adds a site at its first visit.
func (n *incarnation) meet(site string) *oddity {
	seed, name := n.w.config.Seed, "buggify/"+site
	s := oddity{site: site, on: Chance(NewStream(seed, name).At(0), n.w.config.Buggify.Sites)}
	if s.on {
		s.visits = n.stream(name)
	}
	n.odd = append(n.odd, s)
	return &n.odd[len(n.odd)-1]
}

// oddity is a site at one incarnation.
type oddity struct {
	site   string
	on     bool // in this run
	visits Stream
}
