package world

import (
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// The coverage points that serve as evidence, and the prefixes of the counts that remarks list.
const (
	workloadConnects   = "the workload reaches a node"
	clientConnects     = "the client program reaches a node"
	nodesConnect       = "nodes communicate"
	faultInjected      = "a fault is injected"
	workloadMeetsFault = "the workload runs during the faults"
	clientsRun         = "clients perform operations"

	unknownStatus    = "unknown outcome: HTTP " // and the status
	recoveredMessage = "recovered panic: "      // and its symptom
	allowedMessage   = "allowed panic: "        // likewise
)

// stateEvidence is the scenario's Evidence. Each part of a spec that could go unexercised has an entry: see
// TestEveryFieldStatesItsEvidence.
func (w *World) stateEvidence(c cluster) []harness.Evidence {
	return slices.Concat(
		w.stateWorkloadEvidence(),
		w.stateContactEvidence(c.nodes),
		w.stateRuleEvidence(),
		w.stateActionEvidence(),
		w.stateClientEvidence(),
		w.stateServiceEvidence(),
		w.stateUpgradeEvidence(),
		w.stateSettingEvidence(),
		c.stateSDKEvidence(),
	)
}

// reviewSweep is the scenario's Review. It lists events that are no violation, but that the user should know of.
func (w *World) reviewSweep(t *harness.Tally) []harness.Remark {
	return slices.Concat(
		remarkOnCounts(t, loopbackMessage, "ports are bound to loopback", loopbackAdvice),
		remarkOnUnknownStatuses(t),
		w.reviewServices(t),
		remarkOnCounts(t, recoveredMessage, "recovered panics", "net/http recovered from panics in handlers; "+
			"to make them findings, add the rule {match: 'panic serving', never: no handler panics} to output"),
		remarkOnCounts(t, allowedMessage, "allowed panics", "programs panicked as the spec allows"),
	)
}

// formatAlways writes a property as results do.
func formatAlways(name string) string {
	return checkers.Tally{Quantifier: checkers.Always, Name: name}.String()
}

func nodeConnects(n Node) string { return n.Name + " communicates with another node" }

func ruleMatches(l Line) string { return fmt.Sprintf("%s matches: %s", l.path, l.Match) }

// mustMatch is false for a rule that only forbids a line.
func (l Line) mustMatch() bool { return l.OneNode != "" || l.Fact != "" || l.Role != "" }

// expectsContact is false for Maelstrom, some of whose workloads need no messages between nodes, and for spares, which may never start.
func (w *World) expectsContact(id sim.NodeID) bool {
	g := w.groupOf(id)
	return len(w.servers())-len(g.spares) > 1 && !g.IndependentNodes && w.Maelstrom.Workload == "" && !slices.Contains(g.spares, id)
}

// servers returns the nodes without the client program's machine, which is the last node if faults strike it.
func (w *World) servers() Nodes {
	if last := len(w.Nodes) - 1; last >= 0 && w.Nodes[last].group.configure != nil {
		return w.Nodes[:last]
	}
	return w.Nodes
}

// watchContacts returns the function to call when two nodes have communicated. A node must do so within its group, unless it is
// alone there.
func (w *World) watchContacts(r *harness.Run) func(a, b sim.NodeID) {
	counts := make([]func(), len(w.Nodes))
	for i, n := range w.Nodes {
		if w.expectsContact(sim.NodeID(i + 1)) {
			countNode := r.Situation(nodeConnects(n))
			countAny := r.Situation(nodesConnect)
			counts[i] = func() {
				countNode()
				countAny()
			}
		}
	}
	count := func(id, peer sim.NodeID) {
		if g := w.groupOf(id); counts[id-1] != nil && (g == w.groupOf(peer) || len(g.founders) == 1) {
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

// stateContactEvidence names single nodes only if others communicate. nodes are the options of the nodes.
func (w *World) stateContactEvidence(nodes []guest.Options) (list []harness.Evidence) {
	peer := "another node"
	if len(w.Groups) > 0 {
		peer += " of the same group"
	}
	var commands strings.Builder
	for i, n := range w.servers() {
		fmt.Fprintf(&commands, "\n%s: %s", n.Name, w.commandLine(nodes[i].Args))
	}
	add := func(subject, point, given string) {
		list = append(list, harness.Evidence{
			Point: point, Given: given, Summary: subject + " never exchanged a packet",
			Detail: fmt.Sprintf("%s never exchanged a packet with a program on %s, so network faults tested nothing. "+
				"Check the command lines, or set independent_nodes: true if that is intended:%s", subject, peer, &commands),
		})
	}
	var expected []string
	for i, n := range w.servers() {
		if w.expectsContact(sim.NodeID(i + 1)) {
			expected = append(expected, n.Name)
			add(n.Name, nodeConnects(n), nodesConnect)
		}
	}
	if len(expected) == len(w.servers()) {
		add("the nodes", nodesConnect, "")
	} else if len(expected) > 0 {
		add(strings.Join(expected, ", "), nodesConnect, "")
	}
	return list
}

func (w *World) stateWorkloadEvidence() []harness.Evidence {
	if w.Workload.Program == "" {
		return nil
	}
	ends := checkers.Tally{Quantifier: checkers.Eventually, Name: workloadEnds}
	properties := []string{formatAlways(workloadIsRight), formatAlways(historyIsValid), ends.String()}
	list := []harness.Evidence{{
		Point: workloadConnects, Expect: harness.InMostRuns, Properties: properties, Summary: "the workload never reached a node",
		Detail: "the workload never connected to a node, so it tested nothing; its command line is: " + w.commandLine(w.workloadArgs()),
	}, {
		Point: workloadMeetsFault, Given: faultInjected, Expect: harness.InMostRuns, Properties: properties,
		Summary: "the workload ended before the first fault",
		Detail: w.describeField("workload") + ": it always ended before the first fault, so it checked nothing under faults; " +
			"keep it running until faults.calm and faults.time have passed, and then read back its writes",
	}}
	if w.Clients.runWorkload() || w.Clients.Body != nil { // beside clients, a workload may only prepare the cluster
		list[1].Expect = harness.Optionally
	}
	return append(list, w.stateHistoryEvidence()...)
}

// stateRuleEvidence demands nothing of a rule that only forbids a line: see tripwires.
func (w *World) stateRuleEvidence() (list []harness.Evidence) {
	for _, l := range w.Output {
		if l.mustMatch() {
			list = append(list, harness.Evidence{
				Point: ruleMatches(l), Expect: harness.InSomeRuns, Properties: l.listProperties(), Summary: l.path + " never matched",
				Detail: fmt.Sprintf("%s: no line of output matched %s, so the rule checked nothing", w.describeField(l.path), l.Match),
			})
		}
	}
	return list
}

// listProperties returns the properties that a correct program exercises by printing a line that matches.
func (l Line) listProperties() (properties []string) {
	if l.OneNode != "" {
		properties = append(properties, formatAlways(l.OneNode))
	}
	if l.Never != "" && l.Excuse == "majority" {
		properties = append(properties, formatAlways(l.Never))
	}
	return properties
}

func (w *World) stateClientEvidence() []harness.Evidence {
	c := w.Clients
	idle := harness.Evidence{Point: clientsRun, Summary: "clients have no operations"}
	switch {
	case w.Maelstrom.Workload != "":
		return w.Maelstrom.Evidence()
	case c.Body != nil || reflect.ValueOf(c).IsZero(): // a body registers its own properties, which Tally.Missing demands
		return nil
	case !c.runWorkload() && c.Port == 0:
		idle.Detail = w.describeField("clients") + ": no client ran; add a port with operations, or a program"
		return []harness.Evidence{idle}
	case !c.runWorkload(): // a first spec often has only the port, and so gets some seeds to try its program with
		idle.Expect = harness.InSomeRuns
		idle.Detail = w.describeField("clients") + ": there is a port but no operations, so no client ran"
		return []harness.Evidence{idle}
	}
	list := c.selection().Evidence(w.describeField("clients.operations"))
	if c.Program != "" {
		list = append(list, harness.Evidence{
			Point: clientConnects, Summary: "the client never reached a node",
			Detail: w.describeField("clients.program") + ": the program never connected to a node, so it tested nothing; it should ask op.Node",
		})
	}
	return list
}

// commandLine shows arguments as a shell would take them. The program "." goes by the name of its directory.
func (w *World) commandLine(args []string) string {
	if dir, err := filepath.Abs(w.Folder); err == nil && args[0] == "." {
		args = append([]string{filepath.Base(dir)}, args[1:]...)
	}
	return joinWords(args)
}

// describeField names a field, with its line if the world was read from a file.
func (w *World) describeField(path string) string {
	if w.lines == nil {
		return path
	}
	return fmt.Sprintf("line %d: %s", w.lines.Find(path), path)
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
		if status, ok := strings.CutPrefix(name, unknownStatus); ok {
			statuses = append(statuses, status)
		}
	}
	return remarkOnCounts(t, unknownStatus, "unknown outcomes: HTTP "+strings.Join(statuses, ", "),
		"clients took these HTTP statuses for unknown outcomes; "+
			"list a status under clients.refused if it guarantees that the request had no effect")
}
