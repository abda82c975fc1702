package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/world/internal/placeholders"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Action is a world.Action, which documents the fields, with the defaults of its request applied.
type Action struct {
	Name   string
	Group  *Group
	Effect string

	Request, Body string
	Header        map[string]string
	Port          uint16
	Done, Refused []int
	Timeout       time.Duration
	Signal        int // 0 for none
	Client        bool

	To, Start    string
	MaxCount     int
	NonVoter     bool
	Remove, Join string
}

// The values of Action.Effect.
const (
	NoEffect      = "none"
	JoinEffect    = "join"
	PromoteEffect = "promote"
	DemoteEffect  = "demote"
	RemoveEffect  = "remove"
	ReplaceEffect = "replace"
)

// ChangesMembership reports whether the action has an effect.
func (a Action) ChangesMembership() bool { return a.Effect != "" && a.Effect != NoEffect }

// DropsVoter reports whether the action can leave its group with one voter less.
func (a Action) DropsVoter() bool { return a.Effect == RemoveEffect || a.Effect == DemoteEffect }

// AsksMembers reports whether the action has a recipient.
func (a Action) AsksMembers() bool { return a.Request != "" || a.Client }

// FindActions lists the names of the group's actions that match, in order.
func (g *Group) FindActions(match func(a Action) bool) (names []string) {
	for _, a := range g.Actions {
		if match(a) {
			names = append(names, a.Name)
		}
	}
	return names
}

// FindParts returns the names of the actions that a replacement consists of. One that is missing is empty.
func (a Action) FindParts() (remove, join string) {
	find := func(name, effect string) string {
		fitting := a.Group.FindActions(func(part Action) bool { return part.Effect == effect && (name != "" || !part.NonVoter) })
		if name == "" || slices.Contains(fitting, name) {
			return cmp.Or(name, cmp.Or(fitting...))
		}
		return ""
	}
	return find(a.Remove, RemoveEffect), find(a.Join, JoinEffect)
}

// FewestVoters is the size below which no removal takes a group. A consensus group keeps two, since the last node may never learn that
// the other one has left.
func (g *Group) FewestVoters() int {
	least := min(nemesis.Majority(len(g.Founders)), len(g.Founders)-g.Tolerates)
	if len(g.FindActions(func(a Action) bool { return a.DropsVoter() && a.AsksMembers() })) > 0 {
		return max(least, 2)
	}
	return least
}

// FillAction fills in the placeholders of an action's subject, and {via}, which is its recipient.
func FillAction(text string, subject placeholders.Scope, via *Node) string {
	return subject.Expand(strings.ReplaceAll(text, "{via}", via.Name))
}

// BuildRequest returns the action's HTTP request to a recipient.
func (a Action) BuildRequest(subject placeholders.Scope, via *Node) (*http.Request, error) {
	method, path, _ := strings.Cut(FillAction(a.Request, subject, via), " ")
	r, err := http.NewRequest(method, "http://"+guest.Address(via.ID)+path, strings.NewReader(FillAction(a.Body, subject, via)))
	if err != nil {
		return nil, err
	}
	r.Host = via.Name
	for _, name := range slices.Sorted(maps.Keys(a.Header)) {
		r.Header.Set(name, FillAction(a.Header[name], subject, via))
	}
	return r, nil
}

// Operate has an operator perform one of the spec's actions on its target.
type Operate struct {
	nemesis.Target
	Action string
}

const operateKind = "operate"

func init() {
	nemesis.Register(nemesis.Kind[Operate]{
		Name: operateKind,
		Fields: func(f *Operate, c *nemesis.Codec) {
			c.Text("action", &f.Action)
			c.Target(&f.Target)
		},
		Draw: func(f *Operate, d *nemesis.Drawing, _ nemesis.FaultKind) { f.Target = d.Target() },
		Strike: func(f Operate, on *nemesis.Scene, id sim.NodeID, _ time.Duration) (heal func()) {
			callOperator(f, on, id)
			return nil
		},
		Late: true, StrikesDown: true, Story: nemesis.TellAction,
	})
}

func (f Operate) String() string { return fmt.Sprintf("Operate{%s %s}", f.Action, f.Target) }

// keepsAllNodes reports whether all nodes of a group are healthy in the end. Only then may its membership change: a group that
// tolerates a broken node need not do so at every size, and many refuse to change while a member is down.
func keepsAllNodes(p *nemesis.Plan, g *Group) bool {
	return len(p.Core) == 0 || !slices.ContainsFunc(g.IDs(), func(id sim.NodeID) bool { return !slices.Contains(p.Core, id) })
}

