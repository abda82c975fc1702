package histories

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/check/consistency"
	"github.com/seedbed-sim/seedbed/sim"
)

// Model is what a history can be judged by.
type Model struct {
	Name    string
	Doc     string   // its operations and what is promised, in one line
	Also    []string // other names that it goes by
	Options []string // those that it heeds, by the names of the flags of "seedbed check"
	make    func(o *Options) converter
	sample  sample
}

// converter turns entries into the operations of one checker. Errors say what would be right.
type converter interface {
	parseInput(e *entry) (any, error)
	parseOutput(e *entry, op *sim.Op) (any, error) // of an entry of type ok
	checkHistory(ops []*sim.Op) checkers.Result
	findGap(ops []*sim.Op) gap // of operations in which judge has found no violation
}

// typed is a converter that embeds names.
type typed interface {
	moveTo(at position)
	typeClash() string
}

// partial is a converter that reads what an operation did before it failed, or before its outcome got lost.
type partial interface {
	parsePartial(e *entry, op *sim.Op) (any, error)
}

// linear is a converter whose operations may be judged for linearizability; the model is that by which they are.
type linear interface {
	linearModel() (m checkers.Model, ok bool)
}

// leveled is a converter whose operations can be checked at any consistency level.
type leveled interface {
	checkLevel(l consistency.Level, ops []*sim.Op) checkers.Result
	hasFinalReads() bool
}

