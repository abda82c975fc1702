package histories

import "slices"

// Some files do not say which process did what. Then each operation has a client of its own, which says nothing of the order
// of operations that is not known, and an end belongs to the open operation that it fits.

// nameless is such an operation while it is open.
type nameless struct {
	client *client
	key    string // if that is a field
	asked  []string
}

// newClient is for one operation.
func (r *reader) newClient() *client {
	c := &client{id: r.freeID(who{number: int64(len(r.history.Ops))})}
	r.taken[c.id] = true
	return c
}

// findNamelessClient is the client of an entry without a process; nil if that is a message, and no operation.
func (r *reader) findNamelessClient(e *entry) (*client, error) {
	if e.kind == "invoke" {
		c := r.newClient()
		r.nameless = append(r.nameless, nameless{c, keyField(e), matchKey(e.value)})
		return c, nil
	}
	var fits []int
	for i, o := range r.nameless {
		if o.client.f == e.f {
			fits = append(fits, i)
		}
	}
	if len(fits) > 1 {
		key, ended := keyField(e), matchKey(e.value)
		fits = slices.DeleteFunc(fits, func(i int) bool { return !r.nameless[i].matchesEnd(key, ended) })
	}
	if len(fits) > 1 && r.areAlike(fits) {
		fits = fits[:1]
	}
	switch {
	case len(fits) == 1:
		c := r.nameless[fits[0]].client
		r.nameless = slices.Delete(r.nameless, fits[0], fits[0]+1)
		return c, nil
	case len(fits) > 1:
		return nil, problemf(e.line, "there is no process, and this may complete the operation of line %d or of line %d; it should be a non-negative integer", r.nameless[fits[0]].client.line, r.nameless[fits[1]].client.line)
	case e.kind == "info":
		r.passed["without a process"]++
		return nil, nil
	case !r.invoked:
		return r.newClient(), nil
	}
	return nil, problemf(e.line, "there is no process, and no open %s that this could end; it should be a non-negative integer, or nemesis", e.f)
}

// areAlike tells whether open operations differ in nothing but when they began. Then it does not matter which of them has ended,
// if each may have begun as early as the first: that accuses nobody, whichever it was.
func (r *reader) areAlike(open []int) bool {
	first := &r.nameless[open[0]]
	for _, i := range open[1:] {
		if o := &r.nameless[i]; o.key != first.key || !slices.Equal(o.asked, first.asked) {
			return false
		}
	}
	for _, i := range open[1:] {
		op := r.nameless[i].client.op
		op.Call, op.Invoked = first.client.op.Call, first.client.op.Invoked
	}
	r.alike += len(open)
	return true
}

func keyField(e *entry) string {
	if e.key.isNull() {
		return ""
	}
	return e.key.whole()
}

// matchKey is what an invocation and its end have in common: a value, or the names and keys of what a transaction does.
func matchKey(v value) (parts []string) {
	if v.kind() != list {
		return []string{v.whole()}
	}
	for item := range v.items() {
		if first, n := item.some(); item.kind() == list && n > 1 {
			parts = append(parts, first[0].whole()+" "+first[1].whole())
		} else {
			parts = append(parts, item.whole())
		}
	}
	return parts
}

// matchesEnd tells whether an operation may have ended so. What it had yet to find is nil.
func (o *nameless) matchesEnd(key string, ended []string) bool {
	if o.key != "" && key != "" && o.key != key {
		return false
	}
	if len(o.asked) == 1 && o.asked[0] == "nil" {
		return true
	}
	return slices.EqualFunc(o.asked, ended, func(asked, ended string) bool { return asked == "nil" || asked == ended })
}

// addEndOnly takes the end of an operation for all of it, in a file without a single invocation. It may have begun at any time.
func (r *reader) addEndOnly(e *entry, c *client) error {
	if r.nothingBegins == nil {
		r.nothingBegins = problemf(e.line, "%s of %s by process %s, which has invoked nothing; the file should begin at the start of the run", e.kind, e.f, e.process)
	}
	if r.invoked {
		return r.nothingBegins
	}
	if c.line > 0 { // processes do one thing at a time, and these may overlap
		c = r.newClient()
	}
	if err := r.openOperation(e, c, 0); err != nil {
		return err
	}
	return r.endOperation(e, c, uint64(r.history.Entries))
}
