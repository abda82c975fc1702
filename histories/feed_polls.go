package histories

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// findRepeats looks for a record that one operation polls twice, where offsets cannot show it: the record has none, or its
// sender failed.
func (j *feedJudge) findRepeats(op *sim.Op, d *feedDone) {
	seen := make(map[feedSpot]bool)
	for _, p := range d.polled {
		r := p.record
		mayRepeat := p.offset == unknownOffset && (j.options.AtLeastOnce || r.twice) || slices.Contains(d.rebalanced, r.log)
		if mayRepeat || r.offset != unknownOffset && !r.isAborted() {
			continue
		}
		spot := feedSpot{p.offset, r}
		if seen[spot] {
			j.reportAnomaly(innerPollBack, func() string {
				return fmt.Sprintf("%v polls %s of %v twice in step %d", op.Client, spotText(p.offset, r), r.log, op.Return)
			}, op)
		}
		seen[spot] = true
	}
}

// noteFinalPoll marks the logs that a final poll covers: those it asks for, else those of its process, else all. Together, the
// final polls of a log must reach its end.
func (j *feedJudge) noteFinalPoll(p *feedReader, op *sim.Op, d *feedDone) {
	if !j.final[op] || op.Outcome != sim.OK || d.missed || !slices.Contains(d.txn.mops, feedMop{}) {
		return
	}
	var covered []*feedLog
	for _, o := range d.txn.from {
		covered = append(covered, o.log)
	}
	switch {
	case len(covered) > 0:
	case p.mode != "":
		covered = p.logs
	default:
		covered = j.logs
	}
	for _, l := range covered {
		if l.final == nil {
			l.final = op
		}
		l.reread = l.reread || p.whole[l]
	}
}
