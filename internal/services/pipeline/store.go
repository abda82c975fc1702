package pipeline

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/inspect/event"
	"github.com/seedbed-sim/seedbed/sim"
)

// Database is a service whose content can be polled.
type Database interface {
	// Read may be called from anywhere. It calls done once, later, in a handler of a node that never crashes. A result must be
	// atomic, and reflect every write that was acknowledged before the call, unless the database has lost it.
	Read(q Query, done func(sim.Env, Result))
}

// Query is a request to a Database.
type Query struct {
	*Endpoint
	ProbeData bool // asks for Result.HasData
}

// Result is the content of an endpoint at one moment.
type Result struct {
	Rows    []Row
	Ordered bool // the order of Rows is defined
	Keyed   bool // the first column is stored, and not computed, so it can identify a row over time
	HasData bool // a table that the query reads has had rows

	Failure Failure
	Message string // of the failure
}

// Row is a row of a query, or an element of a key. Its first value is its ID.
type Row struct{ Columns, Values []string }

// Failure says why a read has no result.
type Failure int

// The failures.
const (
	Succeeded   Failure = iota
	Unavailable         // a fault may explain it
	Undefined           // it names something that the application may yet create
	Invalid             // the spec is wrong
)

// Sighting is the fact that a poll has returned a row which the previous one did not.
type Sighting struct {
	Service, Source string
	Columns, Values []string
}

func (s Sighting) String() string { return s.Source + " has " + Row{s.Columns, s.Values}.String() }

// ProxyEvent returns the form that a trace stores.
func (s Sighting) ProxyEvent() event.Proxy { return event.Proxy{Row: s.Values} }

func (r Row) String() string {
	const maxColumns = 8
	var pairs []string
	for i, value := range r.Values[:min(len(r.Values), maxColumns)] {
		pairs = append(pairs, harness.Printable(r.Columns[i])+"="+quote(value))
	}
	return "(" + strings.Join(pairs, ", ") + ")"
}

// Polled is the fact that a poll is complete. It follows the poll's sightings.
type Polled struct {
	Field string // of the spec, under services
	Rows  int
}

func (p Polled) String() string { return fmt.Sprintf("%s has %d rows", p.Field, p.Rows) }

// Store is a Database, as the checks of all services see it.
type Store struct {
	owner      *Checks
	database   Database
	watches    []*watch
	written    bool          // by a program
	rollbackAt uint64        // the latest step at which it may have lost committed writes, or 0
	unstamped  []*sightedRow // whose Sighting is emitted, and has no step yet
}

// AddStore offers the service's data to all checks.
func (c *Checks) AddStore(d Database) *Store {
	s := &Store{owner: c, database: d}
	sim.On(c.run.World, func(_ *sim.Step, sighting Sighting) {
		if sighting.Service == c.Service {
			s.unstamped[0].step = c.run.World.Steps()
			s.unstamped = s.unstamped[1:]
		}
	})
	return s
}

// StartPolling is called once, when the database is ready.
func (s *Store) StartPolling() {
	c := s.owner
	s.watches = collect.Filter(c.registry.watches, func(w *watch) bool { return w.endpoint.isIn(c.Medium, c.Service) })
	for _, w := range s.watches {
		w.store = s
		w.requestPoll()
	}
}

// NoteWrite reports that a program has probably changed data. A missed write only delays a check.
func (s *Store) NoteWrite() {
	s.written = true
	for _, w := range s.watches {
		w.requestPoll()
	}
}

// NoteRollback reports that the database may have lost committed writes, as its configuration allows.
func (s *Store) NoteRollback() {
	if s.written {
		s.rollbackAt = s.owner.run.World.Steps()
	}
}

const (
	// pollInterval is the least time between two polls of one endpoint. It grows by rowInterval for each row, which bounds the cost
	// of a large table, up to maxPollInterval.
	pollInterval    = time.Second
	rowInterval     = 4 * time.Millisecond
	maxPollInterval = 4 * time.Second
	// maxSightings bounds the steps of one poll. Further rows are cited at its Polled.
	maxSightings = 200
)

// watch polls one endpoint, with at most one read under way.
type watch struct {
	owner      *Checks
	field      string // its path under services
	endpoint   *Endpoint
	store      *Store // nil until the database is ready
	onSnapshot func()
	probeData  bool

	latest   snapshot
	incoming snapshot // becomes latest at its Polled
	failure  Result   // of the latest read, or zero
	blind    bool     // the latest read gave no snapshot

	reading  bool
	stale    bool // a poll was requested since the latest began
	armed    bool // a timer will look at stale
	nextPoll clock.Time
}

// snapshot is a result with its place in time.
type snapshot struct {
	Result
	number        int // counts from 1
	rows          []*sightedRow
	requestedAt   clock.Time
	requestedStep uint64
}

// follows reports whether the snapshot reflects all that was committed by a step.
func (s *snapshot) follows(step uint64) bool { return s.requestedStep >= step }

