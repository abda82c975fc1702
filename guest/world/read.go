package world

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/guest/maelstrom"
)

// Read reads a world from a file.
func Read(file string) (*World, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	w := &World{Name: filepath.ToSlash(filepath.Clean(file)), Folder: filepath.Dir(file)}
	d := yaml.NewDecoder(bytes.NewReader(data))
	d.KnownFields(true)
	if err = d.Decode(w); errors.Is(err, io.EOF) {
		err = errors.New("it is empty")
	}
	if err == nil {
		err = w.Check()
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, plain(err))
	}
	return w, nil
}

var unknownField = regexp.MustCompile(`field (\S+) not found in type \w+\.(\w+)`)

// plain is an error of the YAML library in words that need no knowledge of Go: its first complaint.
func plain(err error) error {
	var list *yaml.TypeError
	if !errors.As(err, &list) {
		return errors.New(strings.TrimPrefix(err.Error(), "yaml: "))
	}
	text := list.Errors[0]
	if m := unknownField.FindStringSubmatch(text); m != nil {
		text = strings.Replace(text, m[0], fmt.Sprintf("there is no %q here", m[1]), 1)
	}
	return errors.New(text)
}

// complain is an error at a place of the file.
func complain(n *yaml.Node, format string, args ...any) error {
	return fmt.Errorf("line %d: %s", n.Line, fmt.Sprintf(format, args...))
}

// Words are a list, or a text that is split at its spaces.
type Words []string

// UnmarshalYAML implements yaml.Unmarshaler.
func (w *Words) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		*w = strings.Fields(n.Value)
		return nil
	}
	return n.Decode((*[]string)(w))
}

// Tags are build tags: a list, or a text with spaces or commas.
type Tags []string

// UnmarshalYAML implements yaml.Unmarshaler.
func (t *Tags) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		*t = strings.FieldsFunc(n.Value, func(c rune) bool { return c == ' ' || c == ',' })
		return nil
	}
	return n.Decode((*[]string)(t))
}

// String is how the go command wants them.
func (t Tags) String() string { return strings.Join(t, ",") }

// Size is a number of bytes, such as 256MB.
type Size int64

// UnmarshalYAML implements yaml.Unmarshaler.
func (s *Size) UnmarshalYAML(n *yaml.Node) error {
	text := strings.ToUpper(strings.ReplaceAll(n.Value, " ", ""))
	for i, unit := range []string{"K", "M", "G"} {
		for _, suffix := range []string{unit + "IB", unit + "B", unit} {
			if number, ok := strings.CutSuffix(text, suffix); ok {
				v, err := strconv.ParseInt(number, 10, 32)
				*s = Size(v << (10 * (i + 1)))
				if err != nil || v <= 0 {
					return complain(n, "%q is no size: write 256MB", n.Value)
				}
				return nil
			}
		}
	}
	return complain(n, "%q is no size: write 256MB", n.Value)
}

// Nodes are the nodes of a world: n1, n2 and so on, or with names of their own.
type Nodes []Node

// Count returns so many nodes that differ in nothing but their names.
func Count(n int) Nodes {
	nodes := make(Nodes, n)
	for i := range nodes {
		nodes[i] = Node{Name: fmt.Sprintf("n%d", i+1), counted: true}
	}
	return nodes
}

const mostNodes = 255

// UnmarshalYAML implements yaml.Unmarshaler.
func (l *Nodes) UnmarshalYAML(n *yaml.Node) error {
	switch n.Kind {
	case yaml.ScalarNode:
		count, err := strconv.Atoi(n.Value)
		if err != nil || count < 1 || count > mostNodes {
			return complain(n, "%q is no number of nodes from 1 to %d", n.Value, mostNodes)
		}
		*l = Count(count)
		return nil
	case yaml.MappingNode:
		for i := 0; i < len(n.Content); i += 2 {
			node := Node{Name: n.Content[i].Value}
			if slices.ContainsFunc(*l, func(o Node) bool { return o.Name == node.Name }) {
				return complain(n.Content[i], "there are two nodes %q", node.Name)
			}
			if err := decodeStrictly(n.Content[i+1], &node); err != nil {
				return err
			}
			*l = append(*l, node)
		}
		return nil
	}
	return complain(n, "nodes are a number, or names with what each has: {n1: {args: -first}, n2: {}}")
}

// decodeStrictly refuses fields that v does not have, which yaml.Node.Decode would pass over.
func decodeStrictly(n *yaml.Node, v any) error {
	text, err := yaml.Marshal(n)
	if err != nil {
		return err
	}
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	if err := d.Decode(v); err != nil && !errors.Is(err, io.EOF) {
		return complain(n, "%s", strings.TrimPrefix(plain(err).Error(), "line 1: "))
	}
	return nil
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (p *Pattern) UnmarshalYAML(n *yaml.Node) (err error) {
	if p.Regexp, err = regexp.Compile(n.Value); err != nil {
		return complain(n, "%v", err)
	}
	return nil
}

// Maelstrom is a workload's name, or that with more.
type Maelstrom struct{ maelstrom.Test }

// UnmarshalYAML implements yaml.Unmarshaler.
func (m *Maelstrom) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		m.Workload = n.Value
		return nil
	}
	return decodeStrictly(n, &m.Test)
}

// Statuses are those of HTTP: one, or a list.
type Statuses []int

// UnmarshalYAML implements yaml.Unmarshaler.
func (s *Statuses) UnmarshalYAML(n *yaml.Node) error {
	list := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		list = n.Content
	}
	for _, n := range list {
		status, err := strconv.Atoi(n.Value)
		if err != nil || status < 100 || status > 599 {
			return complain(n, "%q is no status of HTTP, such as 503", n.Value)
		}
		*s = append(*s, status)
	}
	return nil
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (r *Request) UnmarshalYAML(n *yaml.Node) error {
	text := n.Value
	if n.Kind == yaml.MappingNode {
		var long struct {
			Request string
			Header  map[string]string
			Body    string
			Answer  string
		}
		if err := decodeStrictly(n, &long); err != nil {
			return err
		}
		text, r.Header, r.Body, r.Answer = long.Request, long.Header, long.Body, long.Answer
	}
	method, path, ok := strings.Cut(text, " ")
	if !ok || !strings.HasPrefix(path, "/") {
		return complain(n, "%q is no request, such as PUT /keys/{key}", text)
	}
	r.Method, r.Path = method, path
	return nil
}
