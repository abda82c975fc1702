package mutants

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// Bench is where mutants are built and run. All fields must be set; see Locate for the first two.
type Bench struct {
	Root   string // folder of the module
	Main   string // path of the package whose program sweeps
	Module string // the module's path

	Ranges  uint64 // in which each mutant is looked for
	Seeds   uint64 // in a range at most: it ends with the first find. The i-th range begins with seed i·Seeds + 1
	Workers int    // runs at once; no result depends on it
	Shrink  int    // runs that shrinking a find may take; 0: it is not shrunk

	// Doing is told what happens now, in the sweep of which mutant or original, from 0 on, of how many.
	Doing func(at, of int, what string)
	// Done is told what came of one, and Compared of one that is compared.
	Done     func(o *Outcome)
	Compared func(c *Comparison)

	at, of int                 // for Doing
	need   map[string][]uint64 // by scenario and range, how many seeds the mutants took
	known  map[string][]string // by scenario, properties that its runs register
	dir    string              // for what is built

	together []*Mutant // that one program has behind switches
}

// Outcome is what came of one mutant, or of the source as it is.
type Outcome struct {
	Name    string  `json:"name"`             // of the mutant, or "none"
	Mutant  *Mutant `json:"mutant,omitempty"` // nil: no mistake is planted
	In      string  `json:"in"`               // the scenario or test
	Verdict Verdict `json:"verdict"`
	Median  uint64  `json:"seeds_to_find"` // the median over ranges, where more than all counts as infinite; 0 if it is, or not looked for
	Ranges  []Range `json:"ranges"`        // none of a test
	Caught  []Catch `json:"caught"`        // the first seen first; of a test, in the order of its output
	CPU     float64 `json:"cpu_seconds"`   // of all sweeps; of a test, with its build
	Shrunk  *Shrunk `json:"shrunk,omitempty"`
	Error   string  `json:"error,omitempty"` // why nothing can be said
}

// Range is what came of one range of seeds.
type Range struct {
	First uint64 `json:"first,string"` // seed
	Seeds uint64 `json:"seeds"`        // that were run: all, or up to the find
	Found bool   `json:"found"`        // the last one violates a property that the mutant names
}

// Catch is a property that was violated.
type Catch struct {
	Property string `json:"property"`
	Expected bool   `json:"expected"`     // the mutant names it
	First    uint64 `json:"first,string"` // seed; 0 of a test
	Seeds    int64  `json:"seeds"`        // in how many; 1 of a test
}

// Shrunk is what the first find shrinks to, as shrink --json prints it.
type Shrunk struct {
	Seed          uint64  `json:"seed,string"` // that was shrunk
	Property      string  `json:"property"`
	Faults        int     `json:"faults"`
	Operations    int     `json:"operations"`
	Nodes         int     `json:"nodes"`
	Runs          int     `json:"runs"`
	StructureRuns int     `json:"structure_runs"`
	Early         Size    `json:"early"`   // after the first hundred runs
	Seconds       float64 `json:"seconds"` // by the wall clock
}

// Size is that of a plan.
type Size struct {
	Faults     int `json:"faults"`
	Operations int `json:"operations"`
}

// Locate finds the module of the program in which package main of this path is, as the build information has it.
func Locate(ctx context.Context, main string) (root, module string, err error) {
	const advice = "mutants are built from source: run the command in the module's directory"
	if main == "" || main == "command-line-arguments" {
		return "", "", errors.New("mutants are built from source: build the program from its package, not from single files")
	}
	c := exec.CommandContext(ctx, "go", "list", "-f", "{{with .Module}}{{.Main}}\n{{.Dir}}\n{{.Path}}{{end}}", main)
	var complaint bytes.Buffer
	c.Stderr = &complaint
	out, err := c.Output()
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return "", "", errors.New("mutants are built from source, and the go command is not installed")
	case err != nil:
		why, _, _ := strings.Cut(strings.TrimSpace(complaint.String()), "\n")
		return "", "", fmt.Errorf("%s (%s)", advice, cmp.Or(why, err.Error()))
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if len(lines) != 3 || lines[0] != "true" {
		return "", "", fmt.Errorf("%s (the source of %s is not in the current module)", advice, main)
	}
	return filepath.Clean(lines[1]), lines[2], nil
}

