package aurora

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/aurora"
	"github.com/seedbed-sim/seedbed/sim"
)

const acknowledgedStays = "nothing that was acknowledged is above the durable point that a recovery finds"

// watch is a volume as a checker sees it: what its writers claim, and what clients are told.
type watch struct {
	run     *harness.Run
	volume  aurora.Volume
	writes  []aurora.Wrote
	at      map[string]aurora.LSN // by value: where it was written
	history *aurora.History       // of the last recovery that was finished
	refused map[string]bool       // by value
	acked   []aurora.LSN
	seen    []aurora.LSN // by clients
	// truncated tells that the history annuls a write. Without one, no record can come back.
	truncated bool
	gaps      map[time.Duration]bool // by the start of a fault: see watchGaps

	writers *writers
	stores  *stores
	reads   *reads
	backups *backups

	stays, unseen, gone, whole, once *checkers.Property
	found, missing                   func()
}

func watchVolume(r *harness.Run, v aurora.Volume) *watch {
	checks := r.Checks
	if r.Scenario.Anomaly != "" { // where more goes wrong than it is about
		checks = checkers.NewSet(nil)
	}
	w := &watch{
		run: r, volume: v, at: make(map[string]aurora.LSN), history: &aurora.History{}, refused: make(map[string]bool),
		stays:   r.Checks.Always(acknowledgedStays),
		unseen:  checks.Always("nobody has seen what a recovery truncates"),
		gone:    checks.Always("a record that was truncated never comes back"),
		whole:   checks.Always("a replica shows a mini-transaction whole, or not at all"),
		once:    checks.Always("a write is made once, and only if its client is not refused"),
		found:   r.Situation("a read finds its key"),
		missing: r.Situation("a read finds no key"),
	}
	w.writers = newWriters(checks, v)
	w.writers.recovery = r.Checks.Always(hearsQuorum) // holds in demonstrations, and decides their runs without a write
	w.stores = newStores(r, checks, w.writers)
	w.reads = newReads(checks, w)
	w.backups = newBackups(checks, w)
	gossip := checks.Sometimes("a gap was filled by gossip")
	interrupted := checks.Sometimes("a recovery was interrupted by another one")
	dropped := checks.Sometimes("a truncation took back records that some nodes had")
	returned := checks.Sometimes("a silent node came back before it was replaced")
	replaced := checks.Sometimes("a silent node was replaced")
	again := checks.Sometimes("a node that had been replaced was taken again")
	var out []sim.NodeID // that have been replaced
	recovering := false
	var successor sim.NodeID
	r.World.Watch(func(s *sim.Step) {
		switch f := s.Payload.(type) {
		case aurora.Filled:
			gossip.Hold()
		case aurora.Truncated:
			dropped.HoldIf(f.Dropped > 0)
			if recovering {
				r.SetRole("heir", successor)
			}
		case aurora.Recovering:
			interrupted.HoldIf(recovering)
			recovering, successor = true, s.Node
		case aurora.Recovered:
			recovering = false
			r.Contents.Add("recoveries", 1)
			r.SetRole("writer", s.Node)
			w.recordRecovery(f.History)
			w.writers.checkDurable(f.History.Epoch, endOf(f.History))
		case aurora.Wrote:
			r.SetRole("author", s.Node)
			if f.Value != "" && (w.at[f.Value] != 0 || w.refused[f.Value]) {
				w.once.Violatef("%v writes %s to %s, although that write was already applied or rejected", s.Node, f.Value, f.Key)
			}
			w.writes = append(w.writes, f)
			w.at[f.Value] = f.At
		case aurora.Acknowledged:
			w.checkAck(f)
			w.writers.checkDurable(f.Epoch, f.At)
		case aurora.Returned:
			returned.Hold()
		case aurora.Replaced:
			replaced.Hold()
			out = append(out, f.Node)
		case aurora.Suspected:
			again.HoldIf(slices.Contains(out, f.For))
		}
	})
	return w
}

// onSend checks a message as it leaves its node.
func (w *watch) onSend(p *sim.Packet) {
	w.writers.onSend(p)
	w.stores.onSend(p)
	w.reads.onSend(p)
	if m, ok := p.Msg.(*aurora.Stage); ok {
		w.backups.checkStage(p.From, m)
	}
}

