package wal

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyCanonicalNamesAreSegments(t *testing.T) {
	for _, want := range []uint64{1, 99_999_999, 100_000_000} {
		index, ok := fileIndex("log", fileName("log", want))
		assert.True(t, ok)
		assert.Equal(t, want, index)
	}
	for _, name := range []string{
		"00000001.seg", "log/00000001", "log/0000001.seg", "log/000000001.seg", "log/00000000.seg", "log/+0000001.seg",
	} {
		_, ok := fileIndex("log", name)
		assert.False(t, ok, name)
	}
}
