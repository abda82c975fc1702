package report_test

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// recordOutput returns a trace of two programs that log a line in each known format, and its log.
func recordOutput(t *testing.T) (data []byte, log []runlog.Entry) {
	samples, err := os.ReadFile("../internal/inspect/logline/testdata/levels.txt")
	require.NoError(t, err)
	var file bytes.Buffer
	w, err := trace.NewWriter(&file, trace.Header{Scenario: "written in Go"})
	require.NoError(t, err)
	n := uint64(0)
	add := func(kind sim.Kind, node sim.NodeID, text string, logs ...trace.Log) {
		n++
		step := sim.Step{N: n, At: clock.Time(time.Duration(n) * time.Second), Kind: kind, Node: node, Incarnation: 1}
		require.NoError(t, w.Write(&trace.Step{Step: step, Text: text, Logs: logs}))
	}
	add(sim.KindBoot, 1, "")
	add(sim.KindBoot, 2, "")
	add(sim.KindFact, 1, "Started{Program:kv}", trace.Log{Node: 1, Text: `<img src=x onerror=alert(1)></script>`}, trace.Log{Node: 1, Text: "create index", Disk: true})
	add(sim.KindTimer, 2, "proc")
	for line := range strings.Lines(string(samples)) {
		if level, text, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " "); level != "#" {
			node := sim.NodeID(1 + n%2)
			add(sim.KindTimer, node, "proc", trace.Log{Node: node, Text: text})
		}
	}
	add(sim.KindFact, 2, `Ended{Code:2 Why:"panic: boom" Exhausted:""}`)
	add(sim.KindFault, sim.Nobody, "Crash{n1}")
	add(sim.KindCrash, 1, "", trace.Log{Node: 1, Text: "index: creation lost, never synced", Disk: true})
	require.NoError(t, w.Close(trace.Outcome{Verdict: "valid"}))
	require.NoError(t, runlog.FromTrace(opened(t, file.Bytes()), func(e runlog.Entry) { log = append(log, e) }))
	return file.Bytes(), log
}

func TestOutputInBrowser(t *testing.T) {
	testtier.Long(t)
	data, log := recordOutput(t)
	p := newTab(t, "light")
	const pane = `[data-name=Output] `
	resize := func(width, height int64) {
		call(p, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: height, DeviceScaleFactor: 1})
		p.drawn()
	}
	set := func(selector, property string) {
		eval[bool](p, fmt.Sprintf(`(e => { e.%s; e.dispatchEvent(new Event("input")); return e.dispatchEvent(new Event("change")); })(document.querySelector(%q))`, property, pane+selector))
	}
	// shows compares all rows with what the logs command selects.
	shows := func(f runlog.Filter) {
		t.Helper()
		want := []string{}
		for _, e := range log {
			if kind := string(e.Kind); f.Accepts(e) {
				if e.Kind == runlog.Output {
					kind = e.Level.String()
				}
				want = append(want, fmt.Sprintf("%d|%s|%s", e.Step, kind, strings.ReplaceAll(logline.TrimTime(e.Text), "\t", "  ")))
			}
		}
		assert.Equal(t, want, eval[[]string](p, `[...document.querySelectorAll("`+pane+`.row:not([hidden])")].map(r => [0, 3, 4].map(n => r.children[n].textContent).join("|"))`))
	}
	p.open(data, report.About{})
	p.tab("Output")
	p.until(`document.querySelector("` + pane + `[role=status]").textContent.endsWith("lines")`)

	for _, width := range []int64{390, 1400} {
		resize(width, 900)
		p.choose(4) // which logged nothing
		assert.Contains(t, p.text(pane+".row[aria-selected=true]:not([hidden])"), "<img src=x")
		p.choose(60)
		assert.Equal(t, "60", p.text(pane+".row[aria-selected=true]:not([hidden]) .n"))
		p.click(pane + ".row[aria-selected=true]:not([hidden]) + .row")
		assert.Equal(t, uint64(61), p.selected())
		assert.True(t, eval[bool](p, "document.documentElement.scrollWidth <= innerWidth"), "the page scrolls sideways at %d pixels", width)
	}

	eval[bool](p, `document.querySelector("`+pane+`.list").style.minHeight = "3000px", true`) // room for all rows
	p.drawn()
	shows(runlog.Filter{})
	set("[name=files]", "checked = true")
	set("[aria-label='least level']", "value = 4")
	set("[aria-label='output of node']", "value = 1")
	shows(runlog.Filter{Files: true, Level: 4, Nodes: []string{"n1"}})
	set("[type=search]", `value = "^(panic|fatal)"`)
	assert.Equal(t, "1 line", p.text(pane+"[role=status]"))
	set("[name=window]", "checked = true")
	eval[bool](p, "seedbed.view.look(0, 10e9), true")
	assert.Equal(t, "0 lines", p.text(pane+"[role=status]"))
	p.tab("Steps")
	p.choose(log[len(log)-1].Step)
	assert.Contains(t, p.text("[data-name=Steps] .row[aria-selected=true]:not([hidden])"), "index: creation lost")
	assert.Contains(t, p.text("#step"), "index: creation lost")
	assert.Zero(t, eval[int](p, "document.images.length"))
}
