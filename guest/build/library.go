package build

import (
	"embed"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// library has the files that are added to the standard library, in folders named like its packages: those of _library for all programs,
// and those of _testing for tests. Native programs get only those of _native.
//
//go:embed _library _testing _native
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

// linuxPackages are the packages of the standard library that differ between systems, and stand above the runtime.
var linuxPackages = strings.Fields(`archive/tar crypto/internal/sysrand crypto/x509 internal/fuzz internal/poll
	internal/runtime/syscall/linux internal/syscall/unix internal/sysinfo internal/testenv net net/http net/internal/socktest os os/exec
	runtime/pprof syscall testing time`)

// overlayLibrary turns the standard library into Linux's, on a runtime whose system calls go to the node.
func (p *preparation) overlayLibrary(o *overlay) error {
	folders := []string{"_library"}
	if p.tests {
		folders = append(folders, "_testing")
	}
	if err := p.patchLibrary(o); err != nil {
		return err
	}
	if err := p.addToLibrary(o, folders); err != nil {
		return err
	}
	for _, pkg := range linuxPackages {
		dir := p.releaseFile(pkg)
		s, err := p.selectFiles(dir, production, p.tests && dir == p.dirOfTests)
		if err != nil {
			return &ReleaseError{Release: p.release, Missing: "package " + pkg}
		}
		if err := o.applySelection(s, dir, dir, pkg); err != nil {
			return err
		}
	}
	return nil
}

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
			o.putFile(t.releaseFile(strings.TrimPrefix(name, folder+"/")), source)
			return readAsides(asides, name, source)
		})
		if err != nil {
			return err
		}
	}
	for _, file := range slices.Sorted(maps.Keys(asides)) {
		source, err := t.readReleaseFile(o, file)
		if err != nil {
			return err
		}
		changed, missing, err := setAside(file, source, asides[file])
		if err != nil {
			return err
		}
		if missing != "" {
			return &ReleaseError{Release: t.release, Missing: missing}
		}
		o.putFile(t.releaseFile(file), changed)
	}
	return nil
}

func (t *toolchain) readReleaseFile(o *overlay, name string) ([]byte, error) {
	source, err := o.readFile(t.releaseFile(name), t.releaseFile(name))
	if err != nil {
		return nil, &ReleaseError{Release: t.release, Missing: "file " + name}
	}
	return source, nil
}

func (t *toolchain) releaseFile(name string) string {
	return filepath.Join(t.goroot, "src", filepath.FromSlash(name))
}

// A ReleaseError says that programs for nodes cannot be built with a release of Go: its standard library is not as we know it.
type ReleaseError struct {
	Release string // such as "go1.26.8"
	Missing string
}

func (e *ReleaseError) Error() string {
	return fmt.Sprintf("%s cannot build programs for nodes: its standard library lacks %s. Go 1.26 and 1.27 can: set GOTOOLCHAIN=%s",
		e.Release, e.Missing, recommendedToolchain)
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
	tree, err := parser.ParseFile(files, path.Base(file), source, parser.SkipObjectResolution)
	if err != nil {
		return nil, "", err
	}
	changed = slices.Clone(source)
	var renamed []string
	for _, d := range slices.Backward(tree.Decls) { // so that offsets stay valid
		f, ok := d.(*ast.FuncDecl)
		if !ok || !slices.ContainsFunc(asides, func(a aside) bool { return a.name == nameOf(f) && a.signature == signatureOf(f) }) {
			continue
		}
		at := files.Position(f.Name.Pos()).Offset
		changed = slices.Replace(changed, at, at+1, []byte("stock"+strings.ToUpper(f.Name.Name[:1]))...)
		renamed = append(renamed, nameOf(f))
	}
	for _, a := range asides {
		if !slices.Contains(renamed, a.name) {
			return nil, fmt.Sprintf("%s in %s", a, file), nil
		}
		// Other packages may call it under a linked name, which ours has now.
		changed = regexp.MustCompile(`//go:linkname `+regexp.QuoteMeta(a.name)+`\b.*`).ReplaceAll(changed, []byte("//"))
	}
	return changed, "", nil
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
