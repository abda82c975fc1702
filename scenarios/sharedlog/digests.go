package sharedlog

import (
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/sharedlog"
	"github.com/seedbed-sim/seedbed/sim"
)

// digests checks that a copyset node tells a new sequencer all that it has stated before, whatever it has been through since:
// crashes, trims, and rewrites of its journal.
type digests struct {
	complete *checkers.Property

	copies  [][]sharedlog.Epoch                   // by node and position: the epoch of its copy; 0: none
	trimmed []sharedlog.Position                  // by node: the highest trim that it has acknowledged
	ended   []sharedlog.Epoch                     // by node: the latest epoch whose bridge it has dropped
	latest  map[sharedlog.Position]sharedlog.Copy // the copy of the latest epoch that was sent to any node
	owed    map[exchange]sharedlog.Known          // by seal: what the node knew before the seal was sent
}

func watchDigests(r *harness.Run) *digests {
	d := &digests{
		complete: r.Checks.Always("a digest has all that its node has stored and trimmed"),
		copies:   make([][]sharedlog.Epoch, r.Plan.Nodes+1),
		trimmed:  make([]sharedlog.Position, r.Plan.Nodes+1),
		ended:    make([]sharedlog.Epoch, r.Plan.Nodes+1),
		latest:   make(map[sharedlog.Position]sharedlog.Copy),
		owed:     make(map[exchange]sharedlog.Known),
	}
	sim.On(r.World, func(s *sim.Step, f sharedlog.Stored) {
		copies := &d.copies[s.Node]
		for sharedlog.Position(len(*copies)) <= f.At {
			*copies = append(*copies, 0)
		}
		(*copies)[f.At] = max((*copies)[f.At], f.Epoch)
	})
	return d
}

func (d *digests) recordRequest(p *sim.Packet, req *sharedlog.Request) {
	switch do := req.Do.(type) {
	case sharedlog.Seal:
		d.owed[exchange{p.From, p.To, req.ID}] = sharedlog.Known{Released: d.trimmed[p.To], Ended: d.ended[p.To]}
	case *sharedlog.Store:
		for _, c := range do.Copies {
			if c.By > d.latest[c.At].By {
				d.latest[c.At] = *c
			}
		}
	}
}

func (d *digests) checkResponse(p *sim.Packet, req *sharedlog.Request, answer *sharedlog.Response) {
	switch do := req.Do.(type) {
	case sharedlog.Trim:
		d.recordTrim(p.From, do.Before)
	case sharedlog.Seal:
		d.checkDigest(p.From, req.Epoch, answer.Result.(*sharedlog.Digest), d.owed[exchange{p.To, p.From, req.ID}])
	}
}

func (d *digests) recordTrim(node sim.NodeID, before sharedlog.Position) {
	for at := d.trimmed[node]; at < min(before, sharedlog.Position(len(d.copies[node]))); at++ {
		if c := d.latest[at]; c.Bridge && c.By == d.copies[node][at] {
			d.ended[node] = max(d.ended[node], c.By)
		}
	}
	d.trimmed[node] = max(d.trimmed[node], before)
}

func (d *digests) checkDigest(node sim.NodeID, epoch sharedlog.Epoch, digest *sharedlog.Digest, owed sharedlog.Known) {
	if digest.Released < owed.Released || digest.Ended < owed.Ended {
		d.complete.Violatef("%v sends %v, but has trimmed below %d, with the bridge of epoch %d", node, digest, owed.Released, owed.Ended)
		return
	}
	for at := digest.Released; at < sharedlog.Position(len(d.copies[node])); at++ {
		by := d.copies[node][at]
		if by == 0 || by >= epoch { // a copy of a later epoch may have come after the seal
			continue
		}
		if !slices.ContainsFunc(digest.Copies, func(c *sharedlog.Copy) bool { return d.isIntact(c, at, by) }) {
			d.complete.Violatef("%v sends %v without its copy of position %d from epoch %d", node, digest, at, by)
			return
		}
		d.complete.Hold()
	}
}

// isIntact reports whether c is the copy of a position that a node has stored in an epoch, or a later one.
func (d *digests) isIntact(c *sharedlog.Copy, at sharedlog.Position, by sharedlog.Epoch) bool {
	sent := d.latest[at]
	return c.At == at && c.By >= by && (c.By != sent.By || c.Bridge == sent.Bridge && c.Entry.ID == sent.Entry.ID)
}
