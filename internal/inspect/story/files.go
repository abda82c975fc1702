package story

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
)

const (
	mostDiskErrors  = 4 // call sites
	mostLossy       = 2 // crashes whose losses are told
	mostLosses      = 3 // of one crash
	mostConsequents = 2 // deletions and renames after one disk error
	mostNamed       = 2 // files that the violation names
	// reactionTime is how long after a disk error a program's actions count as its reaction.
	reactionTime = 500 * time.Millisecond
	// busyTime is the longest pause within one piece of work on files.
	busyTime = 20 * time.Millisecond
)

// proposeFileEvents tells the disk's errors with the program's reactions, what crashes lost and interrupted, and what became of the
// files that the violation names. If there is none of that, it tells the latest deletions.
func (r *run) proposeFileEvents() []Event {
	isNamed := r.matchNamedFiles()
	events := slices.Concat(r.proposeNamedFiles(isNamed), r.proposeDiskErrors(), r.proposeEviction(), r.proposeLosses(isNamed), r.proposeOrphanedSync())
	if r.header.IsLiveness() {
		return events
	}
	events = append(events, r.proposeInterruptedWork(events)...)
	return append(events, r.proposeDeletions(events)...)
}

// newFileEvent describes a file operation without its call site, which the stack shows.
func newFileEvent(e *entry, p priority, prefix string) Event {
	kind, bare := File, *e.File
	switch bare.Site = ""; {
	case bare.Lost:
		kind = Loss
	case bare.IsDiskError(), bare.Op == fileop.Evict:
		kind = DiskError
	}
	event := e.newEvent(kind, p, prefix+bare.String())
	event.File = e.File
	return event
}

// listFileEntries omits lock files and the text of loggers, since programs do not depend on their content.
func (r *run) listFileEntries(accept func(e *entry) bool) (list []*entry) {
	for i := range r.log {
		if e := &r.log[i]; e.Kind == runlog.Disk && e.File.Op != "" && accept(e) && !r.textLogs[e.File.Path] && !lockFile.MatchString(e.File.Path) {
			list = append(list, e)
		}
	}
	return list
}

// findTextLogs returns the paths to which loggers write. A write-ahead log may have like names, but is synced.
func findTextLogs(log []entry) map[string]bool {
	logged, synced := map[string]bool{}, map[string]bool{}
	for _, e := range log {
		switch f := e.File; {
		case f == nil:
		case f.Op == fileop.Sync:
			synced[f.Path] = true
		case f.Op == fileop.Write && !logged[f.Path] && strings.Contains(strings.ToLower(path.Base(f.Path)), "log"):
			logged[f.Path] = findLogger(e.stack) >= 0
		}
	}
	maps.DeleteFunc(logged, func(path string, _ bool) bool { return synced[path] })
	return logged
}

// groupBySite groups operations by the code that made them, in the order of their first occurrence. Stores to a memory
// map have no call site, and are grouped by file.
func groupBySite(list []*entry) (groups [][]*entry) {
	index := map[[3]string]int{}
	for _, e := range list {
		const telling = 4 // frames; a site has only one line of each file
		key := [3]string{e.Node, string(e.File.Op), cmp.Or(e.File.Site, e.File.Path) + takeFirst(e.stack.Own(), telling).String()}
		if _, known := index[key]; !known {
			index[key], groups = len(groups), append(groups, nil)
		}
		groups[index[key]] = append(groups[index[key]], e)
	}
	return groups
}

// listChanges returns the operations that changesNames. A truncation before a removal is part of it.
func (r *run) listChanges() []*entry {
	list := r.listFileEntries(changesNames)
	var changes []*entry
	for i, e := range list {
		if next := list[min(i+1, len(list)-1)]; e.File.Op != fileop.Truncate || next.File.Op != fileop.Remove || next.File.Path != e.File.Path {
			changes = append(changes, e)
		}
	}
	return changes
}

// changesNames reports whether an operation has destroyed data, or taken a name from a file.
func changesNames(e *entry) bool {
	return e.File.IsDestructive() || e.File.Op == fileop.Rename && !e.File.Lost && e.File.Err == ""
}

func (r *run) proposeDiskErrors() (events []Event) {
	changes := r.listChanges()
	for _, group := range takeEnds(groupBySite(r.listFileEntries(func(e *entry) bool { return e.File.IsDiskError() })), mostDiskErrors) {
		e := newFileEvent(group[0], essential, "")
		if len(group) > 1 {
			e.Count, e.Text = len(group), fmt.Sprintf("%s (%d times until %s)", e.Text, len(group), group[len(group)-1].At)
		}
		events = append(events, e)
		reactions := slices.DeleteFunc(slices.Clone(changes), func(c *entry) bool {
			return !slices.ContainsFunc(group, func(failed *entry) bool { return isReaction(c, failed) })
		})
		for _, like := range takeFirst(groupBySite(reactions), mostConsequents) {
			if like[0].At.Sub(reactions[0].At) <= busyTime { // later ones are other work
				events = append(events, describeGroup(like, likely, "then: "))
			}
		}
	}
	return events
}

