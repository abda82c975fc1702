package netsim

import "github.com/seedbed-sim/seedbed/sim"

// Reseed makes the fates of packets sent from now on depend on seed; sim.World.Reseed calls it.
func (n *Network) Reseed(seed uint64) {
	n.seed = seed
	reseedLanes := func(from, first int, lanes []lane) {
		for i := range lanes {
			lanes[i].draws = sim.NewStream(seed, "link", uint64(from), uint64(first+i))
		}
	}
	for from, row := range n.rows {
		reseedLanes(from, 0, row)
	}
	for from, pages := range n.pages {
		for i := 0; pages != nil && i < len(pages); i++ {
			if pages[i] != nil {
				reseedLanes(from, i*lanePage, pages[i][:])
			}
		}
	}
	n.senders = nil // their streams are made on demand
}
