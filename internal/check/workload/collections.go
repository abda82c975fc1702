package workload

import (
	"slices"
	"strconv"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/consistency"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Set is a set that only grows, for each key.
var Set = &Workload{
	Name: "set", Levels: objectLevels("sets keep what was added", consistency.Sets),
	Operations: []*Operation{
		{
			OpKind: nemesis.OpKind{Kind: "add", Weight: 3, Key: true, Value: true}, Stores: true,
			Input: func(r *Request) any { return checkers.SetAdd{Set: r.Key, Element: r.Value} },
		}, {
			OpKind: nemesis.OpKind{Kind: "read", Weight: 2, Key: true}, ReadOnly: true, Returns: Elements,
			Input:  func(r *Request) any { return checkers.SetRead{Set: r.Key} },
			Output: func(_ *Request, result *Result) (any, error) { return checkers.Elements(result.elements()), nil },
		},
	},
}

// Counter is a counter for each key. An addition is of 1, unless the plan has an amount.
var Counter = &Workload{
	Name: "counter", Levels: objectLevels("each addition counts once", consistency.Counters),
	Operations: []*Operation{
		{
			OpKind: nemesis.OpKind{Kind: "add", Weight: 3, Key: true}, Stores: true,
			Prepare: func(r *Request, arg string) {
				var err error
				if r.Amount, err = strconv.ParseInt(arg, 10, 64); err != nil {
					r.Amount = 1
				}
			},
			Input: func(r *Request) any { return checkers.Add{Key: r.Key, Delta: r.Amount} },
		}, {
			OpKind: nemesis.OpKind{Kind: "read", Weight: 2, Key: true}, ReadOnly: true, Returns: Number,
			Input:  func(r *Request) any { return checkers.Total{Key: r.Key} },
			Output: func(_ *Request, result *Result) (any, error) { return checkers.Sum(result.Number), nil },
		},
	},
}

// Queue is a queue for each key.
var Queue = &Workload{
	Name: "queue", ReadAll: drainQueues,
	Levels: []Level{
		queueLevel("fifo", "queues deliver each element once, in order", checkers.QueueOptions{FIFO: true}),
		queueLevel("exactly-once", "queues deliver each element once", checkers.QueueOptions{}),
		queueLevel("at-least-once", "queues deliver each element", checkers.QueueOptions{AtLeastOnce: true}),
	},
	Operations: []*Operation{
		{
			OpKind: nemesis.OpKind{Kind: "enqueue", Weight: 3, Key: true, Value: true}, Stores: true, Needs: "dequeue",
			Input: func(r *Request) any { return checkers.Enqueue{Queue: r.Key, Element: r.Value} },
		}, {
			OpKind: nemesis.OpKind{Kind: "dequeue", Weight: 2, Key: true}, Returns: Value,
			Input: func(r *Request) any { return checkers.Dequeue{Queue: r.Key} },
			Output: func(_ *Request, result *Result) (any, error) {
				if result.Value == "" {
					return checkers.Dequeued{Empty: true}, nil
				}
				return checkers.Dequeued{Elements: []string{result.Value}}, nil
			},
		},
	},
}

// drainQueues dequeues until each queue is empty. One that never is keeps the client from being served.
func drainQueues(c *Client, keys []string) {
	for _, key := range keys {
		for {
			result, outcome := c.Call(Request{Kind: "dequeue", Key: key})
			if outcome == sim.OK && result.Value == "" {
				break
			}
			if outcome != sim.OK {
				c.MoveOn()
			} else {
				c.Sleep(retryPause / 10) // a queue that never empties must let time pass
			}
		}
	}
}

func queueLevel(name, property string, o checkers.QueueOptions) Level {
	return Level{Name: name, Property: property, Fresh: o.FIFO, Check: func(h *History) checkers.Result {
		if o.FIFO {
			return checkers.Queue(o, h.Ops)
		}
		// A queue without order may hide an element for a while, for example until its delivery times out.
		return checkers.Queue(o, slices.DeleteFunc(slices.Clone(h.Ops), func(op *sim.Op) bool {
			out, _ := op.Output.(checkers.Dequeued)
			return out.Empty && !h.Final(op)
		}))
	}}
}
