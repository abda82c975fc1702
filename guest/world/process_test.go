package world

import (
	"cmp"
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/internal/native"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// specDirectory is the directory of specs with native programs.
type specDirectory struct {
	*testing.T
	path     string
	progress strings.Builder // of the latest spec
}

func useDirectory(t *testing.T, path string) *specDirectory {
	t.Helper()
	if err := native.CheckHost(); err != nil {
		t.Skip(err)
	}
	return &specDirectory{T: t, path: path}
}

var choresExecutable []byte

// newChoresDirectory returns a temporary directory with the executable ./chores.
func newChoresDirectory(t *testing.T) *specDirectory {
	t.Helper()
	d := useDirectory(t, t.TempDir())
	if choresExecutable == nil {
		built, err := build.Build(t.Context(), build.Options{Dir: "testdata/chores", Native: true})
		require.NoError(t, err)
		choresExecutable, err = os.ReadFile(built.File)
		require.NoError(t, err)
	}
	d.write("chores", string(choresExecutable))
	return d
}

func (d *specDirectory) write(name, content string) {
	file := filepath.Join(d.path, name)
	require.NoError(d, os.MkdirAll(filepath.Dir(file), 0o755))
	require.NoError(d, os.WriteFile(file, []byte(content), 0o755))
}

func (d *specDirectory) open(spec string) (*harness.Scenario, error) {
	if !strings.Contains(spec, "nodes:") && !strings.Contains(spec, "groups:") {
		spec += "\nnodes: 1"
	}
	w, err := readText(d.T, spec+"\nrecovery: 5s\nfaults: {time: 5s, blind: true}")
	if err != nil {
		return nil, err
	}
	w.Folder = d.path
	d.progress.Reset()
	return w.Scenario(d.Context(), &d.progress)
}

func (d *specDirectory) mustOpen(spec string) *harness.Scenario {
	d.Helper()
	s, err := d.open(spec)
	require.NoError(d, err, spec)
	return s
}

// loggedRun is a result with the lines that programs have printed.
type loggedRun struct {
	harness.Result
	lines []string
}

func (*loggedRun) Step(*sim.Step)                  {}
func (*loggedRun) Settled(uint64, sim.NodeID, any) {}
func (r *loggedRun) Log(_ sim.NodeID, line string) { r.lines = append(r.lines, line) }

// runWithFaults injects only these faults, one a second.
func runWithFaults(s *harness.Scenario, faults ...nemesis.Fault) *loggedRun {
	plan := planOf(s)
	for i, f := range faults {
		e := nemesis.Event{At: time.Duration(i+1) * time.Second, Fault: f}
		if _, lasts := f.(Upgrade); !lasts {
			e.Until = e.At + 100*time.Millisecond
		}
		plan.Faults = append(plan.Faults, e)
	}
	r := new(loggedRun)
	r.Result = s.Run(plan, harness.Options{Observer: r})
	return r
}

func (d *specDirectory) mustPass(spec string, faults ...nemesis.Fault) *loggedRun {
	d.Helper()
	r := runWithFaults(d.mustOpen(spec), faults...)
	require.Equal(d, checkers.Valid, r.Verdict, "%s\n%s: %s\n%q", spec, r.Property, r.Detail, r.lines)
	return r
}

func TestCommandsInheritTheirFields(t *testing.T) {
	d := newChoresDirectory(t)
	d.write("notes/a.txt", "named")
	d.write("tool", "#!/app/chores identify={name}")
	r := d.mustPass(`
command: ./chores identify={index}
args: idle
user: nobody
files: {/srv/notes: notes}
groups:
  a: {workdir: '/data/{name}', nodes: {x: {}, y: {user: 7, env: {HOME: /tmp}}}}
  b: {command: [./chores, cat=./notes/a.txt, cat=/srv/notes/a.txt, run=identify, idle]}
workload:
  command: ./chores identify={a:{name}}`)
	assert.ElementsMatch(t, []string{
		"unset 65534 /data/x /nonexistent x 1", "unset 7 /data/y /tmp y 2",
		"./notes/a.txt: named", "/srv/notes/a.txt: named", "unset 65534 /app /nonexistent b1 ", "unset 0 /app /root workload x,y",
	}, r.lines)

	r = runWithFaults(d.mustOpen("command: tool\nfiles: {/usr/bin/tool: tool, /app/chores: chores}"))
	assert.Contains(t, r.lines, "unset 0 /app /root n1 n1", "a file stays executable, and a script has its placeholders")
	r = runWithFaults(d.mustOpen("command: ./chores cat=notes/a.txt"))
	assert.Contains(t, r.Detail, "no such file", "the spec does not name it as a path")
}

func TestACommandThatCannotStartIsAnErrorInTheSpec(t *testing.T) {
	d := newChoresDirectory(t)
	const machineOffset = 18
	foreign := slices.Clone(choresExecutable)
	foreign[machineOffset] = byte(elf.EM_AARCH64)
	d.write("foreign", string(foreign))
	d.write("cut", string(choresExecutable[:5000]))
	d.write("script", "#!/bin/absent\n")
	const idle = "command: ./chores idle\n"
	for spec, want := range map[string]string{
		"command: chores":     `line 1: command: chores is not in the node's PATH .* is ./chores`,
		"command: ./absent":   `line 1: command: .*there is no .*absent on the host`,
		"command: ./cut":      `line 1: command: ./cut .*truncated`,
		"command: ./foreign":  `line 1: command: ./foreign .*(?i:aarch64|arm64)`,
		"command: ./script":   `line 1: command: ./script: its interpreter "/bin/absent" does not exist`,
		"command: ''":         `line 1: command: is empty`,
		idle + "program: .":   `line 1: command: takes the place of program`,
		idle + "user: absent": `line 2: user: user "absent" is not in`,
		idle + "root: absent": `line 2: root: .*absent is not a directory`,
		idle + "workdir: a":   `line 2: workdir: "a" is not an absolute path`,
		idle + "upgrade: v1":  `line 2: upgrade: a command is not built`,

		"command: ./chores absent.py":                          `line 1: command: absent.py does not exist on the node`,
		"command: /a idle\nfiles: {/a: chores}\nworkdir: /a/b": `line 3: workdir: /a/b cannot be a directory`,

		idle + "nodes: {a: {}, b: {user: absent}}":   `line 2: nodes.b.user: `,
		idle + "upgrade: {command: ./cut}":           `line 2: upgrade.command: ./cut`,
		idle + "upgrade: {setup: ./chores}":          `line 2: upgrade.setup: runs before the first boot`,
		idle + "workload: {command: ./cut}":          `line 2: workload.command: ./cut`,
		idle + "clients: {command: ./cut}":           `line 2: clients.command: ./cut`,
		idle + "sidecars: {a: ./cut}":                `line 2: sidecars.a: ./cut`,
		idle + "sidecars: {a: {args: x}}":            `line 2: sidecars.a: needs a command or a program`,
		idle + "setup: [./chores, ./cut]":            `line 2: setup\[1\]: ./cut`,
		idle + "setup: ./chores rest":                `line 2: setup: ./chores failed: exit status 1; .*\n +unknown chore rest$`,
		idle + "setup: ./chores identify idle":       `line 2: setup: ./chores has not exited after 10m.*\n +unset 0`,
		idle + "setup: ./a {n}\nsettings: {n: 1..2}": `line 2: setup: .*cannot use the setting n`,
	} {
		_, err := d.open(spec)
		assert.Regexp(t, want, fmt.Sprint(err), spec)
	}
}

func TestSetupLeavesASyncedDiskForEachRun(t *testing.T) {
	d := newChoresDirectory(t)
	s := d.mustOpen("command: ./chores inspect idle\nuser: nobody\nworkdir: /data\nsetup: ./chores initialize")
	const attributes = " -rw-r----- uid=65534 links=2 sparse=true past=true"
	first := nemesis.Target{Node: 1}
	for range 2 { // a run must not write to the blocks that it shares
		r := runWithFaults(s, nemesis.Crash{Target: first}, nemesis.Wipe{Target: first})
		assert.Equal(t, []string{"fresh" + attributes, "stale" + attributes, "fresh" + attributes}, r.lines)
	}
}

func TestSetupIsCachedUntilAnInputChanges(t *testing.T) {
	d := newChoresDirectory(t)
	t.Setenv(cache.DirVariable, t.TempDir())
	d.write("root/other", "")
	const spec = "command: ./chores cat=copy inspect idle\nroot: root\nsetup: [./chores initialize, ./chores copy=/input]"
	run := func(spec, wantText string, wantSetup bool) *loggedRun {
		t.Helper()
		r := d.mustPass(spec)
		assert.Equal(t, "copy: "+wantText, r.lines[0])
		assert.Equal(t, wantSetup, strings.Contains(d.progress.String(), "running the setup"))
		return r
	}
	cold := run(spec, "", true)
	d.write("root/other", "is not read")
	assert.Equal(t, cold.Hash, run(spec, "", false).Hash)

	disks, _ := filepath.Glob(filepath.Join(cache.Cache{Dir: cache.Dir()}.Path(cache.Disks), "*", "disk"))
	require.Len(t, disks, 1)
	saved, err := os.ReadFile(disks[0])
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(disks[0], []byte(strings.Replace(string(saved), "fresh", "moldy", 1)), 0o644))
	assert.Equal(t, cold.Hash, run(spec, "", true).Hash)

	for _, text := range []string{"one", "two"} { // the file appears, and then only its content changes
		d.write("root/input", text)
		require.NoError(t, os.Chtimes(filepath.Join(d.path, "root/input"), time.Time{}, time.Unix(1, 0)))
		run(spec, text, true)
	}
	d.write("template", "{name} {size}")
	run(spec+"\nfiles: {/input: template}", "n1 {size}", true)
	run(spec+"\nfiles: {/input: template}\nsettings: {size: 1..2}", "two", false)
}

