package histories

import (
	"fmt"
	"iter"
	"slices"
	"strconv"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// lists are transactions on lists.
type lists struct {
	names
	finals
	level    checkers.Level
	appended map[element]int // the line
	retries
}

// retries are transactions that failed, and were tried again with what they wrote. Nobody can have seen the writes of the former.
type retries struct {
	failed map[element]*sim.Op // by what they wrote
	again  map[*sim.Op]bool
}

// noteFailure notes a failed transaction, and forgets what it wrote.
func (r *retries) noteFailure(op *sim.Op, written map[element]int, writes iter.Seq[element]) {
	if r.failed == nil {
		r.failed, r.again = make(map[element]*sim.Op), make(map[*sim.Op]bool)
	}
	for e := range writes {
		delete(written, e)
		r.failed[e] = op
	}
}

// noteWrite notes what is written, perhaps again.
func (r *retries) noteWrite(e element) {
	if op := r.failed[e]; op != nil {
		r.again[op] = true
	}
}

// lastAttempts are all operations but those that were tried again.
func (r *retries) lastAttempts(ops []*sim.Op) []*sim.Op {
	if len(r.again) == 0 {
		return ops
	}
	return slices.DeleteFunc(slices.Clone(ops), func(op *sim.Op) bool { return r.again[op] })
}

// element is one of a list: a number, or a text that is none.
type element struct {
	key    string
	number int64
	text   string
}

// parseElement has a number wherever the name is one, because lists of numbers are checked faster.
func (n *names) parseElement(key string, v value) (element, bool) {
	text, ok := n.nameOf(v)
	if i, numeric := parseInt([]byte(text)); numeric {
		return element{key: key, number: i}, true
	}
	return element{key: key, text: text}, ok
}

const lookOfMop = "[append key element] or [r key list]"

func (c *lists) parseInput(e *entry) (any, error) {
	if e.value.kind() != list {
		return nil, fmt.Errorf("a transaction is %s; it should be a list of %s", e.value, lookOfMop)
	}
	_, n := e.value.some()
	txn := make(checkers.Txn, 0, n)
	for v := range e.value.items() {
		m, err := c.parseMop(v, "append", lookOfMop)
		switch {
		case err != nil:
			return nil, err
		case m.read:
			txn = append(txn, checkers.ListRead{Key: m.key})
			continue
		}
		a, ok := c.parseElement(m.key, m.value)
		if !ok {
			return nil, fmt.Errorf("%s is appended to %s; elements should be numbers or strings", m.value, m.key)
		}
		if line, again := c.appended[a]; again {
			return nil, fmt.Errorf("%s is appended to %s, as in line %d; each element of a list should be appended once", m.value, m.key, line)
		}
		c.noteWrite(a)
		if c.appended[a] = e.line; a.text == "" {
			txn = append(txn, checkers.ListAppend{Key: a.key, Element: int(a.number)})
		} else {
			txn = append(txn, checkers.TextAppend{Key: a.key, Element: a.text})
		}
	}
	return txn, nil
}

func (c *lists) parseOutput(e *entry, op *sim.Op) (any, error) {
	return c.parseOutcome(e, op.Input.(checkers.Txn), "append", lookOfMop, func(began checkers.Mop, m mop) (checkers.Mop, error) {
		switch began := began.(type) {
		case checkers.ListAppend:
			if a, _ := c.parseElement(m.key, m.value); !m.read && a == (element{key: began.Key, number: int64(began.Element)}) {
				return began, nil
			}
		case checkers.TextAppend:
			if a, _ := c.parseElement(m.key, m.value); !m.read && a == (element{key: began.Key, text: began.Element}) {
				return began, nil
			}
		case checkers.ListRead:
			if m.read && m.key == began.Key && (m.value.isNull() || m.value.kind() == list) {
				return c.parseListRead(m)
			}
		}
		return nil, nil
	})
}

// parseListRead is a list of numbers, or of texts if one of them is no number.
func (c *lists) parseListRead(m mop) (checkers.Mop, error) {
	_, n := m.value.some()
	numbers := make([]int, 0, n)
	for item := range m.value.items() {
		n, ok := item.int()
		if !ok || c.values.numericStrings { // else it needs no lookup
			e, scalar := c.parseElement(m.key, item)
			n, ok = e.number, scalar && e.text == ""
		}
		if !ok {
			texts, err := c.parseScalars(m.value)
			return checkers.TextRead{Key: m.key, List: texts}, err
		}
		numbers = append(numbers, int(n))
	}
	return checkers.ListRead{Key: m.key, List: numbers}, nil
}

// parsePartial has nothing to read, but what failed may be tried again.
func (c *lists) parsePartial(_ *entry, op *sim.Op) (any, error) {
	if op.Outcome == sim.Fail {
		c.noteFailure(op, c.appended, func(yield func(element) bool) {
			for _, m := range op.Input.(checkers.Txn) {
				var e element
				switch m := m.(type) {
				case checkers.ListAppend:
					e = element{key: m.Key, number: int64(m.Element)}
				case checkers.TextAppend:
					e = element{key: m.Key, text: m.Element}
				default:
					continue
				}
				if !yield(e) {
					return
				}
			}
		})
	}
	return nil, nil
}

func (c *lists) checkHistory(ops []*sim.Op) checkers.Result {
	ops = c.lastAttempts(ops)
	return c.checkFinalReads(isolationResult(checkers.Transactions(checkers.TxnOptions{Level: c.level}, ops)), ops)
}

func (c *lists) findGap(ops []*sim.Op) gap {
	g := evidence{write: "append", read: "read", anyOrder: true}.findGap(ops)
	g.tolerated = len(c.appended)+len(c.failed) == 0 // no append was even attempted
	return g
}

// isolationResult is the result of a report, with the names of what is wrong.
func isolationResult(report checkers.TxnReport) checkers.Result {
	r := report.Result()
	if r.Verdict == checkers.Invalid {
		r.Anomaly = report.Excluded()
	}
	return r
}

// mop is an operation of a transaction: [append key element], [w key value] or [r key value]. What a read has found may be
// missing where it begins.
type mop struct {
	read  bool
	key   string
	value value
}

// parseMop reads one that reads, or that writes by this name. Names may be short, r and w, or long.
func (n *names) parseMop(v value, writes, look string) (mop, error) {
	three, count := v.some()
	key, ok := n.keyName(three[1])
	if v.kind() == list && ok {
		switch f := three[0]; {
		case (f.isWord("r") || f.isWord("read")) && (count == 2 || count == 3):
			return mop{true, key, three[2]}, nil
		case (f.isWord(writes) || writes == "w" && f.isWord("write")) && count == 3:
			return mop{false, key, three[2]}, nil
		}
	}
	return mop{}, fmt.Errorf("an operation of a transaction is %s; it should be %s", mopText(v), look)
}

// parseOutcome is a transaction that has ended. What was done is the same as where it began, but for what reads have found: end tells
// that of one operation, or is nil if it is another.
func (n *names) parseOutcome(e *entry, in checkers.Txn, writes, look string, end func(began checkers.Mop, m mop) (checkers.Mop, error)) (any, error) {
	if e.value.isNull() { // it has done all of it, and does not tell what it has read
		return nil, nil
	}
	out, i := make(checkers.Txn, 0, len(in)), 0
	for v := range e.value.items() {
		m, err := n.parseMop(v, writes, look)
		if err != nil {
			return nil, err
		}
		if i == len(in) {
			return nil, fmt.Errorf("the transaction ends with more than the %d operations that it began with", len(in))
		}
		done, err := end(in[i], m)
		switch {
		case err != nil:
			return nil, err
		case done == nil:
			return nil, fmt.Errorf("the transaction ends with %s where it began with %v", mopText(v), in[i])
		}
		out = append(out, done)
		i++
	}
	if i < len(in) {
		return nil, fmt.Errorf("the transaction ends with %s of the %d operations that it began with", strconv.Itoa(i), len(in))
	}
	return out, nil
}

func mopText(v value) string {
	if v.kind() != list {
		return v.String()
	}
	text := "["
	first, n := v.some()
	for i := range min(n, len(first)) {
		if i > 0 {
			text += " "
		}
		text += first[i].String()
	}
	if n > len(first) {
		text += " …"
	}
	return text + "]"
}
