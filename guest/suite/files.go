package suite

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/host/shortage"
)

// mostFiles is how many bytes of files a node gets.
const mostFiles = 1 << 30

// Home is where the folder of a package is on its node.
func Home(importPath string) string { return "/go/src/" + importPath }

// Files reads what the tests of a package find on their node, by its path there: the package's folder with all below it, but for the Go
// files of other packages, and each folder named testdata of its module.
func Files(importPath, folder, module string) (map[string]string, error) {
	w := &walk{files: map[string]string{}, folder: folder}
	if err := w.add(folder, Home(importPath), func(string) bool { return true }); err != nil {
		return nil, err
	}
	if module == "" || module == folder {
		return w.files, nil
	}
	below, err := filepath.Rel(module, folder)
	if err != nil {
		return nil, err
	}
	root := strings.TrimSuffix(Home(importPath), "/"+filepath.ToSlash(below))
	return w.files, w.add(module, root, func(name string) bool { return name == "go.mod" || isData(name) })
}

type walk struct {
	files  map[string]string
	folder string // of the package
	size   int64
}

// add reads the files below a folder that are wanted, by their names in it.
func (w *walk) add(folder, to string, wanted func(name string) bool) error {
	return filepath.WalkDir(folder, func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return shortage.Find(err) // otherwise tests cannot read it either
		}
		name, _ := filepath.Rel(folder, file) // it is below
		name = filepath.ToSlash(name)
		data := isData(name)
		if d.IsDir() {
			if name != "." && !data && (strings.HasPrefix(d.Name(), ".") || d.Name() == "vendor" || d.Name() == "node_modules") {
				return filepath.SkipDir
			}
			return nil
		}
		if !wanted(name) || !data && strings.HasSuffix(name, ".go") && filepath.Dir(file) != w.folder {
			return nil
		}
		info, err := os.Stat(file) // of what a link leads to
		if err != nil || !info.Mode().IsRegular() {
			return nil
		}
		if w.size += info.Size(); w.size > mostFiles {
			return fmt.Errorf("%s has more than %d MiB of files, too much to copy to a node", folder, mostFiles>>20)
		}
		text, err := os.ReadFile(file)
		if err == nil {
			w.files[strings.TrimPrefix(path.Join(to, name), "/")] = string(text)
		}
		return shortage.Find(err)
	})
}

// isData reports whether something is in a folder named testdata, or is one.
func isData(name string) bool { return strings.Contains("/"+name+"/", "/testdata/") }
