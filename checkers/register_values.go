package checkers

import "slices"

// keyValues numbers what a key may hold.
//
// Where there are Appends, only those values have a number that some operation found or needs to find, and what these begin
// with. No operation can tell the others from each other, and an Append to one of them makes another of them, so they count
// as one. That keeps the states of a search few: an Append that nobody has seen leads to no state of its own.
type keyValues struct {
	numbers map[Value]int32
	texts   []string // by number
	others  int32    // stands for all without a number; none, if there are no Appends
	appends map[string]int32
	joined  map[joint]int32 // what an Append makes of a value, where that has a number
}

// joint is a value, and a text that is appended to it, by their numbers.
type joint struct{ value, text int32 }

// valuesOf are those that the key of these calls may hold, which holds first in the beginning.
func valuesOf(first Value, calls []call) *keyValues {
	v := &keyValues{numbers: make(map[Value]int32), others: none}
	v.numberValue(first)
	v.numberValue(Value{})
	var lengths []int // of the texts that are appended
	for i := range calls {
		if text, ok := appends(&calls[i]); ok {
			lengths = append(lengths, len(text))
		}
	}
	if lengths == nil {
		return v
	}
	slices.Sort(lengths)
	v.nameAll(first, calls, slices.Compact(lengths))
	v.others = int32(len(v.texts))
	v.texts = append(v.texts, "a value that no operation observed")
	return v
}

func appends(c *call) (text string, ok bool) {
	switch o := c.input.(type) {
	case Append:
		return o.Text, true
	case appendTo:
		return o.Text, true
	}
	return "", false
}

// nameAll gives numbers to the values that operations name, and to what is left of them without the texts appended last.
func (v *keyValues) nameAll(first Value, calls []call, lengths []int) {
	texts := make(map[string]int32)
	named := []Value{first}
	name := func(value Value) int32 {
		if _, known := v.numbers[value]; !known {
			named = append(named, value)
		}
		return v.numberValue(value)
	}
	for i := range calls {
		if value, ok := read(&calls[i]); ok {
			name(value)
		}
		if text, ok := appends(&calls[i]); ok {
			texts[text] = int32(i)
		}
	}
	v.appends, v.joined = make(map[string]int32), make(map[joint]int32)
	for len(named) > 0 {
		value := named[len(named)-1]
		named = named[:len(named)-1]
		for _, n := range lengths {
			if !value.Found || n > len(value.Text) {
				break
			}
			before, text := value.Text[:len(value.Text)-n], value.Text[len(value.Text)-n:]
			number, appended := texts[text]
			if !appended {
				continue
			}
			v.appends[text] = number
			v.joined[joint{name(Value{before, true}), number}] = v.numberValue(value)
			if before == "" {
				v.joined[joint{v.numberValue(Value{}), number}] = v.numberValue(value)
			}
		}
	}
}

// numberValue is that of a value; a new one, if it has none.
func (v *keyValues) numberValue(value Value) int32 {
	n, known := v.numbers[value]
	if !known {
		n = int32(len(v.texts))
		v.numbers[value], v.texts = n, append(v.texts, value.String())
	}
	return n
}

// written is the number of a value that an operation writes.
func (v *keyValues) written(value Value) int32 {
	if _, known := v.numbers[value]; !known && v.others != none {
		return v.others
	}
	return v.numberValue(value)
}

// valueAfter is what the key holds after a deed.
func (v *keyValues) valueAfter(d *deed, value int32) int32 {
	switch d.leaves {
	case unchanged:
		return value
	case extended:
		if n, ok := v.joined[joint{value, d.value}]; ok {
			return n
		}
		return v.others
	}
	return d.leaves
}

// deedsOf are the calls of a key as it sees them, and the values that it may hold.
func deedsOf(first Value, calls []call) (deeds []deed, values *keyValues) {
	values = valuesOf(first, calls)
	deeds = make([]deed, len(calls))
	for i := range calls {
		deeds[i] = values.deed(&calls[i])
	}
	return deeds, values
}

func (v *keyValues) deed(c *call) deed {
	absent := v.numberValue(Value{})
	d := deed{leaves: unchanged, kind: none}
	switch o := c.input.(type) {
	case Get:
		if found, told := c.output.(Value); told {
			d.needs, d.value = exactly, v.numberValue(found)
		}
	case Put:
		d.leaves = v.written(Value{o.Text, true})
	case Append:
		text, matters := v.appends[o.Text]
		if !matters { // whatever it is appended to, nobody has found that
			d.leaves = v.others
			break
		}
		d.value, d.leaves = text, extended
	case appendTo:
		d.needs, d.value = exactly, v.numberValue(Value{o.before, o.before != ""})
		d.leaves = v.written(Value{o.before + o.Text, true})
	case Delete:
		switch deleted, told := c.output.(Deleted); {
		case !told:
			d.leaves = absent
		case bool(deleted):
			d.needs, d.value, d.leaves = otherThan, absent, absent
		default:
			d.needs, d.value = exactly, absent
		}
	default:
		from, to, _ := swapOf(c.input)
		d.needs, d.value = exactly, v.numberValue(from)
		if c.output == any(Swapped(false)) {
			d.needs = otherThan
		} else if from != to {
			d.leaves = v.written(to)
		}
	}
	return d
}
