// Package cache manages the directory in which seedbed keeps compiled programs. It does not know how they are built.
//
// The cache consists of entries, each a directory. A process pins an entry with [Acquire] while it uses it, and
// eviction skips pinned entries, so any number of processes can share one cache. Files carry checksums: a damaged
// file is removed before it is used, and its owner builds it again.
package cache

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The environment variables that configure the cache.
const (
	DirVariable   = "SEEDBED_CACHE"
	LimitVariable = "SEEDBED_CACHE_SIZE"
)

const defaultLimitBytes = 4 << 30

// An Area is a subdirectory of the cache whose children are entries.
type Area string

// The areas of the cache.
const (
	Programs    Area = "build/programs"   // WebAssembly, and native executables
	Records     Area = "build/records"    // the inputs that programs were built from
	Overlays    Area = "build/files"      // source files that the build adds or replaces
	Workspaces  Area = "build/workspaces" // copies of go.work
	Toolchains  Area = "build/toolchains" // links to Go releases in the module cache
	Sources     Area = "build/sources"    // other versions of the user's programs
	MachineCode Area = "machine"          // programs compiled for this CPU
	Disks       Area = "disks"            // the results of setup commands
	Images      Area = "images/unpacked"  // container images, by their ID
	ImageNames  Area = "images/names"     // the images that registry references resolved to

	oldToolchains Area = "build/releases" // written by earlier versions, and only ever evicted
)

var areas = []Area{Programs, Records, Overlays, Workspaces, Toolchains, Sources, MachineCode, Disks, Images, ImageNames, oldToolchains}

// entryName matches what this and earlier versions create. Nothing else is removed, because SEEDBED_CACHE may name a
// directory that also holds the user's files.
var entryName = regexp.MustCompile(`^(.+-)?[0-9a-f]{16,}(\.wasm)?$|^wazero-`)

// Cache is a directory with a size limit.
type Cache struct {
	Dir        string
	LimitBytes int64
}

// Dir returns the directory of the user's cache.
func Dir() string {
	if dir := os.Getenv(DirVariable); dir != "" {
		// The go command runs in the program's directory, where a relative path would mean something else.
		if abs, err := filepath.Abs(dir); err == nil {
			return abs
		}
		return dir
	}
	dir, err := os.UserCacheDir()
	if err != nil {
		dir = os.TempDir()
	}
	return filepath.Join(dir, "seedbed")
}

// Default returns the user's cache, as the environment configures it.
func Default() (Cache, error) {
	c := Cache{Dir: Dir(), LimitBytes: defaultLimitBytes}
	text := os.Getenv(LimitVariable)
	if text == "" {
		return c, nil
	}
	var ok bool
	if c.LimitBytes, ok = parseSize(text); !ok {
		return c, fmt.Errorf("%s: %q is not a size; write a number and a unit, such as 500MB or 8GiB", LimitVariable, text)
	}
	return c, nil
}

var sizePattern = regexp.MustCompile(`^(\d+(?:\.\d+)?) *(?:([KMGT])(I?))?B?$`)

func parseSize(text string) (bytes int64, ok bool) {
	m := sizePattern.FindStringSubmatch(strings.ToUpper(strings.TrimSpace(text)))
	if m == nil {
		return 0, false
	}
	size, err := strconv.ParseFloat(m[1], 64)
	if m[2] != "" {
		base := 1000.0
		if m[3] != "" {
			base = 1024
		}
		size *= math.Pow(base, float64(1+strings.Index("KMGT", m[2])))
	}
	return int64(size), err == nil && size < math.MaxInt64
}

// Path returns the directory of an area.
func (c Cache) Path(a Area) string { return filepath.Join(c.Dir, filepath.FromSlash(string(a))) }

// Trim evicts the least recently used entries until the cache is within its limit. It does what it can: an entry that
// is pinned or cannot be removed stays, and must not fail the run that happened to trim.
func (c Cache) Trim() {
	entries, _ := c.list()
	excess := totalBytes(entries) - c.LimitBytes
	for _, e := range entries {
		if excess <= 0 {
			return
		}
		if removed, _ := e.evict(); removed {
			excess -= e.bytes
		}
	}
}

