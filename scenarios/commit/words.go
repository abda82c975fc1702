package commit

import (
	"slices"

	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/trace"
)

// at begins what a node states, or a group that is a party or coordinates.
const at = `^(?:\w+: )?`

// words are those of transactions.
var words = &trace.Words{
	Says: []trace.Saying{
		{Match: at + `Promised\{Tx:(\S+)`, Say: "votes to commit $1", About: []string{"transaction $1"}},
		{Match: at + `Committed\{Tx:(\S+)\}`, Say: "commits $1", About: []string{"transaction $1"}},
		{Match: at + `Aborted\{Tx:(\S+)\}`, Say: "aborts $1", About: []string{"transaction $1"}},
		{Match: at + `Decided\{Tx:(\S+) Committed:true\}`, Say: "decides to commit $1", About: []string{"transaction $1"}},
		{Match: at + `Decided\{Tx:(\S+) Committed:false\}`, Say: "decides to abort $1", About: []string{"transaction $1"}},
		{Match: `^Doubts\{Tx:(\S+)\}`, Say: "asks for the outcome of $1", About: []string{"transaction $1"}},
		{Match: `^Recovered\{Doubts:\[(.+)\]`, Say: "recovers with $1 in doubt"},
		{Match: `^Presumed\{Tx:(\S+)\}`, Say: "has no record of $1 and presumes it aborted", About: []string{"transaction $1"}},
		{Match: `^Forgotten\{Tx:(\S+)\}`, Say: "forgets $1, which every participant has committed", About: []string{"transaction $1"}},
		{Match: `^Agreed\{Tx:(\S+)\}`, Say: "starts the pre-commit phase of $1", About: []string{"transaction $1"}},
		{Match: `^Prepared\{Tx:(\S+)\}`, Say: "pre-commits $1", About: []string{"transaction $1"}},
		{Match: `^TookOver\{Tx:(\S+)\}`, Say: "takes over $1 from the coordinator", About: []string{"transaction $1"}},
	},
	Background: []string{`^proc$`, `^Read\{`, `^Contents\{`},
}

// groupWords are those of groups as well.
var groupWords = func() *trace.Words {
	w, members := *words, group.Words(`(?:p\d+|coordinator): `)
	w.Says, w.Background = slices.Concat(w.Says, members.Says), slices.Concat([]string{`^proc$`, `^look$`}, members.Background)
	return &w
}()
