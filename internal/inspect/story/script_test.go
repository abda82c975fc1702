package story

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// script is a run of the servers n1 and n2 and the client c1, as the engine would report it.
type script []action

type action func(*recording)

const client sim.NodeID = 3

type recording struct {
	*event.Recorder
	steps uint64
	now   clock.Time
}

func step(kind sim.Kind, node sim.NodeID, payload any) action {
	return func(r *recording) {
		r.steps++
		r.Step(&sim.Step{N: r.steps, At: r.now, Kind: kind, Node: node, Incarnation: 2, Payload: payload})
	}
}

// started and ended stand in for the facts of package guest, and print differently.
type (
	started struct{}
	ended   event.Exit
)

func (started) StartedProgram() string    { return "kv" }
func (e ended) ExitStatus() (int, string) { return e.Code, e.Reason }
func (e ended) IsEndless() bool           { return e.Hang }

func start(node sim.NodeID) action  { return step(sim.KindFact, node, started{}) }
func crash(node sim.NodeID) action  { return step(sim.KindCrash, node, nil) }
func boot(node sim.NodeID) action   { return step(sim.KindBoot, node, nil) }
func inject(f nemesis.Fault) action { return step(sim.KindFault, sim.Nobody, f) }
func heal(f nemesis.Fault) action   { return inject(nemesis.Healed{Fault: f}) }

func exit(node sim.NodeID, code int, reason string) action {
	return step(sim.KindFact, node, ended{Code: code, Reason: reason})
}

func sleep(d time.Duration) action {
	return func(r *recording) {
		r.now = r.now.Add(d)
		step(sim.KindTimer, 1, nil)(r)
	}
}

func output(node sim.NodeID, lines ...string) action {
	return func(r *recording) {
		for _, line := range lines {
			r.Log(node, line)
		}
	}
}

var (
	n1         = nemesis.Target{Node: 1}
	n2         = nemesis.Target{Node: 2}
	noProgress = trace.Outcome{Property: `eventually "served"`}
)

type proposalCase struct {
	script  script // follows the starts of n1 and n2, which are steps 1 and 2
	plan    string // more fields of its JSON form
	outcome trace.Outcome
	want    []string // see formatProposals
}

func (c proposalCase) record(t *testing.T) *trace.Reader {
	var file bytes.Buffer
	recorder, err := event.NewRecorder(&file, trace.Header{
		Scenario: "kv", Plan: []byte(`{` + c.plan + `"nodes": 2}`), Names: map[sim.NodeID]string{client: "c1"},
	})
	require.NoError(t, err)
	r := &recording{Recorder: recorder}
	for _, act := range append(script{start(1), start(2)}, c.script...) {
		act(r)
	}
	if c.outcome.Property == "" {
		c.outcome.Property = `always "safe"`
	}
	require.NoError(t, r.Close(c.outcome))
	return openTrace(t, file.Bytes())
}

func openTrace(t *testing.T, file []byte) *trace.Reader {
	r, err := trace.Open(bytes.NewReader(file), int64(len(file)))
	require.NoError(t, err)
	return r
}

func readTrace(t *testing.T, recorded *trace.Reader) *run {
	r, err := readRun(Input{Trace: recorded})
	require.NoError(t, err)
	return r
}

// checkProposals checks what a source proposes in each case, and that it proposes the same events if all messages are reworded.
func checkProposals(t *testing.T, propose func(*run) []Event, cases map[string]proposalCase) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			recorded := c.record(t)
			events := propose(readTrace(t, recorded))
			assert.Equal(t, c.want, formatProposals(events))
			assert.Equal(t, omitTexts(events), omitTexts(propose(readTrace(t, reword(t, recorded)))), "after rewording")
		})
	}
}

// formatProposals returns the priority, nodes and text of each event.
func formatProposals(events []Event) (rows []string) {
	names := []string{background: "background", plausible: "plausible", likely: "likely", essential: "essential"}
	for _, e := range events {
		rows = append(rows, fmt.Sprintf("%s %v %s", names[e.priority], e.Nodes, e.Text))
	}
	return rows
}

func omitTexts(events []Event) []Event {
	for i := range events {
		events[i].Text = ""
	}
	return events
}

// verbatim is a payload that a trace does not quote.
type verbatim string

func (v verbatim) String() string { return string(v) }

var labelValue = regexp.MustCompile(`"(?:label|trigger)":"[^"]*`)

// reword returns the trace that a build would write in which faults, typed facts and file operations have other messages.
func reword(t *testing.T, original *trace.Reader) *trace.Reader {
	var file bytes.Buffer
	r, err := trace.NewRecorder(&file, original.Header())
	require.NoError(t, err)
	for e, err := range event.Read(original) {
		require.NoError(t, err)
		e.Payload = verbatim(e.Text)
		if e.Data != (event.Data{}) {
			e.Payload = verbatim("now " + strings.ToUpper(e.Text))
		}
		r.Step(&e.Step.Step)
		for _, l := range e.Logs {
			if l.Disk {
				r.ObserveFile(l.Node, fileop.Event{Op: "TOUCH"})
			} else {
				r.Log(l.Node, l.Text)
			}
		}
	}
	for i := range original.Attachments() {
		records, err := original.Attachment(i)
		require.NoError(t, err)
		r.Attach(labelValue.ReplaceAllFunc(records, bytes.ToUpper)) // JSON's names match in any case
	}
	require.NoError(t, r.Close(original.Header().Outcome))
	return openTrace(t, file.Bytes())
}
