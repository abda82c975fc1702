package kafka

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	sizeBytes       = 4
	minRequestBytes = 10      // a header without a client ID
	maxRequestBytes = 8 << 20 // socket.request.max.bytes
)

// cutFrame returns the first request of a stream without its size, or nil if it has not arrived completely.
func cutFrame(input []byte) ([]byte, error) {
	if len(input) < sizeBytes {
		return nil, nil
	}
	switch size := int64(binary.BigEndian.Uint32(input)); {
	case input[0] == 22 && input[1] == 3:
		return nil, errors.New("TLS, which needs tls: true")
	case size > maxRequestBytes:
		return nil, fmt.Errorf("a frame of more than %d MiB", maxRequestBytes>>20)
	case int64(len(input)) < sizeBytes+size:
		return nil, nil
	default:
		return input[sizeBytes:][:size:size], nil
	}
}

// request is a decoded frame.
type request struct {
	key           kmsg.Key
	version       int16
	correlationID int32
	clientID      string
	body          kmsg.Request // nil if kmsg knows no such key or version
}

func (r *request) String() string {
	if r.key.Request() == nil {
		return fmt.Sprint("API key ", int16(r.key))
	}
	return fmt.Sprintf("%s v%d", r.key.Name(), r.version)
}

func decodeRequest(frame []byte) (*request, error) {
	if len(frame) < minRequestBytes {
		return nil, errors.New("a frame without a header")
	}
	in := kbin.Reader{Src: frame}
	r := &request{key: kmsg.Key(in.Int16()), version: in.Int16(), correlationID: in.Int32(), clientID: orEmpty(in.NullableString())}
	if !in.Ok() {
		return nil, errors.New("a malformed header")
	}
	body := r.key.Request()
	if body == nil || r.version < 0 || r.version > body.MaxVersion() {
		return r, nil
	}
	if body.SetVersion(r.version); body.IsFlexible() {
		kmsg.SkipTags(&in)
	}
	if !in.Ok() || body.ReadFrom(in.Src) != nil {
		return nil, fmt.Errorf("a malformed %v", r)
	}
	r.body = body
	return r, nil
}

// hasHeaderTags is false for ApiVersions, which a client must parse before it knows the broker's versions.
func hasHeaderTags(r kmsg.Response) bool {
	return r.IsFlexible() && kmsg.Key(r.Key()) != kmsg.ApiVersions
}

func encodeResponse(correlationID int32, r kmsg.Response) []byte {
	frame := kbin.AppendInt32(make([]byte, sizeBytes, 128), correlationID)
	if hasHeaderTags(r) {
		frame = append(frame, 0)
	}
	frame = r.AppendTo(frame)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-sizeBytes))
	return frame
}

// decodeResponse takes a frame without its size.
func decodeResponse(to kmsg.Request, frame []byte) (kmsg.Response, error) {
	in, r := kbin.Reader{Src: frame}, to.ResponseKind()
	if in.Int32(); hasHeaderTags(r) {
		kmsg.SkipTags(&in)
	}
	return r, r.ReadFrom(in.Src)
}

func orEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

func orNull(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
