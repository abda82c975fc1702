package docs

import (
	"bytes"
	"flag"
	"fmt"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/trace"
)

var update = flag.Bool("update", false, "write what the commands print into the documents")

const root = "../.."

// documents are the README, the changelog and the pages that people write. A fenced block of theirs is what its first line
// says it is:
//
//	go PATH/NAME     an excerpt of that file of the project; a line of "// …" stands for what it leaves out; so is yaml PATH/NAME
//	go NAME          a file of a module of the reader's own, next to the project; so is yaml NAME
//	json plan        a plan that this build reads
//	console          commands after "$ ", each with what it prints; "…" at its end stands for the rest
//	console failure  the same, about a failure: see TestFailures
//
// Others are for the reader only. The commands of a document are one session, which begins in the project's folder;
// there the reader's module is ../mine, and the project, from there, ../seedbed.
var documents = func() (list []string) {
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "docs/bugs/open/*.md", "models/*/README.md", "scenarios/*/README.md", "realworld/README.md", "realworld/*/README.md"} {
		pages, _ := fs.Glob(os.DirFS(root), pattern) // the patterns are well-formed
		list = append(list, pages...)
	}
	return slices.DeleteFunc(list, func(name string) bool { return slices.Contains(generated, name) })
}()

// generated are the pages that commands write.
var generated = []string{"docs/bugs/etcd-raft.md"}

func TestExcerpts(t *testing.T) {
	excerpt := func(t *testing.T, b block) {
		if !strings.Contains(b.name, "/") {
			return
		}
		data, err := os.ReadFile(filepath.Join(root, b.name))
		require.NoError(t, err, "line %d", b.line)
		rest, found := string(data), false
		for part := range strings.SplitSeq(b.text, "// …\n") {
			_, rest, found = strings.Cut(rest, strings.Trim(part, "\n"))
			assert.True(t, found, "line %d: this is not in %s, or not in this order:\n%s", b.line, b.name, part)
		}
	}
	eachBlock(t, "go", excerpt)
	eachBlock(t, "yaml", excerpt)
}

// failure is how commands tell of a property that was violated, of a plan that violates one, or of a test that fails.
var failure = regexp.MustCompile(`(?m)\b(always|eventually|sometimes) "|^--- FAIL: Test`)

// TestFailures keeps readers from a failure that is none any more: what a seed means changes with the code, and -update would
// write "valid" below a text about what went wrong.
func TestFailures(t *testing.T) {
	for _, name := range documents {
		t.Run(name, func(t *testing.T) { holdToFailures(t, read(t, name)) })
	}
}

func holdToFailures(t *testing.T, doc string) {
	for _, b := range blocks(doc) {
		switch shown := failure.MatchString(b.text); {
		case b.kind != "console":
		case b.name == "failure" && !shown:
			t.Errorf("line %d: this block is about a failure, but its commands show none. Choose another seed:\n%s", b.line, b.text)
		case b.name != "failure" && shown:
			t.Errorf("line %d: this block shows a failure. Begin it with \"console failure\", so that it always will", b.line)
		}
	}
}

func TestPlans(t *testing.T) {
	eachBlock(t, "json", func(t *testing.T, b block) {
		if b.name == "plan" {
			_, err := nemesis.ReadPlan(fmt.Sprintf("line %d", b.line), []byte(b.text))
			require.NoError(t, err)
		}
	})
}

// What documents point at: other files, their headings, and tests.
var (
	link     = regexp.MustCompile(`\]\(([^):#]*)(?:#([^)]+))?\)`)
	heading  = regexp.MustCompile(`(?m)^#+ (.+)$`)
	unlinked = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
	testName = regexp.MustCompile(`\bTest[A-Z]\w+`)
	testFunc = regexp.MustCompile(`(?m)^func (Test\w+)\(`)
)

