package durable

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/harness/group"
	"github.com/seedbed-sim/seedbed/models/durable"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

// Demonstrations of payments that coordinate many systems. They differ in what they are judged by.
var (
	lockLost = manySystems("durable/systems-lock", lockHeld, false,
		"A demonstration: a paused handler loses its lock but still updates the account.")
	doubleCharge = manySystems("durable/systems-charge", chargedOnce, false,
		"A demonstration: a handler that crashes between writes to two systems charges the account twice.")
	mixedHistory = manySystems("durable/systems-history", oneHistory, false,
		"A demonstration: one attempt charges the account, and its retry gets a fraud verdict and declines the payment.")
	falseNotice = manySystems("durable/systems-notice", paidNotice, true,
		"A demonstration: the notification is sent first, and the payment never happens.")
)

func manySystems(name, property string, noticeFirst bool, doc string) *harness.Scenario {
	s := newSpace(name, nemesis.OpKind{Kind: "pay", Weight: 1, Key: true, Arg: kit.UpTo(40)})
	s.Keys, s.Facts = accounts, nil
	s.Faults = append(s.Faults,
		nemesis.FaultKind{Kind: "pause", Count: nemesis.Range[int]{Min: 10, Max: 20}, Share: sim.Million},
		nemesis.FaultKind{Kind: "crash", Count: nemesis.Range[int]{Min: 10, Max: 30}, Share: sim.Million},
	)
	s.Nodes = nemesis.Range[int]{Min: 3, Max: 6}
	return &harness.Scenario{
		Name: name, Doc: doc, Words: words, Anomaly: kit.Always(property), Space: s, Tail: 5 * time.Second,
		Build: func(r *harness.Run) { buildSystems(r, property, noticeFirst) },
		Fits:  validateAmounts,
	}
}

func buildSystems(r *harness.Run, property string, noticeFirst bool) {
	retry := group.LimitsOf(r.Plan).Retry
	ids := externalIDs(r.Plan, 6)
	s := &durable.Systems{
		Fraud: ids[0], Notifier: ids[1], Locks: ids[2], Accounts: ids[3], Statuses: ids[4], Queue: ids[5],
		Lease: retry, Retry: retry, NoticeFirst: noticeFirst,
	}
	watchSystems(r, property)
	r.AddServers(func(sim.NodeID) sim.Node { return s.NewWorker() })
	r.SpawnClients(func(p *sim.Proc, number int, ops []nemesis.Op) {
		for i, op := range r.Due(p, ops) {
			o := orderOf(op, fmt.Sprintf("c%d-%d", number, i))
			operation := p.Op(o)
			payment := durable.InvocationID(o.Object, o.Key)
			durable.Query(p, s.Queue, durable.Enqueue{Payment: payment, Order: o.Input}, retry)
			for {
				if status := durable.Query(p, s.Statuses, durable.ReadStatus{Payment: payment}, retry); status != "" {
					operation.OK(status)
					break
				}
				p.Sleep(100 * time.Millisecond)
			}
		}
	})
	for _, node := range []func() sim.Node{
		func() sim.Node { return durable.NewFraudCheck(10) },
		durable.NewNotifier,
		durable.NewLocks,
		func() sim.Node { return durable.NewAccounts(opening) },
		durable.NewStatuses,
		func() sim.Node { return durable.NewQueue(3 * retry) },
	} {
		r.World.Add(func(sim.NodeID) sim.Node { return node() })
	}
}

// watchSystems has the books follow what the systems state.
func watchSystems(r *harness.Run, property string) {
	b := newBooks(r.Checks, property)
	owners := map[string]string{}
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case durable.Locked:
			owners[f.Account] = f.Owner
		case durable.Charged:
			b.lock.Check(owners[f.Account] == f.Owner, func() string {
				return fmt.Sprintf("%s changes %s while %s holds the lock", f.Owner, f.Account, owners[f.Account])
			})
			b.recordCharge(f.Payment, f.Amount)
		case durable.Decided:
			b.recordDecision(f.Payment, f.Status)
		case durable.Noticed:
			b.recordNotice(f.Payment)
		}
	})
}
