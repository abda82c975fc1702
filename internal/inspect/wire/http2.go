package wire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

const http2Preface = http2.ClientPreface

// half is one direction of an HTTP/2 stream: a request or a response.
type half struct {
	id                uint32
	headers, trailers *http2.MetaHeadersFrame
	head              span
	parts             []part // gRPC messages, or DATA frames
	tail              span   // the frame that ended the half; zero if none has
	bytes             int    // of all its frames
	grpc              bool

	prefix  []byte // what has come of the length prefix of the current gRPC message
	missing int64  // bytes of that message
}

// part is a piece of a body, whose size excludes the framing.
type part struct {
	span
	size int
}

// cancellation is an RST_STREAM frame.
type cancellation struct {
	span
	id   uint32
	code http2.ErrCode
}

// decodeHTTP2 decodes the rest of a connection. If it was upgraded from HTTP/1, stream 1 answers the request that did so.
func (d *decoder) decodeHTTP2(upgrade *Message) {
	d.protocol = HTTP2
	if bytes.HasPrefix(d.up.rest(), []byte(http2Preface)) {
		d.up.next += int64(len(http2Preface))
	}
	requests := map[uint32]*Message{1: upgrade}
	for _, dir := range []*direction{&d.up, &d.down} {
		halves, cancellations := dir.readFrames()
		for _, h := range halves {
			if h.grpc {
				d.protocol = GRPC
			}
			if dir == &d.up {
				requests[h.id] = dir.addHalf(h, Message{Kind: Request, Text: h.describeRequest()})
			} else {
				dir.addHalf(h, Message{Kind: Response, Text: h.describeResponse(), Request: requests[h.id]})
			}
		}
		for _, c := range cancellations {
			m := Message{Kind: Data, Protocol: HTTP2, Text: "RST_STREAM " + c.code.String(), Request: requests[c.id]}
			if m.Request != nil {
				m.Protocol, m.Text = m.Request.Protocol, m.Text+" of "+m.Request.Text
			}
			dir.add(c.span, m)
		}
	}
}

// readFrames consumes whole frames. Settings, pings and flow control make no messages.
func (dir *direction) readFrames() (halves []*half, cancellations []cancellation) {
	in := bytes.NewReader(dir.rest())
	framer := http2.NewFramer(nil, in)
	framer.SetMaxReadFrameSize(uint32(min(in.Len(), 1<<24-1))) // the framer allocates what a frame claims
	framer.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	framer.ReadMetaHeaders.SetAllowedMaxDynamicTableSize(1 << 24) // the limit is in the other direction's settings
	open := map[uint32]*half{}
	for in.Len() > 0 {
		before := in.Len()
		frame, err := framer.ReadFrame()
		if _, ofStream := errors.AsType[http2.StreamError](err); err != nil && !ofStream {
			break
		}
		at := span{dir.next, dir.next + int64(before-in.Len())}
		dir.next = at.end
		if err != nil {
			continue
		}
		h := open[frame.Header().StreamID]
		switch f := frame.(type) {
		case *http2.MetaHeadersFrame:
			if h == nil || strings.HasPrefix(h.headers.PseudoValue("status"), "1") { // the final response follows an interim one
				h = &half{id: f.StreamID, headers: f, head: at, grpc: strings.HasPrefix(headerValue(f, "content-type"), "application/grpc")}
				open[f.StreamID] = h
				halves = append(halves, h)
			}
			if h.addFrame(at, f.StreamEnded()); f.StreamEnded() {
				h.trailers = f
			}
		case *http2.DataFrame:
			if h != nil {
				h.addData(at, f.Data())
				h.addFrame(at, f.StreamEnded())
			}
		case *http2.RSTStreamFrame:
			cancellations = append(cancellations, cancellation{at, f.StreamID, f.ErrCode})
		case *http2.GoAwayFrame:
			dir.add(at, Message{Kind: Data, Protocol: HTTP2, Text: strings.TrimSpace("GOAWAY " + f.ErrCode.String() + " " + string(f.DebugData()))})
		}
	}
	return halves, cancellations
}

