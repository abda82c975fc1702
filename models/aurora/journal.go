package aurora

import (
	"cmp"
	"encoding/binary"
	"errors"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/wal"
)

// journal is the disk of a storage node, and what is on it in memory.
type journal struct {
	epoch    uint64 // requests of earlier ones are refused
	history  *History
	segments []*segment // by group
	log      *wal.Log   // nil: the disk has failed
}

// The records of the journal.
const (
	epochNote   = 'E'
	historyNote = 'H'
	recordNote  = 'R'
)

var errSenseless = errors.New("aurora: malformed record")

func (j *journal) open(env sim.Env, groups int) error {
	j.history = &History{}
	for range groups {
		j.segments = append(j.segments, newSegment())
	}
	log, err := wal.Open(env.Disk(), "segments", wal.Options{})
	if err != nil {
		return err
	}
	err = log.Replay(func(note string) error {
		if !j.replay(replicated.FieldsOf(note)) {
			return errSenseless
		}
		return nil
	})
	if err != nil {
		return err
	}
	j.log = log
	return nil
}

func (j *journal) replay(f replicated.Fields) bool {
	switch f.Byte() {
	case epochNote:
		j.epoch = f.Uint()
	case historyNote:
		h := &History{Epoch: f.Uint()}
		for f.Rest() != "" && !f.Bad() {
			h.Cuts = append(h.Cuts, Cut{LSN(f.Uint()), LSN(f.Uint())})
		}
		j.follow(h)
	case recordNote:
		r := &Record{LSN: LSN(f.Uint()), Prev: LSN(f.Uint()), Group: int(f.Uint()), End: f.Byte() == 1, Key: f.Text(), Value: f.Text()}
		if r.Group >= len(j.segments) {
			return false
		}
		j.segments[r.Group].add(r)
	default:
		return false
	}
	return f.Whole()
}

// lock refuses the epochs before this one from now on.
func (j *journal) lock(epoch uint64) error {
	if epoch <= j.epoch {
		return nil
	}
	j.epoch = epoch
	return cmp.Or(j.note(binary.AppendUvarint([]byte{epochNote}, epoch)), j.log.Sync())
}

// adopt goes by another history from now on.
func (j *journal) adopt(h *History) (dropped int, err error) {
	b := binary.AppendUvarint([]byte{historyNote}, h.Epoch)
	for _, c := range h.Cuts {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(c.After)), uint64(c.Until))
	}
	return j.follow(h), cmp.Or(j.note(b), j.log.Sync())
}

func (j *journal) follow(h *History) (dropped int) {
	j.epoch, j.history = max(j.epoch, h.Epoch), h
	for _, s := range j.segments {
		dropped += s.keep(h)
	}
	return dropped
}

// store takes in records, and returns how many are new. All are on disk then.
func (j *journal) store(records []*Record) (added int, err error) {
	for _, r := range records {
		if !j.segments[r.Group].add(r) {
			continue
		}
		added++
		b := binary.AppendUvarint([]byte{recordNote}, uint64(r.LSN))
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(r.Prev)), uint64(r.Group))
		end := byte(0)
		if r.End {
			end = 1
		}
		if err := j.note(replicated.AppendString(replicated.AppendString(append(b, end), r.Key), r.Value)); err != nil {
			return added, err
		}
	}
	return added, j.log.Sync()
}

func (j *journal) note(b []byte) error {
	_, err := j.log.Append(b)
	return err
}
