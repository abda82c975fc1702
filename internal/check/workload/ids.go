package workload

import (
	"errors"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/consistency"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Echo returns its argument. It tests a transport, or a proxy.
var Echo = &Workload{
	Name: "echo",
	Levels: []Level{{Name: "exact", Property: "an echo is what was sent", Fresh: true, Check: func(h *History) checkers.Result {
		return consistency.Echoes(h.Ops, func(op *sim.Op) string { return string(op.Input.(echoOf)) })
	}}},
	Operations: []*Operation{{
		OpKind: nemesis.OpKind{Kind: "echo", Weight: 4, Value: true}, ReadOnly: true, Stores: true, Returns: Value,
		Input:  func(r *Request) any { return echoOf(r.Value) },
		Output: func(_ *Request, result *Result) (any, error) { return result.Value, nil },
	}},
	ReadAll: func(c *Client, _ []string) {
		c.CallUntilOK(c.workload.Operation("echo").Request(nemesis.Op{Value: c.NewValue()}))
	},
}

// UniqueIDs generates identifiers, of which no two are equal.
var UniqueIDs = &Workload{
	Name: "unique-ids",
	Levels: []Level{{Name: "unique", Property: "no id is generated twice", Fresh: true, Check: func(h *History) checkers.Result {
		return consistency.UniqueIDs(h.Ops)
	}}},
	Operations: []*Operation{{
		// An id that is lost with its response does no harm, so generate is retried like a read.
		OpKind: nemesis.OpKind{Kind: "generate", Weight: 4}, ReadOnly: true, Stores: true, Returns: Value,
		Input: func(*Request) any { return generate{} },
		Output: func(_ *Request, result *Result) (any, error) {
			if result.Value == "" {
				return nil, errors.New("has no id")
			}
			return result.Value, nil
		},
	}},
}

type (
	echoOf   string
	generate struct{}
)

func (e echoOf) String() string { return "echo " + string(e) }
func (generate) String() string { return "generate" }
