package aurora

import "github.com/seedbed-sim/seedbed/trace"

var words = &trace.Words{
	Says: []trace.Saying{
		{Match: `^Locked\{Epoch:(\d+)\}`, Say: "fences off writers older than epoch $1", About: []string{"epoch $1"}},
		{Match: `^Truncated\{Epoch:(\d+) Dropped:(\d+)\}`, Say: "adopts the history of epoch $1 and truncates $2 records", About: []string{"epoch $1"}},
		{Match: `^Filled\{Group:(\d+) Records:(\d+)\}`, Say: "fetches $2 records of group $1 from a peer"},
		{Match: `^Recovering\{Epoch:(\d+)\}`, Say: "starts recovery to become the writer in epoch $1", About: []string{"epoch $1"}},
		{Match: `^SteppedDown\{Epoch:(\d+)\}`, Say: "steps down as writer on seeing epoch $1", About: []string{"epoch $1"}},
		{Match: `^Wrote\{Epoch:(\d+) At:(\d+) Key:(\S+) Value:(\S+)\}`, Say: "writes $4 to $3 as record $2", About: []string{"record $2", "what $4"}},
		{Match: `^Acknowledged\{Epoch:(\d+) At:(\d+)\}`, Say: "acknowledges record $2 to a client as durable", About: []string{"record $2"}},
		{Match: `^Suspected\{Group:(\d+) Node:(\w+) For:(\w+)\}`, Say: "suspects $2 in group $1 and adds $3 as a standby"},
		{Match: `^Returned\{Group:(\d+) Node:(\w+)\}`, Say: "keeps $2 in group $1 now that it has returned"},
		{Match: `^Replaced\{Group:(\d+) Node:(\w+) By:(\w+)\}`, Say: "replaces $2 with $3 in group $1"},
	},
	Background: []string{`^beat$`, `^gossip$`, `^silence$`, `^proc$`, `^Gossip\{`, `^Stage`, `^Append\{.* Records:nil`, `^Ack\{`, `^Stream\{.* Records:nil`},
}
