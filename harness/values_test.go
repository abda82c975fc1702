package harness_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/layout/odd"
	"github.com/seedbed-sim/seedbed/sim"
)

// exchange is a toy whose servers send each message that make returns to one another, in turn, twice. What they receive is
// a fact, and their last one is their state. It is right, whatever the messages are.
func exchange(makeMessage func(i int) sim.Message) *harness.Scenario {
	return toy("toy/exchange", func(r *harness.Run) {
		r.AddServers(func(sim.NodeID) sim.Node { return exchanging{state: &exchanged{make: makeMessage}} })
		came := r.Checks.Always("what was sent comes")
		r.World.Watch(func(*sim.Step) { came.Hold() })
	}, nil)
}

// exchanging is a node that is one pointer in memory, though it has two fields.
type exchanging struct {
	_     struct{}
	state *exchanged
}

type exchanged struct {
	make func(i int) sim.Message
	Sent int
	Last sim.Message
}

func (n exchanging) Start(env sim.Env) { env.SetTimer(passTimer, 10*ms) }

func (n exchanging) Timeout(env sim.Env, _ sim.Timer) {
	if msg := n.state.make(n.state.Sent / 2); msg != nil {
		n.state.Sent++
		env.Send(env.ID()%3+1, msg)
		env.Send((env.ID()+1)%3+1, msg)
		env.SetTimer(passTimer, 10*ms)
	}
}

func (n exchanging) Receive(env sim.Env, _ sim.NodeID, msg sim.Message) {
	n.state.Last = msg
	env.Emit(msg)
}

// requireSteady runs a right scenario in all ways that must make no difference.
func requireSteady(t *testing.T, s *harness.Scenario) {
	t.Helper()
	for seed := range uint64(3) {
		p := s.Plan(seed + 1)
		first := s.Run(p, harness.Options{Deep: true})
		require.Equal(t, checkers.Valid, first.Verdict, first.Line())
		for _, o := range []harness.Options{{}, {Copy: true}} {
			var trace bytes.Buffer
			again, err := s.Record(p, o, &trace)
			require.NoError(t, err)
			require.Equal(t, checkers.Valid, again.Verdict, again.Line())
			require.Equal(t, first.DeepHash, again.DeepHash)
		}
		d, err := s.CompareCopies(p)
		require.NoError(t, err)
		require.Nil(t, d)
	}
}

func TestMessagesOfOddTypes(t *testing.T) {
	requireSteady(t, exchange(func(i int) sim.Message {
		if all := odd.Values(); i < len(all) {
			return all[i]
		}
		return nil
	}))
}

// They may be protobuf messages, and some that outlive a run, which have been printed and marshalled before the next.
func TestProtobufMessages(t *testing.T) {
	list, err := structpb.NewStruct(map[string]any{"a": 1, "b": []any{"x", nil, true}, "c": ""})
	require.NoError(t, err)
	requireSteady(t, exchange(func(i int) sim.Message {
		switch i {
		case 0:
			return list
		case 1:
			return structpb.NewNumberValue(7)
		case 2:
			data, err := proto.Marshal(list.Fields["b"])
			require.NoError(t, err)
			return &anypb.Any{TypeUrl: "list", Value: data}
		case 3:
			m := dynamicpb.NewMessage(list.ProtoReflect().Descriptor())
			proto.Merge(m, list)
			return struct{ Of *dynamicpb.Message }{m}
		}
		return nil
	}))
}
