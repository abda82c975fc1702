package cli

import (
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/trace"
)

// folder is where a sweep's findings go: a file per signature, for the smallest seed seen so far, from the moment it is
// seen.
type folder struct {
	path string
	made bool // by us
	kept map[key]*kept
	err  error // the first; nothing is written after it
}

type key struct{ scenario, signature string }

type kept struct {
	run  *harness.Result
	base string // the path of the files without extension
}

// openFolder makes the folder and makes sure that files can be made in it.
func openFolder(path string) (*folder, error) {
	d := &folder{path: path, kept: make(map[key]*kept)}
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

// close removes the folder if nothing was found.
func (d *folder) close() {
	if d.made {
		os.Remove(d.path) // fails, as it should, where there is a finding
	}
}

// found keeps a run that failed, unless one of its signature and a smaller seed is kept.
func (d *folder) found(a *app, r *harness.Result) { d.keep(a, r, r.Signature()) }

func (d *folder) keep(a *app, r *harness.Result, signature string) {
	k := key{r.Scenario, signature}
	if old := d.kept[k]; old == nil || r.Seed < old.run.Seed {
		d.replaceRun(a, r, k)
	}
}

func (d *folder) replaceRun(a *app, r *harness.Result, k key) {
	old := d.kept[k]
	now := &kept{r, filepath.Join(d.path, findingName(k, r.Seed))}
	d.kept[k] = now
	d.write(now.base+".json", a.newFinding(r, now.base))
	if old != nil && old.base != now.base && d.err == nil {
		d.err = os.Remove(old.base + ".json")
	}
}

func (d *folder) write(path string, f *replay.Finding) {
	data, err := f.Encode()
	if err != nil && d.err == nil {
		d.err = err
	}
	d.writeFile(path, data)
}

func (d *folder) writeFile(path string, data []byte) {
	if d.err == nil {
		d.err = trace.WriteFile(path, func(w io.Writer) error {
			_, err := w.Write(data)
			return err
		})
	}
}

// newFinding makes a finding of a run; base is the path of its files without extension, or empty for none.
func (a *app) newFinding(r *harness.Result, base string) *replay.Finding {
	f := &replay.Finding{
		Format: replay.FindingFormat, Signature: r.Signature(), Result: replay.NewResult(r), Build: trace.ThisBuild(), Plan: r.Plan,
		Commands: replay.Commands{Seed: fmt.Sprintf("%s run %s --seed %d", a.again, cmdline.Quote(r.Scenario), r.Seed)},
	}
	f.Plan.Build = harness.ThisBuild()
	if s, err := a.registry.Find(r.Scenario); err == nil {
		f.Digest = s.Digest
	}
	if base != "" {
		f.Commands.Plan = fmt.Sprintf("%s run --plan %s", a.again, cmdline.Quote(base+".json"))
	}
	return f
}

// findingName is the same for the same finding, whatever sweep made it.
func findingName(k key, seed uint64) string {
	h := fnv.New32a()
	io.WriteString(h, k.signature)
	return fmt.Sprintf("%s-%08x-seed-%d", fileName(k.scenario), h.Sum32(), seed)
}

// fileName is a scenario's name as a part of a file's.
func fileName(scenario string) string {
	return strings.Map(func(c rune) rune {
		if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '_' || c == '.' {
			return c
		}
		return '-'
	}, scenario)
}
