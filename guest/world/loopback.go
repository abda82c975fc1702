package world

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	loopbackMessage = "bound to loopback: " // and the node with its port
	loopbackAdvice  = "other machines cannot reach a socket that is bound to 127.0.0.1 or localhost; " +
		"have the program listen on :PORT, or on {address}:PORT in args"
)

// loopbackLog lists the ports at which another machine was turned away because they are bound to a loopback address. Such ports that
// nobody tries, as for profiling, are no mistake and are not listed.
type loopbackLog struct {
	run   *harness.Run
	ports []string // "n1 port 8080"
}

func (l *loopbackLog) add(id sim.NodeID, port uint16) {
	if name := fmt.Sprintf("%s port %d", l.run.Name(id), port); !slices.Contains(l.ports, name) {
		l.ports = append(l.ports, name)
		l.run.Contents.Add(loopbackMessage+name, 1)
	}
}

// explain is a further line for the text of a failure, with its line break, or empty.
func (l *loopbackLog) explain() string {
	if len(l.ports) == 0 {
		return ""
	}
	return "\n" + loopbackMessage + strings.Join(slices.Sorted(slices.Values(l.ports)), ", ") + "; " + loopbackAdvice
}

// annotate has a wait that fails end with the explanation.
func (l *loopbackLog) annotate(p harness.Progress) harness.Progress {
	waiting := p.Waiting
	p.Waiting = func() string { return waiting() + l.explain() }
	return p
}
