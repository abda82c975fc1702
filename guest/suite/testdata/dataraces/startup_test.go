package dataraces

import (
	"fmt"
	"os"
	"testing"

	"github.com/seedbed-sim/seedbed/assert"
)

func TestAssertion(*testing.T) { assert.Always(os.Getenv("BROKEN") == "", "it works", nil) }

// It ends like a wrapper that cannot start its program.
func TestSpinThenExit(t *testing.T) {
	TestSoundCountingSpin(t)
	fmt.Println("helper: not found")
	os.Exit(127)
}
