package vfs_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

func TestLargeBacklogIsWrittenBack(t *testing.T) {
	const size, versions = 64 << 10, 8
	for way, discard := range map[string]func(m *machine) error{
		"overwrite": func(*machine) error { return nil },
		"truncate":  func(m *machine) error { return m.node("a").Truncate(0) },
		"remove":    func(m *machine) error { return m.place("a").Unlink() },
	} {
		for _, rules := range []vfs.Rules{vfs.Ext4, vfs.POSIX} {
			for limit, want := range map[int64]byte{size * versions / 2: versions, size * versions * 2: 0} {
				m := newMachine(t, 1, rules, disksim.Config{Crash: []disksim.Mode{disksim.LoseAll}}, map[string]string{"a": "\x00"})
				for version := range byte(versions) {
					require.NoError(t, discard(m))
					_, _ = m.place("a").Create(volume.Attributes{Mode: linux.S_IFREG}) // it may exist
					_, err := m.node("a").WriteAt(bytes.Repeat([]byte{version + 1}, size), 0, volume.WritePart)
					require.NoError(t, err)
				}
				m.fs.LimitBacklog(limit)
				m.crash()
				first := []byte{0xff}
				_, err := m.node("a").ReadAt(first, 0)
				require.NoError(t, err)
				assert.Equal(t, want, first[0], "%s with a limit of %d", way, limit)
			}
		}
	}
}
