package report

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// circumstances tells what befell those who have a part in the story while it lasts, the latest first: outages, and faults
// of which no step says what they did. Of faults that cut nobody off, those count that strike in it. Whom the violation is about
// also says what it knows when it starts again. Where no value leads from step to step, the last outage of each counts as well, also
// if it was before: what a node lost in it may be all there is to know.
func (s *story) circumstances() {
	begin := uint64(0)
	if first := slices.IndexFunc(s.steps, func(t *telling) bool { return t.told }); first >= 0 {
		begin = s.steps[first].N
	}
	parts, followed := s.parts(), s.header.Property == "" || len(s.evidence()) > 0
	outages, seen := 0, map[sim.NodeID]bool{} // whose outages are told
	for _, t := range slices.Backward(s.steps) {
		if t.told || t.Kind != sim.KindCrash && t.Kind != sim.KindPause || t.N >= s.end || outages == mostOutages {
			continue
		}
		before := !followed && s.involved[t.Node] && (t.lasts(begin) || !seen[t.Node])
		if !before && !parts[t.Node].matters(t, begin) {
			continue
		}
		t.told, seen[t.Node] = true, true
		outages++
		if end := t.ended; s.central[t.Node] && end != nil && end.N > begin && end.first != nil && end.first.N < s.end {
			end.first.told = true
		}
	}
	s.tellActions()
	faults := 0
	for _, cuts := range []bool{true, false} { // those that keep nodes from each other come first
		if !cuts && followed {
			break // what a value went through is told, and others had no part in it
		}
		for _, t := range slices.Backward(s.steps) {
			in := t.N < s.end && (t.N > begin || cuts && t.lasts(begin))
			if t.Kind == sim.KindFault && in && s.struck(t.fault) && (t.fault.Telling() == nemesis.TellCut) == cuts && (!followed || s.felt(t)) && faults < mostFaults {
				t.told = true
				faults++
			}
		}
	}
	if outages+faults > 0 || followed {
		return
	}
	for _, t := range slices.Backward(s.steps) { // what came too late may be late of what is over
		if t.Kind == sim.KindFault && t.N < begin && s.struck(t.fault) && t.fault.Telling() == nemesis.TellCut && s.felt(t) {
			t.told = true
			return
		}
	}
}

// part is from when to when a story tells of a node; zeros if it does not.
type part struct{ first, last uint64 }

// parts are those of all nodes: a server has one in the operations that it answers, and whoever sent what is told of.
func (s *story) parts() map[sim.NodeID]part {
	parts := map[sim.NodeID]part{}
	add := func(id sim.NodeID, step uint64) {
		p, ok := parts[id]
		if !ok {
			p.first = step
		}
		parts[id] = part{min(p.first, step), max(p.last, step)}
	}
	for _, t := range s.steps {
		if !t.told {
			continue
		}
		add(t.actor(), t.N)
		for _, in := range []*trace.Step{t.input, t.answer} {
			if in != nil {
				add(in.Peer, in.Cause)
			}
		}
	}
	for id := range s.central {
		add(id, s.end)
	}
	return parts
}

// matters reports whether an outage has a part in a story that begins at a step: one that was over before its node did
// anything in it has none, nor has one after all that it did, unless it lasts.
func (p part) matters(outage *telling, begin uint64) bool {
	switch {
	case p == part{}:
		return false
	case outage.ended == nil:
		return true
	}
	return outage.ended.N <= p.last && (outage.N > p.first || outage.ended.N > begin)
}

// lasts reports whether something is not over at a step.
func (t *telling) lasts(step uint64) bool { return t.ended == nil || t.ended.N > step }

// struck reports whether a fault has struck someone with a part in the story, without a step that says so.
func (s *story) struck(f *event.Fault) bool {
	if how := f.Telling(); f.Healed || f.Moot || how != nemesis.TellFault && how != nemesis.TellCut {
		return false
	}
	return f.All || slices.ContainsFunc(f.Nodes, func(id sim.NodeID) bool { return s.involved[id] })
}

