package house

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A function variable that init sets is a dependency that no import shows. This test reads files of all build constraints, and so
// has no types: it rejects the assignment of any global variable or its fields. Filling a table of the same package is allowed.
func TestInitSetsNoFunctionVariable(t *testing.T) {
	files := map[string]bool{}
	for _, i := range treeImports(t) {
		if !i.test {
			files[i.file] = true
		}
	}
	for file := range files {
		source, err := os.ReadFile(filepath.Join(root, file))
		require.NoError(t, err)
		if bytes.Contains(source, []byte("func init()")) {
			assert.Empty(t, findGlobalsSetByInit(t, source), "%s: pass the value in, or set it in its declaration", file)
		}
	}
}

func TestGlobalsSetByInitAreFound(t *testing.T) {
	for body, want := range map[string][]string{
		"wire.Describe = describe":            {"wire.Describe"},
		"wire.Decoders[0] = describe":         {"wire.Decoders[0]"},
		"if true { hook = func() {} }":        {"hook"},
		"*hookOfOtherFile, _ = describe, 0":   {"*hookOfOtherFile"},
		"hook := describe; hook = nil":        nil,
		"table[0] = describe":                 nil,
		"register(func(f *Fault) { f.N = 1})": nil,
	} {
		source := "package p; var hook func(); func init() {" + body + "}"
		assert.Equal(t, want, findGlobalsSetByInit(t, []byte(source)), body)
	}
}

func findGlobalsSetByInit(t *testing.T, source []byte) (globals []string) {
	file, err := parser.ParseFile(token.NewFileSet(), "", source, 0)
	require.NoError(t, err)
	for _, declaration := range file.Decls {
		function, ok := declaration.(*ast.FuncDecl)
		if !ok || function.Recv != nil || function.Name.Name != "init" {
			continue
		}
		for node := range ast.Preorder(function) {
			assignment, ok := node.(*ast.AssignStmt)
			if !ok {
				continue
			}
			for _, target := range assignment.Lhs {
				if !isTableElement(target) && !isLocal(target, function) {
					globals = append(globals, types.ExprString(target))
				}
			}
		}
	}
	return globals
}

func isTableElement(target ast.Expr) bool {
	element, ok := target.(*ast.IndexExpr)
	if ok {
		_, ok = element.X.(*ast.Ident)
	}
	return ok
}

// isLocal reports whether the function declares the leftmost name of target.
func isLocal(target ast.Expr, function *ast.FuncDecl) bool {
	for node := range ast.Preorder(target) {
		if name, ok := node.(*ast.Ident); ok {
			return name.Name == "_" || name.Obj != nil && function.Pos() <= name.Obj.Pos() && name.Obj.Pos() < function.End()
		}
	}
	return false
}
