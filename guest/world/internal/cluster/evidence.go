package cluster

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster/leak"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// The coverage point of any contact between nodes, and the prefixes of the counts that remarks list.
const (
	nodesConnect = "nodes communicate"

	UnknownStatus    = "unknown outcome: HTTP " // and the status
	recoveredMessage = "recovered panic: "      // and its symptom
	allowedMessage   = "allowed panic: "        // likewise
)

// reviewSweep is the scenario's Review. It lists events that are no violation, but that the user should know of.
func (c *Cluster) reviewSweep(t *harness.Tally) []harness.Remark {
	return slices.Concat(
		remarkOnCounts(t, loopbackMessage, "ports are bound to loopback", loopbackAdvice),
		remarkOnUnknownStatuses(t),
		c.reviewServices(t),
		remarkOnCounts(t, recoveredMessage, "recovered panics", "net/http recovered from panics in handlers; "+
			"to make them findings, add the rule {match: 'panic serving', never: no handler panics} to output"),
		remarkOnCounts(t, allowedMessage, "allowed panics", "programs panicked as the spec allows"),
		c.remarkOnCertificateDates(t),
		remarkOnShutdowns(t),
		leak.Review(t),
	)
}

// FormatAlways writes a property as results do.
func FormatAlways(name string) string {
	return checkers.Tally{Quantifier: checkers.Always, Name: name}.String()
}

func nodeConnects(n *Node) string { return n.Name + " communicates with another node" }

func ruleMatches(l Rule) string { return fmt.Sprintf("%s matches: %s", l.Field, l.Match) }

// mustMatch is false for a rule that only forbids a line.
func (l Rule) mustMatch() bool { return l.OneNode != "" || l.Fact != "" || l.Role != "" }

// expectsContact is false for spares, which may never start, and for jobs, which end before the faults.
func (c *Cluster) expectsContact(id sim.NodeID) bool {
	g := c.groupOf(id)
	return len(c.Servers())-len(g.Spares) > 1 && !g.Independent && !g.Ready.Exit && !slices.Contains(g.Spares, id)
}

// watchContacts returns the function to call when two nodes have communicated. A node must do so within its group, unless it is
// alone there.
func (c *Cluster) watchContacts(r *harness.Run) func(a, b sim.NodeID) {
	counts := make([]func(), len(c.Nodes))
	for i, n := range c.Nodes {
		if c.expectsContact(n.ID) {
			countNode := r.Situation(nodeConnects(n))
			countAny := r.Situation(nodesConnect)
			counts[i] = func() {
				countNode()
				countAny()
			}
		}
	}
	count := func(id, peer sim.NodeID) {
		if g := c.groupOf(id); counts[id-1] != nil && (g == c.groupOf(peer) || len(g.Founders) == 1) {
			counts[id-1]()
		}
	}
	return func(a, b sim.NodeID) {
		if countServiceContact(r, b) && int(a) <= len(counts) && counts[a-1] != nil { // nodes may communicate through a service
			counts[a-1]()
		}
		if a != b && int(max(a, b)) <= len(counts) {
			count(a, b)
			count(b, a)
		}
	}
}

// stateContactEvidence names single nodes only if others communicate.
func (c *Cluster) stateContactEvidence() (list []harness.Evidence) {
	peer := "another node"
	if c.Groups[0].Name != "" {
		peer += " of the same group"
	}
	var commands strings.Builder
	for _, n := range c.Servers() {
		args, _ := c.expandLaunch(launch{id: n.ID})
		fmt.Fprintf(&commands, "\n%s: %s", n.Name, c.FormatCommandLine(args))
	}
	add := func(subject, point, given string) {
		list = append(list, harness.Evidence{
			Point: point, Given: given, Summary: subject + " never exchanged a packet",
			Detail: fmt.Sprintf("%s never exchanged a packet with a program on %s, so network faults tested nothing. "+
				"Check the command lines, or set independent_nodes: true if that is intended:%s", subject, peer, &commands),
		})
	}
	var expected []string
	for _, n := range c.Servers() {
		if c.expectsContact(n.ID) {
			expected = append(expected, n.Name)
			add(n.Name, nodeConnects(n), nodesConnect)
		}
	}
	if len(expected) > 0 && len(expected) == len(c.Servers()) {
		add("the nodes", nodesConnect, "")
	} else if len(expected) > 0 {
		add(strings.Join(expected, ", "), nodesConnect, "")
	}
	return list
}

