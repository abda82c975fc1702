package histories

import (
	"errors"
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/consistency"
	"github.com/seedbed-sim/seedbed/sim"
)

// keys are registers and key-value stores.
type keys struct {
	names
	finals
	options  *Options
	name     string // in what is printed
	fs       string
	swaps    bool             // there is a cas
	kv       bool             // the empty text is no value, but nothing
	silent   map[*sim.Op]bool // swaps that failed without an error
	told     bool             // some failed with an error that says that they found another value
	untyped  bool             // untypeAppended has run
	versions bool             // values have versions
	mute     bool             // reads or writes, which compare nothing, failed without an error, too
}

func (c *keys) parseInput(e *entry) (any, error) {
	plain := never
	if e.f == "cas" {
		plain = func(v value) bool { two, n := v.some(); return n == 2 && two[0].kind() < list && two[1].kind() < list }
	}
	key, v, err := c.splitKey(e, plain)
	if err != nil {
		return nil, err
	}
	v = c.withoutVersion(v, e.f == "cas")
	f := e.f
	switch f {
	case "get":
		f = "read"
	case "put", "set":
		f = "write"
	}
	switch {
	case f == "read":
		return checkers.Get{Key: key}, nil
	case f == "write":
		held, ok := c.parseStored(v)
		switch {
		case !ok:
			return nil, fmt.Errorf("%s of %s; it should be a number or a string, or [key value]", e.f, v)
		case !held.Found:
			return checkers.Delete{Key: key}, nil
		}
		return checkers.Put{Key: key, Text: held.Text}, nil
	case f == "append" && c.kv:
		text, ok := c.nameOf(v)
		if !ok {
			return nil, fmt.Errorf("append of %s; it should be a number or a string, or [key value]", v)
		}
		if text == "" {
			return nil, errors.New("append of the empty string; it should not be empty")
		}
		return checkers.Append{Key: key, Text: text}, nil
	case f == "delete" && c.kv:
		if key == "" {
			key, _ = c.keyName(v) // the key alone
		}
		return checkers.Delete{Key: key}, nil
	case f == "cas" && c.swaps:
		two, n := v.some()
		if v.kind() == dict { // as Maelstrom's services have it
			two[0], two[1] = v.get("from"), v.get("to")
		}
		from, ok := c.parseStored(two[0])
		to, ok2 := c.parseStored(two[1])
		if v.kind() < list || n != 2 && v.kind() == list || !ok || !ok2 {
			return nil, fmt.Errorf("cas of %s; it should be [from to], or [key [from to]]", v)
		}
		if from.Found && to.Found {
			return checkers.CAS{Key: key, From: from.Text, To: to.Text}, nil
		}
		return checkers.Replace{Key: key, From: from, To: to}, nil
	}
	return nil, unknownOperation(e, c.fs)
}

// withoutVersion is the value of [version value], as Jepsen's test of etcd has it. The version is nil where a write or read
// begins, which tells such files from others.
func (c *keys) withoutVersion(v value, swaps bool) value {
	two, n := v.some()
	if v.kind() != list || n != 2 || (two[1].kind() == list) != swaps {
		return v
	}
	if c.versions = c.versions || two[0].kind() == null; !c.versions {
		return v
	}
	return two[1]
}

// parseStored is what a key holds: a number or a text; nil is nothing.
func (c *keys) parseStored(v value) (checkers.Value, bool) {
	if v.kind() == null {
		return checkers.Value{}, true
	}
	text, ok := c.nameOf(v)
	if c.kv && text == "" {
		return checkers.Value{}, ok
	}
	return checkers.Value{Text: text, Found: ok}, ok
}

func (c *keys) parseOutput(e *entry, op *sim.Op) (any, error) {
	switch o := op.Input.(type) {
	case checkers.Get:
		v, err := c.resultValue(e, o.Key)
		v = c.withoutVersion(v, false)
		switch {
		case err != nil:
			return nil, err
		case v.isNull() && c.options.NilUnknown:
			return nil, nil
		case v.isNull():
			return checkers.Value{}, nil
		}
		held, ok := c.parseStored(v)
		if !ok {
			return nil, fmt.Errorf("%s has read %s; it should be nil, a number or a string, or [key value]", e.f, v)
		}
		return held, nil
	case checkers.CAS, checkers.Replace:
		return checkers.Swapped(!e.value.isFalse()), nil
	}
	return nil, nil
}

// parsePartial takes from a failure what it says of the key. A swap that failed without an error has found another value, if no other
// says so by its error, and if only swaps fail so: a file whose reads do has no errors at all, not even those of the network.
// One that failed for an error has compared nothing, unless the error says that it has.
func (c *keys) parsePartial(e *entry, op *sim.Op) (any, error) {
	if op.Outcome != sim.Fail {
		return nil, nil
	}
	found := foundBy(e.failure)
	if e.f != "cas" && e.failure.isNull() {
		c.mute = true
	}
	var key string
	switch o := op.Input.(type) {
	case checkers.Get:
		if key = o.Key; found == another {
			found = nobodyKnows
		}
	case checkers.CAS:
		key = o.Key
	case checkers.Replace:
		key = o.Key
	default:
		return nil, nil
	}
	switch found {
	case another:
		if op.Outcome = sim.OK; e.failure.isNull() {
			c.silent[op] = true
		} else {
			c.told = true
		}
		return checkers.Swapped(false), nil
	case nothing:
		op.Outcome, op.Input = sim.OK, checkers.Get{Key: key}
		return checkers.Value{}, nil
	}
	return nil, nil
}