// sightedRow is shared by consecutive snapshots in which the row is unchanged.
type sightedRow struct {
	Row
	watch         *watch
	step          uint64 // of its Sighting
	requestedStep uint64 // of the first snapshot that had it
}

func (r Row) id() string {
	if len(r.Values) == 0 {
		return ""
	}
	return r.Values[0]
}

func (r Row) encode() string { return strings.Join(r.Values, "\x00") }

func (r *sightedRow) toSighting() Sighting {
	return Sighting{Service: r.watch.store.owner.Service, Source: r.watch.endpoint.String(), Columns: r.Columns, Values: r.Values}
}

func (r *sightedRow) trace(w *Way) {
	w.Add(r.step, false, "%v", r.toSighting())
}

func (c *Checks) addWatch(field string, e *Endpoint, onSnapshot func()) *watch {
	w := &watch{owner: c, field: c.Service + "." + field, endpoint: e, onSnapshot: onSnapshot}
	c.watches = append(c.watches, w)
	c.registry.watches = append(c.registry.watches, w)
	sim.On(c.run.World, func(_ *sim.Step, p Polled) {
		if p.Field == w.field {
			w.completePoll()
		}
	})
	return w
}

// requestPoll prefers to poll right after a write, when a row that will soon be deleted still exists, and a change that takes two
// transactions is half done. So the timer for a request that comes too early leaves a further interval for another one.
func (w *watch) requestPoll() {
	world := w.owner.run.World
	w.stale = true
	switch {
	case w.store == nil:
	case !w.reading && world.Now() >= w.nextPoll:
		w.beginPoll()
	case !w.armed:
		w.armed = true
		w.armTimer()
	}
}

func (w *watch) armTimer() {
	world := w.owner.run.World
	due := w.nextPoll
	world.At(max(due, world.Now()).Add(pollInterval), func() {
		if w.nextPoll != due { // another poll has begun meanwhile
			w.armTimer()
			return
		}
		w.armed = false
		if w.stale {
			w.requestPoll()
		}
	})
}

func (w *watch) beginPoll() {
	world := w.owner.run.World
	w.reading = true
	w.stale = false
	w.nextPoll = world.Now().Add(min(pollInterval+time.Duration(len(w.latest.rows))*rowInterval, maxPollInterval))
	w.incoming = snapshot{number: w.latest.number + 1, requestedAt: world.Now(), requestedStep: world.Steps()}
	w.store.database.Read(Query{Endpoint: w.endpoint, ProbeData: w.probeData}, w.handleResult)
}

func (w *watch) handleResult(env sim.Env, r Result) {
	run := w.owner.run
	w.failure = Result{Failure: r.Failure, Message: r.Message}
	// A table that existed, and is missing after the faults, has lost its rows. Earlier, a migration may be half done.
	isDropped := r.Failure == Undefined && w.latest.number > 0 && run.World.Now() >= run.QuietFrom()
	w.blind = r.Failure != Succeeded && !isDropped
	switch {
	case r.Failure == Invalid:
		w.abort(r.Message)
	case w.blind:
		w.reading = false
		w.requestPoll()
	default:
		w.incoming.Result = r
		w.emitSightings(env)
		env.Emit(Polled{w.field, len(r.Rows)})
	}
}

func (w *watch) emitSightings(env sim.Env) {
	known := map[string][]*sightedRow{}
	for _, row := range w.latest.rows {
		text := row.encode()
		known[text] = append(known[text], row)
	}
	emitted := 0
	for _, row := range w.incoming.Rows {
		text := row.encode()
		if copies := known[text]; len(copies) > 0 {
			w.incoming.rows = append(w.incoming.rows, copies[0])
			known[text] = copies[1:]
			continue
		}
		sighted := &sightedRow{Row: row, watch: w, requestedStep: w.incoming.requestedStep}
		w.incoming.rows = append(w.incoming.rows, sighted)
		if emitted < maxSightings {
			emitted++
			w.store.unstamped = append(w.store.unstamped, sighted)
			env.Emit(sighted.toSighting())
		}
	}
}

func (w *watch) completePoll() {
	w.reading = false
	w.latest = w.incoming
	for _, row := range w.latest.rows {
		row.step = cmp.Or(row.step, w.owner.run.World.Steps())
	}
	w.onSnapshot()
}

func (w *watch) abort(message string) {
	w.owner.run.Abort(w.owner.registry.ErrorAt("services."+w.field, "%s", message))
}

// reportFailure runs at the end. A name that was never defined is the spec's error, unless faults may have kept the application from
// creating its tables; then it is left to the evidence of the sweep.
func (w *watch) reportFailure() {
	run := w.owner.run
	if w.failure.Failure == Succeeded {
		return
	}
	run.Contents.Add(nameReadErrors(w.field)+harness.Printable(w.failure.Message), 1)
	hadChance := len(run.Plan.Faults) == 0 || w.store.written && w.store.rollbackAt == 0
	if w.failure.Failure == Undefined && w.latest.number == 0 && hadChance {
		w.abort(w.failure.Message + "; the query failed throughout the run, so correct it, or create what it needs in init")
	}
}
