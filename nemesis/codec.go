package nemesis

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/seedbed-sim/seedbed/sim"
)

// Codec is told the fields of a plan and of its faults. One description (Plan.fields and what it calls) is the JSON form: it
// serves to read, to write and to check. Values are checked each time, and set only where they are read, so goroutines can
// share a plan. After the first error nothing has an effect.
type Codec struct {
	in    *value // what is read; nil: out is written
	mute  bool   // nothing is written, either: values are checked, and that is all
	out   []byte
	depth int  // of out: open braces and brackets
	comma bool // out ends with an element

	plan *Plan      // the cluster that nodes and clients must belong to
	gone sim.NodeID // unless Nobody: must not be named, and is left out of the numbers that are written
	// named, unless nil, collects the nodes that are named.
	named *[]sim.NodeID

	file string
	path []step // of the value at hand
	err  error
}

// step is one step of a path: a field's name, or an index.
type step struct {
	name string // empty for an index
	i    int
}

// fail notes an error about the value at hand.
func (c *Codec) fail(format string, args ...any) {
	if c.err != nil {
		return
	}
	text := c.file + ": "
	for i, s := range c.path {
		switch {
		case s.name == "":
			text += fmt.Sprintf("[%d]", s.i)
		case i > 0:
			text += "." + s.name
		default:
			text += s.name
		}
	}
	if len(c.path) > 0 {
		text += ": "
	}
	c.err = errors.New(text + fmt.Sprintf(format, args...))
}

// within runs f on a part of the value at hand: v, when reading.
func (c *Codec) within(s step, v *value, f func()) {
	in := c.in
	c.in, c.path = v, append(c.path, s)
	f()
	c.in, c.path = in, c.path[:len(c.path)-1]
}

// object is a value with named fields, and no others.
func (c *Codec) object(fields func()) {
	if c.in == nil {
		c.open('{')
		fields()
		c.close('}')
		return
	}
	if !c.expect('{', "an object") {
		return
	}
	fields()
	for i, key := range c.in.keys {
		if !c.in.seen[i] {
			c.fail("unknown field %s", quote(key))
		}
	}
}

// field is a field that must be there.
func (c *Codec) field(name string, f func()) { c.maybe(name, true, f) }

// maybe is a field that is written if it is present, and read if it is there; the default is the zero value.
func (c *Codec) maybe(name string, present bool, f func()) {
	switch {
	case c.err != nil:
	case c.in != nil:
		v := c.in.take(name)
		if v == nil && present {
			c.within(step{name: name}, nil, func() { c.fail("missing") })
		}
		if v != nil {
			c.within(step{name: name}, v, f)
		}
	case present:
		if c.writes() {
			c.next(c.depth == 1)
			c.emitString(name)
			c.emit(": ")
		}
		c.within(step{name: name}, nil, f)
	}
}

// What follows is for the fields of faults. Each must be there in JSON, but for flags. Numbers of nodes are in the field "node"
// and in lists, and nowhere else: so pages can show them, whatever the kind.

// Target is whom an aimed fault strikes: one of the fields "node", "role" and "all".
func (c *Codec) Target(t *Target) {
	c.maybe("all", t.All, func() { c.flag(&t.All) })
	c.role(&t.Role)
	if !t.All && t.Role == "" {
		c.Node(&t.Node)
		return
	}
	several := func() { c.fail("the target must be exactly one of node, role and all") }
	c.maybe("node", false, several)
	if t.All && t.Role != "" {
		several()
	}
}

// Node is the field "node", a node of the cluster.
func (c *Codec) Node(id *sim.NodeID) { c.field("node", func() { c.node(id) }) }

// Nodes is a list of nodes of the cluster, none twice.
func (c *Codec) Nodes(name string, ids *[]sim.NodeID) {
	c.field(name, func() { c.nodes(ids, map[sim.NodeID]bool{}) })
}

// Duration is a time that is not negative.
func (c *Codec) Duration(name string, d *time.Duration) { c.field(name, func() { c.duration(d) }) }

