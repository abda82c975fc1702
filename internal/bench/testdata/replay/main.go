// Replay is built both with this tree and with the released commit, so it uses released names only.
//
//	replay draw SCENARIO FILE TIME   writes the plans of as many seeds as run in that time
//	replay run SCENARIO FILE         runs these plans as a sweep would, and prints the processor time in nanoseconds
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios"
)

func main() {
	debug.SetGCPercent(800) // as in a sweep
	s := must(scenarios.Catalogue().Find(os.Args[2]))
	if os.Args[1] == "draw" {
		draw(s, os.Args[3], must(time.ParseDuration(os.Args[4])))
		return
	}
	plans := json.NewDecoder(must(os.Open(os.Args[3])))
	total := time.Duration(0)
	for plans.More() { // one at a time: with all of them in memory the collector would run less often than it does in a sweep
		var p nemesis.Plan
		if err := plans.Decode(&p); err != nil {
			log.Fatal(err)
		}
		began := processorTime()
		if r := s.Run(p, scenarios.Options{}); !r.Expected {
			log.Fatal(r.Line())
		}
		total += processorTime() - began
	}
	fmt.Print(total.Nanoseconds())
}

func draw(s *scenarios.Scenario, file string, lasts time.Duration) {
	var plans []byte
	for seed := uint64(1); processorTime() < lasts; seed++ {
		plans = append(plans, must(s.RunSeed(seed, scenarios.Options{}).Plan.JSON())...)
	}
	if err := os.WriteFile(file, plans, 0o600); err != nil {
		log.Fatal(err)
	}
}

func processorTime() time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		log.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}
