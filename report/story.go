package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Sentence tells a step, or what several nodes did alike.
type Sentence struct {
	Step uint64     `json:"step"` // the first of them; 0 for what is told of no step
	At   clock.Time `json:"at_ns"`
	Text string     `json:"text"`
}

// How long a story is: who wants more has the trace.
const (
	mostSteps   = 20 // that are told
	mostOutages = 5
	mostFaults  = 3
	mostSays    = 4   // of them in a sentence
	mostWaits   = 4   // of operations without an end, and of nodes in question
	mostText    = 160 // characters of what a step says, and
	mostReason  = 320 // of why a run is violated, and
	mostChange  = 40  // of what a boot has changed of a field
)

// late is how long after it was sent a message comes that something held up.
const late = clock.Time(100 * time.Millisecond)

// mostRead is how many steps a story is made of: the last of the run. They take some seconds, and some 300 bytes each.
const mostRead = 5_000_000

// Story tells how a run came to its violation: the steps of its causal past, and of the nodes that it names, that are about
// what it is about, in the words of the trace; with the crashes, faults and lost messages of those who have a part in it.
// It is empty for a run without a violation. Of a very long run it is that of its last steps.
func Story(t *trace.Reader) ([]Sentence, error) {
	story, _, err := StoryAndReason(t)
	return story, err
}

// StoryAndReason is Story, and also returns the summary of the violation's detail with which the last sentence ends.
func StoryAndReason(t *trace.Reader) (story []Sentence, reason string, err error) {
	return storyOf(t, mostRead)
}

// storyOf is a story of so many steps at most.
func storyOf(t *trace.Reader, most uint64) ([]Sentence, string, error) {
	h := t.Header()
	if !h.Violated() {
		return nil, "", nil
	}
	s := newStory(h)
	s.headline, s.proof = s.reason()
	if err := s.startTrails(t); err != nil {
		return nil, "", err
	}
	skipped, err := s.readAll(t, most)
	if err != nil {
		return nil, "", err
	}
	s.findSubjects()
	if !slices.ContainsFunc(s.steps, func(t *telling) bool { return t.told && t.Kind == sim.KindFact && t.marked }) {
		s.followSubjects() // what it is about, since no value leads there
	}
	for _, more := range []func(){s.addSubjectsByKind, s.addNodesAsSubjects} {
		if !slices.ContainsFunc(s.steps, func(t *telling) bool { return t.told && t.N != h.Step }) {
			more()
			s.followSubjects()
		}
	}
	s.includeSenderFacts()
	s.dropDistantSteps()
	s.circumstances()
	s.includeNeededSteps()
	list := slices.Concat(skipped, s.insertFileEvents(s.sentences()), s.repeated(), s.unheard(), s.waits())
	promises, err := s.describeDoubleVote(t)
	if err != nil {
		return nil, "", err
	}
	list = slices.Concat(list, s.describeLostRecords(), promises)
	for _, tr := range s.evidence() {
		for _, e := range s.describeDuplicates(tr) {
			if !slices.Contains(list, e) {
				list = append(list, e)
			}
		}
	}
	reason := s.summarizeDetail()
	return append(list, s.violation(reason)), reason, nil
}

// violation is the last sentence.
func (s *story) violation(reason string) Sentence {
	subject := "This"
	if s.header.Step == 0 {
		subject = "The completed run"
	}
	return Sentence{Step: s.header.Step, At: s.at, Text: fmt.Sprintf("%s violates %s: %s.", subject, s.header.Property, reason)}
}

// summarizeDetail returns the violation's headline with its proof, and without a final period.
func (s *story) summarizeDetail() string {
	text := strings.TrimSuffix(s.excerpt(s.headline, mostReason), ".")
	for _, more := range []string{s.proof, describeDifference(s.headline)} {
		if more != "" {
			text += ". " + more
		}
	}
	return text
}

func newStory(h trace.Header) *story {
	return &story{
		header: h, words: compile(h.Words), logs: newLogs(h.Words), end: cmp.Or(h.Step, math.MaxUint64),
		inputs: map[sim.NodeID]trace.Step{}, heard: map[sim.NodeID]trace.Step{}, open: map[string][]*telling{}, harms: map[sim.NodeID]*event.Fault{},
		asked: map[sim.NodeID]trace.Step{}, said: map[sim.NodeID]*telling{}, silent: map[sim.NodeID]*telling{},
		clients: map[sim.NodeID]bool{}, involved: map[sim.NodeID]bool{}, subjects: map[string]bool{}, named: map[string]bool{}, central: map[sim.NodeID]bool{},
	}
}

