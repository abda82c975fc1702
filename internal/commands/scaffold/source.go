package scaffold

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// source is the syntax of a program's own packages. Names are matched without regard to scope or package, which also follows
// a value into a parameter or field of the same name.
type source struct {
	dir       string // of the spec
	calls     []*ast.CallExpr
	bindings  map[string][]ast.Expr // the expressions assigned to each variable, constant and field
	functions map[string][]ast.Node
	words     map[string]bool // see collectWords
	mainWords map[string]bool // those of the main package
}

func (m *module) parseSource(main goPackage) (*source, error) {
	s := &source{dir: m.dir, bindings: map[string][]ast.Expr{}, functions: map[string][]ast.Node{}, words: map[string]bool{}}
	for _, pkg := range slices.Backward(m.packages) { // go list puts dependencies first, and the main package should win
		if pkg.ImportPath != main.ImportPath && (!pkg.Module.Main || !slices.Contains(main.Deps, pkg.ImportPath)) {
			continue
		}
		for _, name := range pkg.GoFiles {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(pkg.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				return nil, err
			}
			ast.Inspect(file, s.indexNode)
			collectWords(file, s.words)
		}
		if pkg.ImportPath == main.ImportPath {
			s.mainWords = maps.Clone(s.words)
		}
	}
	return s, nil
}

func (s *source) indexNode(node ast.Node) bool {
	bind := func(to, value ast.Expr) { s.bindings[nameOf(to)] = append(s.bindings[nameOf(to)], value) }
	switch n := node.(type) {
	case *ast.CallExpr:
		s.calls = append(s.calls, n)
		if _, _, isFlag := splitFlagCall(n); isFlag && strings.Contains(nameOf(n.Fun), "Var") {
			bind(n.Args[0], n)
		}
	case *ast.FuncDecl:
		s.functions[n.Name.Name] = append(s.functions[n.Name.Name], n)
	case *ast.KeyValueExpr:
		bind(n.Key, n.Value)
	case *ast.ValueSpec:
		for i, value := range n.Values {
			bind(n.Names[min(i, len(n.Names)-1)], value)
		}
	case *ast.AssignStmt:
		for i, value := range n.Rhs {
			bind(n.Lhs[min(i, len(n.Lhs)-1)], value)
		}
	}
	return true
}

var quotedWord = regexp.MustCompile(`"(\w+)[",]`)

// collectWords adds the identifiers below a node, and in quotes its string literals and the JSON keys within them.
func collectWords(node ast.Node, words map[string]bool) {
	ast.Inspect(node, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.Ident:
			words[n.Name] = true
		case *ast.BasicLit:
			text := literalOf(n)
			words[`"`+text+`"`] = true
			for _, match := range quotedWord.FindAllStringSubmatch(text, -1) {
				words[`"`+match[1]+`"`] = true
				words[`"`+match[1]+`":`] = true
			}
		}
		return true
	})
}

func hasAny(words map[string]bool, wanted ...string) bool {
	return slices.ContainsFunc(wanted, func(word string) bool { return words[word] })
}

// nameOf returns the last identifier of an expression such as addr, *addr or &config.Addr.
func nameOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.StarExpr:
		return nameOf(e.X)
	case *ast.UnaryExpr:
		return nameOf(e.X)
	}
	return ""
}

// literalOf returns the value of a literal, and "" for any other expression.
func literalOf(e ast.Expr) string {
	literal, ok := e.(*ast.BasicLit)
	if !ok {
		return ""
	}
	if text, err := strconv.Unquote(literal.Value); err == nil {
		return text
	}
	return literal.Value
}

var (
	flagFunction = regexp.MustCompile(`^(String|Int|Uint|Int64|Uint16|Uint64|Bool|Duration)(Var)?P?$`)
	flagReceiver = regexp.MustCompile(`(?i)flag|^fs?$`)
)

// splitFlagCall recognizes the definition of a flag, with package flag or pflag.
func splitFlagCall(call *ast.CallExpr) (name string, defaultValue ast.Expr, ok bool) {
	selector, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || !flagFunction.MatchString(selector.Sel.Name) || len(call.Args) < 3 {
		return "", nil, false
	}
	receiver := selector.X
	if flags, ok := receiver.(*ast.CallExpr); ok { // cmd.Flags()
		receiver = flags.Fun
	}
	if name = literalOf(call.Args[0]); strings.Contains(selector.Sel.Name, "Var") {
		name = literalOf(call.Args[1])
	}
	return name, call.Args[len(call.Args)-2], name != "" && flagReceiver.MatchString(nameOf(receiver))
}

// value is what an expression evaluates to when the program runs without arguments or environment.
type value struct {
	text string // empty if unknown
	flag string // that sets all of it, if any
}

var formatVerb = regexp.MustCompile(`%[dsv]`)

// evaluate follows constants, variables, flag defaults and the usual ways to put an address together. visiting holds the
// names being resolved, which ends cycles such as addr = addr + ":80".
func (s *source) evaluate(e ast.Expr, visiting ...string) value {
	switch e := e.(type) {
	case *ast.BasicLit:
		return value{text: literalOf(e)}
	case *ast.BinaryExpr:
		return value{text: s.evaluate(e.X, visiting...).text + s.evaluate(e.Y, visiting...).text}
	case *ast.CallExpr:
		return s.evaluateCall(e, visiting)
	}
	const maxDepth = 4 // common names have many bindings, so the search is exponential in its depth
	if name := nameOf(e); name != "" && len(visiting) < maxDepth && !slices.Contains(visiting, name) {
		for _, bound := range s.bindings[name] {
			if v := s.evaluate(bound, append(visiting, name)...); v.text != "" {
				return v
			}
		}
	}
	return value{}
}

func (s *source) evaluateCall(call *ast.CallExpr, visiting []string) value {
	if name, defaultValue, ok := splitFlagCall(call); ok {
		return value{s.evaluate(defaultValue, visiting...).text, name}
	}
	args := collect.Map(call.Args, func(arg ast.Expr) string { return s.evaluate(arg, visiting...).text })
	switch name := nameOf(call.Fun); {
	case name == "JoinHostPort" || name == "Itoa":
		return value{text: strings.Join(args, ":")}
	case name == "Sprintf" && len(args) > 0:
		text := args[0]
		for _, arg := range args[1:] {
			text = strings.Replace(text, formatVerb.FindString(text), arg, 1)
		}
		return value{text: text}
	case len(args) == 2 && (name == "Or" || strings.Contains(strings.ToLower(name), "env")): // getenv("PORT", "8080")
		return value{text: args[1]}
	}
	return value{}
}
