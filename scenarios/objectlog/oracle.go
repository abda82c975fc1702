package objectlog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/objectlog"
	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	acknowledgedArePresent = "an acknowledged record is in the log at its offset"
	failedAreAbsent        = "a failed append is never in the log"
	noDuplicates           = "no record is in the log twice"
	segmentsAreImmutable   = "a live segment never changes"
	readsAreCurrent        = "a read returns the log up to the latest acknowledged record"
	logIsRecoverable       = "the log can be recovered from the bucket"
	oneWriterPerEpoch      = "an epoch has one writer"
	epochsGrow             = "epochs never decrease"
)

// oracle derives the true log from the store's facts: the first object that was ever stored under each segment number.
type oracle struct {
	run   *harness.Run
	store *objectstore.Store

	manifest objectlog.Manifest
	segments []segment
	records  []string
	visible  int                // the length of the longest prefix that a client has been told of
	orphans  map[string]int     // the re-created segment that holds a record
	logged   map[string]int     // the segment of each record of the log
	failed   map[string]bool    // the records whose append has failed
	claims   map[int]sim.NodeID // by epoch

	sawOwnWrite, sawFence, sawRecreation, sawConflict func()
}

type segment struct {
	body  string
	epoch int
}

// attempt is a client's request.
type attempt struct {
	record  string // empty for a read
	visible int    // of the oracle when it was sent
}

func newOracle(r *harness.Run, store *objectstore.Store, sound bool) *oracle {
	declare := func(name string) func() {
		if !sound { // a demonstration lacks most faults
			return func() {}
		}
		return r.Situation(name)
	}
	return &oracle{
		run: r, store: store,
		orphans: map[string]int{}, logged: map[string]int{}, failed: map[string]bool{}, claims: map[int]sim.NodeID{},
		sawOwnWrite: declare("a put gets 412 from its own write"), sawFence: declare("a put gets 412 from another writer"),
		sawRecreation: declare("a collected segment is re-created"), sawConflict: declare("a put gets 409"),
	}
}

func (o *oracle) observeFact(s *sim.Step) {
	switch f := s.Payload.(type) {
	case objectlog.Claimed:
		o.run.Checks.Always(oneWriterPerEpoch).Check(o.claims[f.Epoch] == sim.Nobody, func() string {
			return fmt.Sprintf("%s and %s both claimed epoch %d", o.claims[f.Epoch], s.Node, f.Epoch)
		})
		o.claims[f.Epoch] = s.Node
		o.run.SetRole("leader", s.Node)
	case objectstore.Served:
		o.observeRequest(f.Request, f.Response)
	}
}

func (o *oracle) observeRequest(r *objectstore.Request, response *objectstore.Response) {
	digits, isSegment := strings.CutPrefix(r.Key, objectlog.SegmentPrefix)
	switch {
	case r.Op != objectstore.PutObject && r.Op != objectstore.DeleteObjects:
	case response.Status == 409:
		o.sawConflict()
	case response.Status == 412 && isSegment && o.readObject(r.Key).Body == r.Body:
		o.sawOwnWrite()
	case response.Status == 412 && isSegment:
		o.sawFence()
	case !response.OK():
	case isSegment:
		o.observeSegment(kit.Number(digits), r.Body)
	case r.Key == objectlog.ManifestKey:
		m := objectlog.ParseManifest(r.Body)
		o.checkEpoch("the manifest", o.manifest.Epoch, m.Epoch)
		o.manifest = m
		o.checkRecovery()
	default:
		o.checkRecovery()
	}
}

func (o *oracle) checkEpoch(where string, before, after int) {
	o.run.Checks.Always(epochsGrow).Check(before <= after, func() string {
		return fmt.Sprintf("epoch %d follows epoch %d in %s", after, before, where)
	})
}

func (o *oracle) observeSegment(n int, body string) {
	epoch, records := objectlog.ParseSegment(body)
	if n < o.manifest.First {
		o.sawRecreation()
		for _, record := range records {
			o.orphans[record] = n
		}
		return
	}
	o.run.Checks.Always(segmentsAreImmutable).Check(n >= len(o.segments) || o.segments[n].body == body, func() string {
		return fmt.Sprintf("the writer of epoch %d overwrote segment %d of epoch %d", epoch, n, o.segments[n].epoch)
	})
	if n != len(o.segments) {
		return
	}
	if n > 0 {
		o.checkEpoch("the log", o.segments[n-1].epoch, epoch)
	}
	o.segments = append(o.segments, segment{body, epoch})
	for _, record := range records {
		earlier, found := o.logged[record]
		o.run.Checks.Always(noDuplicates).Check(!found, func() string {
			return fmt.Sprintf("%s is in segment %d and in segment %d", record, earlier, n)
		})
		o.records, o.logged[record] = append(o.records, record), n
		if o.failed[record] {
			o.checkAbsent(record)
		}
	}
}

func (o *oracle) checkAbsent(record string) {
	n, found := o.logged[record]
	o.run.Checks.Always(failedAreAbsent).Check(!found, func() string {
		return fmt.Sprintf("the append of %s was reported as failed, but segment %d holds it", record, n)
	})
}

func (o *oracle) readObject(key string) *objectstore.Response {
	return o.store.Do(0, &objectstore.Request{Op: objectstore.GetObject, Bucket: objectlog.Bucket, Key: key})
}

// checkRecovery reads the bucket as a new writer would.
func (o *oracle) checkRecovery() {
	if len(o.records) == 0 {
		return
	}
	n := o.manifest.First
	records := strings.Fields(o.readObject(objectlog.Key(objectlog.CheckpointPrefix, n)).Body)
	for ; ; n++ {
		object := o.readObject(objectlog.Key(objectlog.SegmentPrefix, n))
		if !object.OK() {
			break
		}
		_, batch := objectlog.ParseSegment(object.Body)
		records = append(records, batch...)
	}
	o.run.Checks.Always(logIsRecoverable).Check(n == len(o.segments) && slices.Equal(records, o.records), func() string {
		return fmt.Sprintf("recovery from checkpoint %d stops at segment %d with %d records, but the log has %d records in %d segments",
			o.manifest.First, n, len(records), len(o.records), len(o.segments))
	})
}

func (o *oracle) checkResponse(a attempt, r objectlog.Response) {
	switch {
	case r.Outcome == sim.Fail && a.record != "":
		o.failed[a.record] = true
		o.checkAbsent(a.record)
	case r.Outcome != sim.OK:
	case a.record == "":
		n := len(r.Records)
		isPrefix := n <= len(o.records) && slices.Equal(r.Records, o.records[:n])
		o.run.Checks.Always(readsAreCurrent).Check(isPrefix && n >= a.visible, func() string {
			if !isPrefix {
				return fmt.Sprintf("a read returned %d records that are not a prefix of the log", n)
			}
			return fmt.Sprintf("a read returned %d records, but clients knew of %d before it began", n, a.visible)
		})
		o.visible = max(o.visible, n)
	default:
		o.run.Checks.Always(acknowledgedArePresent).Check(r.Offset < len(o.records) && o.records[r.Offset] == a.record, func() string {
			if n, found := o.orphans[a.record]; found {
				return fmt.Sprintf("%s was acknowledged, but segment %d had been collected before it was put there", a.record, n)
			}
			return fmt.Sprintf("%s was acknowledged at offset %d, but is not there", a.record, r.Offset)
		})
		o.visible = max(o.visible, r.Offset+1)
	}
}
