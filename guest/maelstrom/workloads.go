package maelstrom

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/nemesis"
)

// workload is what clients ask for, as doc/workloads.md of Maelstrom has it.
type workload struct {
	name     string
	kinds    []kind
	clients  int  // of each node
	topology bool // nodes are told who their neighbours are
	// eventual has nodes agree only in the end, so that each node's last answer is judged by itself.
	eventual bool
	// probes are the kinds of operations that must succeed once, besides those in last.
	probes []probe
	// last are the operations that clients do once all faults are over, each until it succeeds.
	last []nemesis.Op
}

// kind is a kind of operation. Its name is that in histories, and the type of the request.
type kind struct {
	nemesis.OpKind
	ask    func(op nemesis.Op) ask
	answer string // the field of an answer that histories have; empty: none
	shape  shape  // of that field
	finds  bool   // an error may say what it has found, which is an answer
}

// acknowledged is a request whose answer has nothing in it.
var acknowledged kind

// ask is what one operation asks for.
type ask struct {
	value  any            // of the history
	fields map[string]any // of the request
}

// withField asks for what one field says.
func withField(field string, value func(op nemesis.Op) any) func(op nemesis.Op) ask {
	return func(op nemesis.Op) ask { v := value(op); return ask{v, map[string]any{field: v}} }
}

func withoutFields(nemesis.Op) ask { return ask{} }

func valueOf(op nemesis.Op) any { return parseNumber(op.Value) }

// keys are numbers, as Maelstrom has them. Logs have the same as texts.
var keys = []string{"1", "2", "3", "4"}

var workloads = []*workload{
	{
		name: "broadcast", clients: 1, topology: true, eventual: true, last: []nemesis.Op{{Kind: "read"}},
		probes: []probe{retryProbe(nemesis.Op{Kind: "broadcast"})},
		kinds: []kind{
			{OpKind: nemesis.OpKind{Kind: "broadcast", Weight: 1, Value: true}, ask: withField("message", valueOf)},
			{OpKind: nemesis.OpKind{Kind: "read", Weight: 1}, ask: withoutFields, answer: "messages", shape: aList},
		},
	}, {
		name: "echo", clients: 1, last: []nemesis.Op{{Kind: "echo", Value: "v0"}},
		kinds: []kind{{
			OpKind: nemesis.OpKind{Kind: "echo", Weight: 1, Value: true}, answer: "echo",
			ask: withField("echo", func(op nemesis.Op) any { return fmt.Sprintf("Please echo %d", parseNumber(op.Value)) }),
		}},
	},
	counterWorkload("g-counter", 0),
	{
		name: "g-set", clients: 1, eventual: true, last: []nemesis.Op{{Kind: "read"}},
		probes: []probe{retryProbe(nemesis.Op{Kind: "add"})},
		kinds: []kind{
			{OpKind: nemesis.OpKind{Kind: "add", Weight: 1, Value: true}, ask: withField("element", valueOf)},
			{OpKind: nemesis.OpKind{Kind: "read", Weight: 1}, ask: withoutFields, answer: "value", shape: aList},
		},
	},
	kafka,
	{
		name: "lin-kv", clients: 2, last: []nemesis.Op{{Kind: "read", Key: "1"}, {Kind: "read", Key: "2"}, {Kind: "read", Key: "3"}, {Kind: "read", Key: "4"}},
		probes: []probe{retryProbe(nemesis.Op{Kind: "write", Key: "1"}), swapping},
		kinds: []kind{
			{
				OpKind: nemesis.OpKind{Kind: "read", Weight: 2, Key: true}, answer: "value", finds: true,
				ask: func(op nemesis.Op) ask { return ask{nil, map[string]any{"key": parseNumber(op.Key)}} },
			}, {
				OpKind: nemesis.OpKind{Kind: "write", Weight: 1, Key: true, Value: true},
				ask: func(op nemesis.Op) ask {
					return ask{parseNumber(op.Value), map[string]any{"key": parseNumber(op.Key), "value": parseNumber(op.Value)}}
				},
			}, {
				OpKind: nemesis.OpKind{Kind: "cas", Weight: 1, Key: true, Value: true, Arg: earlierValue}, finds: true,
				ask: func(op nemesis.Op) ask {
					from, to := parseNumber(op.Arg), parseNumber(op.Value)
					return ask{[]int{from, to}, map[string]any{"key": parseNumber(op.Key), "from": from, "to": to}}
				},
			},
		},
	},
	counterWorkload("pn-counter", -5),
	txnWorkload("txn-list-append", "append"),
	txnWorkload("txn-rw-register", "w"),
	{
		name: "unique-ids", clients: 2, last: []nemesis.Op{{Kind: "generate"}, {Kind: "generate"}}, // one id cannot collide
		kinds: []kind{{OpKind: nemesis.OpKind{Kind: "generate", Weight: 1}, ask: withoutFields, answer: "id"}},
	},
}

