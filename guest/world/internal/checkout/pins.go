package checkout

import (
	"context"
	"fmt"
	"os"
	"strings"
)

// WithPins is like WithDependency, for pins of the form MODULE:VERSION. It replaces those modules, so unlike "go get" it does not
// downgrade the modules that require them.
func WithPins(ctx context.Context, dir string, pins []string) (*Tree, error) {
	file, err := readModFile(ctx, dir)
	if err != nil {
		return nil, err
	}
	edit := []string{"mod", "edit"}
	for _, pin := range pins {
		m, err := file.resolvePin(pin)
		if err == nil { // this verifies the version, and resolves a commit or "latest"
			query := m.Path + "@" + m.Version
			m.Version, err = run(ctx, os.TempDir(), outsideWorkspace, "go", "list", "-m", "-f", "{{.Version}}", "--", query)
		}
		if err != nil {
			return nil, fmt.Errorf("@with=%s: %w", pin, err)
		}
		edit = append(edit, "-replace="+m.Path+"="+m.Path+"@"+m.Version)
	}
	return copyModule(ctx, dir, edit...)
}

// resolvePin finds the required module that a pin names by its path, or by the last elements of its path.
func (f modFile) resolvePin(pin string) (moduleVersion, error) {
	name, version, _ := strings.Cut(pin, ":")
	if name == "" || version == "" {
		return moduleVersion{}, fmt.Errorf("%q is not MODULE:VERSION; for example: raft:v1.3.2", pin)
	}
	var paths []string
	for _, m := range f.Require {
		if strings.HasSuffix("/"+m.Path, "/"+name) {
			paths = append(paths, m.Path)
		}
	}
	switch len(paths) {
	case 0:
		return moduleVersion{}, fmt.Errorf("go.mod requires no module whose path ends in %q", name)
	case 1:
		return moduleVersion{paths[0], version}, nil
	}
	return moduleVersion{}, fmt.Errorf("%q is ambiguous; choose from %s", name, strings.Join(paths, ", "))
}
