// Command reach finds out which libraries and servers run on a node, and writes docs/reference/what-works.md:
//
//	go run ./tools/reach           # all of them, which takes half an hour
//	go run ./tools/reach -only raft # those whose names match
//
// It runs in the module's root. Each has a small program in _programs that uses it. The command gets the newest release from the module
// proxy, compiles the program as "seedbed build" does, and runs it on one node of a quiet world. Each is tried in a process of its own, so
// that none can stop the others. The results are in tools/reach/results.json. Those that are not tried stay as they are.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"time"
)

func main() {
	only := flag.String("only", "", "run only the programs whose names match this regular expression; ^$ only regenerates the page")
	limit := flag.Duration("limit", 15*time.Minute, "give one up after this time")
	one := flag.String("one", "", "try the one of this name, and print its result; the command calls itself so")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	var err error
	if *one != "" {
		err = printResult(ctx, *one)
	} else {
		err = run(ctx, *only, *limit)
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "reach:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, only string, limit time.Duration) error {
	names, err := regexp.Compile(only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	var failures []error
	for _, p := range programs {
		if !names.MatchString(p.name) {
			continue
		}
		r, err := tryApart(ctx, p.name, limit)
		if err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", p.name, err))
			continue
		}
		fmt.Println(r.row(p))
		if err := keep(results{p.name: r}); err != nil { // what comes next may take long
			return err
		}
	}
	return errors.Join(append(failures, keep(nil))...)
}

// keep adds to the results, and writes the page anew.
func keep(more results) error {
	all, err := readResults()
	if err != nil {
		return err
	}
	maps.Copy(all, more)
	return all.write()
}

// tryApart tries a program in another process. An error means that there is no result, such as without a module proxy.
func tryApart(ctx context.Context, name string, limit time.Duration) (*result, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	c := exec.CommandContext(limited, self, "-one", name)
	c.Stderr = os.Stderr
	var out bytes.Buffer
	c.Stdout = &out
	failed := c.Run()
	r := new(result)
	for d := json.NewDecoder(&out); d.More(); { // what it knew before it was compiled for the processor, and then all
		if err := d.Decode(r); err != nil {
			return nil, err
		}
	}
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case r.Version == "":
		return nil, failed
	case limited.Err() != nil:
		r.Lacks = fmt.Sprintf("is not compiled for the processor within %s", limit)
	case failed != nil:
		r.Lacks = fmt.Sprintf("ends the simulation: %s", failed)
	}
	return r, nil
}
