package report

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// findSubjects finds what the violation is about: the operations that show it; or its own step, and what its text names.
func (s *story) findSubjects() {
	for _, step := range s.header.Ops {
		if ask := s.findStep(step); ask != nil {
			s.witnesses = append(s.witnesses, ask)
		}
	}
	if len(s.witnesses) == 0 {
		s.findSubjectsInText()
		return
	}
	s.end = 0
	for _, ask := range s.witnesses {
		s.includeOperation(ask)
		for _, word := range trace.Identifiers(ask.say) {
			s.named[word] = true
		}
	}
	for _, tr := range s.evidence() {
		s.includeTrail(tr)
	}
}

// findSubjectsInText finds the nodes and subjects that the violation's text names, and what its step is about.
func (s *story) findSubjectsInText() {
	nodes := map[string]sim.NodeID{}
	for id := sim.NodeID(1); int(id) <= len(s.header.Names)+64; id++ {
		nodes[s.header.Name(id)] = id
	}
	for _, word := range trace.Identifiers(s.headline) {
		if id, ok := nodes[word]; ok {
			s.involved[id], s.central[id] = true, true
		} else {
			s.named[word] = true
		}
	}
	s.central[s.header.Node] = true
	if own := s.findStep(s.header.Step); own != nil {
		s.includeStep(own, 0)
		about := slices.DeleteFunc(slices.Clone(own.about), func(about string) bool { return !s.namesSubject(about) })
		if len(about) == 0 {
			about = own.about
		}
		s.addSubjects(about)
	}
	quoted := map[string]bool{}
	for _, t := range s.steps {
		for _, about := range t.about {
			if s.named[lastWord(about)] {
				s.subjects[about] = true
			} else if s.quotesSubject(about) {
				quoted[about] = true
			}
		}
	}
	for about := range quoted {
		if !partOfOther(about, quoted) {
			s.subjects[about] = true
		}
	}
	s.dropBroadSubjects()
}

// includeSenderFacts tells what the sender said as it sent the message whose handler violates.
func (s *story) includeSenderFacts() {
	if s.brought.N == 0 {
		return
	}
	for _, t := range s.steps {
		if t.Kind == sim.KindFact && t.Node == s.brought.Peer && t.Cause == s.brought.Cause && !t.quoted {
			s.includeStep(t, closest)
		}
	}
}

// addSubjectsByKind takes what the violation's text has by its kind and name, "partition 0", for what it is about.
func (s *story) addSubjectsByKind() {
	for _, t := range s.steps {
		for _, about := range t.about {
			if trace.Mentions(s.headline, about) {
				s.subjects[about] = true
			}
		}
	}
}

// addNodesAsSubjects takes what nodes say of nodes for what the violation is about.
func (s *story) addNodesAsSubjects() {
	for id := range s.involved {
		s.named[s.name(id)] = true
	}
}

func lastWord(subject string) string { return subject[strings.LastIndex(subject, " ")+1:] }

// dropBroadSubjects leaves out what so much is about that it does not fit, where something else tells more: of a record and its
// partition, the partition.
func (s *story) dropBroadSubjects() {
	steps := map[string]int{} // by subject, or by what is named
	for _, t := range s.steps {
		if t.N > s.end || t.Kind != sim.KindFact {
			continue
		}
		words := slices.DeleteFunc(trace.Identifiers(t.Text), func(word string) bool { return !s.named[word] })
		about := slices.DeleteFunc(slices.Clone(t.about), func(about string) bool { return !s.subjects[about] })
		for _, what := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(words, about)))) {
			steps[what]++
		}
	}
	fewest := math.MaxInt
	for _, n := range steps {
		fewest = min(fewest, n)
	}
	for what, n := range steps {
		if n > mostSteps && n/8 >= fewest {
			delete(s.subjects, what)
			delete(s.named, what)
		}
	}
}

// namesSubject reports whether the violation's text names a subject.
func (s *story) namesSubject(subject string) bool {
	return s.named[lastWord(subject)] || trace.Mentions(s.headline, subject) || s.quotesSubject(subject)
}

// quotesSubject reports whether the violation's text has what a subject is called, if that is several words.
func (s *story) quotesSubject(subject string) bool {
	_, called, _ := strings.Cut(subject, " ")
	return strings.Contains(called, " ") && trace.Mentions(s.headline, called)
}

