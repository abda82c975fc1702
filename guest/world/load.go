package world

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/guest/world/internal/load"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/histories"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// The host names of the machines that run a client program and a workload.
const (
	clientName   = "client"
	workloadName = "workload"
)

const defaultRequestTimeout = 5 * time.Second

// addClients chooses the load that drives the plan's clients. Nothing after it and addWorkload knows which form the spec used.
func (r *resolver) addClients() {
	var chosen cluster.Load
	switch c := r.Clients; {
	case r.Maelstrom.Workload != "":
		chosen = r.resolveMaelstrom()
	case c.Body != nil:
		chosen = load.Body{Run: c.runBody, Declared: r.resolveClients()}
	case c.runWorkload():
		chosen = r.resolveClients()
	default:
		chosen = r.resolveIdleClients()
	}
	r.cluster.Loads = append(r.cluster.Loads, chosen)
}

func (c Clients) runBody(r *harness.Run, p *sim.Proc, client *tcp.Client, number int, ops []nemesis.Op) {
	c.Body(&Client{Client: client, Proc: p, Run: r, Number: number, Ops: ops})
}

// resolveMaelstrom also adapts the cluster to Maelstrom, which has a setup and faults of its own, and workloads that need no messages
// between nodes. Nodes that the spec only counts are called n0, n1, …, as by Maelstrom's --node-count.
func (r *resolver) resolveMaelstrom() cluster.Load {
	c := r.cluster
	c.SkipsTCP = true
	c.Kills = false
	c.Faults.AllEnd = true
	c.Faults.IgnoreSetup = true
	c.Groups[0].Independent = true
	if slices.EqualFunc(r.Nodes, Count(len(r.Nodes)), func(n, counted Node) bool { return n.counted && n.Name == counted.Name }) {
		for i, n := range c.Nodes {
			n.Name = fmt.Sprintf("n%d", i)
		}
	}
	return load.Maelstrom{Test: r.Maelstrom.Test, Nodes: collect.Map(c.Nodes, func(n *cluster.Node) string { return n.Name })}
}

func (r *resolver) resolveIdleClients() cluster.Load {
	e := harness.Evidence{Point: "clients perform operations", Summary: "clients have no operations"}
	switch {
	case reflect.ValueOf(r.Clients).IsZero():
		return load.Idle{}
	case r.Clients.Port == 0:
		e.Detail = r.DescribeField("clients") + ": no client ran; add a port with operations, or a program"
	default: // a first spec often has only the port, and so gets some seeds to try its program with
		e.Expect = harness.InSomeRuns
		e.Detail = r.DescribeField("clients") + ": there is a port but no operations, so no client ran"
	}
	return load.Idle{Evidence: []harness.Evidence{e}}
}

// resolveClients returns nil if the spec has neither operations nor a client program.
func (r *resolver) resolveClients() cluster.Load {
	c := r.Clients
	if !c.runWorkload() {
		return nil
	}
	selection, _ := workload.Select(c.choices()) // checkClients has reported any error
	common := load.Clients{
		Cluster: r.cluster, Servers: r.findClientTarget(), Workloads: selection, Count: c.Count, Rate: c.Rate, Keys: c.Keys,
		Timeout: cmp.Or(c.Timeout, defaultRequestTimeout), Lease: c.Lease, Roaming: c.Sessions == "client",
	}
	if common.Servers != nil {
		common.Servers.MayMigrate = r.hasRealServers()
	}
	if c.hasProgram() {
		return r.resolveClientProgram(common)
	}
	if !c.hasKeys() {
		common.Keys = 1
	}
	requests := map[string]load.Request{}
	for name, q := range c.Operations {
		requests[name] = q.resolve()
	}
	return &load.HTTP{Clients: common, Port: c.Port, Operations: requests, Refused: c.Refused, Absent: c.Absent}
}

func (r Request) resolve() load.Request {
	extract := load.Extract{JSON: r.Extract.JSON, Regexp: r.Extract.Regexp.Regexp, Optional: r.Extract.Optional}
	return load.Request{Method: r.Method, Path: r.Path, Header: r.Header, Body: r.Body, Answer: r.Answer, Extract: extract}
}

