// Package histories reads what clients of any system did, from files of other tools, and judges it. It is not about runs of
// this project: those are judged while they run, and know more.
//
// A file tells of operations by entries in the order in which they happened, as Jepsen does: a process invokes an operation,
// and that ends ok, fail (it certainly did not happen) or info (it may or may not happen, now or later). There are four
// forms:
//
//	EDN        {:index 0, :time 1234, :type :invoke, :process 0, :f :read, :value nil}
//	JSON       {"index":0, "time":1234, "type":"invoke", "process":0, "f":"read", "value":null}
//	CSV        index,time,type,process,f,value, and a row for each entry
//	Register   0	:invoke	:read	nil
//
// Entries of EDN and JSON stand one after the other, in lists, or in a map's list of the name history, tagged or not. An entry
// has :type, :process, :f and :value, and may have :index, :time, and :key, for which :value may be [key value] instead. Few
// models read other fields. The rows of Register are those of Jepsen's history.txt, or of its log.
//
// The order of entries is that of their indices, or else of their times, or else of the file. Logs of many clients, put one
// after the other, need times. Processes that are no clients, and what tools note without a type or a process, are passed over;
// [History.Notes] tells of it.
//
// A compare-and-set has found another value if it fails with an :error that says so, as :not-swapped does, or 22, which is
// Maelstrom's; or without any, if no other in the file has such an error, and no read or write fails without one. One that fails
// otherwise has not happened.
//
// A string and a number are different values and keys, even if they are spelled alike; a keyword equals the string of its name.
// A read with :final? true may not be stale.
//
// What operations there are is up to the [Model].
package histories

import (
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/consistency"
	"github.com/seedbed-sim/seedbed/sim"
)

// Format is a form of files.
type Format string

const (
	EDN      Format = "edn"
	JSON     Format = "json"
	CSV      Format = "csv"          // a table whose first row names the fields
	Register Format = "register-log" // rows, as in Jepsen's history.txt, its log, and Porcupine's tests
)

// Formats are all forms there are.
func Formats() []Format { return []Format{EDN, JSON, CSV, Register} }

// History is what a file tells. The client of an operation is its process, and its steps are the indices of its entries, or
// their numbers from 1 on if they have none.
type History struct {
	Format  Format
	Entries int // those of nemeses included
	Ops     []*sim.Op
	Linear  *checkers.Model // that Linearizable has judged it by; nil: something else has
	Notes   []string        // what was passed over, and what was taken for something else than it seems

	refused []*sim.Op // that failed with an error which says what they found; checkers get them as answers

	findStrongest func() (consistency.Level, bool) // nil unless it is invalid, and its model has consistency levels
}

// Count is how many operations ended like this. One that failed counts as such, even if its error says what it found and
// [History.Ops] therefore has it as an answer.
func (h *History) Count(o sim.Outcome) (n int) {
	for _, op := range h.refused {
		switch {
		case op.Outcome != sim.OK:
		case o == sim.OK:
			n--
		case o == sim.Fail:
			n++
		}
	}
	return n + collect.Count(h.Ops, func(op *sim.Op) bool { return op.Outcome == o })
}

// StrongestLevel names the strongest consistency level that an invalid history of registers, keys, sets or counters is shown to
// satisfy, or "none". It is "" for other histories, and for those of more than 10,000 operations. Each call checks anew.
func (h *History) StrongestLevel() string {
	if h.findStrongest == nil || len(h.Ops) > maxOpsForStrongest {
		return ""
	}
	if l, ok := h.findStrongest(); ok {
		return l.String()
	}
	return "none"
}

// maxOpsForStrongest keeps checks that nobody asked for short: some take quadratic time.
const maxOpsForStrongest = 10_000

// Check judges a file, plain or gzipped, by a model. The verdict is Unknown if nothing in the file could have violated it. An error
// says what is wrong with the file, in which line.
func Check(in io.Reader, m *Model, o Options) (_ *History, _ checkers.Result, err error) {
	if _, ok := consistency.ParseLevel(o.Consistency); o.Consistency != "" && !ok {
		return nil, checkers.Result{}, fmt.Errorf("unknown consistency level %q; choose one of %v", o.Consistency, consistency.Levels())
	}
	var format Format
	defer func() { err = withSample(err, m, format) }()
	in, rewind, err := makeRewindable(in)
	if err != nil {
		return nil, checkers.Result{}, err
	}
	s, format, err := open(in, o)
	if err != nil {
		return nil, checkers.Result{}, err
	}
	h, r, err := judge(s, format, m, o)
	if err != errDisorder {
		return h, r, err
	}
	if err := rewind(); err != nil {
		return nil, r, err
	}
	if s, _, err = open(in, o); err != nil {
		return nil, r, err
	}
	return checkWholeFile(s, format, m, o)
}

