// Server serves a key-value store on Pebble. Each request takes a random one of the API's equivalent paths, while
// flushes, compactions and snapshots run concurrently. The build tag pebble1 selects Pebble v1 instead of v2.
package main

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"

	"github.com/seedbed-sim/seedbed/realworld/engines/store"
)

var (
	memtableSize = flag.Uint64("memtable", 256<<10, "size of a memtable, in bytes")
	tableSize    = flag.Int64("table", 2<<20, "target size of a table, in bytes")
	manifestSize = flag.Int64("manifest", 1<<20, "size at which the manifest is rotated, in bytes")
	compactions  = flag.Int("compactions", 1, "maximum number of concurrent compactions")
	walMode      = flag.String("wal", "shared", "the WAL's directory: shared, separate, failover (v2 only) or none")
	feature      = flag.String("feature", "none", "optional feature: excise, rangekeys, checkpoints or blobs (v2 only)")

	ingestPercent      = flag.Int("ingest", 0, "percentage of writes that are ingested as tables")
	maintenancePercent = flag.Int("maintenance", 0, "percentage of writes that start a flush or a compaction")
	reopenPercent      = flag.Int("reopen", 0, "percentage of the clients' requests to reopen that are honoured")
)

func main() {
	flag.Parse()
	store.Serve(new(database).open)
}

type database struct {
	db          *pebbleDB // nil while closed
	options     *pebbleOptions
	scratchDir  string // for checkpoints and tables to ingest
	maintenance sync.WaitGroup
}

func (d *database) open(root string) (_ store.Store, err error) {
	if d.db != nil {
		return d, nil
	}
	d.options, d.scratchDir = newOptions(root), filepath.Join(root, "scratch")
	if err := os.RemoveAll(d.scratchDir); err != nil {
		return nil, err
	}
	if err := createDirectories(root, "db", "wal", "scratch"); err != nil {
		return nil, err
	}
	d.db, err = openPebble(filepath.Join(root, "db"), d.options)
	return d, err
}

// Close often leaves the database open: clients reopen it too frequently for a backlog of compactions to build up.
func (d *database) Close() error {
	if !drawPercent(*reopenPercent) {
		return nil
	}
	d.maintenance.Wait()
	err := d.db.Close()
	d.db = nil
	return err
}

func newOptions(root string) *pebbleOptions {
	o := &pebbleOptions{
		FormatMajorVersion:    newestFormat,
		MemTableSize:          *memtableSize,
		MaxManifestFileSize:   *manifestSize,
		LBaseMaxBytes:         4 * *tableSize,
		L0CompactionThreshold: 2,
		DisableWAL:            *walMode == "none",
		Logger:                logger{},
		EventListener:         &eventListener{BackgroundError: checkBackgroundJob},
	}
	o.Experimental.L0CompactionConcurrency = 1
	if *walMode == "separate" {
		o.WALDir = filepath.Join(root, "wal")
	}
	setVersionOptions(o, root)
	o.EnsureDefaults()
	return o
}

// createDirectories makes root and its children durable, which Pebble v1 leaves to its caller.
func createDirectories(root string, children ...string) error {
	for _, child := range children {
		if err := os.MkdirAll(filepath.Join(root, child), 0o755); err != nil {
			return err
		}
	}
	return errors.Join(syncDirectory(root), syncDirectory(filepath.Dir(root)))
}

func syncDirectory(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

func (d *database) newScratchPath() string {
	return filepath.Join(d.scratchDir, fmt.Sprint(rand.Uint64()))
}

func drawPercent(percent int) bool { return rand.IntN(100) < percent }

// exitOnError prints a line that the spec looks for.
func exitOnError(action string, err error) {
	if err != nil {
		fmt.Printf("cannot %s: %v\n", action, err)
		os.Exit(1)
	}
}

type logger struct{}

func (logger) Infof(string, ...any)              {}
func (logger) Errorf(format string, args ...any) { fmt.Printf(format+"\n", args...) }
func (logger) Fatalf(format string, args ...any) {
	exitOnError("continue", fmt.Errorf(format, args...))
}
