package histories

import (
	"bytes"
	"errors"
	"io"
	"unicode"
)

// forms cuts a stream of EDN or JSON into its entries, of which one at a time is in memory. Entries stand one after the other,
// in lists, or in a list that a map has as its history.
type forms struct {
	in     io.Reader
	edn    bool
	data   []byte // read, and not yet passed over
	at     int    // in data
	line   int    // of data[at]
	end    error  // of in
	within byte   // the bracket that ends the list of entries at hand; 0: they are in none
	begun  int    // the line where that list began
	some   bool   // there was an entry or a list
	mapped bool   // that list is in a map
	calls  int    // of functions that are open, as in (def history [ … ])
	depth  int    // of tags, metadata and values that are left out, each before another
	part   int    // how many lists have begun or ended: files that were put together have one each
}

// longest is how long an entry may be, in bytes. As a tree it takes up to 50 times as much.
const longest = 64 << 20

var errCut = errors.New("the file ends")

// peek is the byte at data[at+i]; more is read if need be.
func (f *forms) peek(i int) (byte, error) {
	for f.at+i >= len(f.data) {
		if f.end != nil {
			if f.end == io.EOF {
				return 0, errCut
			}
			return 0, f.end
		}
		if f.at > 0 && f.at >= len(f.data)/2 {
			f.data = f.data[:copy(f.data, f.data[f.at:])]
			f.at = 0
		}
		if len(f.data) == cap(f.data) {
			f.data = append(make([]byte, 0, max(1<<14, 2*cap(f.data))), f.data...)
		}
		var n int
		n, f.end = f.in.Read(f.data[len(f.data):cap(f.data)])
		f.data = f.data[:len(f.data)+n]
	}
	return f.data[f.at+i], nil
}

// pass goes n bytes on, and returns them. They are good until the next call.
func (f *forms) pass(n int) []byte {
	passed := f.data[f.at : f.at+n]
	f.at += n
	f.line += bytes.Count(passed, []byte{'\n'})
	return passed
}

// next is the next entry and the line where it begins. It is good until the call after.
func (f *forms) next() (form []byte, line int, err error) {
	for {
		n, c, err := f.blanks(0)
		if err != nil && err != errCut {
			return nil, 0, err
		}
		f.pass(n)
		switch {
		case err == errCut && f.within != 0:
			return nil, 0, problemf(f.line, "the file ends inside the list that begins on line %d; it is cut off, or a %q is missing", f.begun, f.within)
		case err == errCut:
			return nil, 0, io.EOF
		case c == f.within && c != 0:
			f.within = 0
			f.part++
			f.pass(1)
			if f.mapped {
				err = f.leave()
			}
		case f.within == 0 && f.code(c):
		case (c == '[' || c == '(' && f.edn) && f.within == 0:
			f.enter(0)
		case f.within == 0 && f.prose(&n):
			f.pass(n)
		case c == '#' && f.edn, c == '^' && f.edn:
			n, err = f.prefix(0)
			f.pass(n)
		case c == '{':
			if !f.some {
				if n = f.history(); n > 0 {
					f.enter(n)
					f.mapped = true
					continue
				}
			}
			f.some = true
			line := f.line
			if n, err = f.value(0); err == nil {
				return f.pass(n), line, nil
			}
		default:
			return nil, 0, problemf(f.line, `%q is not an entry; an entry begins with "{"`, c)
		}
		if err != nil {
			return nil, 0, f.cut(err)
		}
	}
}

// code passes over what is around a history in Clojure, if there is any: (def history [ … ]).
func (f *forms) code(c byte) bool {
	next, _ := f.peek(1)
	switch isName := unicode.IsLetter(rune(c)); {
	case c == '(' && f.edn && unicode.IsLetter(rune(next)):
		f.calls++
	case c == ')' && f.calls > 0:
		f.calls--
	case f.calls > 0 && isName:
		n, _ := f.atom(1)
		f.pass(n)
		return true
	case f.calls == 0 || c != '\'':
		return false
	}
	f.pass(1)
	return true
}

