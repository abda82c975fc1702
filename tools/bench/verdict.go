package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
)

// verdictFigures are the CPU time and the wall time from a command to its verdict on the HTTP service.
func verdictFigures(name, metric string) []figure {
	return []figure{
		{name: name, metric: metric + " cpu", unit: unit{"CPU s", 1e9}, baseline: baseline{"go test", nativePrefix + metric + " cpu"}},
		{name: name, metric: metric + " wall", unit: sec, baseline: baseline{"go test", nativePrefix + metric + " wall"}},
	}
}

const nativePrefix = "native: "

// A tester builds and runs the HTTP service once, as a user would: with a seedbed command, or with go test.
type tester struct {
	prefix string // of its metrics
	run    func(workspace) (usage, error)
}

func (b *bench) listTesters(ctx context.Context) ([]tester, error) {
	binaries, err := b.listBinaries(ctx)
	if err != nil {
		return nil, err
	}
	plan, err := b.writeCorpus(httpService, 1, 0)
	if err != nil {
		return nil, err
	}
	testers := []tester{{nativePrefix, func(w workspace) (usage, error) { return w.runNative(ctx, 1, "go", "test", "-vet=off") }}}
	for _, seedbed := range binaries {
		testers = append(testers, tester{seedbed.prefix, func(w workspace) (usage, error) { return w.runGuests(ctx, seedbed, plan) }})
	}
	return testers, nil
}

// prepareEditLoop measures a verdict after an edit to a copy of the service, and then another with nothing changed.
func prepareEditLoop(ctx context.Context, b *bench) (func(sample) error, error) {
	testers, err := b.listTesters(ctx)
	if err != nil {
		return nil, err
	}
	copied := filepath.Join(b.dir, "edited")
	if err := os.CopyFS(copied, os.DirFS(programsDir)); err != nil {
		return nil, err
	}
	w := workspace{dir: filepath.Join(copied, httpService.name)}
	for _, t := range testers { // fills the caches
		if _, err := t.run(w); err != nil {
			return nil, err
		}
	}
	return func(into sample) error {
		for _, t := range testers {
			if err := insertStatement(filepath.Join(w.dir, "main.go")); err != nil {
				return err
			}
			for _, metric := range []string{"edited", "unchanged"} {
				cost, err := t.run(w)
				if err != nil {
					return err
				}
				into.addUsage(t.prefix+metric, cost)
			}
		}
		return nil
	}, nil
}

// insertStatement adds a line that no cache has seen. Unlike a changed constant, it also moves other code and data.
func insertStatement(file string) error {
	const anchor = "func runClient(dial dialFunc) error {\n"
	source, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	before, after, found := strings.Cut(string(source), anchor)
	if !found {
		return fmt.Errorf("%s lacks the line %q, after which the benchmark inserts its edit", file, anchor)
	}
	return os.WriteFile(file, fmt.Appendf(nil, "%s%s\tfmt.Println(%q)\n%s", before, anchor, rand.Text(), after), 0o600)
}

// prepareColdStart measures a verdict with empty build caches. That takes minutes, so it is done only once.
func prepareColdStart(ctx context.Context, b *bench) (func(sample) error, error) {
	testers, err := b.listTesters(ctx)
	if err != nil {
		return nil, err
	}
	measured := sample{}
	for i, t := range testers {
		fmt.Fprintf(os.Stderr, "cold start %d of %d\n", i+1, len(testers))
		caches := filepath.Join(b.dir, fmt.Sprint("caches", i))
		cost, err := t.run(workspace{
			dir: filepath.Join(programsDir, httpService.name),
			env: []string{"GOCACHEPROG=", "GOCACHE=" + filepath.Join(caches, "go"), "SEEDBED_CACHE=" + filepath.Join(caches, "seedbed")},
		})
		if err != nil {
			return nil, err
		}
		measured.addUsage(t.prefix+"cold", cost)
	}
	return func(into sample) error {
		maps.Copy(into, measured)
		return nil
	}, nil
}
