package build

import (
	"context"
	"path/filepath"
)

// isCovered reports whether a package gets coverage counters. By default those of the user and of the program's module do.
func (p *preparation) isCovered(l *listed) bool {
	return p.counters != nil && p.counters.Select(l.path(), l.Dir, l.isOwn() || l.modulePath() == p.main.modulePath())
}

// addCounters puts instrumented copies of a package's files into the directory to. The go command's own -cover reads no overlay.
func (p *preparation) addCounters(ctx context.Context, o *overlay, l *listed, to string) error {
	if !p.isCovered(l) {
		return nil
	}
	for _, name := range p.ports[l.Dir].files {
		file := filepath.Join(l.Dir, name)
		text, err := p.counters.Instrument(l.trimmedPath(name), file, func(variable string) ([]byte, error) {
			return p.runGo(ctx, "tool", "cover", "-mode=set", "-var="+variable, file)
		})
		if err != nil {
			return err
		}
		o.putFile(filepath.Join(to, name), text)
	}
	return nil
}
