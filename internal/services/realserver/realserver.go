// Package realserver is the foundation of services that run a real server, such as PostgreSQL. Such a service has groups of native
// nodes, which a spec's resolver adds beside the programs, and model nodes in front of them. The model nodes are proxies: they see the
// protocol, so they can inject its faults, and they never crash. This package knows no protocol.
package realserver

import (
	"io/fs"
	"slices"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// Config is the configuration of a service with real servers. The resolver calls Deploy after Open, whose result describes the
// proxies and needs no Start.
type Config interface {
	service.Config
	// Deploy describes the servers. files takes paths as the spec writes them, so they may be absolute or contain "..".
	Deploy(name string, files fs.FS) (*Deployment, error)
}

// Deployment is the part of a service that runs natively. All runs share it.
type Deployment struct {
	Root, Image string // the service's fields of these names; without either, the binaries are the host's
	Groups      []Group
	// MootFaults are those of the kind that need replicas which this deployment lacks. They are not drawn.
	MootFaults []string
	// Start takes the place of service.Service.Start.
	Start func(r *Run) *service.Instance
}

// Group is a set of servers with one command. It inherits no variables, files or output rules from the spec.
type Group struct {
	Nodes []string // host names
	// Command, Env and Setup may have placeholders, such as {name} and the spec's settings. Setup gets the settings' defaults.
	Command       []string
	Env           map[string]string
	Files         map[string]string // literal contents, by path without the leading slash
	User, Workdir string
	// Setup runs once, on a machine without peers, and is cached. All nodes start with the disk that it leaves.
	Setup []SetupStep
}

// SetupStep is a command that prints nothing but errors. If it fails, its output is reported as an error in the spec.
type SetupStep struct {
	Field   string // relative to the service; empty for the service itself
	Command []string
}

// Run is one run of a deployment.
type Run struct {
	*service.Run
	Supervisor
	Groups [][]sim.NodeID // the servers, as in Deployment.Groups
}

// Supervisor controls the machines of a service.
type Supervisor interface {
	// MarkReady lets programs and faults start, once all services have called it. A server that exits earlier is an error in the spec.
	MarkReady()
	// SetEnv replaces the additional variables, as NAME=value, of a server's later starts.
	SetEnv(server sim.NodeID, variables ...string)
	// Rebuild cuts a server's power, restores the disk that the setup left, and boots it unless a fault keeps it down. It must be
	// called outside any handler, as from World.At.
	Rebuild(server sim.NodeID)
	// OrderAppends keeps crashes from leaving holes in what a server has appended to a file, as ext4 does with data=ordered. A log
	// without checksums needs that. It must be called in a handler of a proxy.
	OrderAppends(server sim.NodeID)
	// RunOn calls f in a handler of a proxy, as soon as possible. It may be called from anywhere.
	RunOn(proxy sim.NodeID, f func())
}

// ProxySuffers is the service.Service.Suffers of proxies: only their links fail.
func ProxySuffers(kind string) bool { return slices.Contains(networkFaults, kind) }

var networkFaults = []string{
	"partition", "isolate", "bridge", "ring", "clog", "swizzle_clog", "lossy", "duplicating", "reordering", "slow", "heavy_tail", "flaky",
}

// IsServer reports whether a node of a spec's run is a service's real server.
func IsServer(r *harness.Run, id sim.NodeID) bool {
	state, ok := r.State.(interface{ IsRealServer(sim.NodeID) bool })
	return ok && state.IsRealServer(id)
}
