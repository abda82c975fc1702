package vfs

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/disksim/disktest"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/contract/volume"
)

func TestEventsTellAReplacedFileFromItsSuccessor(t *testing.T) {
	fs := New(disktest.NewMachine(disksim.New(1, 1, disksim.Config{})).Boot(), Config{Rules: Ext4, Now: func() int64 { return 0 }})
	place := func(path string) Place {
		p, err := fs.Resolve(fs.Root, path, NoFollow)
		require.NoError(t, err)
		return p
	}
	var files []*Node
	for _, path := range []string{"db", "db.tmp"} {
		n, err := place(path).Create(volume.Attributes{Mode: linux.S_IFREG})
		require.NoError(t, err)
		files = append(files, n)
	}
	require.NoError(t, Rename(place("db.tmp"), place("db"), Replace))

	var events []string
	fs.Root.Mount.watch = func(e fileop.Event) { events = append(events, e.String()) }
	for _, n := range files {
		_, err := n.WriteAt([]byte("x"), 0, volume.WritePart)
		require.NoError(t, err)
		fs.ReportSync(n)
	}
	assert.Equal(t, []string{"write db (deleted): 1 byte at offset 0", "sync db (deleted)", "write db: 1 byte at offset 0", "sync db"}, events)
}
