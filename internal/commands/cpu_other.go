//go:build !unix

package commands

import "time"

// readCPUTime falls back on the wall clock, which advances about as fast, since a simulation never waits.
func readCPUTime() time.Duration { return time.Duration(time.Now().UnixNano()) }
