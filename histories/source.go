package histories

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/seedbed-sim/seedbed/internal/base/charset"
)

// source reads entries, up to io.EOF.
type source interface {
	next(e *entry) error
	read(text []byte, e *entry) error // one that next has returned, from its text
}

// open finds out the form of a file, if it is not given.
func open(r io.Reader, o Options) (source, Format, error) {
	if o.Progress != nil {
		r = &counted{in: r, tell: o.Progress}
	}
	b, err := decompress(r)
	if err != nil {
		return nil, "", err
	}
	b = bufio.NewReaderSize(charset.NewReader(b), enough)
	if head, _ := b.Peek(enough); endsLinesWithReturns(head) {
		b = bufio.NewReaderSize(returns{b}, enough)
	}
	format := o.Format
	if format == "" {
		if format, err = detect(b); err != nil {
			return nil, format, err
		}
	}
	t := &tree{stringKeys: format == JSON || format == CSV}
	switch format {
	case EDN:
		return &formSource{forms: forms{in: b, edn: true, line: 1}, edn: ednParser{tree: t}}, format, nil
	case JSON:
		return &formSource{forms: forms{in: b, line: 1}, json: jsonParser{tree: t}}, format, nil
	case Register:
		return &rowSource{lines: lines{in: b}, edn: ednParser{tree: t}}, format, nil
	case CSV:
		return &tableSource{lines: lines{in: b}, edn: ednParser{tree: t}, json: jsonParser{tree: t}}, format, nil
	}
	return nil, "", fmt.Errorf("unknown format %q; choose one of %v", format, Formats())
}

// enough is how much of a file tells its form.
const enough = 1 << 16

// detect looks at the first bytes. People write above a history what it is, so the form is that of the first line that begins an
// entry, unless some line there tells of an operation: a log may show a map, too.
func detect(b *bufio.Reader) (Format, error) {
	head, err := b.Peek(enough)
	if err != nil && err != io.EOF {
		return "", err
	}
	rest := bytes.TrimLeft(head, blanks)
	for bytes.HasPrefix(rest, []byte("```")) { // Markdown around it
		_, rest, _ = bytes.Cut(rest, []byte{'\n'})
		rest = bytes.TrimLeft(rest, blanks)
	}
	if len(rest) == 0 {
		return "", problemf(0, "it is empty; a history has at least one entry")
	}
	first, _, _ := bytes.Cut(rest, []byte{'\n'})
	if _, ok := cutLogPrefix(first); ok {
		return Register, nil
	}
	if bytes.HasPrefix(bytes.TrimLeft(rest, "[{"+blanks), []byte("'")) {
		return JSON, problemf(1, "its strings are in single quotes, as Python prints them; json.dumps writes JSON")
	}
	if format := formOf(rest); format != "" {
		return format, nil
	}
	if hasColumns(rest) {
		return CSV, nil
	}
	rows := rowSource{edn: ednParser{tree: new(tree)}}
	for line := range bytes.Lines(rest) {
		if ok, err := rows.parseRow(line, new(entry)); ok || err != nil {
			return Register, nil
		}
	}
	for len(rest) > 0 {
		if format := formOf(rest); format != "" && tellsType(rest[:min(len(rest), 1<<10)]) {
			return format, nil
		}
		_, rest, _ = bytes.Cut(rest, []byte{'\n'})
		rest = bytes.TrimLeft(rest, blanks)
	}
	return Register, nil
}

const blanks = " \t\r\n,"

// tellsType is whether a text has the field that all entries have.
func tellsType(text []byte) bool { return bytes.Contains(bytes.ToLower(text), []byte("type")) }

// formOf is the form of what begins with an entry, or a list of these; "" if it begins with other text. An entry of JSON begins
// with a text and a colon, and one of EDN does not.
func formOf(text []byte) Format {
	switch text[0] {
	case '#':
		if len(text) > 1 && isBlank(text[1]) { // a heading
			return ""
		}
		return EDN
	case ';', '(', '^':
		return EDN
	case '{', '[':
		inside := bytes.TrimLeft(text, "[{"+blanks)
		if len(inside) == 0 || inside[0] != '"' {
			return EDN
		}
		if end := bytes.IndexByte(inside[1:], '"'); end >= 0 {
			if after := bytes.TrimLeft(inside[end+2:], " \t\r\n"); len(after) > 0 && after[0] == ':' {
				return JSON
			}
		}
		return EDN
	}
	return ""
}

// endsLinesWithReturns is how old programs, and some spreadsheets, end their lines.
func endsLinesWithReturns(head []byte) bool {
	return bytes.Count(head, []byte{'\r'}) > 2*bytes.Count(head, []byte("\r\n"))
}

// returns reads each carriage return as the end of a line.
type returns struct{ in io.Reader }

func (r returns) Read(p []byte) (int, error) {
	n, err := r.in.Read(p)
	for i, c := range p[:n] {
		if c == '\r' {
			p[i] = '\n'
		}
	}
	return n, err
}

