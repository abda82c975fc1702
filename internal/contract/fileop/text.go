package fileop

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/wording"
)

// A trace stores events as text, so the wording here belongs to the file format: Parse must go on reading it.

const (
	allFiles    = "all files"
	deletedMark = " (deleted)" // as in /proc/self/fd
)

// String describes the event in one printable line:
//
//	write index: 5 bytes at offset 0, at store.go:41
//	sync index failed: input/output error, at store.go:44
//	index: 5 unsynced bytes lost, written at store.go:41, never synced
func (e Event) String() string {
	if e.Lost {
		return e.describeLoss()
	}
	text := string(e.Op) + " " + Quote(e.Path)
	if e.Deleted {
		text += deletedMark
	}
	switch e.Op {
	case Rename:
		text += " to " + Quote(e.To)
	case Truncate:
		text += " to " + wording.Plural(e.Bytes, "byte")
	case Write, Allocate, Deallocate, Evict:
		text += fmt.Sprintf(": %s at offset %d", wording.Plural(e.Bytes, "byte"), e.Offset)
	}
	if e.Discarded > 0 {
		text += ", discarding " + wording.Plural(e.Discarded, "byte")
	}
	return text + optional(" failed: ", e.Err) + optional(", at ", e.Site) + optional(", but ", e.Why)
}

func (e Event) describeLoss() string {
	path, loss, verb := e.Path, "", ""
	switch e.Op {
	case Create:
		if loss, verb = "creation lost", "created"; e.Bytes > 0 {
			loss += " with its " + wording.Plural(e.Bytes, "byte")
		}
	case Rename:
		path, loss, verb = e.To, "rename from "+Quote(e.Path)+" lost", "renamed"
	case Remove:
		loss, verb = "removal lost", "removed"
	case Truncate:
		loss, verb = "truncation to "+wording.Plural(e.Bytes, "byte")+" lost", "truncated"
	default:
		if loss, verb = wording.Plural(e.Bytes+e.Survived, "unsynced byte")+" lost", "written"; e.Survived > 0 {
			loss = fmt.Sprintf("%d of %s", e.Bytes, loss)
		}
		if e.Offset > 0 {
			loss += fmt.Sprintf(" from offset %d", e.Offset)
		}
		if e.Torn {
			loss += " in a torn write"
		}
	}
	return Quote(path) + ": " + loss + optional(", "+verb+" at ", e.Site) + ", " + e.Why
}

func optional(prefix, text string) string {
	if text == "" {
		return ""
	}
	return prefix + text
}

// Quote returns a path as events print it: in quotes, unless it is plain.
func Quote(path string) string {
	special := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`",:\`, r) }
	switch {
	case path == "":
		return allFiles
	case strings.ContainsFunc(path, special) || path == "all":
		return strconv.Quote(path)
	}
	return path
}

const pathPattern = `(` + allFiles + `|"(?:[^"\\]|\\.)*"|[^ ",:]+)`

var (
	operationText = regexp.MustCompile(`^([a-z]+) ` + pathPattern + `(` + regexp.QuoteMeta(deletedMark) + `)?` +
		`(?: to (\d+) bytes?| to ` + pathPattern + `|: (\d+) bytes? at offset (\d+))?` +
		`(?:, discarding (\d+) bytes?)?(?: failed: ([^,]+))?(?:, at (.+:\d+))?(?:, but (.+))?$`)
	lossText = regexp.MustCompile(`^` + pathPattern + `: (?:(creation|removal|rename|truncation)(?: from ` + pathPattern + `| to (\d+) bytes?)?|` +
		`(?:(\d+) of )?(\d+) unsynced bytes?) lost(?: with its (\d+) bytes?)?(?: from offset (\d+))?( in a torn write)?(?:, \w+ at (.+:\d+))?, ([^,]+)$`)
	lostOps = map[string]Op{"": Write, "creation": Create, "removal": Remove, "rename": Rename, "truncation": Truncate}
)

// Parse is the inverse of String. It fails for a text that a trace has cut short.
func Parse(text string) (Event, bool) {
	if m := operationText.FindStringSubmatch(text); m != nil {
		return Event{
			Op: Op(m[1]), Path: unquote(m[2]), Deleted: m[3] != "", To: unquote(m[5]), Bytes: number(m[4] + m[6]), Offset: number(m[7]),
			Discarded: number(m[8]), Err: m[9], Site: m[10], Why: m[11],
		}, true
	}
	m := lossText.FindStringSubmatch(text)
	if m == nil {
		return Event{}, false
	}
	e := Event{
		Lost: true, Op: lostOps[m[2]], Path: unquote(m[1]), Bytes: number(m[4] + m[6] + m[7]), Offset: number(m[8]),
		Torn: m[9] != "", Site: m[10], Why: m[11],
	}
	if m[5] != "" {
		e.Bytes, e.Survived = number(m[5]), e.Bytes-number(m[5])
	}
	if e.Op == Rename {
		e.Path, e.To = unquote(m[3]), e.Path
	}
	return e, true
}

func unquote(text string) string {
	if path, err := strconv.Unquote(text); err == nil && text[0] == '"' || text == allFiles {
		return path
	}
	return text
}

func number(digits string) int64 {
	n, _ := strconv.ParseInt(digits, 10, 64) // an absent part counts as 0
	return n
}
