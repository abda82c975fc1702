package histories

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/sim"
)

// entry is one line of a history. Its values are good until the next one is read.
type entry struct {
	line    int
	kind    string // invoke, ok, fail or info; "": it has no type
	f       string
	value   value
	key     value
	process value
	index   value
	time    value
	at      moment // which is that time
	began   value  // the time, if it is all of an operation
	ended   value
	failure value // of an end: why
	all     value // the map that it is, if it is one

	text []byte // from which its source can read it again
	part int    // entries of another list have another number

	// Of entries that were put in order:
	ordered bool
	step    uint64
	log     int  // processes of other logs have the same numbers, and are others
	alone   bool // nobody knows which operations are of the same process
}

// field is one that few models have.
func (e *entry) field(name string) value { return e.all.get(name) }

// reader pairs entries to operations.
type reader struct {
	convert converter
	history *History
	clients map[who]*client
	taken   map[sim.NodeID]bool // by a client
	spare   []sim.Op            // operations are made many at a time
	passed  map[string]int      // what was passed over
	crashed []string            // operations that have no end although their process went on
	names   []string            // of clients that go by another number here

	typeless error // about the first entry without a type, in case there is no operation at all

	nameless      []nameless // operations that are open
	alike         int        // of these, when one of them ended
	invoked       bool       // there was an invocation
	nothingBegins error      // what is wrong if there is one after all; nil: each end had its invocation

	last struct { // entry
		index   int64
		indexed bool
		at      moment
		timed   bool
		part    int
	}
}

// who is a process. Other tools than Jepsen give names to clients.
type who struct {
	log    int
	number int64
	name   string
}

// client is a process that invokes operations.
type client struct {
	id    sim.NodeID
	op    *sim.Op // that is open; nil: there is none
	f     string
	line  int
	key   []byte // of the invocation, if that is a field
	value []byte // of the invocation, if it is a number or a text
	again bool   // it has invoked something while something was open

	keyType scalarType
}

func readHistory(s source, format Format, c converter) (*History, error) {
	r := &reader{convert: c, history: &History{Format: format},
		clients: make(map[who]*client), taken: make(map[sim.NodeID]bool), passed: make(map[string]int)}
	var e entry
	var memory guard
	for {
		e = entry{}
		err := s.next(&e)
		if err == io.EOF {
			return r.history, r.finish()
		}
		if err == nil {
			err = r.addEntry(&e)
		}
		if _, bad := err.(*problem); bad && !e.ordered && (r.last.indexed || r.last.timed) {
			err = errDisorder // it may be wrong only in this place: the latest may come first, or the file be sorted by something else
		}
		if err == nil {
			err = memory.countBytes(len(e.text))
		}
		if err != nil {
			return nil, err
		}
	}
}

// finish tells of what was not read as it stands.
func (r *reader) finish() error {
	h := r.history
	var passed []string
	for what, n := range r.passed {
		passed = append(passed, wording.Count(n, "entry", "entries")+" "+what)
	}
	slices.Sort(passed)
	list := strings.Join(passed, ", ")
	switch {
	case h.Entries == 0:
		return problemf(0, "it has no entries; a history has at least one")
	case len(h.Ops) == 0 && r.typeless != nil:
		return r.typeless
	case len(h.Ops) == 0 && len(passed) > 0:
		return problemf(0, "it has no operations, only %s; an operation has a type, a process, f and a value", list)
	case len(passed) > 0:
		h.Notes = append(h.Notes, "ignored: "+list)
	}
	if n := len(r.crashed); n > 0 {
		h.Notes = append(h.Notes, fmt.Sprintf("outcome unknown, since the process continued without a completion: %s", abbreviateList(r.crashed)))
	}
	if r.alike > 0 {
		slices.SortStableFunc(h.Ops, func(a, b *sim.Op) int { return cmp.Compare(a.Call, b.Call) })
		for i, op := range h.Ops {
			op.ID = i
		}
		h.Notes = append(h.Notes, fmt.Sprintf("identical concurrent operations without a process: %d; their completions are ambiguous, so each is assumed to begin with the first of them", r.alike))
	}
	if r.nothingBegins != nil {
		h.Notes = append(h.Notes, "no entry says when an operation began, so each may have come before any other")
	}
	if len(r.names) > 0 {
		h.Notes = append(h.Notes, "renamed processes: "+abbreviateList(r.names))
	}
	return nil
}

// abbreviateList is a list that does not grow too long to read.
func abbreviateList(list []string) string {
	const most = 5
	if len(list) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(list[:most], ", "), len(list)-most)
	}
	return strings.Join(list, ", ")
}

