package olep

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/olep"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Transactions on lists, and how well they are isolated: in one log, as well as can be; past it, and in several, less.
var (
	onTransactions = &harness.Scenario{
		Name:  "olep/transactions",
		Words: logWords,
		Doc:   "Transactions as records of one log, executed by several stores and read through the log: strictly serializable.",
		Space: transactionsSpace("olep/transactions", 3),
		Tail:  8 * time.Second,
		Fits:  transactionsFit(3),
		Build: func(r *harness.Run) {
			buildTransactions(r, 1)
			countSteps(r)
		},
		Judge:  func(r *harness.Run) { r.State.(*transactions).judge() },
		Floors: transactionFloors,
	}

	// Each list is read in whichever store answers. Half of the clients wait until it has all that they know of, and have the
	// session guarantees then; a snapshot they have not.
	readSkew = &harness.Scenario{
		Name:    "olep/read-skew",
		Words:   logWords,
		Doc:     "A demonstration: reading two stores of one log directly, bypassing the log, causes read skew (G-single).",
		Anomaly: isolationProperty(checkers.SnapshotIsolation),
		Space:   transactionsSpace("olep/read-skew", 3, nemesis.OpKind{Kind: "look", Weight: 10, Key: true, Arg: anotherList}),
		Tail:    8 * time.Second,
		Fits:    transactionsFit(3),
		Build:   func(r *harness.Run) { buildTransactions(r, 1) },
		Judge:   func(r *harness.Run) { r.State.(*transactions).judgeSkew() },
		Floors:  transactionFloors,
	}

	split = &harness.Scenario{
		Name:    "olep/split-transactions",
		Words:   logWords,
		Doc:     "A demonstration: transactions split across two partitions have no consistent write order (G0).",
		Anomaly: isolationProperty(checkers.ReadUncommitted),
		Space:   transactionsSpace("olep/split-transactions", 4),
		Tail:    8 * time.Second,
		Fits:    transactionsFit(4),
		Build:   func(r *harness.Run) { buildTransactions(r, 2) },
		Judge:   func(r *harness.Run) { r.State.(*transactions).judgeSplit() },
		Floors:  transactionFloors,
	}

	transactionFloors = commonFloors(harness.Floor{Count: "ok", Least: 100}, harness.Floor{Count: "planned partition", Least: 1}, harness.Floor{Count: "transactions executed", Least: 100})
)

// transactionOps read and change two lists: that of the key, and another. Updates and decisions are made from what a store
// has, and aborted if that is not so any more.
var transactionOps = []nemesis.OpKind{
	{Kind: "write", Weight: 6, Key: true, Arg: anotherList},  // appends to both, and once more to the first
	{Kind: "read", Weight: 6, Key: true, Arg: anotherList},   // reads both
	{Kind: "copy", Weight: 4, Key: true, Arg: anotherList},   // reads one, appends to the other
	{Kind: "update", Weight: 4, Key: true, Arg: anotherList}, // appends to both, if the first is as it was
	{Kind: "decide", Weight: 4, Key: true, Arg: anotherList}, // appends to the first, if both are as they were
	{Kind: "poison", Weight: 1, Key: true},
}

var listNames = []string{"a", "b", "c", "d"}

func anotherList(op nemesis.Op, _ []nemesis.Op, below func(int) int) string {
	i := slices.Index(listNames, op.Key)
	return listNames[(i+1+below(len(listNames)-1))%len(listNames)]
}

// transactionsSpace has a broker for each partition; what is left are stores.
func transactionsSpace(name string, nodes int, more ...nemesis.OpKind) nemesis.Space {
	s := logSpace()
	s.Scenario = name
	s.Nodes = nemesis.Range[int]{Min: nodes, Max: nodes + 2}
	s.OpKinds = append(slices.Clone(transactionOps), more...)
	s.Keys = listNames
	s.Ops = nemesis.Range[int]{Min: 190, Max: 240}
	s.Clients = nemesis.Range[int]{Min: 4, Max: 6}
	s.Facts = []string{"Booted", "Appended", "Resumed", "Executed"}
	return s
}

