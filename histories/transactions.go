package histories

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// transactions are on registers.
type transactions struct {
	names
	finals
	options *Options
	judges  registerJudge
	written map[element]int // the line
	retries
}

// registerJudge is what transactions on registers are judged for.
type registerJudge uint8

const (
	isolated registerJudge = iota // as the level says
	forks                         // a long fork; each register is written once
	many                          // linearizable
)

func newTransactions(o *Options, judges registerJudge) *transactions {
	return &transactions{options: o, judges: judges, written: make(map[element]int)}
}

const lookOfRegisterMop = "[w key value] or [r key value]"

func (c *transactions) parseInput(e *entry) (any, error) {
	if e.value.kind() != list {
		return nil, fmt.Errorf("a transaction is %s; it should be a list of %s", e.value, lookOfRegisterMop)
	}
	txn := checkers.Txn{}
	for v := range e.value.items() {
		m, err := c.parseMop(v, "w", lookOfRegisterMop)
		switch {
		case err != nil:
			return nil, err
		case m.read:
			txn = append(txn, checkers.RegisterRead{Key: m.key})
			continue
		}
		text, ok := c.nameOf(m.value)
		if !ok {
			return nil, fmt.Errorf("%s is written to %s; it should be a number or a string", m.value, m.key)
		}
		w := checkers.RegisterWrite{Key: m.key, Text: text}
		if err := c.rejectRewrite(e, w); err != nil {
			return nil, err
		}
		txn = append(txn, w)
	}
	if c.judges == many {
		return &txn, nil
	}
	return txn, nil
}

// rejectRewrite refuses what is written again, where values tell who wrote them.
func (c *transactions) rejectRewrite(e *entry, o checkers.RegisterWrite) error {
	if c.judges == many {
		return nil
	}
	w := c.writeKey(o)
	line, again := c.written[w]
	c.written[w] = e.line
	c.noteWrite(w)
	switch {
	case !again:
		return nil
	case c.judges == forks:
		return fmt.Errorf("%s is written, as in line %d; each register should be written once", o.Key, line)
	}
	return fmt.Errorf("%s is written to %s, as in line %d; each value should be written to a register once, since it identifies its writer", o.Text, o.Key, line)
}

func (c *transactions) parseOutput(e *entry, op *sim.Op) (any, error) {
	in, ok := op.Input.(checkers.Txn)
	if !ok {
		in = *op.Input.(*checkers.Txn)
	}
	unknown := checkers.Mop(checkers.RegisterRead{})
	out, err := c.parseOutcome(e, in, "w", lookOfRegisterMop, func(began checkers.Mop, m mop) (checkers.Mop, error) {
		switch began := began.(type) {
		case checkers.RegisterWrite:
			if text, ok := c.nameOf(m.value); !m.read && m.key == began.Key && ok && text == began.Text {
				return began, nil
			}
		case checkers.RegisterRead:
			text, ok := c.nameOf(m.value)
			switch {
			case !m.read || m.key != began.Key || !ok && !m.value.isNull():
				return nil, nil
			case !ok && c.options.NilUnknown:
				return unknown, nil
			case ok:
				began.Value = checkers.Value{Text: text, Found: true}
			}
			return began, nil
		}
		return nil, nil
	})
	if err != nil {
		return nil, err
	}
	done, told := out.(checkers.Txn)
	if !told { // it has done all of it, and does not tell what it has read
		done = slices.Clone(in)
		for i, m := range done {
			if _, reads := m.(checkers.RegisterRead); reads {
				done[i] = unknown
			}
		}
	}
	return slices.DeleteFunc(done, func(m checkers.Mop) bool { return m == unknown }), nil
}

// parsePartial has nothing to read, but what failed may be tried again.
func (c *transactions) parsePartial(_ *entry, op *sim.Op) (any, error) {
	if txn, ok := op.Input.(checkers.Txn); ok && op.Outcome == sim.Fail {
		c.noteFailure(op, c.written, func(yield func(element) bool) {
			for _, m := range txn {
				if w, ok := m.(checkers.RegisterWrite); ok && !yield(c.writeKey(w)) {
					return
				}
			}
		})
	}
	return nil, nil
}

