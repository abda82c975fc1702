// Package scaffold writes the first files of a seedbed user: a cluster spec for a server or a compose project, or a model with its
// test. It reads syntax only and compiles nothing, so a spec is a first guess, and says so.
package scaffold

import (
	"bytes"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// Options say where and what to scaffold. With neither Program nor Model, the contents of Dir decide.
type Options struct {
	Dir     string
	Program string // the main package to write a spec for, relative to Dir
	Model   string // the package name of a model to write
	WithBug bool   // write the model with its bug switched on
}

// DefaultModel names a model for which the user has given no name.
const DefaultModel = "counter"

// Init writes a spec or a model, reports each step to out, and returns the command to run next. It never overwrites a file.
func Init(o Options, out io.Writer) (next string, err error) {
	if o.WithBug && o.Model == "" {
		o.Model = DefaultModel
	}
	if o.Model != "" && o.Program != "" {
		return "", errors.New("--program writes a cluster spec, and --model and --with-bug write a model; choose one")
	}
	if o.Model != "" {
		if err := checkModelName(o.Model); err != nil {
			return "", err
		}
	}
	if o.Program == "" {
		if err := os.MkdirAll(o.Dir, 0o777); err != nil {
			return "", err
		}
	}
	project, err := readProject(o, out)
	if err != nil {
		return "", err
	}
	if project != nil {
		return project.writeFiles(o.Dir, out)
	}
	m, err := loadModule(o.Dir)
	if err != nil {
		return "", err
	}
	if o.Model == "" {
		p, err := m.chooseProgram(o.Program)
		if err != nil {
			return "", err
		}
		if p != nil {
			return writeSpec(o.Dir, p, out)
		}
		o.Model = DefaultModel
	}
	return m.writeModel(o, out)
}

// module is the part of a Go module in and below a directory.
type module struct {
	dir      string
	goMod    string      // empty if dir is in no module
	packages []goPackage // those below dir, and their dependencies
}

// goPackage is a package as go list describes it.
type goPackage struct {
	ImportPath, Name, Dir string
	GoFiles, Deps         []string
	DepOnly               bool
	Module                struct{ Main bool }
}

func loadModule(dir string) (*module, error) {
	goMod, err := runGo(dir, "env", "GOMOD")
	if err != nil {
		return nil, err
	}
	m := &module{dir: dir, goMod: strings.TrimSpace(goMod)}
	if m.goMod == os.DevNull || m.goMod == "" {
		m.goMod = ""
		if files, _ := fs.Glob(os.DirFS(dir), "*.go"); len(files) > 0 {
			return nil, fmt.Errorf("%s is not in a Go module; run \"go mod init\" there first", filepath.Join(dir, files[0]))
		}
		return m, nil
	}
	list, err := runGo(dir, "list", "-e", "-deps", "-json=ImportPath,Name,Dir,GoFiles,Deps,DepOnly,Module", "./...")
	if err != nil {
		return nil, err
	}
	for d := json.NewDecoder(strings.NewReader(list)); d.More(); {
		var p goPackage
		if err := d.Decode(&p); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		m.packages = append(m.packages, p)
	}
	return m, nil
}

// listPrograms analyzes the main packages.
func (m *module) listPrograms() (all []*program, err error) {
	for _, pkg := range collect.Filter(m.packages, goPackage.isProgram) {
		p, err := m.analyzeProgram(pkg)
		if err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	return all, nil
}

// isProgram is false for a main package that imports the simulator, which is a command line over models.
func (pkg goPackage) isProgram() bool {
	return !pkg.DepOnly && pkg.Name == "main" && !slices.Contains(pkg.Deps, seedbedModule+"/sim")
}

// locatePackage returns a package's path relative to the spec.
func (m *module) locatePackage(pkg goPackage) string {
	dir, _ := filepath.Abs(m.dir)
	relative, err := filepath.Rel(dir, pkg.Dir)
	if err != nil {
		return pkg.Dir
	}
	return toPattern(relative)
}

// chooseProgram returns the wanted main package, or else the only plausible one. It returns nil if there are none.
func (m *module) chooseProgram(wanted string) (*program, error) {
	dir, err := filepath.Abs(m.dir)
	if err != nil {
		return nil, err
	}
	for _, pkg := range collect.Filter(m.packages, goPackage.isProgram) {
		if wanted != "" && (m.locatePackage(pkg) == toPattern(wanted) || wanted == pkg.ImportPath || wanted == pkg.Dir) {
			return m.analyzeProgram(pkg)
		}
	}
	all, err := m.listPrograms()
	if err != nil {
		return nil, err
	}
	servers := collect.Filter(all, func(p *program) bool { return p.IsServer })
	switch {
	case wanted != "" && len(all) == 0:
		return nil, fmt.Errorf("--program %s: there is no main package in or below %s", wanted, dir)
	case wanted != "":
		return nil, fmt.Errorf("--program %s: no such main package; the choices are: %s", wanted, listPaths(all))
	case len(all) == 0:
		return nil, nil
	case len(servers) > 0:
		all = servers
	}
	if len(all) > 1 {
		return nil, fmt.Errorf("found several programs (%s); choose one with --program, or write a model with --model", listPaths(all))
	}
	return all[0], nil
}

// toPattern turns a directory into the form that the go command takes for a directory rather than an import path.
func toPattern(dir string) string {
	dir = filepath.ToSlash(filepath.Clean(dir))
	if dir == "." || !filepath.IsLocal(dir) {
		return dir
	}
	return "./" + dir
}

func listPaths(programs []*program) string {
	return collect.Join(programs, ", ", func(p *program) string { return p.Path })
}

func runGo(dir string, args ...string) (stdout string, err error) {
	var stderr strings.Builder
	c := exec.Command("go", args...)
	c.Dir, c.Stderr = dir, &stderr
	out, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("go %s %s: %w: %s", args[0], args[1], err, strings.TrimSpace(stderr.String()))
	}
	return string(out), nil
}

//go:embed templates
var templates embed.FS

// createFile fills a template into a file that must not exist.
func createFile[Data *program | *project | client | Options](file, templateName string, data Data, out io.Writer) error {
	t, err := template.New(templateName).Funcs(template.FuncMap{"join": strings.Join}).ParseFS(templates, "templates/"+templateName)
	if err != nil {
		return err
	}
	var text bytes.Buffer
	if err := t.Execute(&text, data); err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return err
	}
	_, err = text.WriteTo(f)
	if err = errors.Join(err, f.Close()); err == nil {
		fmt.Fprintf(out, "wrote %s\n", file)
	}
	return err
}

// checkAbsent runs before the first write, so that a refusal leaves nothing half done.
func checkAbsent(files ...string) error {
	for _, file := range files {
		if _, err := os.Lstat(file); err == nil {
			return fmt.Errorf("%s already exists, and init never overwrites a file", file)
		}
	}
	return nil
}
