package testing

import (
	"os"
	_ "unsafe" // for go:linkname
)

//go:linkname seedbedBeginTest runtime.seedbedBeginTest
func seedbedBeginTest()

var initialStdout = os.Stdout

// resetRaces is called in a test's goroutine right before the test. Its look at os.Stdout must not count as a race.
//
//seedbed:instead testing/testing.go
//go:norace
func (c *common) resetRaces() {
	if c.level == 1 {
		seedbedBeginTest()
		reportTestGoroutine(c.name)
	}
	if os.Stdout != initialStdout && chatty.json { // the testing package's own reports may be lost
		initialStdout.WriteString("\x16=== MUTED\n")
	}
	c.stockResetRaces()
}
