package world

import (
	"regexp"
	"strings"
)

var (
	// variableWord is a word with a digit in it (a time, an index, a node, a value), or a single letter (a key).
	variableWord = regexp.MustCompile(`[\pL_]*\pN[\pL\pN_]*|\b[a-zA-Z]\b`)
	variableRun  = regexp.MustCompile(`#(?:[^\pL#]*#)+`)
)

// symptomOf reduces an error line to the part that is the same each time that it is printed: "2000/01/01 00:00:12 key a: lost v17"
// becomes "key #: lost #".
func symptomOf(line string) string {
	const most = 100 // the end of a long line is mostly a dump of values
	line, _, _ = strings.Cut(line, "\n")
	line = variableRun.ReplaceAllString(variableWord.ReplaceAllString(line, "#"), "#")
	line = strings.Join(strings.Fields(strings.TrimLeft(line, "#: \t")), " ")
	return strings.ToValidUTF8(line[:min(len(line), most)], "")
}
