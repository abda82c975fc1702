package codecover

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
)

// Summary counts the statements of a profile.
type Summary struct {
	Statements int        `json:"statements"`
	Reached    int        `json:"reached"`
	Unreached  []Function `json:"unreached_functions"` // the largest first
}

// Function is a function that no run entered.
type Function struct {
	Name       string `json:"name"`
	File       string `json:"file"`
	Line       int    `json:"line"`
	Statements int    `json:"statements"`
}

// Summarize reads the source files, to find their functions.
func (p Profile) Summarize() (*Summary, error) {
	s := &Summary{Unreached: []Function{}}
	for name, f := range p {
		all, reached := countStatements(f.blocks)
		s.Statements, s.Reached = s.Statements+all, s.Reached+reached
		unreached, err := f.listUnreached(name)
		if err != nil {
			return nil, err
		}
		s.Unreached = append(s.Unreached, unreached...)
	}
	slices.SortFunc(s.Unreached, func(a, b Function) int {
		return cmp.Or(cmp.Compare(b.Statements, a.Statements), cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	return s, nil
}

func countStatements(blocks []block) (all, reached int) {
	for _, b := range blocks {
		if all += b.statements; b.reached {
			reached += b.statements
		}
	}
	return all, reached
}

func (f *file) listUnreached(name string) (list []Function, err error) {
	positions := token.NewFileSet()
	source, err := parser.ParseFile(positions, f.path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	locate := func(pos token.Pos) position {
		p := positions.PositionFor(pos, false) // profiles ignore //line directives
		return position{p.Line, p.Column}
	}
	for _, d := range source.Decls {
		function, ok := d.(*ast.FuncDecl)
		if !ok {
			continue
		}
		start, end := locate(d.Pos()), locate(d.End())
		inside := slices.DeleteFunc(slices.Clone(f.blocks), func(b block) bool { return b.start.compare(start) < 0 || b.start.compare(end) >= 0 })
		if all, reached := countStatements(inside); all > 0 && reached == 0 {
			list = append(list, Function{nameFunction(function), name, start.line, all})
		}
	}
	return list, nil
}

func nameFunction(f *ast.FuncDecl) string {
	if f.Recv != nil {
		for n := range ast.Preorder(f.Recv.List[0].Type) { // past a star, and before type parameters
			if receiver, ok := n.(*ast.Ident); ok {
				return receiver.Name + "." + f.Name.Name
			}
		}
	}
	return f.Name.Name
}
