package commit

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/commit"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

var accounts = []string{"a", "b", "c", "d", "e", "f"}

// kinds are the transactions of clients.
var kinds = []nemesis.OpKind{
	{Kind: "transfer", Weight: 12, Key: true, Arg: kit.UpTo(50)}, // to an account that depends on the amount
	{Kind: "survey", Weight: 3, Key: true, Arg: kit.UpTo(50)},    // a transfer that rests on all accounts
	{Kind: "total", Weight: 3},                                   // which reads all accounts, and changes none
}

func validatePlan(p nemesis.Plan) error {
	if p.Nodes < 2 {
		return errors.New("nodes: a coordinator and at least one participant are required")
	}
	return harness.ArgsAre(p, "an amount from 1 to 1000", func(op nemesis.Op) bool { return op.Kind == "total" || kit.IsNumber(op.Arg, 1, 1000) })
}

// teller is what a client asks for transactions.
type teller interface {
	Read(account string, timeout time.Duration) ([]commit.Entry, bool)
	Do(changes []commit.Change, timeout time.Duration) commit.Fate
}

// bank is the accounts of a run, and what came of them.
type bank struct {
	*watch
	limits   kit.Limits
	home     func(account string) sim.NodeID     // the party that keeps it
	contents func(account string) []commit.Entry // what its party has in the end
	open     func() (transactions int)           // that some node cannot forget yet

	asked map[string][]commit.Change // by the name of a transfer: what it asks of its accounts

	refused, one func() // situations
}

func newBank(r *harness.Run) *bank {
	b := &bank{
		watch: newWatch(r), limits: kit.NewLimits(r.Plan, roundTrip(r.Plan), 100), asked: make(map[string][]commit.Change),
		refused: r.Situation("a transaction is asked for again, since another was in its way"),
		one:     r.Situation("both accounts of a transfer are at one party"),
	}
	r.State = b
	return b
}

// addClients adds the clients, and demands that all comes to an end once faults are over.
func (b *bank) addClients(open func(p *sim.Proc, number int) teller) {
	r := b.run
	idle := r.SpawnClients(func(p *sim.Proc, number int, ops []nemesis.Op) {
		t := open(p, number)
		for i, op := range r.Due(p, ops) {
			b.runOp(p, t, op, fmt.Sprintf("c%d.%d", number, i+1), b.limits.Deadline)
		}
		for i := range r.TailSeconds(p) {
			op := nemesis.Op{Kind: kinds[(number+i)%len(kinds)].Kind, Key: accounts[(number+i)%len(accounts)], Arg: strconv.Itoa(1 + i)}
			b.runOp(p, t, op, fmt.Sprintf("c%d.%d", number, len(ops)+i+1), sim.Forever)
		}
	})
	tail := kit.AwaitTail(r, idle, b.limits.Budget)
	r.Liveness("no transaction stays open", harness.Progress{
		Budget: b.limits.Budget,
		Await: func() (progress uint64, done bool) {
			n := b.open()
			return 1<<32 - uint64(n), n == 0
		},
		Waiting: func() string { return fmt.Sprintf("%d transactions have not finished on every node", b.open()) },
		Nothing: r.Unanswered,
	}.After(tail))
}

// runOp carries out an operation by one transaction after the other, until one commits.
func (b *bank) runOp(p *sim.Proc, t teller, op nemesis.Op, name string, patience time.Duration) {
	looks, changed, amount := accounts, []string(nil), int64(0)
	if op.Kind != "total" {
		n, _ := strconv.Atoi(op.Arg)
		to := slices.Index(accounts, op.Key) + 1 + n%(len(accounts)-1)
		changed, amount = []string{op.Key, accounts[to%len(accounts)]}, int64(n)
		if op.Kind == "transfer" {
			looks = changed
		}
		if b.home(changed[0]) == b.home(changed[1]) {
			b.one()
		}
	}
	txn := make(checkers.Txn, 0, len(looks)+len(changed))
	for _, account := range looks {
		txn = append(txn, checkers.TextRead{Key: account})
	}
	for _, account := range changed {
		txn = append(txn, checkers.TextAppend{Key: account, Element: name})
	}
	operation, began := p.Op(txn), p.Elapsed()
	for tries := 1; ; tries++ {
		changes, seen, sum, ok := b.readAccounts(t, looks)
		fate := commit.IsAborted
		if ok {
			for i, account := range changed {
				changes[slices.Index(looks, account)].Entry = commit.Entry{Name: name, Amount: amount * int64(2*i-1)}
			}
			b.asked[name] = changes
			fate = t.Do(changes, patience)
		}
		switch {
		case fate == commit.IsCommitted:
			if op.Kind == "total" && b.kept != nil {
				b.kept.Check(sum == 0, func() string { return fmt.Sprintf("the accounts sum to %d instead of 0", sum) })
			}
			operation.OK(append(seen, txn[len(looks):]...))
			return
		case fate == commit.Unknown:
			operation.Info()
			return
		case patience != sim.Forever && p.Elapsed()-began > patience:
			operation.Fail()
			return
		}
		b.refused()
		p.Sleep(time.Duration(p.Rand().Int64N(int64(min(tries, 20)) * int64(b.limits.Retry)))) // else clients might be in each other's way for ever
	}
}

