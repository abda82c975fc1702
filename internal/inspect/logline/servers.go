package logline

import (
	"regexp"
	"strings"
)

var (
	// redisPrefix matches "7:M 01 Jan 2000 00:00:00.012 * ", whose last character is the level.
	redisPrefix = regexp.MustCompile(`^\d+:[MSCX] \d\d [A-Z][a-z]{2} \d{4} [\d:.]+ ([-.*#]) `)
	// postgresPrefix matches "2000-01-01 00:00:00.012 UTC [7] LOG:  ", also with Debian's "user@database".
	postgresPrefix = regexp.MustCompile(`^\d{4}-\d\d-\d\d [\d:.]+ \S+ \[\d+\] (?:\S*@\S* )?([A-Z]+):  `)
	pythonLevel    = regexp.MustCompile(`^(DEBUG|INFO|WARNING|ERROR|CRITICAL):[\w.]+:`)
	// goSignal matches the first line that the Go runtime prints for a fatal signal in C code.
	goSignal = regexp.MustCompile(`^SIG(?:SEGV|BUS|ILL|FPE|TRAP|ABRT|SYS): [a-z -]+$`)
)

var redisLevels = map[string]Level{".": Debug, "-": Debug, "*": Info, "#": Warn}

// matchServerLevel returns the level of a line in the format of Redis, PostgreSQL or Python.
func matchServerLevel(text string) Level {
	if m := redisPrefix.FindStringSubmatch(text); m != nil {
		return redisLevels[m[1]]
	}
	if m := postgresPrefix.FindStringSubmatch(text); m != nil {
		if level := levels[strings.ToLower(m[1])]; level != None {
			return level
		}
		return Info // LOG, and continuations such as DETAIL
	}
	return matchLevel(pythonLevel, text)
}

// TrimServerPrefix removes the process and the time from a line of Redis or PostgreSQL. Masking their digits would leave the month
// or the time zone.
func TrimServerPrefix(text string) string {
	if at := postgresPrefix.FindStringSubmatchIndex(text); at != nil {
		return text[at[2]:]
	}
	return text[len(redisPrefix.FindString(text)):]
}

// BeginsGoCrash reports whether a line is the first that the Go runtime prints when it ends a program.
func BeginsGoCrash(text string) bool {
	return strings.HasPrefix(text, "panic: ") || strings.HasPrefix(text, "fatal error: ") ||
		strings.HasPrefix(text, "SIG") && goSignal.MatchString(text)
}
