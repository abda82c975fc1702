package nemesis_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/netsim"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Deaf has a node miss some of what others send to it. They still hear all that it says.
type Deaf struct {
	nemesis.Target         // a node, or a role
	Rate           sim.PPM // of the packets
}

func (f Deaf) String() string { return fmt.Sprintf("Deaf{%s %d%%}", f.Target, f.Rate/10_000) }

func init() {
	nemesis.Register(nemesis.Kind[Deaf]{
		Name: "deaf",
		Usual: nemesis.FaultKind{
			Window: nemesis.Range[time.Duration]{Min: 500 * time.Millisecond, Max: 5 * time.Second},
			Rate:   nemesis.Range[sim.PPM]{Min: sim.Million / 2, Max: sim.Million},
		},
		Fields: func(f *Deaf, c *nemesis.Codec) {
			c.Target(&f.Target)
			c.Share("rate", &f.Rate)
		},
		Draw: func(f *Deaf, d *nemesis.Drawing, k nemesis.FaultKind) {
			f.Target, f.Rate = d.Target(), d.Share(k.Rate)
		},
		Strike: func(f Deaf, on *nemesis.Scene, node sim.NodeID, _ time.Duration) (heal func()) {
			on.Struck(f)
			return on.Healing(f, on.Net.Install(netsim.Lossy{PPM: f.Rate, On: netsim.To(node)}))
		},
		Story: nemesis.TellCut,
	})
}

// greetings has two nodes greet each other ten times a second. No greeting should be late by a second or more.
func greetings() *harness.Scenario {
	space := nemesis.DefaultSpace("greetings")
	space.Nodes, space.Clients = nemesis.Range[int]{Min: 2, Max: 2}, nemesis.Range[int]{}
	space.Faults = []nemesis.FaultKind{nemesis.Always("deaf", 3)}
	return &harness.Scenario{
		Name: "greetings", Doc: "Two nodes greet each other.", Space: space, Tail: time.Second,
		Build: func(r *harness.Run) {
			r.AddServers(func(id sim.NodeID) sim.Node {
				return sim.Spawn(func(p *sim.Proc) {
					for last := p.Elapsed(); ; p.Sleep(100 * time.Millisecond) {
						p.Send(3-id, "hello")
						if _, ok := p.Recv(0); ok {
							p.Emit(Greeted{After: p.Elapsed() - last})
							last = p.Elapsed()
						}
					}
				})
			})
			soon := r.Checks.Always("the next greeting comes soon")
			r.World.Watch(func(s *sim.Step) {
				after := s.Payload.(Greeted).After
				soon.Check(after < time.Second, func() string { return fmt.Sprintf("%s waited %v", s.Node, after) })
			})
		},
	}
}

// Greeted is the fact that a node was greeted, and how long after the last time.
type Greeted struct{ After time.Duration }

// A module adds a kind of its own, Deaf, and names it in a space. The first seed that fails is made small, and its plan is
// written and read like any other. Then the run is recorded, and its story tells of the fault.
func ExampleRegister() {
	s := greetings()
	failed := s.RunSeed(1, harness.Options{})
	for seed := uint64(2); failed.Expected; seed++ {
		failed = s.RunSeed(seed, harness.Options{})
	}
	small, err := s.Shrink(context.Background(), &failed, harness.ShrinkOptions{})
	check(err)
	file, err := small.Failure.First.Plan.JSON()
	check(err)
	plan, err := nemesis.ReadPlan("small.json", file)
	check(err)
	for _, event := range plan.Faults {
		fmt.Println(event.When(), event)
	}

	var run bytes.Buffer
	_, err = s.Record(plan, harness.Options{}, &run)
	check(err)
	recorded, err := trace.Open(bytes.NewReader(run.Bytes()), int64(run.Len()))
	check(err)
	story, err := report.Story(recorded)
	check(err)
	check(report.WriteStory(os.Stdout, story))
	// Output:
	// 10.000s–11.000s Deaf{n1 90%}
	// 10.000s step 598      Deaf{n1 90%} is active until 11.000s.
	//                       Meanwhile 10 messages from n2 to n1 are lost.
	// 11.100s step 657      n1 emits Greeted{After:1.1s}.
	// 11.100s step 657      This violates always "the next greeting comes soon": n1 waited 1.1s.
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
