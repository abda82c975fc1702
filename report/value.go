package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/trace"
)

// Value is a word of a run's texts, and where it comes from.
type Value struct {
	Value string     `json:"value"` // as the texts have it: 4711, 9/1, #36
	Story []Sentence `json:"story"` // see Trail
}

const (
	mostValues     = 6
	mostValueSteps = 200_000 // of a run whose values are all followed: each takes a pass over it
)

// Values follows what a violation names, and what the operations that show it are called: each as Trail does, in the order of the
// text. There are none of a valid run, and of a very long one.
func Values(t *trace.Reader) (list []Value, err error) {
	h := t.Header()
	if !h.Violated() || h.Steps > mostValueSteps {
		return nil, nil
	}
	s := newStory(h)
	s.headline, s.proof = s.reason()
	if err := s.startTrails(t); err != nil {
		return nil, err
	}
	text := s.headline + "\n" + s.proof
	place := func(tr *trail) int { // behind all others, if the text does not have it
		if i := strings.Index(text, tr.value); i >= 0 {
			return i
		}
		return len(text)
	}
	slices.SortStableFunc(s.trails, func(a, b *trail) int { return cmp.Compare(place(a), place(b)) })
	for _, tr := range s.trails {
		if len(list) == mostValues {
			break
		}
		story, err := Trail(t, tr.value)
		if err != nil {
			return nil, err
		}
		if len(story) > 0 {
			list = append(list, Value{tr.value, story})
		}
	}
	return list, nil
}
