package world

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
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

var (
	effects       = []string{cluster.NoEffect, cluster.JoinEffect, cluster.PromoteEffect, cluster.DemoteEffect, cluster.RemoveEffect, cluster.ReplaceEffect}
	recipients    = []string{"any", "subject"}
	startMoments  = []string{"before", "after"}
	signalNumbers = map[string]int{"HUP": 1, "INT": 2, "QUIT": 3, "USR1": 10, "USR2": 12, "TERM": 15, "WINCH": 28}
)

// addOperators leaves the Group of an action nil if it is unknown, which checkOperators reports.
func (r *resolver) addOperators() {
	for _, name := range slices.Sorted(maps.Keys(r.Operators)) {
		a := r.Operators[name]
		resolved := cluster.Action{
			Name: name, Effect: a.Effect, Signal: signalNumbers[strings.TrimPrefix(a.Signal, "SIG")], Client: a.Client,
			Request: a.Request, Header: a.Header, Body: a.Body, Port: cmp.Or(a.Port, r.Clients.Port),
			Done: a.Done, Refused: orDefault(a.Refused, r.Clients.Refused), Timeout: cmp.Or(a.Timeout, defaultRequestTimeout),
			To: a.To, Start: a.Start, MaxCount: a.MaxCount, NonVoter: a.NonVoter, Remove: a.Remove, Join: a.Join,
		}
		if g := r.findGroup(a.Group); g != nil {
			resolved.Group = g.resolved
			g.resolved.Actions = append(g.resolved.Actions, resolved)
		}
		r.cluster.Operators[name] = resolved
	}
}

func (r *resolver) checkOperators() error {
	if len(r.Operators) > 0 && r.Maelstrom.Workload != "" {
		return r.ErrorAt("operators", "a Maelstrom workload has a fixed membership and no operators; remove either operators or maelstrom")
	}
	for _, name := range slices.Sorted(maps.Keys(r.Operators)) {
		at, a := "operators."+name, r.cluster.Operators[name]
		switch {
		case !hostName.MatchString(name):
			return r.ErrorAt(at, "%q is not a name for an action; use letters, digits and underscores, for example: snapshot", name)
		case a.Group == nil:
			return r.ErrorAt(at+".group", "%s", r.describeUnknownGroup(r.Operators[name].Group))
		}
		if err := cmp.Or(r.CheckChoice(at+".effect", a.Effect, effects), r.CheckChoice(at+".to", a.To, recipients),
			r.CheckChoice(at+".start", a.Start, startMoments), r.checkMeans(at, a), r.checkEffect(at, a)); err != nil {
			return err
		}
	}
	for _, g := range r.groups {
		if g.Spares > 0 && len(g.resolved.FindActions(func(a cluster.Action) bool { return a.Effect == cluster.JoinEffect })) == 0 {
			return r.ErrorAt(g.path+"spares", "no operator has the effect join for %s, so its spares would never start; "+
				"for example: operators: {join: {request: 'POST /join?id={name}', effect: join}}", g.resolved.Title())
		}
	}
	return nil
}

// checkMeans checks how an action is performed.
func (r *resolver) checkMeans(at string, a cluster.Action) error {
	written := r.Operators[a.Name] // without defaults
	switch {
	case a.Request != "" && a.Client, written.Signal != "" && a.AsksMembers():
		return r.ErrorAt(at, "has more than one of request, signal and client; keep one")
	case written.Signal == "" && !a.AsksMembers() && (!a.ChangesMembership() || a.Effect == cluster.PromoteEffect || a.Effect == cluster.DemoteEffect):
		return r.ErrorAt(at, "needs one of request, signal and client; for example: request: POST /snapshot")
	case written.Signal != "" && a.Signal == 0:
		return r.ErrorAt(at+".signal", "%q is unknown; the choices are: %s", written.Signal, strings.Join(slices.Sorted(maps.Keys(signalNumbers)), ", "))
	case written.Signal != "" && (a.ChangesMembership() || a.To == "any"):
		return r.ErrorAt(at+".signal", "a signal goes to the subject and has no reply, so it can have no effect and no other recipient; use a request")
	case a.Client && !r.Clients.hasProgram():
		return r.ErrorAt(at+".client", "there is no client program; for example: clients: {program: ./client}")
	case a.Request == "" && (a.Body != "" || written.Port != 0 || len(a.Header)+len(a.Done)+len(written.Refused) > 0):
		return r.ErrorAt(at, "header, body, port, done and refused belong to a request; add one, or remove them")
	case a.Request == "":
		return nil
	case a.Port == 0:
		return r.ErrorAt(at+".port", "missing; for example: port: 8080")
	}
	via := r.cluster.Nodes[a.Group.Founders[0]-1]
	subject := r.cluster.Scope(via.ID, nil)
	if _, err := a.BuildRequest(subject, via); err != nil || !strings.Contains(a.Request, " /") {
		return r.ErrorAt(at+".request", "%q is not a valid method and path; for example: POST /join?id={name}", a.Request)
	}
	texts := slices.Concat([]string{a.Request, a.Body}, slices.Sorted(maps.Values(a.Header)))
	if unknown := placeholder.FindString(cluster.FillAction(strings.Join(texts, " "), subject, via)); unknown != "" {
		return r.ErrorAt(at, "%s is not a placeholder here; use {name}, {address} or {index} of the subject, {via}, or a setting", unknown)
	}
	return nil
}

func (r *resolver) checkEffect(at string, a cluster.Action) error {
	g := a.Group
	has := func(is func(a cluster.Action) bool) bool { return len(g.FindActions(is)) > 0 }
	remove, join := a.FindParts()
	switch {
	case a.Effect != cluster.JoinEffect && (a.Start != "" || a.NonVoter):
		return r.ErrorAt(at, "start and non_voter belong to a join; add effect: join, or remove them")
	case a.MaxCount < 0 || a.MaxCount > 0 && a.ChangesMembership():
		return r.ErrorAt(at+".max_count", "must be positive, and belongs to an action without an effect; a plan has up to five membership changes")
	case a.Effect != cluster.ReplaceEffect && a.Remove+a.Join != "":
		return r.ErrorAt(at, "remove and join name the parts of a replacement; add effect: replace, or remove them")
	case a.Effect == cluster.ReplaceEffect && a.AsksMembers():
		return r.ErrorAt(at, "a replacement consists of the actions that remove and join, and has no request of its own; keep only effect: replace")
	case a.Effect == cluster.ReplaceEffect && (remove == "" || join == ""):
		return r.ErrorAt(at, "a replacement needs an action with effect: remove and one with effect: join for %s", g.Title())
	case a.Effect == cluster.JoinEffect && len(g.Spares) == 0 && !has(func(a cluster.Action) bool { return a.Effect == cluster.ReplaceEffect }):
		return r.ErrorAt(at, "%s has no node that could join; for example: spares: 1", g.Title())
	case a.Start == "after" && (a.To == "subject" || len(g.Founders) < 2 && !a.NonVoter):
		return r.ErrorAt(at+".start", "the request needs the subject, as its recipient or for a quorum of two; use start: before")
	case a.Effect == cluster.PromoteEffect && !has(func(a cluster.Action) bool { return a.NonVoter || a.Effect == cluster.DemoteEffect }):
		return r.ErrorAt(at, "no action adds a non-voter to %s; add non_voter: true to a join", g.Title())
	case a.DropsVoter() && len(g.IDs()) <= g.FewestVoters():
		return r.ErrorAt(at, "%s must keep %d voters, so no node could be %sd; add nodes or spares", g.Title(), g.FewestVoters(), a.Effect)
	}
	return nil
}