func (c *keys) linearModel() (checkers.Model, bool) {
	m := checkers.KVModel()
	m.Name, m.Budget = c.name, budgetOf(c.options.Budget)
	if c.options.Initial != "" {
		m = m.Holding(c.options.Initial)
	}
	return m, true
}

// reinterpret applies what only the whole file shows about failures and types. A second call changes nothing.
func (c *keys) reinterpret(ops []*sim.Op) {
	if c.told || c.mute {
		for op := range c.silent {
			op.Outcome, op.Output = sim.Fail, nil
		}
		clear(c.silent)
	}
	if c.kv && len(c.values.clashes) > 0 && !c.untyped {
		untypeAppended(ops)
		c.untyped = true
	}
}

func (c *keys) checkLevel(l consistency.Level, ops []*sim.Op) checkers.Result {
	c.reinterpret(ops)
	initial := checkers.Value{Text: c.options.Initial, Found: c.options.Initial != ""}
	return consistency.Options{Initial: initial, Budget: c.options.Budget}.Keys(l, c.history(ops))
}

func (c *keys) checkHistory(ops []*sim.Op) checkers.Result {
	c.reinterpret(ops)
	m, _ := c.linearModel()
	r := checkers.Linearizable(m, ops)
	if r.Verdict == checkers.Invalid {
		m.Budget = min(m.Budget, checkers.DefaultBudget)
		if why := c.suggestReading(m, ops); why != "" {
			r.Detail += "\n" + why
		}
	}
	return r
}

// untypeAppended drops the types of values in keys that are appended to. These hold strings, whatever was appended.
func untypeAppended(ops []*sim.Op) {
	appended := make(map[string]bool)
	for _, op := range ops {
		if o, ok := op.Input.(checkers.Append); ok {
			appended[o.Key] = true
		}
	}
	keyOf := checkers.KVModel().Key
	for _, op := range ops {
		if !appended[keyOf(op.Input)] {
			continue
		}
		switch o := op.Input.(type) {
		case checkers.Put:
			op.Input = checkers.Put{Key: o.Key, Text: untyped(o.Text)}
		case checkers.Append:
			op.Input = checkers.Append{Key: o.Key, Text: untyped(o.Text)}
		case checkers.CAS:
			op.Input = checkers.CAS{Key: o.Key, From: untyped(o.From), To: untyped(o.To)}
		case checkers.Replace:
			o.From.Text, o.To.Text = untyped(o.From.Text), untyped(o.To.Text)
			op.Input = o
		}
		if v, ok := op.Output.(checkers.Value); ok {
			op.Output = checkers.Value{Text: untyped(v.Text), Found: v.Found}
		}
	}
}

func (c *keys) findGap(ops []*sim.Op) gap {
	g, wrote := evidence{write: "write", read: "read"}.findMissing(ops)
	g.tolerated = wrote
	return g
}

// suggestReading is what the file may mean instead, if that makes it valid; "" if nothing does.
func (c *keys) suggestReading(m checkers.Model, ops []*sim.Op) string {
	valid := func(m checkers.Model, change func(op *sim.Op) bool) bool {
		changed, some := slices.Clone(ops), change == nil
		for i, op := range ops {
			if o := *op; change != nil && change(&o) {
				changed[i], some = &o, true
			}
		}
		return some && checkers.Linearizable(m, changed).Verdict == checkers.Valid
	}
	if c.options.Initial == "" {
		for _, text := range initialCandidates(ops) {
			if valid(m.Holding(text), nil) {
				return fmt.Sprintf(initialHelps, text)
			}
		}
	}
	if !c.options.NilUnknown && valid(m, func(op *sim.Op) bool {
		_, get := op.Input.(checkers.Get)
		absent := get && op.Output == any(checkers.Value{})
		if absent {
			op.Output = nil
		}
		return absent
	}) {
		return "It would be valid if nil meant an unknown result; use --nil unknown if it does."
	}
	if len(c.silent) > 0 {
		i := -1
		if valid(m, func(op *sim.Op) bool {
			i++
			if c.silent[ops[i]] {
				op.Outcome = sim.Fail
			}
			return c.silent[ops[i]]
		}) {
			return "It would be valid if each cas that failed without an :error had compared nothing; it is taken to have found another value."
		}
	}
	return ""
}

const initialHelps = "It would be valid if each key held %s initially; use --initial %[1]s if it did."

// initialCandidates are values that may have been there at first: read, or swapped, before a write of the key was over.
func initialCandidates(ops []*sim.Op) (texts []string) {
	const most = 8
	written := make(map[string]uint64) // by key: when a first write was over
	model := checkers.KVModel()
	for _, op := range ops {
		if _, get := op.Input.(checkers.Get); get || op.Outcome != sim.OK || op.Output == any(checkers.Swapped(false)) {
			continue
		}
		key := model.Key(op.Input)
		if end, ok := written[key]; !ok || op.Return < end {
			written[key] = op.Return
		}
	}
	for _, op := range ops {
		if op.Outcome != sim.OK {
			continue
		}
		v, _ := op.Output.(checkers.Value)
		if o, ok := op.Input.(checkers.CAS); ok && op.Output == any(checkers.Swapped(true)) {
			v = checkers.Value{Text: o.From, Found: true}
		}
		if end, ok := written[model.Key(op.Input)]; v.Found && (!ok || op.Call <= end) && !slices.Contains(texts, v.Text) {
			if texts = append(texts, v.Text); len(texts) == most {
				break
			}
		}
	}
	return texts
}

func budgetOf(n int) int {
	if n == 0 {
		return DefaultBudget
	}
	return n
}
