package build

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
)

// assemblyForAssembly are the packages whose assembly only serves callers that are assembly themselves, and so are not on a node.
// They keep their production files: modernc.org/libc has the system call numbers of each architecture in its code.
var assemblyForAssembly = []string{"modernc.org/libc"}

func dropsAssembly(l *listed) bool { return slices.Contains(assemblyForAssembly, l.path()) }

// listIncomplete lists the packages with an empty assembly file, which permits functions whose body another package supplies.
// The go command may not see that file.
func (p *preparation) listIncomplete() (paths []string) {
	for _, l := range p.packages {
		if port := p.ports[l.Dir]; port != nil && port.emptyAssembly && !port.assembly {
			paths = append(paths, l.path())
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// stubMessage begins the panic of a function that stands for assembly.
func stubMessage(l *listed) string { return "seedbed: " + l.path() + " needs assembly for " }

// refuseStubs returns the Obstacles of packages whose assembly for WebAssembly was stubbed, although the program can reach it.
// The linker would not report a missing function, but write an invalid program.
func (p *preparation) refuseStubs(file string) error {
	var found Obstacles
	for _, l := range p.reachable() {
		if port := p.ports[l.Dir]; port == nil || !port.wasmAssembly {
			continue
		}
		program, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		if bytes.Contains(program, []byte(stubMessage(l))) {
			found = append(found, p.newObstacle(l, "needs assembly"))
		}
	}
	if len(found) == 0 {
		return nil
	}
	return found
}

// stubAssembly gives a body that panics to each function that a package declares for its assembly.
func (o *overlay) stubAssembly(l *listed, s *selection, to string) error {
	for _, name := range s.files {
		text, err := o.readFile(filepath.Join(to, name), filepath.Join(l.Dir, name))
		if err != nil {
			return err
		}
		if stubbed := addBodies(text, stubMessage(l)); stubbed != nil {
			o.putFile(filepath.Join(to, name), stubbed)
		}
	}
	return nil
}

// addBodies returns nil if every function has a body or a linkname. Lines keep their numbers.
func addBodies(text []byte, message string) (stubbed []byte) {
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
		stubbed = fmt.Appendf(stubbed, " { panic(%q) }", message+function.Name.Name)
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