func transactionsFit(nodes int) func(p nemesis.Plan) error {
	return func(p nemesis.Plan) error {
		if p.Nodes < nodes {
			return fmt.Errorf("nodes: the brokers and two stores need %d nodes, not %d", nodes, p.Nodes)
		}
		return harness.ArgsAre(p, "another list than "+strings.Join(listNames, ", "), func(op nemesis.Op) bool {
			return op.Kind == "poison" || slices.Contains(listNames, op.Arg) && op.Arg != op.Key
		})
	}
}

// transactions are what the run is judged by.
type transactions struct {
	run        *harness.Run
	client     olep.ClientConfig
	partitions int
	ends       []olep.LSN       // by partition: the last record
	views      [][]sim.NodeID   // by partition
	looks      map[*sim.Op]bool // past the log, and whether the client waited

	// sessions are those of clients, as far as they go through the log or wait; loose those of clients that do not, or nil if
	// there are no looks. They are told in the end: isolation, which has more to say, is judged first.
	sessions, loose *checkers.Sessions
	told            []func()

	aborted, unsure *checkers.Property
	again           *checkers.Property // what comes of a transaction that is asked for once more

	givenUp map[string]bool // transactions whose clients do not know what has come of them
}

func buildTransactions(r *harness.Run, partitions int) {
	d := sim.NewStream(r.Plan.Seed, "transactions config")
	cluster := spreadPartitions(partitions, partitions)
	k := &transactions{
		run:        r,
		client:     singleCopyClient(r, cluster),
		partitions: partitions,
		ends:       make([]olep.LSN, partitions),
		views:      make([][]sim.NodeID, partitions),
		looks:      make(map[*sim.Op]bool),
		sessions:   checkers.NewSessions(r.Checks),
		aborted:    r.Checks.Sometimes("a transaction was aborted"),
		unsure:     r.Checks.Sometimes("a client gave up"),
		again:      r.Checks.Always("a transaction that is asked for again has the outcome that it had"),
		givenUp:    make(map[string]bool),
	}
	r.State = k
	if slices.ContainsFunc(r.Scenario.Space.OpKinds, func(o nemesis.OpKind) bool { return o.Kind == "look" }) {
		missed := r.Checks.Sometimes("a client that does not wait for an LSN misses a session guarantee")
		k.loose = checkers.NewSessions(checkers.NewSet(func(string, string) { missed.Hold() }))
	}
	k.watch()

	checkpoint := olep.Checkpoint(d.Below(2))
	for range partitions {
		r.World.Add(func(id sim.NodeID) sim.Node { return olep.NewBroker(id, olep.BrokerConfig{Cluster: cluster}) })
	}
	for i := range r.Plan.Nodes - partitions {
		c := olep.SubscriberConfig{
			ClientConfig: k.client, Name: "lists", Partition: i % partitions, Checkpoint: checkpoint, Max: 1 + int(d.Below(16)),
			Work: d.Between(0, 20*time.Millisecond), Idle: d.Between(time.Millisecond, 200*time.Millisecond),
		}
		id := r.World.Add(func(sim.NodeID) sim.Node { return olep.NewView(c, olep.Lists{}) })
		k.views[c.Partition] = append(k.views[c.Partition], id)
	}
	last := func(view sim.NodeID) olep.LSN { return k.ends[k.part(view)] }
	viewClients(r, k.clientBody, "stores come to the end of the log", slices.Concat(k.views...), last)
}

// part is the partition that a store follows.
func (k *transactions) part(view sim.NodeID) int {
	return slices.IndexFunc(k.views, func(ids []sim.NodeID) bool { return slices.Contains(ids, view) })
}

