// Package wording counts and shortens things for messages. It does not make a string safe for a terminal.
package wording

import (
	"strconv"
	"strings"
)

// Plural returns a count with its noun: "1 fault", "3 faults".
func Plural[N int | int64](n N, noun string) string { return Count(n, noun, noun+"s") }

// Count is Plural for an irregular noun.
func Count[N int | int64](n N, singular, plural string) string {
	if n == 1 {
		return "1 " + singular
	}
	return strconv.FormatInt(int64(n), 10) + " " + plural
}

// Truncate replaces all after the first maxBytes by an ellipsis. It leaves no part of a character.
func Truncate(text string, maxBytes int) string {
	if len(text) <= maxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxBytes], "") + "…"
}
