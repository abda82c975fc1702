package histories

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/topic"
	"github.com/seedbed-sim/seedbed/sim"
)

// logs are of one of two kinds: append and read, or send and poll.
type logs struct {
	names
	finals
	options *Options
	feed    *feed                // nil: append and read, so far
	plain   bool                 // there was an append or read
	offsets bool                 // appends return numbers other than their records, so they are offsets
	spots   map[*sim.Op][]uint64 // by read: the offsets of what it returned, if it tells them
}

func (c *logs) parseInput(e *entry) (any, error) {
	switch e.f {
	case "append", "read":
		if c.feed != nil {
			break
		}
		c.plain = true
		key, v, err := c.splitKey(e, func(v value) bool { return e.f == "read" && spanOf(v) })
		if err != nil {
			return nil, err
		}
		if e.f == "append" {
			record, ok := c.nameOf(v)
			if !ok {
				return nil, fmt.Errorf("append of %s; it should be a number or a string, or [key record]", v)
			}
			return checkers.LogAppend{Log: key, Record: record}, nil
		}
		o := checkers.LogRead{Log: key, Max: math.MaxInt64}
		if one, n := v.some(); v.kind() == list && n == 1 {
			v = one[0] // [key]
		}
		if k := v.kind(); key == "" && (k == word || k == text) {
			o.Log, _ = c.keyName(v)
			return o, nil
		}
		if spanOf(v) {
			two, _ := v.some()
			from, _ := two[0].int()
			most, _ := two[1].int()
			o.From, o.Max = uint64(from), uint64(most)
		} else if !v.isNull() {
			return nil, fmt.Errorf("read of %s; it should be nil for all, or [from most], or a key, or [key [from most]]", v)
		}
		return o, nil
	case "send", "poll", "txn", "assign", "subscribe", "crash", "debug-topic-partitions", "commit_offsets", "list_committed_offsets":
		if c.plain {
			break
		}
		if c.feed == nil {
			c.feed = newFeed(&c.names)
		}
		return c.feed.parseInput(e)
	}
	if c.plain || c.feed != nil {
		return nil, unknownOperation(e, "append and read, or send, poll, txn, assign, subscribe and crash, not both in one file")
	}
	return nil, unknownOperation(e, "append and read, or send, poll, txn, assign, subscribe and crash")
}

// spanOf is whether a value is an offset and a number of records.
func spanOf(v value) bool {
	two, n := v.some()
	from, ok := two[0].int()
	most, ok2 := two[1].int()
	return v.kind() == list && n == 2 && ok && ok2 && from >= 0 && most >= 0
}

func (c *logs) parseOutput(e *entry, op *sim.Op) (any, error) {
	switch o := op.Input.(type) {
	case checkers.LogAppend:
		v, err := c.resultValue(e, o.Log)
		if err != nil {
			return nil, err
		}
		n, ok := v.int()
		own := c.values.is(v, o.Record)
		switch {
		case v.isNull() || !ok && own: // it does not tell where the record is
			return nil, nil
		case !ok || n < 0:
			return nil, fmt.Errorf("append returns %s; it should be the record's offset, a non-negative integer", v)
		}
		c.offsets = c.offsets || !own
		return checkers.Offset(n), nil
	case checkers.LogRead:
		v := e.value
		if two, n := v.some(); o.Log != "" && n == 2 && e.key.at == 0 && two[0].kind() < list && two[1].kind() == list {
			v = two[1]
		}
		if v.kind() == dict && o.Log == "" {
			return c.all(v)
		}
		if first, _ := v.some(); v.kind() == list && first[0].kind() == list {
			return c.parsePairs(v, op)
		}
		records, err := c.parseScalars(v)
		return checkers.Records(records), err
	}
	return c.feed.parseOutput(e, op)
}

// parsePairs reads [[offset record] …].
func (c *logs) parsePairs(v value, op *sim.Op) (checkers.Records, error) {
	var records checkers.Records
	var offsets []uint64
	for item := range v.items() {
		two, n := item.some()
		offset, ok := two[0].int()
		record, ok2 := c.nameOf(two[1])
		if n != 2 || !ok || !ok2 || offset < 0 {
			return nil, fmt.Errorf("a read has %s; it should be a record, or [offset record]", mopText(item))
		}
		records, offsets = append(records, record), append(offsets, uint64(offset))
	}
	if c.spots == nil {
		c.spots = make(map[*sim.Op][]uint64)
	}
	c.spots[op] = offsets
	return records, nil
}

