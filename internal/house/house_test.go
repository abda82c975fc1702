package house

import (
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/simtest"
)

const (
	module = "github.com/seedbed-sim/seedbed/"
	root   = "../.."
)

// A rule forbids some packages of this module to depend on others. It does not bind tests.
type rule struct {
	of     packageSet
	never  packageSet
	except packageSet // of never
	direct bool       // forbids only imports, not dependencies through other packages
	why    string
}

// A packageSet is a list of patterns, of which the last match decides. "*" matches one path element, a final "..." any number,
// and a leading "-" excludes.
type packageSet string

func (s packageSet) has(pkg string) (included bool) {
	for field := range strings.FieldsSeq(string(s)) {
		pattern, excludes := strings.CutPrefix(field, "-")
		if matches(pattern, pkg) {
			included = !excludes
		}
	}
	return included
}

func matches(pattern, pkg string) bool {
	if pattern == "..." {
		return true
	}
	if pattern == "" || pkg == "" {
		return pattern == pkg
	}
	want, pattern, _ := strings.Cut(pattern, "/")
	got, pkg, _ := strings.Cut(pkg, "/")
	return (want == got || want == "*") && matches(pattern, pkg)
}

func TestImportsKeepTheRules(t *testing.T) {
	imports := treeImports(t)
	for _, i := range imports {
		if problem := checkImport(i); problem != "" {
			t.Errorf("%s: %s", i.file, problem)
		}
	}
	graph := buildGraph(imports)
	for _, pkg := range graph.packages() {
		for _, problem := range graph.checkPackage(pkg) {
			t.Error(problem)
		}
	}
}

// A prohibition would silently lapse if its package moved.
func TestRulesNameExistingPackages(t *testing.T) {
	sets := slices.AppendSeq([]packageSet{testsOfCLI}, maps.Values(moduleUsers))
	for _, r := range slices.Concat(directoryRules, globalRules) {
		sets = append(sets, r.of, r.never, r.except)
	}
	packages := buildGraph(treeImports(t)).packages()
	for _, set := range sets {
		for field := range strings.FieldsSeq(string(set)) {
			pattern := packageSet(strings.TrimPrefix(field, "-"))
			assert.True(t, slices.ContainsFunc(packages, pattern.has), "no package matches %s", pattern)
		}
	}
}

// TestRulesBite adds one import at a time to the real tree.
func TestRulesBite(t *testing.T) {
	tree := buildGraph(treeImports(t))
	judge := func(i imported) string {
		graph := maps.Clone(tree)
		graph.add(i)
		return checkImport(i) + strings.Join(graph.checkPackage(i.by), "\n")
	}
	for _, wrong := range []imported{
		{by: "clock", path: module + "sim"},
		{by: "clock", path: "golang.org/x/exp/slices"},
		{by: "sim", path: module + "netsim"},
		{by: "sim", path: "github.com/stretchr/testify/require"},
		{by: "netsim", path: module + "disksim"},
		{by: "wal", path: module + "disksim"},
		{by: "models/raft", path: module + "netsim"},
		{by: "models/raft", path: module + "checkers"},
		{by: "models/arithmetic", path: module + "models/raft"},
		{by: "checkers", path: module + "models/raft"},
		{by: "nemesis", path: module + "harness"},
		{by: "harness", path: module + "models/raft"},
		{by: "harness", path: module + "scenarios"},
		{by: "harness/group", path: module + "models/raft"},
		{by: "scenarios/olep", path: module + "scenarios/raft"},
		{by: "trace", path: module + "scenarios"},
		{by: "export", path: module + "scenarios"},
		{by: "scenarios", path: module + "simtest"},
		{by: "scenarios", path: module + "cli"},
		{by: "scenarios", path: module + "cli", test: true},
		{by: "simtest", path: module + "cli"},
		{by: "sim", path: "github.com/spf13/cobra", test: true},
		{by: "guest/internal/kernel", path: module + "guest/internal/wasm"},
		{by: "guest/internal/kernel", path: module + "guest/internal/native"},
		{by: "guest/internal/kernel", path: "golang.org/x/sys/unix"},
		{by: "guest/internal/kernel/new", path: module + "guest/internal/native/ptrace"},
		{by: "guest/internal/kernel/new", path: module + "guest/internal/unheard"},
		{by: "guest/internal/vfs", path: module + "disksim"},
		{by: "guest/internal/native", path: module + "harness"},
		{by: "internal/host/new", path: module + "internal/frontend/cmdline"},
		{by: "internal/inspect/new", path: module + "guest"},
		{by: "internal/inspect/wire", path: "github.com/twmb/franz-go/pkg/kmsg"},
		{by: "models/new", path: module + "internal/contract/searchhook"},
		{by: "harness", path: module + "internal/testkit/rapidseed"},
		{by: "scenarios/raft", path: module + "harness/measure"},
		{by: "upstart", path: "fmt"},
	} {
		assert.NotEmpty(t, judge(wrong), "%+v", wrong)
	}
	for _, right := range []imported{
		{by: "sim", path: "strings"},
		{by: "sim", path: module + "netsim", test: true},
		{by: "scenarios", path: module + "simtest", test: true},
		{by: "scenarios/gossip", path: module + "models/gossip"},
		{by: "models/new", path: module + "wal"},
		{by: "internal/inspect/new", path: module + "harness"},
		{by: "guest/internal/kernel/new", path: module + "guest/internal/vfs"},
		{by: "guest/internal/native", path: module + "guest/internal/kernel"},
		{by: "guest/internal/native/ptrace", path: "golang.org/x/sys/unix"},
		{by: "guest/internal/native/scan", path: "golang.org/x/arch/x86/x86asm"},
		{by: "cli", path: module + "cli", test: true},
	} {
		assert.Empty(t, judge(right), "%+v", right)
	}
}