// readAll reads so many steps at most, the last ones, and says which it skipped.
func (s *story) readAll(t *trace.Reader, most uint64) (skipped []Sentence, err error) {
	if s.traffic, err = wire.Read(t); err != nil {
		return nil, err
	}
	begin, last := t.Steps()
	first := begin
	if last-begin >= most {
		first = last - most + 1
		skipped = []Sentence{{Text: fmt.Sprintf("Events before step %d are omitted.", first)}}
	}
	for step, err := range event.Window(t, first, last) {
		if err != nil {
			return nil, err
		}
		s.read(&step.Step, step.Fault)
		s.readFileEvents(&step)
		s.addLogAndStateSteps(&step.Step)
	}
	s.causal, s.servers = &sim.Causal{}, &sim.Causal{}
	return skipped, t.SkimWindow(first, last, func(step *sim.Step) {
		s.causal.Add(step)
		if len(s.header.Ops) > 0 {
			server := *step
			if s.clients[step.Node] || s.clients[step.Peer] {
				server.Cause = 0
			}
			s.servers.Add(&server)
		}
	})
}

// story is in the making. Of the steps it keeps those that can be told: what handlers did is in their facts.
type story struct {
	header   trace.Header
	words    words
	headline string     // of the violation
	proof    string     // why that is so, in a line; "" for none
	end      uint64     // no step behind it is told
	at       clock.Time // of the violation, if a step shows it
	causal   *sim.Causal
	servers  *sim.Causal // likewise, without what clients have passed on; for operations that show the violation
	steps    []*telling  // in their order
	trails   []*trail    // of what may be a value that it is about
	logs     *logs
	traffic  *wire.Traffic // of real programs
	disk     diskEvents

	// While steps are read:
	inputs map[sim.NodeID]trace.Step   // what came last to a node
	heard  map[sim.NodeID]trace.Step   // likewise, of messages
	open   map[string][]*telling       // what has not ended: operations, outages, faults
	harms  map[sim.NodeID]*event.Fault // by node: the fault in force that takes from its disk what a crash may take
	asked  map[sim.NodeID]trace.Step   // by client: what of it came last to a server, or was lost
	said   map[sim.NodeID]*telling     // what a node has said last
	astray []trace.Step                // messages that were lost on the way, or late
	silent map[sim.NodeID]*telling     // by node: its last boot, while it has said nothing since

	brought   trace.Step // the delivery whose handler violates; its N is 0 for none
	witnesses []*telling // operations that show the violation, in order of invocation
	requests  []*request // of operations that show the violation
	clients   map[sim.NodeID]bool
	involved  map[sim.NodeID]bool
	central   map[sim.NodeID]bool // of those, who violates, whom the violation names, and who answered what shows it
	subjects  map[string]bool
	named     map[string]bool // what the violation names, but for nodes
}

// telling is a step that can be told.
type telling struct {
	trace.Step
	say          string // the rest of its sentence
	about, leads []string
	fault        *event.Fault // of a step of that kind
	damage       *event.Fault // of a crash: the fault that damages its disk; nil for none
	stative      bool         // its saying describes a state ("is elected") and not an action
	role         bool         // it is a fact that gives its node a role
	named        bool         // it is a fact that has in it what the violation names
	input        *trace.Step  // the delivery that it came of; nil for none
	ended        *telling     // of an operation, an outage, a fault: what ends it; nil for nothing
	answer       *trace.Step  // of the end of an operation: what its client heard last, if that was after it began
	first        *telling     // of a boot: the fact that it came to first; nil for none with words
	told, left   bool         // left: it would be told, but the story is long
	again        bool         // its node has said that before
	repeated     bool         // of a message: its sender has sent it before
	marked       bool         // it names a value of a trail
	quoted       bool         // it is a fact without words: only a value leads there
	kept         bool         // it is what a node logged or kept, and no fact
	depth        int          // how far what it is about is from the violation
}

