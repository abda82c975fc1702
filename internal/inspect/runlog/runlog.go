// Package runlog is the log of a run: the output of its programs, their file operations, and the faults, crashes, starts and exits
// between them. It comes from a replay or from a trace. It prints nothing: commands and reports choose what to show.
package runlog

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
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
}

// IsTrouble reports whether the entry is an error or a warning that a program has logged.
func (e *Entry) IsTrouble() bool {
	return e.Kind == Output && (e.Level >= logline.Warn || e.Level == logline.None && logline.SoundsLikeTrouble(e.Text))
}

// FromTrace calls visit with each entry of a trace. A trace cuts long lines, and long bursts of lines; Replay does not.
func FromTrace(t *trace.Reader, visit func(Entry)) error {
	h := t.Header()
	for s, err := range t.All() {
		if err != nil {
			return err
		}
		if kind, text := describeStep(&s.Step, logline.Clean(s.Text)); kind != "" {
			visit(Entry{Step: s.N, At: s.At, Node: nodeName(&h, s.Node, kind), Kind: kind, Text: text})
		}
		for _, l := range s.Logs {
			e := Entry{Step: s.N, At: s.At, Node: nodeName(&h, l.Node, Output), Kind: Output, Text: logline.FromTrace(l.Text)}
			if !l.Disk {
				e.Level = logline.LevelOf(e.Text)
			} else {
				file, _ := fileop.Parse(l.Text)
				e.Kind, e.File = Disk, &file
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
	c := &collector{run: &harness.Run{Scenario: s, Plan: p}, visit: visit}
	o.Observer = c
	return s.Run(p, o)
}

// collector turns what an observer is offered into entries.
type collector struct {
	run   *harness.Run // only for its names
	visit func(Entry)
	step  uint64
	at    clock.Time
	names []string // by node, as far as they were needed
}

func (c *collector) name(id sim.NodeID) string {
	for int(id) >= len(c.names) {
		c.names = append(c.names, c.run.Name(sim.NodeID(len(c.names))))
	}
	return c.names[id]
}

func (c *collector) Step(s *sim.Step) {
	c.step, c.at = s.N, s.At
	text := ""
	if s.Kind == sim.KindFault || s.Kind == sim.KindFact && s.Payload != nil && isLifecycleFact(sim.FactName(s.Payload)) {
		text = trace.Text(s.Payload)
	}
	switch kind, text := describeStep(s, text); kind {
	case "":
	case Fault:
		c.visit(Entry{Step: s.N, At: s.At, Kind: kind, Text: c.renameNodes(text)})
	default:
		c.visit(Entry{Step: s.N, At: s.At, Node: c.name(s.Node), Kind: kind, Text: text})
	}
}

func (c *collector) renameNodes(text string) string {
	h := trace.Header{Names: map[sim.NodeID]string{}}
	for id := range sim.NodeID(c.run.Plan.Nodes + c.run.Plan.Clients) {
		h.Names[id+1] = c.name(id + 1)
	}
	return h.Renamed(text)
}

func (c *collector) Log(id sim.NodeID, text string) {
	text = logline.Clean(text)
	c.visit(Entry{Step: c.step, At: c.at, Node: c.name(id), Kind: Output, Level: logline.LevelOf(text), Text: text})
}

func (c *collector) ObserveFile(id sim.NodeID, e fileop.Event) {
	c.visit(Entry{Step: c.step, At: c.at, Node: c.name(id), Kind: Disk, Text: logline.Clean(e.String()), File: &e})
}

func (*collector) Settled(uint64, sim.NodeID, any) {}

func isLifecycleFact(name string) bool { return name == "Started" || name == "Ended" }

// The texts of guest.Started and guest.Ended. report/page/output.js has the same patterns.
var (
	startedText = regexp.MustCompile(`^Started\{Program:("(?:[^"\\]|\\.)*"|[^ }]*)`)
	endedText   = regexp.MustCompile(`^Ended\{Code:(-?\d+) Why:("(?:[^"\\]|\\.)*"?|[^ }]*)`)
)

// describeStep returns an empty kind for a step that is not in the log. text is that of its payload.
func describeStep(s *sim.Step, text string) (Kind, string) {
	switch s.Kind {
	case sim.KindFault:
		if !trace.ParseFault(text).Moot {
			return Fault, text
		}
	case sim.KindCrash:
		return Crash, "the machine crashes"
	case sim.KindBoot:
		if s.Incarnation > 1 {
			return Boot, "the machine boots as incarnation " + strconv.FormatUint(uint64(s.Incarnation), 10)
		}
	case sim.KindPause:
		return Pause, "the machine pauses"
	case sim.KindResume:
		return Resume, "the machine resumes"
	case sim.KindFact:
		if m := startedText.FindStringSubmatch(text); m != nil {
			return Start, strings.Replace("the program "+strings.Trim(m[1], `"`)+" starts", " . ", " ", 1) // "." is no name
		}
		if m := endedText.FindStringSubmatch(text); m != nil {
			return Exit, strings.TrimSuffix("the program exits with code "+m[1]+": "+strings.Trim(m[2], `"`), ": ")
		}
	}
	return "", ""
}
