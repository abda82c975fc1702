//go:build bugs

// Package native reproduces bugs of Prometheus' WAL on Linux, without seedbed. Each test fails with "BUG:" while its
// bug exists. Some need strace.
package native

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/tsdb/chunks"
	"github.com/prometheus/prometheus/tsdb/record"
	"github.com/prometheus/prometheus/tsdb/wlog"
	"github.com/prometheus/prometheus/util/compression"

	"github.com/seedbed-sim/seedbed/realworld/engines/native/inject"
)

const pageSize = 32 << 10

var check = inject.Check

func TestRepairLosesSegment(t *testing.T) {
	dir := t.TempDir()
	writeTornSegment(t, dir, 100, 20)
	log := openLog(t, dir)
	before, corruption := replayLog(t, dir)
	inject.LimitFileSize(t, 0, func() { t.Log("Repair:", log.Repair(corruption)) })

	openLog(t, dir)
	if after, err := replayLog(t, dir); after < before {
		t.Fatalf("BUG: %d of %d records are left, and replay returned %v", after, before, err)
	}
}

func TestRepairLeavesGap(t *testing.T) {
	dir, strace := inject.PrepareChild(t, func(dir string) {
		log := openLog(t, dir)
		_, corruption := replayLog(t, dir)
		check(t, log.Repair(corruption))
	})
	writeTornSegment(t, dir, 1, 20)
	openLog(t, dir) // a start that ends during its replay
	strace("-e", "inject=unlinkat:signal=KILL:when=2")

	if _, err := wlog.New(nil, nil, dir, compression.None); err != nil {
		t.Fatalf("BUG: %v", err)
	}
}

func TestCheckpointIgnoresFailedSync(t *testing.T) {
	dir, strace := inject.PrepareChild(t, func(dir string) { check(t, writeCheckpoint(openLog(t, dir), 0)) })
	writeSegment(t, dir)
	strace("-P", wlog.SegmentName(wlog.CheckpointDir(dir, 0)+".tmp", 0), "-e", "inject=fsync:error=EIO")

	if _, _, err := wlog.LastCheckpoint(dir); err == nil {
		t.Fatal("BUG: the checkpoint was published although the fsync of its segment failed")
	}
}

func TestTornRecordBlocksCheckpoints(t *testing.T) {
	dir := t.TempDir()
	writeTornSegment(t, dir, 1, 1)
	if _, err := replayLog(t, dir); err != nil {
		return // Prometheus would repair the log
	}
	writeSegment(t, dir)

	if err := writeCheckpoint(openLog(t, dir), 1); err != nil {
		t.Fatalf("BUG: replay found no corruption, but Checkpoint returned: %v", err)
	}
}

func TestTornRecordIsReturned(t *testing.T) {
	dir, written := t.TempDir(), encodeSeries(40_000)
	log := openLog(t, dir)
	inject.LimitFileSize(t, pageSize+1, func() { t.Log("Log:", log.Log(written)) })
	checkFirstRecord(t, dir, written)
}

func TestRecordWithHole(t *testing.T) {
	dir, written := t.TempDir(), encodeSeries(80_000)
	check(t, openLog(t, dir).Log(written))
	segment, err := os.OpenFile(wlog.SegmentName(dir, 0), os.O_WRONLY, 0)
	check(t, err)
	_, err = segment.WriteAt(make([]byte, pageSize), pageSize) // as if the second page had not been written back
	check(t, errors.Join(err, segment.Close()))
	checkFirstRecord(t, dir, written)
}

// checkFirstRecord accepts an error or an empty log, but no record other than the written one.
func checkFirstRecord(t *testing.T, dir string, written []byte) {
	segments, err := wlog.NewSegmentsReader(dir)
	check(t, err)
	if reader := wlog.NewReader(segments); reader.Next() && !bytes.Equal(reader.Record(), written) {
		t.Errorf("BUG: a record of %d bytes is read as one of %d, without an error", len(written), len(reader.Record()))
	}
	check(t, segments.Close())
}

func openLog(t *testing.T, dir string) *wlog.WL {
	log, err := wlog.New(nil, nil, dir, compression.None)
	check(t, err)
	return log
}

func encodeSeries(size int) []byte {
	series := record.RefSeries{Ref: 1, Labels: labels.FromStrings("name", strings.Repeat("x", size))}
	return new(record.Encoder).Series([]record.RefSeries{series}, nil)
}

func writeSegment(t *testing.T, dir string) {
	log := openLog(t, dir)
	check(t, errors.Join(log.Log(encodeSeries(10)), log.Close()))
}

// writeTornSegment logs some records, and then one of two pages for which only a few bytes are free. It abandons the
// log, as a killed process would.
func writeTornSegment(t *testing.T, dir string, records int, freeBytes int64) {
	log := openLog(t, dir)
	for range records {
		check(t, log.Log(encodeSeries(10)))
	}
	info, err := os.Stat(wlog.SegmentName(dir, 0))
	check(t, err)
	inject.LimitFileSize(t, uint64(info.Size()+freeBytes), func() { err = log.Log(encodeSeries(40_000)) })
	if err == nil {
		t.Fatal("the write was not cut short")
	}
}

// replayLog counts the records before the first corruption. Like Head.Init, it uses a new reader for each segment.
func replayLog(t *testing.T, dir string) (records int, corruption error) {
	first, last, err := wlog.Segments(dir)
	check(t, err)
	for i := first; i <= last && corruption == nil; i++ {
		segment, err := wlog.OpenReadSegment(wlog.SegmentName(dir, i))
		check(t, err)
		reader := wlog.NewReader(wlog.NewSegmentBufReader(segment))
		for reader.Next() {
			records++
		}
		corruption = reader.Err()
		check(t, segment.Close())
	}
	return records, corruption
}

func writeCheckpoint(log *wlog.WL, last int) error {
	keepAll := func(chunks.HeadSeriesRef) bool { return true }
	_, err := wlog.Checkpoint(slog.Default(), log, 0, last, keepAll, 0, false, true)
	return err
}
