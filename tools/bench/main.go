// Command bench measures what the project promises about speed, as ratios and rates of one run on one machine, and prints
// a table of them beside their limits. It is not a gate: it ends with 0 whatever it finds, unless -strict is given. Arguments
// name the topics to measure; without any, it measures all.
//
// Everything is measured several times in turn, so that a slow minute of the machine meets all sides of a ratio alike.
// Each ratio is taken within one turn; what counts is the median.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

func main() {
	var b bench
	turns := flag.Int("turns", 7, "measure everything `n` times")
	flag.DurationVar(&b.each, "benchtime", 400*time.Millisecond, "`time` per benchmark and turn")
	flag.IntVar(&b.seeds, "seeds", 1000, "`seeds` per worker of the sweeps")
	flag.IntVar(&b.long, "long", 100_000, "`seeds` of the sweep whose memory is measured, once")
	strict := flag.Bool("strict", false, "exit with 1 if a target is missed")
	flag.Parse()
	chosen, err := choose(flag.Args())
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(2)
	}

	// On a busy machine ratios still mean something; rates and times do not.
	if load, err := os.ReadFile("/proc/loadavg"); err == nil {
		fmt.Printf("load average before: %s on %d cores\n", strings.Fields(string(load))[0], runtime.NumCPU())
	}
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt)
	samples, err := b.measure(ctx, chosen, max(*turns, 1))
	cancel()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(2)
	}
	if kept := report(chosen.promises, samples); !kept && *strict {
		os.Exit(1)
	}
}

// choose returns the topics of these names as one; all, if there is no name.
func choose(names []string) (chosen topic, err error) {
	var all []string
	for _, t := range topics {
		all = append(all, t.name)
		if len(names) == 0 || slices.Contains(names, t.name) {
			chosen.probes, chosen.promises = append(chosen.probes, t.probes...), append(chosen.promises, t.promises...)
		}
	}
	for _, name := range names {
		if !slices.Contains(all, name) {
			return topic{}, fmt.Errorf("there is no topic %q; there are %s", name, strings.Join(all, ", "))
		}
	}
	return chosen, nil
}

// report prints the table. It is false if a promise is not kept.
func report(promises []promise, samples []sample) bool {
	fmt.Printf("%s %s/%s, medians of %d turns\n", runtime.Version(), runtime.GOOS, runtime.GOARCH, len(samples))
	fmt.Printf("%-36s %9s  %-19s  %-14s %s\n", "", "median", "from … to", "", "limit")
	good := true
	for _, p := range promises {
		values := make([]float64, len(samples))
		for i, s := range samples {
			values[i] = p.of(s)
		}
		slices.Sort(values)
		median := values[len(values)/2]
		if p.missing() {
			fmt.Printf("%-36s SKIPPED: it needs %s\n", p.what, p.needs)
			continue
		}
		kept, sign := median <= p.limit, "≤"
		if p.floor {
			kept, sign = median >= p.limit, "≥"
		}
		verdict := "ok"
		if !kept {
			verdict, good = "OVER", false
		}
		if !kept && p.floor {
			verdict = "UNDER"
		}
		fmt.Printf("%-36s %9s  %-19s  %-14s %s %-5s %s\n", p.what, number(median),
			number(values[0])+" … "+number(values[len(values)-1]), p.unit, sign, number(p.limit), verdict)
	}
	return good
}

func number(v float64) string {
	if v >= 100 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'f', 2, 64)
}

func (p *promise) missing() bool {
	if p.needs == "" {
		return false
	}
	_, err := exec.LookPath(p.needs)
	return err != nil
}
