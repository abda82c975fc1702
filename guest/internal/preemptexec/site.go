package preemptexec

import (
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/sim"
)

// Site is a preemptplan.Site with its hash.
type Site struct {
	preemptplan.Site
	// Return is the site after the operation. It is nil unless that may let other goroutines proceed.
	Return *Site

	hash   uint64
	isLock bool
}

// NewSite hashes a site.
func NewSite(s preemptplan.Site) *Site {
	site := &Site{Site: s, hash: sim.NewStream(uint64(s.Line), s.Op+" "+s.File).At(0)}
	if s.After {
		site.hash = sim.Mix(site.hash)
		return site
	}
	site.isLock = slices.Contains(lockOps, s.Op)
	if isRelease(s.Op) {
		s.After = true
		site.Return = NewSite(s)
	}
	return site
}

// isRelease accepts no operation that returns a pointer: the garbage collector would not see it during a switch.
func isRelease(op string) bool {
	pkg, _, _ := strings.Cut(op, ".")
	method := op[strings.LastIndexByte(op, '.')+1:]
	switch pkg {
	case "a send", "a receive", "select", "close", "a go statement":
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
