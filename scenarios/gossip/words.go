package gossip

import "github.com/seedbed-sim/seedbed/trace"

// words are those of epidemics, anti-entropy and failure detection.
var words = &trace.Words{
	Says: []trace.Saying{
		{Match: `^SwimJoined\{`, Say: "joins the group"},
		{Match: `^SwimDoubted\{Member:(\w+)`, Say: "times out probing $1", About: []string{"member $1"}},
		{Match: `^SwimNacked\{Member:(\w+)`, Say: "fails to reach $1 in an indirect probe", About: []string{"member $1"}},
		{Match: `^SwimRescued\{Member:(\w+) Through:(\w+)`, Say: "reaches $1 indirectly through $2", About: []string{"member $1"}},
		{Match: `^SwimSuspected\{Member:(\w+) Incarnation:(\d+) By:(\w+)`, Say: "suspects $1 (incarnation $2) after a failed probe by $3", About: []string{"member $1@$2"}},
		{Match: `^SwimConfirmedDead\{Member:(\w+) Incarnation:(\d+)`, Say: "declares $1 dead because incarnation $2 did not refute the suspicion", About: []string{"member $1@$2"}},
		{Match: `^SwimTakenDead\{Member:(\w+) Incarnation:(\d+)`, Say: "learns that $1 is dead", About: []string{"member $1@$2"}},
		{Match: `^SwimTakenAlive\{Member:(\w+) Incarnation:(\d+)`, Say: "learns that $1 is alive in incarnation $2", About: []string{"member $1@$2"}},
		{Match: `^SwimRefuted\{Incarnation:(\d+) Was:(\w+)`, Say: "refutes being $2 by announcing incarnation $1", About: []string{"member $node@$1"}},
		{Match: `^RumorLearned\{Update:\{ID:(\d+) Text:"?([^"}]*)"?\} From:(\S+) Hot:(\w+)`, Say: "learns rumor $1 ($2) from $3", About: []string{"rumor $1", "what $2"}},
		{Match: `^RumorAnswered\{ID:(\d+) From:(\w+) Known:(\w+)`, Say: "learns whether $2 already knew rumor $1: $3", About: []string{"rumor $1"}},
		{Match: `^RumorCold\{ID:(\d+)`, Say: "stops spreading rumor $1", About: []string{"rumor $1"}},
		{Match: `^(\w+)=(\S+) (\d\S*)$`, Say: "stores $1=$2 with timestamp $3", About: []string{"key $1", "value $2", "stamp $3"}},
		{Match: `^(\w+) dead (\d\S*)$`, Say: "stores a death certificate for $1 with timestamp $2", About: []string{"key $1", "stamp $2"}},
		{Match: `^ScuttleLearned\{ScuttleDelta:\{Owner:(\w+) Key:(\d+) Value:(\w+) Version:(\d+)`, Say: "learns key $2 of $1: $3, version $4", About: []string{"owner $1", "what key $2 of $1", "value $3"}},
		{Match: `^ScuttleKnows\{Owner:(\w+) Max:(\d+)`, Say: "knows $1 up to version $2", About: []string{"owner $1"}},
		{Match: `^ScuttleStarted\{Max:(\d+)`, Say: "recovers its own updates through version $1"},
		{Match: `^ScuttleCut\{Left:(\d+)`, Say: "omits $1 updates because the message is full"},
	},
}
