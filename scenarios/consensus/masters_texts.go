package consensus

import (
	"fmt"
	"math/big"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/models/masters"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

const seenOrCovered = "an acknowledged write is seen, or covered by a later one"

var lastWriterWins = &harness.Scenario{
	Name:    "consensus/last-writer-wins",
	Doc:     "A demonstration: with skewed clocks, last-writer-wins keeps the value that a client read and drops its update.",
	Anomaly: kit.Always(seenOrCovered),
	Space: clocksOnly(masterSpace("consensus/last-writer-wins",
		nemesis.OpKind{Kind: "write", Weight: 1, Key: true, Value: true},
	)),
	Tail:  time.Second,
	Words: masterWords,
	Build: buildRegisters,
	Fits:  textsDiffer,
}

var vectorClocks = &harness.Scenario{
	Name: "consensus/vector-clocks",
	Doc:  "Multi-master replication with vector clocks: concurrent writes remain siblings until a client merges them.",
	Space: masterSpace("consensus/vector-clocks",
		nemesis.OpKind{Kind: "merge", Weight: 4, Key: true, Value: true},
		nemesis.OpKind{Kind: "write", Weight: 1, Key: true, Value: true},
		nemesis.OpKind{Kind: "read", Weight: 1, Key: true},
	),
	Tail:   time.Second,
	Words:  masterWords,
	Build:  buildSiblings,
	Fits:   textsDiffer,
	Floors: masterFloors,
}

// clocksOnly leaves a space only wrong clocks, so that nothing else goes wrong.
func clocksOnly(s nemesis.Space) nemesis.Space {
	s.Links = kit.SteadyLinks()
	s.ClientLinks, s.Storms, s.Swarm = nil, nemesis.Range[int]{}, false
	s.Faults = []nemesis.FaultKind{
		{Kind: "clock_jump", Count: nemesis.Range[int]{Min: 1, Max: 3}},
		{Kind: "clock_drift", Count: nemesis.Range[int]{Min: 1, Max: 3}},
	}
	return s
}

// textsDiffer refuses plans in which a text does not tell who wrote it.
func textsDiffer(p nemesis.Plan) error {
	written := make(map[string]bool)
	for i, op := range p.Ops {
		if op.Kind == "read" {
			continue
		}
		if op.Value == "" || written[op.Value] {
			return fmt.Errorf("ops[%d].value: %q is empty or already used by an earlier operation", i, op.Value)
		}
		written[op.Value] = true
	}
	return nil
}

// texts are all that clients write, each a text of its own, and which came before which.
type texts struct {
	number map[string]int
	text   []string
	past   []*big.Int // by number: what the text's client had seen, and what came before that, a bit each
}

func newTexts() texts { return texts{number: make(map[string]int)} }

// recordWrite notes that a client is about to write a text, and what it has seen.
func (t *texts) recordWrite(text string, seen *big.Int) {
	t.number[text] = len(t.text)
	t.text, t.past = append(t.text, text), append(t.past, seen)
}

// withAncestors is a set, and also a text and what came before it.
func (t *texts) withAncestors(set *big.Int, text string) *big.Int {
	n := t.number[text]
	with := new(big.Int).Or(set, t.past[n])
	return with.SetBit(with, n, 1)
}

// formatSet is a set in words.
func (t *texts) formatSet(set *big.Int) string {
	var list []string
	for n, text := range t.text {
		if set.Bit(n) == 1 {
			list = append(list, text)
		}
	}
	return strings.Join(list, ", ")
}

// place is a key at a node.
type place struct {
	node sim.NodeID
	key  string
}

// registers are what is known of masters where the last writer wins.
type registers struct {
	texts
	now   map[place]string   // what a master has
	had   map[place][]string // what it has or had, or has acknowledged
	acked map[string]bool
	knows map[place]*big.Int // what a client has seen, and what came before that

	seen *checkers.Property
}

func buildRegisters(r *harness.Run) {
	g := &registers{
		texts: newTexts(), now: make(map[place]string), had: make(map[place][]string), acked: make(map[string]bool), knows: make(map[place]*big.Int),
		seen: r.Checks.Always(seenOrCovered),
	}
	addMasters(r, g.checkValue, g.runOp)
}

func (g *registers) checkValue(at sim.NodeID, k masters.Kept[masters.Register]) {
	if text := k.Value.Text; text != "" {
		master := place{at, k.Key}
		g.now[master], g.had[master] = text, append(g.had[master], text)
		g.checkLostUpdate(master)
	}
}

// runOp writes, and looks at what is there then. That comes before the client's next write.
func (g *registers) runOp(c *masterClient[masters.Register], op nemesis.Op) {
	master, client := place{c.anyMaster(), op.Key}, place{c.ID(), op.Key}
	g.recordWrite(op.Value, collect.Entry(g.knows, client))
	call := c.Op(op)
	found, ok := c.sendRequest(master.node, op.Key, masters.Overwrite{Text: op.Value})
	if !ok {
		call.Info()
		return
	}
	call.OK(found.Text)
	g.acked[op.Value], g.had[master] = true, append(g.had[master], op.Value)
	g.checkLostUpdate(master)
	g.knows[client] = g.withAncestors(g.withAncestors(g.knows[client], op.Value), found.Text)
}

// checkLostUpdate finds what a master has dropped for something that came before it.
func (g *registers) checkLostUpdate(master place) {
	now := g.now[master]
	for _, lost := range g.had[master] {
		if g.acked[lost] && g.past[g.number[lost]].Bit(g.number[now]) == 1 {
			g.seen.Violatef("%v keeps %s in %s instead of %s, whose writer had already seen it", master.node, now, master.key, lost)
			return
		}
	}
	g.seen.Hold()
}

// siblings are what is known of masters that have them.
type siblings struct {
	texts
	had      map[place]*big.Int // what a master has or had, and what came before that
	replaced map[place]*big.Int // of these, what came before another

	stays, gone, wrote, came, merged *checkers.Property
	many, blind                      func() // situations
}

func buildSiblings(r *harness.Run) {
	g := &siblings{
		texts: newTexts(), had: make(map[place]*big.Int), replaced: make(map[place]*big.Int),
		stays:  r.Checks.Always("an acknowledged write is there, or one that had seen it"),
		gone:   r.Checks.Always("what was replaced does not come back"),
		wrote:  r.Checks.Always("nothing appears that nobody wrote"),
		came:   r.Checks.Sometimes("siblings came about"),
		merged: r.Checks.Sometimes("a client merged siblings"),
		many:   r.Situation("there are more than two siblings"),
		blind:  r.Situation("a client writes without a look at what is there"),
	}
	for _, key := range keysOf(r.Plan) {
		for _, id := range r.Servers() {
			g.had[place{id, key}], g.replaced[place{id, key}] = new(big.Int), new(big.Int)
		}
	}
	watchReturns[masters.Siblings](r)
	addMasters(r, g.checkValue, g.runOp)
}

func (g *siblings) checkValue(at sim.NodeID, k masters.Kept[masters.Siblings]) {
	master, now := place{at, k.Key}, new(big.Int)
	replaced := g.replaced[master]
	for _, v := range k.Value.Versions {
		n, ok := g.number[v.Text]
		if !ok {
			g.wrote.Violatef("%v has %q in %s", at, v.Text, k.Key)
			return
		}
		g.wrote.Hold()
		now.SetBit(now, n, 1)
		replaced.Or(replaced, g.past[n])
	}
	if again := new(big.Int).And(now, replaced); again.Sign() > 0 {
		g.gone.Violatef("%v keeps %s in %s, although it has stored a value that supersedes it", at, g.formatSet(again), k.Key)
		return
	}
	g.gone.HoldFor(len(k.Value.Versions))
	all := new(big.Int).Or(now, replaced)
	if lost := new(big.Int).AndNot(g.had[master], all); lost.Sign() > 0 {
		g.stays.Violatef("%v had %s in %s, but now has only %s", at, g.formatSet(lost), k.Key, g.formatSet(now))
		return
	}
	g.stays.HoldIf(g.had[master].Sign() > 0)
	g.had[master] = all
	g.came.HoldIf(len(k.Value.Versions) > 1)
	if len(k.Value.Versions) > 2 {
		g.many()
	}
}

// runOp reads, merges what it finds, and writes what comes of that to any master. A few operations write without a look.
func (g *siblings) runOp(c *masterClient[masters.Siblings], op nemesis.Op) {
	call := c.Op(op)
	var found masters.Siblings
	if op.Kind != "write" {
		var ok bool
		if found, ok = c.sendRequest(c.anyMaster(), op.Key, nil); !ok {
			call.Fail()
			return
		}
	}
	if op.Kind == "read" {
		call.OK(found)
		return
	}
	seen := new(big.Int)
	for _, v := range found.Versions {
		seen = g.withAncestors(seen, v.Text)
	}
	g.recordWrite(op.Value, seen)
	master := place{c.anyMaster(), op.Key}
	if op.Kind == "write" && g.had[master].Sign() > 0 {
		g.blind()
	}
	left, ok := c.sendRequest(master.node, op.Key, masters.Write{Context: found.Context, Text: op.Value})
	if !ok {
		call.Info()
		return
	}
	call.OK(left)
	g.stays.Check(g.had[master].Bit(g.number[op.Value]) == 1, func() string {
		return fmt.Sprintf("%v acknowledged %s in %s, but does not have it", master.node, op.Value, op.Key)
	})
	g.merged.HoldIf(len(found.Versions) > 1)
}
