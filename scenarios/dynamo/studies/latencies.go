package studies

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// profile is how long messages take in a deployment, one way, as the paper has fitted it.
type profile struct {
	name   string
	write  mixture       // messages that carry a write to an owner
	others mixture       // all others
	apart  time.Duration // what messages between data centres take besides; each owner is in one of its own

	// What the paper has for three owners, one of which answers a write and one a read; NaN: nothing.
	fresh   float64 // percentage of reads that find a write at once
	settled float64 // milliseconds after which 99.9 % do
}

var profiles = []profile{
	{name: "LNKD-SSD", write: fast, others: fast, fresh: 97.4, settled: 1.85},
	{name: "LNKD-DISK", write: disk, others: fast, fresh: 43.9, settled: 45.5},
	{name: "YMMR", write: mixture{0.939, 3, 3.35, 0.0028}, others: mixture{0.982, 1.5, 3.8, 0.0217}, fresh: math.NaN(), settled: math.NaN()},
	{name: "WAN", write: disk, others: fast, apart: 75 * time.Millisecond, fresh: math.NaN(), settled: math.NaN()},
}

var (
	fast = mixture{0.9122, 0.235, 10, 1.66}
	disk = mixture{0.38, 1.05, 1.51, 0.183}
)

// mixture is a Pareto distribution for a share of the messages, and an exponential one for the rest, in milliseconds.
type mixture struct {
	share        float64
	least, shape float64 // of the Pareto distribution
	rate         float64 // of the exponential one
}

func (m mixture) draw(s *sim.Stream) time.Duration {
	which, at := drawUniform(s), drawUniform(s)
	ms := -math.Log(at) / m.rate
	if which < m.share {
		ms = m.least * math.Pow(at, -1/m.shape)
	}
	return time.Duration(ms * float64(time.Millisecond))
}

// drawUniform is between 0 and 1, and neither of them.
func drawUniform(s *sim.Stream) float64 { return (float64(s.Next()>>12) + 0.5) / (1 << 52) }

// latencies are those of one write, and of a read after it, by owner. The paper calls them W, A, R and S.
type latencies struct{ write, ack, read, answer []time.Duration }

// draw returns the latencies of a write. They are the same whenever it is repeated.
func (p *profile) draw(seed, write uint64, owners int) (l latencies) {
	s := sim.NewStream(seed, "latencies", write)
	writer, reader := int(s.Below(uint64(owners))), int(s.Below(uint64(owners))) // whose data centres the clients are in
	for i := range owners {
		toWriter, toReader := p.apart, p.apart
		if i == writer {
			toWriter = 0
		}
		if i == reader {
			toReader = 0
		}
		l.write = append(l.write, toWriter+p.write.draw(&s))
		l.ack = append(l.ack, toWriter+p.others.draw(&s))
		l.read = append(l.read, toReader+p.others.draw(&s))
		l.answer = append(l.answer, toReader+p.others.draw(&s))
	}
	return l
}

// visibilityDelay is the paper's formula (section 4.1): how long after the answer to a write a read has to begin, so that one of the first r owners
// to answer it has the write. It is 0 if any read does.
func (l latencies) visibilityDelay(r, w int) time.Duration {
	var acked []time.Duration
	var owners []int
	for i := range l.write {
		acked, owners = append(acked, l.write[i]+l.ack[i]), append(owners, i)
	}
	slices.Sort(acked)
	slices.SortFunc(owners, func(i, j int) int { return cmp.Compare(l.read[i]+l.answer[i], l.read[j]+l.answer[j]) })
	after := time.Duration(math.MaxInt64)
	for _, i := range owners[:r] {
		after = min(after, l.write[i]-l.read[i]-acked[w-1])
	}
	return max(after, 0)
}
