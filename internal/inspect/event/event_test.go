package event_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/contract/preemptplan"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

var header = trace.Header{Names: map[sim.NodeID]string{2: "store"}}

type recorder interface {
	sim.Observer
	fileop.Observer
	Close(trace.Outcome) error
}

func open(t *testing.T, file *bytes.Buffer) *trace.Reader {
	r, err := trace.Open(bytes.NewReader(file.Bytes()), int64(file.Len()))
	require.NoError(t, err)
	return r
}

// record returns the events of a run: from typed records, or from text alone, as earlier releases wrote it.
func record(t *testing.T, typed bool, run func(recorder)) (events []event.Event) {
	var file bytes.Buffer
	full, err := event.NewRecorder(&file, header)
	require.NoError(t, err)
	var r recorder = full.Recorder
	if typed {
		r = full
	}
	run(r)
	require.NoError(t, r.Close(trace.Outcome{}))
	for e, err := range event.Read(open(t, &file)) {
		require.NoError(t, err)
		events = append(events, e)
	}
	return events
}

type verbatim string

func (v verbatim) String() string { return string(v) }

// The texts are those of released traces, and must not be updated.
func TestPayloadsAndOldTextsYieldTheSameEvents(t *testing.T) {
	store := []sim.NodeID{2}
	crash := nemesis.Crash{Target: nemesis.Target{Node: 2}}
	for text, c := range map[string]struct {
		payload any
		want    event.Data
	}{
		`Started{Program:"my kv"}`: {guest.Started{Program: "my kv"}, event.Data{Start: &event.Start{Program: "my kv"}}},
		`Ended{Code:2 Why:"panic: \"a\"" Exhausted:""}`: {
			guest.Ended{Code: 2, Why: `panic: "a"`}, event.Data{Exit: &event.Exit{Code: 2, Reason: `panic: "a"`}},
		},
		`Ended{Code:137 Why:spins Exhausted:calls}`: {
			guest.Ended{Code: 137, Why: "spins", Exhausted: "calls"}, event.Data{Exit: &event.Exit{Code: 137, Reason: "spins", Hang: true}},
		},
		`Preempted{Switch:"at a.go:1"}`: {preemptplan.Preempted{Switch: "at a.go:1"}, event.Data{Switch: &event.Switch{Label: "at a.go:1"}}},
		`Served{Put b/k If-None-Match:* from n1: 200; fault: its condition is ignored}`: {
			objectstore.Served{
				Client: 1, Effect: objectstore.IgnoredConditions, Response: &objectstore.Response{Status: 200},
				Request: &objectstore.Request{Op: "Put", Bucket: "b", Key: "k", Conditions: objectstore.Conditions{IfNoneMatch: "*"}},
			},
			event.Data{Request: &event.ObjectRequest{
				Label: "Put b/k If-None-Match:* from n1: 200; fault: its condition is ignored", Object: "b/k", Client: 1, Faulted: true,
			}},
		},
		`Healed Crash{store} is moot: store is up`: {
			nemesis.Moot{Of: nemesis.Healed{Fault: crash}, Why: "n2 is up"},
			event.Data{Fault: &event.Fault{Kind: event.Crash, Label: "Crash{store}", Nodes: store, Healed: true, Moot: true}},
		},
		`Pause{store before effect 1}`: {
			nemesis.Pause{Target: crash.Target, Effect: 1},
			event.Data{Fault: &event.Fault{Kind: event.Pause, Label: "Pause{store before effect 1}", Nodes: store, Armed: true}},
		},
		`Partition{n1|store}`: {
			nemesis.Partition{Groups: [][]sim.NodeID{{1}, store}},
			event.Data{Fault: &event.Fault{Kind: "Partition", Label: "Partition{n1|store}", Nodes: []sim.NodeID{1, 2}}},
		},
		`Clog{all}`:    {nemesis.Clog{}, event.Data{Fault: &event.Fault{Kind: "Clog", Label: "Clog{all}", All: true}}},
		`Clog{leader}`: {nemesis.Clog{Role: "leader"}, event.Data{Fault: &event.Fault{Kind: "Clog", Label: "Clog{leader}"}}},
	} {
		kind := sim.KindFact
		if c.want.Fault != nil {
			kind = sim.KindFault
		}
		for typed, payload := range map[bool]any{true: c.payload, false: verbatim(text)} {
			events := record(t, typed, func(r recorder) { r.Step(&sim.Step{N: 1, Kind: kind, Payload: payload}) })
			assert.Equal(t, c.want, events[0].Data, "%s, typed: %t", text, typed)
		}
	}
}

