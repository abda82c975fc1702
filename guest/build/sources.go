package build

import (
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// sources finds calls of assertions in a program's source, and evaluates their messages. Checking the types of a large program
// takes seconds, so it checks only the functions that assert, and imports only the packages that a constant may come from. The type
// errors that result are ignored: the compiler has accepted the program.
type sources struct {
	files   *token.FileSet
	listed  map[string]*listed // by import path
	checked map[*listed]*checkedPackage
}

type checkedPackage struct {
	*types.Package
	candidates []candidate
}

// candidate is a call of a function that is named like an assertion.
type candidate struct {
	call     *ast.CallExpr
	function ast.Expr // without type arguments
	kind     string
	message  ast.Expr
	table    string // the package-level map whose literal has the call in a closure, if any
}

// assertionCall is an assertion with the place of its call.
type assertionCall struct {
	Assertion
	file  string // without a directory
	line  int
	table string // as in candidate
}

func newSources(packages []*listed) *sources {
	s := &sources{files: token.NewFileSet(), listed: map[string]*listed{}, checked: map[*listed]*checkedPackage{}}
	for _, l := range packages {
		if s.listed[l.path()] == nil || l.ForTest != "" { // external tests see the constants of a package's own tests
			s.listed[l.path()] = l
		}
	}
	return s
}

// assertionCalls lists the assertions of a package whose messages are constant.
func (s *sources) assertionCalls(l *listed) (calls []assertionCall) {
	p := s.check(l)
	for _, c := range p.candidates {
		info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
		_ = types.CheckExpr(s.files, p.Package, c.call.Pos(), c.function, info) // a generic function is an error, but is resolved
		function, ok := info.Uses[lastName(c.function)].(*types.Func)
		if !ok || function.Pkg() == nil || !slices.Contains(asserting, function.Pkg().Path()) {
			continue
		}
		info.Types = map[ast.Expr]types.TypeAndValue{}
		_ = types.CheckExpr(s.files, p.Package, c.call.Pos(), c.message, info)
		if message := info.Types[c.message].Value; message != nil && message.Kind() == constant.String {
			at := s.files.Position(c.call.Lparen)
			a := Assertion{c.kind, constant.StringVal(message)}
			calls = append(calls, assertionCall{a, filepath.Base(at.Filename), at.Line, c.table})
		}
	}
	return calls
}

func (s *sources) check(l *listed) *checkedPackage {
	if p := s.checked[l]; p != nil {
		return p
	}
	p := &checkedPackage{Package: types.NewPackage(l.path(), l.Name)}
	s.checked[l] = p
	var files []*ast.File
	needed := map[string]bool{} // names in constant expressions, among which are those of packages
	for _, name := range slices.Concat(l.GoFiles, l.CgoFiles) {
		f, err := parser.ParseFile(s.files, filepath.Join(l.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			continue // the go command has read it, and knows better
		}
		files = append(files, f)
		for _, d := range f.Decls {
			candidates := scanDeclaration(d, needed)
			if function, ok := d.(*ast.FuncDecl); ok && len(candidates) == 0 {
				function.Body = nil
			}
			p.candidates = append(p.candidates, candidates...)
		}
	}
	for _, f := range files {
		for _, i := range f.Imports {
			if path, _ := strconv.Unquote(i.Path.Value); i.Name != nil && (i.Name.Name == "." || needed[i.Name.Name]) && s.listed[path] != nil {
				needed[s.listed[path].Name] = true
			}
		}
	}
	config := &types.Config{Importer: importer{s, needed}, Error: func(error) {}}
	_ = types.NewChecker(config, s.files, p.Package, nil).Files(files)
	return p
}

// importer imports the packages whose names are needed and those of assertions. Others appear empty.
type importer struct {
	*sources
	needed map[string]bool
}

func (i importer) Import(path string) (*types.Package, error) {
	l := i.listed[path]
	if l == nil { // vendored by the standard library
		l = &listed{Name: filepath.Base(path)}
	} else if i.needed[l.Name] || slices.Contains(asserting, path) {
		return i.check(l).Package, nil
	}
	empty := types.NewPackage(path, l.Name)
	empty.MarkComplete()
	return empty, nil
}

// scanDeclaration returns the candidates in a declaration, and adds the names in their messages and in its constants to needed.
func scanDeclaration(d ast.Decl, needed map[string]bool) (candidates []candidate) {
	need := func(n ast.Node) {
		for n := range ast.Preorder(n) {
			if name, ok := n.(*ast.Ident); ok {
				needed[name.Name] = true
			}
		}
	}
	for n := range ast.Preorder(d) {
		switch n := n.(type) {
		case *ast.GenDecl:
			if n.Tok == token.CONST {
				need(n)
			}
		case *ast.CallExpr:
			if c, ok := asCandidate(n); ok {
				need(c.message)
				c.table = enclosingTable(d, n)
				candidates = append(candidates, c)
			}
		}
	}
	return candidates
}

// enclosingTable returns the name of the variable that d initializes with a map literal around a call, or "".
func enclosingTable(d ast.Decl, call *ast.CallExpr) string {
	variables, ok := d.(*ast.GenDecl)
	if !ok || variables.Tok != token.VAR {
		return ""
	}
	for _, spec := range variables.Specs {
		spec := spec.(*ast.ValueSpec)
		for i, value := range spec.Values {
			if literal, ok := value.(*ast.CompositeLit); ok && value.Pos() < call.Pos() && call.End() < value.End() {
				if _, isMap := literal.Type.(*ast.MapType); isMap {
					return spec.Names[i].Name
				}
			}
		}
	}
	return ""
}

func asCandidate(call *ast.CallExpr) (c candidate, ok bool) {
	c = candidate{call: call, function: ast.Unparen(call.Fun)}
	if generic, ok := c.function.(*ast.IndexExpr); ok {
		c.function = generic.X
	}
	name := lastName(c.function)
	switch {
	case name == nil || len(call.Args) < 2:
		return c, false
	case name.Name == "Reachable", name.Name == "Unreachable", name.Name == "AlwaysOrUnreachable":
		c.kind = name.Name
	case strings.HasPrefix(name.Name, "Always"):
		c.kind = "Always"
	case strings.HasPrefix(name.Name, "Sometimes"):
		c.kind = "Sometimes"
	default:
		return c, false
	}
	c.message = call.Args[len(call.Args)-2] // only the details follow
	return c, true
}

// lastName is f of the expressions f and p.f, and nil of others.
func lastName(e ast.Expr) *ast.Ident {
	if selector, ok := e.(*ast.SelectorExpr); ok {
		return selector.Sel
	}
	name, _ := e.(*ast.Ident)
	return name
}
