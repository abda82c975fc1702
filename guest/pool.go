package guest

import "sync"

// pool has the instances that no process uses, and the memory that all processes share.
type pool struct {
	mu   sync.Mutex
	free []*instance

	data  *dataFile
	pages pageStore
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

// close gives the shared memory back to the system.
func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, in := range p.free {
		in.close()
	}
	p.free = nil
	p.pages.close()
	p.data.close()
}
