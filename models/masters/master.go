package masters

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/wal"
)

// Value is what a key has; before the first update it is the zero V. No method changes one, so messages share them.
type Value[V any] interface {
	// Merge returns what comes of two masters' values. Whatever is merged, in any order and however often, the result is the same.
	Merge(other V) V
}

// Update is what a client wants done to a value.
type Update[V any] interface {
	// Apply returns the value after it, at this master, whose clock shows this time.
	Apply(to V, at sim.NodeID, now clock.Time) V
}

// Config is what masters share.
type Config struct {
	Masters []sim.NodeID
	Every   time.Duration // they ship what others lack; default 50 ms
	Batch   int           // the most keys of one message; default 16
}

// Request asks a master to do something to a key, and for what the key has then.
type Request[V any] struct {
	ID  uint64 // greater than those of the client's earlier requests, to whichever master
	Key string
	Do  Update[V] // nil: only read
}

// Answer is that to the request with this ID.
type Answer[V any] struct {
	ID    uint64
	Value V
}

// Ship brings what a master has of the keys that have changed since the last Have.
type Ship[V any] struct {
	Upto uint64 // the latest change of them all
	Keys []Kept[V]
}

// Have says that a master has on its disk whatever another one had up to a change.
type Have struct{ Upto uint64 }

// Kept is the fact that a master has something on its disk from now on.
type Kept[V any] struct {
	Key     string
	Value   V
	Client  sim.NodeID `json:",omitempty"` // whose update that was; Nobody: it came of a merge
	Request uint64     `json:",omitempty"`
}

// FactName implements sim.Named.
func (Kept[V]) FactName() string { return "Kept" }

// Recovered is the fact that a master has booted, with this on its disk.
type Recovered[V any] struct{ Keys []Kept[V] }

// FactName implements sim.Named.
func (Recovered[V]) FactName() string { return "Recovered" }

// Stopped is the fact that a master does nothing more until it boots again, since its disk has failed.
type Stopped struct{ Err string }

// Master is a node that takes writes, and ships what comes of them.
type Master[V Value[V]] struct {
	c    Config
	log  *wal.Log              // nil: the disk has failed
	keys []changed[V]          // in the order of their changes
	done map[sim.NodeID]uint64 // the last update of each client
	has  map[sim.NodeID]uint64 // the changes up to which another master has them all
}

// changed is what a key has since a change. Changes are numbered as the records of the log are, so a number never means two of them,
// whatever a crash takes: what was not synced was not shipped either. An old Have is as good as a new one.
type changed[V any] struct {
	Kept[V]
	change uint64
}

// record is one of the log. Kept is what a key has from there on. Done is there where the log begins anew: see compact.
type record[V any] struct {
	Kept *Kept[V]              `json:",omitempty"`
	Done map[sim.NodeID]uint64 `json:",omitempty"`
}

var shipTimer = sim.Timer{Name: "ship"}

// New returns a master whose keys have values of this type.
func New[V Value[V]](c Config) *Master[V] {
	c.Every, c.Batch = cmp.Or(c.Every, 50*time.Millisecond), cmp.Or(c.Batch, 16)
	return &Master[V]{c: c, done: map[sim.NodeID]uint64{}, has: map[sim.NodeID]uint64{}}
}

// Start implements sim.Node.
func (m *Master[V]) Start(env sim.Env) {
	if err := m.recover(env.Disk()); err != nil {
		m.stop(env, err)
		return
	}
	var r Recovered[V]
	for _, k := range m.keys {
		r.Keys = append(r.Keys, k.Kept)
	}
	env.Emit(r)
	env.SetTimer(shipTimer, m.c.Every)
}

// Receive implements sim.Node.
func (m *Master[V]) Receive(env sim.Env, from sim.NodeID, msg sim.Message) {
	if m.log == nil {
		return
	}
	switch msg := msg.(type) {
	case *Request[V]:
		m.onRequest(env, from, msg)
	case *Ship[V]:
		m.onShip(env, from, msg)
	case Have:
		m.has[from] = max(m.has[from], msg.Upto)
	}
}

// Timeout implements sim.Node: it is time to ship.
func (m *Master[V]) Timeout(env sim.Env, _ sim.Timer) {
	env.SetTimer(shipTimer, m.c.Every)
	for _, id := range m.c.Masters {
		if id != env.ID() {
			m.maybeShip(env, id)
		}
	}
}

// Inspect implements sim.Inspector.
func (m *Master[V]) Inspect() any {
	keys := make(map[string]V, len(m.keys))
	for _, k := range m.keys {
		keys[k.Key] = k.Value
	}
	return keys
}

// Get is what a key has at this master.
func (m *Master[V]) Get(key string) (v V) {
	if i := m.find(key); i >= 0 {
		return m.keys[i].Value
	}
	return v
}

