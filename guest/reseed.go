package guest

import "slices"

// The runtime draws from two generators in its only m: a chacha8rand.State, for math/rand and maps, and right behind it cheaprand, for
// the scheduler and select. These are offsets in the first.
const (
	chachaWords     = 32 + 4 // its buffer and its seed
	chachaIndex     = 8 * chachaWords
	chachaLimit     = chachaIndex + 4
	chachaCounter   = chachaIndex + 8
	cheaprandOffset = chachaIndex + 16
)

// reseedRuntime replaces the state of the runtime's generators, which the program seeded when it started. Without that, a branch of a
// run would repeat its parent's goroutine order and election timeouts.
func (g *process) reseedRuntime() {
	state := g.findGenerators()
	if state == 0 {
		return
	}
	random := g.kernel.Rand()
	for word := range uint32(chachaWords) {
		g.memory.write64(state+8*word, random.Uint64())
	}
	g.memory.write64(state+cheaprandOffset, random.Uint64()|1) // a xorshift generator stays at 0
	if n := g.options.Preemption; n != nil {
		n.Reseed(g.memory.read64(state)) // a draw of its own would make runs with and without a schedule differ
	}
}

// findGenerators returns the address of the chacha8rand.State, or 0. Its offset in m differs between releases of Go, so it is
// recognized by its form: random words, followed by three small counters.
func (g *process) findGenerators() uint32 {
	const searched = 4096 // more than the size of m
	curg := g.memory.read32(g.shared + runningOffset)
	for at := curg; at < curg+searched; at += 8 {
		index, limit, counter := g.memory.read32(at+chachaIndex), g.memory.read32(at+chachaLimit), g.memory.read32(at+chachaCounter)
		if !slices.Contains([]uint32{28, 32}, limit) || index > limit || counter%4 != 0 || counter > 16 {
			continue
		}
		random := 0
		for word := range uint32(chachaWords) {
			if g.memory.read32(at+8*word+4) != 0 { // pointers and counts have no high half
				random++
			}
		}
		if random >= chachaWords-1 {
			return at
		}
	}
	return 0
}
