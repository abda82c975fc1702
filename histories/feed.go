package histories

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/collect"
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
	logs    []*feedLog // in the order in which the file names them
	named   map[string]*feedLog
	records map[feedKey]*feedRecord

	subscribed bool // somebody subscribes
}

type feedKey struct {
	log    *feedLog
	record string
}

// unknownOffset is where nobody knows an offset.
const unknownOffset = -1

// feedTxn is the input of an operation that sends and polls.
type feedTxn struct {
	mops []feedMop
	from []feedOffset // where a poll is to begin, if it says so

	seen bool // somebody else has polled what it sent, so it took effect
	feedVisit
}

// feedMop sends a record, or polls if there is none.
type feedMop struct{ record *feedRecord }

// feedDone is the output of such an operation: what it did as far as is known.
type feedDone struct {
	txn        *feedTxn
	offsets    []int64 // by operation: where a record was sent to
	polled     []feedPolled
	rebalanced []*feedLog // that this consumer got or lost meanwhile
	missed     bool       // there was a poll that does not tell what it got
}

// feedPolled is a record that a poll has brought.
type feedPolled struct {
	record *feedRecord
	offset int64
	poll   int32 // which one of its operation
}

type feedOffset struct {
	log    *feedLog
	offset int64
}

// feedPlace is the input of subscribe and assign: from then on, the process reads these logs and no others.
type feedPlace struct {
	f         string
	logs      []*feedLog
	beginning bool // and from their beginnings
}

// feedCommit is the input of commit_offsets and list_committed_offsets, and the output of the latter.
type feedCommit struct {
	f       string
	offsets []feedOffset
}

// feedMark is the input of what does neither.
type feedMark string

func newFeed(n *names) *feed {
	return &feed{names: n, named: make(map[string]*feedLog), records: make(map[feedKey]*feedRecord)}
}

func (c *feed) log(name string) *feedLog {
	l := c.named[name]
	if l == nil {
		l = &feedLog{name: name, top: unknownOffset, thorough: unknownOffset}
		c.named[name] = l
		c.logs = append(c.logs, l)
	}
	return l
}

