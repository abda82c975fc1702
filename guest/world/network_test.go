package world

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster/netfault"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
)

const relayServer = "program: .\ngroups:\n  echo.prod: {args: '-listen {address}:7000'}\n"

var allNodes = nemesis.Target{All: true}

func useRelay(t *testing.T) *specDirectory { return &specDirectory{T: t, path: "testdata/relay"} }

// runDuring has faults last from 1 s to 2 s.
func runDuring(s *harness.Scenario, faults ...nemesis.Fault) *loggedRun {
	plan := planOf(s)
	for _, f := range faults {
		plan.Faults = append(plan.Faults, nemesis.Event{At: time.Second, Until: 2 * time.Second, Fault: f})
	}
	r := new(loggedRun)
	r.Result = s.Run(plan, harness.Options{Observer: r})
	return r
}

func TestEachNetworkFaultFindsItsBug(t *testing.T) {
	testtier.Long(t)
	t.Run("WebAssembly", func(t *testing.T) { checkNetworkFaults(useRelay(t), relayServer) })
	t.Run("native", func(t *testing.T) {
		checkNetworkFaults(useDirectory(t, "testdata/relay"), "native: true\n"+relayServer)
	})
}

func checkNetworkFaults(d *specDirectory, server string) {
	correct := d.mustOpen(server + "  app: {}")
	for _, f := range []nemesis.Fault{
		netfault.SmallSegments{Target: firstNode, Bytes: 1448},
		netfault.ConnectionReset{Target: firstNode},
		netfault.ConnectionDrop{Target: firstNode, Segment: 2},
		netfault.DNSFailure{Target: allNodes},
		netfault.NewAddress{Target: firstNode},
	} {
		kind := nemesis.KindName(f)
		buggy := d.mustOpen(server + "  app: {args: -bug " + kind + "}")
		assert.Equal(d, "valid", runDuring(correct, f).Line(), kind)
		assert.Equal(d, "valid", runDuring(buggy).Line(), kind)
		failed := runDuring(buggy, f)
		assert.Regexp(d, "panic: (no|wrong) response", failed.Detail, kind)
		assert.Equal(d, failed.Hash, runDuring(buggy, f).Hash, kind)
	}
}

func TestKeepAliveEndsADroppedConnectionInTime(t *testing.T) {
	testtier.Long(t)
	const spec = "program: .\nworkload: {program: ., args: -idle}\ngroups:\n  echo.prod: {args: '-listen :7000', faults: {with: [connection_drop]}}"
	r := runDuring(useRelay(t).mustOpen(spec), netfault.ConnectionReset{Target: firstNode}, netfault.ConnectionDrop{Target: firstNode})
	assert.Equal(t, "valid", r.Line())
	assert.Contains(t, r.lines, "read: connection timed out", "the reset was not requested, and so spares the workload")
}

func TestGroupsHaveSRVRecords(t *testing.T) {
	testtier.Long(t)
	const first, second = " db1.prod. %[1]d [10.0.0.2] db1.prod.", " db2.prod. %[1]d [10.0.0.3] db2.prod."
	for field, want := range map[string]string{
		"":                  fmt.Sprintf("record other"+first+"record other"+second+"record raft"+first+"record raft"+second, 80),
		"srv: {raft: 7001}": fmt.Sprintf("record raft"+first+"record raft"+second, 7001),
	} {
		s := useRelay(t).mustOpen(relayServer + "  db.prod: {nodes: 2, args: '-listen :80', " + field + "}\n  app: {args: -lookup DB.prod}")
		for _, r := range []*loggedRun{runDuring(s), runDuring(s, netfault.DNSFailure{Target: firstNode})} {
			lines := slices.DeleteFunc(r.lines, func(line string) bool { return !strings.HasPrefix(line, "record") })
			slices.Sort(lines)
			assert.Equal(t, want, strings.Join(lines, ""))
		}
	}
}

