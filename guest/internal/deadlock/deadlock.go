// Package deadlock finds the goroutines of a WebAssembly process that can never wake, and explains their locks. It only reads the
// process, so it changes no run. It does not decide when to look, or whether the result is a failure.
package deadlock

import (
	"cmp"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

// Phase says how much of a process's life is left, and so which evidence is enough.
type Phase int

const (
	// Running accepts only waits on objects that no goroutine can reach.
	Running Phase = iota
	// Settled also accepts a cycle of goroutines that each hold the mutex for which the next one waits.
	Settled
	// Quiescent means that nothing will run again. It also accepts a wait for a lock whose holder has ended, sends, or is in any
	// cycle. Other waits on reachable objects are still no leaks: idle workers look like that.
	Quiescent
)

// Goroutine is a goroutine that can never wake.
type Goroutine struct {
	unwind.Goroutine
	TestLabel string // see unwind.Process.ReadTestLabel
	Holder    Holder // of the lock that it waits for; zero if that is unknown
}

// Holder is the claim that keeps a goroutine from a lock.
type Holder struct {
	preemptexec.Claim
	Ended bool // its goroutine has
}

// Find returns the goroutines that can never wake, by ID. The conditions of unwind.Process.FindUnreachable apply.
func Find(p *unwind.Process, list unwind.List, locks preemptexec.Locks, phase Phase) (found []Goroutine) {
	waiters := p.ListWaiters(list)
	graph := newLockGraph(waiters, locks.Claims)
	alive := map[uint64]bool{}
	for _, a := range p.Activities(list) {
		alive[a.ID] = true
	}
	stuck := map[uint64]bool{}
	for _, w := range waiters {
		switch {
		case w.Lock == 0:
		case phase == Quiescent:
			stuck[w.ID] = graph.leadsToDeadEnd(w, alive)
		case phase == Settled:
			stuck[w.ID] = !locks.HandedOver && graph.leadsToCycle(w)
		}
	}
	for _, w := range p.FindUnreachable(list, waiters, stuck) {
		g := Goroutine{Goroutine: p.ReadGoroutine(w.Address), TestLabel: p.ReadTestLabel(w.Address)}
		if claim, ok := graph.findHolder(w); ok {
			g.Holder = Holder{claim, !alive[claim.Goroutine]}
		}
		found = append(found, g)
	}
	slices.SortFunc(found, func(a, b Goroutine) int { return cmp.Compare(a.ID, b.ID) })
	return found
}

// lockGraph is the wait-for graph of locks.
type lockGraph struct {
	waiters map[uint64]unwind.Waiter       // by ID
	granted map[uint64][]preemptexec.Claim // by lock
}

func newLockGraph(waiters []unwind.Waiter, claims []preemptexec.Claim) lockGraph {
	g := lockGraph{map[uint64]unwind.Waiter{}, map[uint64][]preemptexec.Claim{}}
	for _, w := range waiters {
		g.waiters[w.ID] = w
	}
	hasLater := map[uint64]bool{}
	for _, c := range slices.Backward(claims) {
		// A writer that waits for readers already excludes everybody else.
		w := g.waiters[c.Goroutine]
		if hasLater[c.Goroutine] || w.Lock != c.Lock || w.State == unwind.WriteLock {
			g.granted[c.Lock] = append(g.granted[c.Lock], c)
		}
		hasLater[c.Goroutine] = true
	}
	return g
}

// findHolder fails if the claims are missing or ambiguous. Of several readers it returns the latest.
func (g lockGraph) findHolder(w unwind.Waiter) (preemptexec.Claim, bool) {
	waitsForReaders := w.State == unwind.WriteLock
	claims := slices.DeleteFunc(slices.Clone(g.granted[w.Lock]), func(c preemptexec.Claim) bool { return c.Shared != waitsForReaders })
	if len(claims) > 1 && !waitsForReaders {
		claims = slices.DeleteFunc(claims, func(c preemptexec.Claim) bool { return g.waiters[c.Goroutine].State == unwind.CondWait })
	}
	if len(claims) == 0 || len(claims) > 1 && !waitsForReaders {
		return preemptexec.Claim{}, false
	}
	return claims[0], true
}

// leadsToCycle follows only exclusive locks, where a stale claim shows as an ambiguity. A goroutine that waits for its own mutex is no
// cycle: it may expect another to unlock it.
func (g lockGraph) leadsToCycle(w unwind.Waiter) bool {
	for visited := map[uint64]bool{}; !visited[w.ID]; {
		visited[w.ID] = true
		holder, known := g.findHolder(w)
		if !known || w.State != unwind.MutexLock || holder.Goroutine == w.ID {
			return false
		}
		w = g.waiters[holder.Goroutine]
	}
	return true
}

// leadsToDeadEnd applies the rule of Quiescent.
func (g lockGraph) leadsToDeadEnd(w unwind.Waiter, alive map[uint64]bool) bool {
	for visited := map[uint64]bool{}; !visited[w.ID]; {
		visited[w.ID] = true
		holder, known := g.findHolder(w)
		if !known {
			return w.State == "chan send"
		}
		if !alive[holder.Goroutine] {
			return true
		}
		w = g.waiters[holder.Goroutine]
	}
	return true
}
