package story

import (
	"regexp"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/sim"
)

// servedFact matches an objectstore.Served, and captures its text, its object and its client.
var servedFact = regexp.MustCompile(`^Served\{(\w+ (.*?)(?: If-\S+)* from (\S+): .*)\}$`)

// objectRequest is a request that an object store has served.
type objectRequest struct {
	Event
	object, client string
}

func (r *run) listObjectRequests() (requests []objectRequest) {
	for _, s := range r.steps {
		if m := servedFact.FindStringSubmatch(s.Text); m != nil && s.Kind == sim.KindFact && s.N <= r.end {
			e := Event{Kind: Request, Step: s.N, At: s.At, Nodes: []string{r.name(s.Node)}, Text: m[1], priority: plausible}
			requests = append(requests, objectRequest{e, m[2], m[3]})
		}
	}
	return requests
}

// proposeObjectRequests tells the requests that a fault of an object store has struck, each with what its client did next. If there
// are none, it tells the last requests.
func (r *run) proposeObjectRequests() (events []Event) {
	const mostStruck, mostFollowing, mostLast = 2, 4, 4
	requests := r.listObjectRequests()
	var struck, duringWitness []int
	witnesses := slices.DeleteFunc(r.listOperations(), func(op operation) bool { return !slices.Contains(r.header.Ops, op.invoke.N) })
	for i, q := range requests {
		if !strings.Contains(q.Text, "; fault: ") {
			continue
		}
		struck = append(struck, i)
		if slices.ContainsFunc(witnesses, func(op operation) bool { return op.invoke.N < q.Step && q.Step < op.lastStep().N }) {
			duringWitness = append(duringWitness, i)
		}
	}
	if len(struck) == 0 {
		for _, q := range takeLast(requests, mostLast) {
			events = append(events, q.Event)
		}
	}
	for _, i := range slices.Concat(takeLast(duringWitness, mostStruck), takeLast(struck, mostStruck)) {
		first := requests[i]
		first.priority = likely
		events = append(events, first.Event)
		following := slices.DeleteFunc(slices.Clone(requests[i+1:]), func(q objectRequest) bool { return q.client != first.client })
		for k, q := range takeFirst(following, mostFollowing) {
			if k == 0 && q.object == first.object { // the retry
				q.priority = likely
			}
			events = append(events, q.Event)
		}
	}
	return events
}