func (r *reader) addEntry(e *entry) error {
	if !e.ordered && !r.invoked && e.isSpan() {
		return errDisorder
	}
	r.history.Entries++
	step, err := r.stepOf(e)
	if err != nil {
		return err
	}
	what, err := e.describeNonOperation()
	if err != nil {
		return err
	}
	if what != "" {
		if e.kind == "" && r.typeless == nil {
			r.typeless = e.lacksType()
		}
		if what != nemesis { // which each run of Jepsen has
			r.passed[what]++
		}
		return nil
	}
	c, err := r.findClient(e)
	switch {
	case c == nil:
		return err
	case e.kind == "invoke":
		return r.beginOperation(e, c, step)
	}
	return r.endOperation(e, c, step)
}

// stepOf is the number of an entry: its index, or how many there are.
func (r *reader) stepOf(e *entry) (uint64, error) {
	if e.ordered {
		e.at, _ = parseMoment(e.time)
		return e.step, nil
	}
	index, indexed := e.parseIndex()
	if !e.index.isNull() && (!indexed || index < 0 || index == math.MaxInt64) {
		return 0, problemf(e.line, "the index is %s; it should be a non-negative integer", e.index)
	}
	timed := false
	if e.at, timed = parseMoment(e.time); indexed {
		timed = false
	}
	last := &r.last
	first := r.history.Entries == 1
	if !first && (indexed != last.indexed || indexed && index <= last.index ||
		!indexed && (timed && last.timed && e.at.before(last.at) || e.part != last.part && (r.history.Format == Register || !(timed && last.timed)))) {
		return 0, errDisorder
	}
	last.index, last.indexed, last.at, last.timed, last.part = index, indexed, e.at, timed, e.part
	if indexed {
		return uint64(index), nil
	}
	return uint64(r.history.Entries), nil
}

// parseIndex is the index of an entry. Jepsen writes -1 where there is none yet.
func (e *entry) parseIndex() (int64, bool) {
	index, ok := e.index.wholeNumber()
	if index == -1 {
		e.index = value{}
	}
	return index, ok && index != -1
}

// nemesis is what Jepsen calls who brings about faults.
const nemesis = "of nemesis"

// describeNonOperation is what an entry is if it is no operation, but something else that a tool has noted; "" if it is one.
func (e *entry) describeNonOperation() (what string, err error) {
	nobody := e.process.isNull()
	switch {
	case e.process.isNemesis(), e.isFault():
		name, _ := e.process.scalar(nil)
		return "of " + string(plainName(name)), nil
	case e.kind == "log" || e.kind == "sleep": // Jepsen's generators have these, too
		return "of type " + e.kind, nil
	case e.kind == "" && (e.f == "" || nobody):
		return "without a type", nil
	case e.kind == "":
		return "", e.lacksType()
	case nobody && e.kind == "info" && e.f == "":
		return "without a process", nil
	}
	return "", nil
}

func (e *entry) lacksType() error {
	return problemf(e.line, "%s", e.describeMissing("type", "invoke, ok, fail or info"))
}

// faults are what nemeses do, by the first words of their names.
var faults = []string{"start", "stop", "kill", "pause", "resume", "restart", "partition", "heal", "isolate", "bump", "strobe",
	"corrupt", "bitflip", "grow", "shrink", "join", "leave"}

// isFault tells of a nemesis by any other name: it has no number as clients do, and does what they do not.
func (e *entry) isFault() bool {
	if n, numbered := e.process.wholeNumber(); numbered && n >= 0 || e.process.isNull() {
		return false
	}
	first, _, _ := strings.Cut(strings.ReplaceAll(e.f, "_", "-"), "-")
	return slices.Contains(faults, first)
}

func whoOf(e *entry) (w who, ok bool) {
	w.log = e.log
	if w.number, ok = e.process.wholeNumber(); ok {
		return w, true
	}
	if k := e.process.kind(); k != word && k != text {
		return w, false
	}
	w.name = string(plainName(e.process.node().text))
	return w, true
}

// findClient is who invokes or ends an operation. It is nil for an entry that is passed over: a process with a name that only ever
// informs is a nemesis.
func (r *reader) findClient(e *entry) (*client, error) {
	if e.process.isNull() {
		return r.findNamelessClient(e)
	}
	w, ok := whoOf(e)
	if !ok {
		return nil, problemf(e.line, "the process is %s; it should be a non-negative integer, or nemesis", e.process)
	}
	c := r.clients[w]
	if c == nil && w.name != "" && e.kind == "info" {
		r.passed["of "+w.name]++
		return nil, nil
	}
	if c == nil {
		c = &client{id: r.freeID(w)}
		r.clients[w] = c
		r.taken[c.id] = true
		if !w.isNumbered(c.id) {
			r.names = append(r.names, fmt.Sprintf("%v is %s of line %d", c.id, e.process, e.line))
		}
	}
	return c, nil
}

// isNumbered tells whether a process goes by its own number, which may be at the end of its name: client-3 is 3.
func (w who) isNumbered(id sim.NodeID) bool {
	n := strconv.Itoa(int(id))
	before, ok := strings.CutSuffix(w.name, n)
	return w.name == "" && int64(id) == w.number || ok && before == strings.TrimRight(before, "0123456789")
}

