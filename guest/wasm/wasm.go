// Package wasm reads the WebAssembly of Go programs, and optimizes it for wazero. Package guest does both by itself.
//
// Deprecated: Use package guest, which optimizes each program that it loads.
package wasm

import "github.com/seedbed-sim/seedbed/guest/internal/wasm"

// Reader reads WebAssembly's encoding. It panics at the end of its input.
type Reader = wasm.Reader

// Read returns a reader of code.
func Read(code []byte) *Reader { return wasm.Read(code) }

// Improve returns an equivalent but faster code section, for a program that starts with the given bytes of memory. Its
// loops decrement the global with the index counter, and call the function breathe whenever that is 0.
func Improve(section []byte, memory, breathe, counter int) []byte {
	return wasm.Improve(section, memory, breathe, counter)
}
