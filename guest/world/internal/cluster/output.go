package cluster

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/internal/preemptexec"
	"github.com/seedbed-sim/seedbed/guest/world/internal/stall"
	"github.com/seedbed-sim/seedbed/guest/world/internal/symptom"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/calendar"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/sim"
)

// Rule says what a line of output means. world.Line documents its fields.
type Rule struct {
	Match                              *regexp.Regexp
	Fact, Role, Never, Excuse, OneNode string

	Group *Group // whose lines it applies to; nil for all
	Field string // its path in the spec
}

// Printed is the fact that a program has printed a line that means something. It goes by the name that Rule.Fact gives it.
type Printed struct{ Fact, Line string }

// FactName implements sim.Named.
func (p Printed) FactName() string { return cmp.Or(p.Fact, "Printed") }

func (p Printed) String() string { return p.Line }

// HandleOutputLine states what a program has printed, if that means something: once for each fact that its rules name.
func (r *Run) HandleOutputLine(env sim.Env, line string) {
	if calendar.RejectsCertificateDate(line) {
		r.Contents.Add(certificateDateErrors, 1)
	}
	for _, s := range servicesOf(r.Run) {
		if s.Output != nil {
			s.Output(env, line)
		}
	}
	for _, fact := range r.cluster.factsOf(env.ID(), line) {
		env.Emit(Printed{fact, line})
	}
}

// matches reports whether the rule applies to a line of a node of this group.
func (l *Rule) matches(g *Group, line string) bool {
	return (l.Group == nil || l.Group == g) && l.Match.MatchString(line)
}

// factsOf returns the facts of the rules that match a line; if these have none, the empty name.
func (c *Cluster) factsOf(id sim.NodeID, line string) (facts []string) {
	matched := false
	for i := range c.Rules {
		l := &c.Rules[i]
		if (!matched || l.Fact != "") && l.matches(c.groupOf(id), line) {
			if matched = true; l.Fact != "" && !slices.Contains(facts, l.Fact) {
				facts = append(facts, l.Fact)
			}
		}
	}
	if matched && facts == nil {
		return []string{""}
	}
	return facts
}

// tripwires are the properties of never rules: it is normal that no line matches them.
func (c *Cluster) tripwires() (properties []string) {
	for _, l := range c.Rules {
		if l.Never != "" {
			properties = append(properties, FormatAlways(l.Never))
		}
	}
	return properties
}

// outputRules applies the cluster's Rules to a run. A rule counts only the lines that it matches.
type outputRules struct {
	cluster    *Cluster
	run        *harness.Run
	roster     *roster
	diskFailed func(id sim.NodeID) bool

	// By rule; nil where a rule has no such part.
	countMatch []func()
	never      []*checkers.Property
	oneNode    []func(id sim.NodeID, line string)
}

// watchOutput gives nodes the roles that their lines tell of, and checks that no line tells of what must never be.
func (c *Cluster) watchOutput(ro *roster) *outputRules {
	r, n := ro.run, len(c.Rules)
	o := &outputRules{c, r, ro, watchDisks(r), make([]func(), n), make([]*checkers.Property, n), make([]func(sim.NodeID, string), n)}
	for i, l := range c.Rules {
		if l.mustMatch() {
			o.countMatch[i] = r.Situation(ruleMatches(l))
		}
		if l.OneNode != "" {
			o.oneNode[i] = c.watchOwners(r, l)
		}
		if l.Never != "" {
			o.never[i] = r.Checks.Always(l.Never)
		}
	}
	r.World.Watch(func(s *sim.Step) {
		said, ok := s.Payload.(Printed)
		if !ok || said.Fact != c.factsOf(s.Node, said.Line)[0] { // a line with several facts is applied once
			return
		}
		for i, l := range c.Rules {
			if l.matches(c.groupOf(s.Node), said.Line) {
				o.applyRule(i, s.Node, said.Line)
			}
		}
	})
	return o
}

func (o *outputRules) applyRule(i int, id sim.NodeID, line string) {
	l := o.cluster.Rules[i]
	if l.mustMatch() {
		o.countMatch[i]()
	}
	if l.Role != "" {
		o.run.SetRole(l.Role, id)
		o.run.Contents.Add(l.Role+" changes", 1)
	}
	if l.Never != "" {
		o.checkNever(i, id, line)
	}
	if l.OneNode != "" {
		o.oneNode[i](id, line)
	}
}

// stackDelay is more virtual time than the runtime takes from the first line of a panic to its exit.
const stackDelay = 20 * time.Millisecond

