package story

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/wording"
	"github.com/seedbed-sim/seedbed/internal/contract/dbcall"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
)

const (
	maxSubjectCalls = 5 // transactions that have the violation's values
	maxOtherCalls   = 2 // of each other kind: struck by a fault, failed, unanswered, or just the latest
)

// proposeCalls tells the transactions that the violation is about, those that overlapped them, and those that faults have struck.
func (r *run) proposeCalls() (events []Event) {
	for _, s := range r.steps {
		if s.Proxy != nil && s.Proxy.Failover && s.N <= r.end {
			events = append(events, Event{Kind: Fault, Step: s.N, At: s.At, Text: s.Text, priority: likely})
		}
	}
	events = takeLast(events, maxOtherCalls)
	calls := r.listCalls()
	subjects := r.findSubjectCalls(calls)
	for _, c := range subjects { // first, so that a call keeps its note
		events = append(events, r.proposeOvertaking(calls, c.transaction)...)
	}
	for _, c := range subjects {
		events = append(events, r.describeTransaction(c, likely)...)
		events = append(events, r.proposeAcknowledgement(calls, c)...)
	}
	isStruck := func(c *storeCall) bool { return c.fault != "" }
	isExplained := slices.ContainsFunc(subjects, func(c *storeCall) bool { return isStruck(c.transaction.last()) })
	if !isExplained && (len(subjects) == 0 || r.plan.isShrunk()) {
		for _, c := range takeLast(collect.Filter(calls, isStruck), maxOtherCalls) {
			events = append(events, r.describeTransaction(c, plausible)...)
			events = append(events, r.proposeRetry(calls, c.transaction)...)
		}
	}
	events = append(events, r.proposeBlockedCalls(calls)...)
	if len(subjects) == 0 {
		events = append(events, r.proposeLatestCalls(calls)...)
	}
	return events
}

// findSubjectCalls returns one call of each transaction that the violation is about.
func (r *run) findSubjectCalls(calls []*storeCall) []*storeCall {
	found := r.findWitnessCalls(calls)
	if len(found) == 0 {
		found = r.findMentions(calls)
	}
	found = takeOnePerTransaction(found)
	// A poll may return a row a hundred times. The first reads show who took it, and the last writes how it came to be.
	templates := map[string][]*storeCall{}
	for _, c := range found {
		templates[c.Template] = append(templates[c.Template], c)
	}
	found = slices.DeleteFunc(found, func(c *storeCall) bool {
		like := templates[c.Template]
		switch {
		case len(r.header.Ops) > 0, c.transaction.last().fault != "":
			return false
		case c.Role == dbcall.Write:
			return !slices.Contains(takeLast(like, maxOtherCalls), c)
		}
		return !slices.Contains(takeFirst(like, maxOtherCalls), c)
	})
	return takeEnds(found, maxSubjectCalls)
}

// takeOnePerTransaction keeps the first write of each transaction, or else its first call.
func takeOnePerTransaction(calls []*storeCall) []*storeCall {
	chosen := map[*transaction]*storeCall{}
	for _, c := range calls {
		if other := chosen[c.transaction]; other == nil || other.Role != dbcall.Write && c.Role == dbcall.Write {
			chosen[c.transaction] = c
		}
	}
	return collect.Filter(calls, func(c *storeCall) bool { return chosen[c.transaction] == c })
}

// findWitnessCalls returns the calls during the operations that show the violation: those of the client itself, and those of servers
// that have a word of the operation.
func (r *run) findWitnessCalls(calls []*storeCall) []*storeCall {
	witnesses := collect.Filter(r.listOperations(), func(op operation) bool { return slices.Contains(r.header.Ops, op.invoke.N) })
	return collect.Filter(calls, func(c *storeCall) bool {
		return c.Role != dbcall.Begin && slices.ContainsFunc(witnesses, func(op operation) bool {
			m := c.request
			if m.SentStep < op.invoke.Cause || op.end != nil && m.SentStep >= op.end.Cause {
				return false
			}
			_, input := op.invoke.Operation()
			return m.From == op.invoke.Node || r.isServer(m.From) && slices.ContainsFunc(valueWord.FindAllString(input, -1), c.mentions)
		})
	})
}

var (
	quotedString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	valueWord    = regexp.MustCompile(`\w+(?:-\w+)*`)
)

