package group

import "github.com/seedbed-sim/seedbed/trace"

// What nodes say, in the words of their protocols: see trace.Words. A test holds them to texts that facts have.

// serviceWords are those of services, and of their members.
var serviceWords = func() *trace.Words {
	w := Words("")
	w.Says = append(w.Says,
		trace.Saying{Match: `^ReadServed\{Token:(\d+) Index:(\d+)`, Say: "confirms read $1 at index $2", About: []string{"index $2"}},
		trace.Saying{Match: `^DuplicateSuppressed\{(\S+)\}`, Say: "suppresses duplicate request $1", About: []string{"request $1"}},
		trace.Saying{Match: `^Request\{(\S+) .*\}$`, Say: "sends $0", About: []string{"request $1"}},
		trace.Saying{Match: `^Logged\{Offset:(\d+) Record:(.*)\}$`, Say: "logs record $2 at offset $1", About: []string{"offset $1", "record $2"}},
		trace.Saying{Match: `^Stopped\{Err:(.*)\}$`, Say: "halts on a disk error: $1"},
	)
	return w
}()

// Words are those of members, whose facts may have a scope such as "log: ". Messages that are called as in the paper on Raft have
// words, too.
func Words(scope string) *trace.Words {
	at := "^" + scope
	return &trace.Words{
		Says: []trace.Saying{
			{Match: at + `BecameLeader\{Term:(\d+)`, Say: "becomes leader of term $1", About: []string{"term $1"}},
			{Match: at + `BecameCandidate\{Term:(\d+)`, Say: "becomes a candidate in term $1", About: []string{"term $1"}},
			{Match: at + `Voted\{Term:(\d+) For:(\w+)`, Say: "votes for $2 in term $1", About: []string{"term $1"}},
			{Match: at + `SteppedDown\{Term:(\d+) Why:"?([^"}]*)`, Say: "steps down as leader of term $1: $2", About: []string{"term $1"}},
			{Match: at + `Appended\{(\d+)/(\d+) `, Say: "persists entry $1 (term $2)", About: []string{"entry $1/$2", "index $1"}, Leads: []string{"term $2"}},
			{Match: at + `Truncated\{From:(\d+)`, Say: "truncates its log from index $1", About: []string{"index $1"}},
			{Match: at + `InstalledSnapshot\{Index:(\d+) Term:(\d+)`, Say: "installs a snapshot through index $1", About: []string{"index $1"}},
			{Match: at + `Regrouped\{(.*)\}`, Say: "switches to configuration $1"},
			{Match: at + `Committed\{(\d+)/(\d+) in term (\d+)`, Say: "commits entry $1 (term $2) while in term $3", About: []string{"entry $1/$2", "index $1"}, Leads: []string{"term $3"}},
			{Match: at + `Applied\{(\d+)/(\d+) `, Say: "applies entry $1 (term $2)", About: []string{"entry $1/$2", "index $1"}},
			{Match: at + `Recovered\{Term:(\d+) LastIndex:(\d+)`, Say: "recovers term $1 and its log through index $2"},
			{Match: at + `VoteRequest\{Term:(\d+)`, Say: "requests votes in term $1", About: []string{"term $1"}},
			{Match: at + `AppendEntries\{Term:(\d+) .*Entries:(\d+)-(\d+)`, Say: "sends entries $2 to $3 in term $1", About: []string{"index $2", "index $3"}},
		},
		Roles: []trace.Role{
			{Match: at + `BecameLeader`, Role: "leader"},
			{Match: at + `BecameCandidate`, Role: "candidate"},
			{Match: at + `BecamePreCandidate`, Role: "candidate"},
			{Match: at + `BecameFollower`, Role: "follower"},
		},
		Logs: []trace.LogOp{
			{Match: at + `Recovered\{`, Do: "forget"},
			{Match: at + `Appended\{(\d+)/(\d+) (\w+)`, Do: "append", Index: "$1", Epoch: "$2", Text: "$3"},
			{Match: at + `Appended\{(\d+)/`, Do: "sync", Index: "$1"},
			{Match: at + `InstalledSnapshot\{Index:(\d+)`, Do: "trim", Index: "$1"},
			{Match: at + `Committed\{(\d+)/`, Do: "commit", Index: "$1"},
		},
		Background: heartbeats,
	}
}

// heartbeats are what groups do all the time, in any scope. Leaders have an election timer, too.
var heartbeats = []string{
	`(^|[: ])(heartbeat|election)$`,
	`(^|: )AppendEntries\{Term:\d+ Prev:\d+/\d+ Commit:\d+( Round:\d+)?\}$`,
	`(^|: )AppendResponse\{Term:\d+ Index:\d+( Round:\d+)?\}$`,
}
