package build

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"go/build"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/host/shortage"
)

// An Obstacle is a package that cannot run on a node.
type Obstacle struct {
	Package string
	Module  string   // with its version; "" if the program's own
	Why     string   // such as "needs cgo"
	Chain   []string // who imports it, from the program on
}

func (o Obstacle) String() string {
	text := o.Package + " " + o.Why
	if o.Module != "" && !strings.HasPrefix(o.Module, o.Package+"@") {
		text += " (" + o.Module + ")"
	}
	if len(o.Chain) > 0 {
		text += "; imported by " + strings.Join(o.Chain, " → ")
	}
	return text
}

// Obstacles are why Build could not compile a program.
type Obstacles []Obstacle

func (o Obstacles) Error() string {
	return collect.Join(o, "\n", Obstacle.String)
}

// Inspect builds a program, and says what of it cannot run on a node: what does not compile, or else what fails once the program
// gets there, such as starting another program. Packages that are imported but never used for that are no obstacle.
func Inspect(ctx context.Context, o Options) (Obstacles, error) {
	t, err := startBuild(ctx, o)
	if err != nil {
		return nil, err
	}
	defer t.cache.release()
	p, err := t.prepareBuild(ctx, o)
	if err != nil {
		return nil, err
	}
	program, err := p.build(ctx, o.Output)
	var found Obstacles
	if errors.As(err, &found) {
		return found, nil
	}
	if err != nil {
		return nil, err
	}
	return p.findHopeless(program.File)
}

// listFailures returns the packages that do not compile, and notes in each one's port why it first failed.
func (p *preparation) listFailures(ctx context.Context, flags []string) (failed []*listed, err error) {
	compiled, err := p.forWebAssembly().listDependencies(ctx, p.path, slices.Concat(flags, p.testFlags(), []string{"-export"}))
	if err != nil {
		return nil, cmp.Or(ctx.Err(), shortage.Find(err)) // otherwise the build's own error says more
	}
	for _, c := range compiled {
		i := slices.IndexFunc(p.packages, func(l *listed) bool { return l.ImportPath == c.ImportPath })
		if c.Error == nil || i < 0 {
			continue
		}
		l, why := p.packages[i], ""
		mistakes, isCompiler := strings.CutPrefix(c.Error.Err, "# "+l.ImportPath+"\n")
		port := p.ports[l.Dir]
		switch {
		case isCompiler && l.Standard:
			return nil, &ReleaseError{Release: p.release, Missing: "the declarations that seedbed needs in package " + l.ImportPath + ": " + firstOf(mistakes)}
		case port == nil, isCompiler && !sourcePosition.MatchString(mistakes): // a compiler that was killed says nothing of the files
			continue
		case isCompiler && port.assembly && strings.Contains(mistakes, "missing function body"):
			why = "needs assembly"
		case isCompiler && strings.Contains(mistakes, "undefined: ") && len(onServer(l).CgoFiles) > 0: // what its tests use is in those
			why = "needs cgo"
		case isCompiler:
			why = "does not compile: " + firstOf(mistakes)
		case len(l.GoFiles) == 0:
			why = whyEmpty(l)
		default:
			continue
		}
		if port.failure == nil {
			obstacle := p.newObstacle(l, why)
			port.failure = &obstacle
		}
		failed = append(failed, l)
	}
	return failed, nil
}

var sourcePosition = regexp.MustCompile(`:\d+:`)

// explainFailures returns the Obstacles of packages that have no target left, or nil if there are none.
func (p *preparation) explainFailures(failed []*listed) error {
	var found Obstacles
	for _, l := range failed {
		found = append(found, *p.ports[l.Dir].failure)
	}
	if len(found) == 0 {
		return nil
	}
	return found
}

// firstOf shortens what the compiler says about a package to one line.
func firstOf(mistakes string) string {
	lines := strings.Split(strings.TrimSpace(mistakes), "\n")
	text := lines[0]
	if file, rest, ok := strings.Cut(text, ":"); ok {
		text = filepath.Base(file) + ":" + rest
	}
	if more := len(lines) - 1; more > 0 {
		text += fmt.Sprintf(" (and %d more)", more)
	}
	return text
}

func whyEmpty(l *listed) string {
	if len(onServer(l).CgoFiles) > 0 {
		return "needs cgo"
	}
	return "has no files for Linux"
}

// onServer is what a package consists of where such programs usually run.
func onServer(l *listed) *build.Package {
	server := build.Default
	server.GOOS, server.GOARCH, server.CgoEnabled = "linux", "amd64", true
	p, _ := server.ImportDir(l.Dir, 0) // with an error, it has the files that were read
	return p
}

func (p *preparation) newObstacle(l *listed, why string) Obstacle {
	o := Obstacle{Package: l.path(), Why: why, Chain: p.chainTo(l.ImportPath)}
	if l.Module != nil && l.Module.Version != "" {
		o.Module = l.Module.Path + "@" + l.Module.Version
	}
	return o
}

// chainTo is a shortest way from the program to who imports a package.
func (p *preparation) chainTo(pkg string) []string {
	byPath := map[string]*listed{}
	for _, l := range p.packages {
		byPath[l.ImportPath] = l
	}
	from := map[string]string{p.main.ImportPath: ""}
	for queue := []string{p.main.ImportPath}; len(queue) > 0; queue = queue[1:] {
		if queue[0] == pkg {
			var chain []string
			for by := from[pkg]; by != ""; by = from[by] {
				if l := byPath[by]; !l.isTests() {
					chain = append([]string{l.path()}, chain...)
				}
			}
			return chain
		}
		if l := byPath[queue[0]]; l != nil {
			for _, i := range l.Imports {
				if _, seen := from[i]; !seen {
					from[i] = queue[0]
					queue = append(queue, i)
				}
			}
		}
	}
	return nil
}