// proposeEviction tells the last time that a file reverted after a failed sync.
func (r *run) proposeEviction() []Event {
	evictions := r.listFileEntries(func(e *entry) bool { return e.File.Op == fileop.Evict })
	if len(evictions) == 0 {
		return nil
	}
	e := newFileEvent(evictions[len(evictions)-1], essential, "")
	e.Text += "; after the failed sync, reads return the older data on disk"
	return []Event{e}
}

func isReaction(e, failed *entry) bool {
	return e.process == failed.process && e.index > failed.index && e.At.Sub(failed.At) <= reactionTime
}

// describeGroup tells the first of some operations from one call site.
func describeGroup(group []*entry, p priority, prefix string) Event {
	e := newFileEvent(group[0], p, prefix)
	if len(group) > 1 {
		e.Count, e.Text = len(group), fmt.Sprintf("%s (and %d more like it)", e.Text, len(group)-1)
	}
	return e
}

// proposeLosses tells what the latest crashes lost.
func (r *run) proposeLosses(isNamed func(e *entry) bool) (events []Event) {
	var crashes [][]*entry
	for _, e := range r.listFileEntries(func(e *entry) bool { return e.File.Lost }) {
		if n := len(crashes) - 1; n < 0 || crashes[n][0].Step != e.Step {
			crashes = append(crashes, nil)
		}
		crashes[len(crashes)-1] = append(crashes[len(crashes)-1], e)
	}
	told := map[[2]string]bool{} // nodes that crash together mostly lose the same files
	for age, losses := range reverse(takeLast(crashes, mostLossy)) {
		most, best := mostLosses, essential-priority(age)
		if r.hasDiskErrorAfter(losses[0]) || r.header.IsLiveness() { // the program survived this crash, and then met worse
			most, best = 1, plausible
		}
		groups := groupBySite(r.rankLosses(losses, isNamed))
		groups = slices.DeleteFunc(groups, func(g []*entry) bool { return told[[2]string{g[0].File.Path, g[0].File.Site}] })
		for i, group := range takeFirst(groups, most) {
			told[[2]string{group[0].File.Path, group[0].File.Site}] = true
			e := describeGroup(group, max(best-priority(i), plausible), "")
			if r.restoresData(group[0]) && !isNamed(group[0]) {
				e.priority = background
			}
			if more := len(groups) - most; i == most-1 && more > 0 {
				e.Text += fmt.Sprintf("; %d more not shown", more)
			}
			events = append(events, e)
		}
	}
	return events
}

// lockFile matches the customary names of files whose content matters only while their program runs.
var lockFile = regexp.MustCompile(`(?i)(?:^|[/.])(?:lock|pid)$`)

// restoresData reports whether a loss brings data back, which programs usually tolerate.
func (r *run) restoresData(loss *entry) bool {
	if loss.File.Op != fileop.Truncate {
		return loss.File.Op == fileop.Remove
	}
	for _, e := range slices.Backward(r.log[:loss.index]) {
		if f := e.File; f != nil && !f.Lost && f.Op == fileop.Truncate && f.Path == loss.File.Path && e.Node == loss.Node {
			return f.Discarded > 0 // a truncation can also extend a file
		}
	}
	return false
}

// rankLosses orders the losses of one crash: files that the violation names, failed syncs, other lost data, and lost deletions; within
// each, the file that was changed last comes first. If a file's removal was lost, its other losses say nothing more; if its creation
// was too, nothing is missing.
func (r *run) rankLosses(losses []*entry, isNamed func(e *entry) bool) []*entry {
	lost, ranks := map[fileop.Event]bool{}, map[*entry][2]int{}
	for _, e := range losses {
		lost[fileop.Event{Op: e.File.Op, Path: e.File.Path}] = true
		syncFailed := e.File.Why == fileop.SyncFailed || e.File.Why == fileop.EntrySyncFailed
		class := slices.Index([]bool{isNamed(e), syncFailed, !r.restoresData(e), true}, true)
		ranks[e] = [2]int{class, -r.findLastChange(e)}
	}
	losses = slices.DeleteFunc(slices.Clone(losses), func(e *entry) bool {
		created := lost[fileop.Event{Op: fileop.Create, Path: e.File.Path}]
		return lost[fileop.Event{Op: fileop.Remove, Path: e.File.Path}] && (created || e.File.Op != fileop.Remove)
	})
	slices.SortStableFunc(losses, func(a, b *entry) int { return cmp.Or(ranks[a][0]-ranks[b][0], ranks[a][1]-ranks[b][1]) })
	return losses
}

func (r *run) hasDiskErrorAfter(e *entry) bool {
	return slices.ContainsFunc(r.log[e.index:], func(o entry) bool { return o.Node == e.Node && o.File != nil && o.File.IsDiskError() })
}

func reverse[T any](list []T) []T {
	list = slices.Clone(list)
	slices.Reverse(list)
	return list
}

