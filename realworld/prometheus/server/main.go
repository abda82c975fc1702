// Server serves a key-value store on Prometheus' write-ahead log, tsdb/wlog. It replays, repairs and truncates the log
// with the same sequence of calls as package tsdb.
package main

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"

	"github.com/seedbed-sim/seedbed/realworld/engines/store"
)

var (
	compressionType = flag.String("compression", "none", "compression of records: none, snappy or zstd")
	segmentPages    = flag.Int("segment-pages", 1, "size of a segment, in pages of 32 KiB")
	truncateEvery   = flag.Int("truncate-every", 50, "number of writes between truncations")
	padding         = flag.Int("padding", 0, "bytes added to each series, so that records span pages")
	sealSegments    = flag.Bool("seal", true, "make a write durable with NextSegmentSync; otherwise with Sync")
)

var logger = slog.New(exitOnError{slog.NewTextHandler(os.Stdout, &slog.HandlerOptions{Level: slog.LevelWarn})})

func main() {
	flag.Parse()
	store.Serve(openDatabase)
}

// exitOnError ends the program when an error is logged. wlog reports the failed fsync of a completed segment in no
// other way, and the write must not be acknowledged.
type exitOnError struct{ slog.Handler }

func (h exitOnError) Handle(ctx context.Context, r slog.Record) error {
	err := h.Handler.Handle(ctx, r)
	if r.Level >= slog.LevelError {
		fmt.Println("cannot", r.Message)
		os.Exit(1)
	}
	return err
}
