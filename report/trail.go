package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Trail tells where a value of a run comes from, and where it went: who asked for it, which messages brought it to whom or were
// lost, what nodes then said, logged or kept, and of what there is more than once. A value is any word of the recording's texts:
// one that was written, the number of an operation (#12), a key, an id. There are no sentences if no text has it.
func Trail(t *trace.Reader, value string) ([]Sentence, error) {
	h := t.Header()
	h.Outcome = trace.Outcome{Steps: h.Steps, End: h.End, Virtual: h.Virtual}
	s := newStory(h)
	s.trails = []*trail{{value: value}}
	skipped, err := s.readAll(t, mostRead)
	if err != nil || len(s.trails[0].steps) == 0 {
		return nil, err
	}
	s.includeTrail(s.trails[0])
	s.dropDistantSteps()
	s.circumstances()
	return slices.Concat(skipped, s.sentences(), s.describeDuplicates(s.trails[0])), nil
}

// trail is what a run has of a value.
type trail struct {
	value  string
	steps  []*telling      // whose texts name it, and what came of a client's message that does
	asked  map[uint64]bool // steps at which such a message came
	asks   int             // operations that ask for something with it
	common bool            // it is in so many steps that it tells nothing apart
}

const (
	mostMentions = 5000 // of a value that is followed
	mostReads    = 3    // of it that are told where it is followed for its own sake
	mostVariants = 8    // of what a node says, for there to be something in their number
)

// markValues takes note of the values that a step names.
func (s *story) markValues(t *telling) {
	for _, tr := range s.trails {
		if tr.common || !hasWord(t.Text, tr.value) && !(t.Kind == sim.KindFact && tr.asked[t.Cause]) {
			continue
		}
		t.marked = true
		if t.Kind == sim.KindDeliver && s.clients[t.Peer] {
			if tr.asked == nil {
				tr.asked = map[uint64]bool{}
			}
			tr.asked[t.N] = true
		}
		tr.steps = append(tr.steps, t)
		if t.Kind == sim.KindInvoke {
			tr.asks++
		}
		if len(tr.steps) > mostMentions {
			tr.common, tr.steps = true, nil
		}
	}
}

// addLogAndStateSteps are steps of their own for what nodes log and keep: where a protocol has no facts, they are what there is.
func (s *story) addLogAndStateSteps(step *trace.Step) {
	add := func(node sim.NodeID, text, say string) {
		t := &telling{Step: trace.Step{Step: sim.Step{N: step.N, At: step.At, Kind: sim.KindFact, Node: node}, Text: text}, say: say, kept: true}
		if s.markValues(t); t.marked {
			s.steps = append(s.steps, t)
		}
	}
	if len(s.trails) == 0 {
		return
	}
	for _, log := range step.Logs {
		if !log.Disk {
			add(log.Node, log.Text, "logs "+log.Text)
		}
	}
	for _, c := range step.Changes {
		for _, tr := range s.trails {
			had, has := hasWord(c.Old, tr.value), hasWord(c.New, tr.value)
			switch short := len(c.Old) <= mostChange; {
			case has && !had && c.Old != "" && short:
				add(step.Node, c.New, fmt.Sprintf("stores %s in %s, replacing %s", tr.value, c.Path, c.Old))
			case has && !had:
				add(step.Node, c.New, fmt.Sprintf("stores %s in %s", tr.value, c.Path))
			case had && !has && step.Kind == sim.KindBoot:
				add(step.Node, c.Old, fmt.Sprintf("has lost %s from %s", tr.value, c.Path))
			}
		}
	}
}

