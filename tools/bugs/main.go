// Command bugs maintains the list of bugs that seedbed has found, docs/bugs/bugs.yaml. Run it in the repository's root.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

const usage = `Usage: go run ./tools/bugs [-seedbed FILE] [-seeds A-B] [-budget TIME] COMMAND [REGEXP]

  table    write the table in docs/bugs/README.md, and the counts in README.md
  replay   check that the saved plans still fail as expected
  renew    replace the plans that no longer show their bugs; run it again to resume
  native   check that the reproductions without seedbed still fail
  measure  sweep until each bug occurs, and print its first_find

REGEXP selects bugs by name.
`

func main() {
	var r runner
	flag.StringVar(&r.seedbed, "seedbed", "", "use this seedbed executable instead of building one")
	flag.StringVar(&r.seeds, "seeds", "1-1000", "measure: give up after these seeds")
	flag.DurationVar(&r.budget, "budget", 10*time.Minute, "renew: give up on a plan after this much CPU time")
	flag.Usage = func() {
		fmt.Fprint(os.Stderr, usage+"\n")
		flag.PrintDefaults()
	}
	flag.Parse()
	if flag.NArg() < 1 || flag.NArg() > 2 {
		flag.Usage()
		os.Exit(2)
	}
	if err := r.runCommand(flag.Arg(0), flag.Arg(1), os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "bugs:", err)
		os.Exit(1)
	}
}

func (r *runner) runCommand(command, pattern string, out io.Writer) error {
	bugs, err := loadBugs()
	if err != nil {
		return err
	}
	var action func(bug) (string, error)
	switch command {
	case "table":
		if pattern != "" {
			return errors.New("table takes no REGEXP: it lists all bugs")
		}
		return writePages(bugs)
	case "replay":
		action = r.replayPlans
	case "renew":
		if r.budget <= 0 {
			return fmt.Errorf("-budget is %v; want a positive CPU time, such as 10m", r.budget)
		}
		all := slices.Clone(bugs)
		action = func(b bug) (string, error) { return r.renewPlans(b, all) }
	case "native":
		action, bugs = r.runNativeTest, slices.DeleteFunc(bugs, func(b bug) bool { return b.Native == nativeTest{} })
	case "measure":
		action, bugs = r.measureFirstFind, slices.DeleteFunc(bugs, bug.isEtcdRaft)
	default:
		return fmt.Errorf("unknown command %q; want table, replay, renew, native or measure", command)
	}
	names, err := regexp.Compile(pattern)
	if err != nil {
		return err
	}
	if bugs = slices.DeleteFunc(bugs, func(b bug) bool { return !names.MatchString(b.Name) }); len(bugs) == 0 {
		return fmt.Errorf("%q matches no bug in %s to which %s applies", pattern, dataFile, command)
	}
	return r.applyToAll(bugs, action, out)
}

func (r *runner) applyToAll(bugs []bug, action func(bug) (string, error), out io.Writer) (err error) {
	if r.seedbed != "" {
		if r.seedbed, err = exec.LookPath(r.seedbed); err != nil {
			return fmt.Errorf("-seedbed: %w", err)
		}
	}
	if r.scratch, err = os.MkdirTemp("", "bugs"); err != nil {
		return err
	}
	defer os.RemoveAll(r.scratch)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	r.ctx = ctx
	r.log = out
	var failed []string
	for _, b := range bugs {
		switch result, err := action(b); {
		case ctx.Err() != nil:
			return fmt.Errorf("interrupted at %s", b.Name)
		case err != nil:
			fmt.Fprintf(out, "FAIL  %s: %v\n", b.Name, err)
			failed = append(failed, b.Name)
		default:
			fmt.Fprintf(out, "ok    %s: %s\n", b.Name, result)
		}
	}
	if len(failed) > 0 {
		return fmt.Errorf("%d of %d failed: %s", len(failed), len(bugs), strings.Join(failed, ", "))
	}
	return nil
}