// valueAt is the value of a row, or of its index entry, at a durable point.
func (w *watch) valueAt(key string, point aurora.LSN) string {
	key = strings.TrimPrefix(key, "index/")
	var latest aurora.Wrote
	for _, f := range w.writes {
		if f.At <= point && f.At > latest.At && f.Key == key && !w.history.Annuls(f.At) {
			latest = f
		}
	}
	return latest.Value
}

// recordRecovery takes in which records count from now on.
func (w *watch) recordRecovery(h *aurora.History) {
	if h.Epoch < w.history.Epoch { // one that is out by now, and does not know it
		return
	}
	w.history = h
	w.truncated = slices.ContainsFunc(w.writes, func(f aurora.Wrote) bool { return h.Annuls(f.At) })
	if i := slices.IndexFunc(w.acked, h.Annuls); i >= 0 {
		w.stays.Violatef("the writer of epoch %d truncated record %d, which was acknowledged to a client as durable", h.Epoch, w.acked[i])
		return
	}
	if i := slices.IndexFunc(w.seen, h.Annuls); i >= 0 {
		w.unseen.Violatef("the writer of epoch %d has truncated record %d, which a client has read", h.Epoch, w.seen[i])
		return
	}
	w.stays.HoldIf(len(w.acked) > 0)
	w.unseen.HoldIf(len(w.seen) > 0)
}

func (w *watch) checkAck(f aurora.Acknowledged) {
	w.acked = append(w.acked, f.At)
	if f.Epoch >= w.history.Epoch && !w.history.Annuls(f.At) {
		return // no later recovery to compare with yet
	}
	w.stays.Check(!w.history.Annuls(f.At), func() string {
		return fmt.Sprintf("the writer of epoch %d acknowledges record %d as durable, but epoch %d truncated it", f.Epoch, f.At, w.history.Epoch)
	})
}

// checkAnswer compares the definite answer to a put with the log. Each put has a value of its own.
func (w *watch) checkAnswer(key, value string, done bool) {
	at := w.at[value]
	w.refused[value] = !done
	w.once.Check(done && slices.Contains(w.acked, at) || !done && at == 0, func() string {
		return fmt.Sprintf("a client's write of %s to %s is reported as done: %t; its record is %d", value, key, done, at)
	})
}

// checkRead takes in a value that a client was told.
func (w *watch) checkRead(key, value string) {
	if value == "" {
		w.missing()
		return
	}
	w.found()
	at := w.at[value]
	w.seen = append(w.seen, at)
	if !w.truncated && !w.history.Annuls(at) {
		return
	}
	w.gone.Check(!w.history.Annuls(at), func() string {
		return fmt.Sprintf("a client reads %s=%s of record %d, which epoch %d has truncated", key, value, at, w.history.Epoch)
	})
}

// checkRowAndIndex takes in what a replica has shown of a row and its index entry.
func (w *watch) checkRowAndIndex(key, row, index string) {
	w.checkRead(key, row)
	if row == "" && index == "" {
		return
	}
	w.whole.Check(row == index, func() string { return fmt.Sprintf("the row of %s is %q, but its index entry is %q", key, row, index) })
}

// checkFinalState looks into the nodes when all is over.
func checkFinalState(r *harness.Run) {
	w := r.State.(*watch)
	for _, id := range r.Servers() {
		if node, ok := r.World.Node(id).(*aurora.Storage); ok {
			w.checkTruncation(id, node)
		}
	}
	for quarter := range 4 {
		w.backups.checkRestore(clock.Time(r.Plan.Duration / 4 * time.Duration(quarter+1)))
	}
	w.backups.checkRestore(r.World.Now())
}

// checkTruncation looks for truncated records on a node that should know better.
func (w *watch) checkTruncation(id sim.NodeID, node *aurora.Storage) {
	if node.Epoch() != w.history.Epoch {
		return
	}
	for group := range w.volume.Groups {
		for _, record := range node.Records(group) {
			if !w.truncated && !w.history.Annuls(record.LSN) {
				continue
			}
			w.gone.Check(!w.history.Annuls(record.LSN), func() string {
				return fmt.Sprintf("%v has record %v, which epoch %d has truncated", id, record, w.history.Epoch)
			})
		}
	}
}
