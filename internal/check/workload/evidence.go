package workload

import (
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
)

// casSucceeds is the coverage point of a cas that swaps.
const casSucceeds = "a cas swaps"

func (w *Selected) writePoint() string { return w.qualify("a write is acknowledged") }
func (w *Selected) readPoint() string  { return w.qualify("a read returns data") }

// qualify names the workload if there are several.
func (w *Selected) qualify(text string) string {
	if w.prefix == "" {
		return text
	}
	return w.Name + ": " + text
}

// Evidence states how runs show that each history could have violated its level. field locates the operations in the spec.
func (s Selection) Evidence(field string) (list []harness.Evidence) {
	for _, w := range s {
		list = append(list, w.stateEvidence(field)...)
	}
	return list
}

func (w *Selected) stateEvidence(field string) []harness.Evidence {
	property := checkers.Tally{Quantifier: checkers.Always, Name: w.qualify(w.Level().Property)}
	properties := []string{property.String()}
	write := harness.Evidence{
		Point: w.writePoint(), Properties: properties, Summary: w.qualify("nothing was written"),
		Detail: field + ": no write was acknowledged, so the history checks nothing",
	}
	if !slices.ContainsFunc(w.Offered, func(o *Operation) bool { return o.Stores }) {
		write.Detail = field + ": no operation stores a value, so the history checks nothing; add a put, an append or an add"
	}
	read := harness.Evidence{
		Point: w.readPoint(), Given: write.Point, Expect: harness.InMostRuns, Properties: properties, Summary: w.qualify("nothing was read"),
		Detail: field + ": no read returned any data, so no write was checked",
	}
	swap := harness.Evidence{
		Point: casSucceeds, Given: write.Point, Expect: harness.InSomeRuns, Summary: "no cas succeeded",
		Detail: field + ": no cas ever swapped; check its request, or that the client program sets Result.OK",
	}
	reads := slices.ContainsFunc(w.Offered, (*Operation).reads)
	swaps := slices.Contains(w.Offered, compareAndSet)
	switch {
	case reads && w.Workload == Log:
		return append([]harness.Evidence{write, read}, w.stateRetentionEvidence(field, properties)...)
	case reads && swaps:
		return []harness.Evidence{write, read, swap}
	case swaps: // a cas is then the only witness of the writes
		swap.Properties = properties
		return []harness.Evidence{write, swap}
	case !reads:
		read.Expect = harness.Optionally
		read.Detail = field + ": no operation reads, so only availability is checked; add a get or a read"
	}
	return []harness.Evidence{write, read}
}

// A record that is reported as compacted is excused, so it is no evidence.
const (
	logKeepsSeveral = "compaction leaves several records of a log"
	logsKeepMost    = "compaction leaves most records"
)

func (w *Selected) stateRetentionEvidence(field string, properties []string) []harness.Evidence {
	const advice = "; check how the client program sets Result.Oldest, or let the system keep more records"
	return []harness.Evidence{{
		Point: logKeepsSeveral, Given: w.readPoint(), Expect: harness.InMostRuns, Properties: properties, Summary: "the logs were compacted away",
		Detail: field + ": all but the last record of each log were reported as compacted, so no loss or gap could show" + advice,
	}, {
		Point: logsKeepMost, Given: logKeepsSeveral, Expect: harness.Optionally, Summary: "most records were compacted",
		Detail: field + ": in every run, most records were reported as compacted, and their loss would not show" + advice,
	}}
}

// countRetentionEvidence compares the acknowledged records of a history of Log with the offsets that were reported as compacted.
func (cs *Clients) countRetentionEvidence(h *History) {
	oldest := map[string]int64{}
	for _, op := range h.Ops {
		if d, ok := op.Output.(delivered); ok {
			log := op.Input.(logCall).At[0].Log
			oldest[log] = max(oldest[log], d.Oldest)
		}
	}
	var acknowledged, compacted, longest int
	kept := map[string]int{}
	for _, op := range h.Ops {
		offset, ok := op.Output.(appendedAt)
		if !ok {
			continue
		}
		acknowledged++
		log := op.Input.(logCall).At[0].Log
		if int64(offset) < oldest[log] {
			compacted++
			continue
		}
		kept[log]++
		longest = max(longest, kept[log])
	}
	if longest > 1 { // the probes append at least two records to one log
		cs.run.Situation(logKeepsSeveral)()
	}
	if 2*compacted < acknowledged {
		cs.run.Situation(logsKeepMost)()
	}
}

// reads reports whether the operation's result depends on the data that others have stored.
func (o *Operation) reads() bool {
	switch o.Returns {
	case Nothing, Found:
		return false
	case Number: // a counter's total, and not the offset of an append
		return !o.Stores
	case Token: // a lock's state, and not a committed offset
		return o.Stores
	}
	return true
}

// countEvidence counts an operation that has succeeded.
func (c *Client) countEvidence(o *Operation, r *Request, result *Result) {
	run := c.clients.run
	if o.hasStored(r, result) {
		run.Situation(c.workload.writePoint())()
	}
	if o.reads() && result.hasData(o.Returns) {
		run.Situation(c.workload.readPoint())()
	}
	if o == compareAndSet && result.OK {
		run.Situation(casSucceeds)()
	}
}

func (o *Operation) hasStored(r *Request, result *Result) bool {
	switch o.Returns {
	case Token: // the lock may have been taken
		return o.Stores && result.OK
	case Reads:
		return slices.ContainsFunc(r.Steps, func(s Step) bool { return s.Kind != "read" })
	}
	return o.Stores
}

// hasData is false for the result that an empty system gives.
func (r *Result) hasData(shape Shape) bool {
	switch shape {
	case Number:
		return r.Number != 0
	case Token:
		return r.OK
	case Balances:
		return len(r.Balances) > 0
	case Records:
		return len(r.Records) > 0
	}
	return element.MatchString(r.Value) || slices.ContainsFunc(r.Values, element.MatchString)
}