// prose is whether a line is other text, such as what somebody wrote above a history; n is its length then. It has no brackets,
// or closes all that it opens, and has nothing of an entry.
func (f *forms) prose(n *int) bool {
	c, _ := f.peek(0)
	if next, _ := f.peek(1); bytes.IndexByte([]byte(`{[(^;"`), c) >= 0 || c == '#' && !isBlank(next) {
		return false
	}
	open, i := 0, 0
	for ; i < longestProse; i++ {
		c, err := f.peek(i)
		if err != nil || c == '\n' {
			break
		}
		switch c {
		case '{', '[', '(':
			open++
		case '}', ']', ')':
			if open--; open < 0 {
				return false
			}
		}
	}
	line := f.data[f.at : f.at+i]
	if open != 0 || i == longestProse || tellsType(line) || bytes.ContainsFunc(line, unicode.IsDigit) && !bytes.ContainsFunc(line, unicode.IsLetter) {
		return false
	}
	*n = i
	return true
}

// longestProse is how long a line of text may be, in bytes.
const longestProse = 1 << 12

// enter goes into a list of entries.
func (f *forms) enter(i int) {
	f.pass(i)
	f.within, f.begun = closing(f.data[f.at]), f.line
	f.some = true
	f.part++
	f.pass(1)
}

// history is the offset of a list of entries in the map that begins here, under the key history or one like it; 0 if it has
// none. What is wrong with the map is for others to say.
func (f *forms) history() int {
	for i := 1; ; {
		key, c, err := f.blanks(i)
		if err != nil || c == '}' {
			return 0
		}
		if i, err = f.value(key); err != nil {
			return 0
		}
		name := bytes.ToLower(bytes.Trim(f.data[f.at+key:f.at+i], `":`)) // a copy: reading on moves the data
		if i, c, err = f.blanks(i); err == nil && c == ':' && !f.edn {
			i, c, err = f.blanks(i + 1)
		}
		if isHistory(name) {
			for err == nil && c == '#' && f.edn { // a tag
				if i, err = f.prefix(i); err == nil {
					i, c, err = f.blanks(i)
				}
			}
			if err == nil && (c == '[' || c == '(') && (string(name) == "history" || f.hasEntries(i)) {
				return i
			}
		}
		if err == nil {
			i, err = f.value(i)
		}
		if err != nil {
			return 0
		}
	}
}

// hasEntries tells a list of entries from others of the same name, such as the events of a plan.
func (f *forms) hasEntries(i int) bool {
	first, c, err := f.blanks(i + 1)
	if err != nil || c != '{' {
		return false
	}
	end, err := f.value(first)
	return err == nil && tellsType(f.data[f.at+first:f.at+end])
}

func isHistory(name []byte) bool {
	switch string(name) {
	case "history", "ops", "operations", "events", "entries":
		return true
	}
	return false
}

// leave goes to the end of the map that the list of entries is in.
func (f *forms) leave() error {
	f.mapped = false
	for {
		n, c, err := f.blanks(0)
		if err != nil {
			return err
		}
		f.pass(n)
		switch {
		case c == '}':
			f.pass(1)
			return nil
		case c == ':' && !f.edn:
			n = 1
		default:
			if n, err = f.value(0); err != nil {
				return err
			}
		}
		f.pass(n)
	}
}

// blanks is the offset, from i on, of what is no white space and no comment, and what is there. A line that begins with ```
// is one of Markdown around an entry, and a byte order mark may begin any file that was put together with others.
func (f *forms) blanks(i int) (int, byte, error) {
	for {
		c, err := f.peek(i)
		if err != nil {
			return i, 0, err
		}
		switch {
		case c <= ' ' && (c == ' ' || c >= '\t' && c <= '\r') || c == ',':
			i++
		case c == ';' && f.edn, c == '`':
			for c != '\n' && err == nil {
				i++
				c, err = f.peek(i)
			}
		case c == 0xEF && f.mark(i):
			i += 3
		default:
			return i, c, nil
		}
	}
}

func (f *forms) mark(i int) bool {
	_, err := f.peek(i + 2)
	return err == nil && bytes.HasPrefix(f.data[f.at+i:], []byte("\uFEFF"))
}

