package report_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Scorch is a fault of a kind that only this test knows.
type Scorch struct {
	nemesis.Target
	By   []sim.NodeID
	Rate sim.PPM
}

func (f Scorch) String() string { return fmt.Sprintf("Scorch{%s by %v}", f.Target, f.By) }

func init() {
	nemesis.Register(nemesis.Kind[Scorch]{
		Name: "scorch",
		Fields: func(f *Scorch, c *nemesis.Codec) {
			c.Target(&f.Target)
			c.Nodes("by", &f.By)
			c.Share("rate", &f.Rate)
		},
		Draw: func(f *Scorch, d *nemesis.Drawing, _ nemesis.FaultKind) { f.Target = d.Target() },
		Strike: func(f Scorch, on *nemesis.Scene, _ sim.NodeID, _ time.Duration) (heal func()) {
			on.Struck(f)
			return nil
		},
		Story: nemesis.TellDamage,
	})
}

func TestStoriesOfOtherKindsOfFaults(t *testing.T) {
	require.Equal(t, `n2 crashes (Scorch{n2 by [n1]}), and at 0.003s it restarts as incarnation 2 (Size 3→0).
n2 has v1.
This violates always "so it is": n2 has v1.
`, tale(t, trace.Outcome{Verdict: "invalid", Detail: "n2 has v1", Step: 4, Node: 2},
		step(sim.KindFault, 0, "Scorch{n2 by [n1]}"), step(sim.KindCrash, 2, ""), again(2), step(sim.KindFact, 2, "Has{v1 of 7}")))
}

func TestPageOfOtherKindsOfFaults(t *testing.T) {
	testtier.Long(t)
	plan, err := nemesis.Plan{Nodes: 3, Duration: 9 * time.Second, Faults: []nemesis.Event{
		{At: time.Second, Fault: Scorch{nemesis.Target{Node: 2}, []sim.NodeID{1, 3}, 250_000}},
	}}.JSON()
	require.NoError(t, err)
	var file bytes.Buffer
	w, err := trace.NewWriter(&file, trace.Header{Plan: plan})
	require.NoError(t, err)
	boot := step(sim.KindBoot, 1, "")
	boot.N = 1
	require.NoError(t, w.Write(&boot))
	var elements []string
	for n := range 150 {
		elements = append(elements, fmt.Sprintf("e%d", n))
	}
	elements[120] = "e7"
	list := "[" + strings.Join(elements, " ") + "]"
	read := step(sim.KindFact, 1, "Read{"+list+"}")
	read.N, read.Changes = 2, []trace.Change{{Path: "list", New: list}, {Path: "all", New: "{a:" + list + " b:{c:1}}"}}
	require.NoError(t, w.Write(&read))
	require.NoError(t, w.Close(trace.Outcome{Verdict: "invalid", Property: "always once", Detail: "e7 is there twice", Step: 2, Node: 1}))

	p := newTab(t, "light")
	p.open(file.Bytes(), report.About{})
	p.until(`document.querySelector("#step .card").textContent.includes("e7 is element 8 and 121 of 150.")`)
	require.Contains(t, p.text("#step .text"), list, "nothing is cut")
	p.tab("State")
	p.until(`document.querySelectorAll(".states .fold").length === 2`)
	eval[bool](p, `document.querySelectorAll(".states .fold").forEach(f => f.open = true) || true`)
	p.until(`document.querySelector(".states .fold .fold")`) // nested values fold, too
	eval[bool](p, `(f => (f.value = "e7", f.dispatchEvent(new Event("input"))))(document.querySelector(".pane:not([hidden]) input[type=search]"))`)
	require.Contains(t, eval[[]string](p, `[...document.querySelectorAll(".states tr:last-child > td > .now > .fold > dl > dt")].map(e => e.textContent)`), "120", "with their places")
	require.Equal(t, "scorch: n2, by n1 n3, 25 % of 2,1,3", eval[string](p, `(f => f.kind + ": " + f.said + " of " + f.nodes)(seedbed.run.faults[0])`))
}