// watch feeds the checkers with what brokers and stores state.
func (k *transactions) watch() {
	r := k.run
	suppressed := r.Checks.Sometimes("a duplicate was suppressed")
	again := r.Checks.Sometimes("a record was processed again")
	poison := r.Checks.Sometimes("a poison record was skipped")
	late := r.Situation("a transaction is executed when its client has given up")
	executed := make(map[sim.NodeID]olep.LSN)
	most := make(map[int]olep.LSN) // by partition
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case olep.Appended:
			for i := range f.Entries {
				k.ends[f.Partition] = max(k.ends[f.Partition], f.Entries[i].LSN)
			}
		case olep.Executed:
			if f.LSN <= executed[s.Node] {
				again.Hold()
				return
			}
			executed[s.Node] = f.LSN
			if part := k.part(s.Node); f.LSN > most[part] {
				most[part] = f.LSN
				r.Contents.Add("transactions executed", 1)
				if k.givenUp[f.Transaction.ID] {
					late()
				}
			}
			if k.partitions > 1 {
				return // no store has all that a client has written
			}
			for i, step := range f.Transaction.Steps {
				if step.Do == olep.ListAppend && !f.Outcome.Aborted {
					store, position := s.Node, uint64(f.Outcome.Lists[i][0])
					k.told = append(k.told, func() { k.sessions.Apply(store, step.Key, position) })
				}
			}
		case olep.TransactionSuppressed:
			suppressed.Hold()
		case olep.Poisoned:
			poison.Hold()
		}
	})
}

// countSteps counts the situations that lists must get right, by the transactions of one log.
func countSteps(r *harness.Run) {
	empty := r.Situation("a transaction reads an empty list")
	begins := r.Situation("a transaction expects an empty list")
	own := r.Situation("a transaction reads what it has appended")
	behind := r.Situation("a transaction appends to a list that it has read")
	last := olep.LSN(0) // that some store has executed
	r.World.Watch(func(s *sim.Step) {
		f, ok := s.Payload.(olep.Executed)
		if !ok || f.LSN <= last {
			return
		}
		last = f.LSN
		steps := f.Transaction.Steps
		for i, step := range steps {
			before := func(do olep.ListDo) bool {
				return slices.ContainsFunc(steps[:i], func(s olep.ListStep) bool { return s.Do == do && s.Key == step.Key })
			}
			switch {
			case step.Do == olep.ListExpect && step.N == 0:
				begins()
			case f.Outcome.Aborted:
			case step.Do == olep.ListAppend && before(olep.ListRead):
				behind()
			case step.Do == olep.ListRead && len(f.Outcome.Lists[i]) == 0:
				empty()
			case step.Do == olep.ListRead && before(olep.ListAppend):
				own()
			}
		}
	})
}

// clientBody has transactions executed, one after the other.
func (k *transactions) clientBody(p *sim.Proc, number int, ops []nemesis.Op) {
	place := func(key string) int { return slices.Index(listNames, key) % k.partitions }
	w := olep.NewTransactor(p, k.views, place, k.client)
	var first *transacted
	for i, op := range k.run.Due(p, ops) {
		switch op.Kind {
		case "poison":
			w.Append(p, place(op.Key), []olep.Record{{Log: "transactions", Value: listPoisons[i%len(listPoisons)]}})
		case "look":
			k.look(p, w, op, number%2 == 1)
		default:
			if did := k.transact(p, w, op, fmt.Sprintf("c%d.%d", number, i), 1_000_000*number+4*i); first == nil {
				first = did
			}
		}
	}
	k.repeat(p, w, first)
	for i := range k.run.TailSeconds(p) {
		op := nemesis.Op{Kind: []string{"write", "read"}[i%2], Key: listNames[i%4], Arg: listNames[(i+1)%4]}
		k.transact(p, w, op, fmt.Sprintf("t%d.%d", number, i), 1_000_000*(number+1000)+4*i)
	}
}

// listPoisons are records that nobody can make anything of.
var listPoisons = []string{"", "x", "x;", "x;append a", "x;append a one", "x;remove a 1", ";append a 1"}

