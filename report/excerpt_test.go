package report_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// What proves a violation is shown, however long the text around it is.
func TestWhatProvesIsNotCut(t *testing.T) {
	list := make([]string, 180)
	for i := range list {
		list[i] = fmt.Sprint("v", i)
	}
	list[170] = "v140"
	all := strings.Join(list, " ")
	text := tale(t, trace.Outcome{Detail: `get is "` + all + `" and has v140 twice`, Ops: []uint64{1, 4}},
		step(sim.KindInvoke, 3, "#0 put v140"), deliver(1, 3, 1, "Put{v140}"), in(2, step(sim.KindFact, 1, "Has{v140 of 1}")),
		step(sim.KindInvoke, 3, "#1 get"), deliver(3, 1, 2, "All"), in(5, step(sim.KindReturn, 3, "#1 ok "+all)))
	require.Equal(t, 2, strings.Count(text, "v138 v139 v140 v141"), text)
	require.Equal(t, 2, strings.Count(text, "v169 v140 v171"), text)
	require.Less(t, len(text), 1600)
}

func TestWhereLongValuesDiffer(t *testing.T) {
	same := strings.Repeat("v7;", 40)
	text := tale(t, trace.Outcome{Detail: `get → "` + same + `v8;v9;" has no place: the state is "` + same + `v9;"`}, step(sim.KindFact, 1, "Has{v8 of 1}"))
	require.Contains(t, text, "The values first differ at element 41, which is v8 in one and v9 in the other.")
	printed := trace.Outcome{Detail: fmt.Sprintf("n1 printed %q", same+` "MANIFEST" is missing`)}
	require.NotContains(t, tale(t, printed, step(sim.KindFact, 1, "Has{v8 of 1}")), "first differ")
	require.NotContains(t, tale(t, trace.Outcome{Detail: `get → "v8" has no place: the state is "v9"`}, step(sim.KindFact, 1, "Has{v8 of 1}")), "alike")
}