// findMentions returns the calls that have the value which the violation is about. That is the first which any call has, among the
// values of the rows that it cites, the strings that it quotes, and their words. A program's own message has no other structure.
func (r *run) findMentions(calls []*storeCall) []*storeCall {
	headline, _, _ := strings.Cut(r.header.Detail, "\n")
	var values []string
	for _, cited := range event.DecodeCitations(r.header.Detail) {
		if s := collect.Find(r.steps, func(s event.Event) bool { return s.N == cited.Step }); s.Proxy != nil {
			values = append(values, s.Proxy.Row...)
		}
	}
	for _, quoted := range quotedString.FindAllString(headline, -1) {
		text, _ := strconv.Unquote(quoted)
		values = append(values, text)
	}
	values = append(values, valueWord.FindAllString(strings.Join(values, " "), -1)...)
	for _, value := range values {
		found := collect.Filter(calls, func(c *storeCall) bool { return c.mentions(value) })
		if _, err := strconv.Atoi(value); err == nil { // a number also occurs as an amount, a limit, or the ID of something else
			found = preferCalls(found, func(c *storeCall) bool {
				return slices.ContainsFunc(c.Objects, func(name string) bool { return containsWord(r.header.Detail, name) })
			})
		}
		if len(found) > 0 {
			return found
		}
	}
	return nil
}

// preferCalls returns the calls that satisfy a condition, or all if none does.
func preferCalls(calls []*storeCall, satisfies func(*storeCall) bool) []*storeCall {
	if preferred := collect.Filter(calls, satisfies); len(preferred) > 0 {
		return preferred
	}
	return calls
}

var timestampValue = regexp.MustCompile(`^\W{0,2}\d{4}-\d\d-\d\d[ T]\d\d:`)

func (c *storeCall) mentions(value string) bool {
	has := func(text string) bool {
		return text == value || containsWord(text, value) && !timestampValue.MatchString(text)
	}
	return value != "" && (slices.ContainsFunc(c.Arguments, has) || slices.ContainsFunc(c.Results, has))
}

// containsWord finds 17 in "order:17" and in `{"id":17}`, but not in "170".
func containsWord(text, word string) bool {
	isBoundary := func(i int) bool { return i < 0 || i >= len(text) || !valueWord.MatchString(text[i:i+1]) }
	for from := 0; word != ""; from++ {
		i := strings.Index(text[from:], word)
		if i < 0 {
			break
		}
		from += i
		if isBoundary(from-1) && isBoundary(from+len(word)) {
			return true
		}
	}
	return false
}

// proposeOvertaking tells a read that saw a later write to a table while a transaction's own write to it was uncommitted, and that
// reader's next attempts. This is how a cursor passes a row.
func (r *run) proposeOvertaking(calls []*storeCall, late *transaction) []Event {
	commit := late.last()
	if !commit.Commits || commit.Failed || commit.isUnanswered() {
		return nil
	}
	for _, write := range late.calls {
		read := findOvertakingRead(calls, write)
		if read == nil {
			continue
		}
		events := []Event{r.describeCall(read, likely, "it sees a later write, but not that of "+commit.formatPlace())}
		next := collect.Find(calls, func(c *storeCall) bool {
			return c.Template == read.Template && c.request.From == read.request.From && !c.Failed && !c.isUnanswered() &&
				c.request.Step > max(commit.answerStep(), read.request.Step)
		})
		if next != nil {
			events[0].decisive = !slices.ContainsFunc(write.Arguments, next.mentions)
			events = append(events, r.describeCall(next, likely, "its first such read after that commit"))
		}
		return events
	}
	return nil
}

// omitAftermath drops routine events if a call explains the violation, which a check may confirm only minutes later.
func omitAftermath(events, calls []Event) []Event {
	cause := collect.Find(calls, func(e Event) bool { return e.decisive })
	return slices.DeleteFunc(events, func(e Event) bool {
		return cause.decisive && (e.priority == background || e.Step > cause.Step && e.priority < likely)
	})
}

// findOvertakingRead returns nil if there is none. Reads and writes are matched by their values.
func findOvertakingRead(calls []*storeCall, write *storeCall) *storeCall {
	if write.Role != dbcall.Write {
		return nil
	}
	var overtakers []*storeCall
	for _, c := range calls[slices.Index(calls, write)+1:] {
		switch {
		case c.request.Step > write.transaction.last().answerStep():
			return nil
		case c.request.Connection == write.request.Connection || !c.sharesObject(write):
		case c.Role == dbcall.Write:
			overtakers = append(overtakers, c)
		case slices.ContainsFunc(overtakers, func(o *storeCall) bool { return c.seesOnly(o, write) }):
			return c
		}
	}
	return nil
}

