package histories

import (
	"bufio"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
)

// containers are the binary formats that histories come in but that are not read, by their magic numbers.
var containers = []struct {
	offset      int
	magic, name string
	remedy      string
}{
	{0, "\x28\xb5\x2f\xfd", "compressed with zstd", "pipe it in: zstd -dc FILE | seedbed check - …"},
	{0, "\xfd7zXZ\x00", "compressed with xz", "pipe it in: xz -dc FILE | seedbed check - …"},
	{4, "1AY&SY", "compressed with bzip2", "pipe it in: bzip2 -dc FILE | seedbed check - …"},
	{0, "PK\x03\x04", "a zip archive", "extract history.edn and check that"},
	{257, "ustar\x00", "a tar archive", "extract history.edn and check that"},
	{257, "ustar  \x00", "a tar archive", "extract history.edn and check that"},
	{0, "JEPSEN\x00", "Jepsen's binary test file", "check the history.edn beside it"},
}

// decompress returns the content of a file, which is gzipped or plain, whatever its name.
func decompress(in io.Reader) (*bufio.Reader, error) {
	b := bufio.NewReaderSize(in, enough)
	if head, _ := b.Peek(2); string(head) == "\x1f\x8b" { // a read error recurs at the next read
		z, err := gzip.NewReader(b)
		if err != nil {
			return nil, gzipError(err)
		}
		b = bufio.NewReaderSize(gunzipped{z}, enough)
	}
	head, _ := b.Peek(512)
	for _, c := range containers {
		if len(head) > c.offset && bytes.HasPrefix(head[c.offset:], []byte(c.magic)) {
			return nil, fmt.Errorf("it is %s, and only plain and gzipped files are read; %s", c.name, c.remedy)
		}
	}
	return b, nil
}

// gunzipped reads a gzip stream, and rewords its errors.
type gunzipped struct{ in *gzip.Reader }

func (g gunzipped) Read(p []byte) (int, error) {
	n, err := g.in.Read(p)
	return n, gzipError(err)
}

func gzipError(err error) error {
	var corrupt flate.CorruptInputError
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("the gzip data is cut off; copy or compress the file again")
	case errors.Is(err, gzip.ErrChecksum), errors.Is(err, gzip.ErrHeader), errors.As(err, &corrupt):
		return errors.New("the gzip data is damaged; copy or compress the file again")
	}
	return err
}