func TestReferences(t *testing.T) {
	testtier.Long(t)
	there := map[string]bool{}
	note := func(code string) {
		for _, m := range testFunc.FindAllStringSubmatch(code, -1) {
			there[m[1]] = true
		}
	}
	require.NoError(t, filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		data, err := os.ReadFile(path)
		note(string(data))
		return err
	}))
	for _, name := range slices.Concat(documents, generated) {
		doc := read(t, name)
		for _, m := range link.FindAllStringSubmatch(doc, -1) {
			target := filepath.Join(filepath.Dir(name), m[1])
			if m[1] == "" {
				target = name
			}
			_, err := os.Stat(filepath.Join(root, target))
			if assert.NoError(t, err, name) && m[2] != "" {
				assert.Contains(t, anchors(read(t, target)), m[2], "%s: %s", name, m[0])
			}
		}
		note(doc)
		for _, m := range testName.FindAllString(doc, -1) {
			assert.True(t, there[m], "%s: there is no test %s", name, m)
		}
	}
}

// anchors are the names of a document's headings in links to them.
func anchors(doc string) (list []string) {
	for _, m := range heading.FindAllStringSubmatch(doc, -1) {
		list = append(list, strings.ReplaceAll(unlinked.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return list
}

func TestFormats(t *testing.T) {
	golden := strings.Count(read(t, "sim/testdata/golden.txt"), "\nformat ")
	for name, format := range map[string]int{"plan": nemesis.Format, "trace": trace.Format, "golden hashes": golden} {
		row := fmt.Sprintf("| %s | %d |", name, format)
		assert.True(t, strings.Contains(read(t, "CHANGELOG.md"), row), "CHANGELOG.md has no row %s", row)
	}
}

// TestConsoleBlocks builds the module of each document, and does what the document says.
func TestConsoleBlocks(t *testing.T) {
	testtier.Long(t)
	if testing.Short() {
		t.Skip("builds and sweeps")
	}
	for _, tool := range []string{"go", "sh", "sed"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("not on this machine: ", tool)
		}
	}
	for _, name := range documents {
		t.Run(name, func(t *testing.T) {
			doc := read(t, name)
			skipWithoutRedis(t, doc)
			mine, scratch := t.TempDir(), t.TempDir()
			module(t, mine, doc)
			fetch(t, doc)
			out := session(t, doc, mine, scratch)
			holdToFailures(t, out)
			if out == doc || ofAnotherRelease(doc) {
				return
			}
			if !*update {
				t.Fatalf("%s\nIf the commands are right: go test ./internal/docs -update", difference(doc, out))
			}
			require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(out), 0o666))
		})
	}
}

// skipWithoutRedis skips a document that runs Redis on a node, if this machine cannot. In CI, a missing package is a failure.
func skipWithoutRedis(t *testing.T, doc string) {
	if !strings.Contains(doc, "$ cd realworld/redis\n") {
		return
	}
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skip("native programs need linux/amd64")
	}
	if _, err := os.Stat("/usr/bin/redis-server"); err != nil && os.Getenv("CI") != "true" {
		t.Skip("needs the Debian package redis-server")
	}
}

// compiledBy is where a document tells which release of Go has compiled a real program.
var compiledBy = regexp.MustCompile(`compiled by (go\S+)`)

// ofAnotherRelease reports whether a document shows runs of a real program that another release of Go has compiled: these differ in
// their steps.
func ofAnotherRelease(doc string) bool {
	m := compiledBy.FindStringSubmatch(doc)
	return m != nil && m[1] != runtime.Version()
}

// module writes the files of the reader's own module, and lets the go command judge them.
func module(t *testing.T, dir, doc string) {
	files := map[string]string{}
	for _, b := range blocks(doc) {
		if (b.kind == "go" || b.kind == "yaml") && b.name != "" && !strings.Contains(b.name, "/") {
			require.NotContains(t, files, b.name, "line %d", b.line)
			files[b.name] = b.text
		}
	}
	if len(files) == 0 {
		return
	}
	abs, err := filepath.Abs(root)
	require.NoError(t, err)
	_, needs, _ := strings.Cut(read(t, "go.mod"), "\nrequire (")
	files["go.mod"] = "module example.com/mine\n\ngo 1.26.0\n\nrequire github.com/seedbed-sim/seedbed v0.0.0\n\n" +
		"replace github.com/seedbed-sim/seedbed => " + strconv.Quote(abs) + "\n\nrequire (" + needs
	files["go.sum"] = read(t, "go.sum")
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666))
	}
	for _, args := range [][]string{{"gofmt", "-l", "."}, {"go", "vet", "./..."}} {
		out, err := command(dir, args...).CombinedOutput()
		require.NoError(t, err, "%s\n%s", args, out)
		require.Empty(t, string(out), "%s", args)
	}
}

