package build

import (
	"context"
	"maps"
	"slices"
	"strings"
)

// port is how the package in a directory is compiled.
type port struct {
	*selection
	rung    int       // the index of its target
	failure *Obstacle // why it did not compile at the first attempt; nil if it has not failed
}

// keepWebAssembly are the packages whose files for WebAssembly are the right ones on a node.
var keepWebAssembly = []string{
	"golang.org/x/sys/cpu",                  // Linux's read the features of a processor that is not there
	"github.com/seedbed-sim/seedbed/assert", // every release tells a node from production by that
}

// choosePorts gives a port to each package that has none, and lists the packages that only fallbacks import.
func (p *preparation) choosePorts(ctx context.Context) error {
	for {
		missing := map[string]bool{}
		for _, l := range p.packages {
			if l.Standard || l.Dir == "" || l.isTests() {
				continue
			}
			if p.ports[l.Dir] == nil {
				if err := p.chooseFirstPort(l); err != nil {
					return err
				}
			}
			if port := p.ports[l.Dir]; port.rung > 0 && !strings.HasSuffix(l.Name, "_test") {
				p.adoptFiles(l, port)
			}
			for _, i := range l.Imports {
				missing[i] = true
			}
		}
		for _, l := range p.packages {
			delete(missing, l.ImportPath)
			delete(missing, l.path())
		}
		if delete(missing, "C"); len(missing) == 0 {
			return nil
		}
		more, err := p.matchPackages(ctx, slices.Sorted(maps.Keys(missing)), append(p.tagFlags(), "-deps"))
		if err != nil {
			return err
		}
		before := len(p.packages)
		for _, l := range more {
			if !slices.ContainsFunc(p.packages[:before], func(known *listed) bool { return known.ImportPath == l.ImportPath }) {
				l.DepOnly, p.packages = true, append(p.packages, l)
			}
		}
		if len(p.packages) == before {
			return nil // the go command reports them
		}
	}
}

// adoptFiles replaces the files and imports that were listed for Linux by those of a fallback.
func (p *preparation) adoptFiles(l *listed, port *port) {
	files := port.files
	if l.ForTest == l.path() {
		files = append(slices.Clip(files), l.TestGoFiles...)
	}
	l.Imports, l.GoFiles = readImports(l.Dir, files)
}

func (p *preparation) chooseFirstPort(l *listed) error {
	s, err := p.selectFiles(l.Dir, production, p.tests && l.Dir == p.dirOfTests)
	if err != nil {
		return err
	}
	p.ports[l.Dir] = &port{selection: s}
	switch {
	case slices.Contains(keepWebAssembly, l.path()):
		_, err = p.descend(l, len(targets)-1)
	case s.assembly && !hasAdditions(l) && !dropsAssembly(l) || len(l.GoFiles)+len(s.tests) == 0:
		_, err = p.descend(l, 1)
	}
	return err
}

// descend gives a package the next target, from a rung on, that has other files, no assembly and none of some imports. It reports
// whether there is one.
func (p *preparation) descend(l *listed, from int, without ...string) (bool, error) {
	port := p.ports[l.Dir]
	for rung := from; rung < len(targets); rung++ {
		s, err := p.selectFiles(l.Dir, &targets[rung], p.tests && l.Dir == p.dirOfTests)
		if err != nil {
			return false, err
		}
		imports, compiled := readImports(l.Dir, s.files)
		isUnwanted := slices.ContainsFunc(imports, func(i string) bool { return slices.Contains(without, i) })
		if !s.assembly && len(compiled) > 0 && !slices.Equal(s.files, port.files) && !isUnwanted {
			port.selection, port.rung = s, rung
			return true, nil
		}
	}
	return false, nil
}

