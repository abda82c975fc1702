package wasm

// A function of Go's is a loop around blocks, and a table of branches to their ends. Whoever jumps sets a variable to a number, and goes
// to the beginning of the loop, where the table has the end for that number. A function that goes on after another goroutine has run is
// called with such a number, too.
//
// Most jumps lead to the end of a block that they are in. So they can go there at once.

// table is that of a function.
type table struct {
	at      int    // its place in the code; 0 if there is none
	looped  bool   // the blocks are in a loop
	blocks  int    // whose ends it branches to
	labels  []int  // for each number, how many other blocks end before
	entered []bool // for each block, whether the table is needed to get to its end
	entries []int  // for each of these but the first block, the least number that leads there

	restarts bool // a jump leads to where the function begins
}

func (f *function) findTable() {
	t := &f.table
	*t = table{labels: t.labels[:0], entered: t.entered[:0], entries: t.entries}
	at := 0
	for at < len(f.code) && f.code[at].code != branchTable {
		at++
	}
	if !f.hasStack() || at == len(f.code) || !f.code[at-1].is(localGet, number) {
		return
	}
	first := at - 1
	for f.code[first-1].code == plainBlock {
		first--
	}
	t.blocks = at - 1 - first
	t.looped = f.code[first-1].code == loopBlock
	r, least := Reader{f.code[at].text[1:]}, 0
	for range r.Number() + 1 {
		label := r.Number()
		if label >= t.blocks || label < least || len(t.labels) == 0 && label > 0 { // Go's begin with the first block, and never go back
			return
		}
		t.labels, least = append(t.labels, label), label
	}
	t.at = at
}

// aimJumps has jumps go to their ends at once, and finds out for which ends the table is still needed.
func (f *function) aimJumps() {
	t := &f.table
	if t.at == 0 {
		return
	}
	t.entered = append(t.entered, make([]bool, t.blocks)...)
	t.entered[t.labels[0]] = true
	ended, inner := 0, 0 // blocks of the table that have ended, and others that have not
	for i := t.at + 1; ended < t.blocks || inner > 0 || f.code[i].code != endBlock; i++ {
		in := &f.code[i]
		switch {
		case in.code == plainBlock || in.code == loopBlock || in.code == ifBlock:
			inner++
		case in.code == endBlock && inner > 0:
			inner--
		case in.code == endBlock:
			if f.code[i-1].code == branchIf {
				// It was a call, and the function goes on here. The call of a function's deferred ones is made again, if it panics.
				t.entered[ended-1], t.entered[ended] = true, true
			}
			ended++
		case t.looped && in.is(branch, inner+t.blocks-ended) && f.code[i-1].is(localSet, number) && f.code[i-2].code == constant32:
			to := t.labels[min(uint32(f.code[i-2].operand), uint32(len(t.labels)-1))]
			if to < ended {
				t.entered[to], t.restarts = true, t.restarts || to == t.labels[0]
				continue
			}
			in.operand, in.text = inner+to-ended, nil
		}
	}
}

// findEntries fills in the table's entries, and returns them.
func (t *table) findEntries() []int {
	t.entries = t.entries[:0]
	for n, label := range t.labels {
		if t.at > 0 && label > 0 && t.entered[label] && label != t.labels[n-1] {
			t.entries = append(t.entries, n)
		}
	}
	return t.entries
}
