package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
)

// results are by the names of bugs.
type results map[string]*result

func readResults() (r results, err error) {
	data, err := os.ReadFile(resultsFile)
	if errors.Is(err, fs.ErrNotExist) {
		return results{}, nil
	} else if err != nil {
		return nil, err
	}
	return r, json.Unmarshal(data, &r)
}

func (r results) write() error {
	data, err := json.MarshalIndent(r, "", "\t")
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(resultsFile, append(data, '\n'), 0o666), os.WriteFile(pageFile, []byte(r.page()), 0o666))
}

const head = `# Bugs found in etcd's Raft

Written by ` + "`make realworld`" + `; do not edit.

These bugs were published. Old versions of the library have them; two are in the newest version, too. Each was found by an ordinary sweep:
old versions get the [scenarios](etcd-raft.md), faults and checks of the newest, and nothing is tailored to a bug. They come from the Go
module proxy, and run as they were released.

Bugs of [servers and storage engines](found.md) are on a page of their own.

- **seed**: the first that shows the bug. All before it were run, from seed 1 on; for the last bug from 20000001 on. **CPU s**: the processor
  time until then.
- **faults/ops**: what is left of its plan, once that was made smaller.
- **clean**: so many seeds of the version with the fix do not show it.

`

func (r results) page() string {
	var b strings.Builder
	b.WriteString(head)
	b.WriteString("| bug | version | seed | CPU s | faults/ops | fixed in | clean |\n| --- | --- | ---: | ---: | ---: | --- | ---: |\n")
	for _, bug := range bugs {
		fixed, clean := "-", "-"
		f := r[bug.Name]
		if f != nil && f.Clean > 0 {
			fixed, clean = bug.Fixed.short(), strconv.Itoa(f.Clean)
		}
		if f == nil {
			fmt.Fprintf(&b, "| %s | %s | not found | - | - | %s | %s |\n", bug.Title, bug.In.short(), fixed, clean)
			continue
		}
		fmt.Fprintf(&b, "| [%s](#%s) | %s | %d | %.1f | %d/%d | %s | %s |\n",
			bug.Title, anchor(bug.Title), bug.In.short(), f.Seed, f.Seconds, f.Faults, f.Operations, fixed, clean)
	}
	for _, bug := range bugs {
		if f := r[bug.Name]; f != nil {
			fmt.Fprintf(&b, "\n## %s\n\n%s\n\n%s\n\n```text\n%s```\n", bug.Title, wrap(bug.What), wrap(bug.where(f)), f.Story)
		}
	}
	return b.String()
}

// where says where the bug was published, which versions have it, and where its plan is.
func (b *bug) where(f *result) string {
	text := fmt.Sprintf("It is [known](%s). `%s` has it", b.Link, b.In)
	if f.Clean > 0 {
		text += fmt.Sprintf(", and `%s` has the fix", b.Fixed)
	}
	if len(f.Others) > 0 {
		text += ", but violates something else: " + strings.Join(f.Others, ", ")
	}
	return text + fmt.Sprintf(". [The plan](plans/found/%s.json) is one of `%s`.", b.Name, b.Scenario)
}

// anchor is the name of a heading in links.
func anchor(title string) string {
	return strings.ReplaceAll(strings.ToLower(strings.NewReplacer("'", "", ",", "", ":", "").Replace(title)), " ", "-")
}

const width = 130

// wrap breaks a text into lines.
func wrap(text string) string {
	var b strings.Builder
	at := 0
	for _, word := range strings.Fields(text) {
		if at > 0 && at+1+len(word) > width {
			b.WriteString("\n")
			at = 0
		} else if at > 0 {
			b.WriteString(" ")
			at++
		}
		b.WriteString(word)
		at += len(word)
	}
	return b.String()
}
