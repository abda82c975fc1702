package build

import (
	"encoding/json"
	"path/filepath"

	"github.com/seedbed-sim/seedbed/internal/cache"
)

// overlay says what the go command finds where it looks for a file. Nothing is written there.
type overlay struct {
	cache   *pinnedCache      // holds the texts
	replace map[string]string // a file that is looked for, and where its text is
}

// putFile has the go command find a text. Texts lie under the hash of their content: builds at the same time do not disturb one another,
// and the go command sees that nothing has changed.
func (o *overlay) putFile(file string, text []byte) error {
	at, err := o.cache.put(cache.Overlays, filepath.Base(file), text)
	o.replace[file] = at
	return err
}

// writeJSON returns a file for -overlay.
func (o *overlay) writeJSON() (string, error) {
	list, err := json.MarshalIndent(map[string]any{"Replace": o.replace}, "", "\t")
	if err != nil {
		return "", err
	}
	return o.cache.put(cache.Overlays, "overlay.json", list)
}
