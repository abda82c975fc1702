package redis

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// value is a value of RESP2 or RESP3.
type value struct {
	kind     byte    // its first byte, but nullKind for all forms of null
	text     string  // of a string, an error or a number
	elements []value // of an aggregate; a map's keys and values alternate
}

const (
	statusKind    = '+'
	errorKind     = '-'
	integerKind   = ':'
	nullKind      = '_'
	booleanKind   = '#'
	doubleKind    = ','
	bigNumberKind = '('
	stringKind    = '$'
	longErrorKind = '!'
	verbatimKind  = '='
	arrayKind     = '*'
	setKind       = '~'
	pushKind      = '>'
	mapKind       = '%'
	attributeKind = '|'

	lineEnd      = "\r\n"
	maxLineBytes = 64 << 10  // as in the server
	maxLength    = 512 << 20 // of a string, as in the server, or of an aggregate
	maxDepth     = 128
)

var (
	errIncomplete = errors.New("the value is incomplete")
	errMalformed  = errors.New("the value is malformed")
)

func (v value) isError() bool { return v.kind == errorKind || v.kind == longErrorKind }

func (v value) isAggregate() bool {
	return v.kind == arrayKind || v.kind == setKind || v.kind == pushKind || v.kind == mapKind || v.kind == attributeKind
}

// listTexts returns the text of each element.
func (v value) listTexts() []string {
	texts := make([]string, len(v.elements))
	for i, element := range v.elements {
		texts[i] = element.text
	}
	return texts
}

// findField returns the text of a map's value, or the empty string.
func (v value) findField(name string) string {
	for i := 0; i+1 < len(v.elements); i += 2 {
		if v.elements[i].text == name {
			return v.elements[i+1].text
		}
	}
	return ""
}

// decoder reads the values of a stream. It keeps its progress in an incomplete value, so a long one takes linear time.
type decoder struct {
	offset int             // of the first byte that is not decoded
	open   []openAggregate // outermost first
}

type openAggregate struct {
	value
	length int
}

// decodeValue returns the value at the start of the input, and its bytes. After errIncomplete, the next input must extend this one.
func (d *decoder) decodeValue(input []byte) (v value, raw []byte, err error) {
	for {
		if last := len(d.open) - 1; last >= 0 && len(d.open[last].elements) == d.open[last].length {
			v = d.open[last].value
			d.open = d.open[:last]
		} else {
			var length int
			v, length, err = d.decodeItem(input[d.offset:])
			if err != nil {
				return value{}, nil, err
			}
			if length > 0 {
				d.open = append(d.open, openAggregate{v, length})
				continue
			}
		}
		switch {
		case v.kind == attributeKind: // it only describes the next value
		case len(d.open) > 0:
			parent := &d.open[len(d.open)-1]
			parent.elements = append(parent.elements, v)
		default:
			raw = input[:d.offset]
			d.offset = 0
			return v, raw, nil
		}
	}
}

// decodeItem advances over a scalar, or over the header of an aggregate.
func (d *decoder) decodeItem(input []byte) (v value, elements int, err error) {
	line, rest, found := bytes.Cut(input, []byte(lineEnd))
	if !found && len(input) <= maxLineBytes {
		return v, 0, errIncomplete
	}
	if !found || len(line) == 0 || len(d.open) > maxDepth {
		return v, 0, errMalformed
	}
	v.kind = line[0]
	switch v.kind {
	case statusKind, errorKind, integerKind, nullKind, booleanKind, doubleKind, bigNumberKind:
		v.text = string(line[1:])
		d.offset += len(input) - len(rest)
		return v, 0, nil
	}
	length, err := strconv.Atoi(string(line[1:]))
	switch {
	case err != nil || length < -1 || length > maxLength:
		return v, 0, errMalformed
	case length == -1:
		v.kind = nullKind
	case v.kind == mapKind || v.kind == attributeKind:
		elements = 2 * length
	case v.isAggregate():
		elements = length
	case v.kind != stringKind && v.kind != longErrorKind && v.kind != verbatimKind:
		return v, 0, errMalformed
	case len(rest) < length+len(lineEnd):
		return v, 0, errIncomplete
	default:
		v.text = string(rest[:length])
		rest = rest[length+len(lineEnd):]
	}
	d.offset += len(input) - len(rest)
	return v, elements, nil
}

// decodeCommand is decodeValue for a client's stream, which may have inline commands. The server ignores a command without words.
func (d *decoder) decodeCommand(input []byte) (words []string, raw []byte, err error) {
	if len(input) > 0 && input[0] == arrayKind {
		v, raw, err := d.decodeValue(input)
		return v.listTexts(), raw, err
	}
	raw = input[:bytes.IndexByte(input, '\n')+1]
	switch {
	case len(raw) > 0:
		return strings.Fields(string(raw)), raw, nil
	case len(input) > maxLineBytes:
		return nil, nil, errMalformed
	}
	return nil, nil, errIncomplete
}

func encodeCommand(words ...string) []byte {
	return fmt.Appendf(nil, "*%d\r\n%s", len(words), encodeStrings(words...))
}

func encodeStrings(texts ...string) string {
	var b strings.Builder
	for _, text := range texts {
		fmt.Fprintf(&b, "$%d\r\n%s\r\n", len(text), text)
	}
	return b.String()
}