func (o *outputRules) checkNever(i int, id sim.NodeID, line string) {
	report := func() { o.reportLine(i, id, line, harness.Diagnosis{Symptom: symptom.Of(line)}) }
	switch {
	case o.isExcused(o.cluster.Rules[i].Excuse, id):
		// A majority is the condition that such a rule checks. A disk error only waives the rule, and so is no evidence.
		o.never[i].HoldIf(o.cluster.Rules[i].Excuse == "majority")
	case symptom.BeginsPanic(line) && int(id) <= len(o.cluster.Nodes):
		// If the program is about to end, checkPanic reports this first, with the stack.
		o.run.World.At(o.run.World.Now().Add(stackDelay), report)
	default:
		report()
	}
}

func (o *outputRules) reportLine(i int, id sim.NodeID, line string, d harness.Diagnosis) {
	o.run.Diagnose(d)
	o.never[i].Violatef("%s printed %q", o.run.Name(id), line)
}

func (o *outputRules) isExcused(excuse string, id sim.NodeID) bool {
	if int(id) > len(o.cluster.Nodes) { // no fault strikes the workload
		return false
	}
	return excuse == "disk" && o.diskFailed(id) || excuse == "majority" && o.roster.hasMajority(id)
}

// watchOwners returns the check of a line that matches l: what its groups hold belongs to the node that was the first to print it.
func (c *Cluster) watchOwners(r *harness.Run, l Rule) func(id sim.NodeID, line string) {
	type owner struct {
		id   sim.NodeID
		line string
	}
	owners := map[string]owner{}
	property := r.Checks.Always(l.OneNode)
	return func(id sim.NodeID, line string) {
		// A group that took no part is empty, so alternatives with groups of their own can hold the same texts.
		groups := slices.DeleteFunc(l.Match.FindStringSubmatch(line)[1:], func(text string) bool { return text == "" })
		texts := strings.Join(groups, "\x00")
		if g := c.groupOf(id); g != nil { // each group has its own terms
			texts += "\x00" + g.Name
		}
		first, owned := owners[texts]
		if !owned {
			first = owner{id, line}
			owners[texts] = first
		}
		property.Check(first.id == id, func() string {
			return fmt.Sprintf("%s printed %q, and %s printed %q", r.Name(first.id), first.line, r.Name(id), line)
		})
	}
}

// hasMajority reports whether a node's program can know what a majority of its group wants, as it has got something from enough of them.
func (ro *roster) hasMajority(id sim.NodeID) bool {
	g, with := ro.node(id).Group, 1
	for _, other := range g.IDs() {
		if other != id && guest.HasHeard(ro.run.World.Node(id), other) {
			with++
		}
	}
	return with > ro.leastVoters[g]/2
}

// watchDisks returns a function that tells whether a node's disk has refused a write, a read or a sync since its machine booted.
func watchDisks(r *harness.Run) (hasFailed func(id sim.NodeID) bool) {
	type toll struct{ boots, errors int }
	count := func(id sim.NodeID) toll {
		s := r.Disk(id).Stats()
		return toll{s.Crashes, s.Refused + s.ReadErrors + s.SyncErrors}
	}
	booted := map[sim.NodeID]toll{}
	r.World.Watch(func(s *sim.Step) {
		if _, starts := s.Payload.(guest.Started); starts && r.Disk(s.Node) != nil {
			if now := count(s.Node); now.boots != booted[s.Node].boots {
				booted[s.Node] = now
			}
		}
	})
	return func(id sim.NodeID) bool { return r.Disk(id) != nil && count(id).errors > booted[id].errors }
}

// programEvents are the kinds of guest.Options.Event.
var programEvents = append([]string{"accept", "connect", "create", "log", "rename", "sync", "synced"}, stall.Events...)

// newEventReporter returns the guest.Options.Event of a node. It is nil in runs without aimed faults, which so pay nothing.
func newEventReporter(r *harness.Run, id sim.NodeID) func(kind, subject string) {
	if !r.Plan.Aimed() {
		return nil
	}
	stalls := stall.IsAwaited(r.Plan, stall.Events...)
	return func(kind, subject string) {
		switch {
		case r.World.Now() >= r.QuietFrom():
		case slices.Contains(stall.Events, kind) && (!stalls || !isFaultPhase(r, 0)): // picks would be wasted on startup code
		case kind == preemptexec.LockEvent || kind == preemptexec.RelockEvent:
			r.ReportEvent(id, kind+" "+subject)
		default:
			r.ReportEvent(id, strings.TrimSpace(kind+" "+logline.Template(subject)))
		}
	}
}
