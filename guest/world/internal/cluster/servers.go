package cluster

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/internal/provision"
	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/services/realserver"
	"github.com/seedbed-sim/seedbed/sim"
)

// ServerFaults are the faults of the service's real servers. Those that damage a disk strike them only if the service itself lists
// them, since the resulting loss would not be the application's bug.
func (s *Service) ServerFaults() GroupFaults {
	f := s.Faults
	f.Without = slices.Concat(f.Without, damagingFaults)
	return f
}

var damagingFaults = []string{"bit_rot", "disk_full", "journal_error", "misdirected_write", "read_error", "sync_error", "wipe"}

func (s *Service) hasNode(id sim.NodeID) bool {
	return slices.Contains(s.IDs, id) || slices.ContainsFunc(s.Groups, func(g *Group) bool { return slices.Contains(g.Founders, id) })
}

// IsRealServer answers realserver.IsServer.
func (state *runState) IsRealServer(id sim.NodeID) bool {
	return slices.ContainsFunc(state.services, func(s runningService) bool { return s.hasNode(id) && !slices.Contains(s.IDs, id) })
}

// LacksReplicasFor reports whether one of the service's own faults is moot in its deployment.
func (s *Service) LacksReplicasFor(kind string) bool {
	return s.Deployment != nil && slices.Contains(s.Deployment.MootFaults, kind)
}

// ListServers returns the host names of the service's real servers.
func (s *Service) ListServers() (names []string) {
	for i := range s.Groups {
		names = append(names, s.Deployment.Groups[i].Nodes...)
	}
	return names
}

// Endpoint is the host name by which clients reach the node.
func (n *Node) Endpoint() string {
	if s := n.Group.Service; s != nil {
		return s.Name
	}
	return n.Name
}

// runServerSetup gives all servers of a group the same disk. The setup knows no other hosts, so specs share its cached result.
func (in *installer) runServerSetup(m *machine, cmd *Command, setup [][]string) error {
	if first := in.groupOf(m.options.Hosts[m.options.Name]).Founders[0]; in.Nodes[first-1].Versions[0] != cmd {
		m.options.Image = in.Nodes[first-1].Versions[0].image
		return nil
	}
	o := in.describeStart(m, cmd)
	o.Hosts = nil
	o.Aliases = nil
	image, err := guest.RunSetup(o, setup, in.builder.Progress)
	failed, known := errors.AsType[*provision.SetupError](err)
	switch {
	case err == nil:
		m.options.Image = image
		return nil
	case !known:
		return in.ErrorAt(cmd.Fields.Program, "%v", err)
	}
	if _, refused := errors.AsType[*provision.ExecError](err); refused {
		return in.ErrorAt(cmd.SetupFields[failed.Index], "%v; the service needs the server and a shell among its files", err)
	}
	if exit, exited := errors.AsType[*provision.ExitError](err); exited && exit.Output != "" {
		return in.ErrorAt(cmd.SetupFields[failed.Index], "%s", joinErrorLines(exit.Output))
	}
	return in.ErrorAt(cmd.SetupFields[failed.Index], "%v", err)
}

// joinErrorLines omits the carets by which psql points into the line above, since an error in a spec is printed on one line.
func joinErrorLines(output string) string {
	lines := collect.Map(strings.Split(output, "\n"), strings.TrimSpace)
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" || line == "^" }), "; ")
}

// serverState is what a run knows of its real servers. Programs and faults wait until all their services are ready.
type serverState struct {
	unready       []*Service
	held          []sim.NodeID // the machines of programs
	completeSetup func()       // nil if a program completes the setup
	variables     map[sim.NodeID][]string
	startupLog    map[*Service][]string
}

// serverTimeout is how long a service may take to become ready.
const serverTimeout = time.Minute

// awaitServers must precede the addition of machines.
func (r *Run) awaitServers() {
	state := &r.servers
	state.unready = slices.DeleteFunc(slices.Clone(r.cluster.Services), func(s *Service) bool { return s.Deployment == nil })
	if len(state.unready) == 0 {
		return
	}
	state.variables = map[sim.NodeID][]string{}
	state.startupLog = map[*Service][]string{}
	r.World.At(r.World.Now().Add(serverTimeout), func() {
		if len(state.unready) > 0 {
			r.abortStartup(state.unready[0], "it is not ready after "+serverTimeout.String())
		}
	})
	r.World.Watch(func(s *sim.Step) {
		if _, ended := s.Payload.(guest.Ended); ended && len(state.unready) > 0 { // only servers have started
			r.abortStartup(r.cluster.groupOf(s.Node).Service, r.Name(s.Node)+" exited during its first start")
		}
	})
}

