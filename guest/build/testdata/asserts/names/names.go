// Package names has messages, and a function that only looks like an assertion.
package names

import "strconv"

type Message string

const (
	Plain         = "live: constant of another package"
	Typed Message = "live: typed constant"
	Chain         = "live: constant from a third package " + string(rune('0'+strconv.IntSize/64))
)

//go:noinline
func Reachable(message string, _ map[string]any) { println(message) }
