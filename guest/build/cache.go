package build

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"time"

	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

// programLease is how long a program stays pinned after its build. Build returns only a path, and no other process may
// evict the file before the caller has read it.
const programLease = time.Minute

// pinnedCache is the user's cache, with the entries that one build has pinned.
type pinnedCache struct {
	cache.Cache
	pinned []*cache.Entry
}

func openCache() (*pinnedCache, error) {
	c, err := cache.Default()
	return &pinnedCache{Cache: c}, err
}

func (c *pinnedCache) entryDir(area cache.Area, key []byte) string {
	hash := sha256.Sum256(key)
	return filepath.Join(c.Path(area), fmt.Sprintf("%x", hash[:10]))
}

// acquire pins the entry for a key until release.
func (c *pinnedCache) acquire(area cache.Area, key []byte) (*cache.Entry, error) {
	entry, err := cache.Acquire(c.entryDir(area, key))
	if err == nil {
		c.pinned = append(c.pinned, entry)
	}
	return entry, err
}

// put stores a file under the hash of its content, and returns its path.
func (c *pinnedCache) put(area cache.Area, name string, content []byte) (string, error) {
	entry, err := c.acquire(area, content)
	if err != nil {
		return "", err
	}
	return entry.Put(name, content)
}

// updateProgram has compile bring a cached program up to date, and returns its path and checksum. The go command judges
// its output by the build ID alone, so it must never see a damaged file: it would keep it.
func (c *pinnedCache) updateProgram(name string, key []byte, compile func(string) error) (file string, sum []byte, err error) {
	entry, err := cache.Acquire(c.entryDir(cache.Programs, key))
	if err != nil {
		return "", nil, err
	}
	file, err = entry.Update(name, func(draft string) (err error) {
		if err = compile(draft); err == nil {
			sum, err = cache.Checksum(draft) // another process may replace the published file at once
		}
		return err
	})
	time.AfterFunc(programLease, entry.Release)
	return file, sum, err
}

// leaseProgram pins a cached program, and reports whether it still has a checksum.
func (c *pinnedCache) leaseProgram(file string, want []byte) bool {
	entry, err := cache.Acquire(filepath.Dir(file))
	if err != nil {
		return false
	}
	time.AfterFunc(programLease, entry.Release)
	got, err := cache.Checksum(file)
	return err == nil && bytes.Equal(got, want)
}

// release trims the cache while this build's entries are still pinned, and then unpins them.
func (c *pinnedCache) release() {
	c.Trim()
	c.unpin()
}

func (c *pinnedCache) unpin() {
	for _, entry := range c.pinned {
		entry.Release()
	}
	c.pinned = nil
}

func (c *pinnedCache) releaseOnError(err *error) {
	if *err != nil {
		c.release()
	}
}
