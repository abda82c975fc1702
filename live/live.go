package live

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/sim"
)

// Config is what one process runs.
type Config struct {
	// Nodes are those that run here. Each has its id to itself in the whole system.
	Nodes []sim.NodeID
	// New makes a node, at each start of the process.
	New func(id sim.NodeID) sim.Node
	// Folder gets a folder for the files of each node, such as n1. "": none of them uses a disk.
	Folder string
	// Transport connects the nodes with those of other processes; nil: there are none.
	Transport Transport
	// Observers see each step of the nodes here. If one has a method Flush() error, that is called before anybody else hears of what it
	// has seen.
	Observers []sim.Observer
}

// Packet is a message on its way.
type Packet struct {
	From, To sim.NodeID
	Msg      sim.Message
}

// Transport carries packets to other processes, and from them. Like a simulated network it may lose them, deliver them late, or twice.
type Transport interface {
	// Run works until ctx is done, and returns nil then; an error ends the process. It hands what comes for these nodes to receive,
	// from any goroutine. That may wait, if more comes than the nodes can handle.
	Run(ctx context.Context, nodes []sim.NodeID, receive func(Packet)) error
	// Send takes packets, and does not wait for the network. It may be called before Run. Messages are not changed any more; the slice is.
	Send([]Packet)
}

// highest bounds ids: a host has a little memory for each id below that of its last node.
const highest = 1 << 20

// Run runs nodes until ctx is done, and returns nil then. An error says why they cannot run, or go on.
func Run(ctx context.Context, c Config) error {
	p := &process{Config: c, began: time.Now()}
	defer p.close()
	if err := p.boot(); err != nil {
		return err
	}
	ctx, end := context.WithCancel(ctx)
	var carrier sync.WaitGroup
	var failure error // of the transport
	if c.Transport != nil {
		carrier.Go(func() {
			defer end()
			failure = c.Transport.Run(ctx, p.Nodes, p.inbox.receive)
		})
	}
	err := p.run(ctx)
	end()
	p.inbox.close()
	carrier.Wait()
	return cmp.Or(err, failure)
}

// process is what Run works on.
type process struct {
	Config
	began  time.Time // time 0 of the host
	host   *sim.Host
	offset time.Duration // of the nodes' wall clocks from the host's time
	inbox  inbox
	sent   []Packet // since the last release
	away   []Packet // scratch
	disks  []*disk
}

// boot makes all that nodes need, and boots them.
func (p *process) boot() error {
	p.Nodes = slices.Sorted(slices.Values(p.Nodes))
	switch {
	case len(p.Nodes) == 0:
		return errors.New("live: Config.Nodes is empty: name at least one node")
	case p.Nodes[0] < 1 || p.Nodes[len(p.Nodes)-1] > highest:
		return fmt.Errorf("live: Config.Nodes has %v to %v; ids are from n1 to n%d", p.Nodes[0], p.Nodes[len(p.Nodes)-1], highest)
	case len(slices.Compact(slices.Clone(p.Nodes))) < len(p.Nodes):
		return fmt.Errorf("live: Config.Nodes has a duplicate: %v", p.Nodes)
	case p.New == nil:
		return errors.New("live: Config.New is nil: set it to a function that creates a node")
	}
	p.inbox.open(p.Nodes)
	storage := make(map[sim.NodeID]sim.Storage)
	for _, id := range p.Nodes {
		if p.Folder == "" {
			storage[id] = noDisk{id}
			continue
		}
		d, err := openDisk(filepath.Join(p.Folder, id.String()), (*os.File).Sync)
		if err != nil {
			return fmt.Errorf("live: the disk of %s: %w", id, err)
		}
		p.disks = append(p.disks, d)
		storage[id] = d
	}
	c := sim.Config{
		Seed:    randomSeed(),
		Network: (*network)(p),
		Disk:    func(id sim.NodeID) sim.Storage { return storage[id] },
	}
	if len(p.Observers) > 0 {
		c.Observer = observers(p.Observers)
	}
	p.host = sim.NewHost(c)
	for _, id := range p.Nodes {
		p.host.Add(id, p.New)
	}
	p.setClocks()
	// All boot at time 0, before anything else happens: a client may have calls that are due then.
	w := p.host.World
	w.At(0, func() {
		for _, id := range p.Nodes {
			w.Restart(id)
		}
	})
	p.host.Step(0)
	return nil
}