func (h *half) addFrame(at span, last bool) {
	h.bytes += int(at.end - at.start)
	if last {
		h.tail = at
	}
}

// addData splits the body of a gRPC call at its length prefixes, which need not align with frames.
func (h *half) addData(at span, data []byte) {
	const prefixSize = 5 // a flag for compression, and the length
	if !h.grpc && len(data) > 0 {
		h.parts = append(h.parts, part{at, len(data)})
	}
	for h.grpc && len(data) > 0 {
		if len(h.prefix) == 0 {
			h.parts = append(h.parts, part{span: at})
		}
		current := &h.parts[len(h.parts)-1]
		current.end = at.end
		if len(h.prefix) < prefixSize {
			n := min(prefixSize-len(h.prefix), len(data))
			if h.prefix, data = append(h.prefix, data[:n]...), data[n:]; len(h.prefix) < prefixSize {
				return
			}
			h.missing = int64(binary.BigEndian.Uint32(h.prefix[1:]))
			current.size = int(h.missing)
		}
		n := min(h.missing, int64(len(data)))
		if h.missing, data = h.missing-n, data[n:]; h.missing == 0 {
			h.prefix = h.prefix[:0]
		}
	}
}

// addHalf adds a request or a response as one message, or as a message for each part if it is a stream.
func (dir *direction) addHalf(h *half, m Message) *Message {
	m.Protocol = HTTP2
	if h.grpc {
		m.Protocol = GRPC
	}
	ended := h.tail != span{}
	if ended && dir.isBurst(h.head.start, h.tail.end) && (!h.grpc || len(h.parts) <= 1) {
		m.Bytes = h.bytes
		return dir.add(span{h.head.start, h.tail.end}, m)
	}
	opening := m
	if h.grpc && m.Kind == Response { // the status of a call is in its trailers
		opening.Kind, opening.Text = Data, "headers"
		if m.Request != nil {
			opening.Text += " of " + m.Request.Text
		}
	}
	first := dir.add(h.head, opening)
	for i, p := range h.parts {
		if i == len(h.parts)-1 && len(h.prefix) > 0 {
			p.end = dir.length + 1 // the rest of it was never sent
		}
		dir.add(p.span, continuation(first, p.size))
	}
	if ended && opening.Kind != m.Kind {
		dir.add(h.tail, m)
	}
	return first
}

func (h *half) describeRequest() string {
	path := h.headers.PseudoValue("path")
	if h.grpc {
		return strings.TrimPrefix(path, "/")
	}
	return h.headers.PseudoValue("method") + " " + path
}

var grpcCodes = []string{
	"OK", "Canceled", "Unknown", "InvalidArgument", "DeadlineExceeded", "NotFound", "AlreadyExists", "PermissionDenied", "ResourceExhausted",
	"FailedPrecondition", "Aborted", "OutOfRange", "Unimplemented", "Internal", "Unavailable", "DataLoss", "Unauthenticated",
}

func (h *half) describeResponse() string {
	if !h.grpc || h.trailers == nil || headerValue(h.trailers, "grpc-status") == "" {
		status := h.headers.PseudoValue("status")
		code, _ := strconv.Atoi(status) // an invalid status has no text
		return strings.TrimSpace(status + " " + http.StatusText(code))
	}
	status := headerValue(h.trailers, "grpc-status")
	text := "status " + status
	if code, ok := parseLength(status, 10); ok && code < int64(len(grpcCodes)) {
		text = grpcCodes[code]
	}
	detail := headerValue(h.trailers, "grpc-message")
	if unescaped, err := url.PathUnescape(detail); err == nil {
		detail = unescaped
	}
	if detail == "" {
		return text
	}
	return text + ": " + detail
}

func headerValue(f *http2.MetaHeadersFrame, name string) string {
	for _, field := range f.Fields {
		if field.Name == name {
			return field.Value
		}
	}
	return ""
}
