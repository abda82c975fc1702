package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/suite"
	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/internal/seeds"
)

const testHelp = `Run the tests of packages on a simulated machine, once per seed. They stay as they are. A seed decides in which order tests and goroutines
run, what select chooses, how maps are walked, what is drawn at random and how long packets take, and repeats all that.

Packages are named as for "go test": ./store, ./... or an import path; without any, it is the one in this folder. Flags may have one dash or
two. What follows -args is for the tests.

A test fails if it violates an assertion of package assert or of the Antithesis SDK.

Exit codes: 0 all pass; 1 a test fails, or a package cannot be compiled; 2 wrong usage, or no package has tests; 3 one seed gave two results.

Usage:
  seedbed test [FLAGS] [PACKAGES…] [-args ARGUMENTS…]

Examples:
  seedbed test ./...
  seedbed test ./store --seeds 1-1000
  seedbed test ./store -run '^TestTransfer$' --seeds 77 -v

Flags:
`

// testCommand is one invocation of seedbed test.
type testCommand struct {
	build    build.Options
	seeds    seeds.Ranges
	verbose  bool
	stop     bool // after the first seed that fails
	filtered bool // some tests may be left out, so assertions need not be reached
	suite    suite.Suite
	again    []string // flags that repeat a run, but for its seed
	stdout   io.Writer
	code     int
}

func runTest(args []string, stdout, stderr io.Writer) (code int, err error) {
	t := &testCommand{stdout: stdout, build: build.Options{Stderr: stderr, Tests: true}}
	patterns, err := t.read(args)
	if err != nil {
		return 2, err
	}
	if patterns == nil { // it has shown its help
		return 0, nil
	}
	packages, err := build.Packages(context.Background(), t.build, patterns)
	if err != nil {
		return 2, err
	}
	tested := false
	for _, p := range packages {
		switch {
		case p.Folder == "":
			return 2, p.Err
		case p.Err != nil:
			t.fail(p, p.Err)
		case !p.Tests:
			fmt.Fprintf(stdout, "?     %s  has no tests for nodes\n", p.Path)
			continue
		default:
			if err := t.test(p); err != nil {
				t.fail(p, err)
			}
		}
		tested = true
	}
	if !tested {
		return 2, errors.New("no package has tests: name another, or ./... for all")
	}
	return t.code, nil
}

// fail tells of a package whose tests cannot run.
func (t *testCommand) fail(p build.Package, err error) {
	text, more, _ := strings.Cut(err.Error(), "\n")
	if n := strings.Count(more, "\n") + 1; more != "" {
		text += fmt.Sprintf(" (and %d more)", n)
	}
	fmt.Fprintf(t.stdout, "FAIL  %s  %s\n", p.Path, text)
	t.code = max(t.code, 1)
}

// read reads the command line, and returns the patterns of packages; none if it has shown its help.
func (t *testCommand) read(args []string) (patterns []string, err error) {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.Usage = func() {}
	asked := f.BoolP("help", "h", false, "this text")
	which := f.String("seeds", "1", "run the tests with each of these seeds, such as `1-100,777`")
	f.BoolVarP(&t.verbose, "verbose", "v", false, "show what all tests print")
	f.BoolVar(&t.stop, "failfast", false, "stop at the first seed that fails")
	timeout := f.Duration("timeout", 10*time.Minute, "end tests after this `TIME` of the simulated machine, with their stacks; 0 is a year")
	f.StringVar(&t.build.Tags, "tags", "", "build `TAGS`, with commas between them")
	f.StringArrayVar(&t.suite.Env, "env", nil, "a variable of the tests', as `NAME=VALUE`")
	f.String("run", "", "run only tests whose names match this `REGEXP`, as go test does")
	f.String("skip", "", "leave out tests whose names match this `REGEXP`")
	f.Bool("short", false, "have tests take less time, where they know how to")
	f.String("shuffle", "on", "off keeps the `ORDER` of tests; the seed decides it otherwise")
	f.Int("parallel", 8, "how many tests that call t.Parallel run at once")

	var own []string
	if i := slices.IndexFunc(args, func(a string) bool { return a == "-args" || a == "--args" || a == "--" }); i >= 0 {
		args, own = args[:i], args[i+1:]
	}
	if err := f.Parse(withTwoDashes(f, args)); err != nil && !errors.Is(err, pflag.ErrHelp) {
		return nil, fmt.Errorf("%w; see seedbed test --help", err)
	}
	if *asked {
		fmt.Fprint(t.stdout, testHelp, f.FlagUsages())
		return nil, nil
	}
	if t.seeds, err = seeds.Parse(*which); err != nil {
		return nil, err
	}
	t.suite.Timeout = *timeout
	t.filtered = f.Changed("run") || f.Changed("skip")
	for _, name := range []string{"run", "skip", "short", "shuffle", "parallel"} {
		t.suite.Args = append(t.suite.Args, "-test."+name+"="+f.Lookup(name).Value.String())
	}
	t.suite.Args = append(t.suite.Args, own...)
	f.Visit(func(g *pflag.Flag) {
		switch value := g.Value.String(); {
		case slices.Contains([]string{"seeds", "verbose", "failfast"}, g.Name):
		case g.Name == "env":
			for _, e := range t.suite.Env {
				t.again = append(t.again, "--env", quote(e))
			}
		case value == "true":
			t.again = append(t.again, "--"+g.Name)
		default:
			t.again = append(t.again, "--"+g.Name, quote(value))
		}
	})
	if len(own) > 0 {
		t.again = append(t.again, "-args")
		for _, a := range own {
			t.again = append(t.again, quote(a))
		}
	}
	if patterns = f.Args(); len(patterns) == 0 {
		patterns = []string{"."}
	}
	return patterns, nil
}

