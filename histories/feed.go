package histories

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/topic"
	"github.com/seedbed-sim/seedbed/sim"
)

// feed is a set of logs as Kafka has them, in the form of Jepsen's workload for Kafka and Redpanda (namespace
// jepsen.tests.kafka of github.com/jepsen-io/jepsen): an operation is a list of [send key record] and [poll], and ends with a
// list of [send key [offset record]] and [poll {key [[offset record] …]}]. What failed, or has an unknown outcome, tells as
// far as it got.
//
// The requests of Maelstrom's workload kafka are read as well: send of [key record] returns an offset, poll of {key offset}
// begins at these offsets and returns {key [[offset record] …]}, and groups commit how far they are.
type feed struct {
	*names
	sent       map[topic.Step]bool // by an operation that is under way, or succeeded
	subscribed bool                // somebody subscribes
}

// feedMark is the input of an operation that neither sends nor polls.
type feedMark string

func newFeed(n *names) *feed { return &feed{names: n, sent: make(map[topic.Step]bool)} }

var pollStep = topic.Step{Poll: true}

const lookOfFeed = "[send key record] or [poll]"

func (c *feed) parseInput(e *entry) (any, error) {
	switch e.f {
	case "subscribe", "assign":
		c.subscribed = c.subscribed || e.f == "subscribe"
		keys, err := listOf(e.value, c.keyName)
		if key, ok := c.keyName(e.value); ok {
			keys = []string{key}
		} else if err != nil {
			return nil, fmt.Errorf("%s of %s; it should be a list of keys", e.f, e.value)
		}
		return &topic.Assign{Logs: keys, Subscribe: e.f == "subscribe", Beginning: e.field("seek-to-beginning?").isTrue()}, nil
	case "commit_offsets", "list_committed_offsets":
		return c.commit(e)
	case "crash", "debug-topic-partitions":
		return feedMark(e.f), nil
	}
	if e.f != "txn" && !listsMops(e.value) {
		return c.request(e)
	}
	if e.value.kind() != list {
		return nil, fmt.Errorf("%s of %s; it should be a list of %s", e.f, e.value, lookOfFeed)
	}
	txn := new(topic.Txn)
	for v := range e.value.items() {
		three, n := v.some()
		switch {
		case v.kind() == list && n >= 1 && three[0].isWord("poll"):
			txn.Steps = append(txn.Steps, pollStep)
		case v.kind() == list && n == 3 && three[0].isWord("send") && three[1].kind() < list:
			if pair, n := three[2].some(); three[2].kind() == list && n == 2 { // as it ends, with the offset
				three[2] = pair[1]
			}
			record, err := c.sends(three[1], three[2])
			if err != nil {
				return nil, err
			}
			txn.Steps = append(txn.Steps, record)
		default:
			return nil, fmt.Errorf("an operation is %s; it should be %s", mopText(v), lookOfFeed)
		}
	}
	return txn, nil
}

// listsMops is whether a value is a list of operations, and no request by itself.
func listsMops(v value) bool {
	first, n := v.some()
	return v.kind() == list && (n == 0 || first[0].kind() == list)
}

func (c *feed) sends(key, v value) (topic.Step, error) {
	log, ok := c.keyName(key)
	if !ok && key.at != 0 {
		return topic.Step{}, fmt.Errorf("a key is %s; it should be a number or a string", key)
	}
	name, ok := c.nameOf(v)
	step := topic.Step{Log: log, Value: name}
	switch {
	case !ok:
		return step, fmt.Errorf("%s is sent to %s; a record should be a number or a string", v, log)
	case c.sent[step]:
		return step, fmt.Errorf("%s is sent to %s again; each record should be sent once, unless that failed or has an unknown outcome",
			topic.Quote(name), cmp.Or(log, "the log"))
	}
	c.sent[step] = true
	return step, nil
}

// request reads one send or poll that stands by itself: [key record], {key …, msg …} or a record of the only log; and what
// to poll, if anything.
func (c *feed) request(e *entry) (any, error) {
	three, n := e.value.some()
	isList := e.value.kind() == list
	if e.f == "poll" {
		txn := &topic.Txn{Steps: []topic.Step{pollStep}}
		if isList || e.value.kind() < list {
			return txn, nil // [poll], the keys, or nothing
		}
		offsets, err := c.offsets(e.value)
		txn.From = offsets
		return txn, err
	}
	key, record := e.key, e.value
	switch {
	case isList && n == 3 && three[0].isWord("send"):
		key, record = three[1], three[2]
	case isList && n == 2:
		key, record = three[0], three[1]
	case e.value.kind() == dict:
		key, record = e.value.get("key"), e.value.get("msg")
	}
	r, err := c.sends(key, record)
	return &topic.Txn{Steps: []topic.Step{r}}, err
}

