package report_test

import (
	"bytes"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/race"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/scenarios"
)

func millionSteps() (*harness.Scenario, nemesis.Plan, harness.Options) {
	s, err := scenarios.Catalogue().Find("raft/kv")
	if err != nil {
		panic(err)
	}
	return s, longPlan(s, 24_000*time.Second), harness.Options{UntilStep: 1_000_000, MaxSteps: 2_000_000}
}

// panning is how long the page takes from redraw to redraw, all that the browser does included: a median in milliseconds.
const panning = `(async () => {
	const frame = () => new Promise(requestAnimationFrame), times = [];
	for (let n = 0, last = await frame(); n < 50; n++) {
		seedbed.view.pan(n % 20 < 10 ? 0.02 : -0.02);
		const now = await frame();
		times.push(now - last);
		last = now;
	}
	return times.sort((a, b) => a - b)[times.length >> 1];
})()`

// zooms are how many steps are looked at, and how they are drawn.
var zooms = []struct {
	items float64
	mode  string
}{{500_000, "density"}, {100_000, "density"}, {19_500, "arrows"}, {300, "arrows"}}

// middle has so many steps in the middle of the run in sight.
func (p *tab) middle(items float64) {
	p.Helper()
	eval[bool](p, fmt.Sprintf(`(() => {
		const {view, run} = seedbed, a = run.columns.at, middle = Math.floor(run.length / 2), half = %f / 2;
		view.look(a[middle - half], a[Math.min(run.length - 1, middle + half)]);
		return true;
	})()`, items))
	p.drawn()
}

// TestMillionSteps draws a long run. How long that takes is for BenchmarkMillionSteps to tell, since others use the machine.
func TestMillionSteps(t *testing.T) {
	testtier.Nightly(t)
	if testing.Short() || race.On {
		t.Skip("a long run")
	}
	data := million()
	p := newTab(t, "light")
	h := opened(t, data).Header()
	require.Equal(t, uint64(1_000_000), h.Steps)
	require.LessOrEqual(t, len(data), 12_000_000, "bytes of the trace")
	var size bytes.Buffer
	require.NoError(t, report.Write(&size, data, report.About{Title: "long"}))
	require.LessOrEqual(t, size.Len(), 40<<20, "bytes of the page")

	p.open(data, report.About{Title: "long"})
	require.Equal(t, "density", eval[string](p, "document.getElementById('diagram').dataset.mode"))
	require.Greater(t, p.pixels("#overview", "accent"), 100)
	require.Less(t, eval[float64](p, "performance.getEntriesByName('painted')[0].startTime"), eval[float64](p, "performance.getEntriesByName('ready')[0].startTime"),
		"something shows before all is read")
	for _, zoom := range zooms {
		p.middle(zoom.items)
		require.Equal(t, zoom.mode, eval[string](p, "document.getElementById('diagram').dataset.mode"))
		require.InEpsilon(t, zoom.items, p.number("items"), 0.2)
		drawn := eval[int](p, "seedbed.diagram.timings.length")
		eval[float64](p, panning)
		require.GreaterOrEqual(t, eval[int](p, "seedbed.diagram.timings.length"), drawn+40, "each move is drawn")
	}
	require.Greater(t, p.pixels("#diagram", "blue"), 20)
	p.tab("Steps")
	p.choose(1_000_000)
	require.Equal(t, uint64(1_000_000), p.selected())
}

// BenchmarkRecordMillion is a million steps as they are, and recorded.
func BenchmarkRecordMillion(b *testing.B) {
	s, p, o := millionSteps()
	b.Run("unrecorded", func(b *testing.B) {
		for range b.N {
			s.Run(p, o)
		}
	})
	b.Run("recorded", func(b *testing.B) {
		for range b.N {
			_, err := s.Record(p, o, io.Discard)
			require.NoError(b, err)
		}
	})
}

// BenchmarkMillionSteps is the page of a million steps in a browser: when it shows something, when it has read all, how long
// it takes from redraw to redraw while it pans (the slowest of four zooms), and what it weighs.
func BenchmarkMillionSteps(b *testing.B) {
	data := million()
	var size bytes.Buffer
	require.NoError(b, report.Write(&size, data, report.About{Title: "long"}))
	painted, ready, pan := 0.0, 0.0, 0.0
	for range b.N {
		p := newTab(b, "light")
		p.open(data, report.About{Title: "long"})
		painted += eval[float64](p, "performance.getEntriesByName('painted')[0].startTime")
		ready += eval[float64](p, "performance.getEntriesByName('ready')[0].startTime")
		slowest := 0.0
		for _, zoom := range zooms {
			p.middle(zoom.items)
			slowest = max(slowest, eval[float64](p, panning))
		}
		pan += slowest
	}
	b.ReportMetric(painted/float64(b.N), "ms/paint")
	b.ReportMetric(ready/float64(b.N), "ms/read")
	b.ReportMetric(pan/float64(b.N), "ms/redraw")
	b.ReportMetric(float64(size.Len())/(1<<20), "MiB/page")
	b.ReportMetric(float64(len(data))/1e6, "B/step")
}

// longPlan is a plan of a scenario drawn out to a duration: its faults last as long, with more time between them.
func longPlan(s *harness.Scenario, duration time.Duration) nemesis.Plan {
	p := s.Plan(7)
	stretch := duration / p.Duration
	faults := p.Faults
	p.Duration, p.Faults = duration, nil
	for i := range p.Ops {
		p.Ops[i].At *= stretch
	}
	for _, e := range faults {
		if e.Until == nemesis.Forever {
			continue
		}
		length := e.Until - e.At
		if e.At *= stretch; e.Until != 0 {
			e.Until = e.At + length
		}
		p.Faults = append(p.Faults, e)
		if p.Check() != nil { // it contradicts another
			p.Faults = p.Faults[:len(p.Faults)-1]
		}
	}
	return p
}
