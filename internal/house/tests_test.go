package house

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	seedPackage = module + "internal/testkit/rapidseed"
	tierPackage = module + "internal/testkit/testtier"
)

// propertyPackages run property tests on behalf of their importers.
var propertyPackages = []string{"pgregory.net/rapid", module + "disksim/disktest", module + "wal/waltest"}

// unseededFiles may use the global generator. They choose ports, on which concurrent test processes must not agree.
var unseededFiles = []string{"live/live_test.go", "realworld/etcdraft/live_test.go"}

var (
	randomFunction = regexp.MustCompile(`^math/rand(/v2)?\.`)
	randomCreator  = regexp.MustCompile(`^math/rand(/v2)?\.New`)
)

func TestTestsAreSeededAndInATier(t *testing.T) {
	assert.Empty(t, checkTestFiles(t, os.DirFS(root)))
}

func TestUnseededAndMisplacedTestsAreFound(t *testing.T) {
	const tier = `import "` + tierPackage + `";`
	for source, want := range map[string]string{
		`import "pgregory.net/rapid"`:                                             "no fixed seed",
		`import "` + module + `wal/waltest"`:                                      "no fixed seed",
		`import "testing/quick"`:                                                  "use rapid",
		`import r "math/rand/v2"; var n = r.IntN(3)`:                              "global generator",
		`import ("math/rand"; "time"); var s = rand.NewSource(time.Now().Unix())`: "differs between runs",
		tier + `func helper(t *T) { testtier.Long(t) }`:                           "outside a Test function",
		tier + `func TestSlow(t *T) { testtier.Nightly(t) }`:                      "no quick test",
	} {
		problems := checkTestFiles(t, fstest.MapFS{"p/p_test.go": {Data: []byte("package p;" + source)}})
		require.Len(t, problems, 1, source)
		assert.Contains(t, problems[0], want)
	}
}

// testPackage describes the test files of one directory.
type testPackage struct {
	hasProperties bool
	seeded        bool
	hasSlowTest   bool
	hasQuickTest  bool
}

// checkTestFiles returns the problems of the tests in all modules of a tree. It ignores testdata, whose tests run in simulations.
func checkTestFiles(t *testing.T, tree fs.FS) (problems []string) {
	packages := map[string]*testPackage{}
	require.NoError(t, fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		require.NoError(t, err)
		if entry.IsDir() && (entry.Name() == "testdata" || entry.Name() == ".git") {
			return fs.SkipDir
		}
		if !strings.HasSuffix(name, "_test.go") {
			return nil
		}
		source, err := fs.ReadFile(tree, name)
		require.NoError(t, err)
		syntax, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
		require.NoError(t, err)
		dir := path.Dir(name)
		if packages[dir] == nil {
			packages[dir] = &testPackage{seeded: module+dir == seedPackage}
		}
		file := testFile{name: name, pkg: packages[dir], imports: map[string]string{}}
		file.checkImports(syntax)
		for _, declaration := range syntax.Decls {
			file.checkDeclaration(declaration)
		}
		problems = append(problems, file.problems...)
		return nil
	}))
	for dir, p := range packages {
		if p.hasProperties && !p.seeded {
			problems = append(problems, fmt.Sprintf("%s: property tests have no fixed seed; import _ %q in a test file", dir, seedPackage))
		}
		if p.hasSlowTest && !p.hasQuickTest {
			problems = append(problems, dir+": no quick test is left for make test")
		}
	}
	return problems
}

type testFile struct {
	name     string
	pkg      *testPackage
	imports  map[string]string // paths by local name
	problems []string
}

func (f *testFile) report(problem string) { f.problems = append(f.problems, f.name+": "+problem) }

func (f *testFile) checkImports(syntax *ast.File) {
	for _, spec := range syntax.Imports {
		target := strings.Trim(spec.Path.Value, `"`)
		name := path.Base(strings.TrimSuffix(target, "/v2"))
		if spec.Name != nil {
			name = spec.Name.Name
		}
		f.imports[name] = target
		switch {
		case target == seedPackage:
			f.pkg.seeded = true
		case slices.Contains(propertyPackages, target):
			f.pkg.hasProperties = true
		case target == "testing/quick":
			f.report("testing/quick takes its seed from the clock; use rapid")
		}
	}
}

func (f *testFile) checkDeclaration(declaration ast.Decl) {
	function, _ := declaration.(*ast.FuncDecl)
	isTest := function != nil && strings.HasPrefix(function.Name.Name, "Test") && function.Name.Name != "TestMain"
	marked := false
	for node := range ast.Preorder(declaration) {
		switch callee := f.resolveCall(node); {
		case strings.HasPrefix(callee, tierPackage+"."):
			marked = true
		case randomCreator.MatchString(callee):
			f.checkSeed(node)
		case randomFunction.MatchString(callee) && !slices.Contains(unseededFiles, f.name):
			f.report(callee + " uses the global generator; create one with a fixed seed")
		}
	}
	switch {
	case isTest && marked:
		f.pkg.hasSlowTest = true
	case isTest:
		f.pkg.hasQuickTest = true
	case marked:
		f.report("make long cannot find a mark outside a Test function; move it into the tests")
	}
}

func (f *testFile) checkSeed(creation ast.Node) {
	for node := range ast.Preorder(creation) {
		if callee := f.resolveCall(node); callee == "time.Now" || callee == "os.Getpid" {
			f.report("a seed from " + callee + " differs between runs; use a constant")
		}
	}
}

// resolveCall returns "PATH.NAME" if node calls a function of an imported package, and otherwise "".
func (f *testFile) resolveCall(node ast.Node) string {
	call, ok := node.(*ast.CallExpr)
	if !ok {
		return ""
	}
	selector, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return ""
	}
	qualifier, ok := selector.X.(*ast.Ident)
	if !ok || f.imports[qualifier.Name] == "" {
		return ""
	}
	return f.imports[qualifier.Name] + "." + selector.Sel.Name
}
