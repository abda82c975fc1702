package workload

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Log is an append-only log for each key. Offsets increase, and may have gaps.
//
// Each client is a consumer of its own. The layer tracks its position and sends it with every poll, so a poll can be retried, and one
// that times out hides no record.
var Log = &Workload{
	Name: "log", ReadAll: readLogs,
	Levels: []Level{
		logLevel("linearizable", "logs are linearizable", LogGuarantees{Realtime: true, Converges: true}),
		logLevel("exactly-once", "logs deliver each record once, in order", LogGuarantees{Converges: true}),
		logLevel("at-least-once", "logs deliver each record, in order", LogGuarantees{Converges: true, Duplicates: true}),
	},
	Operations: []*Operation{
		{
			OpKind: nemesis.OpKind{Kind: "append", Weight: 8, Key: true, Value: true}, Stores: true, Returns: Number,
			Perform: appendRecord, Input: newLogCall, Output: checkAppended,
		}, {
			OpKind: nemesis.OpKind{Kind: "read", Weight: 2, Key: true, Arg: drawDistance}, ReadOnly: true, Needs: "append", Returns: Records,
			Prepare: prepareRead, Probe: probeDelivery, Perform: readRecords, Input: newLogCall, Output: checkRecords,
		}, {
			OpKind: nemesis.OpKind{Kind: "poll", Weight: 4, Key: true}, ReadOnly: true, Needs: "append", Returns: Records,
			Prepare: prepareRead, Probe: probeDelivery, Perform: pollRecords, Input: newLogCall, Output: checkRecords,
		}, {
			OpKind: nemesis.OpKind{Kind: "watch", Weight: 2, Key: true, Arg: drawWatch}, ReadOnly: true, Needs: "append", Returns: Records,
			Prepare: prepareRead, Probe: probeDelivery, Perform: readRecords, Input: newLogCall, Output: checkRecords,
		}, {
			OpKind: nemesis.OpKind{Kind: "commit", Weight: 2, Key: true}, Needs: "poll",
			Prepare: prepareRead, Probe: probeDelivery, Perform: commitOffsets, Input: newLogCall,
		}, {
			OpKind: nemesis.OpKind{Kind: "committed", Weight: 1, Key: true}, ReadOnly: true, Needs: "commit", Returns: Token,
			Perform: resumeConsumer, Input: newLogCall, Output: listCommitted,
		},
	},
}

// Record is an entry of a log. Its JSON form is that of sdk.Record.
type Record struct {
	Offset int64  `json:"offset"`
	Value  string `json:"value"`
	Key    string `json:"-"` // empty means that of the request
}

// Position is an offset in the log of a key.
type Position struct {
	Key    string
	Offset int64
}

// Positions lists the logs of a request, with their offsets. There are several only with Config.BatchLogs.
func (r *Request) Positions() []Position { return append([]Position{{r.Key, r.Offset}}, r.batch...) }

func newBatch(kind string, positions []Position) Request {
	return Request{Kind: kind, Key: positions[0].Key, Offset: positions[0].Offset, batch: positions[1:]}
}

// consumer is what a client remembers of the logs.
type consumer struct {
	logs     map[string]*logPosition
	assigned []string // by its latest committed
}

type logPosition struct {
	known       []int64 // the offsets that the client has seen, sorted
	next        int64   // where its next poll begins
	uncommitted bool    // it has polled records since its last commit
}

func (c *Client) position(key string) *logPosition {
	if c.consumer.logs == nil {
		c.consumer.logs = map[string]*logPosition{}
	}
	return collect.Entry(c.consumer.logs, key)
}

func (p *logPosition) learn(offset int64) {
	if i, found := slices.BinarySearch(p.known, offset); !found {
		p.known = slices.Insert(p.known, i, offset)
	}
}

// A plan cannot know offsets, so a read begins a distance before the end of those that its client has seen. At 0 it begins after the
// last one, and without a distance at the start of the log. A watch has its duration too: "2 512ms".

func drawDistance(_ nemesis.Op, _ []nemesis.Op, below func(n int) int) string {
	return []string{"0", "0", "1", "2", "4", "all"}[below(6)]
}

func drawWatch(op nemesis.Op, earlier []nemesis.Op, below func(n int) int) string {
	return fmt.Sprint(drawDistance(op, earlier, below), " ", 64*time.Millisecond<<below(6))
}

// probeArg marks an operation that must deliver a record to succeed, since an empty result shows nothing.
const probeArg = "probe"

// finalWatch is the duration of a watch after the faults.
const finalWatch = time.Second

func probeDelivery(nemesis.Op) string { return probeArg }

func prepareRead(r *Request, arg string) {
	var distance, duration string
	_, _ = fmt.Sscan(arg, &distance, &duration) // either may be missing
	var err error
	if r.distance, err = strconv.Atoi(distance); err != nil {
		r.distance = -1
	}
	if r.probe = arg == probeArg; r.Kind == "watch" {
		if r.Duration, _ = time.ParseDuration(duration); r.Duration <= 0 {
			r.Duration = finalWatch
		}
	}
}

