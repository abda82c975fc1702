package histories

import (
	"bytes"
	"errors"
	"fmt"

	"olympos.io/encoding/edn"
)

// ednParser reads EDN values into a tree. It takes collections, whole numbers, keywords and plain texts itself, which is
// what histories are made of, since there the library takes ten times as long; it asks the library what the rest means.
// TestTheLibraryReadsTheSame holds the two together.
//
// Tags are passed over, and so is what has no meaning here, as the object of an exception: Jepsen prints some that no
// reader takes.
type ednParser struct {
	tree  *tree
	data  []byte
	at    int
	field string // of the entry, in whose value an error is
}

// deepest is how deep values may be nested.
const deepest = 100

var (
	errEnds    = errors.New("a value is missing")
	errNoQuote = errors.New("a string has no closing quote")
)

// begin takes what is to be read. Spaces that do not break come from web pages.
func (p *ednParser) begin(data []byte) {
	if hard := []byte("\u00A0"); bytes.Contains(data, hard) {
		data = bytes.ReplaceAll(data, hard, []byte{' '})
	}
	p.tree.reset()
	p.data, p.at, p.field = data, 0, ""
}

// value reads the next value.
func (p *ednParser) value(depth int) (int32, error) {
	if depth > deepest {
		return 0, fmt.Errorf("values are nested more than %d deep", deepest)
	}
	if err := p.blanks(depth); err != nil {
		return 0, err
	}
	if p.at == len(p.data) {
		return 0, errEnds
	}
	switch c := p.data[p.at]; c {
	case '[', '(':
		p.at++
		return p.items(list, closing(c), depth)
	case '{':
		p.at++
		return p.items(dict, '}', depth)
	case '"':
		return p.quoted()
	case '\\':
		return p.atom()
	case '#':
		return p.dispatched(depth)
	case '^':
		p.at++
		if _, err := p.value(depth + 1); err != nil {
			return 0, err
		}
		return p.value(depth + 1)
	case ']', ')', '}':
		return 0, fmt.Errorf("there is a %q where a value should be", c)
	}
	return p.atom()
}

// dispatched reads what begins with "#".
func (p *ednParser) dispatched(depth int) (int32, error) {
	p.at++
	if p.at == len(p.data) {
		return 0, errEnds
	}
	switch p.data[p.at] {
	case '{':
		p.at++
		return p.items(set, '}', depth)
	case '#', '\'': // ##NaN, ##Inf; the name of a variable
		return p.tree.add(node{kind: other, text: p.token()}), nil
	case '"': // a regular expression, whose backslashes are its own
		from := p.at + 1
		for p.at++; p.at < len(p.data); p.at++ {
			switch p.data[p.at] {
			case '\\':
				p.at++
			case '"':
				p.at++
				return p.tree.add(node{kind: text, text: p.data[from : p.at-1]}), nil
			}
		}
		p.at = len(p.data)
		return 0, errNoQuote
	case '<': // an object that its printer had no form for
		end := bytes.IndexByte(p.data[p.at:], '>')
		if end < 0 {
			return 0, errors.New("an unreadable object begins with #< and has no closing >")
		}
		from := p.at
		p.at += end + 1
		return p.tree.add(node{kind: other, text: p.data[from:p.at]}), nil
	}
	p.token() // a tag, or the name of a namespace
	return p.value(depth + 1)
}

func closing(c byte) byte {
	if c == '(' {
		return ')'
	}
	return c + 2
}

// blanks passes over white space, comments and discarded values.
func (p *ednParser) blanks(depth int) error {
	for p.at < len(p.data) {
		switch c := p.data[p.at]; {
		case isBlank(c):
			p.at++
		case c == ';':
			for p.at < len(p.data) && p.data[p.at] != '\n' {
				p.at++
			}
		case c == '#' && p.at+1 < len(p.data) && p.data[p.at+1] == '_':
			p.at += 2
			if _, err := p.value(depth + 1); err != nil {
				return err
			}
		default:
			return nil
		}
	}
	return nil
}

func isBlank(c byte) bool { return c == ' ' || c == ',' || c >= '\t' && c <= '\r' }

// items reads a collection up to its last bracket.
func (p *ednParser) items(k kind, end byte, depth int) (int32, error) {
	at := p.tree.add(node{kind: k})
	last, n := int32(0), 0
	for {
		if err := p.blanks(depth); err != nil {
			return 0, err
		}
		if p.at == len(p.data) {
			return 0, fmt.Errorf("a %q is missing", end)
		}
		if p.data[p.at] == end {
			p.at++
			if k == dict && n%2 != 0 {
				return 0, fmt.Errorf("a map has a key without a value; its last item is %s", value{p.tree, last})
			}
			return at, nil
		}
		item, err := p.value(depth + 1)
		if err != nil {
			if k == dict && n%2 != 0 { // the outermost map comes last
				p.field = excerpt(p.tree.nodes[last].text)
			}
			return 0, err
		}
		last = p.tree.hang(at, last, item)
		n++
	}
}

// quoted reads a text.
func (p *ednParser) quoted() (int32, error) {
	from := p.at
	for i := from + 1; i < len(p.data); i++ {
		switch p.data[i] {
		case '"':
			p.at = i + 1
			return p.tree.add(node{kind: text, text: p.data[from+1 : i]}), nil
		case '\\':
			for ; i < len(p.data) && p.data[i] != '"'; i++ {
				if p.data[i] == '\\' {
					i++
				}
			}
			if i >= len(p.data) {
				return 0, errNoQuote
			}
			p.at = i + 1
			var s string
			if edn.Unmarshal(p.data[from:p.at], &s) != nil {
				return 0, fmt.Errorf(`the string %s has an unknown escape; write a backslash as \\`, excerpt(p.data[from:p.at]))
			}
			return p.tree.add(node{kind: text, text: []byte(s)}), nil
		}
	}
	return 0, errNoQuote
}

// token passes over what is up to the next blank, bracket or quote.
func (p *ednParser) token() []byte {
	from := p.at
	for p.at < len(p.data) {
		switch c := p.data[p.at]; c {
		case '(', ')', '[', ']', '{', '}', '"', ';':
			return p.data[from:p.at]
		default:
			if isBlank(c) {
				return p.data[from:p.at]
			}
		}
		p.at++
	}
	return p.data[from:p.at]
}

// atom reads a value that is no collection and no text.
func (p *ednParser) atom() (int32, error) {
	if p.data[p.at] == '\\' { // a character, which may be a bracket
		from := p.at
		p.at = min(p.at+2, len(p.data))
		p.token()
		return p.tree.add(node{kind: other, text: p.data[from:p.at]}), nil
	}
	token := p.token()
	switch c := token[0]; {
	case c == ':' && len(token) > 1:
		return p.tree.add(node{kind: word, text: token[1:]}), nil
	case c >= '0' && c <= '9' || (c == '-' || c == '+') && len(token) > 1 && token[1] >= '0' && token[1] <= '9':
		return p.tree.canonicalNumber(token), nil
	}
	switch string(token) {
	case "nil", "null", "None": // the latter two are what other languages write into rows
		return p.tree.add(node{kind: null}), nil
	case "true":
		return p.tree.add(node{kind: boolean, num: 1}), nil
	case "false":
		return p.tree.add(node{kind: boolean}), nil
	}
	return p.tree.add(node{kind: word, text: token}), nil
}
