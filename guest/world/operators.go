package world

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

// Action is something that an operator does to one node, its subject. It is performed by one of Request, Signal and Client. A join or
// a removal may have none of them: it then only starts or stops the subject.
type Action struct {
	Group string `yaml:"group"` // of the subject; may be empty if there is only one
	// Effect is how the action changes the group's membership: "none", which is the default, "join", "promote", "demote",
	// "remove" or "replace".
	Effect string `yaml:"effect"`

	// Request is an HTTP method and a path. In it, Header and Body, {name} and {address} are the subject's, and {via} is the recipient.
	Request string            `yaml:"request"`
	Header  map[string]string `yaml:"header"`
	Body    string            `yaml:"body"`
	Port    uint16            `yaml:"port"` // 0 means that of the clients
	// Done are statuses besides 200 to 299 that count as success, such as that for a repeated join.
	Done Statuses `yaml:"done"`
	// Refused are statuses besides 300 to 499 that guarantee that the request had no effect; none means those of the clients.
	Refused Statuses      `yaml:"refused"`
	Timeout time.Duration `yaml:"timeout"` // of a request; 0 means 5 s

	Signal string `yaml:"signal"` // such as HUP, for the subject
	Client bool   `yaml:"client"` // the clients' program performs the action

	// To is the recipient: "subject", or "any" for one member after the other until one succeeds. The default is "subject" for an action
	// without an effect, and "any" for all others.
	To string `yaml:"to"`
	// MaxCount is the most times that a plan performs an action without an effect; 0 means 3.
	MaxCount int `yaml:"max_count"`
	// Start says whether the subject of a join starts "before" the request, which is the default, or "after" it has succeeded.
	Start string `yaml:"start"`
	// NonVoter has the subject of a join not count towards quorums until it is promoted.
	NonVoter bool `yaml:"non_voter"`
	// Remove and Join name the actions that a replacement consists of. Empty means the group's first, by name, that removes, or adds a voter.
	Remove string `yaml:"remove"`
	Join   string `yaml:"join"`
}

// The values of Action.Effect.
const (
	noEffect      = "none"
	joinEffect    = "join"
	promoteEffect = "promote"
	demoteEffect  = "demote"
	removeEffect  = "remove"
	replaceEffect = "replace"
)

var (
	effects       = []string{noEffect, joinEffect, promoteEffect, demoteEffect, removeEffect, replaceEffect}
	recipients    = []string{"any", "subject"}
	startMoments  = []string{"before", "after"}
	signalNumbers = map[string]int{"HUP": 1, "INT": 2, "QUIT": 3, "USR1": 10, "USR2": 12, "TERM": 15, "WINCH": 28}
)

func operatorsForm() form {
	const example = "{request: 'POST /join?id={name}', effect: join}"
	return mapForm("{join: "+example+"}", form{Example: example, Fields: []field{
		optional("group", "The group of the action's subject, if there are several.", textForm("store")),
		optional("effect", "How the action changes the membership. Default: none.", choiceForm(effects)),
		optional("request", "An HTTP method and a path. {name} and {address} are the subject's.", textForm("POST /snapshot")),
		optional("header", "Request headers.", mapForm("{Content-Type: application/json}", textForm("application/json"))),
		optional("body", "Request body.", textForm(`'{"id": "{name}"}'`)),
		optional("port", "The port for the request. Default: that of the clients.", integerForm("8080", "a port", 1, 65535)),
		optional("done", "Statuses besides 2xx that count as success.", statusesForm()),
		optional("refused", "Statuses besides 3xx and 4xx which guarantee no effect. Default: those of the clients.", statusesForm()),
		optional("timeout", "Timeout of a request. Default: 5s.", durationForm("5s")),
		optional("signal", "A signal for the subject, in place of a request.", textForm("HUP")),
		optional("client", "The client program performs the action, in place of a request.", flagForm()),
		optional("to", "The recipient. Default: subject without an effect, and any member with one.", choiceForm(recipients)),
		optional("max_count", "The most times that a plan performs an action without an effect. Default: 3.", integerForm("10", "a count", 1, 1000)),
		optional("start", "Whether the subject of a join starts before or after the request. Default: before.", choiceForm(startMoments)),
		optional("non_voter", "The subject of a join does not vote until it is promoted.", flagForm()),
		optional("remove", "The action with which a replacement begins.", textForm("remove")),
		optional("join", "The action with which a replacement ends.", textForm("join")),
	}})
}