func (m *Master[V]) find(key string) int {
	return slices.IndexFunc(m.keys, func(k changed[V]) bool { return k.Key == key })
}

// onRequest does what a client wants, once, however often the request arrives.
func (m *Master[V]) onRequest(env sim.Env, client sim.NodeID, r *Request[V]) {
	last := m.done[client]
	if r.ID < last {
		return // it is late: the client has given it up, and gone on
	}
	if r.Do != nil && r.ID > last {
		value := r.Do.Apply(m.Get(r.Key), env.ID(), env.Now())
		if !m.keep(env, Kept[V]{Key: r.Key, Value: value, Client: client, Request: r.ID}) {
			return
		}
	}
	env.Send(client, &Answer[V]{ID: r.ID, Value: m.Get(r.Key)})
}

// maybeShip sends another master what it lacks. That is sent again until the master has it.
func (m *Master[V]) maybeShip(env sim.Env, to sim.NodeID) {
	var s Ship[V]
	for _, k := range m.keys { // the earliest change first, so that all up to the last one of the message are there
		if k.change > m.has[to] && len(s.Keys) < m.c.Batch {
			s.Upto, s.Keys = k.change, append(s.Keys, k.Kept)
		}
	}
	if len(s.Keys) > 0 {
		env.Send(to, &s)
	}
}

// onShip merges what another master has. What is new is a change of this master's as well, which it ships to all. So a write gets
// around those who cannot reach each other; who has it already finds nothing new in it, and there it ends.
func (m *Master[V]) onShip(env sim.Env, from sim.NodeID, s *Ship[V]) {
	var news []Kept[V]
	for _, k := range s.Keys {
		mine := m.Get(k.Key)
		if merged := mine.Merge(k.Value); sim.DeepHash(merged) != sim.DeepHash(mine) {
			news = append(news, Kept[V]{Key: k.Key, Value: merged})
		}
	}
	if m.keep(env, news...) {
		env.Send(from, Have{s.Upto})
	}
}

// keep puts news on the disk. Nobody may hear of them before. It is false if the disk fails.
func (m *Master[V]) keep(env sim.Env, news ...Kept[V]) bool {
	if len(news) == 0 {
		return true
	}
	err := m.compact()
	for i := 0; i < len(news) && err == nil; i++ {
		var change uint64
		if change, err = m.append(record[V]{Kept: &news[i]}); err == nil {
			m.take(news[i], change)
		}
	}
	if err == nil {
		err = m.log.Sync()
	}
	if err != nil {
		m.stop(env, err)
		return false
	}
	for _, k := range news {
		env.Emit(k)
	}
	return true
}

func (m *Master[V]) append(r record[V]) (lsn uint64, err error) {
	b, err := json.Marshal(r)
	if err != nil {
		return 0, err
	}
	return m.log.Append(b)
}

// take has a key change in memory.
func (m *Master[V]) take(k Kept[V], change uint64) {
	if i := m.find(k.Key); i >= 0 {
		m.keys = slices.Delete(m.keys, i, i+1)
	}
	m.keys = append(m.keys, changed[V]{k, change})
	if k.Client != sim.Nobody {
		m.done[k.Client] = max(m.done[k.Client], k.Request)
	}
}

// compact begins the log anew, once it has eight times as many records as there are keys. The next sync makes that durable.
func (m *Master[V]) compact() error {
	first := m.log.Next()
	if first-m.log.First() <= 8*uint64(len(m.keys)+1) {
		return nil
	}
	_, err := m.append(record[V]{Done: m.done})
	for i := 0; i < len(m.keys) && err == nil; i++ {
		_, err = m.append(record[V]{Kept: &m.keys[i].Kept})
	}
	if err != nil {
		return err
	}
	return m.log.TruncatePrefix(first)
}

// recover reads back what is on the disk.
func (m *Master[V]) recover(disk sim.Disk) (err error) {
	if m.log, err = wal.Open(disk, "masters", wal.Options{}); err != nil {
		return err
	}
	lsn := m.log.First() - 1
	return m.log.Replay(func(rec string) error {
		lsn++
		var r record[V]
		if err := json.Unmarshal([]byte(rec), &r); err != nil {
			return fmt.Errorf("masters: malformed record %d: %w", lsn, err)
		}
		if r.Done != nil {
			m.done = r.Done
		}
		if r.Kept != nil {
			m.take(*r.Kept, lsn)
		}
		return nil
	})
}

// stop has the master do nothing more until it boots again.
func (m *Master[V]) stop(env sim.Env, err error) {
	m.log = nil
	env.StopTimer(shipTimer)
	env.Emit(Stopped{err.Error()})
}
