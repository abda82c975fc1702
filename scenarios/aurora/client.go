package aurora

import (
	"errors"
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/models/aurora"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// patience is how long a client tries an operation.
const patience = 5 * time.Second

// client does operations one after the other.
type client struct {
	run    *harness.Run
	watch  *watch
	p      *sim.Proc
	volume *aurora.Client
	number int
}

func (c *client) runOps(ops []nemesis.Op) {
	key := c.run.Scenario.Space.Keys[0]
	for _, op := range c.run.Due(c.p, ops) {
		if op.Key != "" {
			key = op.Key
			c.runOp(op.Kind, op.Key, op.Value)
		}
	}
	for second := range c.run.TailSeconds(c.p) {
		for try := 0; ; try++ { // a write that nobody knows about is another one when it is tried again
			if second%2 == 0 && c.runOp("put", key, fmt.Sprintf("t%d.%d.%d", c.number, second, try)) || second%2 == 1 && c.runOp("get", key, "") {
				break
			}
		}
	}
}

// runOp is one operation. It is false if the client does not know what came of it.
func (c *client) runOp(kind, key, value string) bool {
	end := c.p.Elapsed() + patience
	switch kind {
	case "put":
		return c.writeKey(checkers.Put{Key: key, Text: value}, key, value, end)
	case "delete":
		return c.writeKey(checkers.Delete{Key: key}, key, "", end)
	case "get":
		op := c.p.Op(checkers.Get{Key: key})
		value, err := c.volume.Read(key, end)
		if err != nil {
			op.Fail() // it has changed nothing
			return false
		}
		op.OK(checkers.Value{Text: value, Found: value != ""})
		c.watch.checkRead(key, value)
	case "glance": // which may be old, and so is no operation of the history
		row, index, err := c.volume.Glance(key, end)
		if err != nil {
			return false
		}
		c.watch.checkRowAndIndex(key, row, index)
	}
	return true
}

func (c *client) writeKey(input any, key, value string, end time.Duration) bool {
	op := c.p.Op(input)
	err := c.volume.Write(key, value, end)
	switch {
	case err == nil:
		op.OK(nil)
	case errors.Is(err, aurora.ErrUnsure):
		op.Info()
	default:
		op.Fail()
	}
	if value != "" && !errors.Is(err, aurora.ErrUnsure) {
		c.watch.checkAnswer(key, value, err == nil)
	}
	return err == nil
}

// tailProgress is the progress of clients in the quiet tail: each of them tries until it has what it wants.
func tailProgress(r *harness.Run, idle func() bool) harness.Progress {
	answers := func() uint64 {
		return uint64(collect.Count(r.World.History(), func(op *sim.Op) bool { return op.Invoked >= r.QuietFrom() && op.Outcome == sim.OK }))
	}
	return harness.Progress{
		Budget:  30 * time.Second, // several recoveries, of which each may interrupt the one before
		Await:   func() (progress uint64, done bool) { return answers(), idle() },
		Waiting: func() string { return fmt.Sprintf("%d operations have succeeded and more are pending", answers()) },
		Nothing: r.Unanswered,
	}
}
