package searchhook

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Loss lists the parts of a [Snapshot] that a crash loses. The file system's ordering rules still apply: a sector that
// misses one write also misses the later ones.
type Loss []Span

// Span is the parts from First to Last, counted from 1.
type Span struct{ First, Last int }

// LoseAll returns the loss of every part.
func LoseAll() Loss { return Loss{{1, math.MaxInt32}} }

// With appends a span, which may be empty, and must lie after the others.
func (l Loss) With(first, last int) Loss {
	if first > last {
		return l
	}
	if n := len(l); n > 0 && l[n-1].Last+1 == first {
		l, first = l[:n-1], l[n-1].First
	}
	return append(slices.Clip(l), Span{first, last})
}

// Has reports whether a part is lost.
func (l Loss) Has(part int) bool {
	return slices.ContainsFunc(l, func(s Span) bool { return s.First <= part && part <= s.Last })
}

// String returns "none", "all", or a list such as "2,5-9".
func (l Loss) String() string {
	switch {
	case len(l) == 0:
		return "none"
	case slices.Equal(l, LoseAll()):
		return "all"
	}
	spans := make([]string, len(l))
	for i, s := range l {
		if spans[i] = strconv.Itoa(s.First); s.Last > s.First {
			spans[i] += "-" + strconv.Itoa(s.Last)
		}
	}
	return strings.Join(spans, ",")
}

// ParseLoss is the inverse of [Loss.String].
func ParseLoss(text string) (Loss, error) {
	switch text {
	case "none":
		return Loss{}, nil
	case "all":
		return LoseAll(), nil
	}
	var l Loss
	for span := range strings.SplitSeq(text, ",") {
		from, to, isRange := strings.Cut(span, "-")
		if !isRange {
			to = from
		}
		first, errFirst := strconv.Atoi(from)
		last, errLast := strconv.Atoi(to)
		if errFirst != nil || errLast != nil || first < 1 || last < first {
			return nil, fmt.Errorf(`%q is not a list of parts; write "none", "all", or numbers such as "2,5-9"`, text)
		}
		l = append(l, Span{first, last})
	}
	return l, nil
}
