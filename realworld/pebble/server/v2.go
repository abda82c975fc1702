//go:build !pebble1

package main

import (
	"context"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/wal"
)

type (
	pebbleDB      = pebble.DB
	pebbleBatch   = pebble.Batch
	pebbleOptions = pebble.Options
	pebbleReader  = pebble.Reader
	eventListener = pebble.EventListener
	iterOptions   = pebble.IterOptions
	writeOptions  = pebble.WriteOptions
	tableWriter   = sstable.Writer
)

const (
	newestFormat  = pebble.FormatNewest
	rangeKeysOnly = pebble.IterKeyTypeRangesOnly
)

var (
	openPebble   = pebble.Open
	errNotFound  = pebble.ErrNotFound
	errCancelled = pebble.ErrCancelledCompaction
)

func setVersionOptions(o *pebble.Options, root string) {
	o.TargetFileSizes[0] = *tableSize
	o.Levels[0].FilterPolicy = bloom.FilterPolicy(10)
	o.CompactionConcurrencyRange = func() (int, int) { return 1, *compactions }
	if *feature == "blobs" {
		o.Experimental.ValueSeparationPolicy = func() pebble.ValueSeparationPolicy {
			return pebble.ValueSeparationPolicy{Enabled: true, MinimumSize: 8, MaxBlobReferenceDepth: 3, TargetGarbageRatio: 0.2}
		}
	}
	if *walMode == "failover" {
		o.WALFailover = &pebble.WALFailoverOptions{
			Secondary: wal.Dir{FS: vfs.Default, Dirname: filepath.Join(root, "wal")},
			FailoverOptions: wal.FailoverOptions{ // short enough to fail over and back within a run
				PrimaryDirProbeInterval:            100 * time.Millisecond,
				HealthyInterval:                    300 * time.Millisecond,
				UnhealthySamplingInterval:          10 * time.Millisecond,
				UnhealthyOperationLatencyThreshold: func() (time.Duration, bool) { return 8 * time.Millisecond, true },
			},
		}
	}
}

func openCheckpoint(dir string) (*pebble.DB, error) {
	o := &pebble.Options{MemTableSize: *memtableSize, Logger: logger{}}
	o.Unsafe.AllowMissingWALDirs = true // a checkpoint has copies of the logs, but may name the original's WAL directory
	return pebble.Open(dir, o)
}

func createTable(db *pebble.DB, o *pebble.Options, path string) (*sstable.Writer, error) {
	file, err := vfs.Default.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	return sstable.NewWriter(objstorageprovider.NewFileWritable(file), o.MakeWriterOptions(0, db.TableFormat())), nil
}

func ingestTable(db *pebble.DB, path string) error {
	return db.Ingest(context.Background(), []string{path})
}

func ingestAndExcise(db *pebble.DB, path string, start, end []byte) error {
	_, err := db.IngestAndExcise(context.Background(), []string{path}, nil, nil, pebble.KeyRange{Start: start, End: end})
	return err
}

func compactRange(db *pebble.DB, start, end []byte, parallel bool) error {
	return db.Compact(context.Background(), start, end, parallel)
}
