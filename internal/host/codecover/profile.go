// Package codecover measures the statements that a sweep executes, in models and in real programs, and writes Go's coverage profiles.
// It is a report only: no plan depends on it. The declared events that harness.Coverage counts are another matter.
package codecover

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// Profile has the blocks of source files, by import path and file name.
type Profile map[string]*file

type file struct {
	path   string // on disk
	blocks []block
}

// block is a sequence of statements without a branch.
type block struct {
	start, end position
	statements int
	reached    bool
}

type position struct{ line, column int }

func (p position) compare(q position) int {
	return cmp.Or(cmp.Compare(p.line, q.line), cmp.Compare(p.column, q.column))
}

const blockFormat = "%d.%d,%d.%d %d %d\n"

// Write writes the profile in the format of go test -coverprofile.
func (p Profile) Write(w io.Writer) error {
	out := bufio.NewWriter(w)
	fmt.Fprintln(out, "mode: set")
	for _, name := range slices.Sorted(maps.Keys(p)) {
		for _, b := range p[name].blocks {
			count := 0
			if b.reached {
				count = 1
			}
			fmt.Fprintf(out, "%s:"+blockFormat, name, b.start.line, b.start.column, b.end.line, b.end.column, b.statements, count)
		}
	}
	return out.Flush()
}

// parseProfile reads a profile. locate returns the path of a file on disk, or "" for a file to leave out.
func parseProfile(text string, locate func(name string) string) (Profile, error) {
	p := Profile{}
	_, text, _ = strings.Cut(text, "\n") // the mode
	for line := range strings.Lines(text) {
		var b block
		colon, count := strings.LastIndexByte(line, ':'), 0
		_, err := fmt.Sscanf(line[colon+1:], blockFormat, &b.start.line, &b.start.column, &b.end.line, &b.end.column, &b.statements, &count)
		if err != nil || colon < 0 {
			return nil, fmt.Errorf("%q is not a line of a coverage profile", line)
		}
		name := line[:colon]
		if p[name] == nil {
			p[name] = &file{path: locate(name)}
		}
		b.reached = count > 0
		p[name].blocks = append(p[name].blocks, b)
	}
	maps.DeleteFunc(p, func(_ string, f *file) bool { return f.path == "" })
	return p, nil
}