// writeKey is what tells a write from others.
func (c *transactions) writeKey(w checkers.RegisterWrite) element {
	if c.judges == forks {
		return element{key: w.Key}
	}
	return element{key: w.Key, text: w.Text}
}

func (c *transactions) linearModel() (checkers.Model, bool) {
	return c.registerModel(c.options.Initial), c.judges == many
}

// registerModel is of many registers that hold a text at first; "" is nothing.
func (c *transactions) registerModel(initial string) checkers.Model {
	m := checkers.MultiRegisterModel(checkers.Value{Text: initial, Found: initial != ""})
	m.Budget = budgetOf(c.options.Budget)
	return m
}

func (c *transactions) checkHistory(ops []*sim.Op) checkers.Result {
	ops = c.lastAttempts(ops)
	r := c.checkFromInitial(c.options.Initial, ops)
	if r.Verdict == checkers.Invalid && c.options.Initial == "" && c.judges != forks {
		if text := c.findEarlyRead(ops); text != "" && c.checkFromInitial(text, ops).Verdict == checkers.Valid {
			r.Detail += "\n" + fmt.Sprintf(initialHelps, text)
		}
	}
	return r
}

// checkFromInitial judges registers that hold a text at first.
func (c *transactions) checkFromInitial(initial string, ops []*sim.Op) checkers.Result {
	switch c.judges {
	case many:
		return checkers.Linearizable(c.registerModel(initial), ops)
	case forks:
		return c.checkFinalReads(checkers.LongFork(ops), ops)
	}
	if initial != "" {
		ops = blankInitialReads(ops, initial)
	}
	return c.checkFinalReads(isolationResult(checkers.RegisterTransactions(checkers.TxnOptions{Level: c.options.Level}, ops)), ops)
}

func (c *transactions) findGap(ops []*sim.Op) gap {
	return evidence{write: "write", read: "read", anyOrder: true}.findGap(ops)
}

// blankInitialReads has reads that found nothing where they found this text.
func blankInitialReads(ops []*sim.Op, text string) []*sim.Op {
	changed := slices.Clone(ops)
	for i, op := range ops {
		txn, ok := op.Output.(checkers.Txn)
		if !ok {
			continue
		}
		next := *op
		txn = slices.Clone(txn)
		for j, m := range txn {
			if r, ok := m.(checkers.RegisterRead); ok && r.Value.Text == text {
				txn[j] = checkers.RegisterRead{Key: r.Key}
			}
		}
		next.Output, changed[i] = txn, &next
	}
	return changed
}

// findEarlyRead is a text that was read, and that no transaction had written that began by then; "" if there is none. Where each value is
// written once, nobody may have written it at all.
func (c *transactions) findEarlyRead(ops []*sim.Op) string {
	written := make(map[element]uint64) // when somebody began to write it first
	for _, op := range ops {
		txn, ok := op.Input.(checkers.Txn)
		if !ok {
			txn = *op.Input.(*checkers.Txn)
		}
		for _, m := range txn {
			if w, ok := m.(checkers.RegisterWrite); ok {
				e := element{text: w.Text}
				if c.judges == many {
					e.key = w.Key
				}
				if _, again := written[e]; !again {
					written[e] = op.Call
				}
			}
		}
	}
	for _, op := range ops {
		txn, _ := op.Output.(checkers.Txn)
		for _, m := range txn {
			r, ok := m.(checkers.RegisterRead)
			if !ok || !r.Value.Found {
				continue
			}
			e := element{text: r.Value.Text}
			if c.judges == many {
				e.key = r.Key
			}
			if call, ok := written[e]; !ok || c.judges == many && call > op.Return {
				return r.Value.Text
			}
		}
	}
	return ""
}
