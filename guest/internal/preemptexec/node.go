// Package preemptexec executes a preemptplan.Schedule: it decides which goroutines are preempted and when they resume. It
// knows nothing of WebAssembly or of Go's runtime; package guest reports their events and carries out the decisions.
//
// Every strategy is expressed by one action: a goroutine is set aside until the runtime has nothing else to run. A run
// is therefore determined by the list of these switches, in the order in which they end.
package preemptexec

import (
	"time"

	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/sim"
)

// Config describes one machine in one run.
type Config struct {
	Schedule   *preemptplan.Schedule
	Seed       uint64
	Name       string                     // as switches name the machine
	MayHold    func(d time.Duration) bool // whether a hold of this length may begin now
	Log        *preemptplan.Log           // may be nil
	LockEvents bool                       // see ClassifyLock
}

// Node is the state of a schedule that outlives a machine's processes.
type Node struct {
	Config
	isReplay bool // only listed switches are made
	draws    sim.Stream
	sites    sim.Stream    // indexed by a site's hash
	visits   map[visit]int // keys have the number 0
	listed   map[visit]int // indexes of Schedule.Switches
	current  *Scheduler
}

// visit identifies a switch point in a way that switches of other goroutines seldom change.
type visit struct {
	goroutine int64
	site      uint64
	number    int
}

// NewNode returns nil if the machine needs no switch points.
func NewNode(c Config) *Node {
	isReplay := c.Schedule == nil || len(c.Schedule.Switches) > 0
	if c.Schedule == nil {
		if !c.LockEvents {
			return nil
		}
		c.Schedule = new(preemptplan.Schedule)
	}
	n := &Node{Config: c, isReplay: isReplay, visits: map[visit]int{}, listed: map[visit]int{}}
	n.Reseed(c.Seed)
	for i, s := range c.Schedule.Switches {
		if s.Node == c.Name {
			n.listed[visit{s.Goroutine, NewSite(s.Site).hash, s.Visit}] = i
		}
	}
	return n
}

// NewPassiveNode returns a node that never switches, for a process whose switch points are only observed.
func NewPassiveNode() *Node {
	n := NewNode(Config{Schedule: new(preemptplan.Schedule)})
	n.isReplay = true
	return n
}

// Reseed replaces all later draws.
func (n *Node) Reseed(seed uint64) {
	n.draws = sim.NewStream(seed, "switches of "+n.Name, uint64(n.Schedule.Salt))
	n.sites = sim.NewStream(seed, "sites of holds", uint64(n.Schedule.Salt))
}

// RenewBudgets gives the next test as many switches and holds as the first had.
func (n *Node) RenewBudgets() {
	if n.current != nil { // a native program may lack switch points
		n.current.budgets = budgets{}
	}
}

// CPUTime is the virtual CPU time of the latest process.
func (n *Node) CPUTime() time.Duration {
	if n.current == nil {
		return 0
	}
	return n.current.clock.CPUTime()
}

func (n *Node) countVisit(p Point) visit {
	v := visit{goroutine: p.ID, site: p.Site.hash}
	if n.Log != nil || len(n.listed) > 0 {
		n.visits[v]++
		v.number = n.visits[v]
	}
	return v
}
