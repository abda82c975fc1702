package workload

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// Selection is the workloads that clients run side by side. It is read only, and shared by all runs.
type Selection []*Selected

// Selected is a workload with the operations that the system offers, and the level that it guarantees.
type Selected struct {
	*Workload
	Offered []*Operation
	level   int    // in Levels
	prefix  string // of its operations in a plan; empty if it is the only workload
}

// Choices name the parts of a Selection.
type Choices struct {
	Models []string // none means the first of Names
	// Operations may be qualified, as in "set.add". A workload of which none is named offers all but the optional ones.
	Operations []string
	// Levels are one for each workload, or apply to each workload that has one of that name. Others guarantee their strongest.
	Levels []string
}

// ChoiceError is a wrong name in Choices.
type ChoiceError struct {
	Field string // model, operations or consistency
	Name  string
	Text  string
}

func (e *ChoiceError) Error() string { return e.Text }

// Select returns the chosen workloads, or a *ChoiceError.
func Select(c Choices) (Selection, error) {
	if len(c.Models) == 0 {
		c.Models = Names()[:1]
	}
	var s Selection
	for i, name := range c.Models {
		w := Find(name)
		switch {
		case w == nil:
			return nil, &ChoiceError{"model", name, fmt.Sprintf("%q is unknown; the choices are: %s", name, strings.Join(Names(), ", "))}
		case slices.Index(c.Models, name) < i:
			return nil, &ChoiceError{"model", name, name + " is listed twice"}
		}
		s = append(s, &Selected{Workload: w})
		if len(c.Models) > 1 {
			s[i].prefix = name + "."
		}
	}
	if err := s.selectOperations(c.Operations); err != nil {
		return nil, err
	}
	return s, s.selectLevels(c.Levels)
}

func (s Selection) selectOperations(names []string) error {
	used := map[string]bool{}
	var known []string
	for _, w := range s {
		for _, o := range w.Operations {
			known = append(known, w.prefix+o.Kind)
			plain, qualified := o.Kind, w.Name+"."+o.Kind
			if slices.Contains(names, plain) || slices.Contains(names, qualified) {
				w.Offered, used[plain], used[qualified] = append(w.Offered, o), true, true
			}
		}
		if w.Offered == nil {
			w.Offered = slices.DeleteFunc(slices.Clone(w.Operations), func(o *Operation) bool { return o.Optional })
		}
	}
	for _, name := range names {
		if !used[name] {
			models := collect.Join(s, ", ", func(w *Selected) string { return w.Name })
			return &ChoiceError{"operations", name, fmt.Sprintf("the model %s has no such operation; its operations are: %s", models, strings.Join(known, ", "))}
		}
	}
	for _, w := range s {
		for _, o := range w.Offered {
			if o.Needs != "" && !w.Offers(o.Needs) {
				return &ChoiceError{"operations", o.Kind, fmt.Sprintf("%s needs the operation %s too", o.Kind, o.Needs)}
			}
		}
	}
	return nil
}

func (s Selection) selectLevels(names []string) error {
	if s.selectLevelsInOrder(names) {
		return nil
	}
	chosen := map[*Selected]string{}
	for _, name := range names {
		var known []string
		for _, w := range s {
			for i, l := range w.Levels {
				known = collect.AppendUnique(known, l.Name)
				if l.Name != name {
					continue
				}
				if other, ok := chosen[w]; ok {
					return &ChoiceError{"consistency", name, fmt.Sprintf("%s and %s are both levels of %s; name one", other, name, w.Name)}
				}
				w.level, chosen[w] = i, name
			}
		}
		if !slices.Contains(known, name) {
			return &ChoiceError{"consistency", name, fmt.Sprintf("%q is not a level of this model; the choices are: %s", name, strings.Join(known, ", "))}
		}
	}
	return nil
}

// selectLevelsInOrder reports whether the names are one level for each workload in turn, and selects them if so.
func (s Selection) selectLevelsInOrder(names []string) bool {
	find := func(w *Selected, name string) int {
		return slices.IndexFunc(w.Levels, func(l Level) bool { return l.Name == name })
	}
	if !slices.EqualFunc(s, names, func(w *Selected, name string) bool { return find(w, name) >= 0 }) {
		return false
	}
	for i, w := range s {
		w.level = find(w, names[i])
	}
	return true
}

// Offers reports whether the system offers an operation.
func (w *Selected) Offers(kind string) bool { return slices.Contains(w.Offered, w.Operation(kind)) }

// Level is the level that the system guarantees.
func (w *Selected) Level() Level { return w.Levels[w.level] }

// OpKinds returns the generators of all offered operations, by workload and name.
func (s Selection) OpKinds() (kinds []nemesis.OpKind) {
	for _, w := range s {
		for _, o := range w.drawnOperations() {
			k := o.OpKind
			k.Kind = w.prefix + k.Kind
			if o.Arg != nil && w.prefix != "" {
				k.Arg = func(op nemesis.Op, earlier []nemesis.Op, below func(n int) int) string {
					return o.Arg(op, w.ownOperations(earlier), below)
				}
			}
			kinds = append(kinds, k)
		}
	}
	return kinds
}

// WriteKinds returns the Writes and Stores of a nemesis.Space.
func (s Selection) WriteKinds() (writes, stores []string) {
	for _, w := range s {
		for _, o := range w.drawnOperations() {
			if o.Stores || !o.ReadOnly {
				writes = append(writes, w.prefix+o.Kind)
			}
			if o.Stores {
				stores = append(stores, w.prefix+o.Kind)
			}
		}
	}
	return writes, stores
}

// drawnOperations returns the operations that plans have, in order of their names.
func (w *Selected) drawnOperations() []*Operation {
	drawn := slices.DeleteFunc(slices.Clone(w.Offered), func(o *Operation) bool { return o.Weight == 0 })
	slices.SortFunc(drawn, func(a, b *Operation) int { return strings.Compare(a.Kind, b.Kind) })
	return drawn
}

// ownOperations returns the workload's operations among those of a plan, without the prefix.
func (w *Selected) ownOperations(ops []nemesis.Op) (own []nemesis.Op) {
	for _, op := range ops {
		if kind, ok := strings.CutPrefix(op.Kind, w.prefix); ok {
			op.Kind = kind
			own = append(own, op)
		}
	}
	return own
}

// findOperation resolves the kind of an operation of a plan, which Scenario.Check has validated.
func (s Selection) findOperation(kind string) (*Selected, *Operation) {
	for _, w := range s {
		if own, ok := strings.CutPrefix(kind, w.prefix); ok && w.Operation(own) != nil {
			return w, w.Operation(own)
		}
	}
	panic("workload: unknown operation " + kind)
}

// Linear is the scenario's Linear: nil unless the whole history must be linearizable.
func (s Selection) Linear() func() checkers.Model {
	if len(s) != 1 || s[0].level != 0 {
		return nil
	}
	return s[0].Linear
}