func TestAnUpgradeReplacesTheRootAndTheSidecars(t *testing.T) {
	d := newChoresDirectory(t)
	d.write("old/release", "old")
	d.write("new/release", "new")
	r := d.mustPass(`
command: ./chores sleep=200ms cat=/release fetch
versions:
  - {root: old, args: copy=/release idle, sidecars: {a: ./chores serve=first}}
  - {root: new, args: cat=copy idle, sidecars: {b: ./chores serve=second}}`, Upgrade{Node: 1, Version: 2})
	assert.Subset(t, r.lines, []string{"/release: old", "fetched first", "/release: new", "fetched second", "copy: old"})
}

func TestSidecarsAreSupervisedAndChecked(t *testing.T) {
	d := newChoresDirectory(t)
	const head = "command: ./chores idle\nmemory: 512MB\noutput: [{match: forbidden, never: it is quiet}]\n"
	for fields, want := range map[string]string{
		"sidecars: {a: ./chores sleep=30s}":          "",
		"sidecars: {a: ./chores}":                    "",
		"sidecars: {a: ./chores identify=forbidden}": `"it is quiet"`,
		"sidecars: {a: ./chores assert=false}":       `"the argument is true"`,
		"sidecars: {a: ./chores panic=broken}":       `"no program panics": n1: panic: broken`,
		"sidecars: {a: ./chores allocate}":           `limits": n1's sidecar a: it asked for more than 512 MiB`,
		"sidecars: {a: ./chores rest}":               `"all programs run": .*n1's sidecar a exited \d+ times, .*unknown chore rest`,
		"sidecars: {a: ./chores sleep=5s rest}":      `"all programs run": .*n1's sidecar a exited`,

		"workload: {command: ./chores, sidecars: {a: ./chores panic=broken}}": `"no program panics"`,
	} {
		r := runWithFaults(d.mustOpen(head + fields))
		assert.Regexp(t, cmp.Or(want, "^: $"), r.Property+": "+r.Detail, fields)
	}
}

