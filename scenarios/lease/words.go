package lease

import (
	"slices"

	"github.com/seedbed-sim/seedbed/trace"
)

// withLockWords has readers told of locks, besides what the words of a replicated log tell.
func withLockWords(w *trace.Words) *trace.Words {
	words := *w
	words.Says = slices.Concat([]trace.Saying{
		{Match: `^Opened\{N:(\d+)\}`, Say: "opens session $1"},
		{Match: `^Ended\{N:\d+ Session:s(\d+) Expired:true\}`, Say: "expires session $1", About: []string{"session $1"}},
		{Match: `^Ended\{N:\d+ Session:s(\d+) Expired:false\}`, Say: "closes session $1 at its client's request", About: []string{"session $1"}},
		{Match: `^Queued\{N:(\d+) Lock:(\S+) Session:s(\d+)\}`, Say: "queues session $3 for lock $2 with generation $1", About: []string{"generation $1"}},
		{Match: `^Granted\{N:\d+ Lock:(\S+) Generation:(\d+) Session:s(\d+)\}`, Say: "grants lock $1 to session $3 with generation $2", About: []string{"generation $2", "session $3"}},
		{Match: `^Left\{N:\d+ Lock:(\S+) Generation:(\d+) Session:s(\d+)\}`, Say: "removes generation $2 from the queue for lock $1", About: []string{"generation $2", "session $3"}},
		{Match: `^Written\{Key:(\S+) Generation:(\d+) Was:(\d+) Value:(\d+)\}`, Say: "changes $1 from $3 to $4 for the holder of generation $2", About: []string{"generation $2"}},
		{Match: `^Fenced\{Key:(\S+) Generation:(\d+) Latest:(\d+)\}`, Say: "fences off the holder of generation $2, having seen generation $3", About: []string{"generation $2", "generation $3"}},
		{Match: `^Access\{(\w+)=(\d+) by (\d+)/\d+\}`, Say: "writes $2 to $1 as the holder of generation $3", About: []string{"generation $3"}},
	}, w.Says)
	words.Background = append(slices.Clone(w.Background), `^sessions$`, ` beat\(s\d+\)\}$`)
	return &words
}
