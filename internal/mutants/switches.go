package mutants

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"slices"
	"strings"
)

// Most mutants take longer to build than to find. So one program has them all, each behind a switch (Untch, Offutt and Harrold, "Mutation
// Analysis Using Mutant Schemata", 1993). A function that a mutant changes gets a copy with the mistake, and begins with a test:
//
//	func (r *Raft) commit(index int) { if seedbedMutant == "raft/figure8" { r.commitMutant7(index); return }; …
//
// The test stands on the line of the brace, so all lines keep their numbers.

// switchVariable is the environment variable that names the mutant which is switched on.
const switchVariable = "SEEDBED_MUTANT"

// addSwitches returns the files, by their paths from the root, that put mutants behind switches, and the mutants that they have. A mutant is left
// out if it changes more than the bodies of functions, or does not fit its source.
func addSwitches(mutants []*Mutant, read func(file string) (string, error)) (files map[string]string, have []*Mutant) {
	sources := map[string]*source{}
	for i, m := range mutants {
		if sources[m.file] == nil {
			text, err := read(m.file)
			if err != nil {
				continue
			}
			if sources[m.file] = parseSource(text); sources[m.file] == nil {
				continue
			}
		}
		if sources[m.file].maybeAdd(m, fmt.Sprintf("Mutant%d", i)) {
			have = append(have, m)
		}
	}
	files = map[string]string{}
	for _, m := range have {
		s := sources[m.file]
		files[m.file] = s.withSwitches()
		files[path.Join(path.Dir(m.file), "seedbed_mutant.go")] = fmt.Sprintf(
			"package %s\n\nimport \"os\"\n\nvar seedbedMutant = os.Getenv(%q)\n", s.packageName, switchVariable)
	}
	return files, have
}

// source is a file of Go, and the switches that it gets.
type source struct {
	text        string
	packageName string
	functions   []*ast.FuncDecl // those with a body
	switches    map[int]string  // by the offset at which a body begins
	copies      string          // of functions, with mistakes
}

// parseSource returns nil if the text is no Go.
func parseSource(text string) *source {
	file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		return nil
	}
	s := &source{text: text, packageName: file.Name.Name, switches: map[int]string{}}
	for _, declaration := range file.Decls {
		if f, ok := declaration.(*ast.FuncDecl); ok && f.Body != nil {
			s.functions = append(s.functions, f)
		}
	}
	return s
}

// maybeAdd puts a mutant behind switches, if that can be done. The names of its copies end with the suffix.
func (s *source) maybeAdd(m *Mutant, suffix string) bool {
	text, err := m.apply(s.text)
	if err != nil {
		return false
	}
	changed := parseSource(text)
	if changed == nil || !slices.Equal(s.outsideBodies(), changed.outsideBodies()) {
		return false
	}
	switches, copies := map[int]string{}, ""
	for i, f := range s.functions {
		body := changed.textOf(changed.functions[i].Body)
		if body == s.textOf(f.Body) {
			continue
		}
		head, call, ok := s.copyFunction(f, suffix)
		if !ok || strings.Contains(body, "recover()") { // recover works only in the very function that was deferred
			return false
		}
		if f.Type.Results == nil {
			call += "; return"
		} else {
			call = "return " + call
		}
		switches[offset(f.Body.Lbrace)+1] = fmt.Sprintf(" if seedbedMutant == %q { %s };", m.Name, call)
		copies += "\n" + head + " " + body + "\n"
	}
	for at, test := range switches {
		s.switches[at] += test
	}
	s.copies += copies
	return true
}

// copyFunction returns the head of a function's copy, and the call by which the function hands over to it. A method whose receiver has no name
// cannot do that.
func (s *source) copyFunction(f *ast.FuncDecl, suffix string) (head, call string, ok bool) {
	name := f.Name.Name + suffix
	head, call = "func "+name, name
	if f.Recv != nil {
		receiver := f.Recv.List[0].Names
		if len(receiver) == 0 || receiver[0].Name == "_" {
			return "", "", false
		}
		head, call = "func "+s.textOf(f.Recv)+" "+name, receiver[0].Name+"."+name
	}
	if f.Type.TypeParams != nil {
		parameters, arguments := s.namedParameters(f.Type.TypeParams)
		head, call = head+"["+parameters+"]", call+"["+arguments+"]"
	}
	parameters, arguments := s.namedParameters(f.Type.Params)
	head, call = head+"("+parameters+")", call+"("+arguments+")"
	if f.Type.Results != nil {
		head += " " + s.textOf(f.Type.Results)
	}
	return head, call, true
}

// namedParameters returns the parameters that have a name, as they are declared and as they are handed on.
func (s *source) namedParameters(list *ast.FieldList) (parameters, arguments string) {
	for _, field := range list.List {
		for _, name := range field.Names {
			if name.Name == "_" {
				continue
			}
			parameters += name.Name + " " + s.textOf(field.Type) + ", "
			arguments += name.Name
			if _, variadic := field.Type.(*ast.Ellipsis); variadic {
				arguments += "..."
			}
			arguments += ", "
		}
	}
	return parameters, arguments
}

// outsideBodies returns the text before, between and behind the bodies of functions.
func (s *source) outsideBodies() (pieces []string) {
	from := 0
	for _, f := range s.functions {
		pieces = append(pieces, s.text[from:offset(f.Body.Pos())])
		from = offset(f.Body.End())
	}
	return append(pieces, s.text[from:])
}

func (s *source) withSwitches() string {
	var text strings.Builder
	from := 0
	for _, at := range slices.Sorted(maps.Keys(s.switches)) {
		text.WriteString(s.text[from:at] + s.switches[at])
		from = at
	}
	return text.String() + s.text[from:] + s.copies
}

func (s *source) textOf(node ast.Node) string { return s.text[offset(node.Pos()):offset(node.End())] }

// offset is that of a position in the first file of a set, where positions begin with 1.
func offset(position token.Pos) int { return int(position) - 1 }