// Share is a part of something, up to a million. Pages print it as a percentage if name ends in "ppm" or "rate".
func (c *Codec) Share(name string, p *sim.PPM) { c.field(name, func() { c.ppm(p) }) }

// Number is a whole number from least to most.
func (c *Codec) Number(name string, n *int64, least, most int64) {
	c.field(name, func() { integer(c, n, least, most) })
}

// Ordinal is a whole number from 1 to most, or is left out for 0.
func (c *Codec) Ordinal(name string, n *int, most int) {
	c.maybe(name, *n != 0, func() { integer(c, n, 1, most) })
}

// Text is any text.
func (c *Codec) Text(name string, s *string) { c.field(name, func() { c.text(s) }) }

// Flag is true, or left out.
func (c *Codec) Flag(name string, b *bool) { c.maybe(name, *b, func() { c.flag(b) }) }

// Refuse says what is wrong with the value of a field, as in "%v is too long": what holds for this kind only.
func (c *Codec) Refuse(name, format string, args ...any) {
	c.within(step{name: name}, c.in, func() { c.fail(format, args...) })
}

// role is a role that may be missing.
func (c *Codec) role(role *string) {
	c.maybe("role", *role != "", func() {
		if c.text(role); *role == "" || *role == nextPrefix {
			c.fail("the role name is empty")
		}
	})
}

// list is an array of anything; an empty one is read as nil.
func list[T any](c *Codec, items *[]T, each func(item *T)) {
	if c.in == nil {
		c.open('[')
		for i := range *items {
			c.next(c.depth == 2)
			c.within(step{i: i}, nil, func() { each(&(*items)[i]) })
		}
		c.close(']')
		return
	}
	if !c.expect('[', "a list") {
		return
	}
	*items = nil
	for i, v := range c.in.items {
		var item T
		c.within(step{i: i}, v, func() { each(&item) })
		if c.err != nil {
			return
		}
		*items = append(*items, item)
	}
}

// The scalars.

func (c *Codec) text(s *string) {
	if c.in != nil && c.expect('"', "a string") {
		*s = c.in.text
	}
	if !utf8.ValidString(*s) {
		c.fail("%s is not UTF-8", quote(*s))
	}
	c.emitString(*s)
}

func (c *Codec) flag(b *bool) {
	if c.in != nil && c.expect('t', "true or false") {
		*b = c.in.text == "true"
	}
	c.emit(strconv.FormatBool(*b))
}

// integer is a whole number in [lo, hi].
func integer[T ~int | ~int32 | ~int64](c *Codec, n *T, lo, hi T) {
	if c.in != nil && c.expect('0', "a number") {
		digits, part, point := strings.Cut(c.in.text, ".") // some tools write 5 as 5.0
		if point && strings.Trim(part, "0") != "" {
			digits = c.in.text
		}
		v, err := strconv.ParseInt(digits, 10, 64)
		if err != nil || int64(T(v)) != v {
			c.fail("%s is not a whole number in the range [%d, %d]", quote(c.in.text), int64(lo), int64(hi))
			return
		}
		*n = T(v)
	}
	if *n < lo || *n > hi {
		c.fail("%d is not in the range [%d, %d]", int64(*n), int64(lo), int64(hi))
	}
	c.emitNumber(int64(*n))
}

func (c *Codec) ppm(p *sim.PPM) { integer(c, p, 0, sim.Million) }

// seed is a 64-bit number, as a string: JSON's numbers are too small for it in most readers.
func (c *Codec) seed(n *uint64) {
	if c.in != nil && c.expect('"', `a string of digits such as "4711"`) {
		var err error
		if *n, err = strconv.ParseUint(c.in.text, 10, 64); err != nil {
			c.fail(`%s is not a seed; write a string of digits such as "4711"`, quote(c.in.text))
		}
	}
	if c.writes() {
		c.emitString(strconv.FormatUint(*n, 10))
	}
}

