package checkers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers/internal/listtext"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// MultiRegisterModel is many registers at once, which hold this at first: an operation is a transaction of RegisterWrites and
// RegisterReads. Its input is a *Txn, as inputs are comparable, and its output a Txn with what was read; a read whose value
// nobody knows is left out there.
func MultiRegisterModel(first Value) Model {
	return Model{
		Name: "a multi-register",
		Init: registers{first: first},
		Step: func(state, input, output any) (any, bool) {
			r := state.(registers)
			done, known := output.(Txn)
			if _, unseen := output.(Unseen); unseen {
				done = *input.(*Txn)
			} else if !known {
				panic(fmt.Sprintf("checkers: a multi-register has no output %T", output))
			}
			next := r
			for _, m := range done {
				switch m := m.(type) {
				case RegisterWrite:
					next = next.write(m)
				case RegisterRead:
					if known && next.read(m.Key) != m.Value {
						return state, false
					}
				default:
					panic(fmt.Sprintf("checkers: a multi-register has no operation %T", m))
				}
			}
			return next, true
		},
		Equal: func(a, b any) bool { return slices.Equal(a.(registers).held, b.(registers).held) },
		Hash: func(state any) (sum uint64) {
			for _, m := range state.(registers).held {
				sum = mix(hashText(sum, m.Key), hashText(0, m.Text))
			}
			return sum
		},
	}
}

// registers are what many registers hold. They are never changed in place.
type registers struct {
	first Value
	held  []RegisterWrite // the last one of each, by their keys
}

func (r registers) find(key string) (int, bool) {
	return slices.BinarySearchFunc(r.held, key, func(m RegisterWrite, key string) int { return strings.Compare(m.Key, key) })
}

func (r registers) read(key string) Value {
	if i, ok := r.find(key); ok {
		return Value{r.held[i].Text, true}
	}
	return r.first
}

func (r registers) write(m RegisterWrite) registers {
	i, ok := r.find(m.Key)
	if ok {
		held := slices.Clone(r.held)
		held[i] = m
		return registers{r.first, held}
	}
	return registers{r.first, slices.Insert(slices.Clip(r.held), i, m)}
}

func (r registers) String() string {
	return "{" + collect.Join(r.held, ", ", func(m RegisterWrite) string { return m.Key + " " + listtext.Element(m.Text) }) + "}"
}
