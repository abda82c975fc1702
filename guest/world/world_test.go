package world

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/tcp"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

func mustResolve(w *World) *resolver {
	r, err := resolve(w)
	if err == nil {
		err = r.readFiles()
	}
	if err != nil {
		panic(err)
	}
	return r
}

// describeScenario compiles nothing.
func describeScenario(w *World) *harness.Scenario { return mustResolve(w).cluster.Describe(w.Name) }

func (w *World) faultSpace() nemesis.Space { return describeScenario(w).Space }

// names returns the name of each element of a list, or nil if there are none.
func names[T any](list []T, name func(T) string) (all []string) {
	return append(all, collect.Map(list, name)...)
}

func TestWhatAWorldSaysReachesItsNodes(t *testing.T) {
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "kv.conf"), []byte("me = {name}"), 0o644))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "seedbed.yaml"), []byte(`
program: ./kv
args: -id {name} -at {address}:80
env: {LEVEL: info, WHO: "{name}"}
files: {/etc/kv.conf: kv.conf}
memory: 64 MiB
nodes:
  first: {args: [-new, a b], env: {LEVEL: debug}}
  second: {delay: 3s}
`), 0o644))
	w, err := Read(filepath.Join(folder, "seedbed.yaml"))
	require.NoError(t, err)
	nodes := mustResolve(w).cluster.NodeOptions()
	require.Len(t, nodes, 2)
	assert.Equal(t, []string{"kv", "-id", "first", "-at", "10.0.0.1:80", "-new", "a b"}, nodes[0].Args)
	assert.Equal(t, []string{"LEVEL=debug", "WHO=first"}, nodes[0].Env)
	assert.Equal(t, []string{"LEVEL=info", "WHO=second"}, nodes[1].Env)
	assert.Equal(t, map[string]string{"etc/kv.conf": "me = second"}, nodes[1].Files)
	assert.Equal(t, 3*time.Second, nodes[1].Delay)
	assert.Equal(t, int64(64<<20), nodes[0].Memory)
}

// store is a server in Go, on one node, that never fails.
type store map[string][]string

// answer handles "METHOD /key" with a value in the body.
func (s store) answer(r *http.Request, value string) (status int, text string) {
	values, there := s[r.URL.Path]
	switch r.Method {
	case "GET":
		if !there {
			return http.StatusNotFound, ""
		}
		return http.StatusOK, strings.Join(values, " ")
	case "COUNT":
		return http.StatusOK, fmt.Sprint(len(values))
	case "PUT":
		s[r.URL.Path] = []string{value}
	case "APPEND":
		s[r.URL.Path] = append(values, value)
	case "DELETE":
		delete(s, r.URL.Path)
	}
	return http.StatusOK, ""
}

// serve answers with what the store says, but for one in so many answers, which is wrong.
func serve(s store, every int, wrong func(status int, text string) (int, string)) func(sim.NodeID) sim.Node {
	return func(sim.NodeID) sim.Node {
		return sim.Spawn(func(p *sim.Proc) {
			c := tcp.NewClient(p)
			l, err := c.Listen(80)
			if err != nil {
				panic(err)
			}
			for answers := 1; ; answers++ {
				conn, err := c.Accept(l, sim.Forever)
				if err != nil {
					panic(err)
				}
				r, err := http.ReadRequest(bufio.NewReader(conn))
				if err != nil {
					panic(err)
				}
				value, _ := io.ReadAll(r.Body)
				status, text := s.answer(r, string(value))
				if wrong != nil && answers%every == 0 {
					status, text = wrong(status, text)
				}
				response := http.Response{StatusCode: status, ProtoMajor: 1, ProtoMinor: 1, Close: true, Body: io.NopCloser(strings.NewReader(text))}
				_ = response.Write(conn)
				conn.Close()
			}
		})
	}
}

