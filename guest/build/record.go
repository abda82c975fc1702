package build

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

// record is the result of a build with the fingerprints of its inputs. While they match, Build returns the result without listing or
// compiling packages. A stale program would give a verdict on the wrong code, so a build whose inputs are in doubt leaves no record.
type record struct {
	Program  *Program
	Checksum []byte // of Program.File, which builds with other keys may replace
	Warnings string
	Inputs   []recordedInput
}

type recordedInput struct {
	input
	Fingerprint string
}

const recordFile = "record.json"

var processStart = time.Now()

// identifyExecutable stands for this package's rules and embedded files in cache keys. It returns nil if the file of the running
// executable is gone or has been replaced.
func identifyExecutable() []byte {
	self, err := os.Executable()
	if err != nil {
		return nil
	}
	s, err := readStamp(self)
	if err != nil || !s.predates(processStart) {
		return nil
	}
	return fmt.Appendln(nil, self, s)
}

// trackedFlags are the GOFLAGS that bring no unknown inputs into a build, as -toolexec or -pgo would.
var trackedFlags = strings.Fields("buildvcs count mod modcacherw modfile p short tags timeout trimpath vet")

// tuningVariables are read by the go command, but do not affect its output.
var tuningVariables = []string{"GOGC", "GOMAXPROCS", "GOMEMLIMIT"}

// makeRecordKey covers all that a build depends on besides its input files. It returns nil if the build cannot be reused.
func (t *toolchain) makeRecordKey(o Options) []byte {
	if o.Native || o.Race { // C headers and libraries are unknown inputs, so the go command decides what is up to date
		return nil
	}
	key := identifyExecutable()
	dir, err := readStamp(t.dir)
	if key == nil || err != nil || o.Output != "" || o.Counters != nil || strings.Contains(o.Package, "...") {
		return nil
	}
	for _, flag := range t.goflags.passed {
		if name, _, _ := strings.Cut(strings.TrimLeft(flag, "-"), "="); !slices.Contains(trackedFlags, name) {
			return nil
		}
	}
	path, err := filepath.Abs(t.dir)
	if err != nil {
		return nil
	}
	variables := slices.DeleteFunc(os.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return !strings.HasPrefix(name, "GO") || slices.Contains(tuningVariables, name)
	})
	slices.Sort(variables)
	settings := []string{path, o.Package, o.Tags, o.Ldflags, t.cache.Dir, t.goroot, t.release, t.goenv, t.modcache, t.gomod, t.gowork}
	// The inode tells where a symbolic link in the path leads.
	return fmt.Appendf(key, "%d %t %q %q %q", dir.inode, o.Tests, settings, t.goflags, variables)
}

// reuseProgram returns the program of an earlier build if it is up to date, and otherwise nil.
func (t *toolchain) reuseProgram(key []byte) *Program {
	r := t.cache.loadRecord(key)
	if r == nil {
		return nil
	}
	for _, in := range slices.Backward(r.Inputs) { // the packages that get edited are listed last
		if fingerprint, err := in.fingerprint(t.start); err != nil || fingerprint != in.Fingerprint {
			return nil
		}
	}
	if !t.cache.leaseProgram(r.Program.File, r.Checksum) {
		return nil
	}
	t.warn(r.Warnings)
	r.Program.Took = time.Since(t.start)
	return r.Program
}

// buildAndRecord builds a program into the cache. Failing to record it only costs another build.
func (p *preparation) buildAndRecord(ctx context.Context, key []byte) (*Program, error) {
	r := &record{}
	modules, err := p.listModuleInputs(ctx)
	// Fingerprints are taken first, so an edit during compilation invalidates them whatever the file system's clock says.
	tracked := err == nil && p.recordInputs(r, append(p.listToolInputs(), modules...)) == nil
	if r.Program, err = p.build(ctx, ""); err != nil {
		return nil, err
	}
	if tracked && p.recordInputs(r, nil) == nil { // fallbacks bring inputs of their own
		r.Checksum, r.Warnings = p.checksum, p.warnings
		_ = p.cache.saveRecord(key, r)
	}
	return r.Program, nil
}

// recordInputs adds some inputs and those of all packages, unless the record has them.
func (p *preparation) recordInputs(r *record, inputs []input) error {
	ofPackages, err := p.listPackageInputs()
	if err != nil {
		return err
	}
	recorded := map[input]bool{}
	for _, in := range r.Inputs {
		recorded[in.input] = true
	}
	for _, in := range slices.Concat(inputs, ofPackages) {
		if recorded[in] {
			continue
		}
		fingerprint, err := in.fingerprint(p.start)
		if err != nil {
			return err
		}
		r.Inputs, recorded[in] = append(r.Inputs, recordedInput{in, fingerprint}), true
	}
	return nil
}

// loadRecord returns nil if the record is missing or damaged.
func (c *pinnedCache) loadRecord(key []byte) (r *record) {
	entry, err := c.acquire(cache.Records, key)
	if err != nil {
		return nil
	}
	defer entry.Lock()()
	if _, err := entry.Verify(); err != nil {
		return nil
	}
	text, err := os.ReadFile(filepath.Join(entry.Dir, recordFile))
	if err != nil || json.Unmarshal(text, &r) != nil {
		return nil
	}
	return r
}

func (c *pinnedCache) saveRecord(key []byte, r *record) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	entry, err := c.acquire(cache.Records, key)
	if err != nil {
		return err
	}
	_, err = entry.Update(recordFile, func(draft string) error {
		if err := os.RemoveAll(draft); err != nil { // it is a link to the previous record
			return err
		}
		return os.WriteFile(draft, text, 0o644)
	})
	return err
}
