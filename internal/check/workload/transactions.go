package workload

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Lists is a list for each key, without transactions. Each operation is checked as a transaction of one step.
var Lists = &Workload{
	Name: "lists", Levels: isolationLevels("appends and reads", checkers.Transactions),
	Operations: []*Operation{
		{
			OpKind: nemesis.OpKind{Kind: "append", Weight: 3, Key: true, Value: true}, Stores: true,
			Input: func(r *Request) any { return checkers.Txn{listStep(Step{"append", r.Key, r.Value}, "")} },
		}, {
			OpKind: nemesis.OpKind{Kind: "read", Weight: 2, Key: true}, ReadOnly: true, Returns: Elements,
			Input: func(r *Request) any { return checkers.Txn{checkers.ListRead{Key: r.Key}} },
			Output: func(r *Request, result *Result) (any, error) {
				return checkers.Txn{listRead(r.Key, result.elements())}, nil
			},
		},
	},
}

// ListAppend has transactions that append to lists and read them, as Elle's workload does.
var ListAppend = newTransactions("list-append", "append", listStep, checkers.Transactions)

// ReadWrite has transactions that write and read registers.
var ReadWrite = newTransactions("rw-register", "w", registerStep, checkers.RegisterTransactions)

type (
	// stepForm gives a step in the form of its checker, with the value that it read.
	stepForm   func(s Step, read string) checkers.Mop
	txnChecker func(checkers.TxnOptions, []*sim.Op) checkers.TxnReport
)

func listStep(s Step, read string) checkers.Mop {
	if s.Kind == "read" {
		return listRead(s.Key, splitElements(read))
	}
	return checkers.ListAppend{Key: s.Key, Element: ParseNumber(s.Value)}
}

func listRead(key string, elements []string) checkers.ListRead {
	read := checkers.ListRead{Key: key}
	for _, e := range elements {
		read.List = append(read.List, ParseNumber(e))
	}
	return read
}

func registerStep(s Step, read string) checkers.Mop {
	if s.Kind == "read" {
		return checkers.RegisterRead{Key: s.Key, Value: checkers.Value{Text: read, Found: read != ""}}
	}
	return checkers.RegisterWrite{Key: s.Key, Text: s.Value}
}

// txnKeys are the keys of all transactions. They are numbers because Maelstrom's must be.
var txnKeys = []string{"1", "2", "3", "4"}

const mostSteps = 4

// newTransactions returns a workload whose plans name a write by this word: "r 1, append 2 7".
func newTransactions(name, write string, form stepForm, check txnChecker) *Workload {
	txn := &Operation{
		OpKind: nemesis.OpKind{Kind: "txn", Weight: 6, Value: true, Arg: drawSteps(write)}, Stores: true, Returns: Reads,
		Prepare: func(r *Request, arg string) { r.Value, r.Steps = "", parseSteps(arg) },
		Probe: func(op nemesis.Op) string {
			return fmt.Sprintf("%s %s %d", write, txnKeys[0], mostSteps*ParseNumber(op.Value))
		},
		Rewrite: func(op nemesis.Op) string {
			var steps []string
			for i, key := range txnKeys[1:] {
				steps = append(steps, fmt.Sprintf("%s %s %d", write, key, mostSteps*ParseNumber(op.Value)+i))
			}
			return strings.Join(steps, ", ")
		},
		Input: func(r *Request) any {
			return checkers.Txn(collect.Map(r.Steps, func(s Step) checkers.Mop { return form(s, "") }))
		},
		Output: func(r *Request, result *Result) (any, error) {
			reads := result.Values
			if want := collect.Count(r.Steps, func(s Step) bool { return s.Kind == "read" }); len(reads) != want {
				return nil, fmt.Errorf("has %d values, but the transaction has %d reads; return one value for each read, in order", len(reads), want)
			}
			return checkers.Txn(collect.Map(r.Steps, func(s Step) checkers.Mop {
				read := ""
				if s.Kind == "read" {
					read, reads = reads[0], reads[1:]
				}
				return form(s, read)
			})), nil
		},
	}
	return &Workload{
		Name: name, Operations: []*Operation{txn}, Levels: isolationLevels("transactions", check),
		ReadAll: func(c *Client, _ []string) {
			c.CallUntilOK(Request{Kind: "txn", Steps: collect.Map(txnKeys, func(key string) Step { return Step{Kind: "read", Key: key} })})
		},
	}
}

func drawSteps(write string) func(op nemesis.Op, _ []nemesis.Op, below func(n int) int) string {
	return func(op nemesis.Op, _ []nemesis.Op, below func(n int) int) string {
		steps := make([]string, 1+below(mostSteps))
		for i := range steps {
			key := txnKeys[below(len(txnKeys))]
			if steps[i] = "r " + key; below(2) == 0 {
				steps[i] = fmt.Sprintf("%s %s %d", write, key, mostSteps*ParseNumber(op.Value)+i) // no other step writes it
			}
		}
		return strings.Join(steps, ", ")
	}
}