// transacted is a transaction and what its client knows of it.
type transacted struct {
	olep.Transaction
	lists [][]int
	err   error
}

// repeat asks for a transaction again, when faults are over and many others have been executed since. It has no effect of its own.
func (k *transactions) repeat(p *sim.Proc, w *olep.Transactor, t *transacted) {
	if t == nil {
		return
	}
	p.Sleep(k.run.Plan.Duration - p.Elapsed())
	lists, err := w.Do(p, t.Transaction)
	k.told = append(k.told, func() {
		k.again.Check(err == t.err && reflect.DeepEqual(lists, t.lists), func() string {
			return fmt.Sprintf("%s ended with %v, %v, but its retry ended with %v, %v", t.ID, t.lists, t.err, lists, err)
		})
	})
}

// transact has a transaction executed, and returns it if it has an outcome; its elements are from this number on. Its id is the
// operation's number, if that is known, so that whoever reads a recording meets one name for both.
func (k *transactions) transact(p *sim.Proc, w *olep.Transactor, op nemesis.Op, id string, element int) *transacted {
	t := olep.Transaction{ID: id}
	txn := checkers.Txn{}
	appends := func(keys ...string) {
		for _, key := range keys {
			t.Steps = append(t.Steps, olep.ListStep{Do: olep.ListAppend, Key: key, N: element})
			txn = append(txn, checkers.ListAppend{Key: key, Element: element})
			element++
		}
	}
	reads := func(do olep.ListDo, keys ...string) {
		for _, key := range keys {
			t.Steps = append(t.Steps, olep.ListStep{Do: do, Key: key})
			txn = append(txn, checkers.ListRead{Key: key})
		}
	}
	switch op.Kind {
	case "write":
		appends(op.Key, op.Arg, op.Key)
	case "read":
		reads(olep.ListRead, op.Key, op.Arg)
	case "copy":
		reads(olep.ListRead, op.Key)
		appends(op.Arg)
	case "update":
		reads(olep.ListExpect, op.Key)
		appends(op.Arg, op.Key)
	case "decide":
		reads(olep.ListExpect, op.Key, op.Arg)
		appends(op.Key)
	}
	call := p.Op(txn)
	if number, begun := call.Number(); begun {
		id = fmt.Sprintf("#%d", number)
		t.ID = id
	}
	lists := make([][]int, len(t.Steps)) // what was read before
	for i := range t.Steps {
		if step := &t.Steps[i]; step.Do == olep.ListExpect {
			list, ok := w.Look(p, step.Key, false)
			if !ok {
				call.Fail()
				return nil
			}
			lists[i], step.N = list, len(list)
		}
	}
	got, err := w.Do(p, t)
	switch err {
	case nil:
		call.OK(k.done(p.ID(), txn, lists, got))
	case olep.ErrUnsure:
		k.givenUp[id] = true
		k.unsure.Hold()
		call.Info()
	case olep.ErrAborted:
		k.aborted.Hold()
		call.Fail()
	default:
		call.Fail()
	}
	if err != nil && err != olep.ErrAborted {
		return nil
	}
	return &transacted{t, got, err}
}

// done is what a transaction has read, and what its client knows by it. Where a list was expected to be as it was read
// before, it is that.
func (k *transactions) done(client sim.NodeID, txn checkers.Txn, before, got [][]int) checkers.Txn {
	tell := func(what func(c *checkers.Sessions)) {
		k.told = append(k.told, func() { what(k.sessions) })
		if k.loose != nil {
			k.told = append(k.told, func() { what(k.loose) })
		}
	}
	out := make(checkers.Txn, len(txn))
	for i, m := range txn {
		switch m := m.(type) {
		case checkers.ListAppend:
			out[i] = m
			tell(func(c *checkers.Sessions) { c.Write(client, m.Key, uint64(got[i][0])) })
		case checkers.ListRead:
			if m.List = got[i]; before[i] != nil {
				m.List = before[i]
			}
			out[i] = m
			tell(func(c *checkers.Sessions) { c.Read(client, m.Key, uint64(len(m.List))) })
		}
	}
	return out
}

