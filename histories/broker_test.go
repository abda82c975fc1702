package histories

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/topic"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// broker is a small model of Kafka: logs with transactions, each of which leaves a marker at an offset of its own, and groups
// of consumers. Its clients write a history as those of Jepsen do. One mistake may be planted.
type broker struct {
	*rand.Rand
	b         strings.Builder
	txns      bool // operations are transactions; otherwise each does one thing
	groups    bool // clients subscribe; otherwise they assign
	mistake   string
	logs      [][]*written
	committed []int // by log: where the group begins
	owners    []*consumer
	moves     int // how often the group was rebalanced
	clients   []*consumer
	undecided []*transaction // of clients that are gone
	record    int
}

type transaction struct {
	state     string // open, committed or aborted
	committed bool   // somebody has asked for it to be
}

// written is what a log has at one offset.
type written struct {
	record int // 0: a marker, or nothing that anybody sees
	txn    *transaction
}

// consumer is a client, with its producer.
type consumer struct {
	process  int
	assigned []int
	at       map[int]int
	moves    int
	op       *doing
}

// doing is an operation under way.
type doing struct {
	f       string
	mops    []string // as they are now; "" is a poll to do
	sends   [][2]int // key and record; a record of 0 is a poll
	done    int
	txn     *transaction
	first   map[int]int // by log: where it began to poll
	rebuilt []int       // logs that were assigned or revoked meanwhile
}

const brokerLogs = 3

func worksAsBroker(seed uint64, mistake string) string {
	b := &broker{Rand: rand.New(rand.NewPCG(seed, 1)), mistake: mistake, logs: make([][]*written, brokerLogs),
		committed: make([]int, brokerLogs), owners: make([]*consumer, brokerLogs)}
	b.txns, b.groups = b.IntN(3) > 0, b.IntN(2) == 0
	if mistake != "" {
		b.groups = false
	}
	for i := range 2 + b.IntN(4) {
		b.clients = append(b.clients, &consumer{process: i, at: make(map[int]int)})
	}
	for range 400 {
		b.turn(b.clients[b.IntN(len(b.clients))])
	}
	for _, c := range b.clients {
		b.crash(c)
	}
	for _, t := range b.undecided {
		b.decide(t)
	}
	b.finish()
	return b.b.String()
}

// finish has one client read all from the beginning.
func (b *broker) finish() {
	c := b.clients[0]
	b.tell("invoke", c, "assign", "[0 1 2]", ":seek-to-beginning? true")
	b.tell("ok", c, "assign", "[0 1 2]", ":seek-to-beginning? true")
	c.assigned, c.at = []int{0, 1, 2}, make(map[int]int)
	b.groups = false
	for !slices.Equal([]int{len(b.logs[0]), len(b.logs[1]), len(b.logs[2])}, []int{c.at[0], c.at[1], c.at[2]}) {
		b.tell("invoke", c, "poll", "[[:poll]]", "")
		got := b.poll(c, &doing{first: make(map[int]int)})
		b.tell("ok", c, "poll", "["+got+"]", "")
	}
}

func (b *broker) tell(kind string, c *consumer, f, value, more string) {
	fmt.Fprintf(&b.b, "{:type :%s, :process %d, :f :%s, :value %s%s}\n", kind, c.process, f, value, strings.TrimSuffix(", "+more, ", "))
}

// turn does one step of a client.
func (b *broker) turn(c *consumer) {
	if len(b.undecided) > 0 && b.IntN(10) == 0 {
		b.decide(b.undecided[0])
		b.undecided = b.undecided[1:]
	}
	if c.op == nil {
		b.begin(c)
		return
	}
	op := c.op
	switch {
	case b.IntN(25) == 0:
		b.loses(c)
	case b.IntN(15) == 0 && (b.txns || op.done == 0):
		b.fails(c)
	case op.done < len(op.sends):
		s := op.sends[op.done]
		if s[1] == 0 {
			op.mops[op.done] = b.poll(c, op)
		} else {
			op.mops[op.done] = b.send(s[0], s[1], op.txn)
		}
		op.done++
	case b.stale(c) && b.txns:
		b.fails(c) // the group has a new generation
	default:
		b.commit(c)
		b.end("ok", c)
	}
}

