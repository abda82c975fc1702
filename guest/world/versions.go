package world

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/guest/world/internal/checkout"
)

// Version is one version of a group's program. What it leaves empty is as the group has it.
type Version struct {
	Program string `yaml:"program"`
	// Module is module@version. If the group's go.mod requires that module, the program is built with that version of it. Otherwise
	// it names a published main package.
	Module string `yaml:"module"`
	// Revision is a commit of the git repository that has the program.
	Revision string            `yaml:"revision"`
	Args     Words             `yaml:"args"` // follow the group's
	Env      map[string]string `yaml:"env"`

	path string // of its field in errors
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (v *Version) UnmarshalYAML(n *yaml.Node) error {
	n, err := validateNode(n, versionForm())
	switch {
	case err != nil:
		return err
	case n.Kind != yaml.ScalarNode:
		type fields Version
		return n.Decode((*fields)(v))
	case isPath(n.Value):
		v.Program = n.Value
	case strings.Index(n.Value, "@") > 0 && !strings.Contains(n.Value, "@{"):
		v.Module = n.Value
	default:
		v.Revision = n.Value
	}
	return nil
}

func versionForm() form {
	f := textForm("./next")
	f.Fields = []field{
		optional("program", "A main package. Default: the group's.", textForm("./next")),
		optional("module", "A version of a dependency, or of a published main package.", textForm("example.com/store@v1.2.0")),
		optional("revision", "A git revision.", textForm("v1.2.0")),
		optional("args", "Arguments that follow the group's.", wordsForm()),
		optional("env", "Environment variables, which override the group's.", envForm()),
	}
	return f
}

func isPath(program string) bool {
	return strings.HasPrefix(program, ".") || filepath.IsAbs(program) || isCompiled(program)
}

func isCompiled(program string) bool { return strings.HasSuffix(program, ".wasm") }

func (v Version) isSet() bool {
	return v.Program+v.Module+v.Revision != "" || len(v.Args)+len(v.Env) > 0
}

func (v Version) modulePath() string {
	path, _, _ := strings.Cut(v.Module, "@")
	return path
}

func (v Version) programName() string { return programName(cmp.Or(v.Program, v.modulePath())) }

// versionsOf lists the versions of a node, oldest first. There is at least one.
func (w *World) versionsOf(n Node) []Version {
	g := n.group
	list := []Version{{path: w.fieldOf(g, "program")}}
	switch {
	case n.Program != "":
		list[0] = Version{Program: n.Program, path: g.path + "nodes." + n.Name + ".program"}
	case g.Upgrade.isSet():
		list = append(list, g.Upgrade)
		list[1].path = w.fieldOf(g, "upgrade")
	case len(g.Versions) > 0:
		list = slices.Clone(g.Versions)
		for i := range list {
			list[i].path = fmt.Sprintf("%s[%d]", w.fieldOf(g, "versions"), i)
		}
	}
	for i := range list {
		list[i].Program = cmp.Or(list[i].Program, g.Program)
	}
	latest := list[len(list)-1]
	if w.Against == "" || g.configure != nil || latest.Module != "" || isCompiled(latest.Program) {
		return list
	}
	latest.Revision = ""
	earlier := latest
	earlier.Revision = w.Against
	return []Version{earlier, latest}
}

// countVersions is the number of versions of the group's nodes that have most.
func (w *World) countVersions(g *Group) (most int) {
	for _, id := range g.ids() {
		most = max(most, len(w.versionsOf(w.Nodes[id-1])))
	}
	return most
}

func (w *World) checkVersions(g *Group) error {
	switch {
	case g.Upgrade.isSet() && g.Versions != nil:
		return w.errorAt(w.fieldOf(g, "upgrade"), "is short for versions: [PROGRAM, UPGRADE]; keep either upgrade or versions")
	case len(g.Versions) == 1:
		return w.errorAt(w.fieldOf(g, "versions"), "an upgrade needs at least two versions; for example: versions: [v1.2.0, .]")
	}
	for _, id := range g.ids() {
		for _, v := range w.versionsOf(w.Nodes[id-1]) {
			switch _, version, _ := strings.Cut(v.Module, "@"); {
			case v.Module != "" && version == "":
				return w.errorAt(v.path, "%q has no version; for example: example.com/store@v1.2.0", v.Module)
			case v.Module != "" && v.Revision != "":
				return w.errorAt(v.path, "has both a module version and a revision; keep one of the two")
			case v.Module == "" && v.Program == "":
				return w.errorAt(v.path, "names no program; add one here or for all versions, for example: program: ./cmd/server")
			case v.Module+v.Revision != "" && isCompiled(v.Program):
				return w.errorAt(v.path, "%s is compiled already, so it has no other version; name a main package", v.Program)
			}
		}
	}
	return nil
}

// nameScenario has Against in the name as a hash, so that plans and commands still mean the same commit when a branch has moved.
func (w *World) nameScenario(ctx context.Context) (string, error) {
	if len(w.With) > 0 {
		return w.Name + "@with=" + strings.Join(w.With, ","), nil
	}
	if w.Against == "" {
		return w.Name, nil
	}
	if !slices.ContainsFunc(w.groups, func(g *Group) bool { return w.versionsOf(w.Nodes[g.founders[0]-1])[0].Revision == w.Against }) {
		return "", fmt.Errorf("%s: --against needs a program that is built from the working tree", w.Name)
	}
	hash, err := checkout.Resolve(ctx, w.Folder, w.Against)
	if err != nil {
		return "", fmt.Errorf("%s: --against: %w", w.Name, err)
	}
	const digits = 12 // unique in any repository
	return w.Name + "@against=" + hash[:digits], nil
}

// executable is a version that is ready to run.
type executable struct {
	*openedProgram
	listening guest.Options // the Env and Assert by which it reports assertions
}

// openVersions compiles the versions of all nodes, each once, and returns them by node.
func (w *World) openVersions(ctx context.Context, inputs digest, progress io.Writer) ([][]*executable, error) {
	opened := map[[7]string]*executable{}
	byNode := make([][]*executable, len(w.Nodes))
	for i, n := range w.Nodes {
		for _, v := range w.versionsOf(n) {
			g := n.group
			key := [...]string{g.Module, g.Tags.String(), g.Ldflags, v.Program, v.Module, v.Revision, strconv.FormatBool(g.runsClient && len(w.With) > 0)}
			if opened[key] == nil {
				program, err := w.openVersion(ctx, g, v, inputs, progress)
				if err != nil {
					return nil, err
				}
				opened[key] = &executable{openedProgram: program}
				emitAssertions(program.Program, &opened[key].listening)
			}
			byNode[i] = append(byNode[i], opened[key])
		}
	}
	return byNode, nil
}

func (w *World) openVersion(ctx context.Context, g *Group, v Version, inputs digest, progress io.Writer) (*openedProgram, error) {
	o := build.Options{Dir: w.Folder, Package: v.Program, Tags: g.Tags.String(), Ldflags: g.Ldflags, Stderr: progress}
	if g.Module != "" {
		o.Dir = joinPath(w.Folder, g.Module)
		if _, err := os.Stat(filepath.Join(o.Dir, "go.mod")); err != nil {
			return nil, w.errorAt(w.fieldOf(g, "module"), "%s has no go.mod; name the directory of one, relative to this file", o.Dir)
		}
	}
	if dir := joinPath(o.Dir, o.Package); isPath(o.Package) && !isCompiled(o.Package) && isDirectory(dir) &&
		checkout.ModuleRoot(dir) != checkout.ModuleRoot(o.Dir) {
		o.Dir, o.Package = dir, "." // it is in another module
	}
	var tree *checkout.Tree
	var err error
	switch pinned := len(w.With) > 0 && !g.runsClient; {
	case pinned && (v.Revision+v.Module != "" || isCompiled(v.Program)):
		return nil, w.errorAt(v.path, "@with needs a program that is built from the working tree")
	case pinned:
		tree, err = checkout.WithPins(ctx, o.Dir, w.With)
	case v.Revision != "":
		tree, err = checkout.Revision(ctx, o.Dir, v.Revision)
	case v.Module == "":
		o.Counters = w.counters // go tool cover would not find the source of other versions
		return w.buildProgram(ctx, v.path, o, inputs)
	case checkout.Requires(ctx, o.Dir, v.modulePath()):
		o.Package = cmp.Or(o.Package, v.modulePath())
		tree, err = checkout.WithDependency(ctx, o.Dir, v.Module)
	default:
		if !strings.HasPrefix(o.Package, v.modulePath()+"/") {
			o.Package = v.modulePath()
		}
		tree, err = checkout.Published(ctx, o.Package+strings.TrimPrefix(v.Module, v.modulePath()))
	}
	if err != nil {
		return nil, w.errorAt(v.path, "%v", err)
	}
	defer tree.Release()
	if o.Dir = tree.Dir; isPath(o.Package) && !isDirectory(joinPath(o.Dir, o.Package)) {
		return nil, w.errorAt(v.path, "%s does not exist in %s", o.Package, cmp.Or(v.Revision+v.Module, "the module"))
	}
	return w.buildProgram(ctx, v.path, o, inputs)
}

func joinPath(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