func (r *resolver) resolveClientProgram(common load.Clients) cluster.Load {
	c := r.Clients
	l := &load.Program{Clients: common}
	if last := r.cluster.Nodes[len(r.cluster.Nodes)-1]; last.Group.RunsLoad {
		l.Command = last.Versions[0]
	} else {
		l.Bystander = r.addBystander(clientName, "clients.", Version{Program: c.Program, Process: c.Process, Env: c.Env})
		l.Command = l.Bystander.Command
	}
	l.Command.Args = slices.Concat(c.Command[min(1, len(c.Command)):], c.Args)
	l.Command.Env = c.Env // even as a node it inherits none
	l.Command.Verify = l.Verify
	return l
}

// newClientGroup makes the client program's machine a node of the plan, so that faults can target it.
func (r *resolver) newClientGroup() *group {
	g := Group{Name: clientName, Program: r.Clients.Program, Nodes: Nodes{{Name: clientName}}, IndependentNodes: true, Tolerates: "0"}
	g.Process = r.Clients.Process
	if r.Module != "" {
		g.Module = "." // the client is relative to the spec, with or without faults
	}
	if !r.Clients.hasAllFaults() {
		g.Faults.Only = r.Clients.Faults
	}
	return &group{Group: g, path: "clients.", runsLoad: true}
}

func (r *resolver) addBystander(name, prefix string, v Version) *cluster.Bystander {
	v.path = prefix + v.programField()
	v.prefixes = []string{prefix}
	g := &group{Group: Group{Tags: r.Tags, Ldflags: r.Ldflags}, runsLoad: true}
	b := &cluster.Bystander{Name: name, Command: r.resolveCommand(g, v)}
	r.cluster.Bystanders = append(r.cluster.Bystanders, b)
	return b
}

// addWorkload adds the spec's workload, if it has one.
func (r *resolver) addWorkload() error {
	spec := r.Workload
	if !spec.hasProgram() {
		return nil
	}
	b := r.addBystander(workloadName, "workload.", Version{Program: spec.Program, Process: spec.Process, Args: spec.Args, Env: spec.Env})
	b.Autonomous = true
	b.Source.InPlace = true
	l := load.Workload{Cluster: r.cluster, Bystander: b, MayEndEarly: r.Clients.runWorkload() || r.Clients.Body != nil}
	if spec.History == "" {
		r.cluster.Loads = append(r.cluster.Loads, l)
		return nil
	}
	model, err := histories.FindModel(spec.History)
	if err != nil {
		return r.ErrorAt("workload.history", "%v", err)
	}
	options, err := spec.historyOptions(model)
	if err != nil {
		return r.ErrorAt("workload.consistency", "%v", err)
	}
	r.cluster.Loads = append(r.cluster.Loads, load.History{Workload: l, Model: model, Options: options})
	return nil
}

// historyOptions selects the level of the check, by the names that clients.consistency has.
func (l Workload) historyOptions(model *histories.Model) (histories.Options, error) {
	o := histories.Options{Level: checkers.StrictSerializable}
	like := workload.Keys
	switch {
	case l.Consistency == "":
		return o, nil
	case model.HasConsistencyLevels():
		o.Consistency = l.Consistency
	case slices.Contains(model.Options, "level"):
		like = workload.ListAppend
	default:
		return o, fmt.Errorf("the model %s has no levels; remove this", model.Name)
	}
	if _, err := workload.Select(workload.Choices{Models: []string{like.Name}, Levels: []string{l.Consistency}}); err != nil {
		return o, err
	}
	if like == workload.ListAppend {
		o.Level -= checkers.Level(slices.IndexFunc(like.Levels, func(level workload.Level) bool { return level.Name == l.Consistency }))
	}
	return o, nil
}

func (c Clients) runWorkload() bool { return c.hasProgram() || len(c.Operations) > 0 }

func (c Clients) hasAllFaults() bool { return slices.Equal(c.Faults, Words{"all"}) }

// hasKeys is false for a server with a single register, set or counter.
func (c Clients) hasKeys() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(c.Operations)), func(q Request) bool { return q.resolve().Mentions("{key}") })
}

func (c Clients) choices() workload.Choices {
	split := func(list string) []string {
		return strings.FieldsFunc(list, func(c rune) bool { return c == ',' || c == ' ' })
	}
	return workload.Choices{Models: split(c.Model), Operations: slices.Sorted(maps.Keys(c.Operations)), Levels: split(c.Consistency)}
}
