package world

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/guest/maelstrom"
	"github.com/seedbed-sim/seedbed/guest/world/internal/shellwords"
	"github.com/seedbed-sim/seedbed/guest/world/internal/yamlform"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// Read reads a world from a file. An error names the file, the line and the field.
func Read(file string) (*World, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	w := &World{Name: filepath.ToSlash(filepath.Clean(file)), Folder: filepath.Dir(file)}
	if err := w.decode(data); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if err := w.Check(); err != nil {
		return nil, err
	}
	return w, nil
}

func (w *World) decode(data []byte) error {
	root, err := yamlform.Parse(data)
	if err != nil {
		return err
	}
	if root == nil {
		return errors.New(`the file is empty; it needs at least the lines "program: ./cmd/server" and "nodes: 3"`)
	}
	if w.lines, err = worldForm().Validate(root); err != nil {
		return err
	}
	return root.Decode(w)
}

// validateNode returns a node with its aliases expanded, if it has the form. Read has checked that already, but the UnmarshalYAML
// methods may be called without it.
func validateNode(n *yaml.Node, f form) (*yaml.Node, error) {
	n, err := yamlform.Expand(n)
	if err == nil {
		_, err = f.Validate(n)
	}
	return n, err
}

// Words are a list, or a text that is split at spaces, with quotes as in a shell.
type Words []string

// UnmarshalYAML implements yaml.Unmarshaler.
func (w *Words) UnmarshalYAML(n *yaml.Node) (err error) {
	if n.Kind == yaml.ScalarNode {
		*w, err = shellwords.Split(n.Value)
		return err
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
func (s *Size) UnmarshalYAML(n *yaml.Node) error { return s.Set(n.Value) }

// Set parses a size such as 256MB.
func (s *Size) Set(text string) (err error) {
	*s, err = parseSize(text)
	return err
}

func parseSize(text string) (Size, error) {
	compact := strings.ToUpper(strings.ReplaceAll(text, " ", ""))
	for i, unit := range []string{"K", "M", "G"} {
		for _, suffix := range []string{unit + "IB", unit + "B", unit} {
			number, ok := strings.CutSuffix(compact, suffix)
			if v, err := strconv.ParseInt(number, 10, 32); ok && err == nil && v > 0 {
				return Size(v << (10 * (i + 1))), nil
			}
		}
	}
	return 0, fmt.Errorf("%q is not a size, which is a whole number followed by KB, MB or GB", text)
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
	n, err := validateNode(n, nodesForm())
	if err != nil {
		return err
	}
	if n.Kind == yaml.ScalarNode {
		var count int
		err := n.Decode(&count)
		*l = Count(count)
		return err
	}
	for pair := range slices.Chunk(n.Content, 2) { // a map would lose the order
		node := Node{Name: pair[0].Value}
		if err := pair[1].Decode(&node); err != nil {
			return err
		}
		*l = append(*l, node)
	}
	return nil
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (p *Pattern) UnmarshalYAML(n *yaml.Node) (err error) {
	p.Regexp, err = regexp.Compile(n.Value)
	return err
}

// Maelstrom is a workload's name, or that with more.
type Maelstrom struct{ maelstrom.Test }

// UnmarshalYAML implements yaml.Unmarshaler.
func (m *Maelstrom) UnmarshalYAML(n *yaml.Node) error {
	n, err := validateNode(n, maelstromForm())
	switch {
	case err != nil:
		return err
	case n.Kind == yaml.ScalarNode:
		m.Workload = n.Value
		return nil
	}
	return n.Decode(&m.Test)
}

// Statuses are those of HTTP: one, or a list.
type Statuses []int

// UnmarshalYAML implements yaml.Unmarshaler.
func (s *Statuses) UnmarshalYAML(n *yaml.Node) error {
	n, err := validateNode(n, statusesForm())
	if err != nil {
		return err
	}
	return decodeOneOrMany(n, (*[]int)(s))
}

// PanicRules say which panics are no finding: true for all, one rule, or a list.
type PanicRules []PanicRule

// UnmarshalYAML implements yaml.Unmarshaler.
func (p *PanicRules) UnmarshalYAML(n *yaml.Node) error {
	n, err := validateNode(n, panicsForm())
	if err != nil {
		return err
	}
	if n.Kind != yaml.ScalarNode {
		return decodeOneOrMany(n, (*[]PanicRule)(p))
	}
	var all bool
	if err = n.Decode(&all); all {
		*p = PanicRules{{}}
	}
	return err
}

func decodeOneOrMany[T any](n *yaml.Node, list *[]T) error {
	if n.Kind != yaml.SequenceNode {
		n = &yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{n}}
	}
	if len(n.Content) == 0 { // an empty list is the same as none, which may stand for a default
		return nil
	}
	return n.Decode(list)
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (r *Request) UnmarshalYAML(n *yaml.Node) error {
	n, err := validateNode(n, requestForm())
	if err != nil {
		return err
	}
	long := struct {
		Request string
		Header  map[string]string
		Body    string
		Answer  yaml.Node
	}{Request: n.Value}
	if n.Kind == yaml.MappingNode {
		if err := n.Decode(&long); err != nil {
			return err
		}
	}
	r.Method, r.Path, _ = strings.Cut(long.Request, " ")
	r.Header, r.Body = long.Header, long.Body
	if long.Answer.Kind == yaml.MappingNode {
		return long.Answer.Decode(&r.Extract)
	}
	return long.Answer.Decode(&r.Answer)
}

// UnmarshalYAML implements yaml.Unmarshaler. It accepts lists for the fields that are a string or a map in Go.
func (c *Clients) UnmarshalYAML(n *yaml.Node) error {
	n, err := validateNode(n, clientsForm())
	if err != nil {
		return err
	}
	plain, named := *n, []string(nil)
	plain.Content = nil
	for pair := range slices.Chunk(n.Content, 2) {
		key, value := pair[0], pair[1]
		items := collect.Map(value.Content, func(item *yaml.Node) string { return item.Value })
		switch isList := value.Kind == yaml.SequenceNode; {
		case isList && key.Value == "operations":
			named = items
			continue
		case isList && (key.Value == "model" || key.Value == "consistency"):
			value = &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: strings.Join(items, ",")}
		}
		plain.Content = append(plain.Content, key, value)
	}
	type fields Clients // has no UnmarshalYAML
	if err := plain.Decode((*fields)(c)); err != nil {
		return err
	}
	if len(named) > 0 {
		c.Operations = map[string]Request{}
	}
	for _, name := range named {
		c.Operations[name] = Request{}
	}
	return nil
}
