package charset

import (
	"bufio"
	"encoding/binary"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"

	"github.com/stretchr/testify/require"
)

func encode(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, c := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, c)
	}
	return string(b)
}

func TestOneTextInAllEncodings(t *testing.T) {
	long := strings.Repeat("ab😀ü\r\n", 3000) // pairs lie across the pieces in which it is read
	for _, text := range []string{`{"a": "ü😀"}`, long, "x" + long, "é", ""} {
		for name, data := range map[string]string{
			"UTF-8":                         text,
			"UTF-8 with a mark":             "\uFEFF" + text,
			"UTF-16, little end first":      encode(binary.LittleEndian, "\uFEFF"+text),
			"UTF-16, big end first":         encode(binary.BigEndian, "\uFEFF"+text),
			"without a mark, little end":    encode(binary.LittleEndian, "{}"+text),
			"without a mark, big end first": encode(binary.BigEndian, "{}"+text),
		} {
			want := text
			if strings.HasPrefix(name, "without") {
				want = "{}" + text
			}
			require.Equal(t, want, string(Decode([]byte(data))), name)
			slow, err := io.ReadAll(NewReader(bufio.NewReader(iotest.OneByteReader(strings.NewReader(data)))))
			require.NoError(t, err)
			require.Equal(t, want, string(slow), name)
		}
	}
}

// TestWhatIsWrongStaysVisible has replacement characters for what is no character, and other encodings as they are.
func TestWhatIsWrongStaysVisible(t *testing.T) {
	require.Equal(t, "a\uFFFDb\uFFFD", string(Decode([]byte("\xFF\xFEa\x00\x00\xD8b\x00c"))))
	require.Equal(t, "a\uFFFD", string(Decode([]byte("\xFF\xFEa\x00\x00\xD8"))))
	require.Equal(t, "gr\xFCn", string(Decode([]byte("gr\xFCn"))))
	require.Equal(t, "\x00\x01\x02\x03", string(Decode([]byte("\x00\x01\x02\x03"))), "no text")
}

func TestErrorsOfTheFileAreTold(t *testing.T) {
	for _, head := range []string{"", "abc", "\xFF\xFEa\x00"} {
		in := io.MultiReader(strings.NewReader(head), iotest.ErrReader(io.ErrClosedPipe))
		_, err := io.ReadAll(NewReader(bufio.NewReader(in)))
		require.ErrorIs(t, err, io.ErrClosedPipe)
	}
}
