package yamlform

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/internal/base/charset"
)

// Parse returns the only document of a file, with aliases and merge keys expanded. It returns nil for a file without content.
func Parse(data []byte) (*yaml.Node, error) {
	data = charset.Decode(data)
	documents, err := parseDocuments(data)
	switch {
	case err != nil:
		return nil, explainSyntax(data, err)
	case len(documents) == 0:
		return nil, nil
	case len(documents) > 1:
		return nil, &Error{Line: documents[1].Line, Text: `a second YAML document begins here; remove the "---", or move the rest to a file of its own`}
	}
	return Expand(documents[0].Content[0])
}

// parseDocuments skips empty documents, such as the one after a trailing "---".
func parseDocuments(data []byte) (documents []*yaml.Node, err error) {
	for d := yaml.NewDecoder(bytes.NewReader(data)); ; {
		document := &yaml.Node{}
		switch err := d.Decode(document); {
		case errors.Is(err, io.EOF):
			return documents, nil
		case err != nil:
			return nil, err
		case len(document.Content) > 0 && !isEmpty(document.Content[0]):
			documents = append(documents, document)
		}
	}
}

// mostNodes bounds a document after expansion: a few nested aliases can describe billions of values.
const mostNodes = 100_000

// Expand returns a copy of a node in which aliases and merge keys (<<) are replaced by the values that they stand for.
func Expand(n *yaml.Node) (*yaml.Node, error) {
	return (&expander{open: map[*yaml.Node]bool{}}).expand(n)
}

type expander struct {
	nodes int
	open  map[*yaml.Node]bool // the ancestors of the current node
}

func (e *expander) expand(n *yaml.Node) (*yaml.Node, error) {
	if e.nodes++; e.nodes > mostNodes {
		return nil, &Error{Line: n.Line, Text: fmt.Sprintf("the document has more than %d values once its aliases are expanded", mostNodes)}
	}
	if n.Kind == yaml.AliasNode {
		if e.open[n.Alias] {
			return nil, &Error{Line: n.Line, Text: fmt.Sprintf("the alias *%s is inside its own anchor; refer to an earlier value", n.Value)}
		}
		return e.expand(n.Alias)
	}
	e.open[n] = true
	defer delete(e.open, n)
	expanded := *n
	expanded.Anchor, expanded.Content = "", make([]*yaml.Node, len(n.Content))
	for i, child := range n.Content {
		var err error
		if expanded.Content[i], err = e.expand(child); err != nil {
			return nil, err
		}
	}
	if n.Kind == yaml.MappingNode {
		return &expanded, applyMerges(&expanded)
	}
	return &expanded, nil
}

// applyMerges replaces merge keys by the pairs that they bring, in place: the order of keys may matter to the caller.
func applyMerges(n *yaml.Node) error {
	taken := map[string]bool{}
	for pair := range slices.Chunk(n.Content, 2) {
		taken[pair[0].Value] = true
	}
	var content []*yaml.Node
	for pair := range slices.Chunk(n.Content, 2) {
		if pair[0].ShortTag() != "!!merge" {
			content = append(content, pair...)
			continue
		}
		sources := []*yaml.Node{pair[1]}
		if pair[1].Kind == yaml.SequenceNode {
			sources = pair[1].Content
		}
		for _, source := range sources {
			if source.Kind != yaml.MappingNode {
				return &Error{pair[0].Line, "<<", "expected a mapping to merge, found " + describe(source) + "; for example: <<: *defaults"}
			}
			for merged := range slices.Chunk(source.Content, 2) {
				if !taken[merged[0].Value] {
					taken[merged[0].Value] = true
					content = append(content, merged...)
				}
			}
		}
	}
	n.Content = content
	return nil
}