func TestClientsJudgeServers(t *testing.T) {
	testtier.Long(t)
	right := func(status int, text string) (int, string) { return status, text }
	for name, c := range map[string]struct {
		operations map[string]Request
		wrong      func(status int, text string) (int, string)
	}{
		"keys": {
			map[string]Request{"get": {Method: "GET", Path: "/{key}"}, "put": {Method: "PUT", Path: "/{key}"}, "delete": {Method: "DELETE", Path: "/{key}"}},
			func(int, string) (int, string) { return http.StatusNotFound, "" },
		},
		"lists": {
			map[string]Request{"read": {Method: "GET", Path: "/{key}"}, "append": {Method: "APPEND", Path: "/{key}"}},
			func(int, string) (int, string) { return http.StatusOK, "[1]" },
		},
		"set": {
			map[string]Request{"read": {Method: "GET", Path: "/{key}"}, "add": {Method: "APPEND", Path: "/{key}"}},
			func(int, string) (int, string) { return http.StatusOK, `["v999"]` },
		},
		"counter": {
			map[string]Request{"read": {Method: "COUNT", Path: "/{key}"}, "add": {Method: "APPEND", Path: "/{key}"}},
			func(int, string) (int, string) { return http.StatusOK, "1000" },
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := &World{Name: name, Program: "-", Nodes: Count(1), Clients: Clients{Port: 80, Model: name, Operations: c.operations}}
			require.NoError(t, w.Check())
			result := runWithoutFaults(w, serve(store{}, 7, right))
			assert.Equal(t, checkers.Valid, result.Verdict, result.Detail)
			assert.Greater(t, result.Contents.Get("ok"), int64(100))
			assert.Equal(t, checkers.Invalid, runWithoutFaults(w, serve(store{}, 7, c.wrong)).Verdict)
		})
	}
}

// A server that is cut off for good may take each write, and never learn what became of it. The cluster is not to blame while others serve.
func TestClientsLeaveAServerThatOnlyFails(t *testing.T) {
	testtier.Long(t)
	w := &World{Name: "cut off", Program: "-", Nodes: Count(2), Clients: Clients{Port: 80, Operations: map[string]Request{"put": {Method: "PUT", Path: "/{key}"}}}}
	require.NoError(t, w.Check())
	fails := serve(store{}, 1, func(int, string) (int, string) { return http.StatusInternalServerError, "" })
	result := runWithoutFaults(w, func(id sim.NodeID) sim.Node {
		if id == 1 {
			return fails(id)
		}
		return serve(store{}, 1, nil)(id)
	})
	assert.Equal(t, checkers.Valid, result.Verdict, result.Detail)
	assert.Contains(t, runWithoutFaults(w, fails).Detail, "is not served: n1: 500; n2: 500")
}

// scenarioOfServers has servers in Go in place of the world's program, and no faults.
func scenarioOfServers(w *World, servers func(sim.NodeID) sim.Node) *harness.Scenario {
	c := mustResolve(w).cluster
	s := c.Describe(w.Name)
	s.Evidence = nil // only that of the clients applies
	c.Loads[0].Describe(s)
	s.Build = func(r *harness.Run) {
		r.AddServers(servers)
		clients := c.Loads[0].NewDriver(c.NewRun(r))
		if clients.Start == nil {
			return
		}
		served := clients.Start()
		served.Budget = time.Minute
		r.Liveness(clients.Goal, served)
	}
	s.Space.Faults, s.Space.Budget = nil, nemesis.Budget{}
	return s
}

func runWithoutFaults(w *World, servers func(sim.NodeID) sim.Node) harness.Result {
	return scenarioOfServers(w, servers).RunSeed(1, harness.Options{})
}

func TestFaultsThatOutlastTheOthersCanBeLeftOut(t *testing.T) {
	w := &World{Name: "x", Program: "-", Nodes: Count(3)}
	assert.NotZero(t, w.faultSpace().Budget)
	w.Faults.AllEnd = true
	assert.Zero(t, w.faultSpace().Budget)
}

