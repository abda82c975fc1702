package durable

import (
	"slices"

	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/trace"
)

// words are those of partitions, their workers, and the systems outside. Some logs are Raft's.
var words = func() *trace.Words {
	w := group.Words("")
	w.Says = slices.Concat([]trace.Saying{
		{Match: `^Invoked\{\S+ (\S+): (\w+) (.*)\}$`, Say: "accepts invocation $1: $2 $3", About: []string{"invocation $1"}},
		{Match: `^Began\{\S+ (\S+)/(\d+), (\d+) steps\}$`, Say: "starts attempt $2 of $1, fencing off earlier attempts", About: []string{"invocation $1"}},
		{Match: `^Journaled\{\S+ (\S+)/(\d+) step (\d+): (.*)\}$`, Say: "journals step $3 of $1 (attempt $2): $4", About: []string{"invocation $1"}},
		{Match: `^StepRefused\{\S+ (\S+)/(\d+) step (\d+), the latest is (\d+)\}$`, Say: "rejects step $3 of $1 from attempt $2 because the latest attempt is $4", About: []string{"invocation $1"}},
		{Match: `^Suspends\{\S+ (\S+)/(\d+) until (\S+), (\S+)\}$`, Say: "suspends $1 until $3 completes", About: []string{"invocation $1", "promise $3"}},
		{Match: `^Completed\{\S+ ((\S+)#\w+): (.*)\}$`, Say: "completes $1: $3", About: []string{"invocation $2", "promise $1"}},
		{Match: `^Took\{ID:(\S+) Epoch:(\d+) Steps:(\d+)\}$`, Say: "runs $1 as attempt $2, with $3 steps in its journal", About: []string{"invocation $1"}},
		{Match: `^Replayed\{ID:(\S+) Epoch:(\d+) Steps:(\d+)\}$`, Say: "finishes replaying the journal of $1 (attempt $2)", About: []string{"invocation $1"}},
		{Match: `^Outdated\{ID:(\S+) Epoch:(\d+) For:(\S+)\}$`, Say: "learns that attempt $2 of $1 is superseded", About: []string{"invocation $1"}},
		{Match: `^Mismatched\{(\S+)/(\d+) step (\d+) was (.*), and is now (.*)\}$`, Say: "diverges while replaying $1 (attempt $2): step $3 was $4 and is now $5", About: []string{"invocation $1"}},
		{Match: `^Noticed\{Payment:(\S+)\}$`, Say: "sends the notification for $1", About: []string{"invocation $1"}},
		{Match: `^Locked\{Account:(\S+) Owner:(\S+)\}$`, Say: "grants the lock on account $1 to $2", About: []string{"account $1", "owner $2"}},
		{Match: `^Charged\{Account:(\S+) Payment:(\S+) Owner:(\S+) Amount:(-?\d+)\}$`, Say: "charges $4 to account $1 for $2 on behalf of $3", About: []string{"invocation $2", "account $1", "owner $3"}},
		{Match: `^Decided\{Payment:(\S+) Status:(.*)\}$`, Say: "records $1 as $2", About: []string{"invocation $1"}},
	}, w.Says)
	w.Background = slices.Concat(w.Background, []string{`^tick$`, `^Answer\{\d+: \}$`, `^Ask\{\d+: Dequeue`})
	return w
}()
