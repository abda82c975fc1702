//go:build wasip1

package testing

import "os"

var initialStdout = os.Stdout

// resetRaces is called in a test's goroutine right before the test. Unlike a wrapper around the test, it adds no frame to its stack.
//
//seedbed:instead testing/testing.go
func (c *common) resetRaces() {
	os.SeedbedEnterTest(c.name)
	if os.Stdout != initialStdout { // the testing package's own reports may be lost, so this is the only sign that a test runs
		initialStdout.WriteString("\x16=== MUTED\n")
	}
	c.stockResetRaces()
}