// copied is a module of the project that a reader begins with, or whose spec a command sweeps.
var copied = regexp.MustCompile(`cp -r (\S+)/\. \.\./mine|\$ (?:seedbed sweep|cd) (realworld/\w+)(?:/quickstart|\n)`)

// fetch gets what such a module needs and the project does not, since the commands of a document have no network.
func fetch(t *testing.T, doc string) {
	for _, m := range copied.FindAllStringSubmatch(doc, -1) {
		c := exec.Command("go", "list", "-deps", "./...")
		c.Dir = filepath.Join(root, m[1]+m[2])
		out, err := c.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
}

// TestYourOwnRaft keeps a promise of its page: what a library takes to be judged is short.
func TestYourOwnRaft(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(root, "realworld/template/*.go"))
	require.NoError(t, err)
	lines := 0
	for _, file := range files {
		if !strings.HasSuffix(file, "_test.go") {
			lines += strings.Count(read(t, strings.TrimPrefix(file, root)), "\n")
		}
	}
	require.Positive(t, lines)
	require.Less(t, lines, 300)
}

// TestYourOwnClient holds its page to the lengths that it states.
func TestYourOwnClient(t *testing.T) {
	require.LessOrEqual(t, strings.Count(read(t, "realworld/grpcstore/client/main.go"), "\n"), 30)
	require.LessOrEqual(t, strings.Count(read(t, "realworld/grpcstore/seedbed.yaml"), "\n"), 15)
}

// TestSmallRaft holds its page to the length that it states.
func TestSmallRaft(t *testing.T) {
	list := blocks(read(t, "docs/how-to/small-raft.md"))
	i := slices.IndexFunc(list, func(b block) bool { return b.name == "kv.go" })
	require.GreaterOrEqual(t, i, 0, "the page has no kv.go")
	require.LessOrEqual(t, strings.Count(list[i].text, "\n"), 150)
}

// volatile is what differs from run to run, or between machines: times of the wall clock, who built it.
var volatile = regexp.MustCompile(`[\d.]+(ns|µs|ms|s) (wall|of CPU time)|by go1\S+ in \S+|\t[\d.]+s\n|\([\d.]+s\)|and [\d.]+m?s\n|go1[\w.]* \w+\n|build [0-9a-f]{12}`)

// progress matches the lines that sweep, shrink and verify print if they take long, as they do on a busy machine.
var progress = regexp.MustCompile(`(?m)^[\dhms]+: \d+( of \d+)? (seeds, \d+ failed, |runs\b).*\n`)

// session runs all commands of a document in one shell, and returns the document with what they print.
func session(t *testing.T, doc, mine, scratch string) string {
	abs, err := filepath.Abs(root)
	require.NoError(t, err)
	there := strings.NewReplacer("../seedbed", abs, "../mine", mine, "/tmp", scratch)
	back := strings.NewReplacer(scratch, "/tmp")

	const mark = "\x01"
	script := "exec 2>&1\n"
	for _, b := range blocks(doc) {
		if b.kind == "console" {
			for _, c := range exchanges(b.text) {
				script += "printf '\\001'\n" + there.Replace(c.command) + "\n"
			}
		}
	}
	c := command(root, "sh")
	c.Stdin = strings.NewReader(script)
	var printed bytes.Buffer
	c.Stdout, c.Stderr = &printed, &printed
	require.True(t, endsInTime(t, c), "a command does not end; so far these have printed:\n%s", &printed)
	results := strings.Split(printed.String(), mark)[1:]

	return replace(doc, func(b block) string {
		if b.kind != "console" {
			return b.text
		}
		text := ""
		for _, c := range exchanges(b.text) {
			require.NotEmpty(t, results, "the session ended before: %s", c.command)
			text += "$ " + c.command + "\n" + c.answer(back.Replace(progress.ReplaceAllString(results[0], "")))
			results = results[1:]
		}
		return text
	})
}

