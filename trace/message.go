package trace

import (
	"strconv"
	"unsafe"

	"github.com/seedbed-sim/seedbed/internal/base/protobuf"
)

// printMessage renders a protobuf message by what it says. Its own String method is none: what that returns differs between
// builds, on purpose.
func (p *printer) printMessage(s *shape, addr unsafe.Pointer, named bool) {
	p.looker.begin()
	h := p.look(seed, s, addr, 1)
	if !named {
		h++
	}
	if text := s.texts.of(h); text != nil {
		p.add(text.text)
		return
	}
	start, end := len(p.buf), p.end
	p.end = start + MaxText // the text is for other places, too
	said := protobuf.Read(s.typ, addr)
	if named {
		p.add(said.Name)
	}
	p.printMessagePart(said, maxDepth)
	p.end = end
	s.texts.put(h, p.phrase(p.buf[start:]))
}

// printMessagePart renders a part of what a message says.
func (p *printer) printMessagePart(v any, depth int) {
	if p.full() {
		return
	}
	if depth == 0 {
		p.add("…")
		return
	}
	switch v := v.(type) {
	case protobuf.Message:
		p.buf = append(p.buf, '{')
		fields := v.Fields
		if len(v.Unknown) > 0 {
			fields = append(fields, protobuf.Field{Name: "unknown", Value: v.Unknown})
		}
		for i, f := range fields {
			if i > 0 {
				p.buf = append(p.buf, ' ')
			}
			p.add(f.Name)
			p.buf = append(p.buf, ':')
			p.printMessagePart(f.Value, depth-1)
		}
		p.buf = append(p.buf, '}')
	case protobuf.Enum:
		if v.Name != "" {
			p.add(v.Name)
		} else {
			p.buf = strconv.AppendInt(p.buf, v.Number, 10)
		}
	case protobuf.List:
		p.printSequence(len(v), func(i int) { p.printMessagePart(v[i], depth-1) })
	case protobuf.Map:
		if len(v) > maxEntries {
			p.add("{" + strconv.Itoa(len(v)) + " entries}")
			return
		}
		p.buf = append(p.buf, '{')
		for i, e := range v {
			if i > 0 {
				p.buf = append(p.buf, ' ')
			}
			p.printMessagePart(e.Key, depth-1)
			p.buf = append(p.buf, ':')
			p.printMessagePart(e.Value, depth-1)
		}
		p.buf = append(p.buf, '}')
	default:
		p.addAny(v)
	}
}