// fallBack gives other targets to packages that have failed to compile. For one that has none, it looks for the nearest importers that
// can do without it. It reports whether any package has moved.
func (p *preparation) fallBack(failed []*listed) (bool, error) {
	reachable := p.reachable()
	moved := map[string]bool{}    // by directory
	portable := map[string]bool{} // by module
	var lost []*listed            // packages that no target can save
	tryNext := func(l *listed, without ...string) error {
		if moved[l.Dir] || slices.Contains(lost, l) {
			return nil
		}
		if p.mayDescend(l) {
			if ok, err := p.descend(l, p.ports[l.Dir].rung+1, without...); ok || err != nil {
				moved[l.Dir] = true
				return err
			}
		}
		lost = append(lost, l)
		return nil
	}
	for _, l := range failed {
		if err := tryNext(l); err != nil {
			return false, err
		}
	}
	for i := 0; i < len(lost); i++ {
		for _, importer := range reachable {
			if !slices.Contains(importer.Imports, lost[i].ImportPath) {
				continue
			}
			if err := tryNext(importer, lost[i].path()); err != nil {
				return false, err
			}
			if moved[importer.Dir] && p.ports[importer.Dir].rung == portableRung && !importer.isOwn() {
				portable[importer.modulePath()] = true
			}
		}
	}
	return len(moved) > 0, p.makePortable(portable)
}

// makePortable gives all packages of some modules their portable files. It is for modules whose code for amd64 cannot be compiled as a
// whole: the parts that can, such as a JIT's tables of machine code, are of no use without the rest.
func (p *preparation) makePortable(modules map[string]bool) error {
	for _, l := range p.packages {
		if port := p.ports[l.Dir]; port == nil || !modules[l.modulePath()] || port.rung >= portableRung {
			continue
		}
		s, err := p.selectFiles(l.Dir, &targets[portableRung], p.tests && l.Dir == p.dirOfTests)
		if err != nil {
			return err
		}
		if port := p.ports[l.Dir]; !s.assembly && len(s.files) > 0 && !slices.Equal(s.files, port.files) {
			port.selection, port.rung = s, portableRung
		}
	}
	return nil
}

// mayDescend is false for most of the user's own code: an error there is likely a mistake, which another target must not hide.
func (p *preparation) mayDescend(l *listed) bool {
	port := p.ports[l.Dir]
	if port == nil || l.isTests() || dropsAssembly(l) {
		return false
	}
	return !l.isOwn() || port.rung > 0 || port.assembly || len(onServer(l).CgoFiles) > 0
}

// reachable lists the packages that the program imports with the files that they have now.
func (p *preparation) reachable() []*listed { return p.reachableFrom(p.main) }

func (p *preparation) reachableFrom(roots ...*listed) []*listed {
	byPath := map[string]*listed{}
	for _, l := range p.packages {
		byPath[l.ImportPath] = l
	}
	list, seen := slices.Clone(roots), map[*listed]bool{}
	for _, l := range roots {
		seen[l] = true
	}
	for i := 0; i < len(list); i++ {
		for _, path := range list[i].Imports {
			if l := byPath[path]; l != nil && !seen[l] {
				list, seen[l] = append(list, l), true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(p.packages), func(l *listed) bool { return !seen[l] })
}

// listDeviations lists the packages that are built otherwise than in production.
func (p *preparation) listDeviations() (list []Obstacle) {
	for _, l := range p.reachable() {
		port, why := p.ports[l.Dir], ""
		switch {
		case port == nil || l.isTests() || slices.Contains(keepWebAssembly, l.path()):
		case port.rung > 0:
			why = port.why
		case dropsAssembly(l) && port.assembly:
			why = "is built without its assembly, which only other assembly calls"
		case hasAdditions(l) && !port.assembly:
			why = "is built with a function replaced, since it starts another program"
		case len(l.IgnoredGoFiles) > 0 && len(onServer(l).CgoFiles) > 0:
			why = "is built without cgo"
		}
		if why != "" && !slices.ContainsFunc(list, func(o Obstacle) bool { return o.Package == l.path() }) {
			list = append(list, p.newObstacle(l, why))
		}
	}
	slices.SortFunc(list, func(a, b Obstacle) int { return strings.Compare(a.Package, b.Package) })
	return list
}
