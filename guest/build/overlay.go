package build

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

// overlay says what the go command finds where it looks for a file. Nothing is written there.
type overlay struct {
	texts map[string][]byte
	links map[string]string // to other files; "" hides one
}

func newOverlay() *overlay { return &overlay{texts: map[string][]byte{}, links: map[string]string{}} }

func (o *overlay) putFile(file string, text []byte) {
	delete(o.links, file)
	o.texts[file] = text
}

func (o *overlay) linkFile(file, to string) {
	delete(o.texts, file)
	o.links[file] = to
}

func (o *overlay) hideFile(file string) { o.linkFile(file, "") }

// readFile returns the text that was put for a file, or else the content of original.
func (o *overlay) readFile(file, original string) ([]byte, error) {
	if text, ok := o.texts[file]; ok {
		return text, nil
	}
	return os.ReadFile(original)
}

// writeJSON returns a file for -overlay. The texts of each directory are stored under the hash of their content, so concurrent builds
// do not disturb one another, and programs share those of the standard library.
func (o *overlay) writeJSON(c *pinnedCache) (string, error) {
	byDir := map[string][]string{}
	for _, file := range slices.Sorted(maps.Keys(o.texts)) {
		byDir[filepath.Dir(file)] = append(byDir[filepath.Dir(file)], file)
	}
	replace := maps.Clone(o.links)
	for _, files := range byDir {
		hash := sha256.New()
		for _, file := range files {
			fmt.Fprintf(hash, "%q %d\n", filepath.Base(file), len(o.texts[file]))
			hash.Write(o.texts[file])
		}
		entry, err := c.acquire(cache.Overlays, hash.Sum(nil))
		if err != nil {
			return "", err
		}
		for _, file := range files {
			if replace[file], err = entry.Put(filepath.Base(file), o.texts[file]); err != nil {
				return "", err
			}
		}
	}
	list, err := json.MarshalIndent(struct{ Replace map[string]string }{replace}, "", "\t")
	if err != nil {
		return "", err
	}
	return c.put(cache.Overlays, "overlay.json", list)
}
