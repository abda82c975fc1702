package world

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/maelstrom"
	"github.com/seedbed-sim/seedbed/guest/world/internal/load"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/check/workload"
)

var sessionScopes = []string{"node", "client"}

func (r *resolver) checkClients() error {
	c := r.Clients
	selection, err := workload.Select(c.choices())
	if wrong, ok := errors.AsType[*workload.ChoiceError](err); ok {
		at := "clients." + wrong.Field
		return r.ErrorAt(at+r.fieldIfNamed(at, wrong), "%s", wrong.Text)
	}
	if c.Lease != 0 && !slices.ContainsFunc(selection, func(s *workload.Selected) bool { return s.Workload == workload.Lock }) {
		return r.ErrorAt("clients.lease", "only the model lock has leases; add model: lock, or remove this")
	}
	if err := cmp.Or(r.CheckChoice("clients.sessions", c.Sessions, sessionScopes), r.checkServerGroup()); err != nil {
		return err
	}
	if c.hasProgram() {
		return r.checkClientProgram()
	}
	return r.checkHTTPClients(selection)
}

func (r *resolver) checkServerGroup() error {
	name, known := r.Clients.Group, collect.Map(r.Groups, func(g Group) string { return g.Name })
	switch {
	case name == "" && (len(known) <= 1 || !r.Clients.runWorkload()), slices.Contains(known, name):
		return nil
	case r.findGroup(name) == nil && r.findClientTarget() != nil: // a service
		return nil
	case len(known) == 0:
		return r.ErrorAt("clients.group", "the spec has no groups; remove this")
	case name == "":
		return r.ErrorAt("clients.group", "missing; name the group that clients ask, one of: %s", strings.Join(known, ", "))
	}
	return r.CheckChoice("clients.group", name, known)
}

// fieldIfNamed returns the suffix of the path of a wrong operation, unless operations are a list.
func (r *resolver) fieldIfNamed(at string, wrong *workload.ChoiceError) string {
	if wrong.Field != "operations" || r.Lines[at+"[0]"] != 0 {
		return ""
	}
	return "." + wrong.Name
}

func (r *resolver) checkClientProgram() error {
	c := r.Clients
	for _, unused := range []struct {
		field string
		set   bool
	}{{"port", c.Port != 0}, {"refused", c.Refused != nil}, {"absent", c.Absent != nil}} {
		if unused.set {
			return r.ErrorAt("clients."+unused.field, "this is for HTTP clients, and a client program makes its own requests; remove one of them")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Operations)) {
		if c.Operations[name].Method != "" {
			return r.ErrorAt("clients.operations."+name, "a client program makes its own requests; list only names, for example: operations: [get, put]")
		}
	}
	for i, kind := range c.Faults {
		if err := r.checkAddedFaultKind(fmt.Sprintf("clients.faults[%d]", i), kind); err != nil && !c.hasAllFaults() {
			return err
		}
	}
	isTaken := func(n node) bool {
		return !n.group.runsLoad && (n.Name == clientName || n.group.Name == clientName)
	}
	if slices.ContainsFunc(r.nodes, isTaken) {
		return r.ErrorAt("clients.program", "it runs on a machine named %s, and a node or group has that name; rename that", clientName)
	}
	return nil
}

func (r *resolver) checkHTTPClients(selection workload.Selection) error {
	c := r.Clients
	switch {
	case len(c.Args)+len(c.Env)+len(c.Faults) > 0 || !c.isEmpty():
		return r.ErrorAt("clients.program", "missing; for example: program: ./client")
	case selection[0].Workload == workload.Log:
		return r.ErrorAt("clients.model", "the model log needs a client program; for example: program: ./client")
	case len(selection) > 1:
		return r.ErrorAt("clients.model", "HTTP clients run one model; several need a client program")
	case r.Lines["clients.operations[0]"] != 0:
		return r.ErrorAt("clients.operations", "without a client program, each operation needs a request; for example: {get: 'GET /keys/{key}'}")
	case len(c.Operations) > 0 && c.Port == 0:
		return r.ErrorAt("clients.port", "missing; for example: port: 8080")
	}
	for _, name := range slices.Sorted(maps.Keys(c.Operations)) {
		kind := selection[0].Operation(name)
		if kind == nil {
			return r.ErrorAt("clients.operations."+name, "name the operation without its model")
		}
		if err := r.checkRequest("clients.operations."+name, kind, c.Operations[name].resolve()); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Operations)) {
		if c.hasKeys() && selection[0].Operation(name).Key && !c.Operations[name].resolve().Mentions("{key}") {
			return r.ErrorAt("clients.operations."+name, "other operations use {key}, and this one does not; for example: GET /keys/{key}")
		}
	}
	return nil
}

var (
	// placeholder does not match JSON, whose keys are quoted. In a path, any braces are a placeholder.
	placeholder       = regexp.MustCompile(`\{ ?[\pL_][\pL\pN_.-]* ?\}`)
	placeholderInPath = regexp.MustCompile(`\{[^{}"]*\}`)
	headerName        = regexp.MustCompile("^[\\w!#$%&'*+.^`|~-]+$")
)

