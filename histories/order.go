package histories

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
)

// Most files have their entries in order, and are judged while they are read. Others are read as a whole, once more: those whose
// indices or times are out of order, that have indices for some entries only, that were put together from many, or whose
// invocations lack a key that their ends have.

// errDisorder asks for a file to be read as a whole.
var errDisorder = errors.New("the entries are not in order")

// makeRewindable makes sure that a file can be read twice. What comes from another program is kept in memory.
func makeRewindable(in io.Reader) (io.Reader, func() error, error) {
	if s, ok := in.(io.Seeker); ok {
		if from, err := s.Seek(0, io.SeekCurrent); err == nil {
			return in, func() error { _, err := s.Seek(from, io.SeekStart); return err }, nil
		}
	}
	var all bytes.Buffer
	var memory guard
	for {
		n, err := io.CopyN(&all, in, lookEvery)
		if err == io.EOF {
			break
		}
		if err == nil {
			err = memory.countBytes(int(n))
		}
		if err != nil {
			return nil, nil, err
		}
	}
	r := bytes.NewReader(all.Bytes())
	return r, func() error { _, err := r.Seek(0, io.SeekStart); return err }, nil
}

// checkWholeFile reads a file as a whole. It may have many runs of a test, of which each is judged by itself.
func checkWholeFile(s source, format Format, m *Model, o Options) (*History, checkers.Result, error) {
	all, err := gatherEntries(s)
	if err != nil {
		return nil, checkers.Result{}, err
	}
	runs, note, unordered := arrangeRuns(all, format)
	if len(runs) == 0 {
		return nil, checkers.Result{}, unordered
	}
	var worst *History
	var result checkers.Result
	for i, run := range runs {
		pairKeys(run)
		h, r, err := judge(&replay{source: s, entries: run}, format, m, o)
		if err != nil {
			return nil, checkers.Result{}, err
		}
		if len(runs) > 1 {
			note = fmt.Sprintf("the file has %d runs, and each was checked separately; this is run %d, from line %d on", len(runs), i+1, run[0].line)
		}
		if note != "" {
			h.Notes = append(h.Notes, note)
		}
		if worst == nil || r.Verdict == checkers.Invalid || r.Verdict == checkers.Unknown && result.Verdict == checkers.Valid {
			worst, result = h, r
		}
		if r.Verdict == checkers.Invalid {
			break
		}
	}
	if unordered != nil && result.Verdict != checkers.Valid {
		return nil, checkers.Result{}, unordered
	}
	if len(runs) == 1 || result.Verdict != checkers.Invalid || format == Register || !allHaveTimes(all) || beginTogether(runs) {
		return worst, result, nil
	}
	// What looks like runs may be the logs of clients that have many threads each. By chance, runs hardly fit into one another.
	merged, note := mergeLogs(runs, true)
	h, r, err := judge(&replay{source: s, entries: merged}, format, m, o)
	if err == nil && r.Verdict == checkers.Valid {
		h.Notes = append(h.Notes, note)
		return h, r, nil
	}
	return worst, result, nil
}

// kept is an entry of a file that is read as a whole.
type kept struct {
	text    []byte // to read it again
	line    int
	part    int // of which list it is
	log     int // of which client's log
	who     who
	client  bool // it belongs to an operation
	begins  bool // as its invocation
	f       string
	index   int64
	indexed bool
	at      moment
	timed   bool
	key     []byte // its own, and then that of the other half if it has none
	keyType scalarType
	step    uint64

	half  half
	span  int  // which of those that are whole operations
	alone bool // it counts as of another client than all others
}

func gatherEntries(s source) ([]kept, error) {
	var all []kept
	var room []byte // of texts
	keep := func(b []byte) []byte {
		if len(b) > cap(room)-len(room) {
			room = make([]byte, 0, max(min(2*cap(room), 1<<20), 1<<12, len(b)))
		}
		room = append(room, b...)
		return room[len(room)-len(b):]
	}
	invokes := make(map[who]bool)
	spans := 0
	var memory guard
	for {
		var e entry
		if err := s.next(&e); err == io.EOF {
			break
		} else if err != nil {
			return nil, err
		}
		if err := memory.countBytes(len(e.text)); err != nil {
			return nil, err
		}
		k := kept{text: keep(e.text), line: e.line, part: e.part, begins: e.kind == "invoke", f: e.f}
		k.who, _ = whoOf(&e)
		k.index, k.indexed = e.parseIndex()
		k.at, k.timed = parseMoment(e.time)
		if key, ok := e.key.scalar(nil); ok {
			k.key, k.keyType = key, typeOf(e.key)
		}
		what, err := e.describeNonOperation()
		k.client = err == nil && what == "" && !e.process.isNull()
		if k.begins && k.client {
			invokes[k.who] = true
		}
		if len(invokes) > 0 && spans == 0 || !e.isSpan() {
			all = append(all, k)
			continue
		}
		k.client = !e.process.isNull()
		spans++
		two, err := splitSpan(&e, k, spans)
		if err != nil {
			return nil, err
		}
		invokes[k.who] = true
		all = append(all, two...)
	}
	for i := range all {
		all[i].client = all[i].client && (all[i].who.name == "" || invokes[all[i].who])
	}
	return all, nil
}

