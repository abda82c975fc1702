package sharedlog

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/monitor"
	"github.com/seedbed-sim/seedbed/models/sharedlog"
	"github.com/seedbed-sim/seedbed/sim"
)

// nodeSet is a set of distinct nodes.
type nodeSet []sim.NodeID

func (s nodeSet) with(id sim.NodeID) nodeSet {
	if slices.Contains(s, id) {
		return s
	}
	return append(s, id)
}

// exchange identifies a request and its response.
type exchange struct {
	asker, node sim.NodeID
	id          uint64
}

// copyCounts counts, from the packets of a log with copysets, the distinct storage nodes behind each step of a sequencer. A
// sequencer that miscounts loses an entry only if the few nodes that have it are all missing from the next recovery.
type copyCounts struct {
	config   sharedlog.CopysetConfig
	requests map[exchange]*sharedlog.Request // seals, stores and appends
	sealed   map[sharedlog.Epoch]nodeSet     // that have sent a digest to the epoch's sequencer
	bridged  map[sharedlog.Epoch]nodeSet     // that have acknowledged its bridge
	holders  map[sharedlog.Position]nodeSet  // that have acknowledged a copy
	released sharedlog.Position              // all positions below it are checked

	recovery, copied *checkers.Property
}

// watchCopyCounts checks the sizes of the quorums that make a recovery find every acknowledged entry.
func (k *check) watchCopyCounts(config sharedlog.CopysetConfig) {
	r := k.run
	c := &copyCounts{
		config: config, requests: make(map[exchange]*sharedlog.Request), released: 1,
		sealed: make(map[sharedlog.Epoch]nodeSet), bridged: make(map[sharedlog.Epoch]nodeSet),
		holders:  make(map[sharedlog.Position]nodeSet),
		recovery: r.Checks.Always("a recovery has sealed, and is stored on, enough distinct nodes"),
		copied:   r.Checks.Always("a released position is on enough distinct nodes"),
	}
	digests := watchDigests(r)
	monitor.Sends(r, func(p *sim.Packet) {
		switch m := p.Msg.(type) {
		case *sharedlog.Request:
			c.recordRequest(p, m)
			digests.recordRequest(p, m)
		case *sharedlog.Response:
			if req := c.requests[exchange{p.To, p.From, m.ID}]; req != nil && m.Why == sharedlog.Accepted {
				c.recordResponse(p.From, req, m)
				digests.checkResponse(p, req, m)
			}
		}
	})
	sim.On(r.World, func(s *sim.Step, f sharedlog.Recovery) { c.checkRecovery(s.Node, f.Epoch) })

	trims := r.Checks.Always("a trim is on enough distinct nodes that every reader meets one")
	k.afterTrim = func(before sharedlog.Position) {
		asked := slices.DeleteFunc(slices.Clone(config.Storage), func(id sim.NodeID) bool { return digests.trimmed[id] < before })
		trims.Check(len(asked) >= config.Copies, func() string {
			return fmt.Sprintf("a trim below %d succeeds with acknowledgments from only %v; %d are required", before, asked, config.Copies)
		})
	}
}

func (c *copyCounts) recordRequest(p *sim.Packet, req *sharedlog.Request) {
	switch do := req.Do.(type) {
	case *sharedlog.Store:
		c.checkReleased(p.From, do.Released)
	case sharedlog.Seal, sharedlog.Trim, sharedlog.Append:
	default:
		return
	}
	c.requests[exchange{p.From, p.To, req.ID}] = req
}

func (c *copyCounts) recordResponse(from sim.NodeID, req *sharedlog.Request, answer *sharedlog.Response) {
	switch do := req.Do.(type) {
	case sharedlog.Seal:
		c.sealed[req.Epoch] = c.sealed[req.Epoch].with(from)
	case *sharedlog.Store:
		for _, stored := range do.Copies {
			c.holders[stored.At] = c.holders[stored.At].with(from)
			if stored.Bridge {
				c.bridged[req.Epoch] = c.bridged[req.Epoch].with(from)
			}
		}
	case sharedlog.Append:
		c.checkReleased(from, answer.At+1)
	}
}

func (c *copyCounts) checkRecovery(sequencer sim.NodeID, epoch sharedlog.Epoch) {
	meetsEveryCopyset := len(c.config.Storage) - c.config.Copies + 1
	switch sealed, bridged := c.sealed[epoch], c.bridged[epoch]; {
	case len(sealed) < meetsEveryCopyset:
		c.recovery.Violatef("%v begins epoch %d with digests from only %v; %d are required", sequencer, epoch, sealed, meetsEveryCopyset)
	case len(bridged) < c.config.Copies:
		c.recovery.Violatef("%v begins epoch %d with its bridge on only %v; %d are required", sequencer, epoch, bridged, c.config.Copies)
	default:
		c.recovery.Hold()
	}
}

// checkReleased checks the positions below end, which a sequencer declares to be safe.
func (c *copyCounts) checkReleased(sequencer sim.NodeID, end sharedlog.Position) {
	for ; c.released < end; c.released++ {
		if on := c.holders[c.released]; len(on) < c.config.Copies {
			c.copied.Violatef("%v releases position %d with acknowledgments from only %v; %d are required",
				sequencer, c.released, on, c.config.Copies)
			return
		}
		c.copied.Hold()
	}
}
