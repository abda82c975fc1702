package dynamo

import (
	"cmp"
	"math/big"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/models/dynamo"
	"github.com/seedbed-sim/seedbed/sim"
)

// past knows what each write had seen. It is told by clients and not by vector clocks, which are what is tested.
type past struct {
	asked  map[request]*big.Int // what the client had seen when it asked for a write
	text   map[request]string
	number map[dot]int // of a write
	writes []write
}

// request is what a client has asked for. It may come twice, and then there are two writes of it.
type request struct {
	client sim.NodeID
	id     uint64
}

type dot struct {
	key string
	clock.Component
}

type write struct {
	request
	text string
	seen *big.Int // a bit for each write that it came after
}

func newPast() past {
	return past{asked: make(map[request]*big.Int), text: make(map[request]string), number: make(map[dot]int)}
}

func (p *past) recordRequest(r request, text string, seen *big.Int) {
	p.asked[r], p.text[r] = seen, text
}

// recordWrite notes a write. If its dot was there before, a crash has taken the write that had it.
func (p *past) recordWrite(f dynamo.Accepted) {
	r := request{f.Client, f.Request}
	p.number[dot{f.Key, f.Dot}] = len(p.writes)
	p.writes = append(p.writes, write{r, p.text[r], p.asked[r]})
}

// historyOf is what an object has or had: its versions, and all that came before them. It is false if nobody has written that.
func (p *past) historyOf(key string, o dynamo.Object) (*big.Int, bool) {
	all := new(big.Int)
	for _, v := range o.Versions {
		n, ok := p.number[dot{key, v.Dot}]
		if !ok || p.writes[n].text != v.Text {
			return nil, false
		}
		all.Or(all, p.writes[n].seen)
		all.SetBit(all, n, 1)
	}
	return all, true
}

// findSuperseded is a version of an object that another one had seen; empty if there is none.
func (p *past) findSuperseded(key string, o dynamo.Object) string {
	for _, v := range o.Versions {
		for _, w := range o.Versions {
			if p.writes[p.number[dot{key, w.Dot}]].seen.Bit(p.number[dot{key, v.Dot}]) == 1 {
				return v.Text
			}
		}
	}
	return ""
}

// containsWrite reports whether a write that a request asked for is in a set.
func (p *past) containsWrite(set *big.Int, r request) bool {
	for n := range p.writes {
		if p.writes[n].request == r && set.Bit(n) == 1 {
			return true
		}
	}
	return false
}

// formatSet is a set in words.
func (p *past) formatSet(set *big.Int) string {
	var list []string
	for n, w := range p.writes {
		if set.Bit(n) == 1 {
			list = append(list, nameOf(w.text))
		}
	}
	return cmp.Or(strings.Join(list, ", "), "nothing")
}

func nameOf(text string) string {
	if text == "" {
		return "a tombstone"
	}
	return text
}