func TestWebAssemblyAndNativeProgramsShareANode(t *testing.T) {
	testtier.Long(t)
	d := useDirectory(t, "testdata/chores")
	const spec = `
program: .
ldflags: -X main.version=linked
args: copy=/etc/hostname sleep=300ms fetch idle
user: nobody
workdir: /data
sidecars: {agent: {program: ., args: sleep=100ms run=identify cat=copy serve=hello}}`
	r := d.mustPass(spec, Kill{Target: nemesis.Target{Node: 1}})
	assert.Equal(t, []string{
		"[agent] *** the sidecar starts", "[agent] linked 65534 /data /nonexistent n1 ", "[agent] copy: n1", "[agent] ", "fetched hello", "fetched hello",
	}, r.lines)
	s := d.mustOpen(spec)
	for seed := range uint64(5) {
		first := s.RunSeed(seed, harness.Options{})
		assert.Equal(t, checkers.Valid, first.Verdict, first.Detail)
		assert.Equal(t, first.Hash, s.RunSeed(seed, harness.Options{}).Hash)
	}
}

func TestANativeBuildKeepsItsAssertions(t *testing.T) {
	testtier.Long(t)
	d := useDirectory(t, "testdata/chores")
	const head = "program: .\nnative: true\nmemory: 2GB\nargs: "
	assert.Equal(t, `always "the argument is true"`, runWithFaults(d.mustOpen(head+"assert=false")).Property)
	assert.Empty(t, sweepSeeds(t, d.mustOpen(head+"assert=true idle"), 10).Remarks())

	s := d.mustOpen(head + "idle")
	assert.Len(t, s.Evidence, 1, "the SDK must open its channel")
	built, err := build.Build(t.Context(), build.Options{Dir: d.path, Native: true})
	require.NoError(t, err)
	assert.Equal(t, []build.Assertion{{Kind: "Always", Message: "the argument is true"}}, built.Assertions)
	_, err = s.Instrument(t.Context(), nil)
	assert.ErrorContains(t, err, "coverage is not measured for native programs")
}

