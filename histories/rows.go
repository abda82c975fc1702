package histories

import (
	"bufio"
	"bytes"
	"io"
	"regexp"
	"strings"
)

// rowSource reads operations that stand in a line each: process, type, f and value in EDN, and perhaps an error, which is any
// text. That is how Jepsen writes history.txt, and its log, where they stand behind the name of a logger. What else is in a file
// is passed over.
type rowSource struct {
	lines lines
	edn   ednParser
	began bool // there was an operation
	log   bool // operations stand behind the name of a logger
	run   int  // how many runs of a test have begun

	first     string // the first line that is not blank, for errors
	firstLine int
}

// lines reads one line after the other.
type lines struct {
	in   *bufio.Reader
	n    int // of the last one
	long []byte
}

// next is the next line, with its end. It is good until the call after.
func (l *lines) next() ([]byte, error) {
	l.n++
	row, err := l.in.ReadSlice('\n')
	if err == bufio.ErrBufferFull {
		l.long = append(l.long[:0], row...)
		for err == bufio.ErrBufferFull {
			if len(l.long) > longest {
				return nil, problemf(l.n, "the line is longer than %d MiB, which is the limit", longest>>20)
			}
			row, err = l.in.ReadSlice('\n')
			l.long = append(l.long, row...)
		}
		row = l.long
	}
	if err == io.EOF && len(row) > 0 {
		err = nil
	}
	return row, err
}

func (s *rowSource) next(e *entry) error {
	for {
		row, err := s.lines.next()
		if err == io.EOF && !s.began {
			return problemf(s.firstLine, "%q is neither EDN nor JSON, nor the header of a table with the fields type and f, and no line is "+
				"an operation as in Jepsen's history.txt", s.first)
		}
		if err != nil {
			return err
		}
		if s.first == "" {
			s.first, s.firstLine = excerpt(row), s.lines.n
		}
		if bytes.Contains(row, runBegins) {
			s.run++
		}
		e.line, e.part = s.lines.n, s.run
		if ok, err := s.parseRow(row, e); ok || err != nil {
			return err
		}
		if !s.log && s.began && heading.Match(row) {
			s.run++
		}
	}
}

// heading is what people write between runs, or what tail writes between files.
var heading = regexp.MustCompile(`(?i)^\W*(==> .* <==|(second |next )?run\b.{0,20})\s*$`)

// runBegins is what Jepsen writes into its log before each run.
var runBegins = []byte("Running test:")

func (s *rowSource) read(row []byte, e *entry) error {
	_, err := s.parseRow(row, e)
	return err
}

// parseRow reads one line; it is false if that tells of no operation.
func (s *rowSource) parseRow(row []byte, e *entry) (bool, error) {
	rest, log := cutLogPrefix(row)
	if !log {
		rest = stripCells(bytes.TrimPrefix(row, []byte("\uFEFF"))) // of a file that was put behind another one
	}
	if s.began && log != s.log {
		return false, nil // such as the whole history once more, at the end of a log
	}
	ok, err := s.edn.parseOperation(rest, e)
	if cells := bytes.Split(rest, []byte{'\t'}); !ok && err == nil && !log && len(cells) > 3 && bytes.HasPrefix(cells[2], []byte{':'}) {
		err = problemf(e.line, "an operation is %q; it should be: process, :type, :f and value, of which the type is invoke, ok, fail or info", bytes.TrimSpace(rest))
	}
	if ok || err != nil {
		s.began, s.log = true, log
		e.text = row
		if log {
			e.time = s.edn.tree.text(parseTimestamp(row))
		}
	}
	return ok, err
}

// stripCells is a row without what a spreadsheet puts around and between its cells.
func stripCells(row []byte) []byte {
	for _, separator := range "\t;" {
		_, second, ok := bytes.Cut(row, []byte(string(separator)))
		quoted := bytes.HasPrefix(second, []byte(`":`))
		if !ok || !quoted && !(separator == ';' && bytes.HasPrefix(second, []byte{':'})) {
			continue
		}
		if cells, err := cellsOf(row, separator); err == nil {
			return []byte(strings.Join(cells, "\t") + "\n")
		}
	}
	return row
}

// parseOperation reads process, type, f, value and error. It is false if they are something else.
func (p *ednParser) parseOperation(row []byte, e *entry) (bool, error) {
	p.begin(row)
	var values [4]value
	for i := range values {
		at, err := p.value(0)
		if err == errEnds && i == 3 && e.kind == "invoke" {
			break // without a value; at the end of others it may be cut off
		}
		if err != nil && i == 3 && (e.kind == "fail" || e.kind == "info") { // what has not come about need not be EDN
			p.at = len(p.data)
			break
		}
		if err != nil {
			if i < 3 {
				return false, nil
			}
			return false, problemf(e.line, "the value of an operation is cut off or not EDN: %v; it should be: process, :type, :f and value", err)
		}
		values[i] = value{p.tree, at}
		if i == 0 {
			e.process = values[0]
		}
		if i == 1 {
			if values[1].kind() != word {
				return false, nil
			}
			if string(values[1].node().text) == "INFO" { // how much a line of some log matters
				return false, nil
			}
			e.kind = name(values[1])
			if _, known := outcomes[e.kind]; !known && e.kind != "invoke" {
				return false, nil
			}
		}
	}
	if values[2].kind() != word {
		return false, problemf(e.line, "f is %s; it should be the name of an operation", values[2])
	}
	e.f, e.value = name(values[2]), values[3]
	if why := bytes.TrimSpace(p.data[p.at:]); len(why) > 0 {
		e.failure = p.tree.text(bytes.TrimPrefix(why, []byte{':'}))
	}
	return true, nil
}

// loggers write what clients do, before Jepsen 0.3.12 and since.
var loggers = [][]byte{[]byte("jepsen.util"), []byte("jepsen.print")}

// cutLogPrefix is what stands behind the name of a logger, and whether there is one.
func cutLogPrefix(row []byte) ([]byte, bool) {
	for _, l := range loggers {
		_, rest, ok := bytes.Cut(row, l)
		rest = bytes.TrimPrefix(rest, []byte{']'})
		if ok && len(rest) > 0 && (isBlank(rest[0]) || rest[0] == ':') {
			rest = bytes.TrimLeft(rest[1:], " \t")
			if len(rest) > 1 && rest[0] == '-' && isBlank(rest[1]) {
				rest = rest[1:]
			}
			return rest, true
		}
	}
	return nil, false
}

// parseTimestamp is the time that a line of a log begins with, or has near its beginning: 2024-05-27 12:23:20,123.
func parseTimestamp(row []byte) []byte {
	const form = "0000-00-00 00:00:00"
	for from := range row[:max(0, min(len(row)-len(form), 40))] {
		if row[from] < '0' || row[from] > '9' {
			continue
		}
		to := from
		for to < len(row) && (row[to] >= '0' && row[to] <= '9' || to-from < len(form) && row[to] == form[to-from] || to-from == 10 && row[to] == 'T' || to-from == len(form) && (row[to] == ',' || row[to] == '.')) {
			to++
		}
		if to-from >= len(form) {
			return row[from:to]
		}
		return nil
	}
	return nil
}
