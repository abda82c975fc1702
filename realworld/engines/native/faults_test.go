//go:build bugs

// Package native reproduces bugs of storage engines on Linux, without seedbed. Each test fails with "BUG:" while its
// bug exists. Most need strace.
package native

import "github.com/seedbed-sim/seedbed/realworld/engines/native/inject"

var (
	prepareChild  = inject.PrepareChild
	limitFileSize = inject.LimitFileSize
	check         = inject.Check
)