// judge reads one history, and judges it.
func judge(s source, format Format, m *Model, o Options) (*History, checkers.Result, error) {
	c := m.make(&o)
	h, err := readHistory(s, format, c)
	if p, ok := err.(*problem); ok {
		p.text = withTypeClash(p.text, c)
	}
	if err != nil {
		return nil, checkers.Result{}, err
	}
	result, byDefault := checkAtLevel(c, h, o.Consistency)
	if result.Verdict != checkers.Valid {
		result.Detail = withTypeClash(result.Detail, c)
	}
	if l, ok := c.(linear); ok && byDefault {
		if m, ok := l.linearModel(); ok {
			h.Linear = &m
		}
	}
	if result.Verdict == checkers.Unknown && len(result.Ops) > 0 {
		result.Detail += undecided(o.Budget)
	}
	if len(h.Ops) == 0 {
		result.Detail = "the file has only nemesis operations"
	}
	return h, result, nil
}

// checkAtLevel applies the check of a consistency level, or else the model's own, and reports whether it was the latter.
func checkAtLevel(c converter, h *History, name string) (r checkers.Result, byDefault bool) {
	l, hasLevels := c.(leveled)
	level, named := consistency.ParseLevel(name)
	_, isKeys := c.(*keys)
	if byDefault = !hasLevels || !named || isKeys && level == consistency.Linearizable; byDefault {
		level, r = consistency.Linearizable, c.checkHistory(h.Ops)
	} else {
		r = l.checkLevel(level, h.Ops)
	}
	switch {
	case r.Verdict == checkers.Valid:
		notes := len(h.Notes)
		r = c.findGap(h.Ops).applyTo(r, h)
		if r.Verdict == checkers.Valid && level < consistency.Linearizable && !l.hasFinalReads() && len(h.Notes) == notes {
			h.Notes = append(h.Notes, "weak evidence: no read has :final? true, so convergence was not checked")
		}
	case r.Verdict == checkers.Invalid && hasLevels:
		h.findStrongest = func() (consistency.Level, bool) {
			return consistency.Strongest(level, func(weaker consistency.Level) checkers.Result { return l.checkLevel(weaker, h.Ops) })
		}
	}
	return r, byDefault
}

// withTypeClash adds to the first line of a message that the file has one spelling in two types, if it does. That is the likely
// cause, and easy to overlook.
func withTypeClash(message string, c converter) string {
	t, ok := c.(typed)
	if !ok || t.typeClash() == "" {
		return message
	}
	first, rest, more := strings.Cut(message, "\n")
	if first += "; " + t.typeClash(); more {
		return first + "\n" + rest
	}
	return first
}

// Options say how to read, and what is promised. Models use what is theirs.
type Options struct {
	Format   Format           // "": found by content
	Progress func(read int64) // bytes; may be nil

	Budget       int            // steps of a search, per key; 0: DefaultBudget
	Level        checkers.Level // of transactions
	Consistency  string         // of registers, keys, sets and counters: eventual, session, sequential or linearizable; "": the model's
	Linearizable bool           // for sets
	FIFO         bool           // for queues
	Total        int64          // of a bank
	HasTotal     bool
	Negative     bool // accounts of a bank may be overdrawn
	Isolated     bool // sends of transactions on logs do not cross
	ReadToEnd    bool // readers of a log came to its end
	AtLeastOnce  bool // records of a log may be in it many times, and elements of a queue leave it many times

	Initial    string // what each register holds at first, or each account of a bank; "": nothing
	NilUnknown bool   // a read of nil means that nobody knows what was read, and not that there was nothing
}

// DefaultBudget is how many steps a search may take per key: about a second of one core, and a few for what that does not decide.
const DefaultBudget = 1_000_000

// undecided is what to do about a search that has given up.
func undecided(budget int) string {
	const help = "; independent objects are checked separately if each has a key: [key value]"
	if n := 10 * budgetOf(budget); n < math.MaxInt32 {
		return fmt.Sprintf("\n--steps %d may decide it%s", n, help)
	}
	return help
}
