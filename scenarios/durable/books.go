package durable

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/models/durable"
)

// The properties of payments. A demonstration is judged by one of them.
const (
	chargedOnce = "a payment is charged once"
	oneHistory  = "what has become of a payment is the work of one attempt"
	paidNotice  = "a notice tells of a payment that was made"
	noticeOnce  = "a notice is sent once"
	lockHeld    = "only who has the lock changes an account"
)

// books check payments by what was written about them, wherever that is.
type books struct {
	payments map[string]*payment

	charged, history, paid, notice, lock *checkers.Property
}

// payment is what the books have of one.
type payment struct {
	charged, givenBack, notices int
	status                      string
}

// newBooks returns books that judge these properties.
func newBooks(set *checkers.Set, judged ...string) *books {
	ignored := checkers.NewSet(nil)
	property := func(name string) *checkers.Property {
		if slices.Contains(judged, name) {
			return set.Always(name)
		}
		return ignored.Always(name)
	}
	return &books{
		payments: map[string]*payment{},
		charged:  property(chargedOnce), history: property(oneHistory), paid: property(paidNotice), notice: property(noticeOnce), lock: property(lockHeld),
	}
}

func (b *books) payment(id string) *payment {
	return collect.Entry(b.payments, id)
}

// recordCharge takes in that a payment has taken money from its account, or given it back.
func (b *books) recordCharge(id string, amount int) {
	p := b.payment(id)
	if amount < 0 {
		p.givenBack++
	} else {
		p.charged++
	}
	b.charged.Check(p.charged == 1 && p.givenBack <= 1, func() string {
		return fmt.Sprintf("%s was charged %d times and refunded %d times", id, p.charged, p.givenBack)
	})
}

// recordDecision takes in what a payment is said to have come to.
func (b *books) recordDecision(id, status string) {
	p := b.payment(id)
	p.status = status
	b.fitNotices(id, p)
	fits := false
	switch status {
	case durable.Paid, durable.Held:
		fits = p.charged > 0 && p.givenBack == 0
	case durable.Declined:
		fits = p.charged == 0
	case durable.GivenBack:
		fits = p.charged > 0 && p.givenBack > 0
	}
	b.history.Check(fits, func() string {
		return fmt.Sprintf("%s is %s, but was charged %d times and refunded %d times", id, status, p.charged, p.givenBack)
	})
}

// recordNotice takes in that a notice was sent.
func (b *books) recordNotice(id string) {
	p := b.payment(id)
	p.notices++
	b.notice.Check(p.notices == 1, func() string { return fmt.Sprintf("%d notifications were sent for %s", p.notices, id) })
	b.fitNotices(id, p)
}

// fitNotices checks that there is no notice of a payment that was not made, once it is said what has become of it.
func (b *books) fitNotices(id string, p *payment) {
	if p.notices > 0 && p.status != "" && p.status != durable.Held {
		b.paid.Check(p.status == durable.Paid, func() string { return fmt.Sprintf("a notification was sent for %s, which is %s", id, p.status) })
	}
}
