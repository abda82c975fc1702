package durable

import (
	"fmt"
	"strconv"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/models/durable"
)

// transfers compares the result of each payment with its order and with the steps of its journal.
type transfers struct {
	of   *payments
	open map[string]*transfer // by invocation
	net  map[string]int       // by account: received less paid, by the results of payments
	paid int

	ordered *checkers.Property
}

// transfer is the journal of a payment so far.
type transfer struct {
	obstacle bool // a step has given a reason not to pay
	checked  bool // for fraud, and by the payee
	reviewed bool
	slept    bool
	charged  int
	credit   durable.Intent
	status   string
}

func newTransfers(k *payments) *transfers {
	return &transfers{
		of: k, open: make(map[string]*transfer), net: make(map[string]int),
		ordered: k.run.Checks.Always("a payment is made as ordered, or has a reason not to be"),
	}
}

func (t *transfers) applyStep(f *durable.Journaled, handler, old string) {
	if handler != "pay" {
		return
	}
	order, _ := durable.ParseOrder(t.of.journals.invocations[f.ID].input) // orderOf has made it
	p := collect.Entry(t.open, f.ID)
	switch model := &t.of.model; {
	case f.Kind == durable.Run && f.Name == "fraud check":
		p.obstacle = p.obstacle || f.Value == "fraud"
	case f.Kind == durable.Await && f.Name == "": // a sleep, before the payment or before its refund
		p.obstacle = p.obstacle || f.Err() == durable.Cancelled
		p.slept = p.slept || f.For == order.After
	case f.Kind == durable.Await: // for the payee's consent, or the review
		p.obstacle = p.obstacle || f.Failed || f.Value != "yes"
		p.checked, p.reviewed = true, f.Name == "review"
	case f.Kind == durable.Get && f.Name == "closed":
		p.obstacle = p.obstacle || f.Value != ""
	case f.Kind == durable.Get:
		p.obstacle = p.obstacle || model.Balance(f.Value) < order.Amount
	case f.Kind == durable.Set && f.Name == "balance":
		p.charged += model.Balance(old) - model.Balance(f.Input)
	case f.Kind == durable.Set:
		p.status = f.Input
	case f.Kind == durable.Send:
		p.credit = f.Intent
	case f.Kind == durable.Return:
		t.checkResult(f.ID, order, p, f.Input)
		delete(t.open, f.ID)
	}
}

func (t *transfers) checkResult(id string, o durable.Order, p *transfer, result string) {
	// Without a step for the fraud check, the journal does not show every reason to decline.
	fits := (p.obstacle || t.of.model.Unrecorded) && p.charged == 0 && p.credit == durable.Intent{}
	if result == durable.Paid {
		t.paid++
		t.net[durable.ObjectOf(id)] -= o.Amount
		t.net[o.To] += o.Amount
		agreed := !p.obstacle && p.checked && p.reviewed == (o.Amount >= t.of.model.Large) && (o.After == 0 || p.slept)
		moved := p.charged == o.Amount && p.credit.To == o.To && p.credit.Input == strconv.Itoa(o.Amount)
		fits = agreed && moved && t.of.books.payment(id).notices > 0
	}
	t.ordered.Check(fits && p.status == result && result != durable.Held, func() string {
		return fmt.Sprintf("%s, with the order %q, returns %q after %d notifications, but its journal gives %+v",
			id, o, result, t.of.books.payment(id).notices, *p)
	})
}
