package sim

// reseeder is a Network or a Storage whose draws can be replaced.
type reseeder interface{ Reseed(seed uint64) }

// Reseed makes all later random draws depend on seed instead of the root seed: those of the nodes, and those of the network and the
// disks if they have a method Reseed. Two things stay as they were drawn: which Buggify sites are on, and the order in which
// simultaneous events of different nodes run. It must be called between handlers.
//
// Generators are replaced in place, so a world that is never reseeded pays nothing.
func (w *World) Reseed(seed uint64) {
	w.drawSeed = seed
	if r, ok := w.network.(reseeder); ok {
		r.Reseed(seed)
	}
	for _, n := range w.nodes[1:] {
		n.reseed()
	}
}

func (n *incarnation) reseed() {
	if n.lasting != nil {
		if r, ok := n.storage.(reseeder); ok {
			r.Reseed(n.w.drawSeed)
		}
	}
	if n.seeded {
		n.random.seed(n.stream("node"))
	}
	if n.rare == nil || n.guard&guardDown != 0 {
		return
	}
	for _, s := range n.subs { //seedbed:ok map-order each generator depends on its own name alone
		if s.rand != nil {
			*s.rand = *n.stream("node/" + s.path).Rand()
		}
	}
	for i := range n.odd {
		n.odd[i].visits = n.stream("buggify/" + n.odd[i].site)
	}
	for _, f := range n.reseeds {
		f()
	}
}

// stream returns the incarnation's stream of this name.
func (n *incarnation) stream(name string) Stream {
	return NewStream(n.w.drawSeed, name, uint64(n.id), uint64(n.number))
}

// OnReseed has f called by World.Reseed, for as long as the node's incarnation lives. It is for a node that has seeded a generator of
// its own from Env.Rand: f seeds it again, and must have no effects.
func OnReseed(env Env, f func()) {
	r := env.base().slow()
	r.reseeds = append(r.reseeds, f)
}