// Run plants the mutants, one after the other, and looks for them. Then it looks for what must not fail over the same
// seeds: the source as it is, which comes first in the outcomes, and equivalent mutants. It ends early, with the outcomes
// so far, when ctx ends; its error is not about a mutant.
func (b *Bench) Run(ctx context.Context, mutants []*Mutant) (outcomes []*Outcome, err error) {
	done, err := b.folder()
	if err != nil {
		return nil, err
	}
	defer done()
	last := originals(mutants)
	b.at, b.of = 0, len(mutants)+len(last)
	b.need, b.known = make(map[string][]uint64), make(map[string][]string)
	b.maybeBuildTogether(ctx, mutants)

	var none []*Outcome
	add := func(to *[]*Outcome, m *Mutant, of *Mutant) {
		if ctx.Err() != nil {
			return
		}
		o := b.run(ctx, m, of)
		if ctx.Err() == nil { // else it was cut short
			*to = append(*to, o)
			b.at++
			b.Done(o)
		}
	}
	for _, equivalent := range []bool{false, true} {
		for _, m := range mutants {
			if (m.Equivalent != "") == equivalent {
				add(&outcomes, m, m)
			}
		}
	}
	for _, m := range last {
		add(&none, nil, m)
	}
	slices.SortFunc(outcomes, func(a, b *Outcome) int { return strings.Compare(a.Name, b.Name) })
	return append(none, outcomes...), nil
}

// folder makes the folder for what is built, which done removes.
func (b *Bench) folder() (done func(), err error) {
	b.dir, err = os.MkdirTemp("", "mutants")
	return func() { os.RemoveAll(b.dir) }, err
}

func (b *Bench) doing(o *Outcome, what string) {
	name := o.Name
	if o.Mutant == nil {
		name = o.In + " unmodified"
	}
	b.Doing(b.at, b.of, name+": "+what)
}

// originals returns a mutant for each scenario and each test that is used: what it changes must pass there.
func originals(mutants []*Mutant) []*Mutant {
	var all []*Mutant
	for _, m := range mutants {
		if !slices.ContainsFunc(all, func(o *Mutant) bool { return o.in() == m.in() }) {
			all = append(all, m)
		}
	}
	slices.SortFunc(all, func(a, b *Mutant) int { return strings.Compare(a.in(), b.in()) })
	return all
}

// run plants a mutant, or none, and looks for it where of says.
func (b *Bench) run(ctx context.Context, m, of *Mutant) *Outcome {
	o := &Outcome{Name: "none", Mutant: m, In: of.in(), Ranges: []Range{}, Caught: []Catch{}}
	if m != nil {
		o.Name = m.Name
	}
	var err error
	if of.Scenario != "" {
		err = b.sweep(ctx, o)
	} else {
		err = b.test(ctx, o, of.Test)
	}
	if err != nil {
		o.Error = err.Error()
	}
	o.judge()
	return o
}

// sweep looks for a mutant in each range, and shrinks the first find. What nothing should find is looked for in the seeds
// that the others took.
func (b *Bench) sweep(ctx context.Context, o *Outcome) error {
	program, err := b.build(ctx, o, o.Mutant)
	if err != nil {
		return err
	}
	if err := b.checkProperties(ctx, o, program); err != nil {
		return err
	}
	wanted := o.wanted()
	need := b.need[o.In]
	if need == nil {
		need = slices.Repeat([]uint64{min(b.Seeds, leastClean)}, int(b.Ranges))
		b.need[o.In] = need
	}
	for i := range b.Ranges {
		b.doing(o, fmt.Sprintf("range %d of %d", i+1, b.Ranges))
		seeds := need[i]
		if wanted {
			seeds = b.Seeds
		}
		if err := b.sweepRange(ctx, o, program, i*b.Seeds+1, seeds); err != nil {
			return err
		}
		if wanted {
			need[i] = max(need[i], o.Ranges[i].Seeds)
		}
	}
	if find := o.find(); find != 0 && b.Shrink > 0 {
		b.doing(o, "shrinking")
		return b.shrink(ctx, o, program, find)
	}
	return nil
}

// registering is how many seeds are run to learn which properties a scenario registers: some do so only when there is
// something to say.
const registering = 50

