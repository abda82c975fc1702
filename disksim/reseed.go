package disksim

import "github.com/seedbed-sim/seedbed/sim"

// Reseed makes the outcomes of later syncs and crashes depend on seed; sim.World.Reseed calls it.
func (d *Disk) Reseed(seed uint64) {
	d.seed = seed
	d.latency = sim.NewStream(seed, "disk.sync", uint64(d.id), d.boots)
}
