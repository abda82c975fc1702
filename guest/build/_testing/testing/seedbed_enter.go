//go:build wasip1

package testing

import "os"

// resetRaces is called in a test's goroutine right before the test. Unlike a wrapper around the test, it adds no frame to its stack.
//
//seedbed:instead testing/testing.go
func (c *common) resetRaces() {
	os.SeedbedEnterTest(c.name)
	c.stockResetRaces()
}