// checkOffsets looks for offsets at which reads and appends tell of two records.
func (c *logs) checkOffsets(ops []*sim.Op) (r checkers.Result, found bool) {
	type spot struct {
		log    string
		offset uint64
	}
	type told struct {
		record string
		by     *sim.Op
	}
	known := make(map[spot]told)
	tell := func(log string, offset uint64, record string, by *sim.Op) {
		was, ok := known[spot{log, offset}]
		if ok && was.record != record && !found {
			found = true
			r = checkers.Result{Verdict: checkers.Invalid, Property: `always "no ` + topic.InconsistentOffsets + `"`, Anomaly: topic.InconsistentOffsets,
				Ops:    []*sim.Op{was.by, by},
				Detail: fmt.Sprintf("%s and %s are at offset %d: %v, and %v", topic.Quote(was.record), topic.Quote(record), offset, was.by.Input, by.Input)}
		}
		known[spot{log, offset}] = told{record, by}
	}
	for _, op := range ops {
		switch o := op.Input.(type) {
		case checkers.LogAppend:
			if at, ok := op.Output.(checkers.Offset); ok && c.offsets {
				tell(o.Log, uint64(at), o.Record, op)
			}
		case checkers.LogRead:
			for i, offset := range c.spots[op] {
				tell(o.Log, offset, op.Output.(checkers.Records)[i], op)
			}
		}
	}
	return r, found
}

func (c *logs) all(v value) (readOfAll, error) {
	all := make(readOfAll)
	for key, items := range v.pairs() {
		log, ok := c.keyName(key)
		if !ok {
			return nil, fmt.Errorf("a key is %s; it should be a number or a string", key)
		}
		records, err := c.parseScalars(items)
		if err != nil {
			return nil, err
		}
		all[log] = records
	}
	return all, nil
}

func (c *logs) checkHistory(ops []*sim.Op) checkers.Result {
	if m, ok := c.linearModel(); ok {
		if len(c.spots) > 0 {
			if r, found := c.checkOffsets(ops); found {
				return r
			}
		}
		return c.checkLinearizable(m, splitReads(ops))
	}
	r := c.feed.checkHistory(ops, c.options, c.final)
	if c.feed.subscribed && (strings.Contains(r.Anomaly, topic.InternalPollBack) || strings.Contains(r.Anomaly, topic.InternalPollSkip)) {
		r.Detail += "\nA subscriber may move within an operation only in the logs that its :rebalance-log names."
	}
	return r
}

func (c *logs) findGap(ops []*sim.Op) gap {
	if c.feed == nil {
		return evidence{write: "append", read: "read"}.findGap(splitReads(ops))
	}
	for _, op := range ops {
		if d, ok := op.Output.(*topic.Done); ok && len(d.Polled) > 0 {
			return gap{}
		}
	}
	return gap{missing: "no poll returned a record"}
}

// checkLinearizable gives the benefit of the doubt to numbers that may mean something else than offsets from 0 on without gaps.
func (c *logs) checkLinearizable(m checkers.Model, ops []*sim.Op) checkers.Result {
	r := checkers.Linearizable(m, ops)
	if r.Verdict != checkers.Invalid {
		return r
	}
	if !c.offsets { // each append has returned its own record
		for _, op := range ops {
			if _, ok := op.Output.(checkers.Offset); ok {
				op.Output = nil
			}
		}
		return checkers.Linearizable(m, ops)
	}
	if _, found := c.checkOffsets(ops); found {
		return r // two records at one offset are no gap
	}
	if dense, note, ok := withoutGaps(ops); ok {
		r = checkers.Linearizable(m, dense)
		if r.Detail != "" {
			note += "\n" + r.Detail
		}
		r.Detail = note
	}
	return r
}

// readOfAll is what a read of all logs returns, by their names.
type readOfAll map[string]checkers.Records

// splitReads has a read of all logs as a read of each.
func splitReads(ops []*sim.Op) []*sim.Op {
	if !slices.ContainsFunc(ops, func(op *sim.Op) bool { _, ok := op.Output.(readOfAll); return ok }) {
		return ops
	}
	logs := make(map[string]bool)
	for _, op := range ops {
		if o, ok := op.Input.(checkers.LogAppend); ok {
			logs[o.Log] = true
		}
		if all, ok := op.Output.(readOfAll); ok {
			for log := range all {
				logs[log] = true
			}
		}
	}
	names := slices.Sorted(maps.Keys(logs))
	var each []*sim.Op
	for _, op := range ops {
		all, ok := op.Output.(readOfAll)
		if !ok {
			each = append(each, op)
			continue
		}
		for _, log := range names { // one that is left out is empty
			c := *op
			c.Input, c.Output = checkers.LogRead{Log: log, Max: math.MaxInt64}, append(checkers.Records{}, all[log]...)
			each = append(each, &c)
		}
	}
	return each
}

func (c *logs) parsePartial(e *entry, op *sim.Op) (any, error) {
	if c.feed == nil {
		return nil, nil
	}
	return c.feed.parsePartial(e, op)
}

func (c *logs) linearModel() (checkers.Model, bool) {
	m := checkers.LogModel()
	m.Budget = budgetOf(c.options.Budget)
	return m, c.feed == nil
}