// includeTrail tells the steps of a trail: the operations that ask for the value, and what each node says of it, once; lost messages, and
// those that a client sends again, with what was lost before. A node that says nothing of it is told by what it got and kept.
func (s *story) includeTrail(tr *trail) {
	type saying struct {
		node sim.NodeID
		say  string
	}
	said, speaks := map[saying]bool{}, map[sim.NodeID]bool{}
	for _, t := range tr.steps {
		speaks[t.Node] = speaks[t.Node] || t.Kind == sim.KindFact && !t.kept
	}
	came := map[saying]*telling{} // by who sent it
	reads := 0
	for _, t := range tr.steps {
		before := saying{t.Node, t.say}
		switch {
		case t.N > s.end: // when it was over
			return
		case t.Kind == sim.KindInvoke:
			s.includeStep(t, closest)
			if t.ended != nil {
				s.includeStep(t.ended, closest)
			}
		case t.Kind == sim.KindReturn && !t.told && s.header.Property == "":
			if reads++; reads <= mostReads {
				s.includeStep(t, closest)
			}
		case t.Kind == sim.KindFact && !said[before] && (!t.kept || !speaks[t.Node] && !s.clients[t.Node]):
			s.includeStep(t, closest)
			said[before] = true
		case t.Kind == sim.KindDrop && !said[saying{t.Peer, t.say}]:
			s.includeStep(t, closest)
			said[saying{t.Peer, t.say}] = true
		case t.Kind == sim.KindDeliver:
			sent := saying{t.Peer, t.Text}
			first := came[sent]
			if first == nil {
				came[sent] = t
			}
			switch {
			case first == nil && !speaks[t.Node] && !s.clients[t.Node]:
				s.includeStep(t, 0)
			case first != nil && first.Packet != t.Packet && s.clients[t.Peer] && !said[before]:
				t.repeated = true
				said[before] = true
				s.includeStep(t, closest)
				s.includeLostReply(first, t)
			}
		}
	}
}

// includeLostReply tells what was lost on the way back between two times that a client's message came.
func (s *story) includeLostReply(first, again *telling) {
	for _, t := range s.steps {
		if t.Kind == sim.KindDrop && t.N > first.N && t.N < again.N && t.Peer == first.Node && t.Node == first.Peer {
			if t.say == "" {
				t.say = "sends " + t.Text
			}
			s.includeStep(t, closest)
			return
		}
	}
}

// describeDuplicates tells of what a node said of a value more than once: what is alike but for one word, such as the number of a record.
func (s *story) describeDuplicates(tr *trail) []Sentence {
	type claim struct {
		node          sim.NodeID
		before, after string // the words around the one that varies
		stative       bool
	}
	variants := map[claim][]string{}
	var claims []claim
	said := map[sim.NodeID][][]string{}
	for _, t := range tr.steps {
		if t.Kind != sim.KindFact || t.kept {
			continue
		}
		words := strings.Fields(t.say)
		for _, before := range said[t.Node] {
			i := onlyDifference(before, words)
			if i < 0 {
				continue
			}
			c := claim{t.Node, strings.Join(words[:i], " "), strings.Join(words[i+1:], " "), t.stative}
			if variants[c] == nil {
				claims = append(claims, c)
				variants[c] = []string{before[i]}
			}
			variants[c] = collect.AppendUnique(variants[c], words[i])
		}
		said[t.Node] = append(said[t.Node], words)
	}
	var list []clause
	for i, c := range claims {
		// Of what a node says of each alike, the last is enough: that it applied them, not that it had and committed them.
		more := slices.ContainsFunc(claims[i+1:], func(later claim) bool { return later.node == c.node && slices.Equal(variants[later], variants[c]) })
		if v := variants[c]; !more && len(v) <= mostVariants {
			v = slices.Clone(v)
			for i := range v[:len(v)-1] {
				v[i] = strings.TrimRight(v[i], ",:;")
			}
			said := strings.TrimSpace(trace.Pluralize(c.before) + " " + enumerate(v) + " " + c.after)
			list = append(list, clause{subject: s.name(c.node), predicate: said + ".", stative: c.stative})
		}
	}
	return s.alike(list)
}

// onlyDifference is the place of the one word in which two texts differ; -1 if that is not all.
func onlyDifference(a, b []string) int {
	if len(a) != len(b) {
		return -1
	}
	at := -1
	for i := range a {
		if a[i] == b[i] {
			continue
		}
		if at >= 0 {
			return -1
		}
		at = i
	}
	return at
}

// startTrails begins trails of what may be a value that the violation is about: words of its text, and the operations that show it.
func (s *story) startTrails(t *trace.Reader) error {
	words := candidateValues(s.headline + "\n" + s.proof)
	for _, op := range s.header.Ops {
		for step, err := range t.Window(op, op) {
			if err != nil {
				return err
			}
			number, _ := step.Operation()
			words = append(words, number)
		}
	}
	slices.Sort(words)
	for _, word := range slices.Compact(words) {
		if !s.isNode(word) {
			s.trails = append(s.trails, &trail{value: word})
		}
	}
	return nil
}