// findLastChange returns the index of the latest operation on the file of a loss, or 0.
func (r *run) findLastChange(loss *entry) int {
	for _, e := range slices.Backward(r.log[:loss.index]) {
		if e.Kind == runlog.Disk && e.Node == loss.Node && !e.File.Lost && e.File.Path == loss.File.Path {
			return e.index
		}
	}
	return 0
}

// proposeOrphanedSync tells the first sync of a file that has no name any more. The program takes that data for durable, but no
// restart can find it.
func (r *run) proposeOrphanedSync() []Event {
	syncs := r.listFileEntries(func(e *entry) bool { return e.File.Deleted && e.File.Op == fileop.Sync && e.File.Err == "" })
	if len(syncs) == 0 {
		return nil
	}
	return []Event{describeGroup(groupBySite(syncs)[0], likely, "")}
}

// proposeInterruptedWork tells what a program was doing to its files when it was last crashed or killed. A crash between two
// operations can do harm without losing anything.
func (r *run) proposeInterruptedWork(told []Event) []Event {
	var end *entry
	for i := range r.log {
		if e := &r.log[i]; e.Kind == runlog.Crash || e.Kind == runlog.Exit && e.Exit.IsKill() {
			end = e
		}
	}
	if end == nil || r.hasDiskErrorAfter(end) || slices.ContainsFunc(r.log[end.process:end.index-1], func(e entry) bool {
		return e.Kind == runlog.Exit && e.Node == end.Node // nothing was running any more
	}) {
		return nil
	}
	work := r.listFileEntries(func(e *entry) bool {
		return e.process == end.process && e.index < end.index && end.At.Sub(e.At) <= busyTime && !e.File.Lost && e.File.Site != ""
	})
	if len(work) == 0 {
		return nil
	}
	last := work[len(work)-1]
	if slices.ContainsFunc(told, func(e Event) bool { return e.File.Path == last.File.Path }) {
		return nil
	}
	return []Event{newFileEvent(last, plausible, "its last file operation: ")}
}

// proposeDeletions tells the latest deletions from code that ran only after the first fault; if nothing else is told, from any
// code. It adds nothing to a reaction to a disk error.
func (r *run) proposeDeletions(told []Event) []Event {
	const most = 2
	if slices.ContainsFunc(told, func(e Event) bool { return e.Kind == File && e.priority >= likely }) {
		return nil
	}
	groups := groupBySite(slices.DeleteFunc(r.listChanges(), func(e *entry) bool {
		return !e.File.IsDestructive() || r.isServer(r.header.Node) && e.Node != r.name(r.header.Node)
	}))
	groups = slices.DeleteFunc(groups, func(g []*entry) bool {
		return len(told) > 0 && (r.firstFault == 0 || g[0].index < r.firstFault)
	})
	slices.SortFunc(groups, func(a, b []*entry) int { return cmp.Compare(a[len(a)-1].index, b[len(b)-1].index) })
	return collect.Map(takeLast(groups, most), func(group []*entry) Event {
		return describeGroup(reverse(group), background, "")
	})
}

var (
	fileWord = regexp.MustCompile(`[\w.-]*\w`)
	// fileNumber matches "table 6" and "fid: 1": programs often name a file by its number.
	fileNumber = regexp.MustCompile(`(?i)\b(?:file|table|segment|log|sst|f?id|num(?:ber)?)\b[ :=#]+0*(\d+)\b`)
	nameNumber = regexp.MustCompile(`0*(\d+)`)
)

// matchNamedFiles returns a function that tells whether the violation names the file of an operation.
func (r *run) matchNamedFiles() func(e *entry) bool {
	text, _, _ := strings.Cut(r.header.Detail, "\n")
	words := fileWord.FindAllString(text, -1)
	numbers := collect.Map(fileNumber.FindAllStringSubmatch(text, -1), func(m []string) string { return m[1] })
	isNamed := func(file string) bool {
		if file == "" || strings.HasSuffix(file, "/") {
			return false
		}
		name := path.Base(file)
		m := nameNumber.FindStringSubmatch(strings.TrimSuffix(name, path.Ext(name)))
		return len(name) > 2 && slices.Contains(words, name) || m != nil && slices.Contains(numbers, m[1])
	}
	return func(e *entry) bool {
		return (!r.isServer(r.header.Node) || e.Node == r.name(r.header.Node)) && (isNamed(e.File.Path) || isNamed(e.File.To))
	}
}

// proposeNamedFiles tells the latest removals, renames, truncations and failures of the files that the violation names.
func (r *run) proposeNamedFiles(isNamed func(e *entry) bool) (events []Event) {
	changes := r.listFileEntries(func(e *entry) bool {
		trims := e.File.Op == fileop.Truncate && e.File.Bytes > 0 // mostly space that was allocated in advance
		return (changesNames(e) && !trims || e.File.Err != "" && !e.File.IsDiskError()) && isNamed(e)
	})
	var files []string
	for _, e := range slices.Backward(changes) {
		if len(files) < mostNamed && !slices.Contains(files, e.File.Path) {
			files, events = append(files, e.File.Path), append(events, newFileEvent(e, likely, ""))
		}
	}
	return events
}
