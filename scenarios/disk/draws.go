package disk

import (
	"slices"
	"strconv"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// Sizes of records in bytes: any; longer than sectors; one that makes a record, with its head, fill a page; and one that
// makes eight fill a sector.
func anySize(_ nemesis.Op, _ []nemesis.Op, below func(int) int) string {
	return strconv.Itoa(below(8 << below(7)))
}
func longSize(_ nemesis.Op, _ []nemesis.Op, below func(int) int) string {
	return strconv.Itoa(600 + below(600))
}
func wholePage(nemesis.Op, []nemesis.Op, func(int) int) string {
	return strconv.Itoa(disksim.PageSize - naiveHead)
}
func alignedSize(nemesis.Op, []nemesis.Op, func(int) int) string {
	return strconv.Itoa(disksim.SectorSize/8 - naiveHead)
}

// What a write-ahead log adds, in bytes: to each record, and before the first of a segment.
const (
	walHead    = 40
	walSegment = 64
)

// inPages is the size of the first record in plans that have long ones: it ends with the first page.
const inPages = disksim.PageSize - walSegment - walHead

// toBorders is any size, or, in half of the plans, mostly one that makes a record with its head fill eighths of a sector. Many
// records then end where a sector does, some a byte before or behind it, and heads lie across such ends. In a quarter of these
// plans segments are longer, so that they have several pages, and some records are about as long as a page.
func toBorders(op nemesis.Op, earlier []nemesis.Op, below func(int) int) string {
	const eighth = disksim.SectorSize / 8
	first := slices.IndexFunc(earlier, func(o nemesis.Op) bool { return o.Value != "" })
	if first < 0 {
		switch below(8) {
		case 0, 1, 2, 3:
			return anySize(op, earlier, below)
		case 4:
			return strconv.Itoa(inPages)
		}
		return strconv.Itoa(eighth*(1+below(8)) - walHead)
	}
	switch was, _ := strconv.Atoi(earlier[first].Arg); {
	case (was+walHead)%eighth != 0:
		return anySize(op, earlier, below)
	case was == inPages && below(6) == 0: // it ends about the first page, if it begins a segment
		return strconv.Itoa(inPages - []int{0, 1, -1, walHead / 2, eighth, 2 * eighth}[below(6)])
	}
	return strconv.Itoa(eighth*(1+below(8)) - walHead + []int{0, 0, 0, 0, 0, 0, -1, 1}[below(8)])
}

// anIndex is one that may be there.
func anIndex(_ nemesis.Op, earlier []nemesis.Op, below func(int) int) string {
	return strconv.Itoa(1 + below(len(earlier)/2+1))
}

// aLateIndex is one that may be in the later half.
func aLateIndex(_ nemesis.Op, earlier []nemesis.Op, below func(int) int) string {
	n := collect.Count(earlier, func(op nemesis.Op) bool { return op.Kind == "append" || op.Kind == "post" })
	return strconv.Itoa(1 + n/2 + below(n/2+1))
}
