package histories

import (
	"errors"
	"fmt"
	"strings"
)

// A problem is an error in the content of a file.
type problem struct {
	line  int    // 0: it concerns the whole file
	field string // empty: it concerns no single field
	text  string
}

func (p *problem) Error() string {
	text := p.text
	if p.field != "" {
		text = fmt.Sprintf("in the field %q: %s", p.field, text)
	}
	if p.line == 0 {
		return text
	}
	return fmt.Sprintf("line %d: %s", p.line, text)
}

// Reason returns the message of an error of [Check] without its position in the file and without the sample entry. It is for
// callers that generate the file, whose users never see it.
func Reason(err error) string {
	if p := (*problem)(nil); errors.As(err, &p) {
		return p.text
	}
	return err.Error()
}

func problemf(line int, format string, args ...any) error {
	return &problem{line: line, text: fmt.Sprintf(format, args...)}
}

// fieldError is an error of a converter that names its field. All other errors of converters are about the value.
type fieldError string

func (e fieldError) Error() string { return string(e) }

// conversionProblem adds the line and the field to an error of a converter.
func conversionProblem(e *entry, err error) error {
	var named fieldError
	switch {
	case errors.As(err, &named):
		return problemf(e.line, "%v", err)
	case e.value.kind() == missing:
		return problemf(e.line, "%s", e.describeMissing("value", "the argument or result"))
	}
	return &problem{line: e.line, field: "value", text: err.Error()}
}

// describeMissing says that an entry has no field of this name and meaning, and which fields it has instead.
func (e *entry) describeMissing(field, meaning string) string {
	sentence := fmt.Sprintf("the field %q (%s) is missing", field, meaning)
	if there := fieldNames(e.all, true); there != "" {
		sentence += "; the entry has " + there
	}
	return sentence
}

// fieldNames lists the keys of a map, and if nested those of the maps directly in it: Call, Input {Type, Txn}.
func fieldNames(v value, nested bool) string {
	const most = 12
	if v.kind() != dict {
		return ""
	}
	var list []string
	for key, val := range v.pairs() {
		if len(list) == most {
			list = append(list, "…")
			break
		}
		spelling, _ := key.scalar(nil)
		name := excerpt(spelling)
		if nested && val.kind() == dict {
			name += " {" + fieldNames(val, false) + "}"
		}
		list = append(list, name)
	}
	return strings.Join(list, ", ")
}

// excerpt returns the beginning of the first line of some input.
func excerpt(input []byte) string {
	const most = 60
	line, _, _ := strings.Cut(string(input[:min(len(input), most+1)]), "\n")
	if len(line) > most {
		line = line[:most] + "…"
	}
	return strings.TrimSpace(strings.ToValidUTF8(line, ""))
}

// inField begins a sentence about the syntax of a field, if the field is known.
func inField(name string) string {
	if name == "" {
		return ""
	}
	return fmt.Sprintf("in the field %q, ", name)
}

// sample is an invocation that a model accepts, with its value in EDN and in JSON.
type sample struct{ f, edn, json string }

// formatAs returns the sample as a file of a format has it.
func (s sample) formatAs(format Format) string {
	switch format {
	case JSON:
		return fmt.Sprintf(`{"type": "invoke", "process": 0, "f": %q, "value": %s}`, s.f, s.json)
	case CSV:
		return fmt.Sprintf("invoke,0,%s,%s below the header type,process,f,value", s.f, s.edn)
	case Register:
		return fmt.Sprintf("0 :invoke :%s %s", s.f, s.edn)
	}
	return fmt.Sprintf("{:type :invoke, :process 0, :f :%s, :value %s}", s.f, s.edn)
}

// withSample adds a well-formed entry to a problem. Other errors stay as they are.
func withSample(err error, m *Model, format Format) error {
	var p *problem
	if !errors.As(err, &p) {
		return err
	}
	return fmt.Errorf("%w; an entry for this model looks like %s", err, m.sample.formatAs(format))
}