// isNode reports whether a word is the name of a node.
func (s *story) isNode(word string) bool {
	if numbered.FindString(word) == word {
		return true
	}
	for _, name := range s.header.Names {
		if name == word {
			return true
		}
	}
	return false
}

// evidence are the values that a violation is about: words of its text that one operation or two have asked for.
// Among them are the numbers of these operations, but not of those that only show what is wrong, if there is anything else.
func (s *story) evidence() (list []*trail) {
	var numbers []*trail
	asks := map[string]bool{}
	for _, tr := range s.trails {
		switch {
		case tr.asks == 0 || tr.asks > 2 || tr.common:
		case strings.HasPrefix(tr.value, "#"):
			numbers = append(numbers, tr)
		default:
			list = append(list, tr)
			for _, t := range tr.steps {
				if number, _ := t.Operation(); t.Kind == sim.KindInvoke {
					asks[number] = true
				}
			}
		}
	}
	for _, tr := range numbers {
		if len(asks) == 0 || asks[tr.value] {
			list = append(list, tr)
		}
	}
	return list
}

// candidateValues are the words of a text that can be values: they have a digit, or are in quotes.
func candidateValues(text string) (list []string) {
	for i, part := range strings.Split(text, `"`) {
		if i%2 == 1 && part != "" && !strings.ContainsAny(part, " \n") {
			list = append(list, part)
		}
		for _, word := range strings.FieldsFunc(part, func(r rune) bool { return strings.ContainsRune(" \t\n,;:()[]{}'=→–", r) }) {
			if word = strings.TrimRight(word, "."); strings.ContainsAny(word, "0123456789") && len(word) > 1 {
				list = append(list, word)
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// hasWord reports whether a text has a value as a word of its own, and not just as one of a list of such values.
func hasWord(text, value string) bool {
	if value == "" {
		return false
	}
	for from := 0; ; {
		i := strings.Index(text[from:], value)
		if i < 0 {
			return false
		}
		begin, end := from+i, from+i+len(value)
		if wordEnds(text[:begin], true) && wordEnds(text[end:], false) && !isListElement(text, begin, end) {
			return true
		}
		from = begin + 1
	}
}

// wordEnds reports whether no word goes on from the end, or the begin, of a text: 1/2 is one, and so is c1.18.
func wordEnds(text string, atEnd bool) bool {
	at := func(i int) string {
		if atEnd {
			i = len(text) - 1 - i
		}
		if i < 0 || i >= len(text) {
			return ""
		}
		return text[i : i+1]
	}
	switch next := at(0); {
	case next == "":
		return true
	case inWord(next) || next == "_" || next[0] >= 0x80 && next != "…"[:1] || atEnd && (next == "#" || next == "-"):
		return false
	case next == "." || next == "/" || next == "-":
		return !inWord(at(1))
	}
	return true
}

func inWord(c string) bool {
	return c != "" && (c[0] >= '0' && c[0] <= '9' || c[0] >= 'a' && c[0] <= 'z' || c[0] >= 'A' && c[0] <= 'Z')
}

// isListElement reports whether a word of a text has a neighbour that looks like it, but for its digits: then it is one of many.
func isListElement(text string, begin, end int) bool {
	kind := maskNumbers(text[begin:end])
	if !strings.Contains(kind, "0") {
		return false
	}
	before, after := text[:begin], text[end:]
	if strings.HasSuffix(before, `"`) && strings.HasPrefix(after, `"`) {
		before, after = before[:len(before)-1], after[1:]
	}
	const border = " ,[]{}():;=\""
	if rest, ok := strings.CutSuffix(before, " "); ok {
		rest = strings.TrimRight(rest, `,"`)
		if maskNumbers(rest[strings.LastIndexAny(rest, border)+1:]) == kind {
			return true
		}
	}
	if rest, ok := strings.CutPrefix(strings.TrimPrefix(after, ","), " "); ok {
		rest = strings.TrimLeft(rest, `"`)
		if i := strings.IndexAny(rest, border); i >= 0 {
			rest = rest[:i]
		}
		return maskNumbers(rest) == kind
	}
	return false
}

// maskNumbers is a word with each number in it as 0.
func maskNumbers(word string) string {
	var b strings.Builder
	last := false
	for _, r := range word {
		digit := r >= '0' && r <= '9'
		if digit && !last {
			b.WriteByte('0')
		}
		if !digit {
			b.WriteRune(r)
		}
		last = digit
	}
	return b.String()
}
