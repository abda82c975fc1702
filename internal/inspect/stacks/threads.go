package stacks

import (
	"cmp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/contract/nativehook"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/sim"
)

// watchedThreads follows the threads of a node's native programs, from its boot to its crash.
type watchedThreads struct {
	node    sim.NodeID
	target  unwind.NativeTarget // may be nil
	started Moment              // of the first system call
	lastRan map[uint64]Moment   // by thread: its latest finished system call
	final   Program             // the threads that the node had last; empty while any runs
}

// ObserveCall implements nativehook.CallObserver.
func (w *Watcher) ObserveCall(c nativehook.Call, _ func() string) {
	if int(c.Node) >= len(w.nodes) || w.nodes[c.Node] == nil {
		return
	}
	t := w.nodes[c.Node].threads
	t.started = cmp.Or(t.started, w.now())
	t.lastRan[uint64(c.Thread)] = w.now()
	t.final = Program{}
}

// readThreads returns the live threads, or else the final ones.
func (w *Watcher) readThreads(t *watchedThreads) Program {
	if t.target == nil {
		return Program{}
	}
	w.dumpCore(t)
	p := Program{Started: t.started, Seen: Moment{w.world.Steps(), w.world.Now()}}
	for _, thread := range t.target.Threads() {
		p.Goroutines = append(p.Goroutines, Goroutine{thread, cmp.Or(t.lastRan[thread.ID], p.Seen)})
	}
	if len(p.Goroutines) == 0 {
		return t.final
	}
	return p
}

func (w *Watcher) keepFinalThreads(t *watchedThreads, ended bool) {
	ended = ended || t.final.Ended
	t.final = w.readThreads(t)
	t.final.Ended = ended
}

// addThreads joins a node's threads to its goroutines. A node can have both, by sidecars or an upgrade; those that run take precedence.
func (w *Watcher) addThreads(p Program, t *watchedThreads) Program {
	native := w.readThreads(t)
	switch {
	case len(native.Goroutines) == 0, native.Ended && !p.Ended:
		return p
	case len(p.Goroutines) == 0, p.Ended && !native.Ended:
		native.Node = p.Node
		native.Name = p.Name
		return native
	}
	p.Goroutines = slices.Concat(p.Goroutines, native.Goroutines)
	return p
}

func (g *Group) isThreads() bool { return g.Process != "" }

// nativeLocks are parts of the names of functions in which a thread waits for a lock.
var nativeLocks = []string{"pthread_mutex_lock", "pthread_rwlock_", "::lock_contended"}

func (g *Group) wantsNativeLock() bool {
	return g.State == "futex" && slices.ContainsFunc(g.Stack, func(f unwind.Frame) bool {
		return slices.ContainsFunc(nativeLocks, func(name string) bool { return strings.Contains(f.Function, name) })
	})
}

// eventLoopCalls are the system calls in which a server's thread waits for work.
var eventLoopCalls = strings.Fields("accept accept4 epoll_wait epoll_pwait epoll_pwait2 wait4 waitid rt_sigsuspend rt_sigtimedwait pause")

// formatCount counts the members of a group.
func (g *Group) formatCount() string {
	if g.isThreads() {
		return countNoun(g.Count, "thread") + " of " + g.Process
	}
	return countNoun(g.Count, "goroutine")
}

// formatCount counts a program's goroutines and threads.
func (p *Program) formatCount() string {
	threads := 0
	for _, g := range p.Goroutines {
		if g.Process != "" {
			threads++
		}
	}
	var counts []string
	if goroutines := len(p.Goroutines) - threads; goroutines > 0 {
		counts = append(counts, countNoun(goroutines, "goroutine"))
	}
	if threads > 0 {
		counts = append(counts, countNoun(threads, "thread"))
	}
	return strings.Join(counts, " and ")
}
