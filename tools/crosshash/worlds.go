//go:build guests

package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
)

// worlds makes scenarios of cluster specs.
func worlds(files []string) (list []*harness.Scenario) {
	for _, file := range files {
		file, programs, _ := strings.Cut(file, ",") // which are compiled already
		w, err := world.Read(file)
		if err == nil {
			server, workload, _ := strings.Cut(programs, ",")
			w.Program = cmp.Or(server, w.Program)
			w.Workload.Program = cmp.Or(workload, w.Workload.Program)
			var s *harness.Scenario
			if s, err = w.Scenario(context.Background(), os.Stderr); err == nil {
				list = append(list, s)
			}
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "crosshash:", err)
			os.Exit(2)
		}
	}
	return list
}
