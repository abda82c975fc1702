package world

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// model is what clients take the cluster for: its operations, and how their history is judged.
type model struct {
	name       string
	operations []operation
	linear     func() checkers.Model // the history is linearizable by this; or
	judge      func(r *harness.Run)
}

// operation is a kind of operation of a model.
type operation struct {
	nemesis.OpKind
	input  func(op nemesis.Op) any
	output func(op nemesis.Op, a answer) any // nil: it says nothing but that it is done
	reads  bool                              // it changes nothing, so it may be asked for again
	finds  bool                              // it may find that something is not there
	fits   func(text string) error           // of a read: a value in a response has the expected format
}

// placeholders are those that the operation's request can use.
func (o *operation) placeholders() []string {
	list := []string{"{key}"}
	if o.Value {
		list = append(list, "{value}")
	}
	if o.Arg != nil {
		list = append(list, "{old}")
	}
	return list
}

// answer is what a server said.
type answer struct {
	text  string
	found bool
}

var models = []model{
	{name: "keys", linear: checkers.KVModel, operations: []operation{
		{
			OpKind: nemesis.OpKind{Kind: "get", Weight: 4, Key: true}, reads: true, finds: true, fits: fitsValue,
			input:  func(op nemesis.Op) any { return checkers.Get{Key: op.Key} },
			output: func(_ nemesis.Op, a answer) any { return checkers.Value{Text: a.text, Found: a.found} },
		}, {
			OpKind: nemesis.OpKind{Kind: "put", Weight: 4, Key: true, Value: true},
			input:  func(op nemesis.Op) any { return checkers.Put{Key: op.Key, Text: op.Value} },
		}, {
			OpKind: nemesis.OpKind{Kind: "append", Weight: 2, Key: true, Value: true},
			input:  func(op nemesis.Op) any { return checkers.Append{Key: op.Key, Text: op.Value} },
		}, {
			OpKind: nemesis.OpKind{Kind: "delete", Weight: 1, Key: true}, finds: true,
			input: func(op nemesis.Op) any { return checkers.Delete{Key: op.Key} },
		}, {
			OpKind: nemesis.OpKind{Kind: "cas", Weight: 2, Key: true, Value: true, Arg: earlierValue}, finds: true,
			input:  func(op nemesis.Op) any { return checkers.CAS{Key: op.Key, From: op.Arg, To: op.Value} },
			output: func(_ nemesis.Op, a answer) any { return checkers.Swapped(a.found) },
		},
	}},
	{name: "lists", judge: judgeLists, operations: []operation{
		{
			OpKind: nemesis.OpKind{Kind: "append", Weight: 3, Key: true, Value: true},
			input: func(op nemesis.Op) any {
				return checkers.Txn{checkers.ListAppend{Key: op.Key, Element: parseNumber(op.Value)}}
			},
		}, {
			OpKind: nemesis.OpKind{Kind: "read", Weight: 2, Key: true}, reads: true, finds: true, fits: fitsElements,
			input: func(op nemesis.Op) any { return checkers.Txn{checkers.ListRead{Key: op.Key}} },
			output: func(op nemesis.Op, a answer) any {
				read := checkers.ListRead{Key: op.Key}
				for _, element := range elements(a.text) {
					read.List = append(read.List, parseNumber(element))
				}
				return checkers.Txn{read}
			},
		},
	}},
	{name: "set", judge: judged("sets keep what was added", func(r *harness.Run) checkers.Result {
		return checkers.Sets(checkers.SetOptions{Linearizable: true}, r.World.History())
	}), operations: []operation{
		{
			OpKind: nemesis.OpKind{Kind: "add", Weight: 3, Key: true, Value: true},
			input:  func(op nemesis.Op) any { return checkers.SetAdd{Set: op.Key, Element: op.Value} },
		}, {
			OpKind: nemesis.OpKind{Kind: "read", Weight: 2, Key: true}, reads: true, finds: true, fits: fitsElements,
			input:  func(op nemesis.Op) any { return checkers.SetRead{Set: op.Key} },
			output: func(_ nemesis.Op, a answer) any { return checkers.Elements(elements(a.text)) },
		},
	}},
	{name: "counter", judge: judged("each addition counts once", func(r *harness.Run) checkers.Result {
		return checkers.Counter(r.World.History())
	}), operations: []operation{
		{
			OpKind: nemesis.OpKind{Kind: "add", Weight: 3, Key: true},
			input:  func(op nemesis.Op) any { return checkers.Add{Key: op.Key, Delta: 1} },
		}, {
			OpKind: nemesis.OpKind{Kind: "read", Weight: 2, Key: true}, reads: true, finds: true, fits: fitsNumber,
			input:  func(op nemesis.Op) any { return checkers.Total{Key: op.Key} },
			output: func(_ nemesis.Op, a answer) any { return checkers.Sum(parseNumber(cmp.Or(a.text, "0"))) },
		},
	}},
}

// model is the one that the clients' operations belong to.
func (c Clients) model() *model {
	name := cmp.Or(c.Model, models[0].name)
	if i := slices.IndexFunc(models, func(m model) bool { return m.name == name }); i >= 0 {
		return &models[i]
	}
	return nil
}

func modelNames() []string { return names(models, func(m model) string { return m.name }) }

func (m *model) operation(name string) *operation {
	if i := slices.IndexFunc(m.operations, func(o operation) bool { return o.Kind == name }); i >= 0 {
		return &m.operations[i]
	}
	return nil
}

// names are those of things.
func names[T any](list []T, name func(T) string) []string {
	var all []string
	for _, one := range list {
		all = append(all, name(one))
	}
	return all
}

// word is a part of a list as servers write them: JSON, or texts between spaces or commas.
var word = regexp.MustCompile(`[^\s,"\[\]]+`)

func elements(text string) []string { return word.FindAllString(text, -1) }

// parseNumber is that of a value: values of plans are v1, v2 and so on. What is none was never written.
func parseNumber(value string) int {
	n, err := strconv.Atoi(strings.TrimPrefix(value, "v"))
	if err != nil {
		return -1
	}
	return n
}

func judged(name string, judge func(r *harness.Run) checkers.Result) func(r *harness.Run) {
	return func(r *harness.Run) { r.Checks.Add(name, judge(r)) }
}

func judgeLists(r *harness.Run) {
	o := checkers.TxnOptions{Level: checkers.StrictSerializable}
	report := checkers.Transactions(o, r.World.History())
	r.Checks.Add(fmt.Sprintf("appends and reads are %s", o), report.Result())
}

// earlierValue makes a cas expect what an operation before it wrote to its key, and now and then something else.
func earlierValue(op nemesis.Op, earlier []nemesis.Op, below func(n int) int) string {
	pick := below(4)
	for _, e := range slices.Backward(earlier) {
		if e.Key == op.Key && e.Value != "" {
			if pick--; pick < 0 {
				return e.Value
			}
		}
	}
	return "nothing"
}
