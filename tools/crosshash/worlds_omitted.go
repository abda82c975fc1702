//go:build !guests

package main

import (
	"fmt"
	"os"

	"github.com/seedbed-sim/seedbed/harness"
)

func worlds(files []string) []*harness.Scenario {
	fmt.Fprintf(os.Stderr, "crosshash: %s: this was built without -tags guests\n", files[0])
	os.Exit(2)
	return nil
}
