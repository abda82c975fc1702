package story

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

const (
	mostUnusual    = 4 // lines that passing runs lack
	mostPersistent = 3 // lines that a stuck cluster keeps logging
	mostPreceding  = 2 // lines just before the violation
	mostFacts      = 2 // lines that the spec gives a meaning
	leastLines     = 2 // below which any errors are better than none
)

// transportError matches what any crash or partition makes peers log. Its wording varies, so passing runs often lack it by chance.
var transportError = regexp.MustCompile(`connection (?:reset by peer|refused)|broken pipe|i/o timeout|closed network connection|no route to host`)

// topic is the errors and warnings of one template.
type topic []*entry

// proposeLogLines tells each chosen template once, where it first mattered. files are the story's file events.
func (r *run) proposeLogLines(unusual runlog.Unusual, files []Event) (events []Event) {
	topics := r.listTopics()
	told := map[string]bool{}
	tell := func(e *entry, p priority, note string) {
		if t := findTopic(topics, e.template); t != nil && !told[e.template] {
			told[e.template], events = true, append(events, t.describe(e, p, note))
		}
	}
	for _, failed := range files {
		if e := r.findReaction(&failed); e != nil {
			tell(e, likely, "")
		}
	}
	unusual.Lines = slices.DeleteFunc(slices.Clone(unusual.Lines), func(l runlog.UnusualLine) bool {
		return findTopic(topics, l.Template) == nil || transportError.MatchString(l.Text)
	})
	for _, l := range unusual.Top(mostUnusual) {
		if unusual.Passing > 0 {
			tell(findTopic(topics, l.Template)[0], likely, "in no passing run")
		}
	}
	for _, t := range takeFirst(r.findPersistent(topics), mostPersistent) {
		tell(t[0], likely, "")
	}
	for _, e := range r.findPreceding(topics) {
		tell(e, plausible, "")
	}
	for _, l := range unusual.Induced {
		if t := findTopic(topics, l.Template); t != nil && len(events) < leastLines {
			tell(t[0], background, "")
		}
	}
	if unusual.Passing == 0 {
		for _, t := range takeEnds(topics, mostUnusual) {
			tell(t[0], background, "")
		}
	}
	return append(events, r.proposeFacts()...)
}

// listTopics omits the lines that the violation quotes. For a lack of progress it also omits lines by and about nodes that never
// recover, since those are bound to occur.
func (r *run) listTopics() (topics []topic) {
	var excused []string
	for id := sim.NodeID(1); r.isServer(id) && r.header.IsLiveness(); id++ {
		if r.isAbandoned(id) {
			excused = append(excused, regexp.QuoteMeta(r.name(id)), fmt.Sprintf(`10\.0\.0\.%d`, id))
		}
	}
	isExcused := regexp.MustCompile(`\b(?:` + strings.Join(excused, "|") + `)\b`)
	index := map[string]int{}
	for i := range r.log {
		e := &r.log[i]
		if e.template == "" || isQuoted(r.header.Detail, e.Text) || excused != nil && isExcused.MatchString(e.Node+" "+e.Text) {
			continue
		}
		if _, known := index[e.template]; !known {
			index[e.template], topics = len(topics), append(topics, nil)
		}
		topics[index[e.template]] = append(topics[index[e.template]], e)
	}
	return topics
}

func findTopic(topics []topic, template string) topic {
	return collect.Find(topics, func(t topic) bool { return t[0].template == template })
}

// describe tells one line of a topic.
func (t topic) describe(e *entry, p priority, note string) Event {
	event := newLogEvent(e, p)
	var notes []string
	if len(t) > 1 {
		event.Count, notes = len(t), append(notes, fmt.Sprintf("%d times until %s", len(t), t[len(t)-1].At))
	}
	if note != "" {
		notes = append(notes, note)
	}
	if len(notes) > 0 {
		event.Text += " (" + strings.Join(notes, "; ") + ")"
	}
	return event
}

// namedTimestamp matches the time that package log prints after a prefix.
var namedTimestamp = regexp.MustCompile(`^(\S+ )\d{4}/\d\d/\d\d [\d:.]+ `)

func newLogEvent(e *entry, p priority) Event {
	const mostRunes = 190 // with its notes, it fits in two lines
	text := namedTimestamp.ReplaceAllString(logline.TrimTime(e.Text), "$1")
	event := e.newEvent(Log, p, "logs: "+shorten(strings.Join(strings.Fields(text), " "), mostRunes))
	event.Level = e.Level
	return event
}

// findReaction returns the first error that a program logs after a disk error, or nil.
func (r *run) findReaction(failed *Event) *entry {
	if failed.Kind != DiskError {
		return nil
	}
	cause := &r.log[failed.order-1]
	for i := cause.index; i < len(r.log) && r.log[i].At.Sub(cause.At) <= reactionTime; i++ {
		if e := &r.log[i]; e.template != "" && isReaction(e, cause) {
			return e
		}
	}
	return nil
}

