// Package hollow has tests that exit with 0 and show nothing, in the way that the variable CASE names.
package hollow

import (
	"os"
	"syscall"
	"testing"

	"github.com/antithesishq/antithesis-sdk-go/assert"

	"github.com/seedbed-sim/seedbed/internal/commands/testdata/hollow/library"
)

func is(name string) bool { return os.Getenv("CASE") == name }

func TestMain(m *testing.M) {
	if is("mute all") {
		os.Stdout = nil
	}
	if !is("no run") {
		m.Run()
	}
	os.Exit(0)
}

func TestHollow(t *testing.T) {
	library.Call(is("retry"))
	assert.Sometimes(!is("never"), "it happens", nil)
	t.Run("inner", func(t *testing.T) {
		switch {
		case is("skip"):
			t.Skip()
		case is("swallow"):
			t.Error("ignored")
		case is("exit"):
			syscall.Exit(0)
		case is("mute"):
			os.Stdout = nil
		case is("fill"):
			_ = os.WriteFile("large", make([]byte, 2<<20), 0o644)
		}
	})
}
