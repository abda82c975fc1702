package preemptexec

import (
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/sim"
)

// GoStatement is the Op of a site that starts a goroutine.
const GoStatement = "a go statement"

// Site is a preemptplan.Site with its hash.
type Site struct {
	preemptplan.Site
	// Return is the site after the operation. It is nil unless that may let other goroutines proceed.
	Return *Site

	hash     uint64
	isLock   bool
	isUnlock bool
	isShared bool // it locks or unlocks for reading
	isQuery  bool
}

// NewSite hashes a site.
func NewSite(s preemptplan.Site) *Site {
	site := &Site{Site: s, hash: sim.NewStream(uint64(s.Line), s.Op+" "+s.File).At(0)}
	if s.After {
		site.hash = sim.Mix(site.hash)
		return site
	}
	site.isLock = slices.Contains(lockOps, s.Op)
	site.isUnlock = slices.Contains(unlockOps, s.Op)
	site.isShared = s.Op == "sync.RWMutex.RLock" || s.Op == "sync.RWMutex.RUnlock"
	site.isQuery = isQuery(s.Op)
	if isRelease(s.Op) {
		s.After = true
		site.Return = NewSite(s)
	}
	return site
}

// IsLock reports whether the operation acquires a Mutex or an RWMutex.
func (s *Site) IsLock() bool { return s.isLock }

// UsesLock reports whether the operation acquires or releases one.
func (s *Site) UsesLock() bool { return s.isLock || s.isUnlock }

// IsQuery reports whether the operation can tell, without blocking, whether another goroutine or a timer has done something.
func (s *Site) IsQuery() bool { return s.isQuery }

func isQuery(op string) bool {
	pkg, _, _ := strings.Cut(op, ".")
	switch pkg {
	case "select", "len":
		return true
	case "sync", "atomic", "context":
		return slices.ContainsFunc([]string{".Load", ".CompareAndSwap", ".Try", ".Err"}, func(m string) bool { return strings.Contains(op, m) })
	}
	return false
}

// isRelease accepts no operation that returns a pointer: the garbage collector would not see it during a switch.
func isRelease(op string) bool {
	pkg, _, _ := strings.Cut(op, ".")
	method := op[strings.LastIndexByte(op, '.')+1:]
	switch pkg {
	case "a send", "a receive", "select", "close", GoStatement:
		return true
	case "sync":
		return slices.Contains([]string{"Unlock", "RUnlock", "Add", "Done", "Go", "Signal", "Broadcast", "Do", "Put", "Store", "Delete"}, method)
	case "atomic":
		if strings.HasPrefix(method, "Swap") {
			return !strings.Contains(op, "Pointer") && !strings.Contains(op, "Value")
		}
		return !strings.HasPrefix(method, "Load")
	case "context":
		return strings.HasPrefix(op, "context.With") && strings.HasPrefix(method, "func") // a CancelFunc
	}
	return false
}
