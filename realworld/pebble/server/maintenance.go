package main

import (
	"errors"
	"math/rand/v2"
)

// runMaintenance runs a random job that must not change what clients read.
func (d *database) runMaintenance(key string) error {
	switch job := rand.IntN(4); {
	case job == 0:
		return d.db.Flush()
	case job == 1:
		start, end := keySpan(key)
		return compactRange(d.db, start, end, false)
	case job == 2 && *feature != "excise": // an excise removes data from open snapshots too
		return d.checkSnapshotIsStable()
	default:
		return d.compactAll()
	}
}

func (d *database) compactAll() error { return compactRange(d.db, []byte{0}, []byte{0xff}, true) }

func (d *database) checkSnapshotIsStable() (err error) {
	snapshot := d.db.NewSnapshot()
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	before, err := scanValues(snapshot, nil, nil)
	if err := errors.Join(err, d.compactAll()); err != nil {
		return err
	}
	after, err := scanValues(snapshot, nil, nil)
	if err == nil && after != before {
		return errors.New("a snapshot changed during a compaction")
	}
	return err
}

// checkBackgroundJob allows one error: an ingest may cancel a compaction that it overlaps.
func checkBackgroundJob(err error) {
	if !errors.Is(err, errCancelled) {
		exitOnError("run a background job", err)
	}
}