func (a Action) changesMembership() bool { return a.Effect != "" && a.Effect != noEffect }

func (a Action) dropsVoter() bool { return a.Effect == removeEffect || a.Effect == demoteEffect }

// asksMembers reports whether the action has a recipient.
func (a Action) asksMembers() bool { return a.Request != "" || a.Client }

func (a Action) signalNumber() int { return signalNumbers[strings.TrimPrefix(a.Signal, "SIG")] }

// actionsOf lists the names of a group's actions, in order.
func (w *World) actionsOf(g *Group, keep func(a Action) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(w.Operators)), func(name string) bool {
		return w.findGroup(w.Operators[name].Group) != g || !keep(w.Operators[name])
	})
}

// partsOf returns the names of the actions that a replacement consists of. One that is missing is empty.
func (w *World) partsOf(replace Action) (remove, join string) {
	find := func(name, effect string) string {
		fitting := w.actionsOf(w.findGroup(replace.Group), func(a Action) bool { return a.Effect == effect && (name != "" || !a.NonVoter) })
		if name == "" || slices.Contains(fitting, name) {
			return cmp.Or(name, cmp.Or(fitting...))
		}
		return ""
	}
	return find(replace.Remove, removeEffect), find(replace.Join, joinEffect)
}

// fewestVoters is the size below which no removal takes a group. A consensus group keeps two, since the last node may never learn that
// the other one has left.
func (w *World) fewestVoters(g *Group) int {
	least := min(nemesis.Majority(len(g.founders)), len(g.founders)-g.tolerated())
	if len(w.actionsOf(g, func(a Action) bool { return a.dropsVoter() && a.asksMembers() })) > 0 {
		return max(least, 2)
	}
	return least
}

func (w *World) checkOperators() error {
	if len(w.Operators) > 0 && w.Maelstrom.Workload != "" {
		return w.errorAt("operators", "a Maelstrom workload has a fixed membership and no operators; remove either operators or maelstrom")
	}
	for _, name := range slices.Sorted(maps.Keys(w.Operators)) {
		at, a := "operators."+name, w.Operators[name]
		switch {
		case !hostName.MatchString(name):
			return w.errorAt(at, "%q is not a name for an action; use letters, digits and underscores, for example: snapshot", name)
		case w.findGroup(a.Group) == nil:
			return w.errorAt(at+".group", "%s", w.describeUnknownGroup(a.Group))
		}
		if err := cmp.Or(w.checkChoice(at+".effect", a.Effect, effects), w.checkChoice(at+".to", a.To, recipients),
			w.checkChoice(at+".start", a.Start, startMoments), w.checkMeans(at, a), w.checkEffect(at, a)); err != nil {
			return err
		}
	}
	for _, g := range w.groups {
		if g.Spares > 0 && len(w.actionsOf(g, func(a Action) bool { return a.Effect == joinEffect })) == 0 {
			return w.errorAt(g.path+"spares", "no operator has the effect join for %s, so its spares would never start; "+
				"for example: operators: {join: {request: 'POST /join?id={name}', effect: join}}", g.title())
		}
	}
	return nil
}

