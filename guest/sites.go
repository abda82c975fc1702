package guest

import (
	"cmp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

// siteCache resolves program counters to sites. Each instance has its own, so that parallel runs share no lock.
type siteCache struct {
	symbols    *unwind.Table
	calls      map[[2]uint64]*preemptexec.Site // by return address and callee
	wakes      map[wakeKey]*preemptexec.Site
	frameSizes map[uint64]uint32

	// Direct-mapped caches in front of calls and frameSizes, indexed by hashPC. Their zero entries are right for the address 0.
	recentCalls [1 << recentBits]recentCall
	recentSizes [1 << recentBits]recentSize
}

const recentBits = 9

type recentCall struct {
	key  [2]uint64
	site *preemptexec.Site
}

type recentSize struct {
	pc   uint64
	size uint32
}

// hashPC is Fibonacci hashing.
func hashPC(pc uint64) uint64 { return pc * 0x9e3779b97f4a7c15 >> (64 - recentBits) }

type wakeKey struct {
	pc    uint64
	cause string
}

func newSiteCache(symbols *unwind.Table) *siteCache {
	return &siteCache{
		symbols: symbols, calls: map[[2]uint64]*preemptexec.Site{},
		wakes: map[wakeKey]*preemptexec.Site{}, frameSizes: map[uint64]uint32{},
	}
}

var receiverPunctuation = strings.NewReplacer("(*", "", ")", "", "[...]", "")

// shortName is "sync.Mutex.Lock". The compiler repeats a function's name in those of its inlined closures.
func shortName(f unwind.Frame) string {
	pkg, name, _ := strings.Cut(receiverPunctuation.Replace(f.Name()), ".")
	if outer, rest, _ := strings.Cut(name, "."); strings.HasPrefix(rest, outer+".func") {
		name = rest
	}
	return pkg + "." + name
}

// findCall returns the site of a call, named after the function that the source calls, which may have been inlined.
func (c *siteCache) findCall(pc, callee uint64) *preemptexec.Site {
	key := [2]uint64{pc, callee}
	recent := &c.recentCalls[hashPC(pc)]
	if recent.key == key {
		return recent.site
	}
	site, known := c.calls[key]
	if !known {
		frames, _ := c.symbols.Locate(pc)
		called := c.symbols.DescribeFunction(callee)
		if i := slices.IndexFunc(frames, isUserCode); i > 0 {
			called = frames[i-1]
		}
		site = newSite(cmp.Or(statements[called.Function], shortName(called)), frames)
		c.calls[key] = site
	}
	*recent = recentCall{key, site}
	return site
}

func (c *siteCache) findWake(pc uint64, cause string) *preemptexec.Site {
	site, known := c.wakes[wakeKey{pc, cause}]
	if !known {
		frames, _ := c.symbols.Locate(pc)
		site = newSite(cause, frames)
		c.wakes[wakeKey{pc, cause}] = site
	}
	return site
}

// newSite prefers the innermost frame of user code. It returns nil if there are no frames.
func newSite(op string, frames unwind.Stack) *preemptexec.Site {
	if len(frames) == 0 {
		return nil
	}
	f := frames[max(slices.IndexFunc(frames, isUserCode), 0)]
	function, _, _ := strings.Cut(shortName(f), ".deferwrap")
	return preemptexec.NewSite(preemptplan.Site{Op: op, Function: function, File: f.File, Line: f.Line})
}

// findFrameSize includes the return address. It is 0 at the end of a stack.
func (c *siteCache) findFrameSize(pc uint64) uint32 {
	recent := &c.recentSizes[hashPC(pc)]
	if recent.pc == pc {
		return recent.size
	}
	size, known := c.frameSizes[pc]
	if !known {
		if frames, locals := c.symbols.Locate(pc); frames != nil && frames[0].Function != "runtime.goexit" {
			size = uint32(locals) + 8
		}
		c.frameSizes[pc] = size
	}
	*recent = recentSize{pc, size}
	return size
}

func (t *hookTable) isUserPC(pc uint64) bool {
	function := functionAt(pc)
	return function >= 0 && function < len(t.isUser) && t.isUser[function]
}

// findWakeSite returns where a runnable goroutine continues, or nil if it runs only the standard library.
func (p *preemptor) findWakeSite(r unwind.Registers, cause string) *preemptexec.Site {
	const maxFrames = 24
	atEntry := r.PC == entryOf(functionAt(r.PC))
	switch {
	case cause == preemptplan.Start && p.table.isUserPC(r.Creator):
		return p.sites.findWake(r.Creator, cause)
	case cause == preemptplan.Timer && atEntry: // time.AfterFunc, which also ends contexts
		return p.sites.findWake(r.PC, cause)
	}
	pc, sp := r.PC, uint32(r.SP)
	for range maxFrames {
		if p.table.isUserPC(pc) {
			return p.sites.findWake(pc, cause)
		}
		size := p.sites.findFrameSize(pc)
		if size == 0 {
			break
		}
		sp += size
		pc = p.memory.read64(sp - 8)
	}
	return nil
}
