package gossip

import (
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/sim"
)

// ear is the Env of a node while it handles an input, and hears what the node sends. So a wrong answer is found though it does no
// harm, and silence though a bad network could be the reason for it. One serves all nodes of a group, as inputs are handled one
// after the other. W is what such nodes say to others.
type ear[W comparable] struct {
	sim.Env
	hearer hearer
	said   []word[W] // in this input
}

// hearer is told of each message before it is sent, and notes those that say something.
type hearer interface {
	hear(to sim.NodeID, msg sim.Message)
}

// word is what a node says to another.
type word[W comparable] struct {
	to   sim.NodeID
	says W
}

// hearsWhatCameOfIt is the property of all nodes that are asked for something: what is due to whoever has asked is said in the input
// in which it comes about, and nothing else is.
func hearsWhatCameOfIt(s *checkers.Set) *checkers.Property {
	return s.Always("who asks hears what came of it")
}

// wrapEnv returns the Env of the next input, which somebody hears.
func (e *ear[W]) wrapEnv(env sim.Env, by hearer) sim.Env {
	e.Env, e.hearer, e.said = env, by, e.said[:0]
	return e
}

// Send is part of sim.Env.
func (e *ear[W]) Send(to sim.NodeID, msg sim.Message) {
	e.hearer.hear(to, msg)
	e.Env.Send(to, msg)
}

func (e *ear[W]) recordSend(to sim.NodeID, says W) { e.said = append(e.said, word[W]{to, says}) }

// checkSends checks that the node has said what is due, in any order, and no more.
func (e *ear[W]) checkSends(p *checkers.Property, due ...word[W]) {
	for _, w := range due {
		i := slices.Index(e.said, w)
		if i < 0 {
			p.Violatef("%v should send %v %+v, but sends %+v", e.ID(), w.to, w.says, e.said)
			return
		}
		e.said = slices.Delete(e.said, i, i+1)
	}
	if len(e.said) > 0 {
		p.Violatef("%v sends %v %+v, which is wrong or a duplicate", e.ID(), e.said[0].to, e.said[0].says)
		return
	}
	p.HoldIf(len(due) > 0)
}
