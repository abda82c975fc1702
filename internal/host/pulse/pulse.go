// Package pulse tells watchdogs that a real program computes for long. Such a program is not stuck: its node counts what it does, and ends it
// at the same point on any machine, however slow. The pulse is that of the whole process, as many runs may wait for the start of one program.
package pulse

import "sync/atomic"

var beats atomic.Uint64

// Beat says that a program still computes.
func Beat() { beats.Add(1) }

// Beats is how often that was said.
func Beats() uint64 { return beats.Load() }
