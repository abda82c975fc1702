package trace

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"unicode/utf8"
	"unsafe"

	"github.com/seedbed-sim/seedbed/sim"
)

// printer renders values. It keeps its buffers from one value to the next.
type printer struct {
	looker
	name    func(sim.NodeID) string
	inText  func(sim.NodeID) string // name, for the n1, n2, … in what String and Error methods return
	calls   map[string]int          // operations, by what their clients call them: see Caller
	buf     []byte
	end     int      // of what the value at hand may fill of buf
	phrases []phrase // not used yet
}

func newPrinter(name func(sim.NodeID) string) printer {
	return printer{looker: looker{shapes: newShapes()}, name: name, inText: name}
}

// value renders any value. Equal values of a type are rendered once, as long as they are remembered. Content is
// sim.DeepHash of the value, or 0.
func (p *printer) value(v any, content uint64) *phrase {
	s, addr := p.shapes.open(v)
	if s == nil {
		return nil
	}
	h, whole := content, true
	if h == 0 || s.hides() {
		p.looker.begin()
		h = p.look(seed, s, addr, maxDepth)
		whole = p.whole
	}
	if text := s.texts.of(h); text != nil && whole {
		return text
	}
	text := p.phrase(p.render(s, addr))
	if whole {
		s.texts.put(h, text)
	}
	return text
}

// render returns the text of a value, until the next one.
func (p *printer) render(s *shape, addr unsafe.Pointer) []byte {
	p.begin(MaxText)
	if s.form == verbal {
		p.callMethod(s, addr)
	} else {
		p.print(s, addr, maxDepth, true)
	}
	return p.text(MaxText)
}

// phrase returns a new phrase.
func (p *printer) phrase(text []byte) *phrase {
	if len(p.phrases) == 0 {
		p.phrases = make([]phrase, 64)
	}
	made := &p.phrases[0]
	p.phrases = p.phrases[1:]
	made.text = string(text)
	return made
}

// memo is texts by a hash of what they are of. Of hashes that share a slot, the last one is remembered.
type memo []remembered

type remembered struct {
	hash uint64
	*phrase
}

// of returns a text, or nil.
func (m memo) of(h uint64) *phrase {
	if m == nil || m[h%maxTexts].hash != h {
		return nil
	}
	return m[h%maxTexts].phrase
}

func (m *memo) put(h uint64, text *phrase) {
	if *m == nil {
		*m = make(memo, maxTexts)
	}
	(*m)[h%maxTexts] = remembered{h, text}
}

// addAny adds any value.
func (p *printer) addAny(v any) {
	if s, addr := p.shapes.open(v); s != nil {
		p.print(s, addr, maxDepth, true)
	}
}

// begin starts a text of at most limit bytes; text ends it, and cuts it to its limit.
func (p *printer) begin(limit int) { p.buf, p.end = p.buf[:0], limit }

func (p *printer) text(limit int) []byte {
	if len(p.buf) > limit {
		p.buf = clip(p.buf, limit)
	}
	return p.buf
}

// clip cuts text to at most limit bytes, at the border of a character, the last of which says so.
func clip(text []byte, limit int) []byte {
	const more = "…"
	end := limit - len(more)
	for end > 0 && !utf8.RuneStart(text[end]) {
		end--
	}
	return append(text[:end], more...)
}

func (p *printer) full() bool { return len(p.buf) > p.end }

// print renders the value at addr. Named says whether its type's name matters: at the top, and inside interfaces.
func (p *printer) print(s *shape, addr unsafe.Pointer, depth int, named bool) {
	if p.full() {
		return
	}
	switch s.form {
	case hidden:
		p.add("…")
		return
	case node:
		p.add(p.name(sim.NodeID(*(*int32)(addr))))
		return
	case verbal:
		p.printByMethod(s, addr)
		return
	case message:
		p.printMessage(s, addr, named)
		return
	case timer:
		t := (*sim.Timer)(addr)
		p.addEscaped(t.Name)
		if t.Key != 0 {
			p.buf = strconv.AppendUint(append(p.buf, '/'), t.Key, 10)
		}
		return
	case scoped:
		m := (*sim.Scoped)(addr)
		p.addEscaped(m.Scope)
		p.add(": ")
		p.addAny(m.Inner)
		return
	}
	if depth == 0 {
		p.add("…")
		return
	}
	switch s.kind {
	case reflect.Pointer:
		if to := *(*unsafe.Pointer)(addr); to == nil {
			p.add("nil")
		} else {
			p.print(s.elem, to, depth-1, named)
		}
		return
	case reflect.Interface:
		p.printInterface(s, addr, depth)
		return
	case reflect.Struct:
		if named {
			p.add(s.name)
		}
		p.printStruct(s, addr, depth)
		return
	}
	if named = named && s.name != ""; named {
		p.add(s.name)
		p.buf = append(p.buf, '(')
	}
	p.printSimple(s, addr, depth)
	if named {
		p.buf = append(p.buf, ')')
	}
}

