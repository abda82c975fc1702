package scaffold

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/commands/scaffold/compose"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
)

// project is a translated compose project. The template of its spec reads its fields.
type project struct {
	*compose.Spec
	Files       string
	Server      *program // the one that clients would use; nil if there is none
	ServerGroup string
	IsLibrary   bool // no program of the module runs, so a client program has to use it

	modelModule *module // a library without a server, which gets the model as it does without a compose file; usually nil
}

// readProject returns nil if the directory has no compose file, or if that does not help to run the program that the user has chosen.
func readProject(o Options, out io.Writer) (*project, error) {
	files := compose.FindFiles(o.Dir)
	if len(files) == 0 || o.Model != "" {
		return nil, nil
	}
	spec, err := compose.Read(o.Dir, files)
	switch {
	case err != nil && o.Program == "":
		return nil, err
	case err != nil:
		fmt.Fprintf(out, "ignored %v\n", err)
		return nil, nil
	}
	p := &project{Spec: spec, Files: collect.Join(files, " and ", filepath.Base)}
	buildsGo := slices.ContainsFunc(p.Groups, func(g *compose.Group) bool { return g.Dir != "" })
	switch {
	case len(p.Groups)+len(p.Services) == 0:
		fmt.Fprintf(out, "ignored %s:\n  %s\n", p.Files, strings.Join(p.Notes, "\n  "))
		return nil, nil
	case buildsGo && o.Program != "":
		fmt.Fprintf(out, "ignored %s, which builds its own programs; init translates it without --program\n", p.Files)
		return nil, nil
	case buildsGo:
		p.analyzeGroups()
		return p, nil
	}
	return p, p.addHostPrograms(o)
}

// analyzeGroups only refines the translation, so a program that cannot be analyzed is left to the compiler's errors.
func (p *project) analyzeGroups() {
	for _, g := range p.Groups {
		if g.Dir == "" {
			continue
		}
		if m, err := loadModule(g.Dir); err == nil {
			if main, err := m.chooseProgram("."); err == nil {
				p.applyAnalysis(g, main)
			}
		}
	}
}

func (p *project) applyAnalysis(g *compose.Group, main *program) {
	g.Native = g.Native || main.NeedsCgo
	main.Port = cmp.Or(g.Port, main.Port)
	if main.IsServer && !g.Ready.Exit && (p.Server == nil || len(main.Routes) > len(p.Server.Routes)) {
		p.Server = main
		p.ServerGroup = g.Name
	}
}

// auxiliaryPath matches main packages that are no part of a deployment.
var auxiliaryPath = regexp.MustCompile(`/(examples?|samples?|tools?|scripts?|tests?|hack|dev|docs?|bench\w*|migrat\w+|seed\w*|\w*ctl|\w*gen)(/|$)`)

// addHostPrograms completes a compose file that has only backing services.
func (p *project) addHostPrograms(o Options) error {
	m, err := loadModule(o.Dir)
	if err == nil && len(m.packages) == 0 && m.goMod != "" { // the compose file has a directory of its own
		m, err = loadModule(filepath.Dir(m.goMod))
	}
	if err != nil {
		return err
	}
	all, err := m.listPrograms()
	if err != nil {
		return err
	}
	chosen := collect.Filter(all, func(main *program) bool { return !auxiliaryPath.MatchString(main.Path) })
	if len(chosen) > 1 {
		chosen = collect.Filter(chosen, func(main *program) bool { return main.IsServer || len(main.Services) > 0 })
	}
	if o.Program != "" {
		main, err := m.chooseProgram(o.Program)
		if err != nil {
			return err
		}
		chosen = []*program{main}
	}
	for _, main := range chosen {
		g := p.AddHostProgram(main.dir)
		g.Args = strings.Fields(main.Args)
		p.applyAnalysis(g, main)
	}
	if others := collect.Filter(all, func(main *program) bool { return !slices.Contains(chosen, main) }); len(others) > 0 && o.Program == "" {
		const maxListed = 5
		p.Notes = append(p.Notes, "--program chooses another main package, such as "+listPaths(others[:min(len(others), maxListed)]))
	}
	if len(chosen) == 0 {
		p.IsLibrary = true
		if main, err := m.chooseProgram(""); err == nil && main == nil && len(m.packages) > 0 && m.dir == o.Dir {
			p.modelModule = m
		}
		p.UseLocalhost()
		p.Server = &program{NeedsClient: true}
		if len(p.Services) > 0 {
			p.ServerGroup = p.Services[len(p.Services)-1].Name
		} else {
			p.ServerGroup = p.Groups[0].Name
		}
	}
	return nil
}

func (p *project) writeFiles(dir string, out io.Writer) (next string, err error) {
	file := filepath.Join(dir, specFile)
	next = "seedbed sweep " + cmdline.Quote(file)
	if err := checkAbsent(file); err != nil {
		return "", fmt.Errorf("%w; run it with %q", err, next)
	}
	if p.modelModule != nil { // first, so that its "go mod tidy" does not see the unfinished client
		if _, err := p.modelModule.writeModel(Options{Model: DefaultModel}, out); err != nil {
			fmt.Fprintf(out, "warning: %v\n", err)
		}
	}
	fmt.Fprintf(out, "read %s\n", p.Files)
	for _, g := range p.Groups {
		if g.Image != "" {
			fmt.Fprintf(out, "  %s: the image %s\n", g.Name, g.Image)
		} else {
			fmt.Fprintf(out, "  %s: the program %s\n", g.Name, toPattern(filepath.Join(g.Module, g.Program)))
		}
	}
	for _, s := range p.Services {
		fmt.Fprintf(out, "  %s: the service %s\n", s.Name, s.Kind)
	}
	if len(p.Notes) > 0 {
		fmt.Fprintf(out, "not translated as written:\n  %s\n", strings.Join(p.Notes, "\n  "))
	}
	if err := createFile(file, "compose.yaml.tmpl", p, out); err != nil || p.Server == nil {
		return next, err
	}
	if p.IsLibrary {
		next = "fill in " + filepath.Join(dir, clientFile) + ", then " + next
	}
	return next, writeClient(dir, p.Server, out)
}