func TestAClusterHasAllOfItsCalm(t *testing.T) {
	w := &World{Name: "calm", Program: "-", Nodes: Count(3)}
	w.Faults.Calm, w.Faults.Time = 30*time.Second, 5*time.Second
	for seed := range uint64(20) {
		p := w.faultSpace().Draw(seed + 1)
		require.Equal(t, 35*time.Second, p.Duration)
		require.NotEmpty(t, p.Faults)
		require.GreaterOrEqual(t, p.Faults[0].At, 30*time.Second)
	}
}

func TestNobodyLeadsWithoutAMajority(t *testing.T) {
	testtier.Long(t)
	lines := []Line{{Match: Pattern{regexp.MustCompile("I lead")}, Never: "nobody leads alone", Excuse: "majority"}}
	for first, want := range map[string]checkers.Verdict{"alone": checkers.Invalid, "n2:7000": checkers.Valid} {
		nodes := []Node{{Name: "n1", Args: Words{first}}, {Name: "n2", Args: Words{"n3:7000"}}, {Name: "n3", Args: Words{"n1:7000"}}}
		w := &World{Name: first, Folder: "testdata/leader", Program: ".", Nodes: nodes, Output: lines}
		s, err := w.Scenario(t.Context(), os.Stderr)
		require.NoError(t, err)
		p := s.Plan(1)
		p.Faults = nil
		r := s.Run(p, harness.Options{})
		assert.Equal(t, want, r.Verdict, r.Detail)
	}
}

// The wait for all programs makes progress as long as one comes up, so that for the workload ends before it.
func TestWhoWaitsInVainIsToldOfAProgramThatDoesNotRun(t *testing.T) {
	testtier.Long(t)
	for want, args := range map[string]Words{
		`\): n2's program exited \d+ times, most recently with code 2: panic: .*index out of range.*; its last output: I lead\ncommand line: leader$`: nil,
		`\): n2's program exited \d+ times, most recently with code 1: .*cannot lead; its last output: I lead\ncommand line: leader fails$`:           {"fails"},
		`\): its last output: I lead$`: {"alone"},
	} {
		w := &World{Name: "down", Folder: "testdata/leader", Program: ".", Recovery: 10 * time.Second, AllowPanics: PanicRules{{}}}
		w.Nodes, w.Workload = []Node{{Name: "n1", Args: Words{"alone"}}, {Name: "n2", Args: args}}, Workload{Program: ".", Args: Words{"alone"}}
		s, err := w.Scenario(t.Context(), os.Stderr)
		require.NoError(t, err)
		p := s.Plan(1)
		p.Faults, p.Core, p.Duration = nil, nil, time.Second
		r := s.Run(p, harness.Options{})
		assert.Equal(t, `eventually "the workload ends"`, r.Property)
		assert.Regexp(t, want, r.Detail)
	}
}

func TestAClientInGo(t *testing.T) {
	w := &World{Name: "go", Program: "-", Nodes: Count(1)}
	w.Clients.Body = func(c *Client) {
		for i := range 3 {
			text := fmt.Sprint(c.Number, i)
			r, err := http.NewRequest("PUT", "http://n1/a", strings.NewReader(text))
			require.NoError(t, err)
			op := c.Proc.Op(checkers.Put{Key: "a", Text: text})
			response, err := c.Do(c.Run.Servers()[0], 80, r, time.Second)
			require.NoError(t, err)
			assert.Equal(t, http.StatusOK, response.Status)
			op.OK(nil)
			c.Sleep(time.Second)
		}
	}
	s := scenarioOfServers(w, serve(store{}, 1, nil))
	s.Linear = checkers.KVModel
	p := s.Plan(1)
	p.Faults = nil
	result := s.Run(p, harness.Options{})
	assert.Equal(t, checkers.Valid, result.Verdict, result.Detail)
	assert.Equal(t, int64(3*p.Clients), result.Contents.Get("ok"))
}