// endsInTime runs a shell, and kills it shortly before the time of the tests is up: their own timeout would not tell what has hung.
func endsInTime(t *testing.T, shell *exec.Cmd) bool {
	shell.WaitDelay = 5 * time.Second // for what it has left running
	require.NoError(t, shell.Start())
	left := time.Duration(math.MaxInt64)
	if deadline, ok := t.Deadline(); ok {
		left = time.Until(deadline) - 2*shell.WaitDelay
	}
	killer := time.AfterFunc(left, func() { _ = shell.Process.Kill() })
	_ = shell.Wait() // the last command may be meant to fail
	return killer.Stop()
}

// exchange is a command and what the document says it prints.
type exchange struct{ command, says string }

func exchanges(text string) (list []exchange) {
	for line := range strings.Lines(text) {
		if c, ok := strings.CutPrefix(line, "$ "); ok {
			list = append(list, exchange{command: strings.TrimSuffix(c, "\n")})
		} else if n := len(list); n > 0 {
			list[n-1].says += line
		}
	}
	return list
}

// answer is what the document should say when the command prints this: what it says, unless there is a difference.
func (e exchange) answer(printed string) string {
	says, prints := slices.Collect(strings.Lines(e.says)), slices.Collect(strings.Lines(printed))
	if n := len(says); n > 0 && says[n-1] == "…\n" {
		prints = append(prints[:min(len(prints), n-1)], "…\n")
	}
	if len(says) != len(prints) {
		return strings.Join(prints, "")
	}
	for i := range says {
		if volatile.ReplaceAllString(says[i], "") != volatile.ReplaceAllString(prints[i], "") {
			says[i] = prints[i]
		}
	}
	return strings.Join(says, "")
}

// difference shows the first line that differs.
func difference(doc, out string) string {
	says, prints := strings.Split(doc, "\n"), strings.Split(out, "\n")
	i := 0
	for i < min(len(says), len(prints))-1 && says[i] == prints[i] {
		i++
	}
	return fmt.Sprintf("line %d says    %s\nbut there is printed %s", i+1, says[i], prints[i])
}

// command is one that needs no network. What it builds has no symbols, which saves a third of the time that linking takes, and is
// vetted by module alone.
func command(dir string, args ...string) *exec.Cmd {
	c := exec.Command(args[0], args[1:]...)
	c.Dir = dir
	flags := strings.TrimSpace(os.Getenv("GOFLAGS") + " -ldflags=-s -vet=off")
	c.Env = append(os.Environ(), "GOFLAGS="+flags, "GOPROXY=off", "GOWORK=off", "SEEDBED_SEED=", "SEEDBED_SEEDS=")
	return c
}

// block is a fenced block of a document.
type block struct {
	kind, name string
	line       int // of its first line of text, from 1
	text       string
}

func blocks(doc string) (list []block) {
	replace(doc, func(b block) string {
		list = append(list, b)
		return b.text
	})
	return list
}

// replace gives each fenced block another text.
func replace(doc string, text func(block) string) string {
	var out strings.Builder
	var b *block
	n := 0
	for line := range strings.Lines(doc) {
		n++
		info, fence := strings.CutPrefix(line, "```")
		switch {
		case fence && b == nil:
			b = &block{line: n + 1}
			b.kind, b.name, _ = strings.Cut(strings.TrimSpace(info), " ")
		case fence:
			out.WriteString(text(*b))
			b = nil
		case b != nil:
			b.text += line
			continue
		}
		out.WriteString(line)
	}
	return out.String()
}

func eachBlock(t *testing.T, kind string, f func(t *testing.T, b block)) {
	for _, name := range documents {
		t.Run(name, func(t *testing.T) {
			for _, b := range blocks(read(t, name)) {
				if b.kind == kind {
					f(t, b)
				}
			}
		})
	}
}

func read(t *testing.T, name string) string {
	data, err := os.ReadFile(filepath.Join(root, name))
	require.NoError(t, err)
	return string(data)
}
