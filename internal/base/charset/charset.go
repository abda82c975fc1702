// Package charset reads text files as Windows and others save them: what comes out is UTF-8 without a byte order mark. All
// that this project reads as text goes through it.
package charset

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"unicode/utf16"
	"unicode/utf8"
)

// NewReader reads text that is UTF-8, with a byte order mark or without, or UTF-16. What is neither stays as it is.
func NewReader(in *bufio.Reader) io.Reader {
	head, _ := in.Peek(4) // what is wrong with the file, reading will tell
	mark, order := detect(head)
	_, _ = in.Discard(mark) // which Peek has read
	if order == nil {
		return in
	}
	return &wide{in: in, order: order}
}

// Decode is NewReader for what is in memory.
func Decode(data []byte) []byte {
	mark, order := detect(data[:min(len(data), 4)])
	if order == nil {
		return data[mark:]
	}
	out, _ := io.ReadAll(&wide{in: bytes.NewReader(data[mark:]), order: order}) // memory has no errors
	return out
}

// detect tells how long a byte order mark is, and the order of the bytes of UTF-16; nil for all else.
func detect(head []byte) (mark int, order binary.ByteOrder) {
	switch {
	case bytes.HasPrefix(head, []byte{0xEF, 0xBB, 0xBF}):
		return 3, nil
	case bytes.HasPrefix(head, []byte{0xFF, 0xFE}):
		return 2, binary.LittleEndian
	case bytes.HasPrefix(head, []byte{0xFE, 0xFF}):
		return 2, binary.BigEndian
	// Without a mark, two ASCII characters tell: no text in UTF-8 has a zero byte.
	case len(head) == 4 && isASCII(head[0]) && head[1] == 0 && isASCII(head[2]) && head[3] == 0:
		return 0, binary.LittleEndian
	case len(head) == 4 && head[0] == 0 && isASCII(head[1]) && head[2] == 0 && isASCII(head[3]):
		return 0, binary.BigEndian
	}
	return 0, nil
}

func isASCII(b byte) bool { return b != 0 && b < utf8.RuneSelf }

// wide reads UTF-16.
type wide struct {
	in    io.Reader
	order binary.ByteOrder
	raw   [4096]byte
	kept  int    // bytes in raw that wait for what follows: the first half of a surrogate pair
	out   []byte // decoded, and not yet read
	text  []byte // the room of out
}

func (w *wide) Read(p []byte) (int, error) {
	for len(w.out) == 0 {
		if err := w.more(); err != nil {
			return 0, err
		}
	}
	n := copy(p, w.out)
	w.out = w.out[n:]
	return n, nil
}

// more decodes the next piece of the file.
func (w *wide) more() error {
	n, err := io.ReadFull(w.in, w.raw[w.kept:])
	last := err == io.ErrUnexpectedEOF || err == io.EOF && w.kept > 0
	if err != nil && !last {
		return err
	}
	raw := w.raw[:w.kept+n]
	w.kept = 0
	out := w.text[:0]
	for len(raw) > 0 {
		if len(raw) == 1 { // half a character
			out = utf8.AppendRune(out, utf8.RuneError)
			break
		}
		c := rune(w.order.Uint16(raw))
		if utf16.IsSurrogate(c) {
			if len(raw) < 4 && !last {
				w.kept = copy(w.raw[:], raw)
				break
			}
			pair := utf8.RuneError
			if len(raw) >= 4 {
				pair = utf16.DecodeRune(c, rune(w.order.Uint16(raw[2:])))
			}
			if c = pair; pair != utf8.RuneError {
				raw = raw[2:]
			}
		}
		out = utf8.AppendRune(out, c)
		raw = raw[2:]
	}
	w.text, w.out = out, out
	return nil
}
