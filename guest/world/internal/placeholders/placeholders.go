// Package placeholders fills in {name} and {list:template} in the arguments, variables and files of a cluster spec. It is no
// template language: text in braces that means nothing to it, such as JSON, stays as it is.
package placeholders

import (
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// Scope says what placeholders mean.
type Scope struct {
	// Value returns the text for {name}.
	Value func(name string) (text string, ok bool)
	// List returns the items for {name:template}. Each fills in the template, and the results are joined by commas, or by SEPARATOR
	// in {name:template|SEPARATOR}. It may be nil.
	List func(name string) (items []Scope, ok bool)
}

// Expand returns text with its placeholders filled in. What they are replaced by is not expanded again.
func (s Scope) Expand(text string) string {
	var b strings.Builder
	for {
		start := strings.IndexByte(text, '{')
		if start < 0 {
			return b.String() + text
		}
		b.WriteString(text[:start])
		filled, length := s.expandFirst(text[start:])
		b.WriteString(filled)
		text = text[start+length:]
	}
}

// expandFirst expands the placeholder that text begins with, and returns its length. Any other brace stands for itself.
func (s Scope) expandFirst(text string) (filled string, length int) {
	end := 1 + strings.IndexAny(text[1:], "{}: \n")
	name := text[1:max(end, 1)]
	switch {
	case text[end] == '}':
		if value, ok := s.Value(name); ok {
			return value, end + 1
		}
	case text[end] == ':' && s.List != nil:
		items, ok := s.List(name)
		if !ok {
			break
		}
		if body, ok := cutTemplate(text[end+1:]); ok {
			return expandList(items, body), end + len(body) + 2
		}
	}
	return "{", 1
}

// cutTemplate returns text up to the brace that closes a list. A template has a placeholder and does not begin with a blank, which
// tells it from a mapping in YAML.
func cutTemplate(text string) (body string, ok bool) {
	depth := 0
	for i, c := range text {
		switch {
		case c == '{':
			depth++
		case c == '}' && depth > 0:
			depth--
		case c == '}':
			return text[:i], text[0] != ' ' && strings.Contains(text[:i], "{")
		}
	}
	return "", false
}

func expandList(items []Scope, template string) string {
	separator := ","
	if bar := strings.LastIndexByte(template, '|'); bar > strings.LastIndexByte(template, '}') {
		template, separator = template[:bar], template[bar+1:]
	}
	return collect.Join(items, separator, func(item Scope) string { return item.Expand(template) })
}
