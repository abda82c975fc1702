//go:build pebble1

package main

import (
	"github.com/cockroachdb/pebble"
	"github.com/cockroachdb/pebble/bloom"
	"github.com/cockroachdb/pebble/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/sstable"
	"github.com/cockroachdb/pebble/vfs"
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

func setVersionOptions(o *pebble.Options, _ string) {
	comparer := *pebble.DefaultComparer
	comparer.Split = func(key []byte) int { return len(key) } // range keys require one
	o.Comparer = &comparer
	o.Levels = []pebble.LevelOptions{{TargetFileSize: *tableSize, FilterPolicy: bloom.FilterPolicy(10)}}
	o.MaxConcurrentCompactions = func() int { return *compactions }
}

func openCheckpoint(dir string) (*pebble.DB, error) {
	o := &pebble.Options{MemTableSize: *memtableSize, Logger: logger{}}
	setVersionOptions(o, dir)
	return pebble.Open(dir, o)
}

func createTable(db *pebble.DB, o *pebble.Options, path string) (*sstable.Writer, error) {
	file, err := vfs.Default.Create(path)
	if err != nil {
		return nil, err
	}
	format := db.FormatMajorVersion().MaxTableFormat()
	return sstable.NewWriter(objstorageprovider.NewFileWritable(file), o.MakeWriterOptions(0, format)), nil
}

func ingestTable(db *pebble.DB, path string) error { return db.Ingest([]string{path}) }

func ingestAndExcise(db *pebble.DB, path string, start, end []byte) error {
	_, err := db.IngestAndExcise([]string{path}, nil, pebble.KeyRange{Start: start, End: end})
	return err
}

func compactRange(db *pebble.DB, start, end []byte, parallel bool) error {
	return db.Compact(start, end, parallel)
}
