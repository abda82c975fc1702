package leak

import (
	"fmt"
	"strings"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/contract/counts"
)

// The prefixes of counts, which continue with a subject: a program and a kind of resource. Sums are all that Review needs, so
// merged tallies get the same remark.
const (
	growingProcesses = counts.ForRemark + "processes with growth: "
	growingResources = counts.ForRemark + "held after growth: "
	boundedProcesses = counts.ForRemark + "processes at a bound: "
	boundedResources = counts.ForRemark + "held at a bound: "
	growthSite       = counts.ForRemark + "site of growth: " // the subject is followed by siteSeparator and the site
	siteSeparator    = ", "
)

// maxSeedsPerGrowth keeps a long sweep from reporting the few plans whose faults imitate a trend.
const maxSeedsPerGrowth = 25

// record counts one process. site says where its resources wait or were opened, and may be empty.
func (w *Watcher) record(subject string, t trend, held series, site string) {
	contents := &w.run.Contents
	subject = harness.Printable(subject)
	switch t {
	case growing:
		contents.Add(growingProcesses+subject, 1)
		contents.Add(growingResources+subject, int64(held.last()))
		if site != "" {
			contents.Add(growthSite+subject+siteSeparator+harness.Printable(site), 1)
		}
	case bounded:
		contents.Add(boundedProcesses+subject, 1)
		contents.Add(boundedResources+subject, int64(held.last()))
	}
}

// Review returns the remarks on a sweep's leaks, if it has any.
func Review(t *harness.Tally) []harness.Remark { return append(reviewStuck(t), reviewGrowth(t)...) }

func reviewGrowth(t *harness.Tally) []harness.Remark {
	var lines strings.Builder
	for _, name := range t.Counts() {
		subject, ok := strings.CutPrefix(name, growingProcesses)
		if !ok || t.Total(name)*maxSeedsPerGrowth < t.Valid {
			continue
		}
		if t.Total(stuckGoroutines+subject+findSite(t, subject)) > 0 { // reviewStuck has it as a certainty
			continue
		}
		held := t.Total(growingResources+subject) / t.Total(name)
		bound := t.Total(boundedResources+subject) / max(t.Total(boundedProcesses+subject), 1)
		if held > bound { // otherwise these processes had a pool that others lived long enough to fill
			fmt.Fprintf(&lines, "\n%s%s (about %d remain, first in seed %d)", subject, findSite(t, subject), held, t.FirstSeed(name))
		}
	}
	if lines.Len() == 0 {
		return nil
	}
	return []harness.Remark{{Summary: "possible leaks", Detail: "goroutines or descriptors grew with requests and stayed after recovery; " +
		"they leak, unless they have a limit or timeout that these runs did not reach:" + lines.String()}}
}

// findSite returns a subject's most frequent site after a separator, or "".
func findSite(t *harness.Tally, subject string) string {
	sites := votes{}
	for _, name := range t.Counts() {
		if site, ok := strings.CutPrefix(name, growthSite+subject+siteSeparator); ok {
			sites[siteSeparator+site] = int(t.Total(name))
		}
	}
	return sites.findWinner()
}
