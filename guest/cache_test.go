package guest_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/sim"
)

// cachedProgram is a module in a workspace, with a cache of its own.
type cachedProgram struct {
	dir   string
	cache cache.Cache
}

func newCachedProgram(t *testing.T) cachedProgram {
	p := cachedProgram{t.TempDir(), cache.Cache{Dir: t.TempDir()}}
	t.Setenv(cache.DirVariable, p.cache.Dir)
	t.Setenv("GOWORK", "")
	t.Setenv("SEEDBED_OPTIMIZE", "portable") // the JIT caches nothing
	require.NoError(t, os.WriteFile(filepath.Join(p.dir, "go.mod"), []byte("module hello\n\ngo 1.26\n"), 0o644))
	require.NoError(t, os.WriteFile(filepath.Join(p.dir, "go.work"), []byte("go 1.26\n\nuse .\n"), 0o644))
	p.edit(t, `println("hello")`)
	return p
}

func (p cachedProgram) edit(t *testing.T, body string) {
	source := "package main\n\nfunc main() { " + body + " }\n"
	require.NoError(t, os.WriteFile(filepath.Join(p.dir, "main.go"), []byte(source), 0o644))
}

// run builds and runs the program, and returns what it prints.
func (p cachedProgram) run(t *testing.T) (lines []string) {
	built, err := build.Build(t.Context(), build.Options{Dir: p.dir})
	require.NoError(t, err)
	program, err := guest.Open(built.File, p.cache.Path(cache.MachineCode))
	require.NoError(t, err)
	defer program.Close()
	w := sim.New(sim.Config{Seed: 1, Disk: func(id sim.NodeID) sim.Storage { return disksim.New(1, id, disksim.Config{}) }})
	defer w.Close()
	w.Add(program.Nodes(guest.Options{
		Args: []string{"hello"}, Again: -1, Line: func(_ sim.Env, line string) { lines = append(lines, line) },
	}))
	w.RunUntil(clock.Time(time.Second))
	return lines
}

// cachedFiles returns the files below dir, with their contents.
func cachedFiles(t *testing.T, dir string) map[string][]byte {
	files := map[string][]byte{}
	require.NoError(t, filepath.WalkDir(dir, func(file string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			files[file], err = os.ReadFile(file)
		}
		return err
	}))
	return files
}

func TestDamagedCacheFilesAreRebuilt(t *testing.T) {
	testtier.Long(t)
	p := newCachedProgram(t)
	require.Equal(t, []string{"hello"}, p.run(t))

	t.Run("an intact cache is reused", func(t *testing.T) {
		before := map[string]os.FileInfo{}
		for file := range cachedFiles(t, p.cache.Dir) {
			before[file], _ = os.Stat(file)
			require.NoError(t, os.Link(file, filepath.Join(t.TempDir(), "link")), "keeps the inode from being reused")
		}
		require.Equal(t, []string{"hello"}, p.run(t))
		for file, old := range before {
			now, err := os.Stat(file)
			require.NoError(t, err)
			assert.True(t, os.SameFile(old, now), file)
		}
	})
	for name, damage := range map[string]func(content []byte) []byte{
		"truncated": func(content []byte) []byte { return content[:len(content)/2] },
		"empty":     func([]byte) []byte { return nil },
		// Bytes 1000 to 9000 are after the go command's build ID, and in the function offsets that wazero does not check.
		"flipped": func(content []byte) []byte {
			for i := min(len(content)/2, 1000); i < min(len(content), 9000); i++ {
				content[i] ^= 1
			}
			return content
		},
	} {
		t.Run(name, func(t *testing.T) {
			for file, content := range cachedFiles(t, p.cache.Dir) {
				if filepath.Ext(file) != ".crc32c" {
					require.NoError(t, os.WriteFile(file, damage(content), 0o644))
				}
			}
			assert.Equal(t, []string{"hello"}, p.run(t))
		})
	}
}

func TestEditsDoNotGrowTheCacheBeyondItsLimit(t *testing.T) {
	testtier.Long(t)
	p := newCachedProgram(t)
	t.Setenv(cache.LimitVariable, "1MB") // less than one program
	require.Equal(t, []string{"hello"}, p.run(t))
	p.edit(t, `println("one"); println("two")`)
	require.Equal(t, []string{"one", "two"}, p.run(t))
	versions, err := os.ReadDir(p.cache.Path(cache.MachineCode))
	require.NoError(t, err)
	assert.Len(t, versions, 1)
}
