package main

import (
	"fmt"
	"strings"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/trace"
)

// message is one of the library's, in a form that is our own and the same for all generations. Nobody changes it on its way, or once it
// has arrived: it may arrive again.
type message struct{ *content }

// content is what a message says.
type content struct {
	Type     byte
	Context  string
	Entries  []replicated.Entry
	Snapshot *snapshot // of MsgSnap
	numbers
}

type numbers struct {
	To, From, Term, LogTerm, Index, Commit, RejectHint uint64
	Reject                                             bool
}

// typeNames are those of messages, by number.
var typeNames = [...]string{
	"MsgHup", "MsgBeat", "MsgProp", "MsgApp", "MsgAppResp", "MsgVote", "MsgVoteResp", "MsgSnap", "MsgHeartbeat", "MsgHeartbeatResp",
	"MsgUnreachable", "MsgSnapStatus", "MsgCheckQuorum", "MsgTransferLeader", "MsgTimeoutNow", "MsgReadIndex", "MsgReadIndexResp",
	"MsgPreVote", "MsgPreVoteResp",
}

// String shows readers of a run what a message says: "MsgApp{Term:3 Log:7/2 Commit:7 Entries:8-9}".
func (m message) String() string {
	c := m.content
	var b strings.Builder
	fmt.Fprintf(&b, "%s{Term:%d", typeNames[c.Type], c.Term)
	if c.Index > 0 {
		fmt.Fprintf(&b, " Log:%d/%d", c.Index, c.LogTerm)
	}
	if c.Reject {
		fmt.Fprintf(&b, " Reject:%d", c.RejectHint)
	}
	if c.Commit > 0 {
		fmt.Fprintf(&b, " Commit:%d", c.Commit)
	}
	if c.Snapshot != nil {
		fmt.Fprintf(&b, " Snapshot:%d/%d", c.Snapshot.Index, c.Snapshot.Term)
	}
	if last := len(c.Entries) - 1; last >= 0 {
		fmt.Fprintf(&b, " Entries:%d-%d", c.Entries[0].Index, c.Entries[last].Index)
	}
	return b.String() + "}"
}

// words are those of services, and what messages mean.
func words(w *trace.Words) *trace.Words {
	with := *w
	with.Says = append([]trace.Saying{
		{Match: `^MsgVote\{Term:(\d+)`, Say: "requests votes in term $1", About: []string{"term $1"}},
		{Match: `^MsgApp\{Term:(\d+) .*Entries:(\d+)-(\d+)`, Say: "sends entries $2 to $3 in term $1", About: []string{"index $2", "index $3"}},
		{Match: `^MsgSnap\{Term:(\d+) Snapshot:(\d+)/`, Say: "sends a snapshot through index $2 in term $1", About: []string{"index $2"}},
		{Match: `^MsgTimeoutNow\{Term:(\d+)`, Say: "transfers leadership of term $1", About: []string{"term $1"}},
	}, w.Says...)
	with.Background = append([]string{`^tick$`, `^MsgHeartbeat`, `^MsgApp\{[^E]*\}$`, `^MsgAppResp\{`}, w.Background...)
	return &with
}