// withTwoDashes has flags such as -run be what they are for "go test".
func withTwoDashes(f *pflag.FlagSet, args []string) []string {
	args = slices.Clone(args)
	for i, a := range args {
		name, _, _ := strings.Cut(strings.TrimPrefix(a, "-"), "=")
		if len(name) > 1 && strings.HasPrefix(a, "-") && f.Lookup(name) != nil {
			args[i] = "-" + a
		}
	}
	return args
}

// quote makes a text one word of a shell's command line.
func quote(text string) string {
	if text != "" && !strings.ContainsFunc(text, func(c rune) bool { return strings.ContainsRune(" \t\n'\"\\$&|;<>()*?[]#~`{}!^", c) }) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// test runs the tests of one package, and says what came of them.
func (t *testCommand) test(p build.Package) error {
	started := time.Now()
	o := t.build
	o.Package = p.Path
	built, err := build.Build(context.Background(), o)
	if err != nil {
		return err
	}
	s := t.suite
	if s.Program, err = guest.Open(built.File, world.Cache()); err != nil {
		return err
	}
	defer s.Program.Close()
	s.Name, s.Folder = filepath.Base(p.Path)+".test", suite.Home(p.Path)
	if s.Files, err = suite.Files(p.Path, p.Folder, p.Module); err != nil {
		return err
	}
	sum := summary{failed: map[string]*failingTest{}, unable: map[string]string{}}
	if !t.filtered {
		sum.unmet = slices.Clone(built.Assertions)
	}
	progress := t.startProgress(p.Path)
	defer progress.stop()
	s.Begins = func(test string) { progress.test.Store(test) }
	for r := range s.Runs(t.seeds.All(), min(runtime.GOMAXPROCS(0), int(min(t.seeds.Len(), 1<<20)))) {
		unseen := sum.add(r)
		progress.done.Add(1)
		if !r.Passed() {
			progress.failed.Add(1)
		}
		if t.verbose {
			fmt.Fprintf(t.stdout, "=== SEED  %d\n%s\n", r.Seed, strings.Join(r.Lines, "\n"))
		}
		for _, f := range unseen {
			fmt.Fprintf(t.stdout, "%s  again: %s\n", f.Report, t.repeat(p, r.Seed))
		}
		if t.stop && !r.Passed() {
			break
		}
	}
	t.code = max(t.code, sum.write(t.stdout, p.Path, time.Since(started)))
	if one := cmp.Or(sum.failure, sum.first); sum.runs > 1 || !one.Passed() {
		if again := s.Run(one.Seed); again.Hash != one.Hash {
			fmt.Fprintf(t.stdout, "      seed %d gave two results: %x and %x\n", one.Seed, one.Hash, again.Hash)
			t.code = 3
		}
	}
	return nil
}

// repeat is the command that repeats a run. It runs all its tests, since those before a failure decide what the failing one draws.
func (t *testCommand) repeat(p build.Package, seed uint64) string {
	name := p.Path
	if here, err := os.Getwd(); err == nil {
		if below, err := filepath.Rel(here, p.Folder); err == nil && filepath.IsLocal(below) {
			name = "./" + strings.TrimPrefix(filepath.ToSlash(below), ".")
		}
	}
	command := slices.Concat([]string{"seedbed test", strings.TrimSuffix(name, "/"), fmt.Sprint("--seeds ", seed)}, t.again)
	return strings.Join(command, " ")
}
