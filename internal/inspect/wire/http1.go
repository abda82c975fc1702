package wire

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/wording"
)

var (
	requestLine = regexp.MustCompile(`^([A-Z][A-Z-]* \S+) HTTP/1\.[01]$`)
	statusLine  = regexp.MustCompile(`^HTTP/1\.[01] (\d\d\d(?: .*)?)$`)
)

// head is the start line and the headers of an HTTP/1 message. It is parsed here rather than by net/http, which hides where
// chunks begin, and rejects malformed requests that a reader wants to see.
type head struct {
	span
	text          string // "PUT /keys/a" or "200 OK"
	contentLength int64  // -1 for none
	chunked       bool
	upgrade       string
}

// decodeHTTP1 pairs each request with its response. It decodes nothing if the client does not begin with a request.
func (d *decoder) decodeHTTP1() {
	for {
		h, ok := d.up.readHead(requestLine)
		if !ok {
			break
		}
		d.protocol = HTTP1
		h.contentLength = max(h.contentLength, 0)
		method, _, _ := strings.Cut(h.text, " ")
		h.text = cmp.Or(nameS3Request(d.up.data[h.start:h.end]), h.text)
		request := d.up.readBody(h, Message{Kind: Request})
		if switched := d.readResponses(request, method); switched {
			return
		}
	}
	if d.protocol == HTTP1 {
		d.readResponses(nil, "") // such as a 400 for a request that is not one
	}
}

// readResponses reads up to the final response to a request, and reports whether the connection stops being HTTP/1 after it.
func (d *decoder) readResponses(request *Message, method string) (switched bool) {
	for {
		h, ok := d.down.readHead(statusLine)
		if !ok {
			return false
		}
		status := h.text[:3]
		switched = status == "101" || method == "CONNECT" && status[0] == '2'
		if switched || method == "HEAD" || status[0] == '1' || status == "204" || status == "304" {
			h.contentLength, h.chunked = 0, false
		}
		d.down.readBody(h, Message{Kind: Response, Request: request})
		if switched && h.upgrade == "h2c" {
			d.decodeHTTP2(request)
		}
		if switched || status[0] != '1' {
			return switched
		}
	}
}

// readHead parses the next head without consuming it.
func (dir *direction) readHead(startLine *regexp.Regexp) (h head, ok bool) {
	if !dir.stuck { // or each further request would parse a broken response again
		h, ok = parseHead(dir.rest(), dir.next, startLine)
		dir.stuck = !ok
	}
	return h, ok
}

func parseHead(data []byte, start int64, startLine *regexp.Regexp) (head, bool) {
	line, length := cutLine(data)
	match := startLine.FindStringSubmatch(line)
	if match == nil {
		return head{}, false
	}
	h := head{text: strings.TrimSpace(match[1]), contentLength: -1}
	for line != "" {
		var n int64
		if line, n = cutLine(data[length:]); n == 0 {
			return head{}, false
		}
		length += n
		name, value, _ := strings.Cut(strings.ToLower(line), ":")
		switch name {
		case "content-length":
			var ok bool
			if h.contentLength, ok = parseLength(value, 10); !ok {
				return head{}, false
			}
		case "transfer-encoding":
			h.chunked = strings.Contains(value, "chunked")
		case "upgrade":
			h.upgrade = strings.TrimSpace(value)
		}
	}
	h.span = span{start, start + length}
	return h, true
}

// readBody consumes a head and its body, and adds them as one message, or as a message for each part if the body is a stream.
func (dir *direction) readBody(h head, m Message) *Message {
	m.Protocol, m.Text = HTTP1, h.text
	dir.next = h.end
	var parts []span
	var complete bool
	switch {
	case h.chunked:
		parts, complete = dir.readChunks()
	case h.contentLength >= 0:
		dir.next += h.contentLength
		return dir.add(span{h.start, dir.next}, m)
	default: // the body ends with the connection
		parts, complete = dir.writes(), dir.closed
	}
	if complete && dir.isBurst(h.start, dir.next) {
		return dir.add(span{h.start, dir.next}, m)
	}
	first := dir.add(h.span, m)
	for _, part := range parts {
		dir.add(part, continuation(first, int(part.end-part.start)))
	}
	return first
}

// continuation is a part of the streamed body of a request or a response.
func continuation(first *Message, size int) Message {
	request := first
	if first.Request != nil {
		request = first.Request
	}
	return Message{Kind: Data, Protocol: first.Protocol, Request: request, Text: fmt.Sprintf("%s of %s", wording.Plural(size, "byte"), request.Text)}
}

// readChunks consumes a chunked body as far as it goes. The last chunk includes the trailers.
func (dir *direction) readChunks() (chunks []span, complete bool) {
	for {
		data := dir.rest()
		line, length := cutLine(data)
		digits, _, _ := strings.Cut(line, ";")
		size, ok := parseLength(digits, 16)
		if !ok {
			return chunks, false
		}
		if size > 0 {
			length += size + int64(len("\r\n"))
		}
		for size == 0 && line != "" {
			var n int64
			if line, n = cutLine(data[length:]); n == 0 {
				return chunks, false
			}
			length += n
		}
		chunks = append(chunks, span{dir.next, dir.next + length})
		if dir.next += length; size == 0 {
			return chunks, true
		}
	}
}