// duration is a time or a span that is not negative.
func (c *Codec) duration(d *time.Duration) {
	c.offset(d)
	if *d < 0 {
		c.fail("%v is negative", *d)
	}
}

// offset is a span of either sign.
func (c *Codec) offset(d *time.Duration) {
	if c.in != nil && c.expect('"', `a duration such as "1.25s"`) {
		var err error
		if *d, err = time.ParseDuration(c.in.text); err != nil {
			c.fail(`%s is not a duration; write one such as "1.25s"`, quote(c.in.text))
		}
	}
	if c.writes() {
		c.emitString(d.String())
	}
}

// node is a node of the plan's cluster.
func (c *Codec) node(id *sim.NodeID) {
	n := int64(*id)
	if c.named != nil {
		*c.named = append(*c.named, *id)
	}
	if c.in != nil && c.expect('0', "a node number such as 1") {
		var err error
		if n, err = strconv.ParseInt(c.in.text, 10, 64); err != nil {
			c.fail("%s is not a node number", quote(c.in.text))
		}
	}
	if c.in != nil {
		c.in.node = true
	}
	if n < 1 || n > int64(c.plan.Nodes) {
		c.fail("%d is not a node of this %d-node cluster", n, c.plan.Nodes)
	}
	switch {
	case c.in != nil:
		*id = sim.NodeID(n)
	case c.gone != sim.Nobody && *id == c.gone:
		c.fail("%s is gone", c.gone)
	case c.gone != sim.Nobody && *id > c.gone:
		n--
	}
	c.emitNumber(n)
}

// nodes is a list of nodes that are not in seen, which gets them.
func (c *Codec) nodes(ids *[]sim.NodeID, seen map[sim.NodeID]bool) {
	list(c, ids, func(id *sim.NodeID) {
		if c.node(id); seen[*id] {
			c.fail("node %d is listed twice", *id)
		}
		seen[*id] = true
	})
}

// choice is one of a few names; names[0] is the zero value's.
func choice[T ~uint8 | ~int](c *Codec, v *T, names []string) {
	name := nameOf(names, *v)
	if c.in != nil && c.expect('"', "a string") {
		name = c.in.text
	}
	i := slices.Index(names, name)
	if i < 0 || name == "" {
		c.fail("%s is not one of %s", quote(name), strings.TrimPrefix(strings.Join(names, ", "), ", "))
		return
	}
	if c.in != nil {
		*v = T(i)
	}
	c.emitString(name)
}

// nameOf is "" for a value without a name.
func nameOf[T ~uint8 | ~int](names []string, v T) string {
	if int(v) >= 0 && int(v) < len(names) {
		return names[v]
	}
	return ""
}

// The written form: the plan's fields, and the elements of its lists, on lines of their own.

func (c *Codec) writes() bool { return c.in == nil && !c.mute }

func (c *Codec) open(brace byte) {
	if c.mute {
		return
	}
	c.out = append(c.out, brace)
	c.depth++
	c.comma = false
}

func (c *Codec) close(brace byte) {
	if c.mute {
		return
	}
	c.depth--
	if c.comma && (brace == '}' && c.depth == 0 || brace == ']' && c.depth == 1) {
		c.line()
	}
	c.out = append(c.out, brace)
	c.comma = true
}

// next comes before each element.
func (c *Codec) next(ownLine bool) {
	if c.mute {
		return
	}
	if c.comma {
		c.out = append(c.out, ',')
	}
	switch {
	case ownLine:
		c.line()
	case c.comma:
		c.out = append(c.out, ' ')
	}
	c.comma = true
}

func (c *Codec) line() {
	c.out = append(c.out, '\n')
	for range c.depth {
		c.out = append(c.out, "  "...)
	}
}

// emit writes, if the walk does.
func (c *Codec) emit(text string) {
	if c.writes() {
		c.out = append(c.out, text...)
	}
}

func (c *Codec) emitNumber(n int64) {
	if c.writes() {
		c.out = strconv.AppendInt(c.out, n, 10)
	}
}