// stateRuleEvidence demands nothing of a rule that only forbids a line: see tripwires.
func (c *Cluster) stateRuleEvidence() (list []harness.Evidence) {
	for _, l := range c.Rules {
		if l.mustMatch() {
			list = append(list, harness.Evidence{
				Point: ruleMatches(l), Expect: harness.InSomeRuns, Properties: l.listProperties(), Summary: l.Field + " never matched",
				Detail: fmt.Sprintf("%s: no line of output matched %s, so the rule checked nothing", c.DescribeField(l.Field), l.Match),
			})
		}
	}
	return list
}

// listProperties returns the properties that a correct program exercises by printing a line that matches.
func (l Rule) listProperties() (properties []string) {
	if l.OneNode != "" {
		properties = append(properties, FormatAlways(l.OneNode))
	}
	if l.Never != "" && l.Excuse == "majority" {
		properties = append(properties, FormatAlways(l.Never))
	}
	return properties
}

// remarkOnCounts lists the counts whose names have a prefix, if there are any.
func remarkOnCounts(t *harness.Tally, prefix, summary, advice string) []harness.Remark {
	lines := t.DescribeCounts(prefix)
	if len(lines) == 0 {
		return nil
	}
	return []harness.Remark{{Summary: summary, Detail: advice + ":\n" + strings.Join(lines, "\n")}}
}

func remarkOnUnknownStatuses(t *harness.Tally) []harness.Remark {
	var statuses []string
	for _, name := range t.Counts() {
		if status, ok := strings.CutPrefix(name, UnknownStatus); ok {
			statuses = append(statuses, status)
		}
	}
	return remarkOnCounts(t, UnknownStatus, "unknown outcomes: HTTP "+strings.Join(statuses, ", "),
		"clients took these HTTP statuses for unknown outcomes; "+
			"list a status under clients.refused if it guarantees that the request had no effect")
}

const (
	loopbackMessage = "bound to loopback: " // and the node with its port
	loopbackAdvice  = "other machines cannot reach a socket that is bound to 127.0.0.1 or localhost; " +
		"have the program listen on :PORT, or on {address}:PORT in args"
)

// loopbackLog lists the ports at which another machine was turned away because they are bound to a loopback address. Such ports that
// nobody tries, as for profiling, are no mistake and are not listed.
type loopbackLog struct {
	run   *harness.Run
	ports []string // "n1 port 8080"
}

func (l *loopbackLog) add(id sim.NodeID, port uint16) {
	if name := fmt.Sprintf("%s port %d", l.run.Name(id), port); !slices.Contains(l.ports, name) {
		l.ports = append(l.ports, name)
		l.run.Contents.Add(loopbackMessage+name, 1)
	}
}

// explain is a further line for the text of a failure, with its line break, or empty.
func (l *loopbackLog) explain() string {
	if len(l.ports) == 0 {
		return ""
	}
	return "\n" + loopbackMessage + strings.Join(slices.Sorted(slices.Values(l.ports)), ", ") + "; " + loopbackAdvice
}

// annotate has a wait that fails end with the explanation.
func (l *loopbackLog) annotate(p harness.Progress) harness.Progress {
	waiting := p.Waiting
	p.Waiting = func() string { return waiting() + l.explain() }
	return p
}

// ExplainLoopback returns a further line for the text of a failure if a port was bound to loopback, and otherwise "".
func (r *Run) ExplainLoopback() string { return r.loopback.explain() }