// printSimple renders a value that is no struct, pointer or interface.
func (p *printer) printSimple(s *shape, addr unsafe.Pointer, depth int) {
	switch s.kind {
	case reflect.Bool:
		p.buf = strconv.AppendBool(p.buf, s.integer(addr) != 0)
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		p.buf = strconv.AppendInt(p.buf, int64(s.integer(addr)), 10)
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		p.buf = strconv.AppendUint(p.buf, s.integer(addr), 10)
	case reflect.Float32:
		p.buf = strconv.AppendFloat(p.buf, float64(*(*float32)(addr)), 'g', -1, 32)
	case reflect.Float64:
		p.buf = strconv.AppendFloat(p.buf, *(*float64)(addr), 'g', -1, 64)
	case reflect.Complex64:
		p.add(strconv.FormatComplex(complex128(*(*complex64)(addr)), 'g', -1, 64))
	case reflect.Complex128:
		p.add(strconv.FormatComplex(*(*complex128)(addr), 'g', -1, 128))
	case reflect.String:
		p.addQuoted(*(*string)(addr))
	case reflect.Slice, reflect.Array:
		if s.form == raw {
			p.addBytes(s.bytes(addr))
		} else {
			p.printList(s, addr, depth)
		}
	case reflect.Map:
		p.printMap(s, addr, depth)
	}
}

func (p *printer) printStruct(s *shape, addr unsafe.Pointer, depth int) {
	p.buf = append(p.buf, '{')
	for i := range s.fields {
		f := &s.fields[i]
		if i > 0 {
			p.buf = append(p.buf, ' ')
		}
		p.add(f.name)
		p.buf = append(p.buf, ':')
		p.print(f.shape, unsafe.Add(addr, f.offset), depth-1, false)
	}
	p.buf = append(p.buf, '}')
}

func (p *printer) printInterface(s *shape, addr unsafe.Pointer, depth int) {
	inner, addr := p.shapes.inside(s, addr)
	if inner == nil {
		p.add("nil")
		return
	}
	p.print(inner, addr, depth-1, true)
}

func (p *printer) printList(s *shape, addr unsafe.Pointer, depth int) {
	data, n := s.elems(addr)
	p.printSequence(n, func(i int) { p.print(s.elem, unsafe.Add(data, uintptr(i)*s.elem.size), depth-1, false) })
}

// printSequence renders a list of n elements, of which item renders one.
func (p *printer) printSequence(n int, item func(i int)) {
	p.buf = append(p.buf, '[')
	next := 0
	for i := range shown(n) {
		if p.full() {
			return
		}
		if i > 0 {
			p.buf = append(p.buf, ' ')
		}
		if i > next {
			p.add("…" + strconv.Itoa(i-next) + " more… ")
		}
		item(i)
		next = i + 1
	}
	p.buf = append(p.buf, ']')
}

// entry is one rendered element of a map or slice.
type entry struct {
	order    uint64 // of an integer key, or the index
	key, val string
	id, hash uint64 // of key and value, for reuse; hash is 0 where the value was not looked at as a whole
}

func (p *printer) printMap(s *shape, addr unsafe.Pointer, depth int) {
	m := s.at(addr)
	if m.Len() > maxEntries {
		p.add("{" + strconv.Itoa(m.Len()) + " entries}")
		return
	}
	p.buf = append(p.buf, '{')
	for i, e := range p.renderEntries(s, m, depth, nil, nil) {
		if i > 0 {
			p.buf = append(p.buf, ' ')
		}
		p.add(e.key)
		p.buf = append(p.buf, ':')
		p.add(e.val)
	}
	p.buf = append(p.buf, '}')
}

// renderEntries renders the elements of a map in the order of their keys: integers by value, all else by text. What is in
// known already is not rendered again. They are added to list.
func (p *printer) renderEntries(s *shape, m reflect.Value, depth int, known, list []entry) []entry {
	list = slices.Grow(list, m.Len())
	key, val := s.key.place(), s.elem.place()
	it := p.iter(m)
	for it.Next() {
		key.SetIterKey(it)
		val.SetIterValue(it)
		at := key.Addr().UnsafePointer()
		p.looker.begin()
		e := entry{order: s.key.order(at), id: p.look(seed, s.key, at, depth)}
		if i := slices.IndexFunc(known, func(k entry) bool { return k.id == e.id }); i >= 0 && p.whole {
			e = known[i]
		} else {
			e.key = p.renderPart(s.key, at, depth)
		}
		p.renderElement(&e, s.elem, val.Addr().UnsafePointer(), depth)
		list = append(list, e)
	}
	p.iters = append(p.iters, it)
	s.key.out(key)
	s.elem.out(val)
	slices.SortFunc(list, func(a, b entry) int {
		return cmp.Or(cmp.Compare(a.order, b.order), cmp.Compare(a.key, b.key), cmp.Compare(a.val, b.val))
	})
	return list
}

