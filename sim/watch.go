package sim

import (
	"slices"

	"github.com/seedbed-sim/seedbed/internal/base/layout"
)

// Watch has f called for each fact when it departs. The Step is reused. Watchers are called in the order in which they came.
func (w *World) Watch(f func(s *Step)) { w.WatchTypes(func(Fact) func(*Step) { return f }) }

// On is Watch for the facts of one type. It costs nothing while others are stated.
func On[F Fact](w *World, f func(s *Step, fact F)) {
	w.WatchTypes(func(first Fact) func(*Step) {
		if _, ok := first.(F); !ok {
			return nil
		}
		return func(s *Step) { f(s, s.Payload.(F)) }
	})
}

// WatchTypes is Watch for who treats all facts of a type alike. choose gets one of them, and returns what is called for each; nil: nothing.
// A type in a [Scoped] counts as another type. choose may be asked about a type again.
func (w *World) WatchTypes(choose func(first Fact) func(s *Step)) {
	w.watchers = watchers{all: append(w.watchers.all, choose)}
}

// watchers are those of a world. A run has a dozen, and a fact concerns few of them.
type watchers struct {
	all           []func(first Fact) func(*Step)
	plain, scoped layout.ByType[[]func(*Step)] // as they have chosen
}

// of returns what is to be called for a fact.
func (ws *watchers) of(fact Fact) []func(*Step) {
	chosen, inner := &ws.plain, fact
	if _, ok := fact.(Scoped); ok {
		chosen, inner = &ws.scoped, Unscoped(fact)
	}
	return chosen.Of(inner, func(any) (list []func(*Step)) {
		for i, choose := range ws.all {
			if f := choose(fact); f != nil {
				list = append(slices.Grow(list, len(ws.all)-i), f)
			}
		}
		return list
	})
}
