package s3

//seedbed:ok-file environment net/http only parses and formats bytes here

import (
	"bytes"
	"errors"
	"net/http"
	"strconv"
	"strings"
)

// bodyReader collects a body as it arrives. It decodes both HTTP's chunks and those of aws-chunked, which may be nested in them.
type bodyReader struct {
	chunked  bool
	left     int64       // of the body, or of the current chunk
	limit    int64       // data beyond it is counted and dropped, so that the client can finish and read the error
	trailers http.Header // receives the checksums among them

	data      []byte
	size      int64
	lastChunk bool // has been read
	done      bool
}

var errMalformedChunk = errors.New("the chunked encoding is malformed")

// feed consumes a prefix of the input, and returns its length.
func (b *bodyReader) feed(input []byte) (consumed int, err error) {
	for !b.done && err == nil {
		n := int(min(b.left, int64(len(input)-consumed)))
		if b.size += int64(n); b.size <= b.limit {
			b.data = append(b.data, input[consumed:consumed+n]...)
		}
		b.left, consumed = b.left-int64(n), consumed+n
		if b.left > 0 || !b.chunked {
			b.done = b.left == 0
			break
		}
		line, _, complete := bytes.Cut(input[consumed:], []byte("\n"))
		if len(line) > maxHeadSize {
			return consumed, errMalformedChunk
		}
		if !complete {
			break
		}
		consumed += len(line) + 1
		err = b.readLine(strings.TrimSpace(string(line)))
	}
	return consumed, err
}

func (b *bodyReader) readLine(line string) error {
	switch {
	case line == "": // it ends a chunk, or the trailers
		b.done = b.lastChunk
	case b.lastChunk:
		if name, value, _ := strings.Cut(line, ":"); strings.HasPrefix(http.CanonicalHeaderKey(name), checksumPrefix) {
			b.trailers.Set(name, strings.TrimSpace(value))
		}
	default:
		digits, _, _ := strings.Cut(line, ";")
		size, err := strconv.ParseUint(digits, 16, 62)
		if err != nil {
			return errMalformedChunk
		}
		b.left, b.lastChunk = int64(size), size == 0
	}
	return nil
}
