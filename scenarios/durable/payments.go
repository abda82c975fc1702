package durable

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/durable"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// Scenarios are those of durable execution.
func Scenarios() []*harness.Scenario {
	return []*harness.Scenario{onOneLog, keyless, unrecorded, lockLost, doubleCharge, mixedHistory, falseNotice}
}

var (
	onOneLog = oneLog("durable/payments",
		"Durable execution of payments, with steps, state, locks, timers and calls in one log: each payment happens at most once.",
		func(*durable.Payments) {})

	// What one log cannot do, and what a handler must not.
	keyless = kit.Demonstration(oneLog("durable/no-key",
		"A demonstration: without an idempotency key, a crash between a side effect and its journal entry repeats the effect.",
		func(s *durable.Payments) { s.Keyless = true }), kit.Always(noticeOnce))
	unrecorded = kit.Demonstration(oneLog("durable/no-step",
		"A demonstration: a handler that makes calls outside its journaled steps diverges on replay.",
		func(s *durable.Payments) { s.Unrecorded = true }), kit.Always(samePath))
)

func oneLog(name, doc string, choose func(s *durable.Payments)) *harness.Scenario {
	s := newScenario(name, doc, func(r *harness.Run) { buildPayments(r, choose) },
		nemesis.OpKind{Kind: "pay", Weight: 10, Key: true, Arg: kit.UpTo(40)},
		nemesis.OpKind{Kind: "pay-later", Weight: 3, Key: true, Arg: kit.UpTo(40)},
		nemesis.OpKind{Kind: "pay-again", Weight: 3, Key: true, Arg: kit.UpTo(40)}, // with the key of the payment before
		nemesis.OpKind{Kind: "statement", Weight: 2, Key: true, Arg: kit.UpTo(40)},
		nemesis.OpKind{Kind: "close", Weight: 1, Key: true, Arg: kit.UpTo(40)},
		nemesis.OpKind{Kind: "mistake", Weight: 1, Key: true, Arg: kit.UpTo(40), Fails: true},
	)
	s.Space.Keys = accounts
	s.Judge = func(r *harness.Run) { r.State.(*payments).checkBalances() }
	fits := s.Fits
	s.Fits = func(p nemesis.Plan) error { return cmp.Or(fits(p), validateAmounts(p)) }
	return s
}

func validateAmounts(p nemesis.Plan) error {
	return harness.ArgsAre(p, "an amount of 1 or more", func(op nemesis.Op) bool { return kit.IsNumber(op.Arg, 1, math.MaxInt) })
}

var accounts = []string{"a", "b", "c", "d", "e", "f"}

const opening = 100 // the balance that accounts begin with

// payments is a run.
type payments struct {
	*system
	model     durable.Payments
	books     *books
	transfers *transfers
}

func buildPayments(r *harness.Run, choose func(s *durable.Payments)) {
	k := &payments{system: newSystem(r), books: newBooks(r.Checks, chargedOnce, oneHistory, paidNotice, noticeOnce)}
	r.State = k
	outside := k.externalIDs(3)
	k.model = durable.Payments{
		Fraud: outside[0], Notifier: outside[1], Reviewer: outside[2],
		Opening: opening, Large: 28, Review: 500 * time.Millisecond, GiveBack: 500 * time.Millisecond, Retry: k.cluster.Retry,
	}
	choose(&k.model)
	k.addServers(k.model.Handlers())
	k.watchPayments()
	k.addClients(k.runClient,
		func() sim.Node { return durable.NewFraudCheck(10) },
		durable.NewNotifier,
		func() sim.Node { return durable.NewReviewer(k.cluster, 300*time.Millisecond) },
	)
}

// watchPayments has the books follow the log, and the notifier.
func (k *payments) watchPayments() {
	k.transfers = newTransfers(k)
	k.journals.counted = func(f *durable.Journaled, handler, old string) {
		k.transfers.applyStep(f, handler, old)
		if handler != "pay" || f.Kind != durable.Set || f.Failed {
			return
		}
		if f.Name == "balance" {
			k.books.recordCharge(f.ID, k.model.Balance(old)-k.model.Balance(f.Input))
		} else if strings.HasPrefix(f.Name, "status ") {
			k.books.recordDecision(f.ID, f.Input)
		}
	}
	sim.On(k.run.World, func(_ *sim.Step, f durable.Noticed) { k.books.recordNotice(f.Payment) })
}

func (k *payments) runClient(p *sim.Proc, number int, ops []nemesis.Op) {
	c := durable.NewClient(p, k.cluster)
	last := Invocation{} // that has succeeded
	for i, op := range k.run.Due(p, ops) {
		o := orderOf(op, fmt.Sprintf("c%d-%d", number, i))
		switch op.Kind {
		case "mistake":
			k.sendInvalidRequest(p, c, o, last, i)
			continue
		case "pay-again":
			if last.Handler != "" {
				o = last
			}
		}
		if k.runInvocation(p, c, o) {
			last = o
		}
	}
	for i := range k.run.TailSeconds(p) {
		k.runInvocation(p, c, orderOf(nemesis.Op{Kind: "pay", Key: accounts[(number+i)%len(accounts)], Arg: "1"}, fmt.Sprintf("c%d-tail%d", number, i)))
	}
}

func orderOf(op nemesis.Op, key string) Invocation {
	amount, _ := strconv.Atoi(op.Arg)
	switch op.Kind {
	case "close":
		return Invocation{op.Key, key, "close", ""}
	case "statement":
		return Invocation{op.Key, key, "statement", (time.Duration(amount) * 75 * time.Millisecond).String()}
	}
	to := accounts[(int(op.Key[0]-'a')+1+amount%(len(accounts)-1))%len(accounts)]
	order := durable.Order{To: to, Amount: amount}
	if op.Kind == "pay-later" {
		order.After = time.Duration(amount) * 15 * time.Millisecond
	}
	return Invocation{op.Key, key, "pay", order.String()}
}

// sendInvalidRequest asks for what no partition can do. The answer is definite, and nothing comes of it.
func (k *payments) sendInvalidRequest(p *sim.Proc, c *durable.Client, o, last Invocation, kind int) {
	operation := p.Op(o)
	var err, want error
	switch {
	case kind%3 == 0:
		_, err = c.Invoke(p, o.Object, o.Key, "refund", o.Input)
		want = durable.UnknownHandler
	case kind%3 == 1 && last.Handler == "pay":
		_, err = c.Invoke(p, last.Object, last.Key, "pay", last.Input+"0")
		want = durable.Taken
	default:
		err = c.Complete(p, durable.InvocationID(o.Object, o.Key)+"#review", "yes", nil)
		want = durable.Unknown
	}
	operation.Info()
	if errors.Is(err, durable.ErrUnsure) {
		return
	}
	k.definite.Check(errors.Is(err, want), func() string {
		return fmt.Sprintf("an invalid request fails with %v instead of %v", err, want)
	})
}

// checkBalances counts the money: all that was under way has arrived.
func (k *payments) checkBalances() {
	conserved := k.run.Checks.Always("money is neither made nor lost")
	for _, name := range accounts {
		has := k.model.Balance(k.furthestReplica(k.run, k.cluster.PartitionOf(name)).State(name, "balance"))
		if want := k.model.Opening + k.transfers.net[name]; has != want {
			conserved.Violatef("account %s has %d, but the completed payments give %d", name, has, want)
		}
	}
	conserved.HoldFor(k.transfers.paid)
}
