package consensus

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/masters"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

var crdt = &harness.Scenario{
	Name: "consensus/crdt",
	Doc:  "Multi-master shopping carts as CRDTs: an add wins over a concurrent remove, and each point counts once.",
	Space: masterSpace("consensus/crdt",
		nemesis.OpKind{Kind: "add", Weight: 3, Key: true, Arg: kit.OneOf(items)},
		nemesis.OpKind{Kind: "remove", Weight: 2, Key: true, Arg: kit.OneOf(items)},
		nemesis.OpKind{Kind: "points", Weight: 2, Key: true, Arg: anyPoints},
	),
	Tail:   time.Second,
	Words:  masterWords,
	Build:  buildCarts,
	Judge:  judgeCarts,
	Fits:   cartArgsFit,
	Floors: masterFloors,
}

var items = []string{"bread", "rice", "tea"}

// anyPoints is a number of points that a customer gets, or spends.
func anyPoints(_ nemesis.Op, _ []nemesis.Op, below func(int) int) string {
	return strconv.Itoa(below(20) - 8)
}

func cartArgsFit(p nemesis.Plan) error {
	return harness.ArgsAre(p, "an item, or for points a number", func(op nemesis.Op) bool {
		if op.Kind == "points" {
			_, err := strconv.ParseInt(op.Arg, 10, 32)
			return err == nil
		}
		return op.Arg != ""
	})
}

// carts are what is known of masters that have them.
type carts struct {
	asked  map[updateID]nemesis.Op
	now    map[place]masters.Cart // what a master has
	took   map[item]string        // the kind of the operation that took an item out of a master's cart
	rivals map[item]bool          // that were added by a master which had not heard of a remove
	points map[string]int64       // by key

	wins, out, counts, won *checkers.Property
	again, vain            func() // situations
}

// item is one in a cart. To add it again makes another one of it.
type item struct {
	key string
	dot clock.Component
}

func buildCarts(r *harness.Run) {
	g := &carts{
		asked: make(map[updateID]nemesis.Op), now: make(map[place]masters.Cart), took: make(map[item]string), rivals: make(map[item]bool),
		points: make(map[string]int64),
		wins:   r.Checks.Always("an item is gone only if somebody took it out who had seen it"),
		out:    r.Checks.Always("an item that was taken out stays out"),
		counts: r.Checks.Always("each point counts once"),
		won:    r.Checks.Sometimes("an add won over a remove that had not seen it"),
		again:  r.Situation("an item is added that is there"),
		vain:   r.Situation("a remove finds no such item"),
	}
	r.State = g
	watchReturns[masters.Cart](r)
	addMasters(r, g.checkValue, g.runOp)
}

func (g *carts) checkValue(at sim.NodeID, k masters.Kept[masters.Cart]) {
	master := place{at, k.Key}
	was, is := g.now[master].Items.Versions, k.Value.Items.Versions
	g.now[master] = k.Value
	op := g.asked[updateID{k.Client, k.Request}] // none after a merge
	if op.Kind == "points" {
		g.points[k.Key] += int64(kit.Number(op.Arg))
	}
	there, rival := false, false
	for _, v := range was {
		i := item{k.Key, v.Dot}
		if v.Text == op.Arg {
			there, rival = true, rival || g.took[i] == "remove"
			g.took[i] = op.Kind
		}
		if g.took[i] == "" && !slices.Contains(is, v) {
			g.wins.Violatef("%v lost %s from %s, although no client removed it", at, v.Text, k.Key)
			return
		}
	}
	switch {
	case op.Kind == "add" && there:
		g.again()
	case op.Kind == "remove" && !there:
		g.vain()
	}
	added := false
	for _, v := range is {
		switch i := (item{k.Key, v.Dot}); {
		case slices.Contains(was, v):
		case op.Kind == "add":
			g.rivals[i], added = rival, true
		case g.rivals[i]:
			g.won.Hold()
		}
	}
	g.wins.HoldFor(len(was))
	if op.Kind != "add" {
		return
	}
	g.wins.Check(added, func() string {
		return fmt.Sprintf("%v added %s to %s in such a way that removing the earlier add also removes this one", at, op.Arg, k.Key)
	})
}

func (g *carts) runOp(c *masterClient[masters.Cart], op nemesis.Op) {
	var update masters.Update[masters.Cart]
	switch op.Kind {
	case "add":
		update = masters.AddItem{Item: op.Arg}
	case "remove":
		update = masters.RemoveItem{Item: op.Arg}
	case "points":
		update = masters.AddPoints{N: int64(kit.Number(op.Arg))}
	}
	call := c.Op(op)
	g.asked[updateID{c.ID(), c.asked + 1}] = op
	if found, ok := c.sendRequest(c.anyMaster(), op.Key, update); ok {
		call.OK(found)
	} else {
		call.Info()
	}
}

// judgeCarts looks at what masters have together. In the end that is what each of them has, but for an update that was late.
func judgeCarts(r *harness.Run) {
	g := r.State.(*carts)
	for _, key := range keysOf(r.Plan) {
		var cart masters.Cart
		for _, id := range r.Servers() {
			cart = cart.Merge(g.now[place{id, key}])
		}
		for _, v := range cart.Items.Versions {
			g.out.Check(g.took[item{key, v.Dot}] == "", func() string { return fmt.Sprintf("%s is in %s, although it was removed", v.Text, key) })
		}
		g.counts.Check(cart.Points.Sum() == g.points[key], func() string {
			return fmt.Sprintf("%s has %d points, but clients added %d", key, cart.Points.Sum(), g.points[key])
		})
	}
}