// renderElement renders the value of e, unless it is what e has.
func (p *printer) renderElement(e *entry, s *shape, addr unsafe.Pointer, depth int) {
	p.looker.begin()
	h := p.look(seed, s, addr, depth)
	if !p.whole {
		h = 0
	}
	if h != 0 && h == e.hash {
		return
	}
	e.hash = h
	e.val = p.renderPart(s, addr, depth)
}

// renderPart renders one value by itself, so that where it is cut does not depend on what came before.
func (p *printer) renderPart(s *shape, addr unsafe.Pointer, depth int) string {
	start, end := len(p.buf), p.end
	p.end = start + maxValue
	p.print(s, addr, depth-1, false)
	p.end = end
	text := p.buf[start:]
	if len(text) > maxValue {
		text = clip(text, maxValue)
	}
	p.buf = p.buf[:start]
	return string(text)
}

// order maps an integer to where it sorts; all other values sort by their text.
func (s *shape) order(addr unsafe.Pointer) uint64 {
	switch s.kind {
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return s.integer(addr) ^ 1<<63
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return s.integer(addr)
	default:
		return 0
	}
}

// printByMethod renders a value by its own method, which is taken for a function of the value: equal values are asked once.
func (p *printer) printByMethod(s *shape, addr unsafe.Pointer) {
	p.looker.begin()
	h := p.look(seed, s, addr, maxDepth)
	whole := p.whole
	if text := s.texts.of(h); text != nil && whole {
		p.add(text.text)
		return
	}
	start := len(p.buf)
	if p.callMethod(s, addr); whole {
		s.texts.put(h, p.phrase(p.buf[start:]))
	}
}

// callMethod calls the method, which may fail without harm.
func (p *printer) callMethod(s *shape, addr unsafe.Pointer) {
	start := len(p.buf)
	defer func() {
		if r := recover(); r != nil {
			p.buf = p.buf[:start]
			p.addEscaped(fmt.Sprintf("%s(String panics: %v)", s.name, r))
		}
	}()
	switch v := reflect.NewAt(s.typ, addr).Interface().(type) {
	case error:
		p.addEscaped(replaceNames(v.Error(), p.inText, p.calls))
	case fmt.Stringer:
		p.rememberOpName(v)
		p.addEscaped(replaceNames(v.String(), p.inText, p.calls))
	}
}

func (p *printer) add(text string) { p.buf = append(p.buf, text...) }

// addEscaped adds text with what cannot be printed escaped.
func (p *printer) addEscaped(text string) {
	text = text[:min(len(text), MaxText+1)]
	for i := range len(text) {
		if c := text[i]; c < ' ' || c >= utf8.RuneSelf || c == 0x7f {
			p.escape(text)
			return
		}
	}
	p.add(text)
}

func (p *printer) escape(text string) {
	for _, r := range text {
		switch {
		case r == utf8.RuneError:
			p.add("\uFFFD")
		case strconv.IsPrint(r):
			p.buf = utf8.AppendRune(p.buf, r)
		default:
			quoted := strconv.QuoteRune(r)
			p.add(quoted[1 : len(quoted)-1])
		}
	}
}

// addQuoted adds a string, in quotes unless it is a word.
func (p *printer) addQuoted(text string) {
	text = text[:min(len(text), MaxText+1)]
	word := len(text) > 0
	for i := 0; word && i < len(text); i++ {
		word = wordBytes[text[i]]
	}
	if word {
		p.add(text)
	} else {
		p.buf = strconv.AppendQuote(p.buf, text)
	}
}

// wordBytes are those that keep a string readable without quotes.
var wordBytes = func() (set [256]bool) {
	for _, c := range "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./+*@#%" {
		set[c] = true
	}
	return set
}()

// addBytes adds text as text and everything else in hexadecimal.
func (p *printer) addBytes(b []byte) {
	const shown = 32
	text := utf8.Valid(b)
	for i := 0; text && i < len(b); i++ {
		text = b[i] >= ' ' && b[i] != 0x7f
	}
	if text {
		p.addQuoted(string(b[:min(len(b), MaxText+1)]))
		return
	}
	p.add("0x")
	for i, c := range b {
		if i == shown {
			p.add("…" + strconv.Itoa(len(b)) + " bytes")
			return
		}
		const digits = "0123456789abcdef"
		p.buf = append(p.buf, digits[c>>4], digits[c&15])
	}
}