func (c *feed) record(l *feedLog, name string) *feedRecord {
	r := c.records[feedKey{l, name}]
	if r == nil {
		r = &feedRecord{log: l, name: name, offset: unknownOffset}
		c.records[feedKey{l, name}] = r
		l.records = append(l.records, r)
	}
	return r
}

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
		place := &feedPlace{f: e.f, beginning: e.field("seek-to-beginning?").isTrue()}
		for _, key := range keys {
			place.logs = append(place.logs, c.log(key))
		}
		return place, nil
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
	txn := new(feedTxn)
	for v := range e.value.items() {
		three, n := v.some()
		switch {
		case v.kind() == list && n >= 1 && three[0].isWord("poll"):
			txn.mops = append(txn.mops, feedMop{})
		case v.kind() == list && n == 3 && three[0].isWord("send") && three[1].kind() < list:
			if pair, n := three[2].some(); three[2].kind() == list && n == 2 { // as it ends, with the offset
				three[2] = pair[1]
			}
			record, err := c.sends(three[1], three[2])
			if err != nil {
				return nil, err
			}
			txn.mops = append(txn.mops, feedMop{record})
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

func (c *feed) sends(key, v value) (*feedRecord, error) {
	log, ok := c.keyName(key)
	if !ok && key.at != 0 {
		return nil, fmt.Errorf("a key is %s; it should be a number or a string", key)
	}
	name, ok := c.nameOf(v)
	if !ok {
		return nil, fmt.Errorf("%s is sent to %s; a record should be a number or a string", v, log)
	}
	r := c.record(c.log(log), name)
	if r.sent {
		return nil, fmt.Errorf("%s is sent to %v again; each record should be sent once, unless that failed or has an unknown outcome", quote(name), r.log)
	}
	r.sent, r.twice = true, r.unsure
	return r, nil
}

// request reads one send or poll that stands by itself: [key record], {key …, msg …} or a record of the only log; and what
// to poll, if anything.
func (c *feed) request(e *entry) (any, error) {
	three, n := e.value.some()
	isList := e.value.kind() == list
	if e.f == "poll" {
		txn := &feedTxn{mops: make([]feedMop, 1)}
		if isList || e.value.kind() < list {
			return txn, nil // [poll], the keys, or nothing
		}
		offsets, err := c.offsets(e.value)
		txn.from = offsets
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
	return &feedTxn{mops: []feedMop{{r}}}, err
}

// offsets reads {key offset}, in a map of that name or without.
func (c *feed) offsets(v value) ([]feedOffset, error) {
	if inner := v.get("offsets"); inner.kind() == dict {
		v = inner
	}
	var all []feedOffset
	for key, val := range v.pairs() {
		log, ok := c.keyName(key)
		offset, ok2 := val.wholeNumber()
		if !ok || !ok2 {
			return nil, fmt.Errorf("%s has the offset %s; it should be a number", key, val)
		}
		all = append(all, feedOffset{c.log(log), offset})
	}
	return all, nil
}

func (c *feed) parseOutput(e *entry, op *sim.Op) (any, error) {
	switch in := op.Input.(type) {
	case *feedTxn:
		return c.done(e, in)
	case *feedCommit:
		if in.f == "list_committed_offsets" {
			offsets, err := c.offsets(e.value)
			return &feedCommit{in.f, offsets}, err
		}
	}
	return nil, nil
}

// parsePartial is of what failed, or has an unknown outcome: it may tell as much as a completion, or repeat the invocation, or say
// something else, such as why.
func (c *feed) parsePartial(e *entry, op *sim.Op) (any, error) {
	in, ok := op.Input.(*feedTxn)
	if !ok {
		return nil, nil
	}
	for _, m := range in.mops {
		if m.record != nil { // which may be tried again
			m.record.sent, m.record.unsure = false, m.record.unsure || op.Outcome == sim.Info
		}
	}
	if e.value.kind() >= list {
		if d, err := c.done(e, in); err == nil {
			return d, nil
		}
	}
	d := newFeedDone(in)
	d.missed = slices.Contains(in.mops, feedMop{})
	return d, nil
}

func newFeedDone(in *feedTxn) *feedDone {
	d := &feedDone{txn: in, offsets: make([]int64, len(in.mops))}
	for i := range d.offsets {
		d.offsets[i] = unknownOffset
	}
	return d
}

// done reads what became of an operation.
func (c *feed) done(e *entry, in *feedTxn) (*feedDone, error) {
	d := newFeedDone(in)
	if log := e.field("rebalance-log"); log.at != 0 {
		for event := range log.items() {
			keys, err := listOf(event.get("keys"), c.keyName)
			if err != nil {
				return nil, fmt.Errorf("the log of rebalances has %s; it should be a list of {keys [key …]}", event)
			}
			for _, key := range keys {
				d.rebalanced = append(d.rebalanced, c.log(key))
			}
		}
	}
	if first, n := e.value.some(); len(in.mops) == 1 && !(listsMops(e.value) && (n == 0 || isMop(first[0]))) {
		return d, c.reply(d, e.value, e.key)
	}
	n := 0
	for v := range e.value.items() {
		three, count := v.some()
		if n == len(in.mops) && three[0].isWord("poll") { // a client may poll until it has got something
			in.mops, d.offsets = append(in.mops, feedMop{}), append(d.offsets, unknownOffset)
		}
		switch {
		case n == len(in.mops):
			return nil, fmt.Errorf("it ends with more than the %d operations that it began with", n)
		case in.mops[n].record == nil && three[0].isWord("poll") && count <= 2:
			if err := c.polls(d, int32(n), three[1]); err != nil {
				return nil, err
			}
		case in.mops[n].record != nil && three[0].isWord("send") && count == 3:
			if three[2].kind() == list {
				if err := c.acknowledges(d, n, three[2]); err != nil {
					return nil, err
				}
			}
		default:
			return nil, fmt.Errorf("it ends with %s where it began with %v", mopText(v), in.mops[n])
		}
		n++
	}
	if n < len(in.mops) {
		return nil, fmt.Errorf("it ends with %d of the %d operations that it began with", n, len(in.mops))
	}
	return d, nil
}

func isMop(v value) bool {
	first, _ := v.some()
	return v.kind() == list && (first[0].isWord("send") || first[0].isWord("poll"))
}

// acknowledges reads [offset record].
func (c *feed) acknowledges(d *feedDone, mop int, v value) error {
	pair, n := v.some()
	offset, ok := pair[0].wholeNumber()
	name, _ := c.nameOf(pair[1])
	if r := d.txn.mops[mop].record; n != 2 || !pair[0].isNull() && (!ok || offset < 0) || name != r.name {
		return fmt.Errorf("send of %s ends with %s; it should be [offset record]", quote(r.name), mopText(v))
	}
	if ok {
		d.offsets[mop] = offset
	}
	return nil
}

// reply reads what a request by itself returns.
func (c *feed) reply(d *feedDone, v, key value) error {
	three, n := v.some()
	r := d.txn.mops[0].record
	if r == nil {
		switch {
		case v.kind() == list && three[0].isWord("poll") && n <= 2:
			v = three[1]
		case v.kind() == dict && v.get("msgs").kind() == dict:
			v = v.get("msgs")
		case v.kind() == list:
			log, _ := c.keyName(key)
			return c.batch(d, 0, c.log(log), v)
		}
		return c.polls(d, 0, v)
	}
	if v.kind() == list && n == 3 && three[0].isWord("send") {
		v = three[2]
	} else if v.kind() == list && n == 2 && c.isLog(three[0], r.log) { // otherwise it is [offset record]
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
	case v.isNull() || c.values.is(v, r.name): // it returns the record, and not where it is
	case !ok || offset < 0:
		return fmt.Errorf("send of %s returns %s; it should be the record's offset, a non-negative integer", quote(r.name), v)
	default:
		d.offsets[0] = offset
	}
	return nil
}

// isLog reports whether a value, which may also be an offset, is the key of a log.
func (c *feed) isLog(v value, l *feedLog) bool {
	if v.tree.stringKeys {
		spelling, ok := v.scalar(nil)
		return ok && string(spelling) == l.name
	}
	return c.keys.is(v, l.name)
}

// polls reads {key [[offset record] …]}.
func (c *feed) polls(d *feedDone, poll int32, v value) error {
	switch {
	case v.isNull():
		d.missed = true
		return nil
	case v.kind() != dict:
		return fmt.Errorf("a poll has %s; it should be a map from keys to lists of [offset record]", v)
	}
	for key, items := range v.pairs() {
		log, ok := c.keyName(key)
		if !ok {
			return fmt.Errorf("a key is %s; it should be a number or a string", key)
		}
		if err := c.batch(d, poll, c.log(log), items); err != nil {
			return err
		}
	}
	return nil
}

func (c *feed) batch(d *feedDone, poll int32, l *feedLog, items value) error {
	for item := range items.items() {
		two, n := item.some()
		offset, ok := two[0].wholeNumber()
		name, ok2 := c.nameOf(two[1])
		if n != 2 || !ok2 || (!ok || offset < 0) && !two[0].isNull() {
			return fmt.Errorf("a poll has %s in %v; it should be [offset record]", mopText(item), l)
		}
		if !ok {
			offset = unknownOffset
		}
		d.polled = append(d.polled, feedPolled{c.record(l, name), offset, poll})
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
		return &feedCommit{e.f, offsets}, err
	}
	v := e.value
	if v.kind() == dict {
		v = v.get("keys")
	}
	keys, err := listOf(v, c.keyName)
	if err != nil {
		return nil, fmt.Errorf("list_committed_offsets of %s; it should be a list of keys", e.value)
	}
	in := &feedCommit{f: e.f}
	for _, key := range keys {
		in.offsets = append(in.offsets, feedOffset{c.log(key), unknownOffset})
	}
	return in, nil
}

// String names a log in a sentence; the only one may have no name.
func (l *feedLog) String() string {
	if l.name == "" {
		return "the log"
	}
	return l.name
}

// word is the name behind that of an operation.
func (l *feedLog) word() string {
	if l.name == "" {
		return ""
	}
	return " " + l.name
}

func (m feedMop) String() string {
	if m.record == nil {
		return "poll"
	}
	return "send" + m.record.log.word() + " " + quote(m.record.name)
}

func (t *feedTxn) String() string {
	return collect.Join(t.mops, ", ", feedMop.String)
}

// String is in the words of the file: [offset record].
func (d *feedDone) String() string {
	const most = 8 // of each poll
	var words []string
	next := d.polled
	for i, m := range d.txn.mops {
		word := m.String()
		if m.record != nil {
			if d.offsets[i] != unknownOffset {
				word = "send" + m.record.log.word() + " " + spotText(d.offsets[i], m.record)
			}
			words = append(words, word)
			continue
		}
		n := 0
		for n < len(next) && next[n].poll == int32(i) {
			if n < most && (n == 0 || next[n].record.log != next[n-1].record.log) {
				word += next[n].record.log.word()
			}
			if n < most {
				word += " " + spotText(next[n].offset, next[n].record)
			}
			n++
		}
		switch {
		case n == 0:
			word += " nothing"
		case n > most:
			word += fmt.Sprintf(" … (%d)", n)
		}
		next = next[n:]
		words = append(words, word)
	}
	return strings.Join(words, ", ")
}

func spotText(offset int64, r *feedRecord) string {
	if offset == unknownOffset {
		return "[nil " + quote(r.name) + "]"
	}
	return "[" + strconv.FormatInt(offset, 10) + " " + quote(r.name) + "]"
}

func (p *feedPlace) String() string {
	text := p.f
	for _, l := range p.logs {
		text += l.word()
	}
	return text
}

func (c *feedCommit) String() string {
	text := c.f
	for _, o := range c.offsets {
		text += o.log.word()
		if o.offset != unknownOffset {
			text += " " + strconv.FormatInt(o.offset, 10)
		}
	}
	return text
}

// checkHistory says what is wrong, by the names that Jepsen has for it.
func (c *feed) checkHistory(ops []*sim.Op, o *Options, final map[*sim.Op]bool) checkers.Result {
	j := feedJudge{feed: c, options: o, ops: ops, final: final, found: make(map[string]*feedFinding)}
	return j.checkHistory()
}
