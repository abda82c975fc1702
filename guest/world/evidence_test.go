package world

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
)

// declarations has a spec for each field that declares something which runs could leave unexercised.
var declarations = map[string]string{
	"nodes":     "nodes: 2",
	"groups":    "groups: {a: {}, b: {}}",
	"services":  "nodes: 1\nservices: {s3: {}}",
	"settings":  "nodes: 1\nsettings: {batch: 1..2}",
	"versions":  "nodes: 1\nversions: [., ./next]",
	"upgrade":   "nodes: 1\nupgrade: ./next",
	"operators": "nodes: 1\noperators: {reload: {signal: HUP}}",
	"output":    "nodes: 1\noutput: [{match: elected, role: leader}]",
	"clients":   "nodes: 1\nclients: {model: set}",
	"maelstrom": "nodes: 1\nmaelstrom: echo",
	"sidecars":  "nodes: 1\nsidecars: {cache: redis-server}",
	"workload":  "nodes: 1\nworkload: {program: .}",
}

// withoutEvidence lists the other fields, by the reason why they need no evidence of their own.
var withoutEvidence = map[string]string{
	`"all programs run" fails unless it takes effect`: "program module tags ldflags args env files after ready command native race root image user workdir",
	"it bounds or excuses, and claims no coverage":    "memory limits restart independent_nodes allow_panics tolerates rollback recovery grace_period",
	"the simulation applies it, whatever programs do": "filesystem faults start_time srv",
	"it only adds a route to a target with evidence":  "forward aliases",
	"it has succeeded before the first run begins":    "setup",
	"a spec with it must have an operator that joins": "spares spare_args",
}

func stateEvidenceOf(t *testing.T, spec string) []harness.Evidence {
	t.Helper()
	return describeScenario(mustReadText(t, "program: .\n"+spec)).Evidence
}

func assertStated(t *testing.T, subject string, list []harness.Evidence) {
	t.Helper()
	canFail := slices.ContainsFunc(list, func(e harness.Evidence) bool { return e.Expect != harness.Optionally })
	assert.True(t, canFail, "%s states no evidence that can fail a sweep", subject)
	for _, e := range list {
		assert.NotContains(t, []string{e.Point, e.Summary, e.Detail}, "", subject)
	}
}

func TestEveryFieldStatesItsEvidence(t *testing.T) {
	require.Empty(t, stateEvidenceOf(t, "nodes: 1"), "all evidence below must come from the field")
	exempt := []string{"", "-", ",inline"}
	for _, fields := range withoutEvidence {
		exempt = append(exempt, strings.Fields(fields)...)
	}
	for _, field := range slices.Concat(reflect.VisibleFields(reflect.TypeFor[World]()), reflect.VisibleFields(reflect.TypeFor[Group]())) {
		name := field.Tag.Get("yaml")
		if spec, declares := declarations[name]; declares {
			assertStated(t, name, stateEvidenceOf(t, spec))
		} else {
			assert.Contains(t, exempt, name, "state the field's evidence in Cluster.Describe, and add it to declarations")
		}
	}
}

func TestEveryServiceAndWorkloadStatesItsEvidence(t *testing.T) {
	builtIn := 0
	for _, kind := range service.Kinds() {
		config := kind.NewConfig()
		if reflect.TypeOf(config).Elem().PkgPath() == reflect.TypeFor[World]().PkgPath() { // a test's own
			continue
		}
		opened, err := config.Open(kind.Name)
		require.NoError(t, err)
		assertStated(t, kind.Name, opened.Evidence)
		builtIn++
	}
	assert.GreaterOrEqual(t, builtIn, 2)
	for _, model := range workload.Names() {
		list := stateEvidenceOf(t, "nodes: 1\nclients: {program: ., model: "+model+"}")
		assertStated(t, model, slices.DeleteFunc(list, func(e harness.Evidence) bool { return len(e.Properties) == 0 }))
	}
}

func TestUnexercisedPartsAreNoPass(t *testing.T) {
	const (
		server   = "nodes: 1\nargs: 'listen=:1'\n"
		lateRun  = server + "faults: {calm: 3s, time: 1s, all_end: true}\nworkload: {program: ., args: 'dial=n1:1 %s exit=0'}"
		uploader = "nodes: 1\nservices: {s3: {buckets: [%s]}}\nargs: %s"
	)
	for spec, want := range map[string]string{
		fmt.Sprintf(lateRun, "sleep=5s"): "",
		fmt.Sprintf(lateRun, ""):         "always ended before the first fault",

		fmt.Sprintf(uploader, "logs", "upload=logs"):                    "",
		fmt.Sprintf(uploader, "logs", "upload=lgos"):                    "\nNoSuchBucket lgos (",
		fmt.Sprintf(uploader, "logs, index", "upload=logs upload=idnx"): "no request reached index",

		"upgrade: {args: x}\ngroups: {a: {}}":                         "",
		"upgrade: {args: x}\ngroups: {a: {program: .}}":               "line 2: upgrade: it applies to no node",
		"versions: [., {args: x}]\nnodes: {a: {program: .}}":          "line 2: versions: it applies to no node",
		"groups: {a: {upgrade: {args: x}, nodes: {b: {program: .}}}}": "groups.a.upgrade: it applies to no node",

		server + "clients: {model: set}": "no client ran",
		server + "operators: {compact: {request: POST /compact, port: 2, max_count: 50}}": "every attempt failed:\n",
	} {
		tally := sweepHabits(t, spec, 12)
		require.Empty(t, tally.Findings, spec)
		if want == "" {
			assert.Empty(t, tally.Remarks(), spec)
		} else if assert.Len(t, tally.Gaps(), 1, spec) {
			assert.Contains(t, tally.Gaps()[0].Detail, want)
		}
	}
}

func TestAnUpgradeToTheSameProgramGetsANote(t *testing.T) {
	tally := sweepHabits(t, "nodes: 1\nupgrade: .", 3)
	assert.Equal(t, []string{"the upgrade to version 2 of the cluster changes nothing"}, summaries(tally))
	assert.True(t, tally.AsExpected())
}

func TestFieldsWithoutEffectGetAWarning(t *testing.T) {
	const setting = "nodes: 1\nsettings: {batch: 1..2}\n"
	for spec, want := range map[string]string{
		setting + "args: -n {batch}":                         "",
		setting + "upgrade: {env: {N: '{batch}'}}":           "",
		setting + "clients: {program: ., args: ['{batch}']}": "",
		setting:                                  "settings.batch: no argument",
		setting + "upgrade: {args: ['{bacth}']}": "upgrade.args: {bacth} is passed on literally",
		"groups: {store: {args: ['{stor:{name}:7000}']}}": "{stor:{name}:7000} is passed on literally",
		"args: -v\ngroups: {a: {}}":                       "",
		"args: -v\ngroups: {a: {program: .}}":             "args: it applies to no node",
	} {
		warnings := mustResolve(mustReadText(t, "program: .\n"+spec)).warnings()
		if want == "" {
			assert.Empty(t, warnings, spec)
		} else if assert.NotEmpty(t, warnings, spec) {
			assert.ErrorContains(t, warnings[0], want)
		}
	}
	assert.Equal(t, []string{"the setting batch is unused"}, summaries(sweepHabits(t, setting, 1)))
}