// findPersistent returns the topics that a cluster without progress still logs at the end, when all faults have long healed.
func (r *run) findPersistent(topics []topic) []topic {
	const leastRepeats, lately = 3, 15 * time.Second
	if !r.header.IsLiveness() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(topics), func(t topic) bool {
		return len(t) < leastRepeats || r.endAt.Sub(t[len(t)-1].At) > lately
	})
}

// findPreceding returns the last errors of the process that violates a property, except those that need no fault.
func (r *run) findPreceding(topics []topic) (lines []*entry) {
	const lately = time.Second
	violation := r.findViolatingLine()
	if violation == nil {
		return nil
	}
	for _, t := range topics {
		if last := t[len(t)-1]; t[0].index > r.firstFault && last.process == violation.process && violation.At.Sub(last.At) <= lately {
			lines = append(lines, last)
		}
	}
	slices.SortFunc(lines, func(a, b *entry) int { return b.index - a.index })
	return takeFirst(lines, mostPreceding)
}

// proposeFacts tells the latest lines that match a rule of the spec, such as a change of leader.
func (r *run) proposeFacts() (events []Event) {
	facts := map[[2]string]bool{}
	for _, s := range r.steps {
		if s.Kind == sim.KindFact {
			facts[[2]string{r.name(s.Node), s.Text}] = true
		}
	}
	for i := range r.log {
		if e := &r.log[i]; e.Kind == runlog.Output && e.template == "" && e.stack == nil && facts[[2]string{e.Node, e.Text}] && !isQuoted(r.header.Detail, e.Text) {
			events = append(events, newLogEvent(e, background))
		}
	}
	return takeLast(events, mostFacts)
}

// findViolatingLine returns the last line that the violation quotes, or nil.
func (r *run) findViolatingLine() *entry {
	for i := range slices.Backward(r.log) {
		if e := &r.log[i]; e.Kind == runlog.Output && isQuoted(r.header.Detail, e.Text) {
			return e
		}
	}
	return nil
}

// proposeViolation places the violation, with the code that logged it or panicked. The headline has its text.
func (r *run) proposeViolation() []Event {
	if events := r.proposeFatalSignal(); events != nil {
		return events
	}
	e := Event{Kind: Violation, Step: r.end, At: r.endAt, Text: "the violation", priority: essential, order: lastInStep}
	if r.header.Node != sim.Nobody {
		e.Nodes = []string{r.name(r.header.Node)}
	}
	line := r.findViolatingLine()
	switch {
	case r.header.IsLiveness():
		e.Text = "the violation: there is still no progress"
		return append([]Event{e}, r.proposeFirstRepeat(line)...)
	case line != nil:
		e.Nodes, e.Stack, e.Text = []string{line.Node}, line.stack, "the violation is logged"
		if line.Level == logline.Fatal && (strings.Contains(line.Text, "panic") || strings.HasPrefix(line.Text, "SIG")) {
			e.Text = "the violation: it panics"
			e.panics = true
		}
		return append([]Event{e}, r.proposeConflictingLine(line)...)
	case r.header.Step == 0 && len(r.header.Ops) > 0:
		return nil // its operations are marked
	case r.header.Step == 0:
		e.Text = "the violation, found at the end of the run"
	}
	return []Event{e}
}

// proposeFirstRepeat places the first time that a program logged the line which a lack of progress quotes, such as its reason to exit.
func (r *run) proposeFirstRepeat(last *entry) []Event {
	if last == nil {
		return nil
	}
	first := r.log[slices.IndexFunc(r.log, func(e entry) bool {
		return e.Kind == runlog.Output && e.Node == last.Node && logline.TrimTime(e.Text) == logline.TrimTime(last.Text)
	})]
	if first.stack == nil { // only the quoted line is sure to have one
		first.stack = last.stack
	}
	return []Event{newLogEvent(&first, essential)}
}

// proposeConflictingLine places the other line, if the violation quotes lines of two nodes.
func (r *run) proposeConflictingLine(last *entry) []Event {
	rest := strings.Replace(r.header.Detail, strconv.Quote(last.Text), "", 1)
	for i := range r.log[:last.index] {
		e := &r.log[i]
		if e.Kind != runlog.Output || e.Node == last.Node {
			continue
		}
		before, after, quoted := strings.Cut(rest, strconv.Quote(e.Text))
		if quoted && trace.Mentions(before+after, e.Node) {
			return []Event{e.newEvent(Log, essential, "logs its line that the violation quotes")}
		}
	}
	return nil
}
