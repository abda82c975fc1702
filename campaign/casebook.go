package campaign

import (
	"context"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
)

// casebook is the ledger as this campaign writes it. Other campaigns may write it at the same time, so every change is
// made by updateEntry, and depends only on the stored entry and on what this campaign has seen.
type casebook struct {
	ledger
	campaign string
	say      io.Writer
	tell     func(ctx context.Context, e *Entry) error // of what is new; nil: nobody wants to know
	// find returns a scenario, or nil if this campaign cannot run it. Only work calls it.
	find      func(name string) *harness.Scenario
	reproduce func(ctx context.Context, e *Entry, plan []byte) (*reproduction, error)

	mutex       sync.Mutex
	all         map[string]*Entry      // as last read or written
	unsaved     map[string]observation // by id
	unannounced map[string]bool        // ids of entries that are new or back, until their plan is there
	retried     map[string]bool        // ids of entries that were seen but did not reproduce at the first attempt
	queued      []string               // ids of entries to investigate
	wake        chan struct{}          // there are more of them
}

// observation is what this campaign has seen of one finding so far.
type observation struct {
	scenario *harness.Scenario
	finding  harness.Finding
	last     uint64 // seed; 0 if the campaign was resumed and has not seen it since
}

// versionOf identifies all code that a scenario runs. A finding's plan is run again whenever it changes.
func versionOf(s *harness.Scenario) string {
	if s.Digest == "" {
		return thisBuild()
	}
	return thisBuild() + ", program " + s.Digest
}

// finderFor returns a casebook's find. Another campaign's relative path may mean a different file in this directory, so
// such a scenario is left to the campaigns that run it.
func finderFor(registry *harness.Registry, running []*harness.Scenario) func(name string) *harness.Scenario {
	return func(name string) *harness.Scenario {
		file, _, _ := strings.Cut(name, "@")
		isRunning := func(s *harness.Scenario) bool { return s.Name == file || strings.HasPrefix(s.Name, file+"@") }
		if harness.IsFile(file) && !filepath.IsAbs(file) && !slices.ContainsFunc(running, isRunning) {
			return nil
		}
		s, _ := registry.Find(name) // it may be a scenario of another binary that shares the ledger
		return s
	}
}

func openCasebook(ctx context.Context, l ledger, campaign string, say io.Writer) (*casebook, error) {
	list, err := l.entries(ctx)
	if err != nil {
		return nil, err
	}
	b := &casebook{
		ledger: l, campaign: campaign, say: say, reproduce: reproduceEntry, wake: make(chan struct{}, 1),
		all: map[string]*Entry{}, unsaved: map[string]observation{}, unannounced: map[string]bool{},
		retried: map[string]bool{},
	}
	for _, e := range list {
		b.all[e.ID], b.unannounced[e.ID] = e, e.About == ""
		b.enqueue(e.ID)
		if _, ours := e.Sightings[campaign]; ours || e.State != New {
			continue
		}
		if _, err := b.changeEntry(ctx, e.ID, (*Entry).becomeKnown); err != nil {
			return nil, err
		}
	}
	return b, nil
}

func (e *Entry) becomeKnown() {
	if e.State == New {
		e.State = Known
	}
}

// updateCached is updateEntry that keeps all current. The caller holds the mutex, as for change and enqueue.
func (b *casebook) updateCached(ctx context.Context, id string, change func(e *Entry) *Entry) (*Entry, error) {
	e, err := updateEntry(ctx, b.ledger, id, change)
	if err != nil {
		return nil, err
	}
	if b.all[id] = e; e == nil {
		delete(b.all, id)
	}
	return e, nil
}

// changeEntry edits an entry unless it is gone, in which case it returns nil.
func (b *casebook) changeEntry(ctx context.Context, id string, edit func(e *Entry)) (*Entry, error) {
	return b.updateCached(ctx, id, func(e *Entry) *Entry {
		if e != nil {
			edit(e)
		}
		return e
	})
}

func (b *casebook) enqueue(id string) {
	b.queued = collect.AppendUnique(b.queued, id)
	select {
	case b.wake <- struct{}{}:
	default:
	}
}

