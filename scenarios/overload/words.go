package overload

import "github.com/seedbed-sim/seedbed/trace"

var words = &trace.Words{
	Says: []trace.Saying{
		{Match: `^Served\{Asked:\[(\d+) (\d+)\] Good:\[(\d+) (\d+)\]`, Say: "has served $3 of $1 high-priority requests and $4 of $2 others"},
	},
	Background: []string{`^report$`},
}