// prefix is the offset behind what stands before a value in EDN: a tag, metadata, or a value that is left out.
func (f *forms) prefix(i int) (int, error) {
	c, err := f.peek(i)
	next, _ := f.peek(i + 1) // 0 at the end
	switch {
	case err != nil:
		return 0, err
	case c == '^':
		return f.value(i + 1)
	case next == '_':
		return f.value(i + 2)
	case next == '{', next == '"':
		return 0, problemf(f.lineAt(i), "an entry is a set or a string; it should be a map")
	}
	return f.atom(i + 1)
}

// value is the offset behind the next value.
func (f *forms) value(i int) (int, error) {
	i, c, err := f.blanks(i)
	if err != nil {
		return 0, err
	}
	if f.depth++; f.depth > deepest {
		return 0, problemf(f.lineAt(i), "values are nested more than %d deep", deepest)
	}
	defer func() { f.depth-- }()
	switch {
	case c == '{' || c == '[' || c == '(':
		return f.bracketed(i)
	case c == '"':
		return f.quoted(i + 1)
	case c == '\\':
		return f.atom(i + 2)
	case (c == '#' || c == '^') && f.edn:
		switch next, _ := f.peek(i + 1); {
		case c == '#' && (next == '{' || next == '"'):
			return f.value(i + 1)
		case c == '#' && (next == '#' || next == '\''):
			return f.atom(i + 2)
		}
		if i, err = f.prefix(i); err != nil {
			return 0, err
		}
		return f.value(i)
	case c == '}' || c == ']' || c == ')':
		return 0, problemf(f.lineAt(i), "there is a %q where a value should be", c)
	}
	return f.atom(i + 1) // which is one character at least
}

// atom is the offset behind what has neither brackets nor quotes.
func (f *forms) atom(i int) (int, error) {
	for {
		switch c, err := f.peek(i); {
		case err == errCut:
			return len(f.data) - f.at, nil
		case err != nil:
			return 0, err
		case isBlank(c) || bytes.IndexByte([]byte(`()[]{}";`), c) >= 0 || c == ':' && !f.edn:
			return i, nil
		}
		i++
	}
}

// bracketed is the offset behind a value that begins with a bracket: where all are closed.
func (f *forms) bracketed(i int) (int, error) {
	depth := 0
	for {
		if f.at+i >= len(f.data) {
			if _, err := f.peek(i); err != nil {
				return 0, err
			}
		}
		c := f.data[f.at+i]
		i++
		switch c {
		case '{', '[', '(':
			depth++
		case '}', ']', ')':
			if depth--; depth == 0 {
				return i, nil
			}
		case '"':
			n, err := f.quoted(i)
			if err != nil {
				return 0, err
			}
			i = n
		case '\\':
			if f.edn {
				i++ // a character, perhaps a bracket
			}
		case ';':
			for f.edn && c != '\n' {
				var err error
				if c, err = f.peek(i); err != nil {
					return 0, err
				}
				i++
			}
		}
		if i > longest {
			return 0, problemf(f.line, "the entry is longer than %d MiB, which is the limit; a bracket or quote may be missing", longest>>20)
		}
	}
}

// quoted is the offset behind a text, from behind its first quote.
func (f *forms) quoted(i int) (int, error) {
	for {
		c, err := f.peek(i)
		if err != nil {
			return 0, err
		}
		i++
		switch c {
		case '\\':
			i++
		case '"':
			return i, nil
		}
		if i > longest {
			return 0, problemf(f.line, "a string is longer than %d MiB, the limit for an entry; its closing quote may be missing", longest>>20)
		}
	}
}

// cut says where an entry began that the file ends in.
func (f *forms) cut(err error) error {
	if err == errCut {
		return problemf(f.lineAt(len(f.data)-f.at), "the file ends inside the entry that begins on line %d; it is cut off, or a bracket or quote is missing", f.line)
	}
	return err
}

func (f *forms) lineAt(i int) int { return f.line + linesIn(f.data[f.at:], i) }

// linesIn counts the lines that end before a place in a form.
func linesIn(form []byte, at int) int { return bytes.Count(form[:min(at, len(form))], []byte{'\n'}) }
