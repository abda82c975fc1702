// Package logline parses a line of a program's output into its level and its template.
//
// It knows the text and JSON formats of slog, zap, zerolog, logrus and hclog, those of glog and klog, bracketed levels such as
// NATS's [ERR], those of Redis, PostgreSQL and Python, and panics.
// The HTML report mirrors LevelOf in report/page/loglevel.js; both are tested on testdata/levels.txt.
package logline

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Level is the severity of a line. Greater levels are more severe.
type Level uint8

const (
	None  Level = iota // the line names no level
	Debug              // also trace
	Info
	Warn
	Error
	Fatal // also panics
)

func (l Level) String() string {
	return [...]string{"", "debug", "info", "warn", "error", "fatal"}[l]
}

// MarshalText implements encoding.TextMarshaler.
func (l Level) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

var levels = map[string]Level{
	"trace": Debug, "trac": Debug, "trc": Debug, "debug": Debug, "debu": Debug, "dbg": Debug,
	"info": Info, "inf": Info, "notice": Info,
	"warn": Warn, "warning": Warn, "wrn": Warn,
	"error": Error, "erro": Error, "err": Error,
	"fatal": Fatal, "fata": Fatal, "ftl": Fatal, "panic": Fatal, "pani": Fatal, "pnc": Fatal, "dpanic": Fatal, "critical": Fatal,
}

// ParseLevel returns the level of a name that a user has typed.
func ParseLevel(name string) (Level, error) {
	if l := levels[strings.ToLower(name)]; l != None {
		return l, nil
	}
	return None, fmt.Errorf("unknown level %q; choose one of debug, info, warn, error, fatal", name)
}

var (
	color       = regexp.MustCompile(`(?:\x1b|\\x1b)\[[0-9;]*m`) // raw, or escaped by a trace
	jsonLevel   = regexp.MustCompile(`"(?:level|@level|severity|lvl|L)": ?"([A-Za-z]+)`)
	logfmtLevel = regexp.MustCompile(`^(?:[\w.@]+=(?:"(?:[^"\\]|\\.)*"|[^" ]*) )*?(?:level|lvl)="?([A-Za-z]+)`)
	glogLevel   = regexp.MustCompile(`^([IWEF])\d{4} \d\d:\d\d:`)
	// A level among the first words: "[warn]", "ERROR+2", "ERRO[0003]", "Error:", or zap's "error" between tabs.
	wordLevel = regexp.MustCompile(`^(?:\[([A-Za-z]+)\]:?|([A-Z]+)(?:[+-]\d+|\[.*)?|([A-Za-z]+):)$`)
	zapLevel  = regexp.MustCompile(`^\d\S*\t([a-z]+)\t`)
)

// mostPrefixWords is how many words may precede a level: a name, a process ID, a date, a time and a source line.
const mostPrefixWords = 5

// LevelOf returns the level that a line states. Words in its message do not count.
func LevelOf(text string) Level {
	text = removeColors(text)
	switch {
	case strings.HasPrefix(text, "{"):
		return matchLevel(jsonLevel, text)
	case BeginsGoCrash(text):
		return Fatal
	case strings.Contains(text, "http: panic serving "):
		return Error
	}
	if m := glogLevel.FindStringSubmatch(text); m != nil {
		return Info + Level(strings.Index("IWEF", m[1]))
	}
	if l := max(matchLevel(logfmtLevel, text), matchLevel(zapLevel, text), matchServerLevel(text)); l != None {
		return l
	}
	words, names := 0, 0
	for word := range strings.FieldsSeq(text) {
		// After a name, "error:" is prose: "read error: EOF".
		if l := matchLevel(wordLevel, word); l != None && (names == 0 || word[0] == '[' || word == strings.ToUpper(word)) {
			return l
		}
		if !strings.ContainsAny(word, "0123456789") {
			names++
		}
		if words++; words > mostPrefixWords || names > 1 {
			break
		}
	}
	return None
}

func matchLevel(pattern *regexp.Regexp, text string) Level {
	m := pattern.FindStringSubmatch(text)
	if m == nil {
		return None
	}
	return levels[strings.ToLower(strings.Join(m[1:], ""))]
}

func removeColors(text string) string {
	if !strings.Contains(text, "[") {
		return text
	}
	return color.ReplaceAllString(text, "")
}

// Clean makes a line safe for a terminal. It removes colors, keeps tabs, writes other unprintable characters as Go escapes, and
// replaces invalid UTF-8.
func Clean(text string) string {
	var b strings.Builder
	for _, r := range removeColors(strings.TrimSuffix(text, "\r")) {
		if r == '\t' || strconv.IsPrint(r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}

// runnerCommand matches a workflow command of GitHub Actions, whose runner ignores indentation and also ends lines at a CR.
var runnerCommand = regexp.MustCompile(`((?:^|[\r\n])[\s\v\x{85}\pZ]*)(::[A-Za-z-]+(?: [^\r\n]*)?::)`)

// EscapeCommands puts a backslash before each line of a program's output that a CI runner would obey, such as "::error::text".
func EscapeCommands(text string) string {
	if !strings.Contains(text, "::") {
		return text
	}
	return runnerCommand.ReplaceAllString(text, `$1\$2`)
}

// tabbed matches the lines whose \t in a trace is surely a tab: those of a stack, and of zap's console format.
var tabbed = regexp.MustCompile(`^(?:\d[^ \\]*)?\\t`)

// FromTrace is Clean for a line that a trace has escaped.
func FromTrace(text string) string {
	if text = removeColors(strings.TrimSuffix(text, `\r`)); tabbed.MatchString(text) {
		head, _, _ := strings.Cut(text, `"`)
		text = strings.ReplaceAll(head, `\t`, "\t") + text[len(head):]
	}
	return Clean(text) // a trace from elsewhere may hold anything
}