// felt reports whether a message was lost or late, between nodes with a part in the story, that was sent while a fault was in force.
func (s *story) felt(fault *telling) bool {
	return slices.ContainsFunc(s.astray, func(m trace.Step) bool {
		return s.involved[m.Node] && s.involved[m.Peer] && m.Sent >= fault.At && (fault.ended == nil || m.Sent <= fault.ended.At)
	})
}

// sentences tells what was chosen.
func (s *story) sentences() []Sentence {
	var list []clause
	var last []*telling // of the last sentence
	left := 0
	lost := losses{}
	down := map[sim.NodeID]bool{}
	for _, t := range s.steps {
		switch t.Kind {
		case sim.KindCrash:
			down[t.Node] = true
		case sim.KindBoot:
			down[t.Node] = false
		}
		switch {
		case t.left:
			left++
		case t.told && s.goesOn(last, t):
			last = append(last, t)
			list[len(list)-1] = s.describeSteps(last)
		case t.told:
			outage := t.Kind == sim.KindCrash || t.Kind == sim.KindPause || t.Kind == sim.KindFault
			if !outage && left >= muchLeft {
				list, left = append(list, leftOut(left)), 0
			}
			list = append(list, s.between(lost, len(list) > 0)...)
			list = append(list, s.describeSteps([]*telling{t}))
			last = []*telling{t}
		case t.Kind == sim.KindDrop && t.N < s.end && s.involved[t.Node] && s.involved[t.Peer]:
			lost.count(t, down[t.Node])
		}
	}
	if left > 0 {
		list = append(list, leftOut(left))
	}
	return s.alike(list)
}

const (
	muchLeft  = 4 // steps that are left out, of which it is worth while to say where; fewer are counted with the next
	muchLost  = 8 // messages of a link, of which it is worth while to say so
	mostLinks = 2 // of which that is said, the worst
)

// losses counts, by link, the messages that are lost on the way, and those that come to a node that is down.
type losses map[[2]sim.NodeID]struct{ way, down int }

func (l losses) count(t *telling, down bool) {
	link := [2]sim.NodeID{t.Peer, t.Node}
	n := l[link]
	if down {
		n.down++
	} else {
		n.way++
	}
	l[link] = n
}

func leftOut(steps int) clause { return clause{predicate: fmt.Sprintf("… %d more …", steps)} }

// between tells of links on which much was lost between two sentences.
func (s *story) between(lost losses, begun bool) (list []clause) {
	links := slices.SortedFunc(maps.Keys(lost), func(a, b [2]sim.NodeID) int {
		return cmp.Or(cmp.Compare(lost[b].way, lost[a].way), cmp.Compare(a[0], b[0]), cmp.Compare(a[1], b[1]))
	})
	var most []string
	for _, link := range links[:min(len(links), mostLinks)] {
		n := lost[link]
		if n.way < muchLost {
			break
		}
		text := fmt.Sprintf("%d %s from %s to %s", n.way+n.down, s.lostUnit(), s.name(link[0]), s.name(link[1]))
		if n.down > 0 {
			text += fmt.Sprintf(" (%d of them while it is down)", n.down)
		}
		most = append(most, text)
	}
	clear(lost)
	if len(most) > 0 && begun {
		list = append(list, clause{predicate: "Meanwhile " + enumerate(most) + " are lost."})
	}
	return list
}

// goesOn reports whether a step belongs into the sentence of those before it: a node's facts in one handler, and the end
// of an operation of which nothing is told in between.
func (s *story) goesOn(last []*telling, t *telling) bool {
	if len(last) == 0 {
		return false
	}
	before := last[len(last)-1]
	switch t.Kind {
	case sim.KindFact:
		if t.kept && before.N == t.N && before.Node == t.Node {
			return before.Kind == sim.KindDeliver || before.kept
		}
		return before.Kind == sim.KindFact && before.Node == t.Node && before.Cause == t.Cause && t.Cause != 0
	case sim.KindReturn:
		return before.Kind == sim.KindInvoke && before.ended == t
	case sim.KindDrop:
		return before.Kind == sim.KindDrop && before.Peer == t.Peer && before.say == t.say
	}
	return false
}

// clause is a sentence whose parts are still separate, so that alike can merge those that differ only in their subject.
type clause struct {
	step      uint64
	at        clock.Time
	subject   string // a node or a fault; empty if the predicate is the whole sentence
	predicate string
	stative   bool // its verb is "is"
}