func appendRecord(c *Client, r Request) bool {
	result, outcome := c.Call(r)
	if outcome == sim.OK {
		c.position(r.Key).learn(result.Number)
	}
	return outcome == sim.OK
}

// appendProbe gives a probe something to deliver.
func appendProbe(c *Client, key string) bool {
	return appendRecord(c, c.workload.Operation("append").Request(nemesis.Op{Key: key, Value: c.NewValue()}))
}

func readRecords(c *Client, r Request) bool {
	if r.probe && !appendProbe(c, r.Key) {
		return false
	}
	p := c.position(r.Key)
	switch n := len(p.known); {
	case r.distance == 0 && n > 0:
		r.Offset = p.known[n-1] + 1
	case r.distance > 0 && r.distance <= n:
		r.Offset = p.known[n-r.distance]
	}
	result, outcome := c.Call(r)
	for _, record := range result.Records {
		p.learn(record.Offset)
	}
	return outcome == sim.OK && (!r.probe || len(result.Records) > 0 || result.Oldest > r.Offset)
}

// consumedKeys returns the logs of a poll or commit. One without a key has those that the consumer last resumed.
func (c *Client) consumedKeys(key string) []string {
	switch {
	case key != "":
		return []string{key}
	case c.consumer.assigned != nil:
		return c.consumer.assigned
	}
	return c.clients.run.Scenario.Space.Keys[:1]
}

func pollRecords(c *Client, r Request) bool {
	keys := c.consumedKeys(r.Key)
	if r.probe && !appendProbe(c, keys[0]) {
		return false
	}
	positions := collect.Map(keys, func(key string) Position { return Position{key, c.position(key).next} })
	r.batch, r.Key, r.Offset = positions[1:], keys[0], positions[0].Offset
	result, outcome := c.Call(r)
	if outcome != sim.OK {
		return false
	}
	first := c.position(r.Key)
	first.next = max(first.next, result.Oldest)
	for _, record := range result.Records {
		p := c.position(record.Key)
		p.learn(record.Offset)
		p.next, p.uncommitted = max(p.next, record.Offset+1), true
	}
	return !r.probe || len(result.Records) > 0
}

// commitOffsets commits the last record that the consumer has polled, unless it already has.
func commitOffsets(c *Client, r Request) bool {
	keys := c.consumedKeys(r.Key)
	isUncommitted := func(key string) bool { return c.position(key).uncommitted }
	if r.probe && !slices.ContainsFunc(keys, isUncommitted) && !pollRecords(c, Request{Kind: "poll", Key: r.Key, probe: true}) {
		return false
	}
	var positions []Position
	for _, key := range keys {
		if isUncommitted(key) {
			positions = append(positions, Position{key, c.position(key).next - 1})
		}
	}
	if positions == nil {
		return true
	}
	_, outcome := c.Call(newBatch("commit", positions))
	for _, p := range positions {
		c.position(p.Key).uncommitted = outcome != sim.OK
	}
	return outcome == sim.OK
}

// resumeConsumer moves the consumer to the committed offset, as after a rebalance. It polls the record there again.
func resumeConsumer(c *Client, r Request) bool {
	if keys := c.clients.run.Scenario.Space.Keys; c.clients.BatchLogs && len(keys) > 1 {
		r.batch = []Position{{Key: keys[(slices.Index(keys, r.Key)+1)%len(keys)]}}
	}
	result, outcome := c.Call(r)
	if outcome != sim.OK {
		return false
	}
	c.consumer.assigned = nil
	for _, p := range r.Positions() {
		c.consumer.assigned = append(c.consumer.assigned, p.Key)
		c.position(p.Key).next, c.position(p.Key).uncommitted = 0, false
	}
	for _, p := range result.committed(&r) {
		c.position(p.Key).next = max(p.Offset, 0)
	}
	return true
}

// readLogs makes the final reads, with the first suitable operation that the system offers.
func readLogs(c *Client, keys []string) {
	kinds := slices.DeleteFunc([]string{"read", "poll", "watch"}, func(kind string) bool { return !c.workload.Offers(kind) })
	if len(kinds) == 0 {
		return
	}
	size := 1
	if c.clients.BatchLogs {
		size = max(1, len(keys))
	}
	for batch := range slices.Chunk(keys, size) {
		positions := collect.Map(batch, func(key string) Position { return Position{Key: key} })
		if c.workload.Offers("committed") {
			c.CallUntilOK(newBatch("committed", positions))
		}
		for readPage(c, kinds[0], positions) {
			c.Sleep(retryPause / 10) // a log that never ends must let time pass
		}
	}
}

// readPage reads on from the positions, advances them, and reports whether any has moved.
func readPage(c *Client, kind string, positions []Position) bool {
	before := slices.Clone(positions)
	r := newBatch(kind, before)
	prepareRead(&r, "")
	result := c.CallUntilOK(r)
	positions[0].Offset = max(r.Offset, result.Oldest)
	for _, record := range result.Records {
		if i := slices.IndexFunc(positions, func(p Position) bool { return p.Key == record.Key }); i >= 0 {
			positions[i].Offset = max(positions[i].Offset, record.Offset+1)
		}
	}
	return !slices.Equal(before, positions)
}
