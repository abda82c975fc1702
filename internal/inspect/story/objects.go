package story

import (
	"slices"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
)

// objectRequest is a request that an object store has served.
type objectRequest struct {
	Event
	*event.ObjectRequest
}

func (r *run) listObjectRequests() (requests []objectRequest) {
	for _, s := range r.steps {
		if s.Request != nil && s.N <= r.end {
			e := Event{Kind: Request, Step: s.N, At: s.At, Nodes: []string{r.name(s.Node)}, Text: logline.Clean(s.Request.Label), priority: plausible}
			requests = append(requests, objectRequest{e, s.Request})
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
		if !q.Faulted {
			continue
		}
		struck = append(struck, i)
		if slices.ContainsFunc(witnesses, func(op operation) bool { return op.invoke.N < q.Step && q.Step < op.lastStep().N }) {
			duringWitness = append(duringWitness, i)
		}
	}
	if len(struck) == 0 {
		events = collect.Map(takeLast(requests, mostLast), func(q objectRequest) Event { return q.Event })
	}
	for _, i := range slices.Concat(takeLast(duringWitness, mostStruck), takeLast(struck, mostStruck)) {
		first := requests[i]
		first.priority = likely
		events = append(events, first.Event)
		following := slices.DeleteFunc(slices.Clone(requests[i+1:]), func(q objectRequest) bool { return q.Client != first.Client })
		for k, q := range takeFirst(following, mostFollowing) {
			if k == 0 && q.Object == first.Object { // the retry
				q.priority = likely
			}
			events = append(events, q.Event)
		}
	}
	return events
}