var (
	keyOfLine     = regexp.MustCompile(`^[\s-]*([\w.-]+):(?:\s+(.*))?$`)
	unknownAnchor = regexp.MustCompile(`unknown anchor '(.*)' referenced`)
	spacelessKey  = regexp.MustCompile(`^\s*([\w.-]+)(?::|\s*=\s*|\s+)(\S.*)$`)
)

// explainSyntax replaces an error of the parser, whose line is often that of the enclosing block. The faulty line is the one after
// the longest prefix that parses.
func explainSyntax(data []byte, cause error) error {
	lines := bytes.SplitAfter(data, []byte("\n"))
	const mostTried = 2000 // each try parses the prefix again
	good := min(len(lines)-1, mostTried)
	for ; good > 0; good-- {
		if _, err := parseDocuments(bytes.Join(lines[:good], nil)); err == nil {
			break
		}
	}
	// A key without its colon is still a valid scalar by itself, or continues one: the parser stumbles a line later.
	if good > 0 && lacksColon(string(lines[good-1])) && keyOfLine.Match(bytes.TrimSpace(lines[good])) {
		good--
	}
	line := strings.TrimRight(string(lines[good]), "\r\n")
	e := &Error{Line: good + 1}
	value := strings.TrimLeft(line, " \t-")
	if m := keyOfLine.FindStringSubmatch(line); m != nil {
		e.Path, value = m[1], m[2]
	}
	e.Text = adviseOnSyntax(line, value, cause.Error())
	return e
}

func lacksColon(line string) bool {
	line = strings.TrimRight(line, "\r\n")
	return spacelessKey.MatchString(line) && !keyOfLine.MatchString(line) && !strings.HasPrefix(strings.TrimSpace(line), "-")
}

// adviseOnSyntax says what is wrong with a line, and how to write it. cause is the parser's message.
func adviseOnSyntax(line, value, cause string) string {
	indentation := line[:len(line)-len(strings.TrimLeft(line, " \t"))]
	quoted := "'" + strings.ReplaceAll(shorten(value), "'", "''") + "'"
	unclosed := strings.Count(value, "[")+strings.Count(value, "{") > strings.Count(value, "]")+strings.Count(value, "}")
	switch anchor := unknownAnchor.FindStringSubmatch(cause); {
	case !utf8.ValidString(line) || strings.Contains(cause, "control characters"):
		return "the line is not UTF-8 text; save the file as UTF-8"
	case strings.Contains(indentation, "\t"):
		return "the line is indented with a tab; indent with spaces"
	case anchor != nil:
		return fmt.Sprintf("the alias *%[1]s has no anchor; mark an earlier value with &%[1]s, or put this one in quotes", anchor[1])
	case strings.Contains(cause, "escape"):
		return `a backslash in double quotes starts an escape sequence; use single quotes, as in '\d+'`
	case lacksColon(line):
		m := spacelessKey.FindStringSubmatch(line)
		return fmt.Sprintf("a field needs a colon and a space; write %s: %s", m[1], shorten(m[2]))
	case strings.Contains(cause, "end of stream") || strings.Contains(cause, "document indicator"):
		return "a quote is not closed; write the value as 'one two'"
	case unclosed:
		return "a bracket is not closed, or a value inside needs quotes; write a list as [a, 'b {c}'] and a mapping as {a: 1, b: 'c {d}'}"
	case isFlowCollection(value):
		return "inside brackets, separate values with commas, and put a value that contains {}[],: in quotes, as in {get: 'GET /{key}'}"
	case value != "" && (strings.ContainsAny(value[:1], "{[@%`!&*|>\"',") || strings.Contains(value, ": ")):
		return "the value has characters with a meaning in YAML; put it in quotes: " + quoted
	}
	return "the indentation does not match the lines above; align the fields of one mapping, and put nothing after the colon of their parent"
}

var flowCollection = regexp.MustCompile(`^(\[.*\]|\{[^{}]*: .*\})\s*(#.*)?$`)

func isFlowCollection(value string) bool { return flowCollection.MatchString(value) }
