package histories

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// locks are held by their processes. Their names are keys.
type locks struct {
	names
	budget  int
	anybody bool // may release it

	named    bool            // some lock has its name as a key
	acquired map[string]bool // by a value alone, which may be the name of the lock, or an id of the request
	released map[string]bool
}

func (c *locks) parseInput(e *entry) (any, error) {
	if !c.anybody && (e.process.isNull() || e.alone) {
		return nil, fieldError("there is no process, and only the holder may release a lock; use --model mutex for locks that any process may release")
	}
	key, v, err := c.splitKey(e, never)
	if err != nil {
		return nil, err
	}
	c.named = c.named || key != ""
	alone := ""
	if key == "" && v.kind() != boolean {
		alone, _ = c.keyName(v)
		key = alone
	}
	switch e.f {
	case "acquire", "lock":
		note(&c.acquired, alone)
		return checkers.Acquire{Lock: key}, nil
	case "release", "unlock":
		note(&c.released, alone)
		return checkers.Release{Lock: key}, nil
	}
	return nil, unknownOperation(e, "acquire, release")
}

func note(in *map[string]bool, name string) {
	if *in == nil {
		*in = make(map[string]bool)
	}
	(*in)[name] = true
}

func (c *locks) parseOutput(e *entry, op *sim.Op) (any, error) {
	o, ok := op.Input.(checkers.Acquire)
	if !ok {
		if e.value.isFalse() {
			op.Outcome = sim.Fail
		}
		return nil, nil
	}
	v, err := c.resultValue(e, o.Lock)
	if err != nil {
		return nil, err
	}
	if v.kind() == dict { // as clients of Hazelcast have it
		v = cmp.Or(v.get("fence"), v.get("token"))
	}
	if _, scalar := v.scalar(nil); !scalar || c.keys.is(v, o.Lock) && e.key.at == 0 && e.value.kind() != list {
		return nil, nil // nothing, or the name again
	}
	if v.isFalse() { // somebody else had it: nothing has happened
		op.Outcome = sim.Fail
	}
	if v.kind() == boolean || isLease(v, e.process) {
		return nil, nil
	}
	n, ok := v.int()
	if !ok {
		return nil, fmt.Errorf("acquire returns %s; it should be true or nothing, false if the lock was not free, or a fencing token, which is a whole number", v)
	}
	return checkers.Fence(n), nil
}

// isLease is whether acquire returns that it did, or by what name the holder has the lock: its own, a session, or a node of
// ZooKeeper. A text without a digit may say anything else.
func isLease(v, process value) bool {
	spelling, _ := v.scalar(nil)
	name := string(spelling)
	if holder, ok := process.scalar(nil); ok && v.kind() != integer && string(holder) == name {
		return true
	}
	switch strings.ToLower(name) {
	case "ok", "true", "acquired", "locked", "granted":
		return v.kind() == text || v.kind() == word
	}
	return v.kind() == text && strings.ContainsAny(name, "0123456789") && !strings.ContainsAny(name, " \t")
}

func (c *locks) checkHistory(ops []*sim.Op) checkers.Result {
	if c.haveIDs() {
		ops = ofOneLock(ops)
	}
	if m, ok := c.linearModel(); ok {
		return checkers.Linearizable(m, ops)
	}
	r := checkers.Lock(budgetOf(c.budget), ops)
	if ones := withoutTokens(ops); r.Verdict == checkers.Invalid && ones != nil {
		if r := checkers.Lock(budgetOf(c.budget), ones); r.Verdict == checkers.Valid {
			r.Detail = "each acquire returns 1, which is read as true; a fencing token would have to increase"
			return r
		}
	}
	switch {
	case r.Anomaly == "release without acquire":
		r.Detail += "\nUse --model mutex for a lock that any process may release."
	case r.Anomaly == "mutual exclusion violated" && len(r.Ops) == 2 && r.Ops[0].Client == r.Ops[1].Client:
		r.Detail += "\nNo model supports reentrant or shared locks."
	}
	return r
}

func (c *locks) findGap(ops []*sim.Op) gap {
	switch countOK[checkers.Acquire](ops) {
	case 0:
		return gap{missing: "no acquire succeeded"}
	case 1:
		return gap{missing: "only one acquire succeeded", tolerated: true}
	}
	return gap{}
}

// haveIDs tells whether values are ids of requests, and no names of locks: then nobody releases by the value that somebody has
// acquired by.
func (c *locks) haveIDs() bool {
	for name := range c.released {
		if c.acquired[name] {
			return false
		}
	}
	return !c.named && len(c.released) > 0
}

func ofOneLock(ops []*sim.Op) []*sim.Op {
	changed := make([]*sim.Op, len(ops))
	for i, op := range ops {
		next := *op
		if _, ok := op.Input.(checkers.Acquire); ok {
			next.Input = checkers.Acquire{}
		} else {
			next.Input = checkers.Release{}
		}
		changed[i] = &next
	}
	return changed
}

// withoutTokens has locks as SETNX of Redis tells of them, which returns 1 for true; nil if some other number was returned.
func withoutTokens(ops []*sim.Op) []*sim.Op {
	changed := slices.Clone(ops)
	for i, op := range ops {
		switch op.Output {
		case nil:
		case checkers.Fence(1):
			next := *op
			next.Output, changed[i] = nil, &next
		default:
			return nil
		}
	}
	return changed
}

// linearModel is a lock without an owner, as Knossos has it. Its fencing tokens are not looked at.
func (c *locks) linearModel() (checkers.Model, bool) {
	return checkers.Model{
		Name: "a mutex",
		Key: func(input any) string {
			if o, ok := input.(checkers.Acquire); ok {
				return o.Lock
			}
			return input.(checkers.Release).Lock
		},
		Init: mutex(false),
		Step: func(state, input, output any) (any, bool) {
			_, unseen := output.(checkers.Unseen)
			_, acquires := input.(checkers.Acquire)
			if held := bool(state.(mutex)); held == acquires {
				return state, unseen
			}
			return mutex(acquires), true
		},
		Budget: budgetOf(c.budget),
	}, c.anybody
}

// mutex is whether it is held.
type mutex bool

func (m mutex) String() string {
	if m {
		return "held"
	}
	return "free"
}
