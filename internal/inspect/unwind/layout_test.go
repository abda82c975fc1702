package unwind

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestANumberThatLooksLikeAFieldIsSkipped(t *testing.T) {
	const a, b, c = 8, 11, 14 // the addresses of the names
	m := make(memory, 24)
	copy(m[a:], "\x00\x01a\x00\x01b\x00\x01c")
	for _, field := range [][3]uint64{{c, 0, 0}, {}, {a, 0, 0}, {b, 0, 16}, {c, 0, 32}} {
		for _, word := range field {
			m = binary.LittleEndian.AppendUint64(m, word)
		}
	}
	assert.Equal(t, map[string]uint64{"a": 0, "b": 16, "c": 32}, findFields(m, "c", "b"))
}