// seesOnly reports whether a read returns a value that only one write has, and none that only the other has.
func (c *storeCall) seesOnly(seen, missed *storeCall) bool {
	returnsValueOf := func(write, other *storeCall) bool {
		return slices.ContainsFunc(slices.Concat(write.Arguments, write.Results), func(value string) bool {
			return slices.Contains(c.Results, value) && !other.mentions(value)
		})
	}
	return seen.transaction.last().request.Step < c.answerStep() && returnsValueOf(seen, missed) && !returnsValueOf(missed, seen)
}

// proposeAcknowledgement tells a client's first answer to a change that a server has streamed to it.
func (r *run) proposeAcknowledgement(calls []*storeCall, change *storeCall) []Event {
	m := change.request
	next := collect.Find(calls, func(c *storeCall) bool {
		return c.request.Kind == wire.Data && c.request.Connection == m.Connection && c.request.From == m.To && c.request.SentStep >= m.Step
	})
	if m.Kind != wire.Data || next == nil {
		return nil
	}
	return []Event{r.describeCall(next, likely, "")}
}

// proposeRetry tells the next transaction that repeats the first write of an unanswered one.
func (r *run) proposeRetry(calls []*storeCall, t *transaction) []Event {
	write := collect.Find(t.calls, func(c *storeCall) bool { return c.Role == dbcall.Write })
	if write == nil || !t.last().isUnanswered() {
		return nil
	}
	for _, c := range calls[slices.Index(calls, t.last())+1:] {
		if c.Text == write.Text && c.request.From == write.request.From {
			return r.describeTransaction(c, plausible)
		}
	}
	return nil
}

// proposeBlockedCalls tells the statements that a stuck application still waits for, and the transactions that it has left open.
func (r *run) proposeBlockedCalls(calls []*storeCall) []Event {
	var waiting, idle []Event
	for _, c := range calls {
		m := c.request
		switch {
		case !r.header.IsLiveness(), m.Connection.State != wire.StateOpen, r.endAt.Sub(m.At) < leastWait, r.isAbandoned(m.From):
		case c.isUnanswered():
			waiting = append(waiting, r.describeCall(c, likely, "it is still waiting"))
		case c.Transaction > 0 && c == c.transaction.last() && !c.Commits && c.Role != dbcall.Control:
			idle = append(idle, r.describeCall(c, likely, "the transaction stays open"))
		}
	}
	return slices.Concat(takeFirst(waiting, maxOtherCalls), takeFirst(idle, maxOtherCalls))
}

// proposeLatestCalls tells the last error and the last transactions, preferably those of the node that shows the violation.
func (r *run) proposeLatestCalls(calls []*storeCall) (events []Event) {
	calls = preferCalls(calls, func(c *storeCall) bool { return c.request.Connection.Client == r.header.Node })
	if last := collect.Find(reverse(calls), func(c *storeCall) bool { return c.Failed && c.Role != dbcall.Overhead }); last != nil {
		note := ""
		if n := collect.Count(calls, func(c *storeCall) bool { return c.Failed && c.Template == last.Template }); n > 1 {
			note = "it has failed " + wording.Plural(n, "time")
		}
		events = append(events, r.describeCall(last, plausible, note))
	}
	calls = collect.Filter(calls, func(c *storeCall) bool { return c.Role != dbcall.Begin })
	for _, c := range takeLast(takeOnePerTransaction(calls), maxOtherCalls) {
		events = append(events, r.describeTransaction(c, plausible)...)
	}
	return events
}

// muteServices keeps the files and log lines of a service's servers out of the story, since the application sees only their answers.
// A server stays if the violation is its own, or if its disk has failed. Entries keep their places, to which others refer.
func (r *run) muteServices() {
	muted := map[string]bool{}
	for id := range r.traffic.Backends {
		muted[r.name(id)] = id != r.header.Node
	}
	for _, e := range r.log {
		if e.File != nil && e.File.IsDiskError() {
			muted[e.Node] = false
		}
	}
	for i, e := range r.log {
		if muted[e.Node] && (e.Kind == runlog.Disk || e.Kind == runlog.Output && !isQuoted(r.header.Detail, e.Text)) {
			r.log[i] = entry{Entry: runlog.Entry{Step: e.Step, At: e.At, Node: e.Node}, index: e.index, process: e.process}
		}
	}
}
