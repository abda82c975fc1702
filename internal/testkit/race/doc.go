// Package race reports whether the race detector is on. It makes code ten times slower, so tests that measure skip themselves.
package race