func (c *Cluster) drawActions(p *nemesis.Plan, d *nemesis.Drawing) {
	add := func(steps []Operate) {
		for i, at := range drawTimes(d, len(steps), p.Duration) {
			p.Faults = append(p.Faults, nemesis.Event{At: at, Fault: steps[i]})
		}
	}
	for _, g := range c.Groups {
		if !c.plans(operateKind, g) {
			continue
		}
		if keepsAllNodes(p, g) {
			add(c.drawMembershipChanges(d, g))
		}
		for _, name := range g.FindActions(func(a Action) bool { return !a.ChangesMembership() }) {
			steps := make([]Operate, d.Below(1+cmp.Or(c.Operators[name].MaxCount, 3)))
			for i := range steps {
				steps[i] = Operate{c.drawSubject(d, g, g.IDs()[d.Below(len(g.IDs()))]), name}
			}
			add(steps)
		}
	}
}

// drawSubject is a node, or sometimes one of its group's roles.
func (c *Cluster) drawSubject(d *nemesis.Drawing, g *Group, id sim.NodeID) nemesis.Target {
	rules := slices.DeleteFunc(slices.Clone(c.Rules), func(l Rule) bool { return l.Role == "" || l.Group != nil && l.Group != g })
	if len(rules) > 0 && d.Below(3) == 0 {
		return nemesis.Target{Role: rules[d.Below(len(rules))].Role}
	}
	return nemesis.Target{Node: id}
}

// drawMembershipChanges draws changes that are possible in turn, by playing them on a roster of no run.
func (c *Cluster) drawMembershipChanges(d *nemesis.Drawing, g *Group) (steps []Operate) {
	actions := g.FindActions(Action.ChangesMembership)
	if len(actions) == 0 {
		return nil
	}
	ro := c.initialRoster()
	for range 1 + d.Below(5) {
		var choices [][]Operate // by action, so that each is as likely as any other
		for _, name := range actions {
			var possible []Operate
			for _, id := range g.IDs() {
				if ro.findObstacle(c.Operators[name], ro.node(id)) == "" {
					possible = append(possible, Operate{nemesis.Target{Node: id}, name})
				}
			}
			if possible != nil {
				choices = append(choices, possible)
			}
		}
		if choices == nil {
			break
		}
		possible := choices[d.Below(len(choices))]
		step := possible[d.Below(len(possible))]
		switch n, a := ro.node(step.Node), c.Operators[step.Action]; a.Effect {
		case JoinEffect, PromoteEffect:
			n.membership, n.nonVoter = member, a.NonVoter
		case DemoteEffect:
			n.nonVoter, step.Target = true, c.drawSubject(d, g, n.ID)
		case RemoveEffect:
			n.membership, step.Target = removed, c.drawSubject(d, g, n.ID)
		case ReplaceEffect:
			_, join := a.FindParts()
			n.nonVoter, step.Target = c.Operators[join].NonVoter, c.drawSubject(d, g, n.ID)
		}
		steps = append(steps, step)
	}
	return steps
}

func (c *Cluster) checkPlannedActions(p nemesis.Plan) error {
	for i, e := range p.Faults {
		f, ok := e.Fault.(Operate)
		if !ok {
			continue
		}
		a, known := c.Operators[f.Action]
		switch g := a.Group; {
		case !known:
			return fmt.Errorf("faults[%d].fault.action: the spec has no operator %q", i, f.Action)
		case f.All || f.Node != sim.Nobody && c.groupOf(f.Node) != g:
			return fmt.Errorf("faults[%d].fault: the subject of %s must be one node of %s", i, f.Action, g.Title())
		case a.ChangesMembership() && !keepsAllNodes(&p, g):
			return fmt.Errorf("faults[%d]: %s changes the membership, so all nodes of %s must be in the core", i, f.Action, g.Title())
		}
	}
	return nil
}

func actionSucceeds(name string) string { return "the action " + name + " succeeds" }

// failedAttempt is the prefix of the counts of an action's failed attempts, which end in their symptom.
func failedAttempt(name string) string { return "failed " + name + ": " }

// actionPlanned is not reached by the plans of searches, which have no operators.
const actionPlanned = "a plan has an action"

func actionAttempted(name string) string { return "the action " + name + " is attempted" }

// stateActionEvidence leaves out the actions that faults.without turns off.
func (c *Cluster) stateActionEvidence() (list []harness.Evidence) {
	for _, name := range slices.Sorted(maps.Keys(c.Operators)) {
		if !c.plans(operateKind, c.Operators[name].Group) {
			continue
		}
		at := c.DescribeField("operators." + name)
		list = append(list, harness.Evidence{
			Point: actionAttempted(name), Given: actionPlanned, Expect: harness.InSomeRuns,
			Summary: "the action " + name + " was never attempted", Detail: at + ": no run attempted it",
		}, harness.Evidence{
			Point: actionSucceeds(name), Given: actionAttempted(name), Expect: harness.InMostRuns, Causes: failedAttempt(name),
			Summary: "the action " + name + " never succeeded", Detail: at + ": every attempt failed",
		})
	}
	return list
}
