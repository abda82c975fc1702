package report_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// TestPageReadsAsGo compares each step of real traces.
func TestPageReadsAsGo(t *testing.T) {
	testtier.Long(t)
	p := newTab(t, "light")
	for _, run := range []struct {
		name string
		seed uint64
	}{{"raft/kv", 7}, {"gossip/swim", 7}, {"olep/payments", 7}, {"olep/stream", 1}} {
		t.Run(run.name, func(t *testing.T) {
			s := scenario(t, run.name)
			data := record(t, s, s.Plan(run.seed), harness.Options{})
			p.open(data, report.About{Title: run.name})
			r := opened(t, data)
			type step struct {
				N, At                  uint64
				Kind                   string
				Node, Peer, Life       uint64
				Packet, Cause, Logical uint64
				Sent                   int64
				Text                   string
				Changes                [][3]string
				Logs                   []trace.Log
			}
			theirs := evalLarge[[]step](p, `(async () => {
				const {trace} = seedbed, c = trace.columns, list = [], kinds = ["?", "deliver", "drop", "timer", "boot", "crash", "pause", "resume", "sync", "fact", "fault", "invoke", "return"];
				for (let i = 0; i < c.length; i++) {
					const s = await trace.step(i + trace.first);
					list.push({N: i + trace.first, At: c.at[i], Kind: kinds[c.kind[i]], Node: c.node[i], Peer: c.peer[i], Life: c.life[i], Packet: c.packet[i],
						Cause: c.cause[i], Sent: c.sent[i], Logical: c.lamport[i], Text: s.text, Changes: s.changes.map(d => [d.path, d.from, d.to]), Logs: s.logs.map(l => ({Node: l.node, Text: l.text}))});
				}
				return list;
			})()`)
			ours := all(t, r)
			require.Len(t, theirs, len(ours))
			for i, s := range ours {
				want := step{
					N: s.N, At: uint64(s.At), Kind: s.Kind.String(), Node: uint64(s.Node), Peer: uint64(s.Peer), Life: uint64(s.Incarnation),
					Packet: s.Packet, Cause: s.Cause, Sent: int64(s.Sent), Logical: s.Lamport, Text: s.Text, Changes: [][3]string{}, Logs: []trace.Log{},
				}
				for _, c := range s.Changes {
					want.Changes = append(want.Changes, [3]string{c.Path, c.Old, c.New})
				}
				want.Logs = append(want.Logs, s.Logs...)
				require.Equal(t, want, theirs[i], "step %d", s.N)
			}
			p.sameOperations(ours)
			var some []uint64
			early := 0
			for _, s := range ours {
				departed := leftEarly(ours, &s)
				if departed {
					early++
				}
				if departed || s.N%uint64(1+len(ours)/300) == 0 {
					some = append(some, s.N)
				}
			}
			t.Logf("%d packets left before their handler had done all", early)
			require.True(t, early > 0 || run.name != "olep/stream")
			p.sameCones(r, some)
			require.NotContains(t, p.text(".legend"), "violation")
		})
	}
}

// TestPageHasTheConesOfGo compares those of steps that could hardly be a run's: much at one instant, pauses and crashes that
// end nothing, packets that anything sent.
func TestPageHasTheConesOfGo(t *testing.T) {
	testtier.Long(t)
	const nodes, count = 4, 2000
	draw := sim.NewStream(1, "cones")
	kinds := []sim.Kind{
		sim.KindDeliver, sim.KindDeliver, sim.KindDrop, sim.KindTimer, sim.KindFact, sim.KindSync, sim.KindSync, sim.KindSync,
		sim.KindBoot, sim.KindCrash, sim.KindPause, sim.KindResume, sim.KindFault,
	}
	var file bytes.Buffer
	w, err := trace.NewWriter(&file, trace.Header{})
	require.NoError(t, err)
	var steps []trace.Step
	var numbers []uint64
	at := clock.Time(0)
	for n := uint64(1); n <= count; n++ {
		at += clock.Time(draw.Below(2))
		s := trace.Step{Step: sim.Step{N: n, At: at, Kind: kinds[draw.Below(uint64(len(kinds)))], Node: sim.NodeID(1 + draw.Below(nodes)), Incarnation: 1}}
		switch s.Kind {
		case sim.KindFault:
			s.Node = sim.Nobody
		case sim.KindDeliver, sim.KindDrop:
			s.Packet, s.Sent = n, at
			s.Peer = sim.NodeID(1 + draw.Below(nodes))
			if of := n - min(n, 1+draw.Below(20)); of > 0 {
				s.Cause, s.Sent = of, min(at, steps[of-1].At+clock.Time(draw.Below(8)))
			}
		}
		require.NoError(t, w.Write(&s))
		steps, numbers = append(steps, s), append(numbers, n)
	}
	require.NoError(t, w.Close(trace.Outcome{}))
	p := newTab(t, "light")
	p.open(file.Bytes(), report.About{})
	p.sameCones(opened(t, file.Bytes()), numbers)
}

// sameOperations compares the page's operations with those of the trace.
func (p *tab) sameOperations(steps []trace.Step) {
	p.Helper()
	want := map[string][3]string{}
	for _, s := range steps {
		switch number, text := s.Operation(); s.Kind {
		case sim.KindInvoke:
			want[number] = [3]string{text, sim.Pending.String(), ""}
		case sim.KindReturn:
			want[number] = [3]string{want[number][0], s.Return().Outcome.String(), s.Return().Output}
		}
	}
	require.Equal(p, want, evalLarge[map[string][3]string](p,
		`Object.fromEntries(seedbed.run.operations.map(op => [op.id, [op.input, op.outcome, op.output]]))`))
}

// sameCones compares what the page holds for the causal past of steps with what Go does.
func (p *tab) sameCones(r *trace.Reader, steps []uint64) {
	p.Helper()
	causal, err := r.Causal()
	require.NoError(p, err)
	list, err := json.Marshal(steps)
	require.NoError(p, err)
	known := evalLarge[[][][2]uint64](p, fmt.Sprintf(`(() => {
		const {run, view} = seedbed;
		view.select(0);
		return %s.map(n => Array.from(new view.cone.constructor(run, n - run.first).known, (count, p) => [run.places[p].id, count])
			.filter(c => c[1] > 0).sort((a, b) => a[0] - b[0]));
	})()`, list))
	for i, n := range steps {
		want := [][2]uint64{}
		for _, c := range causal.Vector(n) {
			want = append(want, [2]uint64{uint64(c.Process), c.Count})
		}
		require.Equal(p, want, known[i], "the cone of step %d", n)
	}
}

// leftEarly tells whether a step is a packet's that departed before its handler had done what it did.
func leftEarly(steps []trace.Step, s *trace.Step) bool {
	if s.Cause == 0 || s.Kind != sim.KindDeliver && s.Kind != sim.KindDrop {
		return false
	}
	return slices.ContainsFunc(steps[s.Cause:s.N-1], func(e trace.Step) bool {
		effect := e.Kind == sim.KindFact || e.Kind == sim.KindSync || e.Kind == sim.KindInvoke || e.Kind == sim.KindReturn
		return effect && e.Cause == s.Cause && e.Node == s.Peer && e.At > s.Sent
	})
}
