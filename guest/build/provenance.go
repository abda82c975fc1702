package build

import (
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/contract/provenance"
)

// listModules returns the modules of the program's packages, by path.
func (p *preparation) listModules() (modules []provenance.Module) {
	direct := map[string]bool{} // by import path
	for _, l := range p.packages {
		if !l.Standard && (l.isOwn() || l.modulePath() == p.main.modulePath()) {
			for _, path := range l.Imports {
				direct[path] = true
			}
		}
	}
	for _, l := range p.packages {
		if l.Module == nil {
			continue
		}
		i := slices.IndexFunc(modules, func(m provenance.Module) bool { return m.Path == l.Module.Path })
		if i < 0 {
			m := provenance.Module{Path: l.Module.Path, Version: l.Module.Version, Main: l.Module.Path == p.main.modulePath()}
			if r := l.Module.Replace; r != nil {
				if m.Version = r.Version; r.Version != "" && r.Path != m.Path { // a directory has no version
					m.Replaced = r.Path
				}
			}
			i, modules = len(modules), append(modules, m)
		}
		modules[i].Direct = !modules[i].Main && (modules[i].Direct || direct[l.ImportPath])
	}
	slices.SortFunc(modules, func(a, b provenance.Module) int { return strings.Compare(a.Path, b.Path) })
	return modules
}
