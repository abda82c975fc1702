package build

import (
	"bytes"
	"fmt"
	"go/build"
	"go/build/constraint"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The go command compiles for wasip1/wasm, the only target with a runtime that can be simulated. But it is shown, through the overlay,
// the files that each package has on Linux. A target is such a choice of files.
type target struct {
	os, arch string
	tags     []string
	why      string // what the user is told of a package that has this target
}

// targets are in the order in which they are tried. The first is the production build.
var targets = []target{
	{os: "linux", arch: "amd64"},
	{os: "linux", arch: "amd64", tags: []string{"purego", "noasm"}, why: "is built without its assembly"},
	// Like amd64 it is little-endian with 64 bits, and hardly anybody writes assembly for it.
	{os: "linux", arch: "mips64le", why: "is built from its portable files, not those for amd64"},
	{os: "wasip1", arch: "wasm", why: "is built from its files for WebAssembly, not those for Linux"},
}

const portableRung = 2

var (
	production  = &targets[0]
	webAssembly = &targets[len(targets)-1]
)

// seedbedTag is satisfied in programs for nodes, so that a project can replace code that cannot run there.
const seedbedTag = "seedbed"

// selection is the files that a package has for a target.
type selection struct {
	*target
	files    []string // of Go, without tests
	tests    []string
	revealed []string // those of both that the go command would leave out
	hidden   []string // the go command would take them, but the target lacks them
	assembly bool     // the target has functions in assembly, which cannot be compiled

	wasmAssembly  bool // the target is WebAssembly, and has such functions
	emptyAssembly bool // it has an assembly file without functions
}

func (s *selection) differs() bool { return len(s.revealed)+len(s.hidden) > 0 }

// selectFiles applies the build constraints of the files in a directory.
func (p *preparation) selectFiles(dir string, t *target, withTests bool) (*selection, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	wants, takes := p.newContext(t), p.newContext(webAssembly)
	s := &selection{target: t}
	for _, e := range entries {
		name, isTest := e.Name(), strings.HasSuffix(e.Name(), "_test.go")
		if ext := filepath.Ext(name); e.IsDir() || ext != ".go" && ext != ".s" || isTest && !withTests {
			continue
		}
		wanted, err := wants.MatchFile(dir, name)
		if err != nil {
			continue // the go command reports a malformed file better
		}
		taken, _ := takes.MatchFile(dir, name)
		switch {
		case !wanted && taken:
			s.hidden = append(s.hidden, name)
		case !wanted:
		case filepath.Ext(name) == ".s":
			s.addAssembly(filepath.Join(dir, name))
		case isTest:
			s.tests = append(s.tests, name)
		default:
			s.files = append(s.files, name)
		}
		if wanted && !taken && filepath.Ext(name) == ".go" {
			s.revealed = append(s.revealed, name)
		}
	}
	return s, nil
}

func (s *selection) addAssembly(file string) {
	switch {
	case !hasFunctions(file):
		s.emptyAssembly = true
	case s.target == webAssembly:
		s.wasmAssembly = true
	default:
		s.assembly = true
	}
}

func (p *preparation) newContext(t *target) *build.Context {
	c := &build.Context{GOOS: t.os, GOARCH: t.arch, Compiler: "gc", ReleaseTags: p.releaseTags}
	c.BuildTags = slices.Concat(splitTags(p.tags), t.tags, []string{seedbedTag})
	for _, tag := range p.toolTags {
		if strings.HasPrefix(tag, "goexperiment.") || strings.HasPrefix(tag, t.arch+".") {
			c.ToolTags = append(c.ToolTags, tag)
		}
	}
	return c
}

func splitTags(tags string) []string {
	return strings.FieldsFunc(tags, func(c rune) bool { return c == ',' || c == ' ' })
}

var assemblyFunction = regexp.MustCompile(`(?m)^\s*TEXT\b`)

// hasFunctions is false for the empty assembly files that only permit functions without a body.
func hasFunctions(file string) bool {
	text, err := os.ReadFile(file)
	return err != nil || assemblyFunction.Match(text)
}

// readImports lists the packages that some files import. Files that use cgo are left out, as the go command does.
func readImports(dir string, files []string) (imports []string, compiled []string) {
	for _, name := range files {
		f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, name), nil, parser.ImportsOnly)
		if err != nil {
			continue // the go command reports it
		}
		var paths []string
		for _, i := range f.Imports {
			path, _ := strconv.Unquote(i.Path.Value)
			paths = append(paths, path)
		}
		if !slices.Contains(paths, "C") {
			imports, compiled = append(imports, paths...), append(compiled, name)
		}
	}
	slices.Sort(imports)
	return slices.Compact(imports), compiled
}

// applySelection shows the go command a selection of the files in dir, in the directory to. Stack traces name them below trimmedDir.
func (o *overlay) applySelection(s *selection, dir, to, trimmedDir string) error {
	for _, name := range s.hidden {
		o.hideFile(filepath.Join(to, name))
	}
	for _, name := range s.revealed {
		text, err := o.readFile(filepath.Join(to, name), filepath.Join(dir, name))
		if err != nil {
			return err
		}
		o.hideFile(filepath.Join(to, name))
		o.putFile(filepath.Join(to, unconstrainedName(name)), withoutConstraint(text, trimmedDir+"/"+name))
	}
	return nil
}

// unconstrainedName keeps a suffix such as _linux from counting, and the order of files, which is that of their init functions.
func unconstrainedName(name string) string {
	stem, rest, _ := strings.Cut(name, ".")
	if stem, isTest := strings.CutSuffix(stem, "_test"); isTest {
		return stem + "_-_test." + rest
	}
	return stem + "_-." + rest
}

// withoutConstraint removes a file's build constraint but for its Go version, which sets the language's. Positions keep their name.
func withoutConstraint(text []byte, name string) []byte {
	text = bytes.TrimPrefix(text, []byte("\xef\xbb\xbf"))
	var header, body []byte
	for line := range bytes.Lines(text) {
		trimmed := string(bytes.TrimSpace(line))
		if strings.HasPrefix(trimmed, "package ") {
			break
		}
		text = text[len(line):]
		if expression, err := constraint.Parse(trimmed); err == nil {
			if version := constraint.GoVersion(expression); version != "" && constraint.IsGoBuild(trimmed) {
				header = fmt.Appendf(nil, "//go:build %s\n\n", version)
			}
			line = []byte("//\n")
		}
		body = append(body, line...)
	}
	return slices.Concat(header, []byte("//line "+name+":1:1\n"), body, text)
}