// replay reads entries again, in the order that they were put in.
type replay struct {
	source  source
	entries []kept
}

func (r *replay) next(e *entry) error {
	if len(r.entries) == 0 {
		return io.EOF
	}
	k := &r.entries[0]
	r.entries = r.entries[1:]
	e.line, e.log, e.step, e.ordered = k.line, k.log, k.step, true
	err := r.source.read(k.text, e)
	if err == nil && k.half > 0 {
		k.cut(e)
	}
	if err == nil && e.key.at == 0 && k.client {
		e.key = e.process.tree.spelled(k.key, k.keyType)
	}
	return err
}

func (r *replay) read(text []byte, e *entry) error { return r.source.read(text, e) }

// pairKeys gives an invocation the key that only its end has.
func pairKeys(run []kept) {
	open := make(map[who]*kept)
	for i := range run {
		k := &run[i]
		if !k.client {
			continue
		}
		w := k.who
		w.log = k.log
		if k.begins {
			open[w] = k
		} else if began := open[w]; began != nil {
			if len(began.key) == 0 {
				began.key, began.keyType = k.key, k.keyType
			}
			delete(open, w)
		}
	}
}

// arrangeRuns puts entries in the order in which they happened: by their indices, or else by their times. The entries of different
// runs have nothing to do with each other. With an error, what looks like runs may be the logs of clients, in an order that
// nobody knows: they are runs if each makes sense by itself.
func arrangeRuns(all []kept, format Format) (runs [][]kept, note string, err error) {
	if slices.ContainsFunc(all, func(k kept) bool { return k.half > 0 }) {
		return [][]kept{sortSpans(all)}, "", nil
	}
	if hasDistinctIndices(all) {
		whole := sortByIndex(all)
		if !whole {
			numberEntries(all)
		}
		return [][]kept{all}, "", nil
	}
	if !isPaired(all) && allHaveTimes(all) { // the latest comes first, or the file is sorted by something else than time
		sorted := slices.Clone(all)
		slices.SortStableFunc(sorted, func(a, b kept) int { return compareEntries(a.at, b.at) })
		if isPaired(sorted) {
			return [][]kept{numberEntries(sorted)}, "", nil
		}
	}
	if format == Register && all[0].part != all[len(all)-1].part {
		for from := 0; from < len(all); {
			to := from
			for to < len(all) && all[to].part == all[from].part {
				to++
			}
			runs = append(runs, all[from:to])
			from = to
		}
		if isTorn(runs) { // text in the midst of a run looks like a heading
			return [][]kept{numberEntries(all)}, "", nil
		}
		for _, run := range runs {
			numberEntries(run)
		}
		return runs, "", nil
	}
	parts := splitIntoParts(all)
	if isTorn(parts) { // indices are no order: each client may count its own entries
		for i := range all {
			all[i].indexed = false
		}
		note = "the indices do not give an order, and were ignored"
		parts = splitIntoParts(all)
	}
	if isTorn(parts) { // nor are times: a clock may have been set back
		return [][]kept{numberEntries(all)}, note, nil
	}
	if len(parts) == 1 {
		if allHaveTimes(all) {
			slices.SortStableFunc(all, func(a, b kept) int { return compareEntries(a.at, b.at) })
		}
		return [][]kept{numberEntries(all)}, note, nil
	}
	shared, busy := sharesProcesses(parts), slices.ContainsFunc(parts, hasManyProcesses) || beginTogether(parts)
	switch {
	case shared && busy && format == Register: // the clock of the machine was set back
		return [][]kept{numberEntries(all)}, "", nil
	case shared && busy:
		for _, part := range parts {
			numberEntries(part)
		}
		return parts, "", nil
	case !allHaveTimes(all):
		second := parts[1][0]
		if !shared {
			parts = nil
		}
		for _, part := range parts {
			numberEntries(part)
		}
		return parts, "", problemf(second.line, "another client's log seems to begin here; several logs can be ordered only if each entry has a time")
	}
	merged, note := mergeLogs(parts, shared)
	return [][]kept{merged}, note, nil
}

// numberEntries gives entries their steps, from 1 on.
func numberEntries(run []kept) []kept {
	for i := range run {
		run[i].step = uint64(i + 1)
	}
	return run
}

// mergeLogs makes one history of the logs of many clients. If they share numbers of processes, these are others in each.
func mergeLogs(parts [][]kept, shared bool) (all []kept, note string) {
	for i, part := range parts {
		for j := range part {
			if shared {
				part[j].log = i
			}
		}
	}
	note = fmt.Sprintf("the file has the logs of %d clients, which were put in order by their times", len(parts))
	return numberEntries(mergeByTime(parts)), note
}

