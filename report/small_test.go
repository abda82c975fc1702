package report_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

func TestAStoryHasEveryFaultAndDeletionOfAShrunkPlan(t *testing.T) {
	testtier.Long(t)
	runs := map[string]*trace.Reader{}
	for _, m := range mistakes {
		if m.file != "olep-transaction-id-forgotten" { // its plan is a seed's, with dozens of faults
			runs[m.file] = inWordsOfToday(t, m.file)
		}
	}
	files, err := filepath.Glob("../docs/plans/*.json")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		data, err := os.ReadFile(file)
		require.NoError(t, err)
		p, err := nemesis.ReadPlan(file, data)
		require.NoError(t, err)
		runs[file] = opened(t, record(t, scenario(t, p.Scenario), p, harness.Options{}))
	}
	faults, deletions := 0, 0
	for name, r := range runs {
		story, err := report.Story(r)
		require.NoError(t, err)
		if len(story) == 0 {
			continue
		}
		var text strings.Builder
		require.NoError(t, report.WriteStory(&text, story))
		h := r.Header()
		last := slices.MaxFunc(story, func(a, b report.Sentence) int { return int(a.Step) - int(b.Step) }).Step
		for _, s := range all(t, r) {
			switch f := trace.ParseFault(s.Text); {
			case s.N > last && (h.Step > 0 || len(h.Ops) > 0):
			case s.Kind == sim.KindFault && !f.Healed:
				faults++
				outage := slices.ContainsFunc(story, func(told report.Sentence) bool {
					return told.At == s.At && (strings.Contains(told.Text, " crashes") || strings.Contains(told.Text, " pauses")) ||
						strings.Contains(told.Text, " at "+s.At.String()) && strings.Contains(told.Text, "; so do")
				})
				assert.True(t, outage || strings.Contains(text.String(), f.Text), "%s: %s is not in\n%s", name, s.Text, &text)
			case s.Kind == sim.KindInvoke && strings.Contains(s.Text, " delete"):
				deletions++
				_, op := s.Operation()
				assert.Contains(t, text.String(), "invokes "+op, name)
			}
		}
	}
	assert.Greater(t, faults, 5)
	assert.Positive(t, deletions)
}

func TestAStoryHasTheFailedOperationsOfAShrunkPlan(t *testing.T) {
	var file bytes.Buffer
	w, err := trace.NewWriter(&file, trace.Header{
		Names: map[sim.NodeID]string{2: "c1"}, Plan: []byte(`{"nodes": 1, "faults": [], "ops": [{"client": 1}]}`),
	})
	require.NoError(t, err)
	for i, s := range []trace.Step{
		step(sim.KindInvoke, 2, "#1 compact"), step(sim.KindReturn, 2, "#1 fail"),
		step(sim.KindInvoke, 2, "#2 probe"), step(sim.KindReturn, 2, "#2 fail"), // not of the plan
		step(sim.KindFact, 1, "Broken"),
	} {
		s.N = uint64(i + 1)
		require.NoError(t, w.Write(&s))
	}
	require.NoError(t, w.Close(trace.Outcome{Property: `always "it works"`, Detail: "it is broken", Step: 5, Node: 1}))
	story, err := report.Story(opened(t, file.Bytes()))
	require.NoError(t, err)
	assert.Regexp(t, `^c1 invokes compact \(#1\), and receives the result.*: failed`, story[0].Text)
	assert.NotContains(t, fmt.Sprint(story), "probe")
}
