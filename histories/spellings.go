package histories

import (
	"fmt"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// Checkers compare values as strings, but 4 and "4" are different values. The type in which a file first has a spelling keeps the
// plain name, so a file that uses one type throughout is unaffected. The other type gets a suffix, as in 4 (string). Keywords
// count as strings, because that is what a JSON export makes of them.

// scalarType is the type of a scalar, as far as it takes to tell equal spellings apart.
type scalarType uint8

const (
	stringType scalarType = iota
	numberType
	booleanType
)

func (t scalarType) String() string { return [...]string{"string", "number", "boolean"}[t] }

func (t scalarType) suffix() string { return " (" + t.String() + ")" }

// describe names a value with its type: the string "4".
func (t scalarType) describe(spelling string) string {
	if t == stringType {
		return fmt.Sprintf("the string %q", spelling)
	}
	return fmt.Sprintf("the %v %s", t, spelling)
}

func typeOf(v value) scalarType {
	switch v.kind() {
	case integer:
		return numberType
	case boolean:
		return booleanType
	case other: // also a bare word that begins with a digit, such as a UUID in a table
		if _, _, _, ok := splitDecimal(v.node().text); ok {
			return numberType
		}
	}
	return stringType
}

// untyped returns a name without the suffix of its type.
func untyped(name string) string {
	for t := stringType; t <= booleanType; t++ {
		if plain, ok := strings.CutSuffix(name, t.suffix()); ok {
			return plain
		}
	}
	return name
}

// position is the entry that is being converted.
type position struct {
	step    uint64
	reading bool // it is a completion, so a value that is new in it was read and not written
}

// occurrence is the first one of a spelling in a type.
type occurrence struct {
	name string
	position
	scalarType scalarType
}

// spellings interns the scalars of one namespace.
type spellings struct {
	known          map[string]occurrence // by name
	clashes        [][2]occurrence       // of one spelling in two types, in order of the file
	numericStrings bool                  // some string is spelled like an integer
	buf            []byte
}

// intern returns the name of a scalar, which is taken to have the given type. It is false for collections and nil.
func (s *spellings) intern(v value, t scalarType, at position) (string, bool) {
	var ok bool
	if s.buf, ok = v.scalar(s.buf[:0]); !ok {
		return "", false
	}
	first, seen := s.known[string(s.buf)]
	if seen && first.scalarType == t {
		return first.name, true
	}
	if _, numeric := parseInt(s.buf); numeric && t == stringType {
		s.numericStrings = true
	}
	if seen {
		s.buf = append(s.buf, t.suffix()...)
		if twin, ok := s.known[string(s.buf)]; ok {
			return twin.name, true
		}
	}
	o := occurrence{string(s.buf), at, t}
	if s.known == nil {
		s.known = make(map[string]occurrence)
	}
	s.known[o.name] = o
	if seen {
		s.clashes = append(s.clashes, [2]occurrence{first, o})
	}
	return o.name, true
}

// is reports whether a value has this name, without interning it.
func (s *spellings) is(v value, name string) bool {
	var ok bool
	s.buf, ok = v.scalar(s.buf[:0])
	return ok && string(s.buf) == untyped(name) && s.known[name].scalarType == typeOf(v)
}

// explainClash returns a sentence on a spelling that occurs in two types, or "". It prefers one that was written in one type and
// read in the other. The noun says what the namespace holds.
func (s *spellings) explainClash(noun string) string {
	describe := func(o occurrence) string { return o.scalarType.describe(untyped(o.name)) }
	for _, c := range s.clashes {
		if written, read := c[0], c[1]; read.reading && !written.reading {
			return fmt.Sprintf("%s was read (step %d) where %s was written (step %d); they are different %s",
				describe(read), read.step, describe(written), written.step, noun)
		}
	}
	if len(s.clashes) == 0 {
		return ""
	}
	a, b := s.clashes[0][0], s.clashes[0][1]
	return fmt.Sprintf("%s (step %d) and %s (step %d) are different %s", describe(a), a.step, describe(b), b.step, noun)
}

// amounts reads the integers of counters and banks. They may be strings throughout, as some encoders write 64-bit integers, but a
// system that is given numbers must not return strings.
type amounts struct {
	numbers, strings bool    // were written
	quoted           *sim.Op // the first read that returned a string
	spelling         string  // of that string
}

func (a *amounts) noteWritten(v value) (int64, bool) {
	a.numbers, a.strings = a.numbers || v.kind() == integer, a.strings || v.kind() == text
	return v.wholeNumber()
}

func (a *amounts) noteRead(v value, op *sim.Op) (int64, bool) {
	n, ok := v.wholeNumber()
	if ok && v.kind() == text && a.quoted == nil {
		a.quoted, a.spelling = op, string(v.node().text)
	}
	return n, ok
}

// checkTypes returns the result of a checker, or a violation if that found none and a read has the wrong type.
func (a *amounts) checkTypes(r checkers.Result) checkers.Result {
	op := a.quoted
	if op == nil || !a.numbers || a.strings || r.Verdict == checkers.Invalid {
		return r
	}
	return checkers.Result{
		Verdict: checkers.Invalid, Property: r.Property, Anomaly: "wrong type", Ops: []*sim.Op{op},
		Detail: fmt.Sprintf("%s was read (step %d) where numbers were written", stringType.describe(a.spelling), op.Return),
	}
}