// checkMeans checks how an action is performed.
func (w *World) checkMeans(at string, a Action) error {
	switch {
	case a.Request != "" && a.Client, a.Signal != "" && a.asksMembers():
		return w.errorAt(at, "has more than one of request, signal and client; keep one")
	case a.Signal == "" && !a.asksMembers() && (!a.changesMembership() || a.Effect == promoteEffect || a.Effect == demoteEffect):
		return w.errorAt(at, "needs one of request, signal and client; for example: request: POST /snapshot")
	case a.Signal != "" && a.signalNumber() == 0:
		return w.errorAt(at+".signal", "%q is unknown; the choices are: %s", a.Signal, strings.Join(slices.Sorted(maps.Keys(signalNumbers)), ", "))
	case a.Signal != "" && (a.changesMembership() || a.To == "any"):
		return w.errorAt(at+".signal", "a signal goes to the subject and has no reply, so it can have no effect and no other recipient; use a request")
	case a.Client && w.Clients.Program == "":
		return w.errorAt(at+".client", "there is no client program; for example: clients: {program: ./client}")
	case a.Request == "" && (a.Body != "" || a.Port != 0 || len(a.Header)+len(a.Done)+len(a.Refused) > 0):
		return w.errorAt(at, "header, body, port, done and refused belong to a request; add one, or remove them")
	case a.Request == "":
		return nil
	case a.Port == 0 && w.Clients.Port == 0:
		return w.errorAt(at+".port", "missing; for example: port: 8080")
	}
	l := launch{id: w.findGroup(a.Group).founders[0]}
	if _, err := w.buildActionRequest(a, l, l.id); err != nil || !strings.Contains(a.Request, " /") {
		return w.errorAt(at+".request", "%q is not a valid method and path; for example: POST /join?id={name}", a.Request)
	}
	texts := slices.Concat([]string{a.Request, a.Body}, slices.Sorted(maps.Values(a.Header)))
	if unknown := placeholder.FindString(w.fillAction(strings.Join(texts, " "), l, l.id)); unknown != "" {
		return w.errorAt(at, "%s is not a placeholder here; use {name}, {address} or {index} of the subject, {via}, or a setting", unknown)
	}
	return nil
}

func (w *World) checkEffect(at string, a Action) error {
	g := w.findGroup(a.Group)
	has := func(is func(a Action) bool) bool { return len(w.actionsOf(g, is)) > 0 }
	remove, join := w.partsOf(a)
	switch {
	case a.Effect != joinEffect && (a.Start != "" || a.NonVoter):
		return w.errorAt(at, "start and non_voter belong to a join; add effect: join, or remove them")
	case a.MaxCount < 0 || a.MaxCount > 0 && a.changesMembership():
		return w.errorAt(at+".max_count", "must be positive, and belongs to an action without an effect; a plan has up to five membership changes")
	case a.Effect != replaceEffect && a.Remove+a.Join != "":
		return w.errorAt(at, "remove and join name the parts of a replacement; add effect: replace, or remove them")
	case a.Effect == replaceEffect && a.asksMembers():
		return w.errorAt(at, "a replacement consists of the actions that remove and join, and has no request of its own; keep only effect: replace")
	case a.Effect == replaceEffect && (remove == "" || join == ""):
		return w.errorAt(at, "a replacement needs an action with effect: remove and one with effect: join for %s", g.title())
	case a.Effect == joinEffect && g.Spares == 0 && !has(func(a Action) bool { return a.Effect == replaceEffect }):
		return w.errorAt(at, "%s has no node that could join; for example: spares: 1", g.title())
	case a.Start == "after" && (a.To == "subject" || len(g.founders) < 2 && !a.NonVoter):
		return w.errorAt(at+".start", "the request needs the subject, as its recipient or for a quorum of two; use start: before")
	case a.Effect == promoteEffect && !has(func(a Action) bool { return a.NonVoter || a.Effect == demoteEffect }):
		return w.errorAt(at, "no action adds a non-voter to %s; add non_voter: true to a join", g.title())
	case a.dropsVoter() && len(g.ids()) <= w.fewestVoters(g):
		return w.errorAt(at, "%s must keep %d voters, so no node could be %sd; add nodes or spares", g.title(), w.fewestVoters(g), a.Effect)
	}
	return nil
}

func (w *World) fillAction(text string, subject launch, via sim.NodeID) string {
	return w.scopeOf(subject).Expand(strings.ReplaceAll(text, "{via}", w.Nodes[via-1].Name))
}

