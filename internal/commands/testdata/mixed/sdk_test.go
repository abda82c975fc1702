package mixed_test

import (
	"os"
	"strings"
	"testing"

	"github.com/antithesishq/antithesis-sdk-go/assert"
)

func TestAlways(*testing.T) { assert.Always(os.Getenv("CASE") != "sdk", "it holds", nil) }

func TestLess(*testing.T) {
	assert.AlwaysLessThan(strings.Count(os.Getenv("CASE"), "sdk"), 1, "it is short", nil)
}

func TestSometimes(*testing.T) { assert.Sometimes(os.Getenv("CASE") == "never", "it happens", nil) }