func TestTheCLibrarySeesFailuresAndNewAddresses(t *testing.T) {
	testtier.Long(t)
	if _, err := exec.LookPath("getent"); err != nil {
		t.Skip(err)
	}
	d := useDirectory(t, t.TempDir())
	d.write("ask", "#!/bin/sh\nfor i in 1 2 3; do set -- $(getent ahosts db1.prod); all=$all${1:-failed},; sleep 1.2; done; echo $all; exec sleep 9999")
	s := d.mustOpen("groups: {db.prod: {command: sleep 9999}, app: {command: ./ask, env: {RES_OPTIONS: 'attempts:1'}}}")
	for f, want := range map[nemesis.Fault]string{
		netfault.DNSFailure{Target: allNodes}:                "10.0.0.1,failed,10.0.0.1,",
		netfault.DNSFailure{Target: allNodes, Timeout: true}: "10.0.0.1,failed,10.0.0.1,",
		netfault.NewAddress{Target: firstNode}:               "10.0.0.1,10.1.0.1,10.1.0.1,",
	} {
		assert.Contains(t, runDuring(s, f).lines, want, f)
	}
}

func TestWhichNodesHaveNetworkFaults(t *testing.T) {
	const defaults = "small_segments connection_reset dns_failure"
	for spec, want := range map[string]string{
		"nodes: 2":                  defaults,
		"nodes: 1":                  "small_segments",
		"nodes: 2\nrestart: boot":   "small_segments connection_reset",
		"nodes: 2\nmaelstrom: echo": "",
		"nodes: 2\nfaults: {without: [partition, slow], with: [dns_failure]}":             "dns_failure",
		"groups: {a: {faults: {only: [pause]}}, b: {}}":                                   "",
		"groups: {a: {faults: {without: [partition]}}, b: {}}":                            "small_segments",
		"groups: {a: {faults: {without: [crash]}}, b: {}}\nfaults: {with: [new_address]}": defaults,
	} {
		space := mustReadText(t, "program: .\n"+spec).faultSpace()
		kinds := slices.DeleteFunc(strings.Fields(defaults+" connection_drop new_address"), func(kind string) bool {
			return space.Exempts(kind, 1) || !slices.ContainsFunc(space.Faults, func(k nemesis.FaultKind) bool { return k.Kind == kind })
		})
		assert.Equal(t, want, strings.Join(kinds, " "), spec)
	}
}

func TestNetworkFaultsLeaveTheRestOfAPlanUnchanged(t *testing.T) {
	kinds := []string{netfault.SegmentsKind, netfault.ResetKind, netfault.DNSKind}
	space := mustReadText(t, "program: .\nnodes: 3\nsettings: {a: 1..9}\nfaults: {calm: 5s, with: [stall]}").faultSpace()
	drawn := map[string]bool{}
	for seed := range uint64(40) {
		p := space.Draw(seed)
		require.NoError(t, p.Check())
		require.NoError(t, space.Beyond(p))
		p.Faults = slices.DeleteFunc(p.Faults, func(e nemesis.Event) bool {
			require.GreaterOrEqual(t, e.At, 5*time.Second)
			drawn[nemesis.KindName(e.Fault)] = true
			return slices.Contains(kinds, nemesis.KindName(e.Fault))
		})
		require.Equal(t, space.Without(kinds...).Draw(seed), p)
	}
	for _, kind := range kinds {
		assert.True(t, drawn[kind], kind)
	}
}

func TestStaleAddressesGetAWarning(t *testing.T) {
	warn := func(args string) []error {
		return mustResolve(mustReadText(t, "program: .\ngroups: {db.prod: {}}\nfaults: {with: [new_address]}\nargs: "+args)).warnings()
	}
	assert.Empty(t, warn("-listen {address}:1 -peers {db.prod:{name}:1}"))
	assert.Contains(t, fmt.Sprint(warn("-peers {db.prod:{address}:1}")), "goes stale")
}

func TestInvalidNamesAreRefused(t *testing.T) {
	for group, want := range map[string]string{"a..b: {}": "not a host name", "a.: {}": "not a host name", "a: {srv: {_raft: 1}}": "not a service name"} {
		_, err := readText(t, "program: .\ngroups: {"+group+"}")
		assert.ErrorContains(t, err, want)
	}
}
