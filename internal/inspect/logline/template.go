package logline

import (
	"regexp"
	"strings"
	"unicode"
)

// mostTemplateBytes cuts templates: the end of a long line is mostly a dump of values.
const mostTemplateBytes = 300

// Template reduces a line to the part that is the same each time that its statement runs. Numbers, times, addresses, IDs and
// single letters (mostly keys) become "#", and so do runs of them:
//
//	2000/01/01 00:00:12 [ERR] dial 10.0.0.2:4222: refused   →   [ERR] dial #: refused
func Template(text string) string {
	text = TrimServerPrefix(removeColors(text))
	var b []byte
	masked := -1 // the length of b after the latest mask, while no word has followed
	for text != "" && len(b) < mostTemplateBytes {
		start := strings.IndexFunc(text, isWordRune)
		if start < 0 {
			start = len(text)
		}
		end := len(text)
		if n := strings.IndexFunc(text[start:], func(r rune) bool { return !isWordRune(r) }); n >= 0 {
			end = start + n
		}
		gap, word := text[:start], text[start:end]
		switch text = text[end:]; {
		case !isVariable(word):
			b, masked = append(append(b, gap...), word...), -1
		case masked < 0:
			b = append(append(b, strings.TrimSuffix(gap, "-")...), '#')
			masked = len(b)
		}
	}
	template := strings.ToValidUTF8(string(b[:min(len(b), mostTemplateBytes)]), "")
	return strings.Join(strings.Fields(strings.TrimPrefix(template, "# ")), " ")
}

func isWordRune(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }

func isVariable(word string) bool {
	if len(word) == 1 || strings.ContainsFunc(word, unicode.IsDigit) {
		return true
	}
	const leastID = 8
	if len(word) < leastID {
		return false
	}
	// An ID may happen to have no digit. It is then hexadecimal, or has more capitals than a name in camel case.
	capitals := 0
	for _, r := range word {
		if unicode.IsUpper(r) {
			capitals++
		}
	}
	return strings.Trim(word, "abcdef") == "" || 3*capitals > len(word) && word != strings.ToUpper(word)
}

var timestamp = regexp.MustCompile(`^(?:\[\d+\] )?\d[\d/:.+TZ-]*[:/][\d/:.+TZ-]*(?:[AP]M)?(?: \d\d:[\d:.]+)?\s+|^time=(?:"[^"]*"|\S+) |"(?:time|ts|@timestamp|T)":(?:"[^"]*"|[\d.]+),`)

// TrimTime removes the program's own timestamp from a line.
func TrimTime(text string) string {
	if trimmed := TrimServerPrefix(text); trimmed != text {
		return trimmed
	}
	if at := timestamp.FindStringIndex(text); at != nil {
		return text[:at[0]] + text[at[1]:]
	}
	return text
}

var troubleWord = regexp.MustCompile(`(?i)\b(?:err|errors?|fail(?:s|ed|ure)?|cannot|can't|could not|unable|corrupt\w*|inconsistent|invalid|unexpected)\b`)

// SoundsLikeTrouble reports whether a line has a word such as "failed". It stands in for the level of lines that have none.
func SoundsLikeTrouble(text string) bool { return troubleWord.MatchString(text) }
