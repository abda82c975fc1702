package codecover

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"regexp"
	"strconv"
	"sync"
)

// Counters measure real programs. A program's own coverage runtime would write its counters at exit, which a crash never reaches.
// So each file gets an array of counters behind a unique marker, and the host reads them from the memory of every process that ends.
type Counters struct {
	Patterns
	profile Profile
	files   map[string]*file // by marker

	mu sync.Mutex // guards the blocks' reached
}

// A marker is this prefix and a hash of the file. It is text, since the linker splits data at runs of zeros.
const (
	markerPrefix = "seedbed.coverage"
	markerLength = len(markerPrefix) + 16
)

// NewCounters returns counters that record into a profile.
func NewCounters(patterns Patterns, profile Profile) *Counters {
	return &Counters{Patterns: patterns, profile: profile, files: map[string]*file{}}
}

// Instrument returns a source file with counters. annotate runs "go tool cover -mode=set" on it with the given -var. Of several
// versions of one file, the profile has the last: it can describe only one.
func (c *Counters) Instrument(name, path string, annotate func(variable string) ([]byte, error)) ([]byte, error) {
	variable := fmt.Sprintf("seedbedCover%.6x", sha256.Sum256([]byte(name)))
	annotated, err := annotate(variable)
	if err != nil {
		return nil, err
	}
	_, annotated, _ = bytes.Cut(annotated, []byte("\n")) // a //line directive with this machine's path
	source, tables, found := bytes.Cut(annotated, []byte("\nvar "+variable+" = struct"))
	blocks, ok := parseTables(string(tables))
	if !found || !ok {
		return nil, fmt.Errorf("%s: the output of go tool cover has an unknown format", name)
	}
	marker := fmt.Sprintf("%s%x", markerPrefix, sha256.Sum256(source))[:markerLength]
	if c.files[marker] == nil {
		c.files[marker] = &file{path: path, blocks: blocks}
	}
	c.profile[name] = c.files[marker]
	return fmt.Appendf(source, "\nvar %s = struct { Marker [%d]uint8; Count [%d]uint8 }{Marker: %#v}\n",
		variable, markerLength, len(blocks), [markerLength]byte([]byte(marker))), nil
}

// Rows of the tables that the cover tool appends: the lines and the packed columns of a block, and its number of statements.
var (
	positionRow  = regexp.MustCompile(`(?m)^\t\t(\d+), (\d+), (0x[0-9a-f]+),`)
	statementRow = regexp.MustCompile(`(?m)^\t\t(\d+), //`)
)

func parseTables(text string) (blocks []block, ok bool) {
	positions, statements := positionRow.FindAllStringSubmatch(text, -1), statementRow.FindAllStringSubmatch(text, -1)
	if len(positions) != len(statements) {
		return nil, false
	}
	parse := func(digits string) int {
		n, _ := strconv.ParseInt(digits, 0, 64) // the expressions match only numbers
		return int(n)
	}
	for i, row := range positions {
		columns := parse(row[3])
		blocks = append(blocks, block{
			start: position{parse(row[1]), columns & 0xffff}, end: position{parse(row[2]), columns >> 16}, statements: parse(statements[i][1]),
		})
	}
	return blocks, true
}

// Locate finds the counters in a program's initial memory. The function that it returns records those of a process, and is safe
// for concurrent use. A file that the linker has dropped has no counters, and stays unreached.
func (c *Counters) Locate(initial []byte) (record func(memory []byte)) {
	addresses := map[*file]int{}
	for rest := initial; ; rest = rest[1:] {
		i := bytes.Index(rest, []byte(markerPrefix))
		if i < 0 || i+markerLength > len(rest) {
			break
		}
		rest = rest[i:]
		if f := c.files[string(rest[:markerLength])]; f != nil {
			addresses[f] = len(initial) - len(rest) + markerLength
		}
	}
	return func(memory []byte) {
		c.mu.Lock()
		defer c.mu.Unlock()
		for f, at := range addresses {
			for i, count := range memory[at : at+len(f.blocks)] {
				f.blocks[i].reached = f.blocks[i].reached || count != 0
			}
		}
	}
}
