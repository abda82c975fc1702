package guest

import (
	"bytes"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestMemoryBeginsAnew has one process after the other write everywhere, also to what they share.
func TestMemoryBeginsAnew(t *testing.T) {
	var p pool
	defer p.close()
	text := bytes.Repeat([]byte("seedbed!"), pageSize/8)
	content := slices.Concat(text, text, make([]byte, pageSize/2), text, make([]byte, pageSize/2))
	shared := p.shareSnapshot(content, 2*pageSize)
	if runtime.GOOS == "linux" {
		require.Equal(t, 2*pageSize, shared)
	}
	sharing := func(n int) *snapshot {
		return &snapshot{shared: n, size: len(content), memory: copyNonzeroRanges(content, n)}
	}
	whole, less, none := sharing(shared), sharing(min(shared, pageSize)), &snapshot{size: pageSize}
	m, err := newMemory()
	require.NoError(t, err)
	defer m.Free()
	for _, s := range []*snapshot{whole, none, less, whole, whole, none} {
		m.process = nil
		require.NoError(t, m.restore(s, p.file()))
		assert.Len(t, m.Reallocate(6*pageSize), s.size)
		m.process = &process{options: &Options{}}
		all := m.Reallocate(5 * pageSize)
		expected := make([]byte, len(all))
		if s != none {
			copy(expected, content)
		}
		assert.True(t, bytes.Equal(expected, all))
		for i := range all {
			all[i] = 'x'
		}
	}
}
