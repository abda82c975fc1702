package main

import (
	"fmt"
	"strings"
	"sync"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/tsdb/chunks"
	"github.com/prometheus/prometheus/tsdb/record"
	"github.com/prometheus/prometheus/tsdb/wlog"

	"github.com/seedbed-sim/seedbed/realworld/engines/store"
)

// database stores each change as a series, since a checkpoint drops records of types that it does not know.
// A deletion is a series without the label "value".
type database struct {
	mu      sync.Mutex
	log     *wlog.WL
	latest  map[string]record.RefSeries // by key
	lastRef chunks.HeadSeriesRef
}

// writes outlives a database, so that frequent reopening does not prevent truncation.
var writes int

func (d *database) Get(key string) (value string, found bool, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	value = d.latest[key].Labels.Get("value")
	return value, value != "", nil
}

func (d *database) Write(changes []store.Change) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	var batch []record.RefSeries
	for _, c := range changes {
		pairs := []string{"key", c.Key, "padding", strings.Repeat("x", *padding)}
		if !c.Delete {
			pairs = append(pairs, "value", c.Value)
		}
		d.lastRef++
		batch = append(batch, record.RefSeries{Ref: d.lastRef, Labels: labels.FromStrings(pairs...)})
	}
	if err := d.log.Log(new(record.Encoder).Series(batch, nil)); err != nil {
		return err
	}
	if err := d.syncLog(); err != nil {
		return err
	}
	d.applySeries(batch)
	if writes++; writes%*truncateEvery == 0 {
		return d.truncateLog()
	}
	return nil
}

// syncLog makes the last record durable. Prometheus syncs only completed segments. Sync is documented as meant for
// tests; here it stands in for the kernel's writeback, so that one segment can hold both durable and torn records.
func (d *database) syncLog() error {
	if !*sealSegments {
		return d.log.Sync()
	}
	_, err := d.log.NextSegmentSync()
	return err
}

func (d *database) applySeries(batch []record.RefSeries) {
	for _, series := range batch {
		d.latest[series.Labels.Get("key")] = series
		d.lastRef = max(d.lastRef, series.Ref)
	}
}

// truncateLog replaces the oldest two thirds of the completed segments with a checkpoint of their live series.
func (d *database) truncateLog() error {
	first, active, err := wlog.Segments(d.log.Dir())
	if err != nil {
		return err
	}
	if _, err := d.log.NextSegment(); err != nil {
		return err
	}
	last := first + (active-1-first)*2/3
	if last <= first {
		return nil
	}
	live := map[chunks.HeadSeriesRef]bool{}
	for _, series := range d.latest {
		live[series.Ref] = true
	}
	isLive := func(ref chunks.HeadSeriesRef) bool { return live[ref] }
	if _, err := wlog.Checkpoint(logger, d.log, first, last, isLive, 0, false, false); err != nil {
		return fmt.Errorf("create checkpoint: %w", err)
	}
	if err := d.log.Truncate(last + 1); err != nil {
		return err
	}
	return wlog.DeleteCheckpoints(d.log.Dir(), last)
}

// Abandon logs nothing: the log has no rollback.
func (d *database) Abandon([]store.Change) error { return nil }

func (d *database) Close() error { return d.log.Close() }