// checkProperties refuses a mutant that names a property which no run registers: it would be searched for in vain, through
// all seeds of all ranges.
func (b *Bench) checkProperties(ctx context.Context, o *Outcome, program program) error {
	if o.Mutant == nil {
		return nil
	}
	known := b.known[o.In]
	if known == nil {
		known = []string{`always "` + sim.PropertyNoPanic + `"`, `always "` + sim.PropertyStepBudget + `"`}
		b.known[o.In] = known
	}
	unknown := func(property string) bool { return !slices.Contains(known, property) }
	if !slices.ContainsFunc(o.Mutant.Properties, unknown) {
		return nil
	}
	if err := b.learnProperties(ctx, o, program); err != nil {
		return err
	}
	known = b.known[o.In]
	if !slices.ContainsFunc(o.Mutant.Properties, unknown) {
		return nil
	}
	if err := b.learnFromOriginal(ctx, o); err != nil {
		return err
	}
	known = b.known[o.In]
	if i := slices.IndexFunc(o.Mutant.Properties, unknown); i >= 0 {
		return fmt.Errorf("%s: property: no run of %s registers %s; choose one of %s", o.Mutant.Path, o.In, o.Mutant.Properties[i], strings.Join(known, ", "))
	}
	return nil
}

// learnFromOriginal asks the source as it is, since a mistake can end runs before they register all.
func (b *Bench) learnFromOriginal(ctx context.Context, o *Outcome) error {
	original, err := b.build(ctx, o, nil)
	if err != nil {
		return err
	}
	return b.learnProperties(ctx, o, original)
}

// learnProperties adds those that a program's runs register to the known ones.
func (b *Bench) learnProperties(ctx context.Context, o *Outcome, program program) error {
	b.doing(o, "looking for its properties")
	out, cpu, err := b.command(ctx, b.dir, program, "sweep", o.In, "--json", "--workers="+strconv.Itoa(b.Workers), fmt.Sprintf("--seeds=1-%d", registering))
	o.CPU += cpu.Seconds()
	if err != nil && !Violated(err) {
		return err
	}
	var swept sweepJSON
	if err := json.Unmarshal(out, &swept); err != nil {
		return err
	}
	known := b.known[o.In]
	for _, s := range swept.Scenarios {
		known = slices.AppendSeq(known, maps.Keys(s.Properties))
	}
	slices.Sort(known)
	b.known[o.In] = slices.Compact(known)
	return nil
}

// sweepRange sweeps some seeds: up to the first find, if there is something to be found.
func (b *Bench) sweepRange(ctx context.Context, o *Outcome, program program, first, seeds uint64) error {
	flags := []string{"sweep", o.In, "--json", "--workers=" + strconv.Itoa(b.Workers), fmt.Sprintf("--seeds=%d-%d", first, first+seeds-1)}
	if o.wanted() {
		flags = append(flags, "--first="+o.Mutant.Expression())
	}
	out, cpu, err := b.command(ctx, b.dir, program, flags...)
	o.CPU += cpu.Seconds()
	if err == nil || Violated(err) {
		err = o.takeSweep(first, out)
	}
	return err
}

// wanted reports whether there is something to be found.
func (o *Outcome) wanted() bool { return o.Mutant != nil && o.Mutant.Equivalent == "" }

// leastClean is how many seeds of a range at least are run of what must not fail.
const leastClean = 500

// Expression matches the signatures of the properties that may catch the mutant.
func (m *Mutant) Expression() string {
	return "^(" + collect.Join(m.Properties, "|", regexp.QuoteMeta) + ")(: |$)" // a panic's goes on with what it said
}

// find is the seed of the first find, or 0.
func (o *Outcome) find() uint64 {
	for _, r := range o.Ranges {
		if r.Found {
			return r.First + r.Seeds - 1
		}
	}
	return 0
}

// takeSweep takes the output of sweep --json over the range that begins with this seed.
func (o *Outcome) takeSweep(first uint64, out []byte) error {
	var swept sweepJSON
	if err := json.Unmarshal(out, &swept); err != nil {
		return err
	}
	r := Range{First: first, Seeds: swept.Seeds}
	for _, f := range swept.Findings {
		property := f.Property
		if f.Verdict != "invalid" {
			property = f.Signature
		}
		seed, err := strconv.ParseUint(f.Seeds[0], 10, 64)
		if err != nil {
			return err
		}
		if o.add(Catch{Property: property, First: seed, Seeds: f.Runs}) {
			r.Found = true
		}
	}
	o.Ranges = append(o.Ranges, r)
	slices.SortStableFunc(o.Caught, func(a, b Catch) int { return cmp.Compare(a.First, b.First) })
	return nil
}

// sweepJSON is what is of interest in the output of sweep --json.
type sweepJSON struct {
	Seeds     uint64 `json:"seeds"`
	Scenarios []struct {
		Properties map[string]json.RawMessage `json:"properties"`
	} `json:"scenarios"`
	Findings []struct {
		Signature string   `json:"signature"`
		Verdict   string   `json:"verdict"`
		Property  string   `json:"property"`
		Runs      int64    `json:"runs"`
		Seeds     []string `json:"seeds"`
	} `json:"findings"`
}

