// Package findings saves the failures of a sweep or a search in a directory. Package replay defines and reads the files.
package findings

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/trace"
)

// Dir is where a sweep's findings go: a file per signature, for the smallest seed seen so far, from the moment it is
// seen.
type Dir struct {
	Path string
	made bool // by us
	Kept map[Key]*Kept
	Err  error // the first; nothing is written after it
}

// Key identifies a finding.
type Key struct{ Scenario, Signature string }

// Kept is the run that represents a finding.
type Kept struct {
	Run  *harness.Result
	Base string // the path of the files without extension
}

// OpenDir makes the folder and makes sure that files can be made in it.
func OpenDir(path string) (*Dir, error) {
	d := &Dir{Path: path, Kept: make(map[Key]*Kept)}
	_, err := os.Stat(path)
	d.made = os.IsNotExist(err)
	if err = os.MkdirAll(path, 0o777); err == nil {
		var probe *os.File
		if probe, err = os.CreateTemp(path, ".seedbed.*"); err == nil {
			probe.Close()
			err = os.Remove(probe.Name())
		}
	}
	if err != nil {
		return nil, fmt.Errorf("--findings: %w; name a writable directory", err)
	}
	return d, nil
}

// Close removes the folder if nothing was found.
func (d *Dir) Close() {
	if d.made {
		os.Remove(d.Path) // fails, as it should, where there is a finding
	}
}

// Found keeps a run that failed, unless one of its signature and a smaller seed is kept.
func (d *Dir) Found(a *app.App, r *harness.Result) { d.Keep(a, r, r.Signature()) }

// Keep is Found with a given signature.
func (d *Dir) Keep(a *app.App, r *harness.Result, signature string) {
	k := Key{r.Scenario, signature}
	if old := d.Kept[k]; old == nil || r.Seed < old.Run.Seed {
		d.ReplaceRun(a, r, k)
	}
}

// ReplaceRun makes r represent a finding. The earlier file is removed only once the new one is written.
func (d *Dir) ReplaceRun(a *app.App, r *harness.Result, k Key) {
	old := d.Kept[k]
	now := &Kept{r, filepath.Join(d.Path, Name(k, r.Seed))}
	d.Kept[k] = now
	d.Write(now.Base+".json", New(a, r, now.Base))
	if old != nil && old.Base != now.Base && d.Err == nil {
		d.Err = os.Remove(old.Base + ".json")
	}
}

// Write writes a finding, and records an error in d.Err.
func (d *Dir) Write(path string, f *replay.Finding) {
	data, err := f.Encode()
	d.Err = cmp.Or(d.Err, err)
	d.WriteFile(path, data)
}

// WriteFile is Write for any data.
func (d *Dir) WriteFile(path string, data []byte) {
	if d.Err == nil {
		d.Err = trace.WriteFile(path, func(w io.Writer) error {
			_, err := w.Write(data)
			return err
		})
	}
}

// New makes a finding of a run; base is the path of its files without extension, or empty for none.
func New(a *app.App, r *harness.Result, base string) *replay.Finding {
	f := &replay.Finding{
		Format: replay.FindingFormat, Signature: r.Signature(), Result: replay.NewResult(r), Build: trace.ThisBuild(), Plan: r.Plan,
		Commands: replay.Commands{Seed: fmt.Sprintf("%s run %s --seed %d", a.Again, cmdline.Quote(r.Scenario), r.Seed)},
	}
	f.Plan.Build = harness.ThisBuild()
	if s, err := a.Registry.Find(r.Scenario); err == nil {
		f.Digest = s.Digest
	}
	if base != "" {
		f.Commands.Plan = fmt.Sprintf("%s run --plan %s", a.Again, cmdline.Quote(base+".json"))
	}
	return f
}

// Name is the same for the same finding, whatever sweep made it.
func Name(k Key, seed uint64) string {
	h := fnv.New32a()
	_, _ = io.WriteString(h, k.Signature)
	return fmt.Sprintf("%s-%08x-seed-%d", EscapeScenario(k.Scenario), h.Sum32(), seed)
}

// EscapeScenario is a scenario's name as a part of a file's.
func EscapeScenario(scenario string) string {
	return strings.Map(func(c rune) rune {
		if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '_' || c == '.' {
			return c
		}
		return '-'
	}, scenario)
}
