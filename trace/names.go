package trace

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/seedbed-sim/seedbed/sim"
)

// Renamed is a text that a model or a checker wrote, with each node by the name that readers know it by: they only know
// its number, and write n6 where the trace has c1. What stands in quotes is data and stays as it is.
func (h *Header) Renamed(text string) string {
	if len(h.Names) == 0 {
		return text
	}
	return replaceNames(text, h.Name, nil)
}

// unambiguousNames returns Name for text that nodes wrote. If one node is called n1 and another has the number 1, as in
// Maelstrom's protocol, such text means the name, so that n1 must stay as it is.
func (h *Header) unambiguousNames() func(sim.NodeID) string {
	taken := make(map[string]bool, len(h.Names))
	for _, name := range h.Names {
		taken[name] = true
	}
	return func(id sim.NodeID) string {
		if word := id.String(); taken[word] {
			return word
		}
		return h.Name(id)
	}
}

// Caller is a message that asks for a client's operation, and has a name of its own for it, such as a session and a number in it. That
// begins with the client's node, as in "n6:a350c4e0/15", and ends at a space, a comma or a bracket. Recordings call the operation #12 in
// this message and in all later texts, as they do where it begins and ends.
type Caller interface {
	// Calling is that name, and the ID of the operation; false if that is not known.
	Calling() (name string, operation int, known bool)
}

// rememberOpName takes down what an operation is called.
func (p *printer) rememberOpName(v any) {
	c, ok := v.(Caller)
	if !ok {
		return
	}
	if name, operation, known := c.Calling(); known {
		if p.calls == nil {
			p.calls = make(map[string]int)
		}
		p.calls[name] = operation
	}
}

// replaceNames is a text with each node by its name, and each operation whose name is in calls by its number.
func replaceNames(text string, name func(sim.NodeID) string, calls map[string]int) string {
	var b strings.Builder
	done, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && quoted:
			i++
		case c == '"':
			quoted = !quoted
		case c == 'n' && !quoted && !isWord(utf8.DecodeLastRuneInString(text[:i])):
			end := i + 1
			for end < len(text) && text[end] >= '0' && text[end] <= '9' {
				end++
			}
			if end == i+1 || text[i+1] == '0' || isWord(utf8.DecodeRuneInString(text[end:])) {
				continue
			}
			if len(calls) > 0 && end < len(text) && text[end] == ':' {
				word := text[i:]
				if n := strings.IndexAny(word, " ,()[]{}"); n >= 0 {
					word = word[:n]
				}
				if op, ok := calls[word]; ok {
					b.WriteString(text[done:i])
					b.WriteString("#" + strconv.Itoa(op))
					done = i + len(word)
					i = done - 1
					continue
				}
			}
			if id, err := strconv.ParseInt(text[i+1:end], 10, 32); err == nil {
				b.WriteString(text[done:i])
				known := name(sim.NodeID(id))
				b.WriteString(known)
				if strings.HasPrefix(text[end:], "  ") { // a column, which stays as wide
					b.WriteString(strings.Repeat(" ", max(0, end-i-len(known))))
				}
				done = end
			}
			i = end - 1
		}
	}
	if done == 0 {
		return text
	}
	return b.String() + text[done:]
}

// isWord tells whether a character may be part of a word, in which "n6" is no node. An arrow, as in n6→n1, is not.
func isWord(c rune, _ int) bool { return c == '_' || unicode.IsLetter(c) || unicode.IsDigit(c) }
