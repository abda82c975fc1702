//go:build wasip1

package sync

import (
	"runtime"
	_ "unsafe" // for linkname
)

//go:linkname atWake runtime.seedbedAtWake
func atWake(renew func())

// A time slice seldom ends between two locks. On machines with several cores, others run at the same time, so what two of them do between
// taking a lock twice can mix. Tests are to show that, so a goroutine that takes a lock sometimes lets all others run before.

// yields is after how many locks a goroutine does so, at the mean; 0 is never. Runs differ in it: some mistakes need a rare switch.
var yields uint32

func init() {
	atWake(func() { yields = [...]uint32{0, 2, 8, 32}[runtime_randn(4)] })
}

func maybeYield() {
	if yields > 0 && runtime_randn(yields) == 0 {
		runtime.Gosched()
	}
}

//seedbed:instead sync/mutex.go
func (m *Mutex) Lock() {
	maybeYield()
	m.stockLock()
}

//seedbed:instead sync/rwmutex.go
func (rw *RWMutex) RLock() {
	maybeYield()
	rw.stockRLock()
}