func TestANativeClientProgramFindsABug(t *testing.T) {
	testtier.Long(t)
	useDirectory(t, "testdata/lines")
	const client = linesClient + "\n  native: true"
	assert.Empty(t, sweepSeeds(t, openLines(t, "", client+"\n  faults: [kill]"), 2).Findings)
	assert.Contains(t, fmt.Sprint(signatures(sweepSeeds(t, openLines(t, "keeps-first", client), 3))), "linearizable")
}

func TestCgoRunsAndAMissingLibraryIsAnError(t *testing.T) {
	testtier.Long(t)
	if _, err := exec.LookPath("gcc"); err != nil {
		t.Skip(err)
	}
	d := useDirectory(t, t.TempDir())
	d.write("answer.txt", "int answer(void) { return 42; }")
	compile := exec.CommandContext(t.Context(), "gcc", "-shared", "-o", "libanswer.so", "-x", "c", "answer.txt")
	compile.Dir = d.path
	require.NoError(t, compile.Run())
	d.write("go.mod", "module answer\ngo 1.26")
	d.write("main.go", `package main

// #cgo LDFLAGS: -L${SRCDIR} -lanswer
// int answer(void);
import "C"
import "time"

func main() { println(C.answer()); time.Sleep(time.Hour) }`)
	const spec = "program: .\nnative: true"
	_, err := d.open(spec)
	assert.Regexp(t, `line 1: program: .*libanswer.so`, fmt.Sprint(err))
	assert.Equal(t, []string{"42"}, d.mustPass(spec+"\nfiles: {/usr/lib/libanswer.so: libanswer.so}").lines)
}

func TestFieldsThatNativeProgramsIgnoreGetAWarning(t *testing.T) {
	for fields, want := range map[string]string{
		"args: -c 'echo ${HOME} && a'":  `^\[\]$`,
		"setup: a && b":                 "setup: && is passed on literally",
		"sidecars: {a: 'b {nmae}'}":     "sidecars.a: {nmae} is passed on literally",
		"tags: fast":                    "tags: it applies to Go programs",
		"faults: {no_preemption: true}": "no_preemption: it does not apply to commands",
	} {
		assert.Regexp(t, want, fmt.Sprint(mustResolve(mustReadText(t, "command: sh\nnodes: 1\n"+fields)).warnings()))
	}
}
