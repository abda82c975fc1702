package guest

import (
	"os"
	"sync"
)

// pool has the instances that no process uses, and the memory that all processes share.
type pool struct {
	mu     sync.Mutex
	free   []*instance
	shared *os.File // nil for nothing
	length int      // of shared
}

// Memory that is larger than this costs more to clear than to get anew, and a pool keeps no more than mostFree.
const (
	mostKept = 64 << 20
	mostFree = 64
)

// get returns an instance that was used before, or nil.
func (p *pool) get() (in *instance) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if last := len(p.free) - 1; last >= 0 {
		in, p.free = p.free[last], p.free[:last]
	}
	return in
}

// put takes an instance whose process has ended.
func (p *pool) put(in *instance) {
	in.process = nil
	p.mu.Lock()
	defer p.mu.Unlock()
	if in.used > mostKept || len(p.free) >= mostFree {
		in.close()
		return
	}
	p.free = append(p.free, in)
}

// shareSnapshot returns how much of a snapshot's memory all processes can have in common, where so much of it is as in the program's file.
func (p *pool) shareSnapshot(memory []byte, same int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.shared == nil {
		f, err := store(memory[:same])
		if err != nil {
			return 0 // each has a copy of its own
		}
		p.shared, p.length = f, same
	}
	return min(same, p.length)
}

// file has what processes share.
func (p *pool) file() *os.File {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.shared
}

// close gives the shared memory back to the system.
func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, in := range p.free {
		in.close()
	}
	p.free = nil
	if p.shared != nil {
		_ = p.shared.Close()
	}
}