func (w *World) buildActionRequest(a Action, subject launch, via sim.NodeID) (*http.Request, error) {
	method, path, _ := strings.Cut(w.fillAction(a.Request, subject, via), " ")
	r, err := http.NewRequest(method, "http://"+guest.Address(via)+path, strings.NewReader(w.fillAction(a.Body, subject, via)))
	if err != nil {
		return nil, err
	}
	r.Host = w.Nodes[via-1].Name
	for _, name := range slices.Sorted(maps.Keys(a.Header)) {
		r.Header.Set(name, w.fillAction(a.Header[name], subject, via))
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
	return len(p.Core) == 0 || !slices.ContainsFunc(g.ids(), func(id sim.NodeID) bool { return !slices.Contains(p.Core, id) })
}

func (w *World) drawActions(p *nemesis.Plan, d *nemesis.Drawing) {
	add := func(steps []Operate) {
		for i, at := range drawTimes(d, len(steps), p.Duration) {
			p.Faults = append(p.Faults, nemesis.Event{At: at, Fault: steps[i]})
		}
	}
	for _, g := range w.groups {
		if !w.plans(operateKind, g) {
			continue
		}
		if keepsAllNodes(p, g) {
			add(w.drawMembershipChanges(d, g))
		}
		for _, name := range w.actionsOf(g, func(a Action) bool { return !a.changesMembership() }) {
			steps := make([]Operate, d.Below(1+cmp.Or(w.Operators[name].MaxCount, 3)))
			for i := range steps {
				steps[i] = Operate{w.drawSubject(d, g, g.ids()[d.Below(len(g.ids()))]), name}
			}
			add(steps)
		}
	}
}

// drawSubject is a node, or sometimes one of its group's roles.
func (w *World) drawSubject(d *nemesis.Drawing, g *Group, id sim.NodeID) nemesis.Target {
	rules := slices.DeleteFunc(slices.Clone(w.Output), func(l Line) bool { return l.Role == "" || l.group != nil && l.group != g })
	if len(rules) > 0 && d.Below(3) == 0 {
		return nemesis.Target{Role: rules[d.Below(len(rules))].Role}
	}
	return nemesis.Target{Node: id}
}

// drawMembershipChanges draws changes that are possible in turn, by playing them on a roster of no run.
func (w *World) drawMembershipChanges(d *nemesis.Drawing, g *Group) (steps []Operate) {
	actions := w.actionsOf(g, Action.changesMembership)
	if len(actions) == 0 {
		return nil
	}
	ro := w.initialRoster()
	for range 1 + d.Below(5) {
		var choices [][]Operate // by action, so that each is as likely as any other
		for _, name := range actions {
			var possible []Operate
			for _, id := range g.ids() {
				if ro.findObstacle(w.Operators[name], ro.node(id)) == "" {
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
		switch n, a := ro.node(step.Node), w.Operators[step.Action]; a.Effect {
		case joinEffect, promoteEffect:
			n.membership, n.nonVoter = member, a.NonVoter
		case demoteEffect:
			n.nonVoter, step.Target = true, w.drawSubject(d, g, n.id)
		case removeEffect:
			n.membership, step.Target = removed, w.drawSubject(d, g, n.id)
		case replaceEffect:
			_, join := w.partsOf(a)
			n.nonVoter, step.Target = w.Operators[join].NonVoter, w.drawSubject(d, g, n.id)
		}
		steps = append(steps, step)
	}
	return steps
}

func (w *World) checkPlannedActions(p nemesis.Plan) error {
	for i, e := range p.Faults {
		f, ok := e.Fault.(Operate)
		if !ok {
			continue
		}
		a, known := w.Operators[f.Action]
		switch g := w.findGroup(a.Group); {
		case !known:
			return fmt.Errorf("faults[%d].fault.action: the spec has no operator %q", i, f.Action)
		case f.All || f.Node != sim.Nobody && w.groupOf(f.Node) != g:
			return fmt.Errorf("faults[%d].fault: the subject of %s must be one node of %s", i, f.Action, g.title())
		case a.changesMembership() && !keepsAllNodes(&p, g):
			return fmt.Errorf("faults[%d]: %s changes the membership, so all nodes of %s must be in the core", i, f.Action, g.title())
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
func (w *World) stateActionEvidence() (list []harness.Evidence) {
	for _, name := range slices.Sorted(maps.Keys(w.Operators)) {
		if !w.plans(operateKind, w.findGroup(w.Operators[name].Group)) {
			continue
		}
		at := w.describeField("operators." + name)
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
