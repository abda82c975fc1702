// Package yamlform validates a YAML document against a declared form, and exports that form as a JSON Schema. Its errors name the
// line and the field, and show a correct example. It does not decode: the caller decodes the validated node with the YAML library.
package yamlform

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/wording"
)

// Form describes the values that one place of a document accepts: a scalar, a list, a mapping, or several of these. A field may
// also be empty, which is the same as leaving it out.
type Form struct {
	Example string // a correct value, in flow style

	Scalar *Scalar
	Items  *Form   // of a list
	Fields []Field // of a mapping with fixed keys
	Values *Form   // of a mapping with any keys
	// TypeKey makes Fields a choice of types for a mapping with any keys. A value names its type under this key; the default is
	// the value's own key.
	TypeKey string
}

// Scalar describes a single value.
type Scalar struct {
	// Check rejects a malformed value; nil accepts any.
	Check  func(n *yaml.Node) error
	Schema Schema // the same constraint, for editors
}

// Field is a key of a mapping.
type Field struct {
	Name     string
	Doc      string
	Required bool
	Form
}

// Error is a problem at one place of a document.
type Error struct {
	Line int    // 0 if unknown
	Path string // such as output[2].match; empty for the whole document
	Text string
}

func (e *Error) Error() string {
	text := e.Text
	if e.Path != "" {
		text = e.Path + ": " + text
	}
	if e.Line > 0 {
		text = fmt.Sprintf("line %d: %s", e.Line, text)
	}
	return text
}

// Lines maps the path of each value in a document to its line.
type Lines map[string]int

// Find returns the line of a path or, if the document does not have it, that of its closest ancestor.
func (l Lines) Find(path string) int {
	for path != "" && l[path] == 0 {
		path = path[:max(strings.LastIndexAny(path, ".["), 0)]
	}
	return l[path]
}

// extensionPrefix marks top-level keys that only hold anchors, as in Compose files.
const extensionPrefix = "x-"

// Validate checks a node without aliases, as Parse and Expand return it.
func (f *Form) Validate(n *yaml.Node) (Lines, error) {
	lines := Lines{"": n.Line}
	return lines, f.validate(n, "", lines)
}

func (f *Form) validate(n *yaml.Node, path string, lines Lines) error {
	switch {
	case n.Kind == yaml.ScalarNode && f.Scalar != nil:
		if f.Scalar.Check == nil {
			return nil
		}
		if err := f.Scalar.Check(n); err != nil {
			return f.reject(n, path, err.Error())
		}
		return nil
	case n.Kind == yaml.SequenceNode && f.Items != nil:
		return f.validateList(n, path, lines)
	case n.Kind == yaml.MappingNode && (f.Fields != nil || f.Values != nil):
		return f.validateMapping(n, path, lines)
	case f.Scalar != nil && isPlaceholder(n):
		text := fmt.Sprintf(`YAML reads {%[1]s} as a mapping; put it in quotes: "{%[1]s}"`, n.Content[0].Value)
		return &Error{n.Line, path, text}
	}
	return f.reject(n, path, fmt.Sprintf("expected %s, found %s", f.expected(), describe(n)))
}

func (f *Form) validateList(n *yaml.Node, path string, lines Lines) error {
	for i, item := range n.Content {
		at := fmt.Sprintf("%s[%d]", path, i)
		lines[at] = item.Line
		if isEmpty(item) { // the decoder would drop it without a word
			return f.Items.reject(item, at, "the item is empty")
		}
		if err := f.Items.validate(item, at, lines); err != nil {
			return err
		}
	}
	return nil
}

func (f *Form) validateMapping(n *yaml.Node, path string, lines Lines) error {
	present := map[string]bool{}
	for pair := range slices.Chunk(n.Content, 2) {
		key, value := pair[0], pair[1]
		at := join(path, key.Value)
		if key.Kind != yaml.ScalarNode {
			return f.reject(key, path, "expected a name as key, found "+describe(key))
		}
		if first := lines[at]; first > 0 {
			return &Error{key.Line, at, fmt.Sprintf("already set in line %d; keep one of the two", first)}
		}
		lines[at] = key.Line
		name := f.chooseField(key, value)
		form := f.formOf(name)
		switch {
		case form == nil && f.TypeKey != "":
			return &Error{key.Line, at, fmt.Sprintf("there is no %s %q; use one of %s as the name, or as the field %[1]s",
				f.TypeKey, shorten(name), strings.Join(f.fieldNames(), ", "))}
		case form == nil && path == "" && strings.HasPrefix(key.Value, extensionPrefix):
		case form == nil:
			return &Error{key.Line, at, "unknown field; the fields here are " + strings.Join(f.fieldNames(), ", ")}
		case !isEmpty(value):
			present[key.Value] = true
			if err := form.validate(value, at, lines); err != nil {
				return err
			}
		}
	}
	for _, field := range f.Fields {
		if field.Required && !present[field.Name] {
			return field.reject(n, join(path, field.Name), "missing")
		}
	}
	return nil
}

func (f *Form) chooseField(key, value *yaml.Node) string {
	if f.TypeKey != "" && value.Kind == yaml.MappingNode {
		for pair := range slices.Chunk(value.Content, 2) {
			if pair[0].Value == f.TypeKey && !isEmpty(pair[1]) {
				return pair[1].Value
			}
		}
	}
	return key.Value
}

func (f *Form) formOf(key string) *Form {
	if i := slices.Index(f.fieldNames(), key); i >= 0 {
		return &f.Fields[i].Form
	}
	return f.Values
}

func (f *Form) fieldNames() []string {
	return collect.Map(f.Fields, func(field Field) string { return field.Name })
}

// reject returns an error that ends with a correct value.
func (f *Form) reject(n *yaml.Node, path, problem string) error {
	example := f.Example
	if path != "" && !strings.HasSuffix(path, "]") {
		example = path[strings.LastIndexByte(path, '.')+1:] + ": " + example
	}
	return &Error{n.Line, path, problem + "; for example: " + example}
}

func (f *Form) expected() string {
	var kinds []string
	if f.Scalar != nil {
		kinds = append(kinds, "a single value")
	}
	if f.Items != nil {
		kinds = append(kinds, "a list")
	}
	if f.Fields != nil || f.Values != nil {
		kinds = append(kinds, "a mapping")
	}
	return strings.Join(kinds, " or ")
}

func describe(n *yaml.Node) string {
	switch n.Kind {
	case yaml.SequenceNode:
		return "a list"
	case yaml.MappingNode:
		return "a mapping"
	}
	return strconv.Quote(shorten(n.Value))
}

// shorten bounds text that an error quotes.
func shorten(text string) string {
	const most = 80
	return wording.Truncate(text, most)
}

func join(path, key string) string { return strings.TrimPrefix(path+"."+key, ".") }

func isEmpty(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// isPlaceholder recognises an unquoted {name}.
func isPlaceholder(n *yaml.Node) bool {
	return n.Kind == yaml.MappingNode && n.Style == yaml.FlowStyle && len(n.Content) == 2 && isEmpty(n.Content[1])
}