// describeSteps describes steps that belong together.
func (s *story) describeSteps(all []*telling) clause {
	t := all[0]
	c := clause{step: t.N, at: t.At, subject: s.name(t.actor()), predicate: s.predicate(all), stative: t.stative}
	if t.Kind == sim.KindFault {
		if t.fault.Telling() == nemesis.TellAction {
			c.subject, c.predicate = "", t.Text+"." // its outcome
			if f := t.fault; !f.Outcome && !f.Moot && f.Trigger == "" {
				c.predicate = t.Text + " begins."
			}
			return c
		}
		c.subject, c.stative = t.Text, true
		if strings.Contains(t.Text, " ") { // a list of faults with parameters would be hard to read
			c.subject, c.predicate = "", t.Text+" "+c.predicate
		}
	}
	return c
}

// predicate is the sentence about some steps, without its subject.
func (s *story) predicate(all []*telling) string {
	t := all[0]
	switch t.Kind {
	case sim.KindInvoke:
		number, _ := t.Operation()
		text := fmt.Sprintf("invokes %s (%s)", brief(t.say, mostText), number)
		if len(all) > 1 {
			text += ", and " + s.outcome(all[1], "")
		}
		return text + "."
	case sim.KindReturn:
		number, _ := t.Operation()
		return s.outcome(t, number) + "."
	case sim.KindCrash, sim.KindPause:
		if end := t.ended; end != nil && end.Kind != sim.KindCrash {
			return fmt.Sprintf("%s, and at %s it %s.", t.say, end.At, end.say)
		}
		return t.say + "."
	case sim.KindFault:
		return describeFault(t)
	case sim.KindDrop:
		deaf := collect.Map(all, func(t *telling) string { return s.name(t.Node) })
		deaf = slices.Compact(slices.Sorted(slices.Values(deaf)))
		return fmt.Sprintf("%s, but the message is lost on the way to %s.", brief(t.say, mostText), enumerate(deaf))
	case sim.KindDeliver:
		text := fmt.Sprintf("%s from %s", brief(t.say, mostText), s.name(t.Peer))
		if t.repeated {
			text += " again"
		}
		return strings.Join(append([]string{text}, s.says(all[1:])...), ", and ") + "."
	}
	text := strings.Join(s.says(all), ", and ")
	if t := all[len(all)-1]; t.N == s.header.Step {
		if before := s.before(t); before != nil {
			text += fmt.Sprintf(", as it did at %s", before.At)
		}
	}
	if t.input != nil {
		text += fmt.Sprintf(", on %s from %s", brief(t.input.Text, mostText), s.name(t.input.Peer))
	}
	own := s.header.Node // that violates
	if own != sim.Nobody && t.Node != own && t.Kind == sim.KindFact && t.depth == 0 && !s.causal.Before(t.N, s.header.Step) && !s.speaksOf(own, t.about) {
		text += fmt.Sprintf("; %s never learns of this", s.name(own))
	}
	return text + "."
}

// speaksOf reports whether a node says anything of some subjects: then it has heard of them, whoever told it.
func (s *story) speaksOf(node sim.NodeID, subjects []string) bool {
	return slices.ContainsFunc(s.steps, func(t *telling) bool {
		return t.Node == node && t.Kind == sim.KindFact && slices.ContainsFunc(t.about, func(about string) bool { return slices.Contains(subjects, about) })
	})
}

// before is the step at which a node has said last what it says at t; nil for none.
func (s *story) before(t *telling) *telling {
	for _, b := range slices.Backward(s.steps) {
		if b.N < t.N && b.Kind == sim.KindFact && b.Node == t.Node && b.say == t.say {
			return b
		}
	}
	return nil
}

// says is what facts of one handler say: of many the first ones, and the one that violates.
func (s *story) says(all []*telling) (list []string) {
	first, rest := all, []*telling(nil)
	if len(all) > mostSays {
		first, rest = all[:mostSays], all[mostSays:]
	}
	for _, t := range first {
		list = append(list, brief(t.say, mostText))
	}
	violates := len(rest) > 0 && rest[len(rest)-1].N == s.header.Step
	more := len(rest)
	if violates {
		more--
	}
	if more > 0 {
		list = append(list, fmt.Sprintf("%d more", more))
	}
	if violates {
		list = append(list, brief(rest[len(rest)-1].say, mostText))
	}
	return list
}

