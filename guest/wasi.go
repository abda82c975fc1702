package guest

import (
	"time"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
	"github.com/seedbed-sim/seedbed/sim"
)

// wasiCalls are those that Go's runtime makes. The rest of a program makes Linux's system calls.
var wasiCalls = []definition{
	{"args_sizes_get", "II", func(c call) uint32 { return c.writeStringSizes(c.options.Args) }},
	{"args_get", "II", func(c call) uint32 { return c.writeStrings(c.options.Args) }},
	{"environ_sizes_get", "II", func(c call) uint32 { return c.writeStringSizes(c.env) }},
	{"environ_get", "II", func(c call) uint32 { return c.writeStrings(c.env) }},
	{"clock_time_get", "ILI", readClock},
	{"random_get", "II", fillRandom},
	{"sched_yield", "", func(call) uint32 { return 0 }},
	{"poll_oneoff", "IIII", poll},
	{exitCall, "I", func(c call) uint32 { panic(c.explainExit(&kernel.Exit{Code: int(c.uint32Arg(0) & 0xff)})) }},
}

// writeStringSizes and writeStrings give a program its arguments or variables: how many there are and how long, and then the texts.
func (c call) writeStringSizes(list []string) uint32 {
	length := 0
	for _, text := range list {
		length += len(text) + 1
	}
	c.put32(0, uint32(len(list)))
	c.put32(1, uint32(length))
	return 0
}

func (c call) writeStrings(list []string) uint32 {
	at := c.uint32Arg(1)
	for i, text := range list {
		c.memory.write32(c.uint32Arg(0)+4*uint32(i), at)
		c.memory.write(at, append([]byte(text), 0))
		at += uint32(len(text)) + 1
	}
	return 0
}

// A reading of a clock takes time, so no two are equal. A program that has read it very often without a pause probably spins until
// some time: it gets there sooner.
const (
	readingCost  = 40 * time.Nanosecond
	spinningCost = 4 * time.Microsecond
	manyReadings = 10_000
)

func readClock(c call) uint32 {
	const realtime = 0
	switch c.readings++; {
	case c.kernel == nil:
		c.clockOffset++
	case c.readings > manyReadings:
		c.kernel.Compute(spinningCost)
	default:
		c.kernel.Compute(readingCost)
	}
	if c.uint32Arg(0) == realtime && c.kernel != nil {
		c.put64(2, uint64(c.kernel.Realtime()))
	} else {
		c.put64(2, uint64(c.monotonic()))
	}
	return 0
}

// monotonic is the runtime's clock. It continues where the snapshot's stood, so timers that were set before have not expired.
func (g *process) monotonic() time.Duration {
	if g.kernel == nil {
		return g.clockOffset
	}
	return g.kernel.Monotonic() + g.clockOffset
}

func fillRandom(c call) uint32 {
	b, _ := c.memory.read(c.uint32Arg(0), c.uint32Arg(1))
	if c.kernel != nil {
		c.kernel.FillRandom(b)
		return 0
	}
	for i := range b {
		c.earlySeed = sim.Mix(c.earlySeed + 1)
		b[i] = byte(c.earlySeed)
	}
	return 0
}
