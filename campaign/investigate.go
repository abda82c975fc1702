package campaign

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// investigateEntry finds out whether an entry still fails with this version of its scenario, and stores its plan, its
// recording and its story if it does.
func (b *casebook) investigateEntry(ctx context.Context, e *Entry) error {
	s := b.find(e.Scenario)
	if s == nil {
		return nil
	}
	version := versionOf(s)
	b.mutex.Lock()
	revived := b.unannounced[e.ID] && e.State == Back
	b.mutex.Unlock()
	if e.Checked == version && !revived && (e.About != "" || e.State == Fixed) {
		return b.announceEntry(ctx, e) // another campaign may have investigated what this one has found
	}
	plan, err := b.file(ctx, e.ID, planFile)
	if err != nil {
		return err
	}
	found, err := b.reproduce(ctx, e, plan)
	if err != nil {
		return fmt.Errorf("cannot reproduce it: %w", err)
	}
	if found == nil {
		return b.markFixed(ctx, e.ID, version)
	}
	id := entryID(e.Scenario, found.signature)
	for name, data := range found.files {
		if err := b.putFile(ctx, id, name, data); err != nil {
			return fmt.Errorf("cannot store %s: %w", name, err)
		}
	}
	if id != e.ID {
		if err := b.carryOver(ctx, e.ID, found.signature); err != nil {
			return err
		}
	}
	if e, err = b.markFailing(ctx, id, version, found.about); e == nil {
		return err
	}
	return b.announceEntry(ctx, e)
}

// markFixed records that an entry no longer fails with this version: see reproduceEntry. Its files stay.
func (b *casebook) markFixed(ctx context.Context, id, version string) error {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	e, err := b.changeEntry(ctx, id, func(e *Entry) {
		if e.Build != version {
			e.State, e.Checked = Fixed, version
		}
	})
	switch {
	case e == nil || e.Build != version:
		return err
	case b.retried[id]:
		return errors.New("it failed in this campaign, but its seeds now pass; was the program edited in the meantime?")
	}
	// This version has failed so, perhaps since the investigation began, and with a seed that it did not try.
	b.retried[id] = true
	b.enqueue(id)
	return nil
}

func (b *casebook) markFailing(ctx context.Context, id, version, about string) (*Entry, error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return b.changeEntry(ctx, id, func(e *Entry) {
		if e.State == Fixed {
			e.State, b.unannounced[id] = Back, true
		}
		e.Checked, e.About = version, about
	})
}

// announceEntry tells of an entry that is new or back, once.
func (b *casebook) announceEntry(ctx context.Context, e *Entry) error {
	b.mutex.Lock()
	due := b.unannounced[e.ID] && e.State != Fixed
	if due {
		delete(b.unannounced, e.ID)
	}
	b.mutex.Unlock()
	if !due || b.tell == nil {
		return nil
	}
	return b.tell(ctx, e)
}

// carryOver moves an entry to the more detailed signature that its plan gives. The old entry is deleted last, and
// absorbing it again changes nothing, so an interruption loses no count and doubles none.
func (b *casebook) carryOver(ctx context.Context, oldID, signature string) error {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	for {
		old, at, err := b.load(ctx, oldID)
		if old == nil {
			return err
		}
		id := entryID(old.Scenario, signature)
		if _, err := b.updateCached(ctx, id, func(e *Entry) *Entry { return mergeEntry(e, old, signature) }); err != nil {
			return err
		}
		b.unannounced[id] = b.unannounced[oldID] // this campaign may have taken it for new
		if err := b.swap(ctx, oldID, at, nil); !errors.Is(err, errConflict) {
			delete(b.all, oldID)
			return err
		}
	}
}

// mergeEntry merges an older entry into e, which is nil unless the longer signature was seen already.
func mergeEntry(e, old *Entry, signature string) *Entry {
	if e == nil {
		e = old.copy()
		e.ID, e.Signature = entryID(old.Scenario, signature), signature
	}
	if e.State == New {
		e.State = old.State
	}
	if old.Found.Before(e.Found) {
		e.Found, e.Since = old.Found, old.Since
	}
	e.First = min(e.First, old.First)
	for campaign, s := range old.Sightings {
		e.setRunCount(campaign, Sighting{max(s.Runs, e.Sightings[campaign].Runs)})
	}
	e.Aliases = slices.Compact(slices.Sorted(slices.Values(slices.Concat(e.Aliases, old.Aliases, []string{old.ID}))))
	return e
}
