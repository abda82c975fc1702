// Command cgo stops in a C function that Go called.
package main

// void stop(void) { __asm__ volatile("int3; nop"); }
import "C"

import "runtime"

// Only the main thread is traced.
func init() { runtime.LockOSThread() }

func main() { C.stop() }
