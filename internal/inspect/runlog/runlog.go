// Package runlog is the log of a run: the output of its programs, their file operations, and the faults, crashes, starts and exits
// between them. It comes from a replay or from a trace. It prints nothing: commands and reports choose what to show.
package runlog

import (
	"strconv"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Kind is the kind of an entry.
type Kind string

const (
	Output Kind = "output"
	Disk   Kind = "disk"
	Fault  Kind = "fault"
	Crash  Kind = "crash"
	Boot   Kind = "boot"
	Pause  Kind = "pause"
	Resume Kind = "resume"
	Start  Kind = "start"
	Exit   Kind = "exit"
	Death  Kind = "death" // of one native process
)

// Entry is one line of the log.
type Entry struct {
	Step  uint64        `json:"step"`
	At    clock.Time    `json:"at_ns"`
	Node  string        `json:"node,omitempty"` // empty for a fault
	Kind  Kind          `json:"kind"`
	Level logline.Level `json:"level,omitempty"` // of output
	Text  string        `json:"text"`            // safe for a terminal
	File  *fileop.Event `json:"file,omitempty"`  // of a disk entry; zero where a trace has cut the text or omitted events
	Exit  *event.Exit   `json:"-"`               // of an exit entry
}

// IsTrouble reports whether the entry is an error or a warning that a program has logged.
func (e *Entry) IsTrouble() bool {
	return e.Kind == Output && (e.Level >= logline.Warn || e.Level == logline.None && logline.SoundsLikeTrouble(e.Text))
}

// FromTrace calls visit with each entry of a trace. A trace cuts long lines, and long bursts of lines; Replay does not.
func FromTrace(t *trace.Reader, visit func(Entry)) error {
	h := t.Header()
	for s, err := range event.Read(t) {
		if err != nil {
			return err
		}
		if kind, text := Describe(&s); kind != "" {
			visit(Entry{Step: s.N, At: s.At, Node: nodeName(&h, s.Node, kind), Kind: kind, Text: text, Exit: s.Exit})
		}
		for i, l := range s.Logs {
			e := Entry{Step: s.N, At: s.At, Node: nodeName(&h, l.Node, Output), Kind: Output, Text: logline.FromTrace(l.Text)}
			if !l.Disk {
				e.Level = logline.LevelOf(e.Text)
			} else {
				e.Kind, e.File = Disk, s.Files[i]
			}
			visit(e)
		}
	}
	return nil
}

func nodeName(h *trace.Header, id sim.NodeID, kind Kind) string {
	if kind == Fault {
		return ""
	}
	return logline.Clean(h.Name(id))
}

// Replay runs a plan, and calls visit with each entry.
func Replay(s *harness.Scenario, p nemesis.Plan, o harness.Options, visit func(Entry)) harness.Result {
	o.Observer = newCollector(s, p, visit)
	return s.Run(p, o)
}

// collector turns what an observer is offered into entries.
type collector struct {
	header trace.Header // has only the names of nodes
	visit  func(Entry)
	step   uint64
	at     clock.Time
}

func newCollector(s *harness.Scenario, p nemesis.Plan, visit func(Entry)) *collector {
	return &collector{header: trace.Header{Names: s.NodeNames(p)}, visit: visit}
}

func (c *collector) Step(s *sim.Step) {
	c.step, c.at = s.N, s.At
	e := event.Event{Step: trace.Step{Step: *s}, Data: event.FromPayload(s, &c.header)}
	if e.Fault != nil {
		e.Text = c.header.Renamed(trace.Text(s.Payload))
	}
	if kind, text := Describe(&e); kind != "" {
		c.visit(Entry{Step: s.N, At: s.At, Node: nodeName(&c.header, s.Node, kind), Kind: kind, Text: text, Exit: e.Exit})
	}
}

func (c *collector) Log(id sim.NodeID, text string) {
	text = logline.Clean(text)
	c.visit(Entry{Step: c.step, At: c.at, Node: c.header.Name(id), Kind: Output, Level: logline.LevelOf(text), Text: text})
}

func (c *collector) ObserveFile(id sim.NodeID, e fileop.Event) {
	c.visit(Entry{Step: c.step, At: c.at, Node: c.header.Name(id), Kind: Disk, Text: logline.Clean(e.String()), File: &e})
}

func (*collector) Settled(uint64, sim.NodeID, any) {}

// Describe returns the line that a step has in the log, apart from its output and file operations. The kind is empty if it has none.
func Describe(e *event.Event) (Kind, string) {
	switch {
	case e.Fault != nil && !e.Fault.Moot:
		return Fault, logline.Clean(e.Text)
	case e.Kind == sim.KindCrash:
		return Crash, "the machine crashes"
	case e.Kind == sim.KindBoot && e.Incarnation > 1:
		return Boot, "the machine boots as incarnation " + strconv.FormatUint(uint64(e.Incarnation), 10)
	case e.Kind == sim.KindPause:
		return Pause, "the machine pauses"
	case e.Kind == sim.KindResume:
		return Resume, "the machine resumes"
	case e.Start != nil && e.Start.Program == ".": // the spec's own directory
		return Start, "the program starts"
	case e.Start != nil:
		return Start, "the program " + logline.Clean(e.Start.Program) + " starts"
	case e.Died != nil:
		return Death, logline.Clean(e.Died.String())
	case e.Exit != nil:
		return Exit, logline.Clean(e.Exit.String())
	}
	return "", ""
}
