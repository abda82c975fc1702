// Package pipeline checks an application's data without a client: it joins records with their effects across topics, log lines, SQL
// queries and Redis keys, and checks that queries return no row. It speaks no protocol.
//
// Topics and lines are observed completely, event by event (topics.go). Databases are only sampled (store.go), so a check may conclude
// that a row is absent only from a snapshot that was requested after the row was due (snapshots.go). Both feed one join (join.go).
package pipeline

import (
	"slices"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
)

// Registry connects the pipelines of one run with the services that they read. Services start in any order, so it is complete only
// once the world runs.
type Registry struct {
	// ErrorAt returns an error at a field of the spec.
	ErrorAt func(path, format string, args ...any) error

	pipelines []*pipeline
	watches   []*watch
	clusters  []*Cluster
}

// Pipelines makes the registry available to services, if harness.Run.State is or embeds it.
func (r *Registry) Pipelines() *Registry { return r }

func findRegistry(r *service.Run) *Registry {
	if state, ok := r.State.(interface{ Pipelines() *Registry }); ok {
		return state.Pipelines()
	}
	return &Registry{ErrorAt: service.Errorf} // a service outside any spec
}

// Checks are those that a spec lists under one service.
type Checks struct {
	Declaration
	run       *service.Run
	registry  *Registry
	pipelines []*pipeline
	watches   []*watch
	newLine   func(text string) sim.Fact
}

// Line is the fact that a program has printed a line that a pipeline reads.
type Line struct{ Service, Line string }

func (l Line) String() string { return l.Line }

type lineFact interface {
	sim.Fact
	~struct{ Service, Line string }
}

// Start registers the properties of a service's pipelines. F is Line, unless saved runs have hashed that fact under another name.
func Start[F lineFact](r *service.Run, d Declaration) *Checks {
	c := &Checks{Declaration: d, run: r, registry: findRegistry(r), newLine: func(text string) sim.Fact { return F{d.Service, text} }}
	for i := range d.Pipelines {
		p := c.startPipeline(i)
		c.pipelines = append(c.pipelines, p)
		sim.On(r.World, func(s *sim.Step, fact F) {
			if printed := Line(fact); printed.Service == d.Service {
				p.addLine(s.Node, printed.Line)
			}
		})
		sim.On(r.World, func(s *sim.Step, _ guest.Started) { p.beginListing(s.Node) })
	}
	c.registry.pipelines = append(c.registry.pipelines, c.pipelines...)
	return c
}

// Attach sets an instance's Output, Judge and Views.
func (c *Checks) Attach(instance *service.Instance) {
	instance.Output = c.emitLine
	instance.Judge = c.judge
	instance.Views = func() []harness.View { return collect.Map(c.pipelines, (*pipeline).buildView) }
}

func (c *Checks) emitLine(env sim.Env, line string) {
	if slices.ContainsFunc(c.pipelines, func(p *pipeline) bool { return p.readsLine(line) }) {
		env.Emit(c.newLine(line))
	}
}

func (c *Checks) judge() {
	for _, w := range c.watches {
		w.reportFailure()
	}
	for _, p := range c.pipelines {
		p.judge()
		p.countEvidence()
	}
}
