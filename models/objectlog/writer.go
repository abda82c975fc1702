package objectlog

import (
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/models/objectstore"
	"github.com/seedbed-sim/seedbed/sim"
)

type writer struct {
	Config
	p *sim.Proc

	manifest Manifest      // as last seen
	etag     string        // of that manifest; empty if there is none
	seenAt   time.Duration // when that ETag was first seen, which starts the lease

	epoch     int      // 0 unless the writer believes that it leads
	next      int      // the first segment that it has not seen
	records   []string // of the segments before next
	lastStart int      // the offset at which segment next-1 starts
}

// NewWriter returns a node that answers each Request with a Response.
func NewWriter(c Config) sim.Node {
	return sim.Spawn(func(p *sim.Proc) {
		w := &writer{Config: c, p: p}
		for {
			w.serveBatch(w.receiveBatch())
			if w.epoch != 0 && w.CollectAfter > 0 && w.next-w.manifest.First > w.CollectAfter {
				w.collectGarbage()
			}
		}
	})
}

type pending struct {
	Request
	client sim.NodeID
}

func (w *writer) receiveBatch() (batch []pending) {
	for wait := sim.Forever; ; {
		mail, ok := w.p.Recv(wait)
		if !ok {
			return batch
		}
		if r, ok := mail.Msg.(Request); ok { // anything else is a late response of the store
			if batch = append(batch, pending{r, mail.From}); len(batch) == 1 {
				w.p.Sleep(w.BatchTime)
				wait = 0
			}
		}
	}
}

func (w *writer) serveBatch(batch []pending) {
	var records []string
	for _, r := range batch {
		if r.Record != "" {
			records = append(records, r.Record)
		}
	}
	outcome := w.commitBatch(records)
	if outcome != sim.OK {
		w.stepDown()
	}
	offset := w.lastStart
	for _, r := range batch {
		response := Response{ID: r.ID, Outcome: outcome}
		if outcome == sim.OK && r.Record == "" {
			response.Records = slices.Clip(w.records)
		} else if outcome == sim.OK {
			response.Offset = offset
			offset++
		}
		w.p.Send(r.client, response)
	}
}

// commitBatch appends the records, if any. Success also proves that the writer has the whole log, so it may serve reads.
func (w *writer) commitBatch(records []string) sim.Outcome {
	if !w.holdLease() {
		return sim.Fail
	}
	if len(records) > 0 {
		return w.appendSegment(records)
	}
	if w.refreshManifest(); w.manifest.Epoch != w.epoch {
		return sim.Fail
	}
	return sim.OK
}

// holdLease renews the lease, or takes over if the manifest has not changed for a whole lease.
func (w *writer) holdLease() bool {
	if w.epoch != 0 {
		return w.p.Elapsed()-w.seenAt < w.Lease/2 || w.updateManifest(w.manifest.First)
	}
	if w.refreshManifest(); w.etag != "" && w.p.Elapsed()-w.seenAt < w.Lease {
		return false
	}
	if !w.swapManifest(Manifest{Epoch: w.manifest.Epoch + 1, First: w.manifest.First}) {
		return false
	}
	w.epoch = w.manifest.Epoch
	w.p.Emit(Claimed{w.epoch})
	return w.recoverLog() && w.appendSegment(nil) == sim.OK
}

func (w *writer) stepDown() {
	if w.epoch != 0 {
		w.p.Emit(Deposed{w.epoch})
		w.epoch = 0
	}
}

// recoverLog reads the checkpoint and the live segments. It fails if a later epoch has interfered.
func (w *writer) recoverLog() bool {
	w.records, w.next = nil, w.manifest.First
	if w.next > 0 {
		checkpoint := w.getObject(Key(CheckpointPrefix, w.next))
		if !checkpoint.OK() {
			return false
		}
		w.records = strings.Fields(checkpoint.Body)
	}
	for {
		segment := w.getObject(Key(SegmentPrefix, w.next))
		if !segment.OK() {
			return true
		}
		// A long recovery must not outlast the lease, or writers would depose each other for ever.
		if !w.adoptSegment(segment.Body) || !w.holdLease() {
			return false
		}
	}
}

// adoptSegment adds the next segment to the writer's copy of the log, unless it is of a later epoch.
func (w *writer) adoptSegment(body string) bool {
	epoch, records := ParseSegment(body)
	if epoch > w.epoch {
		return false
	}
	w.lastStart, w.records = len(w.records), append(w.records, records...)
	w.next++
	return true
}

// appendSegment writes the records under the first free number.
func (w *writer) appendSegment(records []string) sim.Outcome {
	body := encodeSegment(w.epoch, records)
	for {
		w.p.Emit(Flushing{w.epoch, w.next})
		put := w.putSegment(body)
		stored, ours := body, put.OK()
		if isRetriable(put) { // only with TimeoutIsFailure
			return sim.Fail
		}
		if !ours {
			stored = w.getObject(Key(SegmentPrefix, w.next)).Body
			ours = stored == body && w.Flaw != DisownsItsWrite
		}
		switch {
		case w.isCollected(w.next): // an earlier attempt may have won before that
			return sim.Info
		case !w.adoptSegment(stored):
			return sim.Fail
		case ours:
			return sim.OK
		}
	}
}

func (w *writer) putSegment(body string) *objectstore.Response {
	put := objectstore.Request{Op: objectstore.PutObject, Key: Key(SegmentPrefix, w.next), Body: body}
	if w.Flaw != TrustsItsLease {
		put.IfNoneMatch = "*"
	}
	if w.Flaw == TimeoutIsFailure {
		return w.sendRequest(put)
	}
	return w.retryRequest(put)
}

func (w *writer) isCollected(segment int) bool {
	if w.Flaw != SkipsManifestCheck {
		w.refreshManifest()
	}
	return segment < w.manifest.First
}

// collectGarbage replaces all segments but the last by a checkpoint. The last one stays as the fence against earlier epochs.
func (w *writer) collectGarbage() {
	first := w.next - 1
	w.p.Emit(Collecting{first})
	checkpoint := strings.Join(w.records[:w.lastStart], " ")
	w.retryRequest(objectstore.Request{Op: objectstore.PutObject, Key: Key(CheckpointPrefix, first), Body: checkpoint})
	if !w.updateManifest(first) {
		w.stepDown()
		return
	}
	w.deleteBefore(SegmentPrefix, first)
	w.deleteBefore(CheckpointPrefix, first)
}
