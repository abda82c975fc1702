package sharedlog

import "github.com/seedbed-sim/seedbed/trace"

// words are those of shared logs. No log is drawn: nodes get positions in any order, and each has but some.
var words = &trace.Words{
	Says: []trace.Saying{
		{Match: `^Stored\{(\d+)/(\d+) filled\}$`, Say: "fills the hole at position $2 in epoch $1", About: []string{"position $2"}},
		{Match: `^Stored\{(\d+)/(\d+) ([^+]*)(?:\+\d+)?\}$`, Say: "stores $3 at position $2 in epoch $1", About: []string{"position $2", "what $3"}},
		{Match: `^Saw\{(\d+) hole`, Say: "skips position $1 as a filled hole", About: []string{"position $1"}},
		{Match: `^Saw\{(\d+) (\S+)\}$`, Say: "reads $2 at position $1", About: []string{"position $1", "what $2"}},
		{Match: `^Kept\{(\d+) (\S+), not (\S+)\}$`, Say: "refuses to overwrite $2 with $3 at position $1", About: []string{"position $1", "what $2", "what $3"}},
		{Match: `^EpochSealed\{Epoch:(\d+)`, Say: "seals epoch $1", About: []string{"epoch $1"}},
		{Match: `^EpochRefused\{Epoch:(\d+) Sealed:(\d+)`, Say: "rejects a request from epoch $1 because it has sealed epoch $2", About: []string{"epoch $1"}},
		{Match: `^Recovered\{Sealed:(\d+)`, Say: "recovers with epoch $1 sealed"},
		{Match: `^Replaced\{Epoch:(\d+) Attempt:\d+ First:(\d+) Next:(\d+)`, Say: "copies positions [$2,$3) from another node to rejoin after epoch $1", About: []string{"epoch $1"}},
		{Match: `^Dropped\{Before:(\d+)`, Say: "trims its log below position $1"},
		{Match: `^Installed\{epoch (\d+) from (\d+), sequencer (\w+), chains (.*)\}$`, Say: "installs the projection of epoch $1, with sequencer $3 and chains $4", About: []string{"epoch $1"}},
		{Match: `^Recovery\{Epoch:(\d+) Bridge:(\d+) Kept:(\d+) Holes:(\d+)`, Say: "starts epoch $1 after a bridge at position $2, having kept $3 entries and filled $4 holes", About: []string{"epoch $1", "position $2"}},
	},
	// Readers ask for more all the time, and for whether their projection counts.
	Background: []string{`^proc$`, `^Request\{.* Do:(?:Current|End|Read|Take\{.* Look:true)`, `^Response\{`},
}
