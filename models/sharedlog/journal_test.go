package sharedlog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/seedbed-sim/seedbed/disksim"
	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
	"github.com/seedbed-sim/seedbed/sim"
)

// Whatever a node was asked, it has the same state once it has started again; and trimmed entries do not stay on its disk for ever.
func TestJournalsKeepTheState(t *testing.T) {
	type keeper interface {
		sim.Node
		state() []note
	}
	const lastPosition = 60
	at := func(t *rapid.T) Position { return Position(rapid.IntRange(1, lastPosition).Draw(t, "at")) }
	entry := func(t *rapid.T) *Entry {
		return &Entry{rapid.Uint64Range(0, 3).Draw(t, "id"), rapid.SliceOfN(rapid.StringN(0, 3, 3), 1, 2).Draw(t, "records")}
	}
	for name, c := range map[string]struct {
		node func() keeper
		log  func(k keeper) *journal
		ask  func(t *rapid.T, epoch Epoch) any
	}{
		"Storage": {
			func() keeper { return NewStorage() },
			func(k keeper) *journal { return &k.(*Storage).journal },
			func(t *rapid.T, _ Epoch) any {
				switch rapid.IntRange(0, 9).Draw(t, "do") {
				case 0:
					return Seal{}
				case 1, 2:
					return Trim{at(t)}
				case 3:
					first := at(t)
					return Replace{rapid.Uint64Range(1, 3).Draw(t, "attempt"), &Contents{first, first + 1, []Write{{first, entry(t)}}}}
				}
				return Write{at(t), entry(t)}
			},
		},
		"CopysetNode": {
			func() keeper { return NewCopysetNode() },
			func(k keeper) *journal { return &k.(*CopysetNode).journal },
			func(t *rapid.T, epoch Epoch) any {
				switch rapid.IntRange(0, 9).Draw(t, "do") {
				case 0:
					return Seal{}
				case 1, 2:
					return Trim{at(t)}
				}
				return &Store{[]*Copy{{at(t), epoch, entry(t), rapid.Bool().Draw(t, "bridge")}}, Known{at(t), epoch}}
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				disk := disksim.Config{Crash: []disksim.Mode{disksim.LoseAll}}
				r := sim.NewRecorder(sim.Config{Disk: func(id sim.NodeID) sim.Storage { return disksim.New(1, id, disk) }}, 1, 2,
					func(sim.NodeID) sim.Node { return c.node() })
				defer r.World.Close()
				for i := range rapid.IntRange(0, 200).Draw(t, "requests") {
					epoch := Epoch(rapid.IntRange(1, 5).Draw(t, "epoch"))
					r.Receive(2, &Request{uint64(i), epoch, c.ask(t, epoch)})
				}
				restart := func() keeper {
					r.Advance(time.Second)
					want := r.World.Node(1).(keeper).state()
					r.World.Crash(1)
					r.World.Restart(1)
					r.Advance(time.Second)
					node := r.World.Node(1).(keeper)
					require.Equal(t, want, node.state())
					return node
				}
				restart()

				// Only a trim that advances shortens the journal, and the requests may have trimmed up to lastPosition.
				r.Receive(2, &Request{0, 9, Trim{lastPosition + 1}})
				node := restart()
				log := c.log(node).log
				require.LessOrEqual(t, log.Next()-log.First(), uint64(2*len(node.state())+shortJournal))
			})
		})
	}
}
