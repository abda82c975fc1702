package wire

import (
	"fmt"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/contract/dbcall"
)

// respValue is a value of Redis's protocol, RESP2 or RESP3.
type respValue struct {
	span
	kind    byte     // its first byte
	header  string   // the rest of its first line
	scalars []string // the first strings and numbers in it
}

// decodeRESP pairs commands and replies in order. It decodes nothing if the client does not begin with a command.
func (d *decoder) decodeRESP() {
	var pending []*Message
	var session redisSession
	for {
		v, ok := d.up.readRESP()
		if !ok || v.kind != '*' || len(v.scalars) == 0 {
			break
		}
		d.protocol, d.up.next = RESP, v.end
		call := session.describeCommand(v.scalars)
		pending = append(pending, d.up.add(v.span, Message{Kind: Request, Protocol: RESP, Text: call.Text, Call: call}))
	}
	subscribed := false
	for d.protocol == RESP {
		v, ok := d.down.readRESP()
		if !ok {
			break
		}
		d.down.next = v.end
		m := Message{Kind: Response, Protocol: RESP, Text: v.describeReply()}
		// A subscription gets any number of replies, so the order no longer tells which command a reply answers.
		subscribed = subscribed || len(pending) > 0 && isSubscription(pending[0].Text)
		switch {
		case v.kind == '>' || subscribed && v.kind == '*':
			m.Kind, m.Text = Data, strings.TrimSpace("push "+strings.Join(v.scalars, " "))
			m.Call = &dbcall.Call{Role: dbcall.Read, Text: m.Text, Template: "push", Results: v.scalars}
		case !subscribed && len(pending) > 0:
			m.Request, pending = pending[0], pending[1:]
			m.Call = m.Request.Call
			recordReply(m.Call, &v)
			m.Text = m.Call.Outcome
		}
		d.down.add(v.span, m)
	}
}

func isSubscription(command string) bool {
	name, _, _ := strings.Cut(command, " ")
	return strings.HasSuffix(name, "SUBSCRIBE") || name == "MONITOR" || name == "PSYNC" || name == "SYNC"
}

// readRESP parses the next value without consuming it. It counts the elements that are still to come rather than recursing, since
// the nesting is up to the program.
func (dir *direction) readRESP() (v respValue, ok bool) {
	const maxScalar = 4 << 10
	data, length := dir.rest(), int64(0)
	for missing := int64(1); missing > 0; missing-- {
		line, n := cutLine(data[min(length, int64(len(data))):])
		if line == "" {
			return v, false
		}
		length += n
		if v.kind == 0 || v.kind == '|' && missing == 1 { // attributes precede the value that they describe
			v = respValue{kind: line[0], header: line[1:]}
		}
		count, counted := parseLength(line[1:], 10)
		switch kind := line[0]; {
		case kind == '_', line == "$-1", line == "*-1":
			if length > n { // an element
				v.addScalar("(nil)")
			}
		case strings.IndexByte("+-:#,(", kind) >= 0:
			v.addScalar(line[1:])
		case !counted:
			return v, false
		case kind == '$' || kind == '!' || kind == '=':
			v.addScalar(string(data[length:min(length+min(count, maxScalar), int64(len(data)))]))
			length += count + int64(len("\r\n"))
		case kind == '*' || kind == '~' || kind == '>':
			missing += count
		case kind == '%':
			missing += 2 * count
		case kind == '|':
			missing += 2*count + 1
		default:
			return v, false
		}
	}
	v.span = span{dir.next, dir.next + length}
	return v, true
}

func (v *respValue) addScalar(text string) {
	if len(v.scalars) < dbcall.MaxValues {
		v.scalars = append(v.scalars, text)
	}
}

// describeReply shows a reply much as redis-cli does.
func (v *respValue) describeReply() string {
	const maxValue = 40
	switch {
	case v.kind == '_' || v.header == "-1" && (v.kind == '$' || v.kind == '*'):
		return "(nil)"
	case v.kind == ':' || v.kind == '(':
		return "(integer) " + v.header
	case v.kind == ',':
		return "(double) " + v.header
	case v.kind == '#':
		return fmt.Sprintf("(%t)", v.header == "t")
	case v.kind == '-':
		return "(error) " + v.header
	case v.kind == '!':
		return "(error) " + v.scalars[0]
	case v.kind == '$' || v.kind == '=':
		return `"` + printable(v.scalars[0], maxValue) + `"`
	case v.kind == '*':
		return "array of " + v.header
	case v.kind == '~':
		return "set of " + v.header
	case v.kind == '%':
		return "map of " + v.header
	}
	return v.header
}
