package cmdline

import (
	"io"
	"strings"
	"unicode/utf8"
)

// Table is text in columns, two spaces apart. Unlike text/tabwriter it aligns names to the left and numbers to the right
// in one table, allows rows of different lengths, and leaves no trailing spaces.
type Table struct {
	Rows  [][]string
	Right int // the number of columns after the first that are right-aligned
}

// Add appends a row.
func (t *Table) Add(cells ...string) { t.Rows = append(t.Rows, cells) }

// Write writes the table to w in one call.
func (t *Table) Write(w io.Writer) error {
	_, err := io.WriteString(w, t.String())
	return err
}

// String returns the table, with a newline after each row.
func (t *Table) String() string {
	var widths []int
	for _, row := range t.Rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	var b strings.Builder
	for _, row := range t.Rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			pad := strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell))
			if cells[i] = cell + pad; i > 0 && i <= t.Right {
				cells[i] = pad + cell
			}
		}
		b.WriteString(strings.TrimRight(strings.Join(cells, "  "), " ") + "\n")
	}
	return b.String()
}
