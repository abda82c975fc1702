// Package objectlog is a log whose only durable state is a bucket. Writers share no disk, and never talk to each other.
//
// The bucket holds three kinds of objects:
//
//   - The manifest names the current epoch and the first live segment. It changes only by compare-and-swap.
//   - A segment is a numbered batch of records. It is created with If-None-Match, so each number has one winner.
//   - A checkpoint holds the records of all segments before the first live one, which are then garbage.
//
// A writer takes over by raising the manifest's epoch, reading the log, and appending an empty segment. That segment fences its
// predecessor, whose next put fails. A lease keeps writers from deposing each other needlessly; safety does not depend on it.
//
// Three rules make this correct. A put without a clear response is retried until its outcome is known. A failed condition may be
// due to an earlier attempt, so the writer reads the object and compares. And since deleting a segment frees its number, a put
// counts only if the manifest afterwards shows that the number is still live.
package objectlog

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/sim"
)

// The layout of the log. Segments and checkpoints have a number after their prefix.
const (
	Bucket           = "log"
	ManifestKey      = "manifest"
	SegmentPrefix    = "segments/"
	CheckpointPrefix = "checkpoints/"
)

// Config configures a writer.
type Config struct {
	Store        sim.NodeID
	BatchTime    time.Duration // how long the first request of a batch waits for others
	Timeout      time.Duration // of one request to the store
	Lease        time.Duration
	CollectAfter int // the number of live segments that triggers garbage collection; 0 means never
	Flaw         Flaw
}

// Flaw is a deliberate bug, for demonstrations.
type Flaw uint8

// The zero Flaw is a correct writer.
const (
	TimeoutIsFailure   Flaw = iota + 1 // a put without a clear response is reported as failed
	DisownsItsWrite                    // a 412 is taken to mean that another writer has won
	SkipsManifestCheck                 // a successful put is acknowledged, although its number may have been collected
	TrustsItsLease                     // segments are put without a condition
)

// Request appends a record, which must not contain white space. Without one, it reads the log.
type Request struct {
	ID     int
	Record string
}

// Response answers a Request. Fail means that the request had no effect, and Info that its outcome is unknown.
type Response struct {
	ID      int
	Outcome sim.Outcome
	Offset  int      // of an appended record
	Records []string // of a read
}

// Facts of writers.
type (
	// Claimed reports a raised epoch.
	Claimed struct{ Epoch int }
	// Flushing precedes the put of a segment.
	Flushing struct{ Epoch, Segment int }
	// Collecting precedes the checkpoint of all segments before First.
	Collecting struct{ First int }
	// Deposed reports that a writer has given up its epoch.
	Deposed struct{ Epoch int }
)

// Manifest is the content of the manifest.
type Manifest struct {
	Epoch int
	First int    // the first live segment, and the number of the checkpoint unless it is 0
	Nonce uint64 // unique to each write, so that its writer can recognize it and no ETag recurs
}

// ParseManifest decodes a manifest. An empty body is that of a new log.
func ParseManifest(body string) (m Manifest) {
	if fields := strings.Fields(body); len(fields) == 3 {
		m.Epoch, m.First = parseNumber(fields[0]), parseNumber(fields[1])
		m.Nonce, _ = strconv.ParseUint(fields[2], 10, 64)
	}
	return m
}

func (m Manifest) encode() string { return fmt.Sprint(m.Epoch, m.First, m.Nonce) }

// ParseSegment decodes a segment.
func ParseSegment(body string) (epoch int, records []string) {
	head, rest, _ := strings.Cut(body, " ")
	return parseNumber(head), strings.Fields(rest)
}

func encodeSegment(epoch int, records []string) string {
	return strconv.Itoa(epoch) + " " + strings.Join(records, " ")
}

// Key returns the key of a segment or checkpoint. Keys sort by number.
func Key(prefix string, number int) string { return fmt.Sprintf("%s%08d", prefix, number) }

func parseNumber(text string) int {
	n, _ := strconv.Atoi(text) // only writers produce it
	return n
}
