// Package consistency checks histories of keys, sets and counters against a consistency level, from eventual consistency to
// linearizability. Isolation levels of transactions are in package checkers, whose operations and results it uses.
//
// Every check is sound: Invalid means that no store of that level can produce the history. Budgets are counted in steps, so
// equal histories get equal results.
package consistency

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// Level is a consistency guarantee. A greater level is stronger.
type Level int

const (
	Eventual     Level = iota // no invented value; final reads agree, and no acknowledged write is lost
	Session                   // the four session guarantees of Terry et al. 1994
	Sequential                // one order of all operations that respects each session's order (Lamport 1979)
	Linearizable              // one order that also respects real time (Herlihy and Wing 1990)
)

// Levels lists all levels, the weakest first.
func Levels() []Level { return []Level{Eventual, Session, Sequential, Linearizable} }

func (l Level) String() string {
	return [...]string{"eventual", "session", "sequential", "linearizable"}[l]
}

// ParseLevel returns the level of a name, as String gives it.
func ParseLevel(name string) (Level, bool) {
	n := slices.IndexFunc(Levels(), func(l Level) bool { return l.String() == name })
	return Level(n), n >= 0
}

// History is what clients did. A nil function has the default that its comment names.
type History struct {
	// Ops have inputs and outputs in the forms of package checkers.
	Ops []*sim.Op
	// Session identifies an operation's session (default: its client). A session's operations are sequential, but one of
	// unknown outcome may take effect at any later time.
	Session func(*sim.Op) int
	// Node is the server that was asked, or Nobody if that is unknown (the default).
	Node func(*sim.Op) sim.NodeID
	// Final reports whether a read belongs to the last round, after writes and faults have ended (default: none does).
	Final func(*sim.Op) bool
}

// Options adapt the checks to histories that other tools recorded.
type Options struct {
	Initial checkers.Value // of every key
	Budget  int            // steps of a search; 0: checkers.DefaultBudget
}

// Keys checks a history of checkers.Get, Put, Append, Delete, CAS and Replace. It is sharpest if written values are unique.
//
// At every level the verdict is Unknown if final reads differ only by a write of unknown outcome that may have taken effect
// between them. Another round of final reads decides that.
func Keys(l Level, h History) checkers.Result { return Options{}.Keys(l, h) }

// Sets checks a history of checkers.SetAdd and SetRead.
func Sets(l Level, h History) checkers.Result { return checkLevel(l, "a set", newSetHistory(h)) }

// Counters checks a history of checkers.Add and Total.
func Counters(l Level, h History) checkers.Result { return Options{}.Counters(l, h) }

// Keys is the function Keys with options.
func (o Options) Keys(l Level, h History) checkers.Result {
	return checkLevel(l, "a key-value store", newKeyHistory(h, o))
}

// Counters is the function Counters with options.
func (o Options) Counters(l Level, h History) checkers.Result {
	return checkLevel(l, "a counter", newCounterHistory(h, o))
}

// Strongest returns the strongest level weaker than below that check finds valid, and false if there is none.
func Strongest(below Level, check func(Level) checkers.Result) (Level, bool) {
	for l := below - 1; l >= Eventual; l-- {
		if check(l).Verdict == checkers.Valid {
			return l, true
		}
	}
	return Eventual, false
}

// A checker has one data type's check for each level. Those for sessions and sequential consistency assume that the weaker
// ones have found no violation.
type checker interface {
	checkEventual() checkers.Result
	checkSession() checkers.Result
	checkSequential() checkers.Result
	checkLinearizable() checkers.Result
}

func checkLevel(l Level, subject string, c checker) checkers.Result {
	checks := []func() checkers.Result{c.checkEventual, c.checkSession, c.checkSequential}
	if l == Linearizable {
		// The linearizability checkers go first because their explanations say more.
		checks = []func() checkers.Result{c.checkLinearizable, c.checkEventual}
	} else {
		checks = checks[:l+1]
	}
	result := valid()
	for _, check := range checks {
		if result = checkers.Join(result, check()); result.Verdict == checkers.Invalid {
			break
		}
	}
	claim := [...]string{"is eventually consistent", "keeps the session guarantees", "is sequentially consistent", "is linearizable"}
	result.Property = fmt.Sprintf(`always "%s %s"`, subject, claim[l])
	return result
}