// counted tells how much was read.
type counted struct {
	in   io.Reader
	tell func(int64)
	n    int64
}

func (c *counted) Read(p []byte) (int, error) {
	n, err := c.in.Read(p)
	c.n += int64(n)
	c.tell(c.n)
	return n, err
}

// formSource reads entries that are maps.
type formSource struct {
	forms forms
	edn   ednParser
	json  jsonParser
	rows  ednParser // of messages
}

func (s *formSource) next(e *entry) error {
	form, line, err := s.forms.next()
	if err != nil {
		return err
	}
	e.line, e.part = line, s.forms.part
	return s.read(form, e)
}

func (s *formSource) read(form []byte, e *entry) (err error) {
	e.text = form
	var v value
	if s.forms.edn {
		s.edn.begin(form)
		v.tree = s.edn.tree
		if v.at, err = s.edn.value(0); err == nil && s.edn.at < len(s.edn.data) {
			err = errors.New("something follows the entry's closing bracket")
		}
		if err != nil {
			return problemf(e.line+linesIn(form, s.edn.at), "not EDN: %s%v", inField(s.edn.field), err)
		}
	} else {
		s.json.tree.reset()
		v.tree = s.json.tree
		if v.at, err = s.json.parse(form); err != nil {
			return problemf(e.line+linesIn(form, s.json.failedAt), "not JSON: %v", err)
		}
	}
	if err = e.fill(v); err == nil && e.kind == "" && e.f == "" {
		err = s.message(v.get("message"), e)
	}
	return err
}

// message reads an operation from Jepsen's log in JSON, which has it as a text.
func (s *formSource) message(v value, e *entry) error {
	if v.kind() != text {
		return nil
	}
	if s.rows.tree == nil {
		s.rows.tree = new(tree)
	}
	if ok, err := s.rows.parseOperation(v.node().text, e); !ok {
		e.process, e.kind = value{}, ""
		return err
	}
	return nil
}

// fill takes an entry's fields from a map. Their names may have other letter cases.
func (e *entry) fill(v value) error {
	if v.kind() != dict {
		return problemf(e.line, "an entry is %v; it should be a map", v.kind())
	}
	e.all = v
	var kind, f value
	for key, val := range v.pairs() {
		if key.kind() != word && key.kind() != text {
			continue
		}
		name := key.node().text
		if to := e.place(string(name), &kind, &f); to != nil {
			*to = val
		} else if to = e.place(string(plainName(name)), &kind, &f); to != nil && to.at == 0 {
			*to = val
		}
	}
	if e.process.at == 0 {
		e.process = cmp.Or(v.get("client"), v.get("clientid"), v.get("client_id"))
	}
	if in := v.get("input"); in.kind() == dict && e.isSpan() {
		f, e.key, e.value = cmp.Or(in.get("f"), in.get("op")), in.get("key"), in.get("value")
	} else if in.at != 0 && e.value.at == 0 && e.isSpan() {
		e.value = in
	}
	if f.at == 0 {
		f = cmp.Or(v.get("op"), v.get("operation"))
	}
	switch {
	case !kind.isNull() && kind.kind() != word && kind.kind() != text:
		return problemf(e.line, "the type is %s; it should be invoke, ok, fail or info", kind)
	case !f.isNull() && f.kind() != word && f.kind() != text:
		return problemf(e.line, "f is %s; it should be the name of an operation", f)
	}
	if e.key.isNull() {
		e.key = value{}
	}
	if !kind.isNull() {
		e.kind = name(kind)
	}
	if !f.isNull() {
		e.f = name(f)
	}
	return nil
}

// place is where the field of a name goes; nil if it is none of these.
func (e *entry) place(name string, kind, f *value) *value {
	switch name {
	case "type":
		return kind
	case "f":
		return f
	case "value":
		return &e.value
	case "key":
		return &e.key
	case "process":
		return &e.process
	case "index":
		return &e.index
	case "time", "@timestamp":
		return &e.time
	case "start", "begin", "call", "start_time":
		return &e.began
	case "end", "finish", "return", "end_time":
		return &e.ended
	case "error":
		return &e.failure
	}
	return nil
}

// name is a word, without making a text anew for those that are in every entry.
func name(v value) string {
	b := v.node().text
	for _, known := range [...]string{"invoke", "ok", "fail", "info", "read", "write", "cas", "txn", "get", "put", "append",
		"add", "transfer", "enqueue", "dequeue", "acquire", "release", "send", "poll"} {
		if string(b) == known {
			return known
		}
	}
	return string(plainName(b))
}

// plainName is a name as Jepsen writes it: other tools write "Invoke" or ":invoke".
func plainName(name []byte) []byte {
	return bytes.ToLower(bytes.TrimPrefix(bytes.TrimSpace(name), []byte{':'}))
}