func parseSteps(arg string) (steps []Step) {
	for text := range strings.SplitSeq(arg, ",") {
		words := append(strings.Fields(text), "", "", "")
		s := Step{Kind: words[0], Key: words[1], Value: words[2]}
		switch s.Kind {
		case "r":
			s.Kind = "read"
		case "w":
			s.Kind = "write"
		}
		steps = append(steps, s)
	}
	return steps
}

func isolationLevels(subject string, check txnChecker) (levels []Level) {
	for l := checkers.StrictSerializable; l >= checkers.ReadUncommitted; l-- {
		levels = append(levels, Level{
			Name: strings.ReplaceAll(l.String(), " ", "-"), Property: fmt.Sprintf("%s are %s", subject, l), Fresh: l == checkers.StrictSerializable,
			Check: func(h *History) checkers.Result {
				report := check(checkers.TxnOptions{Level: l}, h.Ops)
				return checkers.Join(report.Result(), checkDurability(h))
			},
		})
	}
	return levels
}

// accounts are those of Bank. Each starts at 0 and may be overdrawn: a setup that opens them would have to be retried, and an attempt
// that timed out could then reset a balance much later.
var accounts = []string{"a", "b", "c", "d"}

// Bank has transfers between accounts, and reads of all balances.
var Bank = &Workload{
	Name:   "bank",
	Levels: []Level{{Name: "snapshot-isolation", Property: "no money is created or lost", Check: checkBank}},
	Operations: []*Operation{
		{
			OpKind: nemesis.OpKind{Kind: "transfer", Weight: 3, Arg: drawTransfer}, Stores: true,
			Prepare: func(r *Request, arg string) {
				words := append(strings.Fields(arg), "", "", "")
				r.Key, r.To = words[0], words[1]
				r.Amount, _ = strconv.ParseInt(words[2], 10, 64) // a plan that was edited by hand may transfer nothing
			},
			Probe:   func(nemesis.Op) string { return "a b 1" },
			Rewrite: func(nemesis.Op) string { return "c d 1" },
			Input:   func(r *Request) any { return checkers.Transfer{From: r.Key, To: r.To, Amount: r.Amount} },
		}, {
			OpKind: nemesis.OpKind{Kind: "read", Weight: 2}, ReadOnly: true, Returns: Balances,
			Input:  func(*Request) any { return checkers.BankRead{} },
			Output: listBalances,
		},
	},
}

func drawTransfer(_ nemesis.Op, _ []nemesis.Op, below func(n int) int) string {
	from := below(len(accounts))
	to := (from + 1 + below(len(accounts)-1)) % len(accounts)
	return fmt.Sprintf("%s %s %d", accounts[from], accounts[to], 1+below(100))
}

func listBalances(_ *Request, result *Result) (any, error) {
	known := 0
	balances := checkers.Balances(collect.Map(accounts, func(account string) checkers.Balance {
		amount, ok := result.Balances[account]
		if ok {
			known++
		}
		return checkers.Balance{Account: account, Amount: amount}
	}))
	if known < len(result.Balances) {
		return nil, fmt.Errorf("has an account other than %s", strings.Join(accounts, ", "))
	}
	return balances, nil
}

// checkBank demands that each read adds up to 0. A bank that ignores transfers would pass that, so each final balance must also be
// the sum of the account's transfers.
func checkBank(h *History) checkers.Result {
	if r := checkers.CheckBalances(checkers.BalanceOptions{HasTotal: true, Negative: true}, h.Ops); r.Verdict != checkers.Valid {
		return r
	}
	var parts []*sim.Op // have the ID of the operation that they are a part of
	addPart := func(op *sim.Op, input, output any) {
		part := *op
		part.Input, part.Output = input, output
		parts = append(parts, &part)
	}
	for _, op := range h.Ops {
		if t, ok := op.Input.(checkers.Transfer); ok {
			addPart(op, checkers.Add{Key: t.From, Delta: -t.Amount}, nil)
			addPart(op, checkers.Add{Key: t.To, Delta: t.Amount}, nil)
		} else if balances, ok := op.Output.(checkers.Balances); ok && h.Final(op) {
			for _, b := range balances {
				addPart(op, checkers.Total{Key: b.Account}, checkers.Sum(b.Amount))
			}
		}
	}
	if r := checkers.LateCounter(parts, h.Final); r.Verdict == checkers.Invalid {
		r.Anomaly = "lost or repeated transfer"
		return r
	}
	return checkers.Result{Verdict: checkers.Valid}
}
