package disk

import "github.com/seedbed-sim/seedbed/trace"

// words are those of a journal.
var words = &trace.Words{
	Says: []trace.Saying{
		{Match: `^JournalOpened\{First:(\d+) Last:(\d+) TornBytes:(\d+)`, Say: "opens its journal with records $1 to $2, discarding $3 torn bytes"},
		{Match: `^JournalWrote\{Index:(\d+) Record:"?(.*?)"?\}$`, Say: "persists record $1 ($2)", About: []string{"index $1"}},
		{Match: `^JournalWaits\{Index:(\d+) Record:"?(.*?)"?\}$`, Say: "writes record $1 ($2) and waits for the sync", About: []string{"index $1"}},
		{Match: `^JournalSynced\{Index:(\d+)`, Say: "considers its records durable through index $1", About: []string{"index $1"}},
		{Match: `^JournalTrimmed\{First:(\d+)`, Say: "trims its journal below record $1", About: []string{"index $1"}},
		{Match: `^JournalFailed\{Sort:"?([^"]*)"? Why:"?([^"}]*)`, Say: "halts: $2"},
	},
	Logs: []trace.LogOp{
		{Match: `^JournalOpened\{First:\d+ Last:(\d+)`, Do: "truncate", Index: "$1"},
		{Match: `^JournalOpened\{First:\d+ Last:(\d+)`, Do: "sync", Index: "$1"},
		{Match: `^Journal(?:Wrote|Waits)\{Index:(\d+) Record:"?(.*?)"?\}$`, Do: "append", Index: "$1", Text: "$2"},
		{Match: `^Journal(?:Wrote|Synced)\{Index:(\d+)`, Do: "sync", Index: "$1"},
		{Match: `^JournalTrimmed\{First:(\d+)`, Do: "trim", Index: "$1"},
	},
}
