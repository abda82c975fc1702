package build

import (
	"context"
	"errors"
	"fmt"
	"go/build"
	"path/filepath"
	"strings"
)

// An Obstacle is a package that cannot run on a node.
type Obstacle struct {
	Package string
	Module  string   // with its version; "" if the program's own
	Why     string   // such as "has no files for wasip1"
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
	lines := make([]string, len(o))
	for i, obstacle := range o {
		lines[i] = obstacle.String()
	}
	return strings.Join(lines, "\n")
}

// Inspect builds a program, and says what of it cannot run on a node: what does not compile, or else what fails once the program
// gets there, such as starting another program. Packages that are imported but never used for that are no obstacle.
func Inspect(ctx context.Context, o Options) (Obstacles, error) {
	p, err := prepareBuild(ctx, o)
	if err != nil {
		return nil, err
	}
	defer p.cache.release()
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

// explainBuildError finds out why the go command could not build a program.
func (p *preparation) explainBuildError(ctx context.Context, failed error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	packages, err := p.listDependencies(ctx, p.path, append(p.listFlags(), "-export"))
	if err != nil {
		return failed
	}
	var found Obstacles
	for _, l := range packages {
		if l.Error == nil {
			continue
		}
		mistakes, compiled := strings.CutPrefix(l.Error.Err, "# "+l.ImportPath+"\n")
		switch {
		case compiled && l.Standard:
			return &ReleaseError{Release: p.release, Missing: "the declarations that seedbed needs in package " + l.ImportPath + ": " + firstOf(mistakes)}
		case compiled && strings.Contains(mistakes, "undefined: ") && len(onServer(l).CgoFiles) > 0: // what its tests use is in those
			found = append(found, p.newObstacle(l, "needs cgo"))
		case compiled:
			found = append(found, p.newObstacle(l, "does not compile for wasip1: "+firstOf(mistakes)))
		case strings.HasPrefix(l.Error.Err, "build constraints exclude all Go files"):
			found = append(found, p.newObstacle(l, whyEmpty(l)))
		}
	}
	if len(found) == 0 {
		return failed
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
	return "has no files for wasip1"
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
