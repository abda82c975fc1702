package main

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/seedbed-sim/seedbed/realworld/engines/store"
)

func (d *database) Write(changes []store.Change) error {
	if drawPercent(*maintenancePercent) {
		d.maintenance.Go(func() { checkBackgroundJob(d.runMaintenance(changes[0].Key)) })
	}
	if drawPercent(*ingestPercent) {
		return d.ingestDurably(changes)
	}
	batch, err := d.buildBatch(changes)
	if err != nil {
		return err
	}
	if err := d.commitDurably(batch); err != nil {
		return err
	}
	return batch.Close()
}

func (d *database) Abandon(changes []store.Change) error {
	batch, err := d.buildBatch(changes)
	return errors.Join(err, batch.Close())
}

func (d *database) commitDurably(batch *pebbleBatch) error {
	synced, unsynced := &writeOptions{Sync: true}, &writeOptions{}
	switch path := rand.IntN(16); {
	case path == 0 || d.options.DisableWAL:
		return errors.Join(batch.Commit(unsynced), d.db.Flush())
	case path <= 2:
		return errors.Join(batch.Commit(unsynced), d.db.LogData(nil, synced))
	case path <= 4:
		return errors.Join(d.db.ApplyNoSyncWait(batch, synced), batch.SyncWait())
	default:
		return batch.Commit(synced)
	}
}

func (d *database) buildBatch(changes []store.Change) (batch *pebbleBatch, err error) {
	batch = d.db.NewBatch()
	for _, c := range changes {
		err = errors.Join(err, addToBatch(batch, c))
	}
	return batch, err
}

func addToBatch(batch *pebbleBatch, c store.Change) (err error) {
	start, end := keySpan(c.Key)
	cleared := drawPercent(25)
	if cleared {
		err = batch.DeleteRange(start, end, nil)
	}
	for part := range partsPerValue {
		key, value := partKey(c.Key, part), partValue(c.Value, part)
		switch {
		case c.Delete && cleared:
		case c.Delete && drawPercent(50):
			err = errors.Join(err, batch.DeleteSized(key, rand.Uint32N(20), nil)) // the size is only a hint
		case c.Delete:
			err = errors.Join(err, batch.Delete(key, nil))
		case cleared: // the default merger concatenates, so a value that outlived the range deletion would show
			err = errors.Join(err, batch.Merge(key, value, nil))
		default:
			err = errors.Join(err, batch.Set(key, value, nil))
		}
	}
	switch {
	case *feature != "rangekeys":
		return err
	case c.Delete:
		return errors.Join(err, batch.RangeKeyDelete(start, end, nil))
	default:
		return errors.Join(err, batch.RangeKeySet(start, end, nil, []byte(c.Value), nil))
	}
}

// ingestDurably flushes if there is no WAL: Ingest may return while its table is still queued behind a memtable.
func (d *database) ingestDurably(changes []store.Change) error {
	if err := d.ingestChanges(changes); err != nil || !d.options.DisableWAL {
		return err
	}
	return d.db.Flush()
}

// ingestChanges applies changes atomically as one table, which Close syncs as Ingest requires.
func (d *database) ingestChanges(changes []store.Change) error {
	changes = sortFinalChanges(changes)
	path := d.newScratchPath()
	table, err := createTable(d.db, d.options, path)
	if err != nil {
		return err
	}
	for _, c := range changes {
		err = errors.Join(err, addToTable(table, c))
	}
	if err := errors.Join(err, table.Close()); err != nil {
		return err
	}
	if *feature == "excise" && len(changes) == 1 {
		start, end := keySpan(changes[0].Key)
		return ingestAndExcise(d.db, path, start, end)
	}
	return ingestTable(d.db, path)
}

// sortFinalChanges returns the last change of each key, in a table's order.
func sortFinalChanges(changes []store.Change) []store.Change {
	changes = slices.Clone(changes)
	slices.Reverse(changes)
	slices.SortStableFunc(changes, func(a, b store.Change) int {
		return bytes.Compare(partKey(a.Key, 0), partKey(b.Key, 0))
	})
	return slices.CompactFunc(changes, func(a, b store.Change) bool { return a.Key == b.Key })
}

func addToTable(table *tableWriter, c store.Change) (err error) {
	start, end := keySpan(c.Key)
	if c.Delete {
		err = table.DeleteRange(start, end)
	} else {
		for part := range partsPerValue {
			err = errors.Join(err, table.Set(partKey(c.Key, part), partValue(c.Value, part)))
		}
	}
	switch {
	case *feature != "rangekeys":
		return err
	case c.Delete:
		return errors.Join(err, table.RangeKeyDelete(start, end))
	default:
		return errors.Join(err, table.RangeKeySet(start, end, nil, []byte(c.Value)))
	}
}
