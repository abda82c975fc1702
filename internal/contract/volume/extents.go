package volume

import (
	"slices"
	"sort"
)

// Extent is the range of bytes [Off, End).
type Extent struct{ Off, End int64 }

// Extents is a set of bytes. Its elements are sorted and not empty, and no two touch.
type Extents []Extent

// From returns the extents that end after off.
func (s Extents) From(off int64) Extents {
	return s[sort.Search(len(s), func(i int) bool { return s[i].End > off }):]
}

// Count returns how many bytes of e are in the set.
func (s Extents) Count(e Extent) (n int64) {
	for _, x := range s.From(e.Off) {
		if x.Off >= e.End {
			break
		}
		n += min(x.End, e.End) - max(x.Off, e.Off)
	}
	return n
}

// Reach returns the end of the longest range from off on that has at most room bytes outside the set.
func (s Extents) Reach(off, room int64) int64 {
	for _, x := range s.From(off) {
		gap := max(x.Off-off, 0)
		if gap > room {
			break
		}
		off, room = x.End, room-gap
	}
	return off + room
}

// Add returns the set with e. It reuses the memory of s.
func (s Extents) Add(e Extent) Extents {
	if e.Off >= e.End {
		return s
	}
	first := len(s) - len(s.From(e.Off-1))
	last := first
	for ; last < len(s) && s[last].Off <= e.End; last++ {
		e = Extent{min(e.Off, s[last].Off), max(e.End, s[last].End)}
	}
	if last == first+1 {
		s[first] = e
		return s
	}
	return slices.Replace(s, first, last, e)
}

// Remove returns the set without e. It reuses the memory of s.
func (s Extents) Remove(e Extent) Extents {
	first := len(s) - len(s.From(e.Off))
	last := first
	for last < len(s) && s[last].Off < e.End {
		last++
	}
	if first == last || e.Off >= e.End {
		return s
	}
	before, after := Extent{s[first].Off, e.Off}, Extent{e.End, s[last-1].End}
	return slices.Delete(s, first, last).Add(before).Add(after)
}
