package histories

import (
	"fmt"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// queue hands elements out.
type queue struct {
	names
	options  checkers.QueueOptions
	budget   int
	put      map[checkers.Enqueue]int // the line
	repeated bool                     // an element was put in more than once
	keyed    bool                     // there are many queues, each with a key
	batches  bool                     // a dequeue may take many elements
}

func (c *queue) parseInput(e *entry) (any, error) {
	key, v, err := c.names.splitKey(e, never)
	if err != nil {
		return nil, err
	}
	switch e.f {
	case "enqueue":
		name, ok := c.nameOf(v)
		if !ok {
			return nil, fmt.Errorf("enqueue of %s; it should be a number or a string, or [key element]", v)
		}
		o := checkers.Enqueue{Queue: key, Element: name}
		if line, again := c.put[o]; again && c.options.AtLeastOnce {
			return nil, fmt.Errorf("%s is enqueued, as in line %d; with --at-least-once, each should be enqueued once", name, line)
		} else if again {
			c.repeated = true
		}
		c.put[o] = e.line
		c.keyed = c.keyed || key != ""
		return o, nil
	case "dequeue", "drain":
		return checkers.Dequeue{Queue: key, All: e.f == "drain"}, nil
	}
	return nil, unknownOperation(e, "enqueue, dequeue, drain")
}

func (c *queue) parseOutput(e *entry, op *sim.Op) (any, error) {
	o, ok := op.Input.(checkers.Dequeue)
	if !ok {
		return nil, nil
	}
	v, err := c.resultValue(e, o.Queue)
	if err != nil {
		return nil, err
	}
	if e.f == "drain" {
		all, err := c.parseScalars(v)
		return checkers.Dequeued{Elements: all, Empty: true}, err
	}
	if v.kind() == list && (o.Queue != "" || !c.keyed) {
		c.batches = true
		all, err := c.parseScalars(v)
		return checkers.Dequeued{Elements: all, Empty: len(all) == 0}, err
	}
	if v.isNull() {
		return checkers.Dequeued{Empty: true}, nil
	}
	name, ok := c.nameOf(v)
	if _, put := c.put[checkers.Enqueue{Queue: o.Queue, Element: name}]; !put && (v.isWord("empty") || v.isWord("exhausted")) {
		return checkers.Dequeued{Empty: true}, nil
	}
	if !ok {
		return nil, fmt.Errorf("dequeue of %s; it should be a number or a string, a list of these, or nil where the queue is empty", v)
	}
	return checkers.Dequeued{Elements: []string{name}}, nil
}

func (c *queue) checkHistory(ops []*sim.Op) checkers.Result {
	if c.batches { // one whose answer got lost may have taken many
		for _, op := range ops {
			if o, ok := op.Input.(checkers.Dequeue); ok && op.Outcome != sim.OK {
				o.All = true
				op.Input = o
			}
		}
	}
	if c.repeated {
		return repeatedQueue(c.options.FIFO, c.budget, ops)
	}
	return checkers.Queue(c.options, ops)
}

func (c *queue) findGap(ops []*sim.Op) gap {
	return evidence{write: "enqueue", read: "dequeue"}.findGap(ops)
}
