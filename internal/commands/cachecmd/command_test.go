package cachecmd

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

func TestCommand(t *testing.T) {
	c := cache.Cache{Dir: filepath.Join(t.TempDir(), "cache")}
	t.Setenv(cache.DirVariable, c.Dir)
	t.Setenv(cache.LimitVariable, "1MiB")
	run := func(args ...string) string {
		var out bytes.Buffer
		code, err := Run(args, &out, io.Discard)
		require.NoError(t, err)
		require.Zero(t, code)
		return strings.ReplaceAll(out.String(), c.Dir, "DIR")
	}
	assert.Equal(t, "removed 0 B from DIR\n", run("clean"), "before the directory exists")

	entryDir := func(n int) string { return filepath.Join(c.Path(cache.Programs), fmt.Sprintf("%020x", n)) }
	for n := range 2 {
		require.NoError(t, os.MkdirAll(entryDir(n), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(entryDir(n), "program"), make([]byte, 1000), 0o644))
	}
	create := func(name string) string {
		file := filepath.Join(c.Dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, make([]byte, 1024), 0o644))
		return file
	}
	create("build/programs/server-0123456789abcdef.wasm") // as earlier versions left them
	create("machine/wazero-v1.12.0-amd64-linux/0123")
	foreign := []string{create("notes.txt"), create("build/files/notes.txt"), create("machine/learning/notes.txt")}
	assert.Equal(t, "DIR\n", run("dir"))
	assert.Equal(t, `directory     DIR
size          4.0 KiB, limit 1.0 MiB
programs      3, 3.0 KiB
machine code  1.0 KiB
`, run())

	pinned, err := cache.Acquire(entryDir(0))
	require.NoError(t, err)
	assert.Equal(t, "removed 3.0 KiB from DIR; kept 1000 B that running processes use\n", run("clean"))
	pinned.Release()
	assert.JSONEq(t, `{"dir": "DIR", "bytes": 0, "limit_bytes": 1048576, "programs": 0, "program_bytes": 0,
		"machine_code_bytes": 0, "removed_bytes": 1000}`, run("clean", "--json"))
	for _, file := range foreign {
		assert.FileExists(t, file)
	}

	code, err := Run([]string{"clear"}, io.Discard, io.Discard)
	assert.Equal(t, 2, code)
	assert.EqualError(t, err, `unknown argument "clear": write cache, cache dir or cache clean`)
}