// offsets reads {key offset}, in a map of that name or without.
func (c *feed) offsets(v value) ([]topic.Position, error) {
	if inner := v.get("offsets"); inner.kind() == dict {
		v = inner
	}
	var all []topic.Position
	for key, val := range v.pairs() {
		log, ok := c.keyName(key)
		offset, ok2 := val.wholeNumber()
		if !ok || !ok2 {
			return nil, fmt.Errorf("%s has the offset %s; it should be a number", key, val)
		}
		all = append(all, topic.Position{Log: log, Offset: offset})
	}
	return all, nil
}

func (c *feed) parseOutput(e *entry, op *sim.Op) (any, error) {
	switch in := op.Input.(type) {
	case *topic.Txn:
		return c.done(e, in)
	case *topic.Commit:
		if in.List {
			offsets, err := c.offsets(e.value)
			return &topic.Commit{List: true, Offsets: offsets}, err
		}
	}
	return nil, nil
}

// parsePartial is of what failed, or has an unknown outcome: it may tell as much as a completion, or repeat the invocation, or say
// something else, such as why.
func (c *feed) parsePartial(e *entry, op *sim.Op) (any, error) {
	in, ok := op.Input.(*topic.Txn)
	if !ok {
		return nil, nil
	}
	for _, m := range in.Steps {
		delete(c.sent, m) // it may be tried again
	}
	if e.value.kind() >= list {
		if d, err := c.done(e, in); err == nil {
			return d, nil
		}
	}
	d := newFeedDone(in)
	d.Missed = slices.Contains(in.Steps, pollStep)
	return d, nil
}

func newFeedDone(in *topic.Txn) *topic.Done {
	return &topic.Done{Txn: in, Offsets: slices.Repeat([]int64{topic.NoOffset}, len(in.Steps))}
}

// done reads what became of an operation.
func (c *feed) done(e *entry, in *topic.Txn) (*topic.Done, error) {
	d := newFeedDone(in)
	if log := e.field("rebalance-log"); log.at != 0 {
		for event := range log.items() {
			keys, err := listOf(event.get("keys"), c.keyName)
			if err != nil {
				return nil, fmt.Errorf("the log of rebalances has %s; it should be a list of {keys [key …]}", event)
			}
			d.Rebalanced = append(d.Rebalanced, keys...)
		}
	}
	if first, n := e.value.some(); len(in.Steps) == 1 && !(listsMops(e.value) && (n == 0 || isMop(first[0]))) {
		return d, c.reply(d, e.value, e.key)
	}
	n := 0
	for v := range e.value.items() {
		three, count := v.some()
		if n == len(in.Steps) && three[0].isWord("poll") { // a client may poll until it has got something
			in.Steps, d.Offsets = append(in.Steps, pollStep), append(d.Offsets, topic.NoOffset)
		}
		switch {
		case n == len(in.Steps):
			return nil, fmt.Errorf("it ends with more than the %d operations that it began with", n)
		case in.Steps[n].Poll && three[0].isWord("poll") && count <= 2:
			if err := c.polls(d, n, three[1]); err != nil {
				return nil, err
			}
		case !in.Steps[n].Poll && three[0].isWord("send") && count == 3:
			if three[2].kind() == list {
				if err := c.acknowledges(d, n, three[2]); err != nil {
					return nil, err
				}
			}
		default:
			return nil, fmt.Errorf("it ends with %s where it began with %v", mopText(v), in.Steps[n])
		}
		n++
	}
	if n < len(in.Steps) {
		return nil, fmt.Errorf("it ends with %d of the %d operations that it began with", n, len(in.Steps))
	}
	return d, nil
}

func isMop(v value) bool {
	first, _ := v.some()
	return v.kind() == list && (first[0].isWord("send") || first[0].isWord("poll"))
}

// acknowledges reads [offset record].
func (c *feed) acknowledges(d *topic.Done, mop int, v value) error {
	pair, n := v.some()
	offset, ok := pair[0].wholeNumber()
	name, _ := c.nameOf(pair[1])
	if r := d.Txn.Steps[mop]; n != 2 || !pair[0].isNull() && (!ok || offset < 0) || name != r.Value {
		return fmt.Errorf("send of %s ends with %s; it should be [offset record]", topic.Quote(r.Value), mopText(v))
	}
	if ok {
		d.Offsets[mop] = offset
	}
	return nil
}

