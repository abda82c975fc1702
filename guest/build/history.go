package build

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

// history is the failed attempts to compile a program. The go command caches no failures, so each build would repeat them.
// It holds the failures and not the resulting ports: replaying them leads to the very program that an empty cache does.
type history struct {
	key      []byte     // nil if the history cannot be kept
	attempts [][]string // the import paths of the packages that failed
	replayed int
}

const historyFile = "failures.json"

// replayHistory falls back as an earlier build of the same packages did. It must be called before any port is chosen.
func (p *preparation) replayHistory(ctx context.Context) (*history, error) {
	h := &history{key: p.makeHistoryKey()}
	text, err := os.ReadFile(filepath.Join(p.cache.entryDir(cache.Overlays, h.key), historyFile))
	if h.key == nil || err != nil || json.Unmarshal(text, &h.attempts) != nil {
		return &history{key: h.key}, nil //nolint:nilerr // the compiler finds the failures anew
	}
	for _, paths := range h.attempts {
		if err := p.choosePorts(ctx); err != nil {
			return nil, err
		}
		var failed []*listed
		for _, path := range paths {
			if i := slices.IndexFunc(p.packages, func(l *listed) bool { return l.ImportPath == path }); i >= 0 {
				failed = append(failed, p.packages[i])
			}
		}
		if _, err := p.fallBack(failed); err != nil {
			return nil, err
		}
	}
	h.replayed = len(h.attempts)
	return h, nil
}

// makeHistoryKey covers all that decides whether a downloaded package compiles, including this program's own rules.
func (p *preparation) makeHistoryKey() []byte {
	self, err := os.Executable()
	if err != nil {
		return nil
	}
	info, err := os.Stat(self)
	if err != nil {
		return nil
	}
	key := fmt.Appendln(nil, self, info.Size(), info.ModTime().UnixNano(), p.goroot, p.release, p.tags, p.toolTags, p.goflags.passed)
	for _, manifest := range []string{p.gomod, p.gowork} { // they select the versions that only fallbacks import
		text, _ := os.ReadFile(manifest) // one of them may not exist
		key = append(key, text...)
	}
	for _, l := range p.packages {
		key = fmt.Appendln(key, l.ImportPath, l.Dir, l.Imports)
	}
	return key
}

// noteFailures adds an attempt. The history is given up if an edit could mend one of its failures.
func (p *preparation) noteFailures(h *history, failed []*listed) {
	paths := collect.Map(failed, func(l *listed) string { return l.ImportPath })
	h.attempts = append(h.attempts, paths)
	for _, l := range p.reachableFrom(failed...) {
		if !l.Standard && !p.isDownloaded(l.Dir) {
			h.key = nil
		}
	}
}

// saveHistory keeps the attempts that led to a program.
func (p *preparation) saveHistory(h *history) error {
	if h.key == nil || len(h.attempts) == h.replayed {
		return nil
	}
	text, err := json.Marshal(h.attempts)
	if err != nil {
		return err
	}
	entry, err := p.cache.acquire(cache.Overlays, h.key)
	if err == nil {
		_, err = entry.Put(historyFile, text)
	}
	return err
}