// outcome tells how an operation ends. It names the operation's number, or, if the sentence has named it already, the time.
func (s *story) outcome(t *telling, number string) string {
	which, abandoned := " of "+number, "on "+number
	if number == "" {
		which, abandoned = fmt.Sprintf(" at %s", t.At), fmt.Sprintf("at %s", t.At)
	}
	if t.answer != nil {
		which += " from " + s.name(t.answer.Peer)
	}
	result, out := t.Return(), "ok"
	switch result.Outcome {
	case sim.Fail:
		out = "failed"
	case sim.Info:
		return "gives up " + abandoned + " without knowing whether it took effect"
	}
	return strings.TrimSpace(fmt.Sprintf("receives the result%s: %s %s", which, out, s.excerpt(result.Output, mostText)))
}

// unheard tells what had not come, by way of other servers, to who answered the last of the operations that show the
// violation: roles that others had, and the operations before it.
func (s *story) unheard() []Sentence {
	if len(s.witnesses) == 0 {
		return nil
	}
	last := s.witnesses[len(s.witnesses)-1]
	if last.ended == nil || last.ended.answer == nil {
		return nil
	}
	answer := last.ended.answer
	var what []string
	for _, t := range s.steps {
		if t.told && t.role && t.Node != answer.Peer && t.N < answer.Cause && !s.servers.Before(cmp.Or(t.Cause, t.N), answer.Cause) {
			what = append(what, fmt.Sprintf("that %s %s", s.name(t.Node), t.say))
		}
		if a := t.answer; a != nil && t != last.ended && a.Peer != answer.Peer && t.N < last.N && t.told && !s.servers.Before(a.Cause, answer.Cause) && !s.reached(t, answer) {
			number, _ := t.Operation()
			what = append(what, "about "+number)
		}
	}
	if len(what) == 0 {
		return nil
	}
	number, _ := last.Operation()
	return []Sentence{{Text: fmt.Sprintf("When %s answered %s, no other server had told it %s.", s.name(answer.Peer), number, strings.Join(what, ", or "))}}
}

// reached reports whether the server that gave an answer had heard of an operation by then: in any text that names the
// operation, or something that it alone asked for.
func (s *story) reached(end *telling, answer *trace.Step) bool {
	number, _ := end.Operation()
	for _, tr := range s.evidence() {
		about := func(t *telling) bool { n, _ := t.Operation(); return t.Kind == sim.KindInvoke && n == number }
		if slices.ContainsFunc(tr.steps, about) && slices.ContainsFunc(tr.steps, func(t *telling) bool { return t.Node == answer.Peer && t.N <= answer.N }) {
			return true
		}
	}
	return false
}

func (s *story) name(id sim.NodeID) string { return s.header.Name(id) }

// brief is a text of so many characters at most.
func brief(text string, most int) string {
	if runes := []rune(text); len(runes) > most {
		return string(runes[:most-1]) + "…"
	}
	return text
}

// reason divides the detail of a violation in its first line and the next, which is a table's if it is indented. Checkers
// have no names of clients.
func (s *story) reason() (headline, proof string) {
	text := numbered.ReplaceAllStringFunc(s.header.Detail, func(node string) string {
		for _, name := range s.header.Names {
			if name == node { // it is a name already, such as n1 in Maelstrom's protocol
				return node
			}
		}
		id, _ := strconv.Atoi(node[1:])
		return s.name(sim.NodeID(id))
	})
	headline, rest, _ := strings.Cut(text, "\n")
	if proof, _, _ = strings.Cut(rest, "\n"); strings.HasPrefix(proof, " ") {
		proof = ""
	}
	return strings.TrimSuffix(headline, "."), strings.TrimSuffix(s.excerpt(proof, mostReason), ".")
}

var numbered = regexp.MustCompile(`\bn[1-9][0-9]{0,8}\b`)

