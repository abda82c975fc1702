package dynamo

import "github.com/seedbed-sim/seedbed/trace"

const entry = `\{Entry:\{Key:(\S+) Object:(.*) of \{[^}]*\}\} Why:`

var words = &trace.Words{
	Says: []trace.Saying{
		{Match: `^Accepted\{Key:(\S+) Dot:\{Process:(\d+) Count:(\d+)\} Client:(\S+)`, Say: "accepts a write of $1 from $4 as version $2:$3", About: []string{"key $1"}},
		{Match: `^Kept` + entry + `written`, Say: "stores $2 in $1 for a client's write", About: []string{"key $1"}},
		{Match: `^Kept` + entry + `replicated`, Say: "stores $2 in $1, replicated from the coordinator", About: []string{"key $1"}},
		{Match: `^Kept` + entry + `hinted`, Say: "stores $2 in $1 as a hint for an unreachable owner", About: []string{"key $1"}},
		{Match: `^Kept` + entry + `read repair`, Say: "stores $2 in $1 by read repair", About: []string{"key $1"}},
		{Match: `^Kept` + entry + `handed over`, Say: "stores $2 in $1 by handoff from a non-owner", About: []string{"key $1"}},
		{Match: `^Kept` + entry + `anti-entropy`, Say: "stores $2 in $1 by anti-entropy", About: []string{"key $1"}},
		{Match: `^Dropped\{Key:(\S+) Why:"handed over"`, Say: "drops $1 after handing it off to all owners", About: []string{"key $1"}},
		{Match: `^Dropped\{Key:(\S+) Why:collected`, Say: "garbage-collects the tombstone of $1", About: []string{"key $1"}},
		{Match: `^Turned\{Ring:(.*)\}$`, Say: "learns that the ring is $1"},
		{Match: `^Recovered\{Entries:`, Say: "recovers its state from disk"},
	},
	Background: []string{`^repair$`, `^proc$`, `^compare\{`, `^news\{`, `^slow/`, `^detector:`, `^Swim`},
}
