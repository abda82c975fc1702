package histories

import (
	"bytes"
	"encoding/csv"
	"io"
	"slices"
	"strings"
)

// tableSource reads entries from a table, whose first row names the fields. Cells are separated by commas, semicolons or tabs.
type tableSource struct {
	lines     lines
	columns   []string
	separator rune
	edn       ednParser
	json      jsonParser
}

func (s *tableSource) next(e *entry) error {
	for {
		line := s.lines.n + 1
		row, err := s.readRow()
		switch {
		case err == io.EOF && s.columns == nil:
			return problemf(1, "the header row is missing; a table should begin with one such as type,process,f,value")
		case err != nil:
			return err
		case len(bytes.Trim(row, " \t\r\n,;`")) == 0:
		case s.columns == nil: // there may be a title above
			s.columns, s.separator = columnsOf(row)
		default:
			e.line = line
			return s.read(row, e)
		}
	}
}

// readRow is one line, or more if a cell in quotes goes on in the next one.
func (s *tableSource) readRow() ([]byte, error) {
	row, err := s.lines.next()
	if err != nil || bytes.Count(row, quoteMark)%2 == 0 {
		return row, err
	}
	const most = 1 << 16 // a quote may stand alone
	all := bytes.Clone(row)
	for len(all) < most && bytes.Count(all, quoteMark)%2 == 1 {
		if row, err = s.lines.next(); err != nil {
			break
		}
		all = append(all, row...)
	}
	return all, nil
}

var quoteMark = []byte{'"'}

func (s *tableSource) read(row []byte, e *entry) error {
	e.text = row
	cells, err := cellsOf(row, s.separator)
	if err != nil || len(cells) > len(s.columns) {
		return problemf(e.line, "a row has %d cells, and there are %d columns; a cell that has a %q should be quoted", len(cells), len(s.columns), s.separator)
	}
	t := s.edn.tree
	t.reset()
	fields, last := t.add(node{kind: dict}), int32(0)
	for i, cell := range cells {
		if cell = strings.TrimSpace(cell); cell != "" {
			last = t.hang(fields, last, t.add(node{kind: word, text: []byte(s.columns[i])}))
			last = t.hang(fields, last, s.parseCell([]byte(cell)))
		}
	}
	return e.fill(value{t, fields})
}

// parseCell reads a value of EDN or JSON, or as Python writes it; all else is a text.
func (s *tableSource) parseCell(b []byte) int32 {
	t := s.edn.tree
	switch string(bytes.ToLower(b)) {
	case "null", "none":
		return t.add(node{kind: null})
	case "true", "false":
		b = bytes.ToLower(b)
	}
	if b[0] == '{' || b[0] == '[' { // what is good JSON means the same in EDN, but for null and maps
		if at, err := s.json.parse(b); err == nil && s.json.decoder.InputOffset() == int64(len(b)) {
			return at
		}
	}
	s.edn.data, s.edn.at = b, 0
	if at, err := s.edn.value(0); err == nil && s.edn.at == len(b) {
		return at
	}
	return t.add(node{kind: text, text: b})
}

// hasColumns tells a table by the row that names its fields, which may have a title above it.
func hasColumns(head []byte) bool {
	n := 0
	for row := range bytes.Lines(head) {
		if _, separator := columnsOf(row); separator != 0 {
			return true
		}
		if n++; n == 20 {
			break
		}
	}
	return false
}

// columnsOf are the names of fields, if a row has those that each entry has, and what separates them.
func columnsOf(row []byte) (names []string, separator rune) {
	for _, separator := range ",;\t" {
		cells, err := cellsOf(row, separator)
		for i, cell := range cells {
			cells[i] = strings.ToLower(strings.Trim(cell, " :\uFEFF"))
		}
		has := func(names ...string) bool {
			return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(cells, name) })
		}
		if err == nil && has("f", "op", "operation") && has("type", "start", "begin", "call", "start_time") {
			return cells, separator
		}
	}
	return nil, 0
}

func cellsOf(row []byte, separator rune) ([]string, error) {
	r := csv.NewReader(bytes.NewReader(row))
	r.Comma, r.LazyQuotes = separator, true
	return r.Read()
}
