package cache

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

func entryDir(c Cache, n int) string { return filepath.Join(c.Path(Programs), fmt.Sprintf("%020x", n)) }

// fill creates entries 0 to count-1 of 1000 bytes each, used in that order.
func fill(t *testing.T, c Cache, count int) {
	t.Helper()
	for n := range count {
		e, err := Acquire(entryDir(c, n))
		require.NoError(t, err)
		_, err = e.Put("file", make([]byte, 1000))
		require.NoError(t, err)
		e.Release()
		used := time.Now().Add(time.Duration(n-count) * time.Minute)
		require.NoError(t, os.Chtimes(e.Dir, used, used))
	}
}

func remaining(c Cache, count int) (numbers []int) {
	for n := range count {
		if _, err := os.Stat(filepath.Join(entryDir(c, n), "file")); err == nil {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

func TestTrimEvictsTheLeastRecentlyUsed(t *testing.T) {
	c := Cache{Dir: t.TempDir(), LimitBytes: 5000}
	fill(t, c, 5)
	c.Trim()
	require.Equal(t, []int{0, 1, 2, 3, 4}, remaining(c, 5))

	oldest, err := Acquire(entryDir(c, 0))
	require.NoError(t, err)
	oldest.Release()
	c.LimitBytes = 3500
	c.Trim()
	assert.Equal(t, []int{0, 3, 4}, remaining(c, 5))
}

func TestPinnedEntriesStay(t *testing.T) {
	c := Cache{Dir: t.TempDir()}
	fill(t, c, 3)
	pinned, err := Acquire(entryDir(c, 1))
	require.NoError(t, err)
	c.Trim()
	require.Equal(t, []int{1}, remaining(c, 3))
	pinned.Release()
	c.Trim()
	assert.Empty(t, remaining(c, 3))
}

// Locks belong to open files, so goroutines contend exactly as processes do.
func TestUsersAndEvictionRunConcurrently(t *testing.T) {
	testtier.Long(t)
	c := Cache{Dir: t.TempDir()}
	use := func(n int) {
		e, err := Acquire(entryDir(c, n))
		if !assert.NoError(t, err) {
			return
		}
		defer e.Release()
		want := bytes.Repeat([]byte{byte(n)}, 10_000)
		file, err := e.Update("file", func(draft string) error {
			if found, err := os.ReadFile(draft); err == nil {
				assert.True(t, bytes.Equal(want, found))
			}
			_ = os.Remove(draft)
			return os.WriteFile(draft, want, 0o644)
		})
		assert.NoError(t, err)
		c.Trim()
		found, err := os.ReadFile(file)
		assert.NoError(t, err)
		assert.True(t, bytes.Equal(want, found))
	}
	var users sync.WaitGroup
	for user := range 6 {
		users.Go(func() {
			for i := range 100 {
				use((user + i) % 4)
				c.Trim()
			}
		})
	}
	users.Wait()
}

func TestUpdateHidesDamagedFiles(t *testing.T) {
	write := func(content string) func(string) error {
		return func(file string) error { return os.WriteFile(file, []byte(content), 0o644) }
	}
	directory := func(file string) error {
		require.NoError(t, os.Remove(file))
		return os.MkdirAll(filepath.Join(file, "below"), 0o755)
	}
	for name, damage := range map[string]func(file string) error{
		"truncated": write("conte"), "flipped": write("contenT"), "empty": write(""), "extended": write("content\x00"),
		"removed": os.Remove, "a directory": directory,
	} {
		for _, victim := range []string{"file", "file" + checksumSuffix} {
			t.Run(victim+" "+name, func(t *testing.T) {
				e, err := Acquire(entryDir(Cache{Dir: t.TempDir()}, 0))
				require.NoError(t, err)
				defer e.Release()
				builds := 0
				update := func() {
					file, err := e.Update("file", func(draft string) error {
						if _, err := os.Stat(draft); err == nil {
							return nil // as the go command does
						}
						builds++
						return write("content")(draft)
					})
					require.NoError(t, err)
					found, err := os.ReadFile(file)
					require.NoError(t, err)
					require.Equal(t, "content", string(found))
				}
				update()
				update()
				require.Equal(t, 1, builds)
				require.NoError(t, damage(filepath.Join(e.Dir, victim)))
				update()
				update()
				assert.Equal(t, 2, builds)
			})
		}
	}
}

func TestLinkIsRepaired(t *testing.T) {
	c := Cache{Dir: t.TempDir()}
	e, err := Acquire(entryDir(c, 0))
	require.NoError(t, err)
	target := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(target, "go"), []byte("toolchain"), 0o644))
	_, err = e.Link("release", "elsewhere")
	require.NoError(t, err)
	link, err := e.Link("release", target)
	require.NoError(t, err)
	assert.FileExists(t, filepath.Join(link, "go"))
	e.Release()
	_, err = c.Clean()
	require.NoError(t, err)
	assert.NoDirExists(t, e.Dir)
	assert.FileExists(t, filepath.Join(target, "go"), "eviction must not follow the link")
}

func TestSizeLimit(t *testing.T) {
	for text, want := range map[string]int64{
		"": 4 << 30, "0": 0, "123": 123, "500MB": 500e6, "500 mb": 500e6, "8GiB": 8 << 30, "1.5G": 1.5e9, "2Ki": 2048,
	} {
		t.Setenv(LimitVariable, text)
		c, err := Default()
		require.NoError(t, err)
		assert.Equal(t, want, c.LimitBytes, text)
	}
	for _, text := range []string{"much", "-1GB", "1,5GB", "5XB", "GB", "99999999999TB"} {
		t.Setenv(LimitVariable, text)
		_, err := Default()
		assert.ErrorContains(t, err, fmt.Sprintf("SEEDBED_CACHE_SIZE: %q is not a size; write", text))
	}
}
