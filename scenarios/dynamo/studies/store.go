package studies

import (
	"fmt"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/models/dynamo"
	"github.com/seedbed-sim/seedbed/models/gossip"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	// between two writes. All messages of the one have arrived when the other begins.
	between = 10 * time.Minute
	// century is when anti-entropy and handoff begin. All is over by then.
	century = 100 * 365 * 24 * time.Hour
)

// quorum is a store's choice.
type quorum struct{ n, r, w int }

// measureVisibility has a store of models/dynamo do so many writes, and finds out how long after the answer to each a read has to begin to find it.
//
// Clients ask nodes that own nothing, as in the paper: one coordinates writes, and the other one reads.
func (q quorum) measureVisibility(p *profile, seed uint64, writes int) (settled []time.Duration, err error) {
	var owners []sim.NodeID
	for i := range q.n {
		owners = append(owners, sim.NodeID(i+1))
	}
	ring, err := dynamo.NewRing(dynamo.Shape{N: q.n, Partitions: 1}, owners...)
	if err != nil {
		return nil, err
	}
	config := dynamo.Config{
		Ring: ring, R: q.r, W: q.w, Versions: dynamo.LastWriter, Patience: between, Retry: century, Repair: century,
		NewTree: func() dynamo.Tree { return new(gossip.Tree) },
	}
	network := &network{owners: sim.NodeID(q.n)}
	world := sim.New(sim.Config{Seed: seed, Network: network, MaxSteps: 1 << 62, Disk: func(id sim.NodeID) sim.Storage {
		return disksim.New(seed, id, disksim.Config{})
	}})
	defer world.Close()
	for range q.n + 2 {
		world.Add(func(sim.NodeID) sim.Node { return dynamo.New(config) })
	}
	world.Add(func(sim.NodeID) sim.Node {
		return sim.Spawn(func(client *sim.Proc) {
			asked := uint64(0)
			finds := func(after time.Duration) bool {
				client.Sleep(between)
				asked++
				text := strconv.FormatUint(asked, 10)
				client.Call(network.writer(), &dynamo.Put{ID: asked, Key: "key", Text: text}, sim.Forever, nil)
				client.Sleep(after)
				answer, _ := client.Call(network.reader(), &dynamo.Get{ID: asked, Key: "key"}, sim.Forever, nil)
				found := answer.(*dynamo.Answer).Object.Versions
				return len(found) > 0 && found[0].Text == text
			}
			for i := range writes {
				network.latencies = p.draw(seed, uint64(i), q.n)
				settled = append(settled, searchVisibility(finds, network.visibilityDelay(q.r, q.w)))
			}
		})
	})
	world.RunUntil(clock.Time(century))
	if v := world.Violation(); v != nil {
		return nil, v
	}
	if len(settled) < writes {
		return nil, fmt.Errorf("write %d, or the read after it, was never answered", len(settled)+1)
	}
	return settled, nil
}

// searchVisibility returns the time from which on reads find a write, within a few thousandths. The write is repeated for each read, and its messages take
// as long each time. The guess only saves time: if it is right, three reads are enough.
func searchVisibility(finds func(after time.Duration) bool, guess time.Duration) time.Duration {
	if finds(0) {
		return 0
	}
	early, late := time.Duration(0), between
	try := func(after time.Duration) {
		if finds(after) {
			late = min(late, after)
		} else {
			early = max(early, after)
		}
	}
	near := guess/1000 + 1
	try(guess + near)
	try(guess - near)
	for late-early > late/400+4 {
		try(early + (late-early)/2)
	}
	return early + (late-early)/2
}

// network has messages take as long as the latencies of the write say that is under way.
type network struct {
	latencies
	owners sim.NodeID // the last one
}

func (n *network) writer() sim.NodeID { return n.owners + 1 }
func (n *network) reader() sim.NodeID { return n.owners + 2 }

// Send implements sim.Network.
func (n *network) Send(p *sim.Packet) {
	switch from, to := p.From, p.To; {
	case from <= n.owners && to <= n.owners:
		p.Fate.Lose() // only anti-entropy has owners talk to each other
	case from == n.writer() && to <= n.owners:
		p.Fate.Add(n.write[to-1])
	case from <= n.owners && to == n.writer():
		p.Fate.Add(n.ack[from-1])
	case from == n.reader() && to <= n.owners:
		p.Fate.Add(n.read[to-1])
	case from <= n.owners && to == n.reader():
		p.Fate.Add(n.answer[from-1])
	default:
		p.Fate.Add(0) // a client is where its coordinator is
	}
}

// Arrive implements sim.Network.
func (*network) Arrive(*sim.Packet) sim.Arrival { return sim.Arrival{} }
