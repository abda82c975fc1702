package guest

import (
	"cmp"

	"github.com/seedbed-sim/seedbed/internal/pulse"
)

// A program that computes for ever would never come back: no thread of Go's can interrupt machine code, not even for a collection of
// garbage, so the whole process would stand still. So each of the program's loops counts a global down, and calls its node when that is 0.
const (
	breath       = 10_000_000 // turns of loops between two calls, some 20 ms
	busy         = 2000       // million turns without a pause
	breatheCall  = "breathe"
	breathModule = "seedbed"
)

// endless says what is wrong with a program, before where it is.
const endless = "it computes without a pause, in "

// breathes counts the times that the program has computed for so long without a pause.
func breathes(c call) error {
	c.instance.globals[len(c.instance.globals)-1].Set(breath)
	if c.breaths++; c.breaths*(breath/1_000_000) > cmp.Or(c.options.Busy, busy) {
		panic(&exhausted{"calls", endless + c.describeStack()})
	}
	if c.breaths > 1 { // one comes now and then to any program
		pulse.Beat()
	}
	return nil
}
