package cli

import (
	"cmp"
	"os"
	"runtime/debug"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
)

// invocation is what to type to call this program again. One that the go command built and will remove is called
// through it.
func invocation() string {
	if !strings.Contains(os.Args[0], "go-build") {
		return cmdline.Quote(os.Args[0])
	}
	path := ""
	if info, ok := debug.ReadBuildInfo(); ok && info.Path != "command-line-arguments" {
		path = info.Path
	}
	return "go run " + cmp.Or(path, ".")
}
