//go:build !unix

package cputime

import "time"

// Read falls back on the wall clock, which advances about as fast, since a simulation never waits.
func Read() time.Duration { return time.Duration(time.Now().UnixNano()) }

// ReadWithChildren is Read, since the wall clock covers child processes too.
func ReadWithChildren() time.Duration { return Read() }
