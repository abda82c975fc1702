package topic

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// NoOffset stands for an offset that the client did not learn.
const NoOffset = -1

// Txn is the input of an operation that sends and polls. Its output is a *Done, which a failed or indeterminate one may have too.
type Txn struct {
	Steps []Step
	From  []Position // where its polls begin; other logs continue at the consumer's position
	Final bool       // the final polls of a log together reach its end
	Fresh bool       // it returns nothing of a log in From only at the end of that log
}

// Step sends a value to a log, or polls. Values are unique within a log.
type Step struct {
	Poll       bool
	Log, Value string
}

// Position is an offset in a log.
type Position struct {
	Log    string
	Offset int64
}

// Done is what a Txn did, as far as is known.
type Done struct {
	Txn        *Txn
	Offsets    []int64 // by step: where a send put its value
	Polled     []Polled
	Rebalanced []string   // logs that the consumer gained or lost meanwhile
	Missed     bool       // the result of some poll is unknown
	Compacted  []Position // the system reported that it has discarded the records below these
}

// oldest returns the offset below which the operation may skip the records of a log.
func (d *Done) oldest(l *log) (offset int64) {
	for _, p := range d.Compacted {
		if p.Log == string(l.logName) {
			offset = max(offset, p.Offset)
		}
	}
	return offset
}

// Polled is a record that a poll returned.
type Polled struct {
	Position
	Value string
	Step  int
}

// Assign is the input of an operation after which its client consumes these logs and no others.
type Assign struct {
	Logs      []string
	Subscribe bool // through a group, which may move the consumer at any time
	Beginning bool // and seeks to their beginnings
}

// Commit is the input of an operation that commits offsets. With List it is the input and the output of one that reads them back.
type Commit struct {
	List    bool
	Fresh   bool // a listing must reflect the commits that completed before it
	Offsets []Position
}

// logName names a log in a sentence; the only one may have no name.
type logName string

func (l logName) String() string {
	if l == "" {
		return "the log"
	}
	return string(l)
}

// spaced returns a log's name as it follows an operation's.
func spaced(log string) string {
	if log == "" {
		return ""
	}
	return " " + log
}

// Quote formats a value: a number as it is, a string in quotes.
func Quote(s string) string {
	if _, err := strconv.ParseInt(s, 10, 64); err == nil {
		return s
	}
	return strconv.Quote(s)
}

func formatEntry(offset int64, value string) string {
	if offset == NoOffset {
		return "[nil " + Quote(value) + "]"
	}
	return "[" + strconv.FormatInt(offset, 10) + " " + Quote(value) + "]"
}

func (s Step) String() string {
	if s.Poll {
		return "poll"
	}
	return "send" + spaced(s.Log) + " " + Quote(s.Value)
}

func (t *Txn) String() string { return collect.Join(t.Steps, ", ", Step.String) }

func (d *Done) String() string {
	const most = 8 // of each poll
	var words []string
	next := d.Polled
	for i, s := range d.Txn.Steps {
		word, n := s.String(), 0
		for ; n < len(next) && next[n].Step == i; n++ {
			if n < most && (n == 0 || next[n].Log != next[n-1].Log) {
				word += spaced(next[n].Log)
			}
			if n < most {
				word += " " + formatEntry(next[n].Offset, next[n].Value)
			}
		}
		switch {
		case !s.Poll && d.Offsets[i] != NoOffset:
			word = "send" + spaced(s.Log) + " " + formatEntry(d.Offsets[i], s.Value)
		case s.Poll && n == 0:
			word += " nothing"
		case n > most:
			word += fmt.Sprintf(" … (%d)", n)
		}
		next, words = next[n:], append(words, word)
	}
	return strings.Join(words, ", ")
}

func (a *Assign) String() string {
	if a.Subscribe {
		return "subscribe" + collect.Join(a.Logs, "", spaced)
	}
	return "assign" + collect.Join(a.Logs, "", spaced)
}

func (c *Commit) String() string {
	text := "commit_offsets"
	if c.List {
		text = "list_committed_offsets"
	}
	for _, o := range c.Offsets {
		if text += spaced(o.Log); o.Offset != NoOffset {
			text += " " + strconv.FormatInt(o.Offset, 10)
		}
	}
	return text
}
