package build

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// additions is the table of packages that lack files for wasip1: a folder for each, named by its import path, with the files
// that it lacks.
//
//go:embed _modules
var additions embed.FS

// addToModules adds files to packages that lack them. Below the module cache the go command accepts no added file, so such a module
// is replaced by one that only the overlay knows, beside the program's go.mod or go.work. Its path is relative: the program has it
// in its tables, and must not differ between machines.
func (t *toolchain) addToModules(ctx context.Context, o *overlay, packages []*listed) error {
	edit := []string{"edit", "-print"}
	known := map[string]bool{}
	for _, l := range packages {
		files, err := additionsFor(l)
		if err != nil {
			return err
		}
		if len(files) == 0 {
			continue
		}
		to := l.Dir
		if t.isDownloaded(l.Dir) {
			root := path.Join(".seedbed", l.Module.Path)
			folder := filepath.Join(filepath.Dir(t.manifest()), filepath.FromSlash(root))
			if !known[l.Module.Path] {
				known[l.Module.Path] = true
				edit = append(edit, "-replace="+l.Module.Path+"=./"+root)
				if err := o.redirectModule(l.Module, folder); err != nil {
					return err
				}
			}
			to = filepath.Join(folder, strings.TrimPrefix(l.Dir, l.Module.Dir))
		}
		for name, text := range files {
			if err := o.putFile(filepath.Join(to, name), text); err != nil {
				return err
			}
		}
	}
	if len(known) == 0 {
		return nil
	}
	command := "mod"
	if t.gowork != "" {
		command = "work"
	}
	text, err := t.runGo(ctx, command, append(edit, t.manifest())...)
	if err != nil {
		return err
	}
	return o.putFile(t.manifest(), text)
}

// additionsFor has the files that this release of a package lacks, by their names. If it has one of that name for wasip1, it lacks nothing,
// unless ours says that it comes instead. Then ours is of no use where the release keeps its own to other systems.
func additionsFor(l *listed) (map[string][]byte, error) {
	folder := path.Join("_modules", l.path())
	files, err := additions.ReadDir(folder)
	if err != nil || l.Dir == "" {
		return nil, nil // the table knows of nothing
	}
	lacking := map[string][]byte{}
	for _, f := range files {
		if f.IsDir() {
			continue
		}
		text, err := additions.ReadFile(path.Join(folder, f.Name()))
		if err != nil {
			return nil, err
		}
		compiled := slices.Contains(l.GoFiles, f.Name())
		if bytes.HasPrefix(text, []byte(instead)) {
			if !compiled && exists(filepath.Join(l.Dir, f.Name())) {
				continue
			}
		} else if compiled {
			continue
		}
		lacking[f.Name()] = text
	}
	return lacking, nil
}

// redirectModule has the go command find the files of a module in another folder.
func (o *overlay) redirectModule(m *module, folder string) error {
	if err := o.putFile(filepath.Join(folder, "go.mod"), fmt.Appendf(nil, "module %s\n", m.Path)); err != nil { // for those that have none
		return err
	}
	return filepath.WalkDir(m.Dir, func(file string, d fs.DirEntry, err error) error {
		// The go command runs the assembler in the folder, which is not there. Files of assembly that are meant for wasip1 are empty: they
		// let functions lack a body whose name is linked, which the compiler allows without them.
		if err == nil && d.Type().IsRegular() && !strings.HasSuffix(file, "_test.go") && !strings.HasSuffix(file, ".s") {
			o.replace[filepath.Join(folder, strings.TrimPrefix(file, m.Dir))] = file
		}
		return err
	})
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return !errors.Is(err, fs.ErrNotExist)
}
