package world

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// sink is a service that uses only the public interface, as one of another module would. It supports no request.
type sink struct {
	Nodes  int           `yaml:"nodes" range:"1..3" spec:"short"`
	Modes  []string      `yaml:"modes" choices:"fast slow"`
	Linger time.Duration `yaml:"linger"`
}

func init() {
	service.Register(service.Kind{Name: "sink", NewConfig: func() service.Config { return &sink{Nodes: 1} }})
}

func (c *sink) Open(name string) (*service.Service, error) {
	if c.Linger > time.Minute {
		return nil, service.Errorf("linger", "is longer than a minute")
	}
	s := &service.Service{Aliases: []string{"*." + name}, Env: map[string]string{"SINK": name, "OWN": name}, Tolerates: c.Nodes - 1}
	for i := range c.Nodes {
		s.Nodes = append(s.Nodes, fmt.Sprint(name, i+1))
	}
	s.Suffers = func(kind string) bool { return kind != "pause" }
	s.Start = func(r *service.Run) *service.Instance {
		return &service.Instance{Node: func(sim.NodeID) sim.Node { return &sinkNode{run: r} }}
	}
	return s, nil
}

type sinkNode struct {
	run    *service.Run
	server *service.Server
}

func (n *sinkNode) Start(env sim.Env) {
	n.server = service.Listen(env, 80, func(c *service.Conn) func() {
		return func() {
			if line, _, whole := strings.Cut(string(c.Input()), "\n"); whole {
				n.run.Unsupported(line)
				c.Close()
			}
		}
	})
}

func (n *sinkNode) Receive(_ sim.Env, from sim.NodeID, msg sim.Message) { n.server.Receive(from, msg) }
func (n *sinkNode) Timeout(_ sim.Env, t sim.Timer)                      { n.server.Timeout(t) }

func TestProgramsReachAService(t *testing.T) {
	testtier.Long(t)
	s := openFleet(t, "nodes: 2\nargs: -peers {store:{name}} -look-up a.b.store\nservices: {store: {kind: sink, nodes: 2}}")
	r, lines := runLogged(t, s, planOf(s))
	assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)
	assertInOrder(t, lines, "n1: starts on an empty disk with -peers store1,store2 -look-up a.b.store", "n1: found [10.0.0.3 10.0.0.4]")
	remarks := s.RemarksOn(&r)
	require.Len(t, remarks, 1)
	assert.Contains(t, remarks[0].Detail, "store: PING 1 (")

	for seed := range uint64(3) {
		require.NoError(t, s.Check(s.Plan(seed)))
		r := s.RunSeed(seed, harness.Options{})
		assert.Equal(t, checkers.Valid, r.Verdict, r.Detail)
	}
	exempt := slices.DeleteFunc(nemesis.FaultNames(), func(kind string) bool { return !s.Space.Exempts(kind, 3) })
	assert.Equal(t, []string{"dns_failure", "kill", "pause", "stop"}, exempt)
}

func TestAnUnusedServiceFailsTheSweep(t *testing.T) {
	testtier.Long(t)
	s := openFleet(t, "nodes: 1\nservices: {sink: }")
	r, _ := runLogged(t, s, planOf(s))
	remarks := s.RemarksOn(&r)
	require.Len(t, remarks, 1)
	assert.True(t, remarks[0].Fails)
}

func TestServiceSettingsAreDecoded(t *testing.T) {
	w := mustReadText(t, head+"env: {OWN: mine}\nservices: {sink: 3, other: {kind: sink, modes: slow, linger: 2s}}")
	assert.Equal(t, &sink{Nodes: 3}, w.Services[0].Config)
	assert.Equal(t, &sink{Nodes: 1, Modes: []string{"slow"}, Linger: 2 * time.Second}, w.Services[1].Config)
	env := mustResolve(w).cluster.NodeOptions()[0].Env
	assert.Equal(t, []string{"OWN=mine", "SINK=sink"}, env)
}

func TestServiceErrorsHavePositions(t *testing.T) {
	for text, want := range map[string]string{
		"snik: {}":                        `line 4: services.snik: there is no kind "snik"`,
		"sink:\n    nodes: 4":             `line 5: services.sink.nodes: "4" is not a whole number from 1 to 3`,
		"sink:\n    linger: 2m":           "line 5: services.sink.linger: is longer than a minute",
		"sink: {node: 1}":                 "unknown field; the fields here are nodes, modes, linger, aliases, kind, faults",
		"sink: {modes: [quick]}":          `services.sink.modes[0]: "quick" is not one of fast, slow`,
		"n: {kind: sink}":                 "services.n: the host name n1 is taken",
		"sink: {faults: {with: [pause]}}": "pause never strikes a service of the kind sink",
	} {
		_, err := readText(t, head+"services:\n  "+text)
		assert.ErrorContains(t, err, want)
	}
}

func TestKafkaSettingsAreValidated(t *testing.T) {
	for text, want := range map[string]string{
		"topics: {a: {replicas: 4}}":              "topics.a.replicas: 4 replicas need as many brokers",
		"min_insync_replicas: 4":                  "min_insync_replicas: must be at most",
		"min_session_timeout: 1h":                 "min_session_timeout: must be at most",
		"sasl: {users: {}}":                       "sasl.users: no client could authenticate",
		"topics: {a b: 1}":                        "topics.a b: a topic's name has",
		"topics: {a: {feed: {value: 'x{id}'}}}":   "topics.a.feed.value: {id} is not a placeholder",
		"pipelines: [{from: a}]":                  "pipelines[0].to: missing",
		"pipelines: [{from: a, to: a}]":           "pipelines[0].to: each record would be its own effect",
		"pipelines: [{from: a, to: {log: done}}]": "pipelines[0].to: done needs a group",
		"pipelines: [{from: a, to: {log: '('}}]":  `pipelines[0].to.log: "(" is not a regular expression`,
	} {
		_, err := readText(t, head+"services:\n  kafka:\n    "+text)
		assert.ErrorContains(t, err, "line 5: services.kafka."+want)
	}
	_, err := readText(t, head+"faults: {with: [kafka_retention]}")
	assert.ErrorContains(t, err, "kafka_retention needs a service of the kind kafka")
}
