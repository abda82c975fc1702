package sim

// CrashAtAnySync is CrashAtSync for the node's next sync of either kind: blocking, or in the background, as those of real
// programs are. The node runs on during a background sync, but never learns its result.
func (w *World) CrashAtAnySync(id NodeID, when SyncPoint) {
	w.incarnation(id).set(trap{when: when, crash: true, anySync: true})
}

// springBackgroundSync springs the traps that lie before a background sync, and returns the earliest point at which another
// lies, or 0.
func (n *incarnation) springBackgroundSync() (crash SyncPoint) {
	n.take(func(t *trap) bool {
		if t.anySync && (crash == 0 || t.when < crash) {
			crash = t.when
		}
		return t.anySync && t.when == BeforeSync
	})
	return crash
}

// crashInside schedules the crash in the middle of a background sync that starts now.
func (n *incarnation) crashInside(s *background) {
	n.w.event(n, n.w.now.Add(s.latency/2), func() {
		if n.guard&guardDown == 0 {
			n.w.handler = s.cause
			n.w.crash(n)
		}
	})
}