// readAccounts reads accounts: for a transaction that rests on them, and for the history. It is false if a party does not answer.
func (b *bank) readAccounts(t teller, names []string) (rests []commit.Change, seen checkers.Txn, sum int64, ok bool) {
	for _, account := range names {
		entries, ok := t.Read(account, b.limits.Retry)
		if !ok {
			return nil, nil, 0, false
		}
		list := make([]string, len(entries))
		for i, e := range entries {
			list[i], sum = e.Name, sum+e.Amount
		}
		rests = append(rests, commit.Change{Account: account, Seen: len(entries)})
		seen = append(seen, checkers.TextRead{Key: account, List: list})
	}
	return rests, seen, sum, true
}

// checkAccounts looks at accounts once all is over. What parties still have under way would be missing, so that is demanded first.
func (b *bank) checkAccounts() {
	has := make(map[string]bool) // by account and name
	for _, account := range accounts {
		for _, e := range b.contents(account) {
			has[account+" "+e.Name] = true
		}
	}
	told := b.run.Checks.Always("clients were told what has happened")
	for _, op := range b.run.World.History() {
		for _, m := range op.Input.(checkers.Txn) {
			if m, ok := m.(checkers.TextAppend); ok && (op.Outcome == sim.OK || op.Outcome == sim.Fail) {
				told.Check(has[m.Key+" "+m.Element] == (op.Outcome == sim.OK), func() string {
					return fmt.Sprintf("%s ended as %s, and account %s has %s: %t", m.Element, op.Outcome, m.Key, m.Element, op.Outcome != sim.OK)
				})
			}
		}
	}
	b.checkEntries()
	b.checkReads()
	report := checkers.Transactions(checkers.TxnOptions{Level: checkers.StrictSerializable}, b.run.World.History())
	b.run.Checks.Add("transactions are strictly serializable", report.Result())
}

// checkEntries checks that accounts have exactly the entries that clients asked for, once each, and that every transfer is in
// both of its accounts or in neither, even if its client never learned the outcome.
func (b *bank) checkEntries() {
	whole := b.run.Checks.Always("accounts have whole transfers, as clients asked for them")
	count := make(map[string]int) // entries by transfer
	var names []string
	for _, account := range accounts {
		for i, e := range b.contents(account) {
			// A change names the entries that were there before it, and so fits one place only.
			if !slices.Contains(b.asked[e.Name], commit.Change{Account: account, Seen: i, Entry: e}) {
				whole.Violatef("entry %d of account %s is %+v, but its client requested %+v", i+1, account, e, b.asked[e.Name])
				return
			}
			count[e.Name]++
			names = append(names, e.Name)
		}
	}
	if b.open() > 0 {
		return // a request that its client gave up on has arrived late
	}
	for _, name := range names {
		whole.Check(count[name] == 2, func() string { return fmt.Sprintf("transfer %s appears in only one of its two accounts", name) })
	}
}

// checkReads checks that accounts still begin with the entries that committed transactions have read.
func (b *bank) checkReads() {
	final := make(map[string][]string)
	for _, account := range accounts {
		for _, e := range b.contents(account) {
			final[account] = append(final[account], e.Name)
		}
	}
	stays := b.run.Checks.Always("what a committed transaction has read stays")
	for _, op := range b.run.World.History() {
		txn, _ := op.Output.(checkers.Txn)
		for _, m := range txn {
			read, ok := m.(checkers.TextRead)
			if !ok || len(read.List) == 0 {
				continue
			}
			has := final[read.Key]
			stays.Check(len(has) >= len(read.List) && slices.Equal(has[:len(read.List)], read.List), func() string {
				return fmt.Sprintf("%s read %v in account %s, whose final entries are %v", b.run.Name(op.Client), read.List, read.Key, has)
			})
		}
	}
}