func (r *resolver) checkRequest(at string, kind *workload.Operation, q load.Request) error {
	known := load.ListPlaceholders(kind)
	errs := []error{
		r.checkPlaceholders(at+r.fieldIfPresent(at, ".request"), placeholderInPath.FindAllString(q.Path, -1), known),
		r.checkPlaceholders(at+".body", placeholder.FindAllString(q.Body, -1), known),
	}
	for _, name := range slices.Sorted(maps.Keys(q.Header)) {
		if !headerName.MatchString(name) {
			return r.ErrorAt(at+".header."+name, "not a valid header name; for example: {Content-Type: text/plain}")
		}
		errs = append(errs, r.checkPlaceholders(at+".header."+name, placeholder.FindAllString(q.Header[name], -1), known))
	}
	if err := cmp.Or(errs...); err != nil {
		return err
	}
	if _, err := q.BuildRequest("host", kind, &workload.Request{Key: "a", Value: "v1", Old: "v2"}); err != nil {
		return r.ErrorAt(at, "%q is not a valid method and path; for example: PUT /keys/{key}", q.Method+" "+q.Path)
	}
	switch {
	case slices.Contains(known, "{value}") && q.Body != "" && !q.Mentions("{value}"):
		return r.ErrorAt(at+".body", `the request never sends {value}; for example: body: '{"value": "{value}"}'`)
	case slices.Contains(known, "{old}") && !q.Mentions("{old}"):
		return r.ErrorAt(at, "the request never sends {old}, the expected value; for example: PUT /keys/{key}?old={old}")
	case slices.Contains(known, "{to}") && !(q.Mentions("{from}") && q.Mentions("{to}") && q.Mentions("{amount}")):
		return r.ErrorAt(at, "the request must send {from}, {to} and {amount}; for example: POST /transfer?from={from}&to={to}&amount={amount}")
	case kind.Returns > workload.Found:
		return r.checkAnswer(at+".answer", q)
	}
	return nil
}

// fieldIfPresent returns the suffix if the file has that field below path.
func (r *resolver) fieldIfPresent(path, suffix string) string {
	if r.Lines[path+suffix] == 0 {
		return ""
	}
	return suffix
}

func (r *resolver) checkAnswer(at string, q load.Request) error {
	e := q.Extract
	if err := cmp.Or(r.checkPlaceholders(at, placeholder.FindAllString(q.Answer, -1), []string{"{key}", "{value}"}),
		r.checkPlaceholders(at+".json", placeholder.FindAllString(e.JSON, -1), []string{"{key}"})); err != nil {
		return err
	}
	switch {
	case e.JSON != "" && e.Regexp != nil, q.Answer != "" && e.IsSet(), e.Optional && !e.IsSet():
		return r.ErrorAt(at, "needs exactly one of json and regexp; for example: answer: {json: value}")
	case e.Regexp != nil && e.Regexp.NumSubexp() == 0:
		return r.ErrorAt(at+".regexp", `needs a group around the value; for example: regexp: 'value=(\w*)'`)
	case q.Answer != "" && strings.Count(q.Answer, "{value}") != 1:
		return r.ErrorAt(at, `must contain {value} once; for example: answer: '{"value":"{value}"}'`)
	}
	return nil
}

func (r *resolver) checkPlaceholders(path string, used, known []string) error {
	for _, name := range used {
		if !slices.Contains(known, name) {
			return r.ErrorAt(path, "%s is not a placeholder here; use %s", name, strings.Join(known, " or "))
		}
	}
	return nil
}

// checkMaelstrom adds one field at a time, to learn which one the error is about.
func (r *resolver) checkMaelstrom() error {
	t := r.Maelstrom.Test
	if t.Workload == "" {
		return nil
	}
	if r.Clients.runWorkload() {
		return r.ErrorAt("clients.operations", "a Maelstrom workload brings its own clients; remove either clients or maelstrom")
	}
	if err := (maelstrom.Test{Workload: t.Workload}).Check(); err != nil {
		return r.ErrorAt("maelstrom.workload", "%v", err)
	}
	if err := (maelstrom.Test{Workload: t.Workload, Consistency: t.Consistency}).Check(); err != nil {
		return r.ErrorAt("maelstrom.consistency", "%v", err)
	}
	if err := t.Check(); err != nil {
		return r.ErrorAt("maelstrom.availability", "%v", err)
	}
	return nil
}

func (r *resolver) checkPrintedHistory() error {
	l := r.Workload
	switch {
	case l.History == "" && l.Consistency != "":
		return r.ErrorAt("workload.consistency", "it applies to a printed history; add its model, for example: history: list-append")
	case l.History == "":
		return nil
	case !l.hasProgram():
		return r.ErrorAt("workload.program", "missing; for example: program: ./workload")
	case r.Clients.runWorkload() || r.Maelstrom.Workload != "":
		return r.ErrorAt("workload.history", "the history would lack the writes of the other clients; remove either it or them")
	}
	return nil
}
