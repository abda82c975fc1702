package report

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// Long texts are cut, but never what they prove.

// excerpt is brief, but shows each place of a long text in which a value is that the story follows.
func (s *story) excerpt(text string, most int) string {
	if utf8.RuneCountInString(text) <= most {
		return text
	}
	const around = 24 // bytes
	short := strings.TrimSuffix(brief(text, most), "…")
	shown := len(short)
	for _, tr := range s.evidence() {
		for from := shown; ; {
			i := strings.Index(text[from:], tr.value)
			if i < 0 {
				break
			}
			begin, end := from+i, from+i+len(tr.value)
			if begin >= shown {
				before, after := text[max(shown, begin-around):begin], text[begin:min(len(text), end+around)]
				if _, whole, ok := strings.Cut(before, " "); ok {
					before = whole
				}
				if i := strings.LastIndex(after, " "); i > len(tr.value) {
					after = after[:i]
				}
				short += "… " + strings.ToValidUTF8(before+after, "")
				shown = begin + len(after)
			}
			from = end
		}
	}
	if shown < len(text) {
		short += "…"
	}
	return short
}

// describeDifference says where two long values in a text differ, what was read and what should have been: a reader would not find it. It is
// empty where there are no two.
func describeDifference(text string) string {
	const long = 60
	if strings.Contains(text, `\"`) { // a quoted line of output with quotes of its own is one value
		return ""
	}
	var values []string
	for i, part := range strings.Split(text, `"`) {
		if i%2 == 1 {
			values = append(values, part)
		}
	}
	if len(values) < 2 || len(values[0]) < long && len(values[1]) < long {
		return ""
	}
	pieces := func(value string) []string {
		return strings.FieldsFunc(value, func(r rune) bool { return strings.ContainsRune("; ,", r) })
	}
	a, b := pieces(values[0]), pieces(values[1])
	i := 0
	for i < len(a) && i < len(b) && a[i] == b[i] {
		i++
	}
	piece := func(list []string) string {
		if i < len(list) {
			return brief(list[i], mostChange)
		}
		return "missing"
	}
	if i == len(a) && i == len(b) {
		return ""
	}
	return fmt.Sprintf("The values first differ at element %d, which is %s in one and %s in the other", i+1, piece(a), piece(b))
}