func randomSeed() uint64 {
	var b [8]byte
	rand.Read(b[:]) // it never fails
	return binary.LittleEndian.Uint64(b[:])
}

// run handles inputs, and lets their effects leave, until ctx is done.
func (p *process) run(ctx context.Context) error {
	var packets []Packet
	for {
		if err := p.releaseEffects(); err != nil {
			return err
		}
		if len(packets) == 0 {
			packets = p.inbox.take(ctx, time.Duration(p.host.Next()-p.now()))
		}
		if ctx.Err() != nil {
			return nil
		}
		p.setClocks()
		for end := p.now().Add(patience); p.now() < end; {
			due := p.host.Step(p.now())
			if len(packets) > 0 {
				next := packets[0]
				packets = packets[1:]
				p.host.Receive(p.now(), next.From, next.To, next.Msg)
			} else if !due {
				break
			}
		}
	}
}

// patience is how long nodes may go on before what they have done leaves.
const patience = 5 * time.Millisecond

// now is the time of the host.
func (p *process) now() clock.Time { return clock.Time(time.Since(p.began)) }

// setClocks has the nodes' wall clocks follow the machine's, which may be set at any time.
func (p *process) setClocks() {
	now := time.Now()
	offset := time.Duration(now.UnixNano()) - now.Sub(p.began)
	jump := offset - p.offset
	if jump.Abs() < time.Millisecond {
		return
	}
	p.offset = offset
	for _, id := range p.Nodes {
		p.host.World.Clock(id, func(s *clock.Skew, _ clock.Time) { s.Jump(jump) })
	}
}

// releaseEffects lets all leave that handlers have done since the last time. Nobody may hear of what the disk does not have, nor of an
// operation that the observer has not written down.
func (p *process) releaseEffects() error {
	if v := p.host.World.Violation(); v != nil {
		return fmt.Errorf("live: %s panicked: %s\n%s", v.Node, v.Detail, v.Stack)
	}
	for _, d := range p.disks {
		if err := d.commitSyncs(); err != nil {
			return fmt.Errorf("live: %w", err)
		}
	}
	for _, o := range p.Observers {
		if o, ok := o.(interface{ Flush() error }); ok {
			if err := o.Flush(); err != nil {
				return fmt.Errorf("live: an observer: %w", err)
			}
		}
	}
	p.away = p.away[:0]
	for _, packet := range p.sent {
		if !p.inbox.put(packet) {
			p.away = append(p.away, packet)
		}
	}
	if len(p.away) > 0 && p.Transport != nil {
		p.Transport.Send(p.away)
	}
	clear(p.sent)
	clear(p.away)
	p.sent = p.sent[:0]
	for _, d := range p.disks {
		d.completeSyncs()
	}
	return nil
}

func (p *process) close() {
	if p.host != nil {
		p.host.World.Close()
	}
	for _, d := range p.disks {
		d.close()
	}
}

// network is the process as the host sees it.
type network process

// Send keeps a packet until release.
func (n *network) Send(p *sim.Packet) { n.sent = append(n.sent, Packet{p.From, p.To, p.Msg}) }

// Arrive is never asked, as nothing arrives by the host's own means.
func (n *network) Arrive(*sim.Packet) sim.Arrival { return sim.Arrival{} }

// observers are many as one.
type observers []sim.Observer

func (all observers) Step(s *sim.Step) {
	for _, o := range all {
		o.Step(s)
	}
}

func (all observers) Log(id sim.NodeID, text string) {
	for _, o := range all {
		o.Log(id, text)
	}
}

func (all observers) Settled(n uint64, id sim.NodeID, state any) {
	for _, o := range all {
		o.Settled(n, id, state)
	}
}
