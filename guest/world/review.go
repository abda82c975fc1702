package world

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/workload"
	"github.com/seedbed-sim/seedbed/sim"
)

// A sweep whose runs exercised nothing is no pass. Runs count the evidence under the names below, and review reads the sums.
const (
	workloadConnects = "the workload reaches a node"
	clientConnects   = "the client program reaches a node"

	unknownStatus    = "unknown outcome: HTTP " // and the status
	recoveredMessage = "recovered panic: "      // and its symptom
	allowedMessage   = "allowed panic: "        // likewise
)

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
			counts[i] = r.Situation(nodeConnects(n))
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

// reviewSweep is the scenario's Review. nodes are the options of the nodes.
func (w *World) reviewSweep(t *harness.Tally, nodes []guest.Options) []harness.Remark {
	never := t.Uncovered()
	// Runs that stop at a violation may stop before anything has happened.
	if t.Valid == 0 {
		never = nil
	}
	return slices.Concat(w.reviewContacts(t, never, nodes), remarkOnCounts(t, loopbackMessage, "ports are bound to loopback", loopbackAdvice),
		w.reviewRules(t, never), w.reviewActions(t, never), w.reviewClients(t, never), w.reviewServices(t, never),
		remarkOnCounts(t, recoveredMessage, "recovered panics", "net/http recovered from panics in handlers; "+
			"to make them findings, add the rule {match: 'panic serving', never: no handler panics} to output"),
		remarkOnCounts(t, allowedMessage, "allowed panics", "programs panicked as the spec allows"))
}

func (w *World) reviewContacts(t *harness.Tally, never []string, nodes []guest.Options) (remarks []harness.Remark) {
	if slices.Contains(never, workloadConnects) {
		remarks = append(remarks, harness.Remark{Fails: t.Seeds >= harness.MinSeeds, Summary: "the workload never reached a node",
			Detail: "the workload never connected to a node, so it tested nothing; its command line is: " + w.commandLine(w.workloadArgs())})
	}
	var silent []string
	var commands strings.Builder
	for i, n := range w.servers() {
		if slices.Contains(never, nodeConnects(n)) {
			silent = append(silent, n.Name)
		}
		fmt.Fprintf(&commands, "\n%s: %s", n.Name, w.commandLine(nodes[i].Args))
	}
	if len(silent) == 0 {
		return remarks
	}
	who, peer := strings.Join(silent, ", "), "another node"
	if len(w.Groups) > 0 {
		peer += " of the same group"
	}
	if len(silent) == len(w.servers()) {
		who = "the nodes"
	}
	return append(remarks, harness.Remark{Fails: true, Summary: who + " never exchanged a packet", Detail: fmt.Sprintf(
		"%s never exchanged a packet with a program on %s, so network faults tested nothing. "+
			"Check the command lines, or set independent_nodes: true if that is intended:%s", who, peer, &commands)})
}

func (w *World) reviewRules(t *harness.Tally, never []string) (remarks []harness.Remark) {
	for _, l := range w.Output {
		if slices.Contains(never, ruleMatches(l)) {
			at := l.path
			remarks = append(remarks, harness.Remark{Fails: t.Seeds >= harness.MinSeeds, Summary: at + " never matched",
				Detail: fmt.Sprintf("%s: no line of output matched %s, so the rule checked nothing", w.describeField(at), l.Match)})
		}
	}
	return remarks
}

func (w *World) reviewClients(t *harness.Tally, never []string) (remarks []harness.Remark) {
	c := w.Clients
	switch {
	case c.Body != nil || !c.runWorkload() && c.Port == 0:
		return nil
	case !c.runWorkload():
		return []harness.Remark{{Fails: t.Seeds >= harness.MinSeeds, Summary: "clients have no operations",
			Detail: w.describeField("clients") + ": there is a port but no operations, so no client ran"}}
	}
	at := w.describeField("clients.operations")
	for _, selected := range c.selection() {
		if !slices.ContainsFunc(selected.Offered, func(o *workload.Operation) bool { return o.Stores }) {
			remarks = append(remarks, harness.Remark{Fails: true, Summary: "nothing was written",
				Detail: at + ": no operation stores a value, so the history checks nothing; add a put, an append or an add"})
		} else if selected.Offers("cas") && slices.Contains(never, workload.CASSucceeds) {
			remarks = append(remarks, harness.Remark{Fails: t.Seeds >= harness.MinSeeds, Summary: "no cas succeeded",
				Detail: at + ": no cas ever swapped; check its request, or that the client program sets Result.OK"})
		}
		if !slices.ContainsFunc(selected.Offered, func(o *workload.Operation) bool { return o.Output != nil }) {
			remarks = append(remarks, harness.Remark{Summary: "nothing was read",
				Detail: at + ": no operation reads, so only availability is checked; add a get or a read"})
		}
	}
	if slices.Contains(never, clientConnects) {
		remarks = append(remarks, harness.Remark{Fails: true, Summary: "the client never reached a node",
			Detail: w.describeField("clients.program") + ": the program never connected to a node, so it tested nothing; it should ask op.Node"})
	}
	return append(remarks, remarkOnCounts(t, unknownStatus, "unknown outcomes", "clients took these HTTP statuses for unknown outcomes; "+
		"list a status under clients.refused if it guarantees that the request had no effect")...)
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
	var kinds, lines []string
	for _, name := range t.Counts() {
		if kind, ok := strings.CutPrefix(name, prefix); ok {
			kinds, lines = append(kinds, kind), append(lines, fmt.Sprintf("%s (%s)", kind, describeOccurrences(t, name)))
		}
	}
	if len(kinds) == 0 {
		return nil
	}
	if prefix == unknownStatus {
		summary += ": HTTP " + strings.Join(kinds, ", ")
	}
	return []harness.Remark{{Summary: summary, Detail: advice + ":\n" + strings.Join(lines, "\n")}}
}

// describeOccurrences gives a count's total and, for a sweep of several seeds, a seed that reproduces it.
func describeOccurrences(t *harness.Tally, count string) string {
	if seed := t.FirstSeed(count); seed != 0 && t.Seeds > 1 {
		return fmt.Sprintf("%d×, first in seed %d", t.Total(count), seed)
	}
	return fmt.Sprintf("%d×", t.Total(count))
}
