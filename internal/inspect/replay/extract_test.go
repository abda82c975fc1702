package replay

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/disksim"
)

type writablePort struct{ readOnlyPort }

func (writablePort) Write([]byte) bool { return true }

func listFiles(t *testing.T, names ...string) []File {
	d := disksim.New(1, 1, disksim.Config{})
	view := d.Boot(writablePort{})
	for _, name := range names {
		require.NoError(t, view.Open(name).Append([]byte("data")))
	}
	return readFiles(d, false)
}

func TestNamesCannotLeaveTheDirectory(t *testing.T) {
	parent := t.TempDir()
	files := listFiles(t, "../escaped", parent+"/absolute", "a/../../escaped", "link/below", "wal/1")
	files = append([]File{{Path: "link", Type: Symlink, Target: "../.."}}, files...)
	warnings, err := Extract(files, filepath.Join(parent, "disk"))
	require.NoError(t, err)
	assert.Len(t, warnings, 4)
	var found []string
	require.NoError(t, filepath.WalkDir(parent, func(path string, _ os.DirEntry, err error) error {
		found = append(found, strings.TrimPrefix(path, parent))
		return err
	}))
	assert.Equal(t, []string{"", "/disk", "/disk/link", "/disk/wal", "/disk/wal/1"}, found)
	target, err := os.Readlink(filepath.Join(parent, "disk/link"))
	require.NoError(t, err)
	assert.Equal(t, ".", target)
}

func TestAFailedExtractionLeavesNothing(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "disk")
	_, err := Extract(listFiles(t, "a", "a/b"), dir)
	require.ErrorContains(t, err, "cannot extract a/b")
	assert.NoDirExists(t, dir)
}
