package checkers

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func tellVotes(v *Votes) func(t testing.TB, text string) {
	return func(t testing.TB, text string) {
		facts(t, text, func(verb string, w words) {
			switch verb {
			case "vote": // node term candidate
				v.Vote(w.node(0), w.num(1), w.node(2))
			case "sees": // node term candidate
				v.Sees(w.node(0), w.num(1), w.node(2))
			case "leader": // node term
				v.Leader(w.node(0), w.num(1))
			case "append": // node index term
				v.Append(w.node(0), w.num(1), w.num(2))
			case "truncate": // node from
				v.Truncate(w.node(0), w.num(1))
			case "restart": // node term last
				v.Restart(w.node(0), w.num(1), w.num(2))
			case "forget": // node
				v.Forget(w.node(0))
			default:
				require.Fail(t, verb)
			}
		})
	}
}

func TestVotes(t *testing.T) {
	const (
		keep     = "a member keeps its vote for a whole term"
		outlast  = "terms and entries outlast crashes"
		majority = "a leader has the votes of a majority"
	)
	judge(t, []story{
		{name: "an election", facts: `
			vote n1 5 n1
			vote n2 5 n1
			vote n3 5 n3
			vote n4 5 n1
			leader n1 5`, verdict: Valid},
		{name: "a vote that was told twice is one", facts: `
			vote n1 5 n1
			vote n1 5 n1
			leader n1 5`, verdict: Invalid, property: majority, detail: "n1 leads term 5 with the votes of 1 of 4 members"},
		{name: "half is no majority", facts: `
			vote n1 5 n1
			vote n2 5 n1
			leader n1 5`, verdict: Invalid, property: majority, detail: "2 of 4 members"},
		{name: "votes of another term", facts: `
			vote n1 4 n1
			vote n2 4 n1
			vote n3 4 n1
			vote n1 5 n1
			leader n1 5`, verdict: Invalid, property: majority, detail: "1 of 4"},
		{name: "voters that have gone on", facts: `
			vote n1 4 n1
			vote n2 4 n1
			vote n3 4 n1
			vote n3 5 n3
			leader n1 4`, verdict: Valid},
		{name: "two votes in a term", facts: `
			vote n1 5 n2
			vote n1 5 n3`, verdict: Invalid, property: keep, detail: "n1 votes for n3 in term 5, but has already voted for n2 in that term"},
		{name: "a vote in an earlier term", facts: `
			vote n1 5 n2
			vote n1 4 n2`, verdict: Invalid, property: keep, detail: "n1 goes back from term 5 to term 4"},
		{name: "a vote is forgotten within a term", facts: `
			vote n1 5 n2
			sees n1 5 n0`, verdict: Invalid, property: keep, detail: "n1 has forgotten its vote for n2 in term 5"},
		{name: "a term that was seen goes back", facts: `
			sees n1 5 n0
			sees n1 4 n0`, verdict: Invalid, property: keep, detail: "from term 5 to term 4"},
		{name: "what was only in memory may go with it", facts: `
			vote n1 4 n2
			sees n1 5 n1
			restart n1 4 0
			sees n1 4 n2
			vote n1 5 n3`, verdict: Valid},
		{name: "a vote is forgotten over a crash", facts: `
			vote n1 5 n2
			restart n1 5 0
			sees n1 5 n0`, verdict: Invalid, property: keep, detail: "n1 has forgotten its vote"},
		{name: "a term is forgotten over a crash", facts: `
			vote n1 5 n2
			restart n1 4 0`, verdict: Invalid, property: outlast, detail: "n1 restarts in term 4, but had reached term 5"},
		{name: "the term of an entry is forgotten over a crash", facts: `
			append n1 1 5
			restart n1 4 1`, verdict: Invalid, property: outlast, detail: "n1 restarts in term 4, but had reached term 5"},
		{name: "an entry is lost over a crash", facts: `
			vote n2 5 n2
			append n1 1 5
			append n1 2 5
			restart n1 5 1`, verdict: Invalid, property: outlast, detail: "n1 restarts with a log that ends at 1, but had entries up to 2"},
		{name: "a later leader may have replaced an entry, and the crash come before anybody said so", facts: `
			vote n2 5 n2
			append n1 1 5
			append n1 2 5
			vote n3 6 n3
			restart n1 6 1`, verdict: Valid},
		{name: "a log that was truncated before the crash", facts: `
			append n1 1 5
			append n1 2 5
			truncate n1 2
			restart n1 5 1`, verdict: Valid},
		{name: "a damaged disk", facts: `
			vote n1 5 n2
			sees n1 5 n2
			append n1 1 5
			forget n1
			restart n1 0 0
			sees n1 0 n0`, verdict: Valid},
	}, func(s *Set) (func(t testing.TB, text string), func()) {
		v := NewVotes(s, 4)
		return tellVotes(v), v.Reset
	})
}