var models = []*Model{
	{
		Name: "register", Doc: "read, write; linearizable",
		sample:  sample{"write", "1", "1"},
		Options: []string{"initial", "nil", "steps", "page", "level"},
		make: func(o *Options) converter {
			return &keys{options: o, name: "a register", fs: "read, write", silent: make(map[*sim.Op]bool)}
		},
	}, {
		Name: "cas-register", Doc: "read, write, cas [from to]; linearizable; cas from nil creates",
		sample:  sample{"cas", "[1 2]", "[1, 2]"},
		Also:    []string{"lin-kv", "linearizable-register"},
		Options: []string{"initial", "nil", "steps", "page", "level"},
		make: func(o *Options) converter {
			return &keys{options: o, name: "a compare-and-set register", fs: "read, write, cas", swaps: true, silent: make(map[*sim.Op]bool)}
		},
	}, {
		Name: "kv", Doc: "get, put, append, delete, cas; linearizable; an absent key holds the empty string",
		sample:  sample{"put", "[x 1]", `["x", 1]`},
		Options: []string{"initial", "nil", "steps", "page", "level"},
		make: func(o *Options) converter {
			return &keys{options: o, name: "a key-value store", fs: "get, put, append, delete, cas", swaps: true, kv: true, silent: make(map[*sim.Op]bool)}
		},
	}, {
		Name: "multi-register", Doc: "txn of [write key value] and [read key value]; linearizable",
		sample:  sample{"txn", "[[:write x 1] [:read y nil]]", `[["write", "x", 1], ["read", "y", null]]`},
		Options: []string{"initial", "nil", "steps", "page"},
		make:    func(o *Options) converter { return newTransactions(o, many) },
	}, {
		Name: "rw-register", Doc: "txn of [w key value] and [r key value]; isolation as given by --level",
		sample:  sample{"txn", "[[:w x 1] [:r y nil]]", `[["w", "x", 1], ["r", "y", null]]`},
		Also:    []string{"txn-rw-register"},
		Options: []string{"level", "initial", "nil"},
		make:    func(o *Options) converter { return newTransactions(o, isolated) },
	}, {
		Name: "long-fork", Doc: "write of [[w key value]], read of [[r key value] …]; two reads agree on which write came first",
		sample: sample{"write", "[[:w 0 1]]", `[["w", 0, 1]]`},
		make:   func(o *Options) converter { return newTransactions(o, forks) },
	}, {
		Name: "list-append", Doc: "txn of [append key element] and [r key list]; isolation as given by --level",
		sample:  sample{"txn", "[[:append x 1] [:r y nil]]", `[["append", "x", 1], ["r", "y", null]]`},
		Also:    []string{"txn-list-append"},
		Options: []string{"level"},
		make: func(o *Options) converter {
			return &lists{level: o.Level, appended: make(map[element]int)}
		},
	}, {
		Name: "bank", Doc: "read of {account balance}, transfer {from to amount}; the balances always add up",
		sample:  sample{"transfer", "{:from 0 :to 1 :amount 5}", `{"from": 0, "to": 1, "amount": 5}`},
		Options: []string{"initial", "total", "negative"},
		make: func(o *Options) converter {
			options := checkers.BalanceOptions{Total: o.Total, HasTotal: o.HasTotal, Negative: o.Negative}
			return &bank{names: names{keysInMaps: true}, options: options, initial: o.Initial}
		},
	}, {
		Name: "set", Doc: "add or broadcast, read; no added element is lost",
		sample:  sample{"add", "1", "1"},
		Also:    []string{"set-full", "g-set", "broadcast"},
		Options: []string{"linearizable", "level"},
		make:    func(o *Options) converter { return newSets(o, false) },
	}, {
		Name: "counter", Doc: "add, read; each add counts once",
		sample:  sample{"add", "1", "1"},
		Options: []string{"level", "steps"},
		make:    func(o *Options) converter { return &counter{budget: o.Budget} },
	}, {
		Name: "pn-counter", Doc: "add, read; eventually consistent: only a read with :final? true must include every add",
		sample:  sample{"add", "-1", "-1"},
		Also:    []string{"g-counter"},
		Options: []string{"level", "steps"},
		make:    func(o *Options) converter { return &counter{late: true, budget: o.Budget} },
	}, {
		Name: "queue", Doc: "enqueue, dequeue, drain; each element is dequeued once",
		sample:  sample{"enqueue", "1", "1"},
		Also:    []string{"total-queue", "unordered-queue"},
		Options: []string{"fifo", "at-least-once", "steps"},
		make: func(o *Options) converter {
			return &queue{options: checkers.QueueOptions{FIFO: o.FIFO, AtLeastOnce: o.AtLeastOnce}, budget: o.Budget, put: make(map[checkers.Enqueue]int)}
		},
	}, {
		Name: "lock", Doc: "acquire, release; one holder at a time; acquire may return an increasing fencing token",
		sample:  sample{"acquire", "nil", "null"},
		Options: []string{"steps"},
		make:    func(o *Options) converter { return &locks{budget: o.Budget} },
	}, {
		Name: "mutex", Doc: "acquire, release, by any process; one holder at a time",
		sample:  sample{"acquire", "nil", "null"},
		Options: []string{"steps", "page"},
		make:    func(o *Options) converter { return &locks{budget: o.Budget, anybody: true} },
	}, {
		Name: "log", Doc: "append and read, linearizable; or send, poll and txn of these, with Kafka's semantics and anomalies",
		sample:  sample{"send", "[[:send k 7]]", `[["send", "k", 7]]`},
		Also:    []string{"kafka"},
		Options: []string{"level", "read-to-end", "at-least-once", "steps", "page"},
		make:    func(o *Options) converter { return &logs{names: names{keysInMaps: true}, options: o} },
	}, {
		Name: "unique-ids", Doc: "generate; all IDs are distinct",
		sample: sample{"generate", "nil", "null"},
		make:   func(*Options) converter { return new(ids) },
	}, {
		Name: "echo", Doc: "echo; returns its argument",
		sample: sample{"echo", "1", "1"},
		make:   func(*Options) converter { return new(echoes) },
	},
}

// Models are what histories can be judged by, in order of their names.
func Models() []*Model {
	return slices.SortedFunc(slices.Values(models), func(a, b *Model) int { return cmp.Compare(a.Name, b.Name) })
}

// HasConsistencyLevels reports whether the model heeds [Options.Consistency].
func (m *Model) HasConsistencyLevels() bool {
	_, ok := m.make(new(Options)).(leveled)
	return ok
}

// FindModel is the model of a name, or of one that it goes by elsewhere, such as elle-list-append; the error lists the names
// there are.
func FindModel(name string) (*Model, error) {
	plain := name
	for _, tool := range [...]string{"elle-", "jepsen-", "knossos-", "maelstrom-"} {
		plain = strings.TrimPrefix(plain, tool)
	}
	var names []string
	for _, m := range Models() {
		if m.Name == "set" && (plain == "broadcast" || plain == "g-set") { // Maelstrom's reads may list an element twice
			lenient := *m
			lenient.make = func(o *Options) converter { return newSets(o, true) }
			return &lenient, nil
		}
		if m.Name == plain || slices.Contains(m.Also, plain) {
			return m, nil
		}
		names = append(names, m.Name)
	}
	return nil, fmt.Errorf("unknown model %q; choose one of %s", name, strings.Join(names, ", "))
}
