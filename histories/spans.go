package histories

import (
	"cmp"
	"slices"
)

// Some files have one entry for each operation, which says when it began and when it ended, as Porcupine's operations do. They
// are read as a whole, and each is taken for two entries.

// isSpan tells whether an entry is an operation from its beginning to its end. Entries of other files may have such times, too:
// then there are invocations.
func (e *entry) isSpan() bool {
	return !e.began.isNull() && (e.kind == "" || e.kind != "invoke" && !e.ended.isNull())
}

// half is a part of such an entry; 0: it is whole.
type half uint8

const (
	beginning half = iota + 1
	ending
)

// splitSpan are what a span is taken for. One without a time for its end has none.
func splitSpan(e *entry, k kept, n int) ([]kept, error) {
	first, last := k, k
	first.half, last.half = beginning, ending
	first.begins, last.begins = true, false
	first.span, last.span = n, n
	var ok bool
	if first.at, ok = parseMoment(e.began); !ok {
		return nil, problemf(e.line, "the operation begins at %s; it should be a time", e.began)
	}
	if e.ended.isNull() {
		return []kept{first}, nil
	}
	if last.at, ok = parseMoment(e.ended); !ok {
		return nil, problemf(e.line, "the operation ends at %s; it should be a time", e.ended)
	}
	if last.at.before(first.at) {
		return nil, problemf(e.line, "the operation ends at %s, before it begins at %s", e.ended, e.began)
	}
	return []kept{first, last}, nil
}

// sortSpans puts halves in order. At the same time, what begins comes first, so that nothing is said to be over before it.
func sortSpans(all []kept) []kept {
	slices.SortStableFunc(all, func(a, b kept) int {
		return cmp.Or(compareEntries(a.at, b.at), cmp.Compare(a.half, b.half))
	})
	open := make(map[who]bool)
	for i := range all {
		k := &all[i]
		if !k.client || k.begins && open[k.who] { // who does many things at a time is many
			for i := range all {
				all[i].alone = true
			}
			break
		}
		open[k.who] = k.begins
	}
	return numberEntries(all)
}

// cut makes an entry what it is half of.
func (k *kept) cut(e *entry) {
	if e.alone = k.alone; k.alone {
		e.process = value{e.all.tree, e.all.tree.add(node{kind: integer, num: int64(k.span)})}
	}
	if k.half == ending {
		e.time = e.ended
		e.kind = cmp.Or(e.kind, "ok")
		if out := e.field("output"); out.at != 0 {
			e.value = out
			if out.kind() == dict {
				e.value = out.get("value")
			}
		}
		return
	}
	e.kind, e.time = "invoke", e.began
	switch e.f {
	case "read", "get", "dequeue", "drain", "generate", "acquire":
		e.value = value{} // which is what it has found
	}
}
