// Command linkname calls a function that only Go's runtime for Linux has.
package main

import _ "unsafe"

//go:linkname futexwakeup runtime.futexwakeup
func futexwakeup(address *uint32, count uint32)

//go:noinline
func wake() { futexwakeup(new(uint32), 1) }

func main() { wake() }
