package house

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/packages"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

// Users cannot name an internal type, and a release would freeze it.
func TestPublicAPIExposesNoInternalType(t *testing.T) {
	testtier.Long(t)
	mode := packages.NeedName | packages.NeedTypes | packages.NeedSyntax
	loaded, err := packages.Load(&packages.Config{Dir: root, Mode: mode}, "./...")
	require.NoError(t, err)
	require.NotEmpty(t, loaded)
	var deprecated []ast.Node // also of internal packages, whose types may have public aliases
	for _, pkg := range loaded {
		require.Empty(t, pkg.Errors)
		deprecated = append(deprecated, listDeprecated(pkg.Syntax...)...)
	}
	for _, pkg := range loaded {
		isObsolete := slices.ContainsFunc(pkg.Syntax, func(file *ast.File) bool { return isDeprecated(file) })
		if isObsolete || isInternal(pkg.PkgPath) || pkg.Name == "main" {
			continue
		}
		for _, leak := range findLeaks(pkg.Types, deprecated) {
			t.Errorf("%s: %s; unexport it or, if it is released, mark it Deprecated:", pkg.PkgPath, leak)
		}
	}
}

func TestExposedInternalTypesAreFound(t *testing.T) {
	for source, want := range map[string]int{
		"func F(map[string][]*hidden.T) {}":                           1,
		"var V = hidden.T{}":                                          1,
		"type A = hidden.T; var V A":                                  0,
		"type a = hidden.T; var V a":                                  1,
		"type S struct{ hidden.T }":                                   1,
		"type S struct{ F func() struct{ G chan hidden.T } }":         1,
		"type I interface{ M() hidden.T }":                            1,
		"type S int; func (*S) M(hidden.T) {}":                        1,
		"type s struct{ F hidden.T }; type S struct{ s }":             1,
		"type s int; func (s) M(hidden.T) {}; var V s":                1,
		"type G[E any] []E; var V G[hidden.T]":                        1,
		"func F[E hidden.T]() {}":                                     1,
		"// F is not Deprecated: at all.\nfunc F(hidden.T) {}":        1,
		"// F is old.\n//\n// Deprecated: Use G.\nvar F hidden.T":     0,
		"type S struct{\n// Deprecated: Use G.\nF hidden.T }":         0,
		"type S struct{ f hidden.T; Next *S }; func g(hidden.T) {}":   0,
		"type s struct{ F hidden.T }; type S struct{ unexported *s }": 0,
	} {
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, "p.go", `package p; import "`+module+"internal/hidden\"\n"+source, parser.ParseComments)
		require.NoError(t, err)
		config := types.Config{Importer: hiddenImporter{}}
		pkg, err := config.Check(module+"p", files, []*ast.File{file}, nil)
		require.NoError(t, err)
		assert.Len(t, findLeaks(pkg, listDeprecated(file)), want, source)
	}
}

// hiddenImporter resolves every import to a package with one type, T.
type hiddenImporter struct{}

func (hiddenImporter) Import(path string) (*types.Package, error) {
	pkg := types.NewPackage(path, "hidden")
	name := types.NewTypeName(token.NoPos, pkg, "T", nil)
	types.NewNamed(name, types.NewStruct(nil, nil), nil)
	pkg.Scope().Insert(name)
	pkg.MarkComplete()
	return pkg, nil
}

func isInternal(pkg string) bool { return slices.Contains(strings.Split(pkg, "/"), "internal") }

// findLeaks returns the declarations through which an importer reaches an internal type, apart from deprecated ones.
func findLeaks(pkg *types.Package, deprecated []ast.Node) []string {
	finder := leakFinder{pkg: pkg, deprecated: deprecated, visited: map[types.Object]bool{}}
	for _, name := range pkg.Scope().Names() {
		if token.IsExported(name) {
			finder.visitObject(name, pkg.Scope().Lookup(name))
		}
	}
	return finder.leaks
}

