package histories

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"
)

// jsonParser reads JSON values into a tree.
type jsonParser struct {
	tree     *tree
	decoder  *jsontext.Decoder
	failedAt int // the offset of the latest error
}

// parse reads all of data as one value.
func (p *jsonParser) parse(data []byte) (int32, error) {
	if p.decoder == nil {
		p.decoder = new(jsontext.Decoder)
	}
	if !utf8.Valid(data) { // so that texts of another encoding stay apart
		data = latin(data)
	}
	p.decoder.Reset(bytes.NewBuffer(data), jsontext.AllowInvalidUTF8(true)) // half a surrogate pair
	at, err := p.value(0)
	p.failedAt = int(p.decoder.InputOffset())
	var syntax *jsontext.SyntacticError
	if errors.As(err, &syntax) {
		p.failedAt = min(int(syntax.ByteOffset), len(data))
		err = rewordSyntaxError(syntax, data[p.failedAt:])
	}
	return at, err
}

// rewordSyntaxError names the field and the input at which the decoder stopped, and the rules that are most often broken.
func rewordSyntaxError(err *jsontext.SyntacticError, rest []byte) error {
	if errors.Is(err, jsontext.ErrDuplicateName) {
		return fmt.Errorf("the field %q appears twice", err.JSONPointer.LastToken())
	}
	field, _, _ := strings.Cut(strings.TrimPrefix(string(err.JSONPointer), "/"), "/")
	return fmt.Errorf("%sreading stops at `%s`; JSON has names and strings in double quotes, null for no value, and commas between "+
		"items but none after the last", inField(field), excerpt(rest))
}

// latin takes bytes that are not UTF-8 for characters of Latin-1.
func latin(data []byte) []byte {
	out := make([]byte, 0, len(data)+len(data)/8)
	for len(data) > 0 {
		c, n := utf8.DecodeRune(data)
		if c == utf8.RuneError && n == 1 {
			c = rune(data[0])
		}
		out = utf8.AppendRune(out, c)
		data = data[n:]
	}
	return out
}

func (p *jsonParser) value(depth int) (int32, error) {
	if depth > deepest {
		return 0, fmt.Errorf("values are nested more than %d deep", deepest)
	}
	token, err := p.decoder.ReadToken()
	if err != nil {
		return 0, err
	}
	switch token.Kind() {
	case 'n':
		return p.tree.add(node{kind: null}), nil
	case 't':
		return p.tree.add(node{kind: boolean, num: 1}), nil
	case 'f':
		return p.tree.add(node{kind: boolean}), nil
	case '"':
		return p.tree.add(node{kind: text, text: []byte(token.String())}), nil
	case '0':
		return p.tree.canonicalNumber([]byte(token.String())), nil
	}
	k, end := list, jsontext.Kind(']')
	if token.Kind() == '{' {
		k, end = dict, '}'
	}
	at := p.tree.add(node{kind: k})
	for last := int32(0); p.decoder.PeekKind() != end; {
		item, err := p.value(depth + 1)
		if err != nil {
			return 0, err
		}
		last = p.tree.hang(at, last, item)
	}
	_, err = p.decoder.ReadToken()
	return at, err
}