// look reads two lists past the log, each in some store. Whoever waits keeps the order of its session.
func (k *transactions) look(p *sim.Proc, w *olep.Transactor, op nemesis.Op, wait bool) {
	txn := checkers.Txn{checkers.ListRead{Key: op.Key}, checkers.ListRead{Key: op.Arg}}
	call := sim.Invoke(p.Env, txn)
	k.looks[call] = wait
	out := make(checkers.Txn, len(txn))
	for i, key := range []string{op.Key, op.Arg} {
		list, ok := w.Look(p, key, wait)
		if !ok {
			sim.Complete(p.Env, call, sim.Fail, nil)
			return
		}
		out[i] = checkers.ListRead{Key: key, List: list}
		sessions := k.loose
		if wait {
			sessions = k.sessions
		}
		k.told = append(k.told, func() { sessions.Read(p.ID(), key, uint64(len(list))) })
	}
	sim.Complete(p.Env, call, sim.OK, out)
}

// isolationProperty is how a report prints what it has judged.
func isolationProperty(l checkers.Level) string {
	return fmt.Sprintf("always %q", isolation(l))
}

func isolation(l checkers.Level) string { return "isolation is at least " + l.String() }

// judgeIsolation judges a history at each level up to one, the weakest first: a history that fails is told for the weakest
// that it rules out.
func judgeIsolation(r *harness.Run, ops []*sim.Op, most checkers.Level) checkers.TxnReport {
	report := checkers.Transactions(checkers.TxnOptions{Level: most}, ops)
	for l := checkers.ReadUncommitted; l <= most; l++ {
		report.Options.Level = l
		r.Checks.Add(isolation(l), report.Result())
	}
	return report
}

// history is the transactions that went through the log, and of those that did not, those whose clients waited, or all.
func (k *transactions) history(waited, others bool) []*sim.Op {
	return slices.DeleteFunc(slices.Clone(k.run.World.History()), func(op *sim.Op) bool {
		wait, look := k.looks[op]
		return look && (wait && !waited || !wait && !others)
	})
}

// tell judges the sessions of clients.
func (k *transactions) tell() {
	for _, what := range k.told {
		what()
	}
}

func (k *transactions) judge() {
	judgeIsolation(k.run, k.run.World.History(), checkers.StrictSerializable)
	k.tell()
	k.same()
}

// judgeSkew shows what a read past the log is, and that those through the log are none of that.
func (k *transactions) judgeSkew() {
	k.tell()
	through := checkers.Transactions(checkers.TxnOptions{Level: checkers.StrictSerializable}, k.history(false, false))
	k.run.Checks.Add("what goes through the log is strictly serializable", through.Result())
	waited := checkers.Transactions(checkers.TxnOptions{}, k.history(true, false))
	named := k.run.Checks.Sometimes("G-single is shown")
	cured := k.run.Checks.Sometimes("G-single is shown by clients that wait for an LSN")
	cured.HoldIf(waited.Find(checkers.GSingle) != nil)
	all := judgeIsolation(k.run, k.history(true, true), checkers.SnapshotIsolation)
	named.HoldIf(all.Find(checkers.GSingle) != nil)
	k.same()
}

// judgeSplit shows what transactions in two logs are.
func (k *transactions) judgeSplit() {
	k.tell()
	report := judgeIsolation(k.run, k.run.World.History(), checkers.ReadUncommitted)
	for _, kind := range []checkers.AnomalyKind{checkers.G0, checkers.G1a, checkers.G1c, checkers.GSingle} {
		shown := k.run.Checks.Sometimes(kind.String() + " is shown")
		shown.HoldIf(report.Find(kind) != nil)
	}
	k.same()
}

// same compares the stores of each partition.
func (k *transactions) same() {
	for _, ids := range k.views {
		compareViews(k.run, ids)
	}
}
