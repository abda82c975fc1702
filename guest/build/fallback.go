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

// descend gives a package the next target, from a rung on, that has other files and no assembly. It reports whether there is one.
func (p *preparation) descend(l *listed, from int) (bool, error) {
	port := p.ports[l.Dir]
	for rung := from; rung < len(targets); rung++ {
		s, err := p.selectFiles(l.Dir, &targets[rung], p.tests && l.Dir == p.dirOfTests)
		if err != nil {
			return false, err
		}
		if _, compiled := readImports(l.Dir, s.files); !s.assembly && len(compiled) > 0 && !slices.Equal(s.files, port.files) {
			port.selection, port.rung = s, rung
			return true, nil
		}
	}
	return false, nil
}

// fallBack gives other targets to packages that have failed to compile, or to their importers, and reports whether any has one.
func (p *preparation) fallBack(failed []*listed) (changed bool, err error) {
	moved := map[string]bool{}
	tryNext := func(l *listed) bool {
		port := p.ports[l.Dir]
		// An error in the user's own code is most likely a mistake, which another target must not hide.
		if port == nil || err != nil || dropsAssembly(l) || l.isOwn() && port.rung == 0 && !port.assembly && len(onServer(l).CgoFiles) == 0 {
			return false
		}
		if !moved[l.Dir] {
			moved[l.Dir], err = p.descend(l, port.rung+1)
		}
		return moved[l.Dir]
	}
	for _, l := range failed {
		if tryNext(l) {
			changed = true
			continue
		}
		for _, importer := range p.reachable() {
			if slices.Contains(importer.Imports, l.ImportPath) && importer.modulePath() == l.modulePath() && tryNext(importer) {
				changed = true
			}
		}
	}
	return changed, err
}

// reachable lists the packages that the program imports with the files that they have now.
func (p *preparation) reachable() []*listed {
	byPath := map[string]*listed{}
	for _, l := range p.packages {
		byPath[l.ImportPath] = l
	}
	list, seen := []*listed{p.main}, map[*listed]bool{p.main: true}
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
			why = "is built with a file replaced, since it starts another program"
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