// partOfOther reports whether what a subject is called is a part of what another one is.
func partOfOther(subject string, all map[string]bool) bool {
	_, called, _ := strings.Cut(subject, " ")
	for other := range all {
		if _, longer, _ := strings.Cut(other, " "); len(longer) > len(called) && strings.Contains(longer, called) {
			return true
		}
	}
	return false
}

func (s *story) addSubjects(subjects []string) {
	for _, subject := range subjects {
		s.subjects[subject] = true
	}
}

// findStep is a step; nil if it cannot be told.
func (s *story) findStep(step uint64) *telling {
	i, ok := slices.BinarySearchFunc(s.steps, step, func(t *telling, n uint64) int { return cmp.Compare(t.N, n) })
	if !ok {
		return nil
	}
	return s.steps[i]
}

// closest is the depth of what is told whatever else there is to tell.
const closest = -1

// includeOperation tells an operation that shows the violation, and the role of who answered, whatever else there is to tell.
func (s *story) includeOperation(ask *telling) {
	s.includeStep(ask, closest)
	s.end = max(s.end, ask.N)
	done := ask.ended
	if done == nil {
		return
	}
	s.includeStep(done, closest)
	s.end = max(s.end, done.N)
	if done.answer == nil {
		return
	}
	server := done.answer.Peer
	s.involved[server], s.central[server] = true, true
	s.repeats(ask)
	for _, t := range slices.Backward(s.steps) {
		if t.N < done.answer.N && t.Node == server && (t.role || t.Kind == sim.KindBoot) {
			if t.role {
				s.includeStep(t, closest)
			}
			return
		}
	}
}

func (s *story) includeStep(t *telling, depth int) {
	t.told, t.depth = true, depth
	s.involved[t.actor()] = true
	if t.input != nil {
		s.involved[t.input.Peer] = true
	}
}

// actor is the node that a sentence begins with.
func (t *telling) actor() sim.NodeID {
	if t.Kind == sim.KindDrop {
		return t.Peer
	}
	return t.Node
}

// followSubjects tells the steps about the subjects, and about what these lead to.
func (s *story) followSubjects() {
	for _, t := range s.steps {
		t.named = t.Kind == sim.KindFact && !t.kept && !t.quoted && slices.ContainsFunc(trace.Identifiers(t.Text), func(word string) bool { return s.named[word] })
	}
	const deepest = 2
	for depth := 0; depth <= deepest; depth++ {
		for again := true; again; {
			again = false
			for _, t := range s.steps {
				if !t.told && s.isRelevant(t) {
					s.includeStep(t, depth)
					again = true
				}
			}
		}
		for _, t := range s.steps {
			if t.told {
				s.addSubjects(t.leads)
			}
		}
	}
}

// isRelevant reports whether a step is about a subject, and could have had a part in what is told.
func (s *story) isRelevant(t *telling) bool {
	if t.N > s.end || t.say == "" || t.Kind == sim.KindFault {
		return false
	}
	about := t.named || slices.ContainsFunc(t.about, func(about string) bool { return s.subjects[about] })
	if t.Kind == sim.KindDrop {
		return about && s.involved[t.Peer] && s.involved[t.Node]
	}
	return about && (s.header.Step == 0 || s.involved[t.Node] || s.causal.Before(t.N, s.header.Step))
}

// dropDistantSteps leaves out what is far from the violation, and long ago. What a node says again is further away, and so is what
// others say than those whom the violation is about. Facts of one handler are told together.
func (s *story) dropDistantSteps() {
	type saying struct {
		node sim.NodeID
		say  string
	}
	said := map[saying]bool{}
	var told []*telling
	for _, t := range s.steps {
		if t.told {
			t.again = t.Kind == sim.KindFact && said[saying{t.Node, t.say}]
			said[saying{t.Node, t.say}] = true
			told = append(told, t)
		}
	}
	far := func(t *telling) int {
		depth := t.depth
		if t.N == s.header.Step {
			return depth
		}
		if t.again {
			depth++
		}
		if t.Kind == sim.KindFact && !s.central[t.Node] {
			depth++
		}
		return depth
	}
	slices.SortFunc(told, func(a, b *telling) int { return cmp.Or(cmp.Compare(far(a), far(b)), cmp.Compare(b.N, a.N)) })
	type handler struct {
		node sim.NodeID
		step uint64
	}
	room := map[handler]bool{}
	for _, t := range told {
		h := handler{t.Node, t.Cause}
		if t.Kind != sim.KindFact || t.Cause == 0 {
			h.step = t.N
		}
		if len(room) < mostSteps {
			room[h] = true
		}
		t.told = room[h]
		t.left = !t.told
	}
}
