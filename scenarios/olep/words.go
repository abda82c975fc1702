package olep

import (
	"slices"

	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/trace"
)

// logWords are those of brokers, their clients, and what follows their logs.
var logWords = &trace.Words{
	Says: []trace.Saying{
		{Match: `^Appended\{p(\d+) (\d+) (.*)\}$`, Say: "appends record $2 to partition $1: $3", About: []string{"record p$1 $2", "what $3", "what $2 $3"}},
		{Match: `^Appended\{p(\d+) (\d+)–(\d+): (.*)\}$`, Say: "appends records $2 to $3 to partition $1: $4", About: []string{"record p$1 $2"}},
		{Match: `^Executed\{LSN:(\d+) Transaction:\{ID:(\S+) `, Say: "executes $2, record $1", About: []string{"transaction $2"}},
		{Match: `^TransactionSuppressed\{LSN:(\d+) ID:([^ }]+)`, Say: "skips record $1 because it already executed $2", About: []string{"transaction $2"}},
		{Match: `^Acknowledged\{p(\d+) (\d+), (\d+) records\}$`, Say: "receives an acknowledgment for $3 records at offset $2 of partition $1", About: []string{"record p$1 $2"}},
		{Match: `^DuplicateSuppressed\{Partition:(\d+) Producer:(\S+) Epoch:(\d+) Seq:(\d+) First:(\d+)`, Say: "deduplicates batch $4 of $2 (epoch $3), already at offset $5 of partition $1", About: []string{"record p$1 $5", "producer $2"}},
		{Match: `^ProducerOpened\{Partition:(\d+) Producer:(\S+) Epoch:(\d+)`, Say: "opens epoch $3 of producer $2 in partition $1", About: []string{"producer $2"}},
		{Match: `^ProducerFenced\{(?:Partition:)?(\d+) (?:Producer:)?(\S+)`, Say: "fences off an old epoch of producer $2 in partition $1", About: []string{"producer $2"}},
		{Match: `^Compacted\{p(\d+) below (\d+), [^:]*: dropped (.*)\}$`, Say: "compacts partition $1 below $2, dropping $3", About: []string{"partition $1"}},
		{Match: `^Truncated\{p(\d+) below (\d+)`, Say: "trims partition $1 below $2", About: []string{"partition $1"}},
		{Match: `^Rebalanced\{Group:(\S+) Generation:(\d+)`, Say: "rebalances group $1 into generation $2", About: []string{"generation $2"}},
		{Match: `^Assigned\{Group:(\S+) Generation:(\d+) Partition:(\d+) Offset:(\d+)`, Say: "is assigned partition $3 from offset $4 in generation $2", About: []string{"generation $2", "partition $3"}},
		{Match: `^Revoked\{Group:(\S+) Generation:(\d+)`, Say: "loses its assignment from generation $2", About: []string{"generation $2"}},
		{Match: `^Delivered\{(\w+)/(\d+) p(\d+) \[(\d+),(\d+)\) (.*)\}$`, Say: "processes records [$4,$5) of partition $3 in generation $2", About: []string{"partition $3", "record p$3 $4"}},
		{Match: `^OffsetCommitted\{Group:(\S+) Generation:(\d+) Partition:(\d+) Offset:(\d+)`, Say: "commits offset $4 of partition $3 for generation $2", About: []string{"partition $3"}},
		{Match: `^Committed\{Group:(\S+) Generation:(\d+) Partition:(\d+) Offset:(\d+)`, Say: "learns that offset $4 of partition $3 is committed", About: []string{"partition $3"}},
		{Match: `^Expelled\{Group:(\S+) Generation:(\d+) Member:\S+ Silent:(\S+)\}`, Say: "learns that it was expelled from $1 after at most $3 of silence", About: []string{"generation $2"}},
		{Match: `^CommitRefused\{Group:(\S+) Generation:(\d+) Partition:(\d+) Offset:(\d+)`, Say: "refuses to commit offset $4 of partition $3 for generation $2", About: []string{"partition $3"}},
		{Match: `^Resumed\{Name:(\S+) Partition:(\d+) From:(\d+)`, Say: "resumes partition $2 as $1 from record $3", About: []string{"subscriber $1"}},
		{Match: `^Poisoned\{Name:(\S+) Partition:(\d+) LSN:(\d+) Why:(.*)\}$`, Say: "skips record $3 of partition $2: $4", About: []string{"record p$2 $3"}},
		{Match: `^Halted\{(.*)\}$`, Say: "halts: $1"},
		{Match: `^PaymentDecided\{ID:(\S+) LSN:(\d+) Approved:(\w+) Before:(-?\d+)`, Say: "decides payment $1 (record $2) on a balance of $4: approved $3", About: []string{"payment $1"}},
		{Match: `^PaymentPosted\{Account:(\w+) LSN:(\d+) ID:(\S+) Amount:(-?\d+)`, Say: "posts $4 to account $1 for payment $3, record $2", About: []string{"payment $3", "account $1"}},
		{Match: `^PaymentSuppressed\{Account:(\w+) LSN:(\d+) ID:([^ }]+)`, Say: "skips record $2 as a duplicate of payment $3 on account $1", About: []string{"payment $3"}},
		{Match: `^Restored\{Partition:(\d+) Epoch:(\d+) Next:(\d+) Table:(.*)\}$`, Say: "restores the table of partition $1 in epoch $2 and resumes at $3 with $4", About: []string{"table $1"}},
		{Match: `^Computed\{Partition:(\d+) Next:(\d+) Table:(.*)\}$`, Say: "has processed partition $1 up to offset $2, giving $3", About: []string{"table $1"}},
		{Match: `^VisitSuppressed\{(.*)\}$`, Say: "skips a visit that it already counted: $1", About: []string{"visit $1"}},
		{Match: `^Shown\{LSN:(\d+) Asset:(\S+) `, Say: "shows $2, record $1", About: []string{"asset $2"}},
		{Match: `^Stored\{Record:\{?(.*?)\}?\}$`, Say: "stores $1", About: []string{"what $1"}},
		{Match: `^Promised\{Tx:(\S+) Key:(\S+)\}$`, Say: "prepares transaction $1 and locks $2", About: []string{"transaction $1", "key $2"}},
		{Match: `^Refused\{Tx:(\S+) By:(\S+)\}$`, Say: "rejects transaction $1 because $2 holds the lock", About: []string{"transaction $1", "transaction $2"}},
		{Match: `^Resolved\{Tx:(\S+) Commit:(\w+)\}$`, Say: "resolves transaction $1: committed $2", About: []string{"transaction $1"}},
		{Match: `^Between\{Record:\{?(.*?)\}?\}$`, Say: "has written $1 to one store but not yet to the other", About: []string{"what $1"}},
	},
	Logs: []trace.LogOp{
		{Match: `^Booted\{`, Do: "forget"},
		{Match: `^Appended\{p(\d+) (\d+)(?:–(\d+):)? (.*)\}$`, Log: "p$1", Do: "append", Index: "$2", To: "$3", Text: "$4"},
		// A partition says so of what its own log has made durable, or has committed: it is both.
		{Match: `^Appended\{p(\d+) (\d+)(?:–(\d+):)? `, Log: "p$1", Do: "sync", Index: "$2", To: "$3"},
		{Match: `^Appended\{p(\d+) (\d+)(?:–(\d+):)? `, Log: "p$1", Do: "commit", Index: "$2", To: "$3"},
		{Match: `^Truncated\{p(\d+) below (\d+)`, Log: "p$1", Do: "trim", Index: "$2"},
		{Match: `^Delivered\{(\w+)/\d+ p(\d+) \[\d+,(\d+)\)`, Log: "p$2", Do: "read", Reader: "$1", Index: "$3"},
		{Match: `^(?:Restored|Computed)\{Partition:(\d+) (?:Epoch:\d+ )?Next:(\d+)`, Log: "p$1", Do: "read", Reader: "table", Index: "$2"},
	},
	// Whoever follows a log asks for more all the time.
	Background: []string{`^tick$`, `^Request\{\S+ p\d+ Read\{`, `^Response\{\S+ \[\d+,\d+\) nothing\}$`},
}

// raftWords are those where partitions are replicated: a node has the roles of several groups, so none is shown, and a
// log in each group beside those of the partitions.
var raftWords = func() *trace.Words {
	w := *logWords
	raft := group.Words(`(?:p\d+|groups): `)
	w.Says = slices.Concat(w.Says, raft.Says)
	w.Logs = slices.Concat(w.Logs, []trace.LogOp{
		{Match: `^(p\d+|groups): Recovered\{`, Log: "raft $1", Do: "forget"},
		{Match: `^(p\d+|groups): Appended\{(\d+)/(\d+) (\w+)`, Log: "raft $1", Do: "append", Index: "$2", Epoch: "$3", Text: "$4"},
		{Match: `^(p\d+|groups): Appended\{(\d+)/`, Log: "raft $1", Do: "sync", Index: "$2"},
		{Match: `^(p\d+|groups): Committed\{(\d+)/`, Log: "raft $1", Do: "commit", Index: "$2"},
	})
	w.Background = slices.Concat(w.Background, raft.Background)
	return &w
}()