// enumerate joins texts: a, b and c.
func enumerate(list []string) string {
	if n := len(list); n > 1 {
		return strings.Join(list[:n-1], ", ") + " and " + list[n-1]
	}
	return strings.Join(list, "")
}

// soon is how much later something is told as of the same time.
const soon = clock.Time(50 * time.Millisecond)

// alike joins sentences that say the same of different nodes: neighbours, and others that are near, with the time of those.
func (s *story) alike(list []clause) (out []Sentence) {
	var groups []group
	for _, c := range list {
		i := findGroup(groups, c, s.isNode(c.subject))
		if i < 0 {
			groups = append(groups, group{clause: c, subjects: []string{c.subject}})
			continue
		}
		g, who := &groups[i], c.subject
		g.subjects = append(g.subjects, who)
		if i < len(groups)-1 || c.at-g.at > soon {
			who += fmt.Sprintf(" at %s", c.at)
		}
		g.also = append(g.also, who)
	}
	for _, g := range groups {
		out = append(out, Sentence{g.step, g.at, g.String()})
	}
	return out
}

// group is a clause that is true of several subjects.
type group struct {
	clause
	subjects []string
	also     []string // all but the first, as they are printed
}

// findGroup returns the index of the group that a clause can join, or -1. The events of one node keep their order.
func findGroup(groups []group, c clause, ofNode bool) int {
	const near = 8
	for i := len(groups) - 1; i >= max(0, len(groups)-near); i-- {
		g, neighbour := groups[i], i == len(groups)-1
		switch {
		case g.step == 0 && c.step != 0 || slices.Contains(g.subjects, c.subject) || !neighbour && !ofNode:
			return -1
		case g.predicate == c.predicate && (g.step != 0) == (c.step != 0):
			return i
		}
	}
	return -1
}

func (g group) String() string {
	text := strings.TrimPrefix(g.subject+" "+g.predicate, " ")
	verb := "do"
	switch {
	case len(g.also) == 0:
		return text
	case g.stative && len(g.also) == 1:
		verb = "is"
	case g.stative:
		verb = "are"
	case len(g.also) == 1:
		verb = "does"
	}
	return fmt.Sprintf("%s; so %s %s.", strings.TrimSuffix(text, "."), verb, enumerate(g.also))
}

// words are the compiled words of a trace.
type words struct {
	says  []saying
	roles []*regexp.Regexp // that give one
}

type saying struct {
	*regexp.Regexp
	trace.Saying
}

// compile leaves out what is no expression.
func compile(w *trace.Words) (list words) {
	if w == nil {
		return list
	}
	for _, s := range w.Says {
		if r, err := regexp.Compile(s.Match); err == nil {
			list.says = append(list.says, saying{r, s})
		}
	}
	for _, role := range w.Roles {
		if r, err := regexp.Compile(role.Match); err == nil {
			list.roles = append(list.roles, r)
		}
	}
	return list
}

// say fills in what a step says of a node; false if there are no words for it.
func (w *words) say(step *trace.Step, node string, t *telling) bool {
	for i := range w.says {
		rule := &w.says[i]
		m := rule.FindStringSubmatchIndex(step.Text)
		if m == nil {
			continue
		}
		expand := func(template string) string {
			return string(rule.ExpandString(nil, strings.ReplaceAll(template, "$node", node), step.Text, m))
		}
		t.say, t.stative = expand(rule.Say), rule.Stative()
		for _, a := range rule.About {
			t.about = append(t.about, expand(a))
		}
		for _, a := range rule.Leads {
			t.leads = append(t.leads, expand(a))
		}
		t.role = slices.ContainsFunc(w.roles, func(r *regexp.Regexp) bool { return r.MatchString(step.Text) })
		return true
	}
	return false
}

// WriteStory prints a story, a sentence a line.
func WriteStory(w io.Writer, story []Sentence) error {
	for _, s := range story {
		place := ""
		if s.Step > 0 {
			place = fmt.Sprintf("%s step %d", s.At, s.Step)
		}
		if _, err := fmt.Fprintf(w, "%-20s  %s\n", place, s.Text); err != nil {
			return err
		}
	}
	return nil
}
