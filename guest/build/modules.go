package build

import (
	"context"
	"embed"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// additions has files for the few packages that no target suits, in directories named by their import paths. They supply the
// functions in assembly, or replace single functions as those of the library do, which suits every release of the package.
//
//go:embed _modules
var additions embed.FS

func listAdditions(l *listed) []fs.DirEntry {
	files, _ := additions.ReadDir(path.Join("_modules", l.path())) // most packages have none
	return slices.DeleteFunc(files, fs.DirEntry.IsDir)
}

func hasAdditions(l *listed) bool { return len(listAdditions(l)) > 0 }

// overlayPackages shows the go command the files of each package's port. Below the module cache it accepts no overlay, so such a module
// is replaced by one that only the overlay knows, beside the program's go.mod or go.work. Its path is relative: the program has it
// in its tables, and must not differ between machines.
func (p *preparation) overlayPackages(ctx context.Context, o *overlay) error {
	edit := []string{"edit", "-print"}
	redirected := map[string]string{} // directories, by module
	for _, l := range p.packages {
		port := p.ports[l.Dir]
		if port == nil || !port.differs() && !hasAdditions(l) && !p.isCovered(l) || !p.isDownloaded(l.Dir) || redirected[l.modulePath()] != "" {
			continue
		}
		root := path.Join(".seedbed", l.Module.Path)
		dir := filepath.Join(filepath.Dir(p.manifest()), filepath.FromSlash(root))
		redirected[l.Module.Path], edit = dir, append(edit, "-replace="+l.Module.Path+"=./"+root)
		if l.Module.GoMod != "" {
			o.linkFile(filepath.Join(dir, "go.mod"), l.Module.GoMod)
		} else {
			o.putFile(filepath.Join(dir, "go.mod"), fmt.Appendf(nil, "module %s\n", l.Module.Path))
		}
	}
	done := map[string]bool{}
	for _, l := range p.packages {
		port := p.ports[l.Dir]
		if port == nil || l.isTests() {
			continue
		}
		to := l.Dir
		if root := redirected[l.modulePath()]; root != "" {
			to = filepath.Join(root, strings.TrimPrefix(l.Dir, l.Module.Dir))
			if err := o.redirectPackage(l, port, to, !done[l.Dir]); err != nil {
				return err
			}
		}
		if !done[l.Dir] {
			done[l.Dir] = true
			if err := p.addCounters(ctx, o, l, to); err != nil {
				return err
			}
			if err := o.applyPort(l, port, to); err != nil {
				return err
			}
		}
	}
	if len(redirected) == 0 {
		return nil
	}
	command := "mod"
	if p.gowork != "" {
		command = "work"
	}
	text, err := p.runGo(ctx, command, append(edit, p.effectiveManifest())...)
	o.putFile(p.effectiveManifest(), text)
	return err
}

// redirectPackage has the go command find a package's files in another directory. Assembly is left out: the assembler runs in that
// directory, which does not exist.
func (o *overlay) redirectPackage(l *listed, port *port, to string, withSources bool) error {
	files := l.EmbedFiles
	if withSources {
		files = slices.Concat(files, port.files, port.tests)
	}
	for _, name := range files {
		o.linkFile(filepath.Join(to, name), filepath.Join(l.Dir, name))
	}
	if port.rung == 0 {
		return nil
	}
	// The files that a fallback embeds were not listed.
	return fs.WalkDir(os.DirFS(l.Dir), ".", func(name string, d fs.DirEntry, err error) error {
		if ext := path.Ext(name); err == nil && d.Type().IsRegular() && ext != ".go" && ext != ".s" && d.Name() != "go.mod" {
			o.linkFile(filepath.Join(to, name), filepath.Join(l.Dir, name))
		}
		return err
	})
}

func (o *overlay) applyPort(l *listed, port *port, to string) error {
	for _, f := range listAdditions(l) {
		if err := o.addToPackage(l, port, to, f.Name()); err != nil {
			return err
		}
	}
	if port.assembly && dropsAssembly(l) || port.wasmAssembly && to != l.Dir {
		if err := o.stubAssembly(l, port.selection, to); err != nil {
			return err
		}
	}
	return o.applySelection(port.selection, l.Dir, to, l.trimmedDir())
}

// addToPackage adds one of our files, unless this release or port of the package lacks a function that the file replaces.
func (o *overlay) addToPackage(l *listed, port *port, to, name string) error {
	text, err := additions.ReadFile(path.Join("_modules", l.path(), name))
	if err != nil {
		return err
	}
	asides := map[string][]aside{}
	if err := readAsides(asides, name, text); err != nil {
		return err
	}
	files := map[string][]byte{name: text}
	for file, functions := range asides {
		if !slices.Contains(port.files, file) {
			return nil
		}
		source, err := o.readFile(filepath.Join(to, file), filepath.Join(l.Dir, file))
		if err != nil {
			return err
		}
		if files[file], _, err = setAside(file, source, functions); files[file] == nil {
			return err
		}
	}
	for file, text := range files {
		o.putFile(filepath.Join(to, file), text)
	}
	return nil
}

// trimmedDir is the name that -trimpath gives the package's directory.
func (l *listed) trimmedDir() string {
	dir := l.trimmedPath("")
	if m := l.Module; m != nil && m.Version != "" {
		return m.Path + "@" + m.Version + strings.TrimPrefix(dir, m.Path)
	}
	return dir
}
