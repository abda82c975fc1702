package histories

import (
	"cmp"
	"fmt"
)

// names turns the scalars of a file into the strings that checkers compare.
type names struct {
	values, keys spellings
	at           position
	keysInMaps   bool // the model also has its keys as the keys of maps
}

func (n *names) moveTo(at position) { n.at = at }

func (n *names) typeClash() string {
	return cmp.Or(n.values.explainClash("values"), n.keys.explainClash("keys"))
}

// nameOf returns the name of a value or an element.
func (n *names) nameOf(v value) (string, bool) { return n.values.intern(v, typeOf(v), n.at) }

// keyName returns the name of a key. JSON turns the keys of maps into strings, so there the type of such a key says nothing.
func (n *names) keyName(v value) (string, bool) {
	if n.keysInMaps && v.at != 0 && v.tree.stringKeys {
		return n.keys.intern(v, stringType, n.at)
	}
	return n.keys.intern(v, typeOf(v), n.at)
}

// splitKey takes an entry's value apart: its key is a field of its own, or the value is [key value]. Whether a value may be a
// list itself is for plain to say.
func (n *names) splitKey(e *entry, plain func(v value) bool) (key string, v value, err error) {
	if e.key.at != 0 {
		key, ok := n.keyName(e.key)
		if !ok {
			return "", v, fieldError(fmt.Sprintf(`the field "key" is %s; it should be a number or a string`, e.key))
		}
		return key, e.value, nil
	}
	if e.value.kind() == list && !plain(e.value) {
		if two, count := e.value.some(); count == 2 {
			if key, ok := n.keyName(two[0]); ok {
				return key, two[1], nil
			}
		}
	}
	return "", e.value, nil
}

// resultValue is the value of a completion, without the key of its invocation.
func (n *names) resultValue(e *entry, key string) (value, error) {
	if key == "" || e.key.at != 0 || e.value.kind() != list {
		return e.value, nil
	}
	two, count := e.value.some()
	if count == 2 {
		if k, ok := n.keyName(two[0]); ok && k == key {
			return two[1], nil
		}
	}
	return value{}, fmt.Errorf("the result is %s; it should be [%s value], as in the invocation", e.value, key)
}

func never(value) bool { return false }

func unknownOperation(e *entry, fs string) error {
	if e.f == "" {
		return fieldError(e.describeMissing("f", "the operation: "+fs))
	}
	return fieldError(fmt.Sprintf("f is %q; this model has %s", e.f, fs))
}

// parseScalars is all scalars of a list or set; nothing is the empty one.
func (n *names) parseScalars(v value) ([]string, error) { return listOf(v, n.nameOf) }

func listOf(v value, nameOf func(value) (string, bool)) ([]string, error) {
	if k := v.kind(); !v.isNull() && k != list && k != set {
		return nil, fmt.Errorf("the result is %s; it should be a list or set of numbers or strings", v)
	}
	_, count := v.some()
	all := make([]string, 0, count)
	for item := range v.items() {
		name, ok := nameOf(item)
		if !ok {
			return nil, fmt.Errorf("an element is %s; it should be a number or a string", item)
		}
		all = append(all, name)
	}
	return all, nil
}