// abortStartup reports an error in the spec, and no finding: neither a program nor a fault has run yet.
func (r *Run) abortStartup(s *Service, problem string) {
	const maxLines = 8
	log := r.servers.startupLog[s]
	log = log[max(len(log)-maxLines, 0):]
	r.Abort(r.cluster.ErrorAt(s.Field(), "%s; its log ends with:\n    %s", problem, strings.Join(log, "\n    ")))
}

// configureServer keeps a server's output and connections from counting as the application's.
func (r *Run) configureServer(n *nodeState, o *guest.Options) {
	state, s := &r.servers, n.Group.Service
	o.Contact = nil
	o.Line = func(_ sim.Env, line string) {
		n.recordLine(r.Run, line)
		if len(state.unready) > 0 {
			state.startupLog[s] = append(state.startupLog[s], line)
		}
	}
	launch := launcherOf(o, n.Versions[0])
	o.Launch = func(o *guest.Options) *guest.Program {
		program := launch(o)
		o.Env = slices.Concat(o.Env, state.variables[n.ID])
		return program
	}
}

// holdForServers keeps a program from starting until all services are ready.
func (r *Run) holdForServers(id sim.NodeID, cmd *Command, o *guest.Options) {
	state := &r.servers
	if len(state.unready) == 0 {
		return
	}
	state.held = append(state.held, id)
	launch := launcherOf(o, cmd)
	o.Launch = func(o *guest.Options) *guest.Program {
		if len(state.unready) > 0 {
			return nil
		}
		return launch(o)
	}
}

func launcherOf(o *guest.Options, cmd *Command) func(*guest.Options) *guest.Program {
	if o.Launch != nil {
		return o.Launch
	}
	return func(*guest.Options) *guest.Program { return cmd.program.Code }
}

func (r *Run) startService(s *Service, run *service.Run) *service.Instance {
	if s.Deployment == nil {
		return s.Start(run)
	}
	groups := collect.Map(s.Groups, (*Group).IDs)
	instance := s.Deployment.Start(&realserver.Run{Run: run, Supervisor: supervisor{r, s}, Groups: groups})
	newProxy := instance.Node
	booted := map[sim.NodeID]bool{}
	instance.Node = func(id sim.NodeID) sim.Node {
		if booted[id] { // only a plan that was edited by hand does this
			r.Abort(r.cluster.ErrorAt(s.Field(), "the plan crashes %s, which is only a proxy; crash a server, such as %s", r.Name(id), s.ListServers()[0]))
			return realserver.NewProxy(func() {})
		}
		booted[id] = true
		node := newProxy(id)
		if proxy, ok := node.(*realserver.Proxy); ok {
			proxy.Servers = slices.Concat(groups...)
		}
		return node
	}
	return instance
}

// supervisor implements realserver.Supervisor.
type supervisor struct {
	run     *Run
	service *Service
}

func (s supervisor) MarkReady() {
	state, world := &s.run.servers, s.run.World
	i := slices.Index(state.unready, s.service)
	if i < 0 {
		return
	}
	state.unready = slices.Delete(state.unready, i, i+1)
	if len(state.unready) > 0 {
		return
	}
	for _, id := range state.held {
		s.run.wake(id)
	}
	if state.completeSetup != nil {
		world.At(world.Now(), state.completeSetup)
	}
}

func (s supervisor) SetEnv(server sim.NodeID, variables ...string) {
	s.run.servers.variables[server] = variables
}

func (s supervisor) Rebuild(server sim.NodeID) {
	wasUp := s.run.World.Crash(server)
	s.run.Disk(server).Wipe()
	if wasUp {
		s.run.World.Restart(server)
	}
}

func (s supervisor) OrderAppends(server sim.NodeID) { s.run.Disk(server).Control().OrderAppends() }

func (s supervisor) RunOn(proxy sim.NodeID, f func()) {
	world := s.run.World
	world.At(world.Now(), func() { runOnNode(world, proxy, func(sim.Env) { f() }) })
}
