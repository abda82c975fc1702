// Command bench runs the benchmarks, and prints each figure beside its baseline. Arguments name the topics to measure; without
// any, it measures all.
//
// Everything is measured several times in turn, so that a slow minute of the machine meets all sides of a ratio alike.
// Each ratio is taken within one turn; what counts is the median.
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
)

func main() {
	var b bench
	turns := flag.Int("turns", 7, "measure everything `n` times")
	flag.DurationVar(&b.each, "benchtime", 400*time.Millisecond, "`time` per benchmark and turn")
	flag.IntVar(&b.seeds, "seeds", 1000, "`seeds` per worker of the sweeps")
	flag.IntVar(&b.long, "long", 100_000, "`seeds` of the sweep whose memory is measured, once")
	flag.IntVar(&b.runs, "runs", 20, "`seeds` per program and turn of the topic overhead")
	flag.IntVar(&b.nativeSeeds, "native-seeds", 300, "`seeds` of the long sweeps of the topic native-sweeps; those that compare workers have a tenth")
	flag.Func("seedbed", "measure this `binary` in the topics sweeps, overhead, edit, cold, native and native-sweeps, instead of building one", binaryFlag(&b.seedbed))
	flag.Func("against", "compare with this `binary` in the topics overhead, edit and cold", binaryFlag(&b.against))
	flag.Parse()
	b.runs = max(b.runs, 1)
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
	printFigures(chosen.figures, samples)
}

// binaryFlag stores the absolute path of an executable, which will run in other directories.
func binaryFlag(path *string) func(string) error {
	return func(name string) error {
		found, err := exec.LookPath(name)
		if err == nil {
			*path, err = filepath.Abs(found)
		}
		return err
	}
}

// choose returns the topics of these names as one; all, if there is no name.
func choose(names []string) (chosen topic, err error) {
	var all []string
	for _, t := range slices.Concat(topics, nativeTopics) {
		all = append(all, t.name)
		if len(names) == 0 || slices.Contains(names, t.name) {
			chosen.probes, chosen.figures = append(chosen.probes, t.probes...), append(chosen.figures, t.figures...)
		}
	}
	for _, name := range names {
		if !slices.Contains(all, name) {
			return topic{}, fmt.Errorf("unknown topic %q; choose from %s", name, strings.Join(all, ", "))
		}
	}
	return chosen, nil
}

// printFigures prints the median and the range of each figure, and its ratio to the baseline.
func printFigures(figures []figure, samples []sample) {
	table := cmdline.Table{Right: 1}
	table.Add("", "median", "", "range", "baseline")
	for _, f := range figures {
		if f.skipped() {
			table.Add(f.name, "-", "", "", "skipped: needs "+f.needs)
			continue
		}
		low, median, high := summarize(samples, func(s sample) float64 { return s[f.metric] })
		row := []string{f.name, f.unit.format(median), f.unit.name, f.unit.format(low) + " to " + f.unit.format(high)}
		for _, b := range []baseline{f.baseline, {"the other binary", againstPrefix + f.metric}} {
			if samples[0][b.metric] == 0 {
				continue
			}
			_, base, _ := summarize(samples, func(s sample) float64 { return s[b.metric] })
			_, ratio, _ := summarize(samples, func(s sample) float64 { return s[f.metric] / s[b.metric] })
			row = append(row, fmt.Sprintf("%.2f × %s (%s %s)", ratio, b.name, f.unit.format(base), f.unit.name))
		}
		table.Add(row...)
	}
	fmt.Printf("%s %s/%s, medians of %d turns\n%s", runtime.Version(), runtime.GOOS, runtime.GOARCH, len(samples), table.String())
}

func summarize(samples []sample, value func(sample) float64) (low, median, high float64) {
	values := collect.Map(samples, value)
	slices.Sort(values)
	return values[0], values[len(values)/2], values[len(values)-1]
}

func (u unit) format(v float64) string {
	if v /= cmp.Or(u.size, 1); v >= 100 {
		return fmt.Sprintf("%.0f", v)
	}
	return fmt.Sprintf("%.2f", v)
}

func (f *figure) skipped() bool {
	_, err := exec.LookPath(f.needs)
	return f.needs != "" && err != nil
}
