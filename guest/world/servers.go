package world

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
	_ "github.com/seedbed-sim/seedbed/internal/services/postgres" // registers its kind
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	_ "github.com/seedbed-sim/seedbed/internal/services/redis" // registers its kind
	"github.com/seedbed-sim/seedbed/sim"
)

// addServers adds the native nodes of a service to the cluster. They are not among the resolver's groups and nodes, so they inherit
// nothing, and no field of the spec can refer to them.
func (r *resolver) addServers(s *cluster.Service, config realserver.Config) error {
	d, err := config.Deploy(s.Name, specFiles(r.Folder))
	if err != nil {
		return err
	}
	if d.Root != "" && d.Image != "" {
		return service.Errorf("image", "takes the place of root; keep one of the two")
	}
	s.Deployment = d
	c := r.cluster
	for _, spec := range d.Groups {
		g := &cluster.Group{Name: spec.Nodes[0], Service: s, Faults: s.ServerFaults(), Files: spec.Files, Independent: true}
		for _, name := range spec.Nodes {
			id := sim.NodeID(len(c.Nodes) + 1)
			g.Founders = append(g.Founders, id)
			c.Nodes = append(c.Nodes, &cluster.Node{ID: id, Name: name, Group: g, Versions: []*cluster.Command{r.resolveServer(s, spec)}})
		}
		s.Groups = append(s.Groups, g)
		c.Groups = append(c.Groups, g)
	}
	return nil
}

func (r *resolver) resolveServer(s *cluster.Service, spec realserver.Group) *cluster.Command {
	process := Process{Command: spec.Command, Root: s.Deployment.Root, Image: s.Deployment.Image, User: spec.User, Workdir: spec.Workdir}
	process.Setup = collect.Map(spec.Setup, func(step realserver.SetupStep) Words { return step.Command })
	cmd := r.resolveCommand(&group{}, Version{Process: process, Env: spec.Env})
	cmd.IsServer = true
	cmd.Fields.Program = s.Field()
	cmd.FindField = func(name string) string {
		if field := s.Field() + "." + name; r.Lines[field] != 0 {
			return field
		}
		return s.Field()
	}
	cmd.SetupFields = collect.Map(spec.Setup, func(step realserver.SetupStep) string { return cmd.FindField(step.Field) })
	return cmd
}

// specFiles opens the files that a spec in this directory names.
type specFiles string

func (dir specFiles) Open(name string) (fs.File, error) {
	if !filepath.IsAbs(name) {
		name = filepath.Join(string(dir), name)
	}
	return os.Open(name)
}

// testsServersAlone reports whether the spec has no nodes of its own, but a load that uses real servers directly.
func (r *resolver) testsServersAlone() bool {
	hasNodes := len(r.Groups)+len(r.Nodes)+len(r.Versions) > 0 || r.Program+r.Image != "" || r.hasCommand()
	hasLoad := r.Clients.hasProgram() || r.Workload.hasProgram() && !r.Clients.runWorkload()
	return !hasNodes && hasLoad && r.hasRealServers()
}

func (r *resolver) hasRealServers() bool {
	return slices.ContainsFunc(r.Services, func(s Service) bool {
		_, hasServers := s.Config.(realserver.Config)
		return hasServers
	})
}

// findClientTarget returns the group whose nodes clients ask, or nil.
func (r *resolver) findClientTarget() *cluster.Group {
	name := r.Clients.Group
	if g := r.findGroup(name); g != nil {
		return g.resolved
	}
	return collect.Find(r.cluster.Groups, func(g *cluster.Group) bool {
		return g.Service != nil && r.Clients.hasProgram() && (g.Service.Name == name || name == "" && r.testsServersAlone())
	})
}

// listServerTemplates returns the command lines of real servers, which may use the spec's settings.
func (r *resolver) listServerTemplates() (texts []string) {
	for _, n := range r.cluster.Nodes {
		if n.Group.Service != nil {
			texts = append(texts, strings.Join(n.Versions[0].Args, " "))
		}
	}
	return texts
}

// checkPipelineReferences adds the errors of pipelines that read other services.
func (r *resolver) checkPipelineReferences() {
	all := make([]pipeline.Declaration, len(r.Services))
	for i, s := range r.Services {
		if kind, known := s.findKind(); known && s.Config == nil {
			s.Config = kind.NewConfig()
		}
		if declarer, ok := s.Config.(pipeline.Declarer); ok {
			all[i] = declarer.DeclarePipelines(s.Name)
		}
	}
	for i, d := range all {
		r.serviceErrors[i] = cmp.Or(r.serviceErrors[i], d.CheckReferences(all))
	}
}
