package kafka

import (
	"slices"

	"github.com/seedbed-sim/seedbed/models/journal"
	"github.com/seedbed-sim/seedbed/models/replicated"
)

// All logs of a broker share one journal. Each entry begins with one of these types and a partition number.
const (
	bootEntry = iota
	batchEntry
	truncationEntry
	checkpointEntry
)

// recoverLogs reads what survived the last crash, and makes the new broker epoch durable.
func (b *Broker) recoverLogs() {
	var err error
	if b.journal, _, err = journal.OpenRecords(b.env, "logs", b.replayEntry); err != nil {
		b.halt(err.Error())
		return
	}
	b.epoch++
	b.journal.Write("", bootEntry, 0)
	b.syncJournal()
	b.emit(BrokerStarted{b.epoch})
}

func (b *Broker) replayEntry(f *replicated.Fields) error {
	switch kind, r := f.Uint(), b.replica(int(f.Uint())); kind {
	case bootEntry:
		b.epoch++
	case batchEntry:
		batch := new(Batch)
		b.scratch.decodeString(f.Rest(), batch.code)
		r.batches = append(r.batches, batch)
	case truncationEntry:
		r.truncate(int64(f.Uint()))
	case checkpointEntry:
		r.start, r.highWatermark = int64(f.Uint()), int64(f.Uint())
	}
	return nil
}

func (b *Broker) syncJournal() {
	if err := b.journal.Sync(); err != nil {
		b.halt(err.Error())
	}
}

// appendBatches writes to the page cache, and to the disk only with Config.Flush.
func (b *Broker) appendBatches(r *replica, batches ...*Batch) {
	for _, batch := range batches {
		b.journal.Write(b.scratch.encodeString(batch.code), batchEntry, uint64(r.number))
	}
	if b.config.Flush || b.journal.Err() != nil {
		b.syncJournal()
	}
	r.batches = append(r.batches, batches...)
	b.emit(LogAppended{r.name, slices.Clip(r.batches[len(r.batches)-len(batches):])})
}

// truncateLog always syncs: a divergent suffix that a crash brought back could win an unclean recovery.
func (b *Broker) truncateLog(r *replica, end int64) {
	if end >= r.end() {
		return
	}
	r.truncate(end)
	b.journal.Write("", truncationEntry, uint64(r.number), uint64(end))
	b.syncJournal()
	b.emit(LogTruncated{r.name, r.end()})
}

func (b *Broker) checkpoint(r *replica) {
	if marks := [2]int64{r.start, r.highWatermark}; marks != r.checkpointed {
		r.checkpointed = marks
		b.journal.Write("", checkpointEntry, uint64(r.number), uint64(r.start), uint64(r.highWatermark))
	}
}
