package main

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/tsdb/record"
	"github.com/prometheus/prometheus/tsdb/wlog"

	"github.com/seedbed-sim/seedbed/realworld/engines/store"
)

const pageSize = 32 << 10

// openDatabase reads the whole log before any write, and repairs it after a read error, as wlog.WL requires.
func openDatabase(dir string) (store.Store, error) {
	log, err := wlog.NewSize(logger, nil, filepath.Join(dir, "wal"), *segmentPages*pageSize, *compressionType)
	if err != nil {
		return nil, err
	}
	d := &database{log: log, latest: map[string]record.RefSeries{}}
	next, err := d.replayCheckpoint()
	if err != nil {
		return nil, fmt.Errorf("read checkpoint: %w", err)
	}
	if err := d.replaySegments(next); err != nil {
		logger.Warn("Repairing the log", "err", err)
		return d, log.Repair(err)
	}
	return d, nil
}

// replayCheckpoint applies the last checkpoint, if any, and returns the first segment that it does not cover.
func (d *database) replayCheckpoint() (next int, err error) {
	dir, index, err := wlog.LastCheckpoint(d.log.Dir())
	if errors.Is(err, record.ErrNotFound) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	segments, err := wlog.NewSegmentsReader(dir)
	if err != nil {
		return 0, err
	}
	return index + 1, errors.Join(d.replayRecords(wlog.NewReader(segments)), segments.Close())
}

func (d *database) replaySegments(first int) error {
	_, last, err := wlog.Segments(d.log.Dir())
	if err != nil {
		return err
	}
	for i := first; i <= last; i++ {
		segment, err := wlog.OpenReadSegment(wlog.SegmentName(d.log.Dir(), i))
		if err != nil {
			return err
		}
		reader := wlog.NewReader(wlog.NewSegmentBufReader(segment))
		if err := errors.Join(d.replayRecords(reader), segment.Close()); err != nil {
			return err
		}
	}
	return nil
}

func (d *database) replayRecords(reader *wlog.Reader) error {
	decoder := record.NewDecoder(labels.NewSymbolTable(), logger)
	for reader.Next() {
		// A header that is torn after its first byte reads as an empty record, which tsdb skips too.
		if len(reader.Record()) == 0 {
			continue
		}
		batch, err := decoder.Series(reader.Record(), nil)
		if err != nil {
			return fmt.Errorf("decode a record with a valid checksum: %w", err)
		}
		d.applySeries(batch)
	}
	return reader.Err()
}
