package yamlform

import (
	"fmt"
	"slices"
	"strings"
)

// Origin locates the fields of a document in messages.
type Origin struct {
	File  string
	Lines Lines // nil for a value that was built in Go
}

// ErrorAt returns an error in the field of this path, with the file and the line if they are known.
func (o Origin) ErrorAt(path, format string, args ...any) error {
	err := &Error{Line: o.Lines.Find(path), Path: path, Text: fmt.Sprintf(format, args...)}
	if o.Lines == nil {
		return err
	}
	return fmt.Errorf("%s: %w", o.File, err)
}

// DescribeField names a field, with its line if that is known.
func (o Origin) DescribeField(path string) string {
	if o.Lines == nil {
		return path
	}
	return fmt.Sprintf("line %d: %s", o.Lines.Find(path), path)
}

// CheckChoice accepts the empty value, which stands for the default.
func (o Origin) CheckChoice(path, value string, choices []string) error {
	if value == "" || slices.Contains(choices, value) {
		return nil
	}
	return o.ErrorAt(path, "%q is unknown; the choices are: %s", value, strings.Join(choices, ", "))
}
