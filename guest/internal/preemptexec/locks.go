package preemptexec

import "slices"

var unlockOps = []string{"sync.Mutex.Unlock", "sync.RWMutex.Unlock", "sync.RWMutex.RUnlock"}

const (
	maxClaims = 256 // bounds the cost of an unlock
	// readerCountOffset locates the field of an RWMutex on which an inlined RLock or RUnlock operates.
	readerCountOffset = 16
)

// Claim is a call of Lock or RLock without an unlock so far. Its goroutine holds the lock or waits for it.
type Claim struct {
	Goroutine uint64
	Lock      uint64 // its address
	Shared    bool
	Site      *Site
}

// Locks follows the owners of locks, which Go does not record. It sees only switch points, so claims can be missing, and one that was
// released through a method value or by Cond.Wait remains.
type Locks struct {
	Claims []Claim // oldest first
	// HandedOver means that a goroutine has released the claim of another, so a lock's owner need not run for it to become free.
	HandedOver bool
}

// Track notes an operation whose site UsesLock. isAtomic means that it was inlined, and its object is a field.
func (l *Locks) Track(p Point, isAtomic bool) {
	c := Claim{Goroutine: uint64(p.ID), Lock: uint64(p.Object), Shared: p.Site.isShared, Site: p.Site}
	if isAtomic && c.Shared {
		c.Lock -= readerCountOffset
	}
	if p.Site.isUnlock {
		l.release(c)
		return
	}
	if len(l.Claims) == maxClaims {
		l.Claims = slices.Delete(l.Claims, 0, maxClaims/2)
	}
	l.Claims = append(l.Claims, c)
}

// release removes the goroutine's own claim, or else the oldest.
func (l *Locks) release(unlock Claim) {
	found := -1
	for i, c := range slices.Backward(l.Claims) {
		if c.Lock == unlock.Lock && c.Shared == unlock.Shared {
			found = i
			if c.Goroutine == unlock.Goroutine {
				break
			}
		}
	}
	if found >= 0 {
		l.HandedOver = l.HandedOver || !unlock.Shared && l.Claims[found].Goroutine != unlock.Goroutine
		l.Claims = slices.Delete(l.Claims, found, found+1)
	}
}

// Forget drops all claims, before operations go unseen.
func (l *Locks) Forget() { l.Claims = l.Claims[:0] }
