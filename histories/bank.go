package histories

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// bank is accounts that are read all at once.
type bank struct {
	names
	amounts amounts
	options checkers.BalanceOptions
	initial string // what each account has at first; "": whatever the first read has
}

func (c *bank) parseInput(e *entry) (any, error) {
	switch e.f {
	case "read":
		return checkers.BankRead{}, nil
	case "transfer":
		var t checkers.Transfer
		given := 0
		for key, v := range e.value.pairs() {
			var ok bool
			switch {
			case key.isWord("from"):
				t.From, ok = c.keyName(v)
			case key.isWord("to"):
				t.To, ok = c.keyName(v)
			case key.isWord("amount"):
				t.Amount, ok = c.amounts.noteWritten(v)
			default:
				continue
			}
			if ok {
				given++
			}
		}
		if e.value.kind() != dict || given != 3 {
			return nil, fmt.Errorf("transfer of %s; it should be a map of from, to and amount, which is a whole number", e.value)
		}
		return t, nil
	}
	return nil, unknownOperation(e, "read, transfer")
}

func (c *bank) parseOutput(e *entry, op *sim.Op) (any, error) {
	if _, ok := op.Input.(checkers.BankRead); !ok {
		return nil, nil
	}
	_, n := e.value.some()
	if e.value.kind() == list { // of accounts 0, 1, …
		balances := make(checkers.Balances, 0, n)
		for v := range e.value.items() {
			amount, ok := c.amounts.noteRead(v, op)
			if !ok && !v.isNull() {
				return nil, fmt.Errorf("account %d has %s; it should be a whole number", len(balances), v)
			}
			balances = append(balances, checkers.Balance{Account: strconv.Itoa(len(balances)), Amount: amount, Nil: v.isNull()})
		}
		return balances, nil
	}
	if e.value.kind() != dict {
		return nil, fmt.Errorf("read of %s; it should be a map from accounts to balances, or a list of these", e.value)
	}
	balances := make(checkers.Balances, 0, n/2)
	for key, v := range e.value.pairs() {
		account, ok := c.keyName(key)
		amount, ok2 := c.amounts.noteRead(v, op)
		if !ok || !ok2 && !v.isNull() {
			return nil, fmt.Errorf("account %s has %s; it should be a whole number", key, v)
		}
		balances = append(balances, checkers.Balance{Account: account, Amount: amount, Nil: v.isNull()})
	}
	return balances, nil
}

func (c *bank) checkHistory(ops []*sim.Op) checkers.Result {
	if each, err := strconv.ParseInt(c.initial, 10, 64); err == nil && !c.options.HasTotal {
		c.options.Total, c.options.HasTotal = each*int64(countAccounts(ops)), true
	}
	return c.amounts.checkTypes(checkers.CheckBalances(c.options, ops))
}

func (c *bank) findGap(ops []*sim.Op) gap {
	switch {
	case !slices.ContainsFunc(ops, mayHaveTransferred):
		return gap{missing: "no transfer can have taken effect"}
	case !c.options.HasTotal && countOK[checkers.BankRead](ops) == 1:
		return gap{missing: "there is only one read; give the expected sum with --total"}
	}
	return gap{}
}

func mayHaveTransferred(op *sim.Op) bool {
	_, ok := op.Input.(checkers.Transfer)
	return ok && op.Outcome != sim.Fail
}

// countAccounts counts those that somebody names.
func countAccounts(ops []*sim.Op) int {
	all := make(map[string]bool)
	for _, op := range ops {
		if t, ok := op.Input.(checkers.Transfer); ok {
			all[t.From], all[t.To] = true, true
		}
		if balances, ok := op.Output.(checkers.Balances); ok {
			for _, b := range balances {
				all[b.Account] = true
			}
		}
	}
	return len(all)
}
