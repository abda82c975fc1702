package campaign

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// Entry is a finding in the ledger: runs that failed alike, in any campaign.
type Entry struct {
	ID        string `json:"id"`
	Scenario  string `json:"scenario"`
	Signature string `json:"signature"` // the property that was violated, and the symptom if there is one
	About     string `json:"about"`     // what the smallest plan shows; empty until there is one
	State     State  `json:"state"`

	Runs  int64     `json:"runs"`         // that failed so
	First uint64    `json:"first,string"` // seed that did, and the one that did last
	Last  uint64    `json:"last,string"`
	Found time.Time `json:"found"`
	Seen  time.Time `json:"seen"` // last

	Since   string `json:"since"`   // build that it was found in
	Build   string `json:"build"`   // that it was seen in last
	Checked string `json:"checked"` // build that its plan was run with last

	Sightings map[string]Sighting `json:"sightings"` // by campaign, so that nothing counts twice

	// Aliases are ids that the finding had under a shorter signature.
	Aliases []string `json:"aliases,omitempty"`
}

func (e *Entry) copy() *Entry {
	c := *e
	c.Sightings = maps.Clone(e.Sightings)
	c.Aliases = slices.Clone(e.Aliases)
	return &c
}

// setRunCount sets what one campaign has seen, and updates the total.
func (e *Entry) setRunCount(campaign string, s Sighting) {
	if e.Sightings == nil {
		e.Sightings = map[string]Sighting{}
	}
	e.Sightings[campaign] = s
	e.Runs = 0
	for _, s := range e.Sightings {
		e.Runs += s.Runs
	}
}

// Sighting is what one campaign has seen of a finding.
type Sighting struct {
	Runs int64 `json:"runs"`
}

// State is where a finding stands.
type State string

const (
	New   State = "new"   // found by the campaign at hand
	Known State = "known" // found before, and still there
	Fixed State = "fixed" // a later build or version of the program no longer fails this way
	Back  State = "back"  // it was fixed, and has come again
)

// Files of an entry.
const (
	planFile  = "plan.json" // the smallest that fails so
	storyFile = "story.txt"
	traceFile = "run.trace"
	pageFile  = "run.html"
)

// ledger keeps entries for all campaigns.
type ledger interface {
	entries(ctx context.Context) ([]*Entry, error)
	// load returns an entry, or nil if there is none, and the revision that swap needs.
	load(ctx context.Context, id string) (*Entry, revision, error)
	// swap replaces an entry, or deletes it if e is nil. It returns errConflict unless the entry is still at that revision.
	swap(ctx context.Context, id string, from revision, e *Entry) error
	file(ctx context.Context, id, name string) ([]byte, error)
	putFile(ctx context.Context, id, name string, data []byte) error
	close() error
}

// revision identifies a stored version of an entry. The zero value means that there is no entry.
type revision struct {
	sequence uint64 // in JetStream
	text     string // in SQL
}

var errConflict = errors.New("the entry was changed by another campaign")

// updateEntry changes an entry atomically, and returns the result. change gets a copy of the stored entry, or nil, and
// returns what to store, or nil for nothing. It is called again if another campaign has changed the entry meanwhile.
func updateEntry(ctx context.Context, l ledger, id string, change func(e *Entry) *Entry) (*Entry, error) {
	for {
		before, from, err := l.load(ctx, id)
		if err != nil {
			return nil, err
		}
		var after *Entry
		if before != nil {
			after = before.copy()
		}
		if after = change(after); reflect.DeepEqual(before, after) {
			return after, nil
		}
		if err := l.swap(ctx, id, from, after); !errors.Is(err, errConflict) {
			return after, err
		}
	}
}

// entryID is the same for the same finding, whoever finds it.
func entryID(scenario, signature string) string {
	h := fnv.New64a()
	_, _ = io.WriteString(h, scenario+"\n"+signature)
	return fmt.Sprintf("%016x", h.Sum64())
}

// openLedger opens the one at an URL, or that of the campaign's server.
func openLedger(ctx context.Context, url string, js jetstream.JetStream) (ledger, error) {
	if url != "" {
		return openSQL(ctx, url)
	}
	const bucket = "seedbed-ledger"
	entries, err := openKeyValue(ctx, js, bucket)
	if err != nil {
		return nil, explainJetStream(err)
	}
	files, err := openObjects(ctx, js, bucket)
	if err != nil {
		return nil, explainJetStream(err)
	}
	return &streamLedger{entries, files}, nil
}

// streamLedger is a ledger in JetStream.
type streamLedger struct {
	kept  jetstream.KeyValue
	files *objects
}

func (l *streamLedger) entries(ctx context.Context) ([]*Entry, error) {
	keys, err := l.kept.Keys(ctx)
	if errors.Is(err, jetstream.ErrNoKeysFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var list []*Entry
	for _, key := range keys {
		e, _, err := l.load(ctx, key)
		if err != nil {
			return nil, err
		}
		if e != nil {
			list = append(list, e)
		}
	}
	sortEntries(list)
	return list, nil
}

func (l *streamLedger) load(ctx context.Context, id string) (*Entry, revision, error) {
	kept, err := l.kept.Get(ctx, id)
	if errors.Is(err, jetstream.ErrKeyNotFound) {
		return nil, revision{}, nil
	}
	if err != nil {
		return nil, revision{}, err
	}
	e, err := decodeEntry(id, kept.Value())
	return e, revision{sequence: kept.Revision()}, err
}

func decodeEntry(id string, data []byte) (*Entry, error) {
	e := new(Entry)
	if err := json.Unmarshal(data, e); err != nil {
		return nil, permanent{fmt.Errorf("entry %s of the ledger is damaged: %w", id, err)}
	}
	return e, nil
}

func (l *streamLedger) swap(ctx context.Context, id string, from revision, e *Entry) error {
	data, err := json.Marshal(e)
	switch {
	case err != nil:
	case e == nil:
		err = l.kept.Delete(ctx, id, jetstream.LastRevision(from.sequence))
	case from == revision{}:
		_, err = l.kept.Create(ctx, id, data)
	default:
		_, err = l.kept.Update(ctx, id, data, from.sequence)
	}
	switch {
	case errors.Is(err, jetstream.ErrKeyExists), errors.Is(err, jetstream.ErrKeyRevisionMismatch):
		return errConflict
	case isTooLarge(err):
		return permanent{fmt.Errorf("finding %s takes %d bytes, which is above the NATS server's size limit; "+
			"raise its max_payload, or keep findings in a database with --ledger", id, len(data))}
	}
	return err
}

func (l *streamLedger) file(ctx context.Context, id, name string) ([]byte, error) {
	data, err := l.files.GetBytes(ctx, id+"/"+name)
	if errors.Is(err, jetstream.ErrObjectNotFound) {
		return nil, nil
	}
	return data, err
}

func (l *streamLedger) putFile(ctx context.Context, id, name string, data []byte) error {
	return l.files.put(ctx, id+"/"+name, data)
}

func (l *streamLedger) close() error { return nil }

func sortEntries(list []*Entry) {
	slices.SortFunc(list, func(a, b *Entry) int {
		return strings.Compare(a.Scenario+"\n"+a.Signature, b.Scenario+"\n"+b.Signature)
	})
}
