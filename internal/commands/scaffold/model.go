package scaffold

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/token"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
)

const seedbedModule = "github.com/seedbed-sim/seedbed"

// modelName has no underscore, since the name is also that of files, where _test or _linux would have a meaning.
var modelName = regexp.MustCompile(`^[a-z][a-z0-9]*$`)

func checkModelName(name string) error {
	if !modelName.MatchString(name) || token.IsKeyword(name) || slices.Contains([]string{"main", "testdata", "vendor"}, name) {
		return fmt.Errorf("--model: %q cannot name a package; use lower-case letters and digits, such as %s", name, DefaultModel)
	}
	return nil
}

// writeModel writes into the directory itself if that has no packages, and otherwise into a new package below it.
func (m *module) writeModel(o Options, out io.Writer) (next string, err error) {
	dir := m.dir
	if len(m.packages) > 0 {
		dir = filepath.Join(dir, o.Model)
	}
	model, test := filepath.Join(dir, o.Model+".go"), filepath.Join(dir, o.Model+"_test.go")
	if err := checkAbsent(filepath.Join(m.dir, o.Model+".go"), model, test); err != nil {
		return "", fmt.Errorf("%w; choose another name with --model NAME", err)
	}
	if others, _ := filepath.Glob(filepath.Join(dir, "*.go")); len(others) > 0 {
		return "", fmt.Errorf("%s already holds a package; choose another name with --model NAME", dir)
	}
	if err := m.requireSeedbed(o.Model, out); err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return "", err
	}
	if err := errors.Join(createFile(model, "model.go.tmpl", o, out), createFile(test, "model_test.go.tmpl", o, out)); err != nil {
		return "", err
	}
	if _, err := runGo(m.dir, "mod", "tidy"); err != nil {
		return "", fmt.Errorf("the model is written, but its dependencies are unresolved: %w", err)
	}
	next = "go test"
	if _, err := os.Stat(filepath.Join(filepath.Dir(m.goMod), "vendor")); err == nil {
		next = "go mod vendor && " + next
	}
	if dir = filepath.Clean(dir); dir != "." {
		next = "cd " + cmdline.Quote(dir) + " && " + next
	}
	return next, nil
}

// requireSeedbed makes the module depend on this build of seedbed, unless it depends on some version already. It creates the
// module if there is none.
func (m *module) requireSeedbed(name string, out io.Writer) error {
	if m.goMod != "" {
		if has, err := m.hasSeedbed(); has || err != nil {
			return err
		}
	}
	info, _ := debug.ReadBuildInfo()
	version, checkout, err := locateSeedbed(info, findCheckout())
	if err != nil {
		return err
	}
	action := "edited"
	if m.goMod == "" {
		if _, err := runGo(m.dir, "mod", "init", "example.com/"+name); err != nil {
			return err
		}
		m.goMod, action = filepath.Join(m.dir, "go.mod"), "wrote"
	}
	edit, source := []string{"mod", "edit", "-require=" + seedbedModule + "@" + version}, version
	if checkout != "" {
		edit, source = append(edit, "-replace="+seedbedModule+"="+checkout), "from "+checkout
	}
	if _, err := runGo(m.dir, edit...); err != nil {
		return err
	}
	fmt.Fprintf(out, "%s %s, which requires seedbed %s\n", action, m.goMod, source)
	return nil
}

// hasSeedbed reports whether the module is seedbed, requires it or replaces it.
func (m *module) hasSeedbed() (bool, error) {
	text, err := runGo(m.dir, "mod", "edit", "-json")
	if err != nil {
		return false, err
	}
	type reference struct{ Path string }
	var file struct {
		Module  reference
		Require []reference
		Replace []struct{ Old reference }
	}
	if err := json.Unmarshal([]byte(text), &file); err != nil {
		return false, err
	}
	known := slices.Concat(file.Require, []reference{file.Module})
	for _, r := range file.Replace {
		known = append(known, r.Old)
	}
	return slices.Contains(known, reference{seedbedModule}), nil
}

// releaseTag excludes the versions that the go command invents for an untagged or modified checkout, which may be unpublished.
var releaseTag = regexp.MustCompile(`^v\d+\.\d+\.\d+(-[a-z]+\.?\d*)?$`)

// locateSeedbed returns the version to require, and the directory to replace it with if the binary is no published version.
func locateSeedbed(info *debug.BuildInfo, checkout string) (version, replacement string, err error) {
	switch {
	case info != nil && info.Main.Path == seedbedModule && (info.Main.Sum != "" || releaseTag.MatchString(info.Main.Version)):
		return info.Main.Version, "", nil
	case checkout != "":
		return "v0.0.0", checkout, nil
	}
	return "", "", fmt.Errorf("this binary is not a released version of seedbed, and has been separated from its source; "+
		"in a module, run \"go mod edit -replace %s=CHECKOUT\", then init again", seedbedModule)
}

// findCheckout returns the directory with this binary's source, or "" if there is none.
func findCheckout() string {
	_, file, _, _ := runtime.Caller(0)
	executable, _ := os.Executable()
	return chooseCheckout(file, executable)
}

// chooseCheckout prefers the tree in which this file was compiled. In a release archive -trimpath has hidden that, but the source
// surrounds the executable's directory.
func chooseCheckout(thisFile, executable string) string {
	executable, _ = filepath.EvalSymlinks(executable) // macOS reports the link
	for _, root := range []string{filepath.Join(thisFile, "..", "..", "..", ".."), filepath.Join(executable, "..", "..")} {
		goMod, _ := os.ReadFile(filepath.Join(root, "go.mod"))
		if filepath.IsAbs(root) && seedbedDirective.Match(goMod) {
			return root
		}
	}
	return ""
}

var seedbedDirective = regexp.MustCompile(`(?m)^module ` + regexp.QuoteMeta(seedbedModule) + `\s`)
