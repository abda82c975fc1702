package story

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// proposeCommonLines assumes that passing runs log all the same errors.
func proposeCommonLines(r *run) []Event {
	return r.proposeLogLines(runlog.Unusual{Passing: 1}, r.proposeDiskErrors())
}

func thrice(node sim.NodeID, line string) action { return output(node, line, line, line) }

func TestLogLines(t *testing.T) {
	checkProposals(t, proposeCommonLines, map[string]proposalCase{
		"the first error after a disk error": {
			script: script{
				output(1, "ERROR before"), failSync(1, "b"), output(2, "ERROR peer"),
				output(1, "INFO busy", "ERROR flush", "ERROR later"),
			},
			want: []string{"likely [n1] logs: ERROR flush"},
		},
		"errors that persist without progress": {
			outcome: noProgress,
			script:  script{thrice(1, "ERROR old"), sleep(20 * time.Second), thrice(1, "ERROR stuck"), output(1, "ERROR once")},
			want:    []string{"likely [n1] logs: ERROR stuck (3 times until 20.000s)"},
		},
		"except by or about a node that never recovers": {
			outcome: noProgress,
			plan:    `"core": [1],`,
			script:  script{thrice(2, "ERROR stuck"), thrice(1, "ERROR dial 10.0.0.2")},
		},
		"new errors just before the violation": {
			outcome: trace.Outcome{Detail: `n1 printed "ERROR bad"`},
			script: script{
				output(1, "ERROR usual"), inject(isolate1), output(1, "ERROR old"), sleep(2 * time.Second),
				output(2, "ERROR peer"), output(1, "ERROR usual", "ERROR new", "ERROR bad"),
			},
			want: []string{"plausible [n1] logs: ERROR new"},
		},
		"a line that the spec gives a meaning": {
			script: script{output(1, "elected", "idle"), step(sim.KindFact, 1, verbatim("elected"))},
			want:   []string{"background [n1] logs: elected"},
		},
	})
}

func TestUnusualLines(t *testing.T) {
	lines := []string{"ERROR rare", "ERROR connection refused", "ERROR induced"}
	var all []runlog.UnusualLine
	for _, text := range lines {
		all = append(all, runlog.UnusualLine{Entry: runlog.Entry{Text: text}, Template: logline.Template(text)})
	}
	r := readTrace(t, proposalCase{script: script{output(1, lines...)}}.record(t))
	assert.Equal(t, []string{"likely [n1] logs: ERROR rare (in no passing run)", "background [n1] logs: ERROR induced"},
		formatProposals(r.proposeLogLines(runlog.Unusual{Passing: 1, Lines: all[:2], Induced: all[2:]}, nil)))
	assert.Len(t, r.proposeLogLines(runlog.Unusual{}, nil), 3, "without a passing run, any error may matter")
}

func TestViolation(t *testing.T) {
	checkProposals(t, (*run).proposeViolation, map[string]proposalCase{
		"a short line is in the detail by chance": {
			outcome: trace.Outcome{Detail: "a key is lost"},
			script:  script{output(1, "key")},
			want:    []string{"essential [] the violation, found at the end of the run"},
		},
		"lines of two nodes conflict": {
			outcome: trace.Outcome{Detail: `"leader" by n1 contradicts "leader" by n2`},
			script:  script{output(1, "leader"), output(2, "leader")},
			want:    []string{"essential [n2] the violation is logged", "essential [n1] logs its line that the violation quotes"},
		},
		"one quotation is no conflict": {
			outcome: trace.Outcome{Detail: `n2 printed "n1 leads"`},
			script:  script{output(1, "n1 leads"), output(2, "n1 leads")},
			want:    []string{"essential [n2] the violation is logged"},
		},
		"the reason for a lack of progress": {
			outcome: trace.Outcome{Property: noProgress.Property, Detail: "n1: cannot open the store"},
			script:  script{output(1, "cannot open the store")},
			want:    []string{"essential [] the violation: there is still no progress", "essential [n1] logs: cannot open the store"},
		},
	})
}
