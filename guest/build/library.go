package build

import (
	"bytes"
	"embed"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// library has the files that are added to the standard library, in folders named like its packages: those of _library for all programs,
// and those of _testing for tests.
//
//go:embed _library _testing
var library embed.FS

// instead marks a function of ours that stands in the place of one of the release. The release's own stays, under a name that
// begins with "stock", so ours can call it.
const instead = "//seedbed:instead "

// An aside is a function of the release that makes room for ours.
type aside struct {
	name      string // "socket", or "(*netFD).accept"
	signature string
}

func (a aside) String() string { return "func " + a.name + strings.TrimPrefix(a.signature, "func") }

// addToLibrary adds our files in some folders to the standard library, and sets aside what they stand in the place of.
func (t *toolchain) addToLibrary(o *overlay, folders []string) error {
	asides := map[string][]aside{}
	for _, folder := range folders {
		err := fs.WalkDir(library, folder, func(name string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			source, err := library.ReadFile(name)
			if err != nil {
				return err
			}
			if err := readAsides(asides, name, source); err != nil {
				return err
			}
			return o.putFile(t.releaseFile(strings.TrimPrefix(name, folder+"/")), source)
		})
		if err != nil {
			return err
		}
	}
	for _, file := range slices.Sorted(maps.Keys(asides)) {
		source, err := os.ReadFile(t.releaseFile(file))
		if err != nil {
			return &ReleaseError{Release: t.release, Missing: "file " + file}
		}
		changed, missing, err := setAside(file, source, asides[file])
		if err != nil {
			return err
		}
		if missing != "" {
			return &ReleaseError{Release: t.release, Missing: missing}
		}
		if err := o.putFile(t.releaseFile(file), changed); err != nil {
			return err
		}
	}
	return t.inlineAtomics(o)
}

// inlineAtomics has the compiler put the atomic functions on numbers where they are called. For WebAssembly they are plain reads and writes,
// but the release makes a call of each. Those on pointers stay: whoever calls them takes care of the collector.
func (t *toolchain) inlineAtomics(o *overlay) error {
	const file = "internal/runtime/atomic/atomic_wasm.go"
	source, err := os.ReadFile(t.releaseFile(file))
	if err != nil {
		return &ReleaseError{Release: t.release, Missing: "file " + file}
	}
	return o.putFile(t.releaseFile(file), outOfLine.ReplaceAll(source, []byte("$1")))
}

var outOfLine = regexp.MustCompile(`//go:noinline\n(func \w+\(\w+ \*u?int)`)

func (t *toolchain) releaseFile(name string) string {
	return filepath.Join(t.goroot, "src", filepath.FromSlash(name))
}

// A ReleaseError says that programs for nodes cannot be built with a release of Go: its standard library is not as we know it.
type ReleaseError struct {
	Release string // such as "go1.26.8"
	Missing string
}

func (e *ReleaseError) Error() string {
	return fmt.Sprintf("%s cannot build programs for nodes: its standard library lacks %s. Go 1.26 and 1.27 can: set GOTOOLCHAIN=go1.27.3", e.Release, e.Missing)
}

// readAsides finds what a file of ours stands in the place of.
func readAsides(asides map[string][]aside, name string, source []byte) error {
	tree, err := parser.ParseFile(token.NewFileSet(), name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	for _, d := range tree.Decls {
		f, ok := d.(*ast.FuncDecl)
		if !ok || f.Doc == nil {
			continue
		}
		for _, c := range f.Doc.List {
			if file, ok := strings.CutPrefix(c.Text, instead); ok {
				asides[file] = append(asides[file], aside{name: nameOf(f), signature: signatureOf(f)})
			}
		}
	}
	return nil
}

// setAside renames functions in a file of the release. If one is not there as we know it, missing says so.
func setAside(file string, source []byte, asides []aside) (changed []byte, missing string, err error) {
	files := token.NewFileSet()
	tree, err := parser.ParseFile(files, path.Base(file), source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return nil, "", err
	}
	for _, a := range asides {
		found := false
		for _, d := range tree.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && nameOf(f) == a.name && signatureOf(f) == a.signature {
				found = true
				removeLinkname(f)
				f.Name.Name = "stock" + strings.ToUpper(f.Name.Name[:1]) + f.Name.Name[1:]
			}
		}
		if !found {
			return nil, fmt.Sprintf("%s in %s", a, file), nil
		}
	}
	var out bytes.Buffer
	err = format.Node(&out, files, tree)
	return out.Bytes(), "", err
}

// removeLinkname takes the name away under which other packages call a function: ours may have it.
func removeLinkname(f *ast.FuncDecl) {
	if f.Doc == nil {
		return
	}
	for _, c := range f.Doc.List {
		if strings.HasPrefix(c.Text, "//go:linkname "+f.Name.Name) {
			c.Text = "//"
		}
	}
}

func nameOf(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	return "(" + types.ExprString(f.Recv.List[0].Type) + ")." + f.Name.Name
}

// signatureOf is a function's type without the names of its parameters.
func signatureOf(f *ast.FuncDecl) string {
	unnamed := func(list *ast.FieldList) *ast.FieldList {
		if list == nil {
			return nil
		}
		types := &ast.FieldList{}
		for _, field := range list.List {
			for range max(1, len(field.Names)) {
				types.List = append(types.List, &ast.Field{Type: field.Type})
			}
		}
		return types
	}
	return types.ExprString(&ast.FuncType{Params: unnamed(f.Type.Params), Results: unnamed(f.Type.Results)})
}
