package histories

import (
	"bytes"
	"iter"
	"slices"
	"strconv"
	"strings"
)

// kind is of a value.
type kind uint8

const (
	missing kind = iota // no value at all
	null
	boolean
	integer
	word // an EDN keyword or symbol
	text
	list // or a vector
	set
	dict
	other // a float, a character, what has no meaning here
)

func (k kind) String() string {
	return [...]string{"missing", "nil", "a boolean", "a number", "a word", "a string", "a list", "a set", "a map",
		"something else"}[k]
}

// node is one value of a tree. Trees are kept in a slice and used again for the next entry, as a file has millions.
type node struct {
	kind kind
	num  int64  // of an integer or boolean
	text []byte // of a word, text or other
	next int32  // the next one in the same collection; 0: none
	item int32  // the first one in this collection, keys and values of a dict by turns; 0: none
}

// tree is all values of one entry. The first node is not used.
type tree struct {
	nodes      []node
	stringKeys bool // maps may come from JSON, where every key is a string
}

func (t *tree) reset() { t.nodes = append(t.nodes[:0], node{}) }

func (t *tree) add(n node) int32 {
	t.nodes = append(t.nodes, n)
	return int32(len(t.nodes) - 1)
}

// text adds a text.
func (t *tree) text(b []byte) value {
	if len(b) == 0 {
		return value{}
	}
	return value{t, t.add(node{kind: text, text: b})}
}

// spelled adds a scalar of a type again, from its spelling.
func (t *tree) spelled(b []byte, as scalarType) value {
	v := t.text(b)
	switch {
	case v.at == 0:
	case as == numberType:
		v.at = t.canonicalNumber(b)
	case as == booleanType:
		*v.node() = node{kind: boolean, num: int64(bytes.Count(b, []byte("true")))}
	}
	return v
}

// hang puts an item into a collection, behind the last one there is, if there is one, and returns it.
func (t *tree) hang(collection, last, item int32) int32 {
	if last == 0 {
		t.nodes[collection].item = item
	} else {
		t.nodes[last].next = item
	}
	return item
}

// value is a node in its tree. The zero value is missing.
type value struct {
	tree *tree
	at   int32
}

func (v value) node() *node { return &v.tree.nodes[v.at] }

func (v value) kind() kind {
	if v.at == 0 {
		return missing
	}
	return v.node().kind
}

func (v value) isNull() bool { return v.kind() <= null }

func (v value) int() (int64, bool) {
	if v.kind() != integer {
		return 0, false
	}
	return v.node().num, true
}

// wholeNumber is a number that may be written as a text.
func (v value) wholeNumber() (int64, bool) {
	if v.kind() == text {
		return parseInt(v.node().text)
	}
	return v.int()
}

// isWord is for keywords, and for texts in JSON, which has none.
func (v value) isWord(w string) bool {
	if k := v.kind(); k != word && k != text {
		return false
	}
	b := v.node().text
	return string(b) == w || len(b) >= len(w) && len(b) <= len(w)+1 && string(plainName(b)) == w
}

// isNemesis is for the names of processes: nemesis, nemesis1, kill-nemesis.
func (v value) isNemesis() bool {
	k := v.kind()
	return (k == word || k == text) && bytes.Contains(bytes.ToLower(v.node().text), []byte("nemesis"))
}

// items are those of a collection.
func (v value) items() iter.Seq[value] {
	return func(yield func(value) bool) {
		if v.at == 0 {
			return
		}
		for i := v.node().item; i != 0; i = v.tree.nodes[i].next {
			if !yield(value{v.tree, i}) {
				return
			}
		}
	}
}

// pairs are those of a dict.
func (v value) pairs() iter.Seq2[value, value] {
	return func(yield func(key, val value) bool) {
		var key value
		for item := range v.items() {
			if key.at == 0 {
				key = item
				continue
			}
			if !yield(key, item) {
				return
			}
			key = value{}
		}
	}
}

// get is what a dict has for a word.
func (v value) get(name string) value {
	if v.kind() == dict {
		for key, val := range v.pairs() {
			if key.isWord(name) {
				return val
			}
		}
	}
	return value{}
}

func (v value) isTrue() bool  { return v.kind() == boolean && v.node().num != 0 }
func (v value) isFalse() bool { return v.kind() == boolean && v.node().num == 0 }

// some are the first items of a list, and how many it has.
func (v value) some() (first [4]value, n int) {
	for item := range v.items() {
		if n < len(first) {
			first[n] = item
		}
		n++
	}
	return first, n
}

// scalar appends the spelling of a value, which 7 and "7" share. It is false for collections and nothing.
func (v value) scalar(buf []byte) ([]byte, bool) {
	switch v.kind() {
	case integer:
		return strconv.AppendInt(buf, v.node().num, 10), true
	case boolean:
		return strconv.AppendBool(buf, v.node().num != 0), true
	case word, text, other:
		return append(buf, v.node().text...), true
	}
	return buf, false
}

// String shows a value to readers of errors.
func (v value) String() string {
	const most = 40
	switch k := v.kind(); k {
	case missing, null, list, set, dict:
		return k.String()
	case text:
		s := string(v.node().text)
		if len(s) > most {
			s = s[:most] + "…"
		}
		return strconv.Quote(s)
	default:
		b, _ := v.scalar(nil)
		if len(b) > most {
			b = append(b[:most], "…"...)
		}
		if k == word {
			return ":" + string(b)
		}
		return string(b)
	}
}

// whole is all of a value as a text, the same for equal ones.
func (v value) whole() string {
	switch k := v.kind(); k {
	case missing, null:
		return "nil"
	case text:
		return strconv.Quote(string(v.node().text))
	case list, set, dict:
		var words []string
		if k == dict {
			for key, val := range v.pairs() {
				words = append(words, key.whole()+" "+val.whole())
			}
		} else {
			for item := range v.items() {
				words = append(words, item.whole())
			}
		}
		if k != list {
			slices.Sort(words)
			return "{" + strings.Join(words, ", ") + "}"
		}
		return "[" + strings.Join(words, " ") + "]"
	}
	b, _ := v.scalar(nil)
	return string(b)
}
