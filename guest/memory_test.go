package guest

import (
	"bytes"
	"math/rand/v2"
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
	zeros := make([]byte, pageSize)
	initial := slices.Concat(text, text, zeros)
	p.data = newDataFile(initial[:len(initial)-1])
	if runtime.GOOS == "linux" {
		require.NotNil(t, p.data.file)
	}
	grown := slices.Concat(text, text, zeros[pageSize/2:], text, zeros[pageSize/2:])
	erased := slices.Concat(zeros, text, zeros, text)
	for _, data := range []*dataFile{p.data, {content: p.data.content}} {
		m, err := newMemory()
		require.NoError(t, err)
		t.Cleanup(m.Free)
		for _, content := range [][]byte{grown, initial, erased, grown, grown, initial} {
			s := &snapshot{size: len(content), pages: data.findChangedPages(content, p.pages.internPage)}
			m.process = nil
			require.NoError(t, m.restore(s, data))
			assert.Len(t, m.Reallocate(6*pageSize), s.size)
			m.process = &process{execution: &execution{options: &Options{}}}
			all := m.Reallocate(5 * pageSize)
			expected := make([]byte, len(all))
			copy(expected, content)
			assert.True(t, bytes.Equal(expected, all))
			for i := range all {
				all[i] = 'x'
			}
		}
	}
}

func TestSnapshotsShareEqualPages(t *testing.T) {
	var pages pageStore
	defer pages.close()
	memory := make([]byte, 2*pageChunkSize)
	_, _ = rand.NewChaCha8([32]byte{}).Read(memory)
	data := &dataFile{content: slices.Clone(memory[:pageSize])}
	first := data.findChangedPages(memory, pages.internPage)
	require.Equal(t, len(memory)-pageSize, pages.countBytes())

	memory[pageSize]++
	second := data.findChangedPages(memory, pages.internPage)
	assert.Equal(t, len(memory)-pageSize+snapshotPageSize, pages.countBytes())
	assert.Equal(t, first[0].content[0]+1, second[0].content[0])
	assert.Same(t, first[1].content, second[1].content)
}

func TestDiscardingPagesSparesTheirNeighbors(t *testing.T) {
	buffer, err := reserve(4 * pageSize)
	require.NoError(t, err)
	defer release(buffer)
	full := bytes.Repeat([]byte{1}, len(buffer))
	for _, part := range [][2]int{{0, 0}, {1, 9}, {1, 3*pageSize - 1}, {pageSize, 2*pageSize + 1}} {
		copy(buffer, full)
		discardPages(buffer[part[0]:part[1]])
		copy(buffer[part[0]:part[1]], full)
		assert.True(t, bytes.Equal(full, buffer), part)
	}
}