func (c *Codec) emitString(s string) {
	switch {
	case !c.writes():
	case isPlain(s):
		c.out = append(append(append(c.out, '"'), s...), '"')
	default:
		quoted, err := json.Marshal(s)
		if err != nil {
			panic("nemesis: a string has no JSON form: " + err.Error()) // all have
		}
		c.out = append(c.out, quoted...)
	}
}

// isPlain reports whether s needs no escapes: an allowance for speed, as nearly all strings are.
func isPlain(s string) bool {
	for i := range len(s) {
		if b := s[i]; b < ' ' || b > '~' || b == '"' || b == '\\' || b == '<' || b == '>' || b == '&' {
			return false
		}
	}
	return true
}

// expect reports whether the value at hand is of a kind, and fails otherwise.
func (c *Codec) expect(kind byte, what string) bool {
	if c.err == nil && c.in.kind != kind {
		c.fail("want %s, got %s", what, kindNames[c.in.kind])
	}
	return c.err == nil
}

// value is JSON as it was parsed: fields keep their order, numbers their text.
type value struct {
	kind  byte     // { [ " 0 t n: object, array, string, number, boolean, null
	text  string   // of a string, a number or a boolean
	keys  []string // of an object; distinct
	seen  []bool   // by key: the walk has taken it
	items []*value // of an object, by key, or of an array
	node  bool     // the walk has found it to be a node
}

var kindNames = map[byte]string{
	'{': "an object", '[': "a list", '"': "a string", '0': "a number", 't': "a boolean", 'n': "null",
}

// take returns a field, or nil.
func (v *value) take(name string) *value {
	i := slices.Index(v.keys, name)
	if i < 0 {
		return nil
	}
	v.seen[i] = true
	return v.items[i]
}

// maxNesting is deeper than any plan.
const maxNesting = 16

// parse reads JSON; the error names the line.
func parse(data []byte) (*value, error) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	v, err := parseValue(d, 0)
	if err == nil {
		if _, err = d.Token(); err == io.EOF {
			return v, nil
		}
		err = cmp.Or(err, errors.New("unexpected data after the plan"))
	} else if err == io.EOF || err == io.ErrUnexpectedEOF {
		err = errors.New("unexpected end of input")
	}
	// The offset is behind the last token: what is wrong comes after white space.
	read := data[:min(d.InputOffset(), int64(len(data)))]
	read = data[:len(data)-len(bytes.TrimLeft(data[len(read):], " \t\r\n,:"))]
	return nil, fmt.Errorf("line %d: %w", 1+bytes.Count(read, []byte("\n")), err)
}

// parseValue reads the next value.
func parseValue(d *json.Decoder, depth int) (*value, error) {
	if depth > maxNesting {
		return nil, errors.New("nested too deeply for a plan")
	}
	token, err := d.Token()
	if err != nil {
		return nil, err
	}
	switch token := token.(type) {
	case string:
		return &value{kind: '"', text: token}, nil
	case json.Number:
		return &value{kind: '0', text: token.String()}, nil
	case bool:
		return &value{kind: 't', text: strconv.FormatBool(token)}, nil
	case json.Delim:
		v := &value{kind: byte(token)}
		keys := map[string]bool{}
		for d.More() {
			if token == '{' {
				key, err := d.Token()
				if err != nil {
					return nil, err
				}
				name, ok := key.(string)
				if !ok || keys[name] {
					return nil, fmt.Errorf("duplicate field %s", quote(name))
				}
				keys[name] = true
				v.keys = append(v.keys, name)
			}
			item, err := parseValue(d, depth+1)
			if err != nil {
				return nil, err
			}
			v.items = append(v.items, item)
		}
		v.seen = make([]bool, len(v.keys))
		_, err := d.Token() // the closing brace
		return v, err
	default:
		return &value{kind: 'n'}, nil
	}
}

// quote keeps errors on one readable line.
func quote(text string) string {
	const most = 40
	if len(text) > most {
		return strconv.Quote(text[:most]) + "…"
	}
	return strconv.Quote(text)
}