func listDeprecated(files ...*ast.File) (nodes []ast.Node) {
	for _, file := range files {
		for node := range ast.Preorder(file) {
			if isDeprecated(node) {
				nodes = append(nodes, node)
			}
		}
	}
	return nodes
}

var deprecationParagraph = regexp.MustCompile(`(^|\n\n)Deprecated: `)

func isDeprecated(node ast.Node) bool {
	var doc *ast.CommentGroup
	switch node := node.(type) {
	case *ast.File:
		doc = node.Doc
	case *ast.GenDecl:
		doc = node.Doc
	case *ast.FuncDecl:
		doc = node.Doc
	case *ast.TypeSpec:
		doc = node.Doc
	case *ast.ValueSpec:
		doc = node.Doc
	case *ast.Field:
		doc = node.Doc
	}
	return doc != nil && deprecationParagraph.MatchString(doc.Text())
}

type leakFinder struct {
	pkg        *types.Package
	deprecated []ast.Node
	visited    map[types.Object]bool
	leaks      []string
}

func (f *leakFinder) visitObject(name string, object types.Object) {
	declares := func(node ast.Node) bool { return node.Pos() <= object.Pos() && object.Pos() < node.End() }
	if f.visited[object] || slices.ContainsFunc(f.deprecated, declares) {
		return
	}
	f.visited[object] = true
	named, isNamed := object.Type().(*types.Named)
	if !isNamed || named.Obj() != object {
		f.visitType(name, object.Type())
		return
	}
	f.visitConstraints(name, named.TypeParams())
	f.visitType(name, named.Underlying())
	for method := range named.Methods() {
		if method.Exported() {
			f.visitObject(name+"."+method.Name(), method)
		}
	}
}

func (f *leakFinder) visitType(name string, typ types.Type) {
	switch typ := types.Unalias(typ).(type) {
	case *types.Named:
		f.visitNamed(name, typ)
	case *types.Map:
		f.visitType(name, typ.Key())
		f.visitType(name, typ.Elem())
	case interface{ Elem() types.Type }:
		f.visitType(name, typ.Elem())
	case *types.Signature:
		f.visitConstraints(name, typ.TypeParams())
		f.visitType(name, typ.Params())
		f.visitType(name, typ.Results())
	case *types.Tuple:
		for variable := range typ.Variables() {
			f.visitType(name, variable.Type())
		}
	case *types.Struct:
		for field := range typ.Fields() {
			if field.Exported() || field.Embedded() {
				f.visitObject(name+"."+field.Name(), field)
			}
		}
	case *types.Interface:
		for embedded := range typ.EmbeddedTypes() {
			f.visitType(name, embedded)
		}
		for method := range typ.ExplicitMethods() {
			if method.Exported() {
				f.visitObject(name+"."+method.Name(), method)
			}
		}
	}
}

func (f *leakFinder) visitNamed(name string, typ *types.Named) {
	switch pkg := typ.Obj().Pkg(); {
	case pkg == f.pkg || f.hasPublicAlias(typ):
		f.visitObject(typ.Obj().Name(), typ.Obj())
	case pkg != nil && strings.HasPrefix(pkg.Path(), module) && isInternal(pkg.Path()):
		f.leaks = append(f.leaks, fmt.Sprintf("%s exposes %s.%s", name, pkg.Name(), typ.Obj().Name()))
	}
	for argument := range typ.TypeArgs().Types() {
		f.visitType(name, argument)
	}
}

// hasPublicAlias reports whether users can name the type after all. Its fields and methods are then public API.
func (f *leakFinder) hasPublicAlias(typ *types.Named) bool {
	return slices.ContainsFunc(f.pkg.Scope().Names(), func(name string) bool {
		alias, ok := f.pkg.Scope().Lookup(name).(*types.TypeName)
		return ok && alias.Exported() && types.Unalias(alias.Type()) == typ && isInternal(typ.Obj().Pkg().Path())
	})
}

func (f *leakFinder) visitConstraints(name string, parameters *types.TypeParamList) {
	for parameter := range parameters.TypeParams() {
		f.visitType(name, parameter.Constraint())
	}
}