func (b *broker) begin(c *consumer) {
	switch n := b.IntN(30); {
	case n < 4:
		keys := b.Perm(brokerLogs)[:1+b.IntN(brokerLogs)]
		f := "assign"
		if b.groups {
			f = "subscribe"
		}
		value := fmt.Sprint(keys)
		b.tell("invoke", c, f, value, "")
		b.tell("ok", c, f, value, "")
		for k := range brokerLogs {
			if !slices.Contains(keys, k) || b.mistake == "assign again" {
				delete(c.at, k)
			}
		}
		c.assigned = keys
		if b.groups {
			b.rebalance()
		}
		return
	case n == 5:
		b.tell("invoke", c, "crash", "nil", "")
		b.tell("info", c, "crash", "nil", "")
		b.crash(c)
		return
	}
	op := &doing{f: "txn", first: make(map[int]int), txn: &transaction{state: "open"}}
	count := 1
	if b.txns {
		count += b.IntN(4)
	}
	for range count {
		if b.IntN(2) == 0 {
			op.sends, op.mops = append(op.sends, [2]int{}), append(op.mops, "[:poll]")
			continue
		}
		b.record++
		k := b.IntN(brokerLogs)
		op.sends, op.mops = append(op.sends, [2]int{k, b.record}), append(op.mops, fmt.Sprintf("[:send %d %d]", k, b.record))
	}
	if !b.txns {
		op.txn.state = "committed"
	}
	c.op = op
	b.tell("invoke", c, op.f, "["+strings.Join(op.mops, " ")+"]", "")
}

// send appends a record, and tells its offset, mostly.
func (b *broker) send(k, record int, t *transaction) string {
	offset, put := len(b.logs[k]), &written{record, t}
	once := func(name string) bool { return b.mistake == name && b.IntN(12) == 0 }
	switch {
	case once("lose a record"):
		put = &written{0, t}
	case once("write twice"):
		b.logs[k] = append(b.logs[k], put)
	case once("write over") && offset > 0 && b.logs[k][offset-1].record != 0:
		b.logs[k][offset-1] = put
		return fmt.Sprintf("[:send %d [%d %d]]", k, offset-1, record)
	case once("write before") && offset > 0:
		b.logs[k] = slices.Insert(b.logs[k], offset-1, &written{0, t})
		b.logs[k] = b.logs[k][:offset]
		return fmt.Sprintf("[:send %d [%d %d]]", k, max(0, offset-3), record)
	}
	b.logs[k] = append(b.logs[k], put)
	if b.IntN(10) == 0 {
		return fmt.Sprintf("[:send %d [nil %d]]", k, record)
	}
	return fmt.Sprintf("[:send %d [%d %d]]", k, offset, record)
}

// poll reads some records that are committed, up to the first one that may still be, or not.
func (b *broker) poll(c *consumer, op *doing) string {
	if b.stale(c) {
		b.join(c, op)
	}
	var logs []string
	for _, k := range c.assigned {
		if b.groups && b.owners[k] != c {
			continue
		}
		var got []string
		at := c.at[k]
		begun := at
		if b.mistake == "go back" && b.IntN(8) == 0 {
			at = max(0, at-2)
		}
		for most := b.IntN(4); at < len(b.logs[k]) && len(got) < most; at++ {
			w := b.logs[k][at]
			if w.txn.state == "open" && b.mistake != "read uncommitted" {
				break
			}
			if w.record == 0 || w.txn.state == "aborted" && b.mistake != "read aborted" || b.mistake == "leave out" && b.IntN(10) == 0 {
				continue
			}
			got = append(got, fmt.Sprintf("[%d %d]", at, w.record))
		}
		if _, ok := op.first[k]; !ok && len(got) > 0 {
			op.first[k] = begun
		}
		c.at[k] = at
		if len(got) > 0 {
			logs = append(logs, fmt.Sprintf("%d [%s]", k, strings.Join(got, " ")))
		}
	}
	return "[:poll {" + strings.Join(logs, ", ") + "}]"
}

func (b *broker) rebalance() {
	b.moves++
	for k := range brokerLogs {
		b.owners[k] = nil
		for _, i := range b.Perm(len(b.clients)) {
			if slices.Contains(b.clients[i].assigned, k) {
				b.owners[k] = b.clients[i]
			}
		}
	}
}

// stale is whether a consumer has missed a rebalance.
func (b *broker) stale(c *consumer) bool {
	return b.groups && len(c.assigned) > 0 && c.moves != b.moves
}

// join takes up what a rebalance has assigned to a consumer: it begins where the group is.
func (b *broker) join(c *consumer, op *doing) {
	c.moves = b.moves
	for k := range brokerLogs {
		c.at[k] = b.committed[k]
		delete(op.first, k)
		op.rebuilt = append(op.rebuilt, k)
	}
}

func (b *broker) commit(c *consumer) {
	op := c.op
	if op.txn.state == "open" {
		b.mark(op, "committed")
	}
	if b.groups && !b.stale(c) {
		for k := range op.first {
			if b.owners[k] == c {
				b.committed[k] = c.at[k]
			}
		}
	}
}

// mark ends a transaction, which takes an offset in each log that it wrote to.
func (b *broker) mark(op *doing, state string) {
	op.txn.state = state
	for _, s := range op.sends[:op.done] {
		if s[1] != 0 {
			b.logs[s[0]] = append(b.logs[s[0]], &written{0, &transaction{state: "committed"}})
		}
	}
}

func (b *broker) decide(t *transaction) {
	if t.state == "open" {
		t.state = "aborted"
		if t.committed && b.IntN(2) == 0 {
			t.state = "committed"
		}
	}
}