// hasDistinctIndices tells whether entries have an index each, but for some that have none; at least half must have one.
func hasDistinctIndices(all []kept) bool {
	seen := make(map[int64]bool)
	for _, k := range all {
		if k.indexed && seen[k.index] {
			return false
		}
		if k.indexed {
			seen[k.index] = true
		}
	}
	return 2*len(seen) > len(all)
}

// sortByIndex is false if some entries have no index. They stay behind the one before them.
func sortByIndex(all []kept) bool {
	whole := true
	for i := range all {
		if !all[i].indexed {
			whole = false
			all[i].index = -1
			if i > 0 {
				all[i].index = all[i-1].index
			}
		}
		all[i].step = uint64(max(0, all[i].index))
	}
	slices.SortStableFunc(all, func(a, b kept) int { return cmp.Compare(a.index, b.index) })
	return whole
}

func compareEntries(a, b moment) int {
	return cmp.Or(cmp.Compare(a.whole, b.whole), cmp.Compare(a.part, b.part))
}

// allHaveTimes tells whether all that belongs to operations has a time.
func allHaveTimes(all []kept) bool {
	return !slices.ContainsFunc(all, func(k kept) bool { return k.client && !k.timed })
}

// splitIntoParts finds where a file goes on with another log: with another list, where indices begin anew, or where the times of a process
// do.
func splitIntoParts(all []kept) [][]kept {
	var parts [][]kept
	from, back := 0, 0 // where the part begins, and where times went back in it
	last := make(map[who]moment)
	for i := 1; i < len(all); i++ {
		k, before := &all[i], &all[i-1]
		if k.timed && before.timed && k.at.before(before.at) {
			back = i
		}
		at := 0
		switch {
		case k.part != before.part, k.indexed && before.indexed && k.index <= before.index:
			at = i
		case !k.indexed && k.timed && k.client && k.at.before(last[k.who]) && back > from:
			at = back
		}
		if at > 0 {
			parts = append(parts, all[from:at])
			clear(last)
			for _, k := range all[at:i] {
				last[k.who] = k.at
			}
			from, back = at, at
		}
		if k.timed {
			last[k.who] = k.at
		}
	}
	return append(parts, all[from:])
}

// sharesProcesses tells whether a process is in many parts.
func sharesProcesses(parts [][]kept) bool {
	in := make(map[who]int)
	for i, part := range parts {
		for _, k := range part {
			if n, ok := in[k.who]; k.client && ok && n != i {
				return true
			}
			if k.client {
				in[k.who] = i
			}
		}
	}
	return false
}

// isTorn tells whether an operation begins in one part and ends in another, so that they are no logs of their own.
func isTorn(parts [][]kept) bool {
	for _, part := range parts[1:] {
		open := make(map[who]bool)
		for _, k := range part {
			switch {
			case !k.client:
			case k.begins:
				open[k.who] = true
			case !open[k.who]:
				return true
			default:
				delete(open, k.who)
			}
		}
	}
	return false
}

// isPaired tells whether each operation begins before it ends, in this order of the entries.
func isPaired(all []kept) bool {
	type operation struct {
		who who
		f   string
	}
	open := make(map[operation]bool)
	for _, k := range all {
		o := operation{k.who, k.f}
		if k.client && !k.begins && !open[o] {
			return false
		}
		if k.client {
			open[o] = k.begins
		}
	}
	return true
}

// beginTogether tells whether all parts begin at the same time, as runs do that have clocks of their own.
func beginTogether(parts [][]kept) bool {
	return !slices.ContainsFunc(parts, func(part []kept) bool { return !part[0].timed || part[0].at != parts[0][0].at })
}

// hasManyProcesses tells whether a part has many processes, as a run has, and the log of a client hardly ever.
func hasManyProcesses(part []kept) bool {
	first := slices.IndexFunc(part, func(k kept) bool { return k.client })
	return first >= 0 && slices.ContainsFunc(part[first:], func(k kept) bool { return k.client && k.who != part[first].who })
}

// mergeByTime puts logs in order by their times, of which each has its own entries in order. At the same time, what begins comes first:
// then nothing is said to have happened before something else that may have come later.
func mergeByTime(parts [][]kept) []kept {
	var all []kept
	for {
		first := -1
		for i, part := range parts {
			if len(part) == 0 {
				continue
			}
			if first < 0 {
				first = i
				continue
			}
			order := compareEntries(part[0].at, parts[first][0].at)
			if order < 0 || order == 0 && part[0].begins && !parts[first][0].begins {
				first = i
			}
		}
		if first < 0 {
			return all
		}
		all = append(all, parts[first][0])
		parts[first] = parts[first][1:]
	}
}