// Report describes the contents. Its JSON form is the output of the command cache.
type Report struct {
	Dir              string `json:"dir"`
	Bytes            int64  `json:"bytes"`
	LimitBytes       int64  `json:"limit_bytes"`
	Programs         int    `json:"programs"`
	ProgramBytes     int64  `json:"program_bytes"`
	MachineCodeBytes int64  `json:"machine_code_bytes"`
	Images           int    `json:"images,omitempty"`
	ImageBytes       int64  `json:"image_bytes,omitempty"`
	RemovedBytes     int64  `json:"removed_bytes"`
}

func (c Cache) summarize(entries, removed []usage) Report {
	r := Report{Dir: c.Dir, Bytes: totalBytes(entries), LimitBytes: c.LimitBytes, RemovedBytes: totalBytes(removed)}
	for _, e := range entries {
		switch e.area {
		case Programs:
			r.Programs++
			r.ProgramBytes += e.bytes
		case Images:
			if e.bytes > 0 { // a refused image leaves an empty entry
				r.Images++
			}
			r.ImageBytes += e.bytes
		case MachineCode:
			r.MachineCodeBytes += e.bytes
		}
	}
	return r
}

// Measure reports the size of the entries.
func (c Cache) Measure() (Report, error) {
	entries, err := c.list()
	return c.summarize(entries, nil), err
}

// Clean evicts every entry that is not pinned.
func (c Cache) Clean() (Report, error) {
	var removed, pinned []usage
	entries, err := c.list()
	for _, e := range entries {
		switch gone, failed := e.evict(); {
		case failed != nil:
			err = errors.Join(err, failed)
		case gone:
			removed = append(removed, e)
		default:
			pinned = append(pinned, e)
		}
	}
	return c.summarize(pinned, removed), err
}

// usage describes an entry at the time it was listed.
type usage struct {
	area  Area
	path  string
	bytes int64
	used  time.Time
}

func totalBytes(entries []usage) (sum int64) {
	for _, e := range entries {
		sum += e.bytes
	}
	return sum
}

// list returns all entries, the least recently used first.
func (c Cache) list() (entries []usage, err error) {
	for _, area := range areas {
		children, failed := os.ReadDir(c.Path(area))
		if !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, failed)
		}
		for _, child := range children {
			info, failed := child.Info()
			if failed != nil || !entryName.MatchString(child.Name()) { // failed: another process has evicted it
				continue
			}
			path := filepath.Join(c.Path(area), child.Name())
			entries = append(entries, usage{area, path, treeBytes(path), info.ModTime()})
		}
	}
	slices.SortStableFunc(entries, func(a, b usage) int { return a.used.Compare(b.used) })
	return entries, err
}

// treeBytes adds up the files below path, without following links or minding files that vanish meanwhile.
func treeBytes(path string) (sum int64) {
	_ = filepath.WalkDir(path, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			if info, err := d.Info(); err == nil {
				sum += info.Size()
			}
		}
		return nil
	})
	return sum
}

// assumedInUse is how long an entry counts as pinned after its last use, on file systems that have no locks.
const assumedInUse = time.Hour

// evict removes the entry unless it is pinned.
func (u usage) evict() (removed bool, err error) {
	info, err := os.Lstat(u.path)
	if err == nil && info.IsDir() {
		removed, err = u.evictDirectory()
	} else if err == nil { // earlier versions left plain files and links, which nothing pins
		err = os.Remove(u.path)
		removed = err == nil
	}
	if errors.Is(err, fs.ErrNotExist) { // another process was faster
		return true, nil
	}
	return removed, err
}

func (u usage) evictDirectory() (removed bool, err error) {
	dir, err := os.Open(u.path)
	if err != nil {
		return false, err
	}
	defer dir.Close()
	switch err := tryLockExclusive(dir); {
	case errors.Is(err, errLocked), err != nil && time.Since(u.used) < assumedInUse:
		return false, nil
	case !isAt(dir, u.path): // the path may already belong to a new entry, which this lock does not cover
		return false, fs.ErrNotExist
	}
	err = os.RemoveAll(u.path)
	return err == nil, err
}