// fails aborts, and goes back to where the operation began.
func (b *broker) fails(c *consumer) {
	if b.txns {
		b.mark(c.op, "aborted")
	}
	for k, at := range c.op.first {
		if b.mistake != "go on after a failure" {
			c.at[k] = at
		}
	}
	b.end("fail", c)
}

// loses has an operation end without anybody knowing how, and the client with it.
func (b *broker) loses(c *consumer) {
	op := c.op
	op.txn.committed = op.done == len(op.sends)
	if op.txn.committed && b.IntN(2) == 0 {
		b.commit(c)
	}
	b.undecided = append(b.undecided, op.txn)
	if b.IntN(3) == 0 { // nor what it got
		for i, s := range op.sends {
			op.mops[i] = "[:poll]"
			if s[1] != 0 {
				op.mops[i] = fmt.Sprintf("[:send %d %d]", s[0], s[1])
			}
		}
	}
	b.end("info", c)
	b.crash(c)
}

func (b *broker) crash(c *consumer) {
	if c.op != nil {
		b.undecided = append(b.undecided, c.op.txn)
	}
	*c = consumer{process: c.process + len(b.clients), at: make(map[int]int)}
	if b.groups {
		b.rebalance()
	}
}

func (b *broker) end(kind string, c *consumer) {
	more := ""
	if len(c.op.rebuilt) > 0 {
		more = fmt.Sprintf(":rebalance-log [{:keys %v}]", c.op.rebuilt)
	}
	b.tell(kind, c, c.op.f, "["+strings.Join(c.op.mops, " ")+"]", more)
	c.op = nil
}

// TestABrokerThatWorksIsValid finds no fault with histories in which everything happens that may.
func TestABrokerThatWorksIsValid(t *testing.T) {
	testtier.Long(t)
	seeds := uint64(1000)
	if testing.Short() {
		seeds /= 10
	}
	for seed := range seeds {
		text := worksAsBroker(seed, "")
		_, r, err := check(t, "log", text, Options{ReadToEnd: true})
		require.NoError(t, err, "seed %d\n%s", seed, text)
		require.Equal(t, checkers.Valid, r.Verdict, "seed %d: %v\n%s", seed, r, text)

		lines := strings.SplitAfter(text, "\n")
		text = strings.Join(lines[:1+int(seed*7919)%(len(lines)-1)], "") // nobody may come to the end
		_, r, err = check(t, "log", text, Options{})
		require.NoError(t, err, "seed %d\n%s", seed, text)
		require.NotEqual(t, checkers.Invalid, r.Verdict, "seed %d, cut off: %v\n%s", seed, r, text)
	}
}

// TestABrokerThatDoesNotWork has a mistake in each history, which is found by its name in most, and by no name that does not
// follow from it.
func TestABrokerThatDoesNotWork(t *testing.T) {
	testtier.Long(t)
	const seeds = 40
	for _, c := range []struct {
		mistake string
		least   int // histories in which the first name is found
		names   []string
	}{
		{"assign again", 30, []string{topic.PollBack}},
		{"go back", 30, []string{topic.PollBack, topic.InternalPollBack}},
		{"go on after a failure", 15, []string{topic.PollSkip}},
		{"leave out", 30, []string{topic.PollSkip, topic.InternalPollSkip, topic.LostWrite, topic.UnseenRecord}},
		{"lose a record", 30, []string{topic.LostWrite, topic.UnseenRecord, topic.PollSkip, topic.InternalPollSkip}},
		{"read aborted", 20, []string{topic.AbortedRead}},
		{"read uncommitted", 10, []string{topic.PrecommittedRead, topic.AbortedRead, topic.FlowCycle, "G1c-realtime", topic.LostWrite, topic.UnseenRecord, topic.PollSkip, topic.InternalPollSkip}},
		{"write before", 30, []string{topic.InconsistentOffsets, topic.SendBack, topic.InternalSendBack, topic.LostWrite, topic.UnseenRecord, topic.PollSkip, topic.InternalPollSkip}},
		{"write over", 30, []string{topic.InconsistentOffsets, topic.SendBack, topic.InternalSendBack, topic.LostWrite, topic.UnseenRecord, topic.PollSkip, topic.InternalPollSkip}},
		{"write twice", 30, []string{topic.Duplicate}},
	} {
		t.Run(c.mistake, func(t *testing.T) {
			found := 0
			for seed := range uint64(seeds) {
				_, r, err := check(t, "log", worksAsBroker(seed, c.mistake), Options{ReadToEnd: true})
				require.NoError(t, err)
				if r.Verdict == checkers.Valid {
					continue
				}
				names := strings.Split(r.Anomaly, ", ")
				require.Subset(t, c.names, names, "seed %d: %v", seed, r)
				if slices.Contains(names, c.names[0]) {
					found++
				}
			}
			require.GreaterOrEqual(t, found, c.least)
		})
	}
}
