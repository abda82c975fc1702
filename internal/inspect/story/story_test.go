package story

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
	"github.com/seedbed-sim/seedbed/internal/search/chance"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/trace"
)

func TestRewordingChangesNoStory(t *testing.T) {
	recorded := proposalCase{
		outcome: trace.Outcome{Detail: "n3 misses a key.\nIt was acknowledged\n  step 2: it is sent"},
		script: script{
			inject(nemesis.LoseUnsynced{Crash: armed1}), sleep(time.Second), crash(1), lose(1, fileop.Write, "a"),
			boot(1), start(1), preempt("at a.go:1"), create(2, "b"), exit(1, 137, "signal 9"),
		},
	}.record(t)
	var stories [][]Event
	for _, version := range []*trace.Reader{recorded, reword(t, recorded)} {
		require.True(t, Applies(version))
		s, err := Tell(Input{Trace: version})
		require.NoError(t, err)
		assert.Equal(t, `kv seed=0  invalid always "safe": c1 misses a key. It was acknowledged`, s.Headline)
		var kinds []Kind
		for _, e := range s.Events {
			kinds = append(kinds, e.Kind)
		}
		assert.Equal(t, []Kind{Request, Fault, Loss, Switch, File, Exit, Violation}, kinds)
		stories = append(stories, s.Events)
	}
	require.NotEqual(t, stories[0], stories[1])
	assert.Equal(t, omitTexts(stories[0]), omitTexts(stories[1]))
}

func TestSelectionKeepsTheMostImportantInOrder(t *testing.T) {
	first, last := Event{Step: 2, priority: plausible}, Event{Step: 3, priority: essential}
	assert.Equal(t, []Event{first, last}, selectEvents([]Event{{Step: 1}, {Step: 3, priority: likely}, last, first}, 2))
}

func TestJumpAtAFaultFollowsItsCrash(t *testing.T) {
	r := readTrace(t, proposalCase{script: script{inject(crash1), crash(1)}}.record(t))
	for failed, doomed := range map[int]bool{3: false, 4: true} {
		e := r.proposeJump(&chance.Curve{Jump: &chance.Jump{Step: 3, After: chance.Count{Failed: failed, Runs: 4}}})[0]
		assert.EqualValues(t, 4, e.Step)
		assert.Equal(t, doomed, strings.Contains(e.Text, "doomed"))
	}
}

func TestOnlyTheFirstSuspectMayHaveWaitedBriefly(t *testing.T) {
	waiting := func(node string, d time.Duration) stacks.Suspect {
		return stacks.Suspect{Group: stacks.Group{Count: 1, IDs: []uint64{1}}, Nodes: []string{node}, Seen: stacks.Moment{At: clock.Time(d)}}
	}
	events := proposeGoroutines([]stacks.Suspect{waiting("n1", 0), waiting("n2", 0), waiting("n3", leastWait)})
	require.Len(t, events, 2)
	assert.Equal(t, []string{"n3"}, events[1].Nodes)
	assert.Greater(t, events[0].priority, events[1].priority)
}