// freeID is the number of a process, or the next one that no other has.
func (r *reader) freeID(w who) sim.NodeID {
	n := w.number
	if w.name != "" { // client-3 is 3
		digits := w.name[len(strings.TrimRight(w.name, "0123456789")):]
		n, _ = parseInt([]byte(digits))
	}
	if n < 0 || n > math.MaxInt32 {
		n = 0
	}
	for r.taken[sim.NodeID(n)] {
		n = (n + 1) & math.MaxInt32
	}
	return sim.NodeID(n)
}

func (r *reader) beginOperation(e *entry, c *client, step uint64) error {
	if r.invoked = true; r.nothingBegins != nil {
		return r.nothingBegins
	}
	return r.openOperation(e, c, step)
}

func (r *reader) openOperation(e *entry, c *client, step uint64) error {
	if c.op != nil { // it has crashed, as a process of Jepsen would, which goes on by another number
		r.crashed = append(r.crashed, fmt.Sprintf("%s of line %d", c.f, c.line))
		c.op.Outcome, c.op.Return = sim.Info, step
		c.again = true
	}
	r.moveTo(position{step: step})
	input, err := r.convert.parseInput(e)
	if err != nil {
		return conversionProblem(e, err)
	}
	if len(r.spare) == 0 {
		r.spare = make([]sim.Op, min(4096, 16+len(r.history.Ops))) // most histories are short
	}
	op := &r.spare[0]
	r.spare = r.spare[1:]
	h := r.history
	*op = sim.Op{ID: len(h.Ops), Client: c.id, Input: input, Call: step, Invoked: e.at.clockTime()}
	h.Ops = append(h.Ops, op)
	c.op, c.f, c.line = op, e.f, e.line
	r.noteFinal(e, op)
	c.key, _ = e.key.scalar(c.key[:0])
	c.keyType = typeOf(e.key)
	c.value, _ = e.value.scalar(c.value[:0])
	return nil
}

func (r *reader) moveTo(at position) {
	if c, ok := r.convert.(typed); ok {
		c.moveTo(at)
	}
}

func (r *reader) noteFinal(e *entry, op *sim.Op) {
	if c, ok := r.convert.(convergent); ok && e.isFinal() {
		c.markFinal(op)
	}
}

func (r *reader) endOperation(e *entry, c *client, step uint64) error {
	outcome, ok := outcomes[e.kind]
	switch {
	case !ok:
		return problemf(e.line, "the type is %q; it should be invoke, ok, fail or info", e.kind)
	case c.op == nil && (c.line == 0 || r.nothingBegins != nil):
		return r.addEndOnly(e, c)
	case c.op == nil:
		return problemf(e.line, "%s of %s by process %s, which has nothing open; an invoke should come before it", e.kind, e.f, e.process)
	case e.f == "" && c.f != "":
		return problemf(e.line, "%s", e.describeMissing("f", fmt.Sprintf("the operation: %s, as in line %d", c.f, c.line)))
	case e.f != c.f:
		return problemf(e.line, "%s of %s by process %s, whose %s of line %d is open; the two should be the same", e.kind, e.f, e.process, c.f, c.line)
	case c.again && c.endsAnother(e):
		return problemf(e.line, "%s of %s %s by process %s, whose %s %s of line %d is open; concurrent operations need separate processes", e.kind, e.f, e.value, e.process, c.f, c.value, c.line)
	}
	if e.key.isNull() && len(c.key) > 0 {
		e.key = c.keyOf(e)
	} else if !e.key.isNull() && len(c.key) == 0 && !e.ordered {
		return errDisorder // the invocation has to know it
	}
	op := c.op
	c.op = nil
	op.Outcome, op.Return, op.Ended = outcome, step, e.at.clockTime()
	r.moveTo(position{step: step, reading: true})
	r.noteFinal(e, op)
	end := r.convert.parseOutput
	if outcome != sim.OK {
		c, ok := r.convert.(partial)
		if !ok {
			return nil
		}
		end = c.parsePartial
	}
	output, err := end(e, op)
	if err != nil {
		return conversionProblem(e, err)
	}
	if outcome == sim.Fail && op.Outcome == sim.OK {
		r.history.refused = append(r.history.refused, op)
	}
	op.Output = output
	return nil
}

// endsAnother tells whether an entry ends another write than the one that is open.
func (c *client) endsAnother(e *entry) bool {
	v, ok := e.value.scalar(nil)
	return ok && (e.f == "write" || e.f == "put") && len(c.value) > 0 && !bytes.Equal(v, c.value)
}

// keyOf is the key of an invocation for its end, which has none, unless that is in the end's value: [key value].
func (c *client) keyOf(e *entry) value {
	if two, n := e.value.some(); n == 2 && e.value.kind() == list {
		if key, ok := two[0].scalar(nil); ok && bytes.Equal(key, c.key) {
			return value{}
		}
	}
	return e.process.tree.spelled(c.key, c.keyType)
}

var outcomes = map[string]sim.Outcome{"ok": sim.OK, "fail": sim.Fail, "info": sim.Info}