// shrink shrinks the plan of a seed that was found.
func (b *Bench) shrink(ctx context.Context, o *Outcome, program program, seed uint64) error {
	out, _, err := b.command(ctx, b.dir, program, "shrink", o.In, "--json", "--workers="+strconv.Itoa(b.Workers),
		fmt.Sprintf("--seed=%d", seed), fmt.Sprintf("--runs=%d", b.Shrink))
	if err != nil {
		return err
	}
	o.Shrunk = &Shrunk{}
	if err := json.Unmarshal(out, o.Shrunk); err != nil {
		return fmt.Errorf("shrinking seed %d: %w", seed, err)
	}
	if !slices.Contains(o.Mutant.Properties, o.Shrunk.Property) {
		return fmt.Errorf("seed %d shrinks to another property: %s", seed, o.Shrunk.Property)
	}
	return nil
}

// failed is what go test -v prints of a test that failed.
var failed = regexp.MustCompile(`(?m)^ *--- FAIL: (\S+)`)

// test runs a test that must fail.
func (b *Bench) test(ctx context.Context, o *Outcome, args []string) error {
	overlay, err := b.overlayFlags(o.Mutant)
	if err != nil {
		return err
	}
	b.doing(o, "testing")
	flags := append([]string{"test", "-count=1", "-v", "-p=" + strconv.Itoa(b.Workers)}, overlay...)
	out, cpu, err := b.command(ctx, b.Root, goCommand, append(flags, args...)...)
	o.CPU = cpu.Seconds()
	if err != nil && !o.takeTest(out) {
		return fmt.Errorf("no test failed, but go test did: %w: %s", err, out)
	}
	return nil
}

// takeTest takes the output of go test -v. It is false if no test in it has failed.
func (o *Outcome) takeTest(out []byte) bool {
	names := failed.FindAllSubmatch(out, -1)
	for i, name := range names {
		inner := i+1 < len(names) && bytes.HasPrefix(names[i+1][1], append(slices.Clip(name[1]), '/'))
		if !inner { // else one of its own tests is what failed
			o.add(Catch{Property: string(name[1]), Seeds: 1})
		}
	}
	return len(names) > 0
}

// add counts violations of a property, and reports whether the mutant names it.
func (o *Outcome) add(c Catch) (expected bool) {
	for i := range o.Caught {
		if known := &o.Caught[i]; known.Property == c.Property {
			known.First, known.Seeds = min(known.First, c.First), known.Seeds+c.Seeds
			return known.Expected
		}
	}
	c.Expected = o.Mutant != nil && slices.Contains(o.Mutant.Properties, c.Property)
	o.Caught = append(o.Caught, c)
	return c.Expected
}

// Violated reports whether a run or a sweep that returned this error found a violation.
func Violated(err error) bool {
	exit := new(exec.ExitError)
	return errors.As(err, &exit) && exit.ExitCode() == 1
}

// command runs a program in a folder. It returns what it printed and the processor time it took.
func (b *Bench) command(ctx context.Context, dir string, program program, args ...string) ([]byte, time.Duration, error) {
	c := exec.CommandContext(ctx, program.file, args...)
	c.Dir = dir
	c.Env = append(os.Environ(), "CGO_ENABLED=0", "PWD="+dir, switchVariable+"="+program.on)
	var complaint bytes.Buffer
	c.Stderr = &complaint
	out, err := c.Output()
	if err != nil {
		err = fmt.Errorf("%s %s: %w: %s", filepath.Base(program.file), args[0], err, bytes.TrimSpace(complaint.Bytes()))
	}
	if c.ProcessState == nil {
		return out, 0, err
	}
	return out, c.ProcessState.UserTime() + c.ProcessState.SystemTime(), err
}

// Select locates the module of b.Main, and returns its mutants that match the patterns.
func (b *Bench) Select(ctx context.Context, patterns []string) ([]*Mutant, error) {
	var err error
	if b.Root, b.Module, err = Locate(ctx, b.Main); err != nil {
		return nil, err
	}
	all, err := Load(b.Root, b.Module)
	switch {
	case err != nil:
		return nil, err
	case len(all) == 0:
		return nil, fmt.Errorf("there are no mutants: %s has no file mutants/*.txtar, */mutants/*.txtar or models/*/mutants/*.txtar", b.Root)
	}
	return Choose(all, patterns)
}
