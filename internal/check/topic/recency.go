package topic

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// checkFreshPoll checks that a fresh poll returns nothing of a log only at its end. Unlike checkLostRecords, it also finds the loss of
// a record that somebody had polled.
func (c *checker) checkFreshPoll(op *operation) {
	if !op.txn.Fresh || op.Outcome != sim.OK {
		return
	}
	anomaly := StaleRead
	if op.txn.Final {
		anomaly = LostWrite
	}
	for _, from := range op.txn.From {
		l := c.log(from.Log)
		if slices.ContainsFunc(op.polled, func(r *record) bool { return r.log == l }) || op.done.oldest(l) > from.Offset {
			continue
		}
		if r, witness := l.findEarlierRecord(from.Offset, op.Call); r != nil {
			c.report(anomaly, func() string {
				return fmt.Sprintf("%v finds nothing from offset %d of %v in step %d, although %v knew of %v in step %d",
					op.Client, from.Offset, l, op.Return, witness.Client, r, witness.Return)
			}, witness, op)
		}
	}
}

// findEarlierRecord returns a record at or above an offset that was in the log before a step, and the operation that proves it.
func (l *log) findEarlierRecord(offset int64, step uint64) (*record, *operation) {
	for i := len(l.entries) - 1; i >= 0 && l.entries[i].offset >= offset; i-- {
		r := l.entries[i].record
		for _, witness := range []*operation{r.by, r.reader} {
			if r.offset >= offset && !r.isAborted() && witness != nil && witness.Outcome == sim.OK && witness.Return < step {
				return r, witness
			}
		}
	}
	return nil, nil
}

// checkFreshOffsets checks that a fresh listing reflects the commits before it. Some systems keep the latest commit and others the
// highest, so the bound is the lowest offset among the commits that may be the latest.
func (c *checker) checkFreshOffsets(op *operation) {
	in, _ := op.Input.(*Commit)
	out, _ := op.Output.(*Commit)
	if in == nil || out == nil || !in.Fresh {
		return
	}
	for _, asked := range in.Offsets {
		var latest *operation // the last to begin among the commits that were acknowledged before the listing
		commits := c.commits[asked.Log]
		for _, commit := range commits {
			if commit.Outcome == sim.OK && commit.Return < op.Call {
				latest = commit.operation
			}
		}
		listed := int64(NoOffset)
		if i := slices.IndexFunc(out.Offsets, func(p Position) bool { return p.Log == asked.Log }); i >= 0 {
			listed = out.Offsets[i].Offset
		}
		if latest == nil || slices.ContainsFunc(commits, func(commit commit) bool {
			return commit.offset <= listed && commit.Call < op.Return && (commit.Outcome != sim.OK || commit.Return >= latest.Call)
		}) {
			continue
		}
		c.report(LostCommit, func() string {
			return fmt.Sprintf("%v gets %q in step %d, although %v completed %q in step %d", op.Client, out, op.Return, latest.Client, latest.Input, latest.Return)
		}, latest, op)
	}
}
