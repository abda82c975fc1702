package harness_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios"
)

func named(name string) *harness.Scenario {
	return &harness.Scenario{Name: name, Doc: "It has a name.", Build: func(*harness.Run) {}}
}

func names(list []*harness.Scenario) []string {
	var names []string
	for _, s := range list {
		names = append(names, s.Name)
	}
	return names
}

func TestRegistry(t *testing.T) {
	r := harness.NewRegistry(named("raft/log"), named("raft"), named("raft/kv"), named("rafting/x"), named("a"))
	require.Equal(t, []string{"a", "raft", "raft/kv", "raft/log", "rafting/x"}, names(r.All()))

	s, err := r.Find("raft/kv")
	require.NoError(t, err)
	require.Equal(t, "raft/kv", s.Name)
	_, err = r.Find("raft/")
	require.EqualError(t, err, `unknown scenario "raft/": choose from a, raft, raft/kv, raft/log, rafting/x`)

	for _, c := range []struct{ ask, get []string }{
		{nil, []string{"a", "raft", "raft/kv", "raft/log", "rafting/x"}},
		{[]string{"raft/kv"}, []string{"raft/kv"}},
		{[]string{"raft"}, []string{"raft", "raft/kv", "raft/log"}},
		{[]string{"raft/"}, []string{"raft/kv", "raft/log"}},
		{[]string{"rafting", "a"}, []string{"rafting/x", "a"}},
		{[]string{"raft/log", "raft", "raft/log"}, []string{"raft/log", "raft", "raft/kv"}},
	} {
		got, err := r.Match(c.ask...)
		require.NoError(t, err)
		require.Equal(t, c.get, names(got), "%v", c.ask)
	}
	_, err = r.Match("a", "raf")
	require.EqualError(t, err, `unknown scenario "raf": choose from a, raft, raft/kv, raft/log, rafting/x`)
	_, err = harness.NewRegistry().Find("a")
	require.EqualError(t, err, `unknown scenario "a": choose from none`)
}

func TestRegistryRefuses(t *testing.T) {
	require.PanicsWithValue(t, "harness: duplicate scenario name a", func() { harness.NewRegistry(named("a"), named("b"), named("a")) })
	long := named("a")
	long.Tail = 2_000_000 * time.Hour
	require.PanicsWithValue(t, "harness: a: Tail: 2000000h0m0s is not in the range [0s, 24h0m0s]", func() { harness.NewRegistry(long) })
	for _, spoil := range []func(s *harness.Scenario){
		func(s *harness.Scenario) { s.Name = "" },
		func(s *harness.Scenario) { s.Doc = "" },
		func(s *harness.Scenario) { s.Build = nil },
	} {
		s := named("a")
		spoil(s)
		require.Panics(t, func() { harness.NewRegistry(s) })
	}
}

// The registry does not change with the list it was made of.
func TestRegistryIsItsOwn(t *testing.T) {
	list := []*harness.Scenario{named("b"), named("a")}
	r := harness.NewRegistry(list...)
	require.Equal(t, []string{"b", "a"}, names(list))
	list[0] = named("z")
	require.Equal(t, []string{"a", "b"}, names(r.All()))
}

// A name may say more than the scenario: another mix of faults, another size.
func TestVariants(t *testing.T) {
	r := scenarios.Catalogue()
	fixed, err := r.Find("raft/kv@fixed@4")
	require.NoError(t, err)
	require.Equal(t, "raft/kv@fixed@4", fixed.Name)
	p := fixed.Plan(7)
	require.Equal(t, "raft/kv@fixed@4", p.Scenario)
	require.Equal(t, 4, p.Nodes)
	kv, err := r.Find("raft/kv")
	require.NoError(t, err)
	require.True(t, kv.Space.Swarm)
	require.False(t, fixed.Space.Swarm)

	// A fixed mix has as many faults as the swarm, on average, but plans are more alike.
	var swarm, mixed, all int
	everything, err := r.Find("raft/kv@all")
	require.NoError(t, err)
	fixed, err = r.Find("raft/kv@fixed")
	require.NoError(t, err)
	for seed := range uint64(300) {
		swarm += len(kv.Plan(seed).Faults)
		mixed += len(fixed.Plan(seed).Faults)
		all += len(everything.Plan(seed).Faults)
	}
	require.InEpsilon(t, swarm, mixed, 0.1)
	require.Greater(t, all, swarm*3/2)

	large, err := r.Find("raft/kv@operations=900@clients=2x@duration=1m30s@nodes=7")
	require.NoError(t, err)
	p = large.Plan(7)
	require.Equal(t, "raft/kv@operations=900@clients=2x@duration=1m30s@nodes=7", p.Scenario)
	require.Len(t, p.Ops, 900)
	require.Equal(t, 90*time.Second, p.Duration)
	require.Equal(t, 7, p.Nodes)
	require.Equal(t, nemesis.Range[int]{Min: 2 * kv.Space.Clients.Min, Max: 2 * kv.Space.Clients.Max}, large.Space.Clients)

	list, err := r.Match("raft@5", "raft/kv@5")
	require.NoError(t, err)
	require.Len(t, list, 10, "each once")
	require.Equal(t, "raft/deposed@5", list[0].Name)

	for name, want := range map[string]string{
		"raft/kv@":          `unknown variant "" of raft/kv: use fixed, all, or a number of nodes`,
		"raft/kv@most":      `unknown variant "most" of raft/kv`,
		"raft/kv@0":         "raft/kv@0: 0 is not in the range from 1 to 1048576",
		"raft/kv@fixed@all": "raft/kv@fixed does not use swarm testing",
		"raft/kw@5":         `unknown scenario "raft/kw"`,

		"raft/kv@size=9":               `unknown variant "size=9" of raft/kv`,
		"raft/kv@fixed=9":              `unknown variant "fixed=9" of raft/kv`,
		"raft/kv@operations":           `unknown variant "operations" of raft/kv`,
		"raft/kv@operations=":          `raft/kv@operations=: "" is not a number of operations, nor a factor such as 10x`,
		"raft/kv@operations=many":      `"many" is not a number of operations, nor a factor such as 10x`,
		"raft/kv@operations=0x":        `"0x" is not a valid factor; want one such as 10x`,
		"raft/kv@operations=1.5x":      `"1.5x" is not a valid factor; want one such as 10x`,
		"raft/kv@operations=-1":        "-1 is not in the range from 0 to 500000",
		"raft/kv@operations=10000x":    "10000 times 150 exceeds the maximum, 500000",
		"raft/kv@clients=0":            "0 is not in the range from 1 to 1048576",
		"raft/kv@duration=90":          `"90" is not a duration such as 5m, nor a factor such as 10x`,
		"raft/kv@duration=25h":         "25h0m0s is not in the range from 1ms to 24h0m0s",
		"raft/election@operations=10x": "raft/election@operations=10x: the scenario has no client operations",
	} {
		_, err := r.Find(name)
		require.ErrorContains(t, err, want)
		_, err = r.Match(name)
		require.ErrorContains(t, err, want)
	}
}

func TestALongListOfScenariosIsNarrowed(t *testing.T) {
	list := []*harness.Scenario{named("raft/kv"), named("raft/log")}
	for i := range 30 {
		list = append(list, named("gossip/x"+strconv.Itoa(i)))
	}
	r := harness.NewRegistry(list...)
	_, err := r.Find("raft/vk")
	require.EqualError(t, err, `unknown scenario "raft/vk": choose from raft/kv, raft/log`)
	_, err = r.Find("rafd/kv")
	require.EqualError(t, err, `unknown scenario "rafd/kv": choose from the families gossip, raft`)
}
