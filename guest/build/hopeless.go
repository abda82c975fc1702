package build

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
)

// hopeless has the functions that compile for a node, and then always fail there.
var hopeless = map[string]struct {
	functions []string
	why       string
}{
	"os/exec": {[]string{"Command", "CommandContext"}, "starts other programs"},
	"os":      {[]string{"StartProcess"}, "starts other programs"},
	"syscall": {[]string{"Exec", "ForkExec", "StartProcess"}, "starts other programs"},
	"plugin":  {[]string{"Open"}, "loads plugins"},
}

// findHopeless lists packages whose functions call what always fails. The linker drops functions that the program cannot reach, so
// most of those that import os/exec do not count.
func (p *preparation) findHopeless(file string) (Obstacles, error) {
	program, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var found Obstacles
	for _, l := range p.reachable() {
		if l.Standard {
			continue
		}
		if isFaceOfC(l) {
			found = append(found, p.newObstacle(l, "does not work without cgo"))
			continue
		}
		why := ""
		for _, name := range l.GoFiles {
			f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(l.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				continue // the go command has read it, and knows better
			}
			for _, c := range hopelessCalls(f) {
				if bytes.Contains(program, []byte("\x00"+symbol(l, c.by)+"\x00")) {
					why = c.why + ": " + c.by + " in " + name
				}
			}
		}
		if why != "" {
			found = append(found, p.newObstacle(l, why))
		}
	}
	return found, nil
}

// isFaceOfC tells of packages that bring their own C files, and compile without them to something that only returns errors.
func isFaceOfC(l *listed) bool {
	p := onServer(l)
	return len(p.CgoFiles) > 0 && len(p.CFiles) > 0
}

type hopelessCall struct{ by, why string }

func hopelessCalls(f *ast.File) []hopelessCall {
	names := map[string]string{} // of imported packages, as this file calls them
	for _, i := range f.Imports {
		pkg, _ := strconv.Unquote(i.Path.Value)
		if _, ok := hopeless[pkg]; ok {
			names[path.Base(pkg)] = pkg
			if i.Name != nil {
				names[i.Name.Name] = pkg
			}
		}
	}
	var calls []hopelessCall
	for _, d := range f.Decls {
		function, ok := d.(*ast.FuncDecl)
		if !ok || len(names) == 0 {
			continue
		}
		ast.Inspect(function, func(n ast.Node) bool {
			if s, ok := n.(*ast.SelectorExpr); ok {
				if x, ok := s.X.(*ast.Ident); ok {
					h := hopeless[names[x.Name]]
					for _, name := range h.functions {
						if s.Sel.Name == name {
							calls = append(calls, hopelessCall{nameOf(function), h.why})
						}
					}
				}
			}
			return true
		})
	}
	return calls
}

// symbol is the name of a function in the tables that stacks are printed from.
func symbol(l *listed, function string) string {
	if l.Name == "main" {
		return "main." + function
	}
	folder, last := path.Split(l.ImportPath)
	return folder + strings.ReplaceAll(last, ".", "%2e") + "." + function
}