func TestIndirectDependenciesAreFound(t *testing.T) {
	graph := importGraph{"checkers": {"internal/check/new"}, "internal/check/new": {"nemesis"}}
	assert.Empty(t, graph.checkPackage("internal/check/new"))
	problems := graph.checkPackage("checkers")
	require.Len(t, problems, 1)
	assert.Contains(t, problems[0], "checkers may not import nemesis through internal/check/new: ")
}

func TestDeterministicSideIsClean(t *testing.T) {
	var patterns []string
	for _, pkg := range buildGraph(treeImports(t)).packages() {
		if deterministic.has(pkg) && !testSupport.has(pkg) {
			patterns = append(patterns, root+"/"+pkg)
		}
	}
	simtest.Lint(t, patterns...)
}

// imported is one import of one file.
type imported struct {
	file string
	by   string // the package, without the module
	path string // empty for a file without imports
	test bool
}

// checkImport applies the rules on third-party modules and on tests. It returns "" if they hold.
func checkImport(i imported) string {
	forTests := i.test || testSupport.has(i.by)
	if forTests && i.path == module+"cli" && !testsOfCLI.has(i.by) {
		return "a test of " + i.by + " may not import cli"
	}
	host, _, _ := strings.Cut(i.path, "/")
	isStandard := !strings.Contains(host, ".")
	if isStandard || strings.HasPrefix(i.path, module) || forTests && testModules.has(i.path) {
		return ""
	}
	for packages, users := range moduleUsers {
		if packages.has(i.path) && users.has(i.by) {
			return ""
		}
	}
	return i.by + " may not import " + i.path + ": all its importers would link that module; see moduleUsers"
}

// importGraph has an entry for each package of this module: the others that it imports outside its tests.
type importGraph map[string][]string

func buildGraph(imports []imported) importGraph {
	graph := importGraph{}
	for _, i := range imports {
		graph.add(i)
	}
	return graph
}

func (g importGraph) add(i imported) {
	if i.test {
		return
	}
	targets := slices.Clip(g[i.by]) // a clone of the graph shares the array
	target, isOurs := strings.CutPrefix(i.path, module)
	if isOurs && !slices.Contains(targets, target) {
		targets = append(targets, target)
	}
	g[i.by] = targets
}

func (g importGraph) packages() []string { return slices.Sorted(maps.Keys(g)) }

func (g importGraph) checkPackage(pkg string) (problems []string) {
	if testSupport.has(pkg) {
		return nil
	}
	if !slices.ContainsFunc(directoryRules, func(r rule) bool { return r.of.has(pkg) }) {
		return []string{"no rule covers " + pkg + ": give its directory one in internal/house/rules_test.go"}
	}
	for _, r := range slices.Concat(directoryRules, globalRules) {
		if r.of.has(pkg) {
			problems = append(problems, g.findViolations(pkg, r)...)
		}
	}
	return problems
}

// findViolations searches breadth first, so it reports the shortest route to each forbidden package.
func (g importGraph) findViolations(pkg string, r rule) (problems []string) {
	routes := map[string]string{pkg: ""}
	for queue := []string{pkg}; len(queue) > 0; queue = queue[1:] {
		importer := queue[0]
		for _, target := range g[importer] {
			if _, seen := routes[target]; seen {
				continue
			}
			routes[target] = " through " + target + routes[importer]
			switch {
			case r.never.has(target) && !r.except.has(target):
				problems = append(problems, fmt.Sprintf("%s may not import %s%s: %s", pkg, target, routes[importer], r.why))
			case !r.direct:
				queue = append(queue, target)
			}
		}
	}
	return problems
}

var readTreeOnce = sync.OnceValues(func() ([]imported, error) { return readImports(root) })

func treeImports(t *testing.T) []imported {
	imports, err := readTreeOnce()
	require.NoError(t, err)
	require.NotEmpty(t, imports)
	return imports
}

// readImports reads the imports of every Go file below dir, whatever its build constraints.
func readImports(dir string) ([]imported, error) {
	var all []imported
	err := filepath.WalkDir(dir, func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(dir, file)
		if err != nil {
			return err
		}
		rel = filepath.ToSlash(rel)
		if d.IsDir() {
			_, err := os.Stat(filepath.Join(file, "go.mod"))
			if rel != "." && (err == nil || d.Name() == "testdata" || strings.ContainsAny(d.Name()[:1], "._")) {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(rel, ".go") {
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		if len(f.Imports) == 0 {
			all = append(all, imported{rel, path.Dir(rel), "", strings.HasSuffix(rel, "_test.go")})
		}
		for _, spec := range f.Imports {
			target, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				return err
			}
			all = append(all, imported{rel, path.Dir(rel), target, strings.HasSuffix(rel, "_test.go")})
		}
		return nil
	})
	return all, err
}
