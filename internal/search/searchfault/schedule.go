package searchfault

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Schedule takes the delivery of messages over from the network, for Depth moves or until its window ends. A move
// delivers one message, or lets time pass until the next timer. By default messages are delivered in the order in which
// they were sent, and time passes only when none is left. A message that is overtaken by another, or by time, is late: it
// stays in flight until a choice delivers it. At the end, crashed nodes reboot and all messages arrive.
type Schedule struct {
	Depth   int64
	Servers LinkRules // between two servers
	Clients LinkRules // to and from other nodes
	Choices string    // such as "7: deliver 2; 9: wait"

	Guide *Guide `sim:"aside"` // nil outside a search
}

// LinkRules restrict what a schedule does to the messages of a link.
type LinkRules struct {
	FIFO   bool // they do not overtake each other, and are not duplicated
	Delays bool // time may pass while they are in flight
	Faults bool // they may be dropped or duplicated
}

// Guide tells a search what a run finds after its last choice.
type Guide struct {
	Budget Budget // left after the choices
	// Replayed gets the run's hash at the last choice, if the run offers that choice.
	Replayed func(hash uint64)
	// Offer gets each alternative to the default that Budget covers, with the run's hash at that point.
	Offer func(c Choice, cost Budget, hash uint64)
	// Visit gets the fingerprint of each state between moves. It ends the run by returning false.
	Visit func(state uint64) bool
}

// MaxDepth bounds [Schedule.Depth].
const MaxDepth = 1_000_000

func init() {
	nemesis.Register(nemesis.Kind[Schedule]{
		Name: "schedule", Usual: windowed, Scripted: true, Story: nemesis.TellSteps,
		Fields: (*Schedule).fields, Strike: Schedule.strike,
	})
}

func (f Schedule) String() string { return "Schedule{" + cmp.Or(f.Choices, "in order") + "}" }

func (f *Schedule) fields(c *nemesis.Codec) {
	c.Number("depth", &f.Depth, 1, MaxDepth)
	f.Servers.fields(c, "")
	f.Clients.fields(c, "client_")
	c.Text("choices", &f.Choices)
	if _, err := parseChoices(f.Choices); err != nil {
		c.Refuse("choices", "%v", err)
	}
}

func (l *LinkRules) fields(c *nemesis.Codec, prefix string) {
	c.Flag(prefix+"fifo", &l.FIFO)
	c.Flag(prefix+"delays", &l.Delays)
	c.Flag(prefix+"faults", &l.Faults)
}

func (f Schedule) strike(on *nemesis.Scene, _ sim.NodeID, until time.Duration) (heal func()) {
	if on.World.Control().IsCapturing() { // as in a branch, which repeats faults at other times
		on.Moot(f, 1, "and the other nodes already follow a schedule")
		return nil
	}
	on.Struck(f)
	s := &scheduler{Schedule: f, on: on, control: on.World.Control(), until: until}
	s.script, _ = parseChoices(f.Choices) // fields has checked them
	s.start()
	return s.finish
}

// messageFault is the step that tells a reader what a schedule did to a message.
type messageFault struct {
	Name     string
	From, To sim.NodeID
	Message  sim.Message
}

func (f messageFault) String() string {
	typeName, _, _ := strings.Cut(sim.TypeName(f.Message), "[")
	return fmt.Sprintf("%s{%s→%s %s}", f.Name, f.From, f.To, typeName[strings.LastIndexByte(typeName, '.')+1:])
}