// read takes in the next step.
func (s *story) read(step *trace.Step, fault *event.Fault) {
	transportOnly := s.translatePacket(step)
	t := &telling{Step: *step, fault: fault}
	node := fmt.Sprint(step.Node)
	s.markValues(t)
	if step.N == s.header.Step {
		s.at = step.At
		s.involved[step.Node] = true
		if in, ok := s.heard[step.Node]; ok {
			s.involved[in.Peer] = true
			if in.N == step.Cause {
				s.brought = in
			}
		}
	}
	if s.clients[step.Peer] {
		s.asks(step)
	}
	if step.Kind == sim.KindDrop && len(s.open["crash "+node]) == 0 || step.Kind == sim.KindDeliver && step.At-step.Sent > late {
		s.astray = append(s.astray, trace.Step{Step: sim.Step{Node: step.Node, Peer: step.Peer, Sent: step.Sent}})
	}
	switch step.Kind {
	case sim.KindDeliver, sim.KindTimer:
		if transportOnly {
			return
		}
		s.logs.findLostRecords(step)
		s.inputs[step.Node] = *step
		if step.Kind == sim.KindDeliver {
			s.heard[step.Node] = *step
		}
		if !t.marked || step.Kind == sim.KindTimer {
			return
		}
		t.say = "receives " + step.Text
	case sim.KindFact:
		boot := s.silent[step.Node]
		delete(s.silent, step.Node)
		known := s.words.say(step, s.header.Name(step.Node), t)
		if !known {
			t.say, t.quoted = "emits "+step.Text, true
		}
		if s.logs.applyFact(t); !known && !t.marked {
			return
		}
		s.said[step.Node] = t
		if boot != nil {
			boot.first = t
		}
		if in, ok := s.inputs[step.Node]; ok && in.N == step.Cause && in.Kind == sim.KindDeliver {
			t.input = &in
		}
	case sim.KindInvoke:
		number, what := step.Operation()
		t.say, t.about = what, trace.Identifiers(step.Text)
		s.begins(number, t)
		s.clients[step.Node] = true
		if slices.Contains(s.header.Ops, step.N) {
			s.requests = append(s.requests, &request{ask: t, came: map[uint64]bool{}})
		}
	case sim.KindReturn:
		number, what := step.Operation()
		t.say, t.about = what, trace.Identifiers(step.Text)
		if ask := s.ends(number, t); ask != nil {
			if in := s.heard[step.Node]; in.N > ask.N {
				t.answer = &in
			}
			t.about = append(t.about, ask.about...)
		}
	case sim.KindCrash:
		t.say = "crashes"
		t.damage = s.harms[step.Node]
		if t.damage != nil {
			t.say += fmt.Sprintf(" (%s)", t.damage.Label)
		}
		t.say += s.describeTrigger(t)
		s.ends("pause "+node, t)
		s.begins("crash "+node, t)
	case sim.KindBoot:
		delete(s.inputs, step.Node)
		if step.Incarnation < 2 {
			return
		}
		t.say = fmt.Sprintf("restarts as incarnation %d%s", step.Incarnation, forgets(step.Changes))
		s.ends("crash "+node, t)
		s.silent[step.Node] = t
	case sim.KindPause:
		if len(s.open["pause "+node]) > 0 {
			return
		}
		t.say = "pauses" + s.describeTrigger(t)
		s.begins("pause "+node, t)
	case sim.KindResume:
		t.say = "resumes"
		s.ends("pause "+node, t)
	case sim.KindFault:
		s.readFault(t)
		t.say = step.Text
	case sim.KindDrop:
		if len(s.open["crash "+node]) == 0 { // of a node that is down there is nothing to say
			s.words.say(step, s.header.Name(step.Peer), t)
		}
		if t.marked && t.say == "" {
			t.say = "sends " + step.Text
		}
	default:
		return
	}
	s.steps = append(s.steps, t)
}

func (s *story) begins(what string, t *telling) { s.open[what] = append(s.open[what], t) }

// readFault records that a fault begins or ends, and whose disk it will damage at the next crash.
func (s *story) readFault(t *telling) {
	f := t.fault
	if f.Moot {
		return
	}
	if f.Healed {
		s.ends("fault "+f.Label, t)
	} else {
		s.begins("fault "+f.Label, t)
	}
	if len(f.Nodes) > 0 && f.Telling() == nemesis.TellDamage {
		s.harms[f.Nodes[0]] = f
		if f.Healed {
			delete(s.harms, f.Nodes[0])
		}
	}
}

// ends takes note of what ends with a step: of several the last that began. It is nil if there is none.
func (s *story) ends(what string, t *telling) *telling {
	n := len(s.open[what]) - 1
	if n < 0 {
		return nil
	}
	began := s.open[what][n]
	s.open[what] = s.open[what][:n]
	began.ended = t
	return began
}

// forgets tells what a boot has changed.
func forgets(changes []trace.Change) string {
	var list []string
	for _, c := range changes {
		if !strings.ContainsAny(c.Path, "[.") && c.Old != "" {
			list = append(list, brief(c.String(), mostChange))
		}
	}
	if len(list) == 0 {
		return ""
	}
	const most = 4
	if len(list) > most {
		list = append(list[:most], "…")
	}
	return " (" + strings.Join(list, ", ") + ")"
}
