package olep

import (
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/olep"
)

// documentChanges counts the situations that stores of documents must get right, by the records that change them.
type documentChanges struct {
	texts               map[string]string // by key; "" of those that were deleted
	absent, anew, keeps func()
}

func newDocumentChanges(r *harness.Run) *documentChanges {
	return &documentChanges{
		texts:  make(map[string]string),
		absent: r.Situation("a document is deleted that is not there"),
		anew:   r.Situation("a deleted document is written again"),
		keeps:  r.Situation("a document changes and keeps a word"),
	}
}

// applyRecord takes the next record in.
func (d *documentChanges) applyRecord(r *olep.Record) {
	was, known := d.texts[r.Key]
	switch {
	case r.Tombstone && was == "":
		d.absent()
	case r.Tombstone:
	case known && was == "":
		d.anew()
	case slices.ContainsFunc(strings.Fields(was), func(word string) bool { return slices.Contains(strings.Fields(r.Value), word) }):
		d.keeps()
	}
	if d.texts[r.Key] = r.Value; r.Tombstone {
		d.texts[r.Key] = ""
	}
}