// recordFindings takes note of what the campaign has found of a scenario so far; latest is the last seed with each signature.
func (b *casebook) recordFindings(t *harness.Tally, latest map[string]uint64) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	for _, f := range t.Findings {
		id := entryID(t.Scenario.Name, f.Signature)
		if e := b.all[id]; !f.Expected && (e == nil || e.Sightings[b.campaign].Runs != f.Runs) {
			b.unsaved[id] = observation{t.Scenario, f, latest[f.Signature]}
		}
	}
}

// saveChanges puts into the ledger what has changed since the last time.
func (b *casebook) saveChanges(ctx context.Context) error {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	for _, id := range slices.Sorted(maps.Keys(b.unsaved)) {
		first := b.all[id] == nil || b.all[id].Sightings[b.campaign].Runs == 0
		_, err := b.updateCached(ctx, id, func(e *Entry) *Entry {
			e, news := b.unsaved[id].addTo(e, b.campaign)
			// A write whose reply is lost has still happened, so news is noted before it and never taken back. Two
			// campaigns that find the same thing in the same instant may therefore both announce it.
			b.unannounced[id] = b.unannounced[id] || news
			return e
		})
		if err != nil {
			return err
		}
		if first && b.unannounced[id] {
			b.enqueue(id)
		}
		delete(b.unsaved, id)
	}
	return nil
}

// addTo counts an observation in an entry, which may be nil. news reports whether the finding is new or back.
func (o observation) addTo(e *Entry, campaign string) (_ *Entry, news bool) {
	now, version, first := time.Now().UTC(), versionOf(o.scenario), o.finding.Seeds[0]
	if e == nil {
		news = true
		e = &Entry{
			ID: entryID(o.scenario.Name, o.finding.Signature), Scenario: o.scenario.Name, Signature: o.finding.Signature,
			State: New, Found: now, First: first, Since: version, Checked: version,
		}
	}
	_, seenBefore := e.Sightings[campaign]
	// A campaign that still runs the code from before the fix says nothing about the fix.
	if e.State == Fixed && !seenBefore {
		e.State, news = Back, true
	}
	if o.last != 0 {
		e.Last = o.last
	} else if !seenBefore {
		e.Last = first
	}
	e.First, e.Seen, e.Build = min(e.First, first), now, version
	e.setRunCount(campaign, Sighting{o.finding.Runs})
	return e, news
}

// listEntries are copies of all entries.
func (b *casebook) listEntries() (list []*Entry) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	for _, e := range b.all {
		list = append(list, e.copy())
	}
	sortEntries(list)
	return list
}

// reloadEntries reads what other campaigns have written.
func (b *casebook) reloadEntries(ctx context.Context) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if list, err := b.entries(ctx); err == nil { // or else the next time
		clear(b.all)
		for _, e := range list {
			b.all[e.ID] = e
		}
	}
}

// investigateQueued investigates one finding after the other, until ctx ends, or until none is left and drain is closed.
func (b *casebook) investigateQueued(ctx context.Context, drain <-chan struct{}) {
	const refreshEvery = 30 * time.Second
	for draining := false; ctx.Err() == nil; {
		if e := b.dequeue(); e != nil {
			if err := b.investigateEntry(ctx, e); err != nil && ctx.Err() == nil {
				fmt.Fprintf(b.say, "%s: %s: %v\n", e.Scenario, e.Signature, err)
			}
			continue
		}
		if draining {
			b.reloadEntries(ctx)
			return
		}
		select {
		case <-ctx.Done():
		case <-b.wake:
		case <-drain:
			draining = true
		case <-time.After(refreshEvery):
			b.reloadEntries(ctx)
		}
	}
}

// dequeue returns a copy of the next entry to investigate, or nil.
func (b *casebook) dequeue() *Entry {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	for len(b.queued) > 0 {
		e := b.all[b.queued[0]]
		if b.queued = b.queued[1:]; e != nil {
			return e.copy()
		}
	}
	return nil
}