type misleading struct{ nemesis.Target }

func (misleading) String() string { return "Healed Crash{n3} is moot: all" }

func TestWordingMeansNothingInNewTraces(t *testing.T) {
	events := record(t, true, func(r recorder) {
		r.Step(&sim.Step{N: 1, Kind: sim.KindFact, Payload: verbatim(`Ended{Code:137 Why:""}`)})
		r.Step(&sim.Step{N: 2, Kind: sim.KindFault, Payload: misleading{nemesis.Target{Node: 1}}})
	})
	assert.Zero(t, events[0].Data)
	assert.Equal(t, &event.Fault{Kind: "misleading", Label: misleading{}.String(), Nodes: []sim.NodeID{1}}, events[1].Fault)
}

// Each step exceeds the quota of file events, and together they fill several attachments.
func TestFileEventsStayWithTheirLines(t *testing.T) {
	loss := fileop.Event{Op: fileop.Write, Path: "a", Bytes: 1, Lost: true, Why: fileop.NeverSynced}
	run := func(r recorder) {
		for n := range uint64(20) {
			r.Step(&sim.Step{N: n + 1, Kind: sim.KindTimer, Node: 1})
			r.ObserveFile(1, fileop.Event{Op: fileop.Create, Path: "not UTF-8: \xff"})
			r.Log(1, "remove a")
			for i := range 140 {
				r.ObserveFile(1, fileop.Event{Op: fileop.Remove, Path: fmt.Sprintf("%d/%0100d", n, i)})
			}
			r.ObserveFile(1, loss)
		}
	}
	events := record(t, true, run)
	require.Equal(t, record(t, false, run), events)
	assert.Nil(t, events[19].Files[1])
	assert.Equal(t, []*fileop.Event{{}, &loss}, events[19].Files[128:])
}

func TestDamagedRecordsAreAnError(t *testing.T) {
	var file bytes.Buffer
	r, err := trace.NewRecorder(&file, header)
	require.NoError(t, err)
	r.Step(&sim.Step{N: 1, Kind: sim.KindFault})
	r.Attach([]byte(`{"step": "one"}`))
	require.NoError(t, r.Close(trace.Outcome{}))
	var last error
	for _, err := range event.Read(open(t, &file)) {
		last = err
	}
	assert.ErrorContains(t, last, "trace is corrupt in the events from step 1")
}

// The strings are those of released traces and findings.
func TestStoredStringsAreDecoded(t *testing.T) {
	assert.Equal(t, unwind.Stack{{File: "file.go", Line: 7}, {File: "wal.go", Line: 41}}, event.DecodeSite("file.go:7 ← wal.go:41"))

	cited := event.Citation{Step: 12, Text: "c1 produces v1"}
	assert.Equal(t, "\n  step 12: c1 produces v1", cited.Encode())
	assert.Equal(t, []event.Citation{cited}, event.DecodeCitations("lost at  step 3: v1"+cited.Encode()+"\n  (and 2 more)"))

	assert.Equal(t, nemesis.Baseline{Property: `always "a: b"`, Symptom: "key #: lost"}, event.DecodeSignature(`always "a: b": key #: lost`))
	assert.Zero(t, event.DecodeSignature(`unknown: always "a"`))

	const symptom = "panic in main.put (main.go:9), stack 0badf00d"
	assert.True(t, event.IsSameSymptom(symptom, "panic in main.put (main.go:12), stack 12345678"))
	assert.False(t, event.IsSameSymptom(symptom, "panic in main.get (main.go:9), stack 0badf00d"))
}
