package build

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
)

// assemblyForAssembly are the packages whose assembly only serves callers that are assembly themselves, and so are not on a node.
// They keep their production files: modernc.org/libc has the system call numbers of each architecture in its code.
var assemblyForAssembly = []string{"modernc.org/libc"}

func dropsAssembly(l *listed) bool { return slices.Contains(assemblyForAssembly, l.path()) }

// stubAssembly gives a body that panics to each function that a package declares for its assembly.
func (o *overlay) stubAssembly(s *selection, dir, to string) error {
	for _, name := range s.files {
		text, err := o.readFile(filepath.Join(to, name), filepath.Join(dir, name))
		if err != nil {
			return err
		}
		if stubbed := addBodies(text); stubbed != nil {
			o.putFile(filepath.Join(to, name), stubbed)
		}
	}
	return nil
}

// addBodies returns nil if every function has a body or a linkname. Lines keep their numbers.
func addBodies(text []byte) (stubbed []byte) {
	if !mayLackBody(text) {
		return nil
	}
	files := token.NewFileSet()
	f, err := parser.ParseFile(files, "", text, parser.SkipObjectResolution)
	if err != nil {
		return nil // the go command reports it
	}
	copied := 0
	for _, d := range f.Decls {
		function, ok := d.(*ast.FuncDecl)
		if !ok || function.Body != nil || bytes.Contains(text, []byte("//go:linkname "+function.Name.Name+" ")) {
			continue
		}
		end := files.File(f.Pos()).Offset(function.End())
		stubbed = append(stubbed, text[copied:end]...)
		stubbed = append(stubbed, ` { panic("seedbed: `+function.Name.Name+` is assembly, which cannot run on a node") }`...)
		copied = end
	}
	if stubbed == nil {
		return nil
	}
	// The compiler allows this directive only without a body.
	return bytes.ReplaceAll(append(stubbed, text[copied:]...), []byte("\n//go:noescape"), []byte("\n//"))
}

// mayLackBody spares parsing megabytes of generated code.
func mayLackBody(text []byte) bool {
	for line := range bytes.Lines(text) {
		if bytes.HasPrefix(line, []byte("func ")) && !bytes.ContainsRune(line, '{') {
			return true
		}
	}
	return false
}
