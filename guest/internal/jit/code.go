package jit

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/seedbed-sim/seedbed/guest/internal/x86"
)

// Source is a program whose functions, without its imports, are numbered from 0.
type Source interface {
	// Translate emits a function. It is never called concurrently.
	Translate(c *Code, a *x86.Assembler, function int)
	// IsGoFunction reports whether the function has the type of indirect calls.
	IsGoFunction(function int) bool
	// Emulate performs an instruction that is too rare to translate. The error is a Trap.
	Emulate(instruction int, x, y uint64) (uint64, error)
}

// codeSize is address space: half for hot code, and half for cold code.
const codeSize = 1 << 30

// Code is the machine code of a program, which any number of machines may run concurrently.
type Code struct {
	source Source
	table  []atomic.Uint64

	mu        sync.Mutex
	memory    []byte   // begins with the code to which the outermost function returns
	hot, cold int      // the next free offsets
	entries   []int    // of each function; 0 until it is translated
	extents   []extent // in the order of translation, and so of addresses
	assembler x86.Assembler
}

// extent has the offsets at which the two parts of a function's code end.
type extent struct{ function, hotEnd, coldEnd int }

// ErrUnavailable is wrapped by the error of NewCode.
var ErrUnavailable = errors.New("the JIT cannot run here")

// NewCode fails if this system or CPU cannot run generated code.
func NewCode(source Source, functions int) (*Code, error) {
	memory, err := mapExecutable(codeSize)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	c := &Code{source: source, memory: memory, table: make([]atomic.Uint64, functions), entries: make([]int, functions)}
	EmitExit(&c.assembler, exitReturn, 0)
	c.hot, c.cold = c.assembler.Link(memory, 0, codeSize/2)
	return c, nil
}

// Close frees the code. No machine may run it any more.
func (c *Code) Close() {
	unmap(c.memory)
	c.memory = nil
}

// EmitCall emits a call during Source.Translate, of the FreshEntry if fresh is set.
func (c *Code) EmitCall(function int, fresh bool) {
	a, link, offset := &c.assembler, exitLink, 0
	if fresh {
		link, offset = exitLinkFresh, FreshEntry
	}
	if entry := c.entries[function]; entry != 0 {
		a.Call(a.At(entry + offset))
		return
	}
	stub := a.NewLabel()
	a.PatchableCall(stub)
	a.Cold(func() {
		a.Bind(stub)
		emitExit(a, x86.JumpIndirect, link, function)
	})
}

// findEntry returns the address of a function, which it translates if necessary.
func (c *Code) findEntry(function int) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[function] == 0 {
		c.assembler.Reset()
		c.source.Translate(c, &c.assembler, function)
		entry := c.hot | FreshEntry // which aligns the usual entry to 16 bytes
		if c.hot, c.cold = c.assembler.Link(c.memory, entry, c.cold); c.hot > codeSize/2 {
			panic("the program's machine code is too large")
		}
		c.entries[function] = entry
		c.extents = append(c.extents, extent{function, c.hot, c.cold})
	}
	return addressOf(c.memory) + uint64(c.entries[function])
}

// findCaller returns the function that contains the call before returnAddress, or -1.
func (c *Code) findCaller(returnAddress uint64) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	offset := int(returnAddress - addressOf(c.memory))
	isCold := offset > codeSize/2
	for _, e := range c.extents {
		if offset <= e.hotEnd || isCold && offset <= e.coldEnd {
			return e.function
		}
	}
	return -1
}

// patchCall points the PatchableCall before returnAddress at target. Other threads may be executing it.
func (c *Code) patchCall(returnAddress, target uint64) {
	displacement := &c.memory[returnAddress-4-addressOf(c.memory)]
	atomic.StoreUint32((*uint32)(unsafe.Pointer(displacement)), uint32(target-returnAddress))
}

func addressOf[T byte | atomic.Uint64](s []T) uint64 {
	return uint64(uintptr(unsafe.Pointer(unsafe.SliceData(s))))
}