// reply reads what a request by itself returns.
func (c *feed) reply(d *topic.Done, v, key value) error {
	three, n := v.some()
	r := d.Txn.Steps[0]
	if r.Poll {
		switch {
		case v.kind() == list && three[0].isWord("poll") && n <= 2:
			v = three[1]
		case v.kind() == dict && v.get("msgs").kind() == dict:
			v = v.get("msgs")
		case v.kind() == list:
			log, _ := c.keyName(key)
			return c.batch(d, 0, log, v)
		}
		return c.polls(d, 0, v)
	}
	if v.kind() == list && n == 3 && three[0].isWord("send") {
		v = three[2]
	} else if v.kind() == list && n == 2 && c.isLog(three[0], r.Log) { // otherwise it is [offset record]
		v = three[1]
	}
	if v.kind() == list {
		return c.acknowledges(d, 0, v)
	}
	if v.kind() == dict {
		v = v.get("offset")
	}
	offset, ok := v.wholeNumber()
	switch {
	case v.isNull() || c.values.is(v, r.Value): // it returns the record, and not where it is
	case !ok || offset < 0:
		return fmt.Errorf("send of %s returns %s; it should be the record's offset, a non-negative integer", topic.Quote(r.Value), v)
	default:
		d.Offsets[0] = offset
	}
	return nil
}

// isLog reports whether a value, which may also be an offset, is the key of a log.
func (c *feed) isLog(v value, log string) bool {
	if v.tree.stringKeys {
		spelling, ok := v.scalar(nil)
		return ok && string(spelling) == log
	}
	return c.keys.is(v, log)
}

// polls reads {key [[offset record] …]}.
func (c *feed) polls(d *topic.Done, poll int, v value) error {
	switch {
	case v.isNull():
		d.Missed = true
		return nil
	case v.kind() != dict:
		return fmt.Errorf("a poll has %s; it should be a map from keys to lists of [offset record]", v)
	}
	for key, items := range v.pairs() {
		log, ok := c.keyName(key)
		if !ok {
			return fmt.Errorf("a key is %s; it should be a number or a string", key)
		}
		if err := c.batch(d, poll, log, items); err != nil {
			return err
		}
	}
	return nil
}

func (c *feed) batch(d *topic.Done, poll int, log string, items value) error {
	for item := range items.items() {
		two, n := item.some()
		offset, ok := two[0].wholeNumber()
		name, ok2 := c.nameOf(two[1])
		if n != 2 || !ok2 || (!ok || offset < 0) && !two[0].isNull() {
			return fmt.Errorf("a poll has %s in %v; it should be [offset record]", mopText(item), cmp.Or(log, "the log"))
		}
		if !ok {
			offset = topic.NoOffset
		}
		d.Polled = append(d.Polled, topic.Polled{Position: topic.Position{Log: log, Offset: offset}, Value: name, Step: poll})
	}
	return nil
}

// commit reads {key offset}, and for list_committed_offsets the keys.
func (c *feed) commit(e *entry) (any, error) {
	if e.f == "commit_offsets" {
		if e.value.kind() != dict {
			return nil, fmt.Errorf("commit_offsets of %s; it should be a map from keys to offsets", e.value)
		}
		offsets, err := c.offsets(e.value)
		return &topic.Commit{Offsets: offsets}, err
	}
	v := e.value
	if v.kind() == dict {
		v = v.get("keys")
	}
	keys, err := listOf(v, c.keyName)
	if err != nil {
		return nil, fmt.Errorf("list_committed_offsets of %s; it should be a list of keys", e.value)
	}
	in := &topic.Commit{List: true}
	for _, key := range keys {
		in.Offsets = append(in.Offsets, topic.Position{Log: key, Offset: topic.NoOffset})
	}
	return in, nil
}

// checkHistory says what is wrong, by the names that Jepsen has for it.
func (c *feed) checkHistory(ops []*sim.Op, o *Options, final map[*sim.Op]bool) checkers.Result {
	for _, op := range ops {
		if txn, ok := op.Input.(*topic.Txn); ok {
			txn.Final = final[op]
		}
	}
	found := topic.Check(ops, topic.Options{
		Uncommitted: o.Level == checkers.ReadUncommitted, Realtime: o.Level == checkers.StrictSerializable,
		Isolated: o.Isolated, ReadToEnd: o.ReadToEnd, AtLeastOnce: o.AtLeastOnce,
	})
	r := checkers.Result{Property: found.Property, Anomaly: found.Anomaly, Detail: found.Detail, Ops: found.Ops, Shown: found.Shown}
	if found.Anomaly != "" {
		r.Verdict = checkers.Invalid
	} else if found.Checked {
		r.Verdict = checkers.Valid
	}
	return r
}