// counterWorkload is a workload whose additions are of at least so much, and less than 5.
func counterWorkload(name string, least int) *workload {
	return &workload{
		name: name, clients: 1, eventual: true, last: []nemesis.Op{{Kind: "read"}},
		probes: []probe{retryProbe(nemesis.Op{Kind: "add", Arg: "1"})},
		kinds: []kind{
			{
				OpKind: nemesis.OpKind{Kind: "add", Weight: 1, Arg: func(_ nemesis.Op, _ []nemesis.Op, below func(n int) int) string {
					return strconv.Itoa(least + below(5-least))
				}},
				ask: withField("delta", func(op nemesis.Op) any { return parseNumber(op.Arg) }),
			},
			{OpKind: nemesis.OpKind{Kind: "read", Weight: 1}, ask: withoutFields, answer: "value", shape: anInteger},
		},
	}
}

// txnWorkload is a workload whose transactions read, and write by the function of this name.
func txnWorkload(name, write string) *workload {
	const longest = 4
	return &workload{
		name: name, clients: 2, last: []nemesis.Op{{Kind: "txn", Arg: "r 1, r 2, r 3, r 4"}}, probes: []probe{writeProbe(write)},
		kinds: []kind{{
			OpKind: nemesis.OpKind{Kind: "txn", Weight: 1, Value: true, Arg: func(op nemesis.Op, _ []nemesis.Op, below func(n int) int) string {
				parts := make([]string, 1+below(longest))
				for i := range parts {
					key := keys[below(len(keys))]
					if parts[i] = "r " + key; below(2) == 0 {
						parts[i] = fmt.Sprintf("%s %s %d", write, key, longest*parseNumber(op.Value)+i) // which nobody else writes
					}
				}
				return strings.Join(parts, ", ")
			}},
			ask: withField("txn", func(op nemesis.Op) any { return parseTxn(op.Arg) }), answer: "txn", shape: aList,
		}},
	}
}

// parseTxn are those of a transaction: "r 1, append 2 7" is [["r", 1, null], ["append", 2, 7]].
func parseTxn(text string) [][]any {
	var all [][]any
	for part := range strings.SplitSeq(text, ", ") {
		words := append(strings.Fields(part), "", "", "")
		o := []any{words[0], parseNumber(words[1]), nil}
		if words[2] != "" {
			o[2] = parseNumber(words[2])
		}
		all = append(all, o)
	}
	return all
}

// parseNumber is that of a value, such as v7, or of a key. What is none in a plan that was written by hand counts as 0.
func parseNumber(text string) int {
	n, _ := strconv.Atoi(strings.TrimPrefix(text, "v"))
	return n
}

// earlierValue has a cas expect what an operation before it wrote to its key, and now and then something else.
func earlierValue(op nemesis.Op, earlier []nemesis.Op, below func(n int) int) string {
	pick := below(3)
	for i := len(earlier) - 1; i >= 0; i-- {
		if e := earlier[i]; e.Key == op.Key && e.Value != "" {
			if pick--; pick < 0 {
				return e.Value
			}
		}
	}
	return "v0"
}
