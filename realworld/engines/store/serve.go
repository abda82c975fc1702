package store

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
)

// Port is where stores are served.
const Port = "8080"

// Request is a transaction. On a connection it is one line of JSON, and so is its Response.
type Request struct {
	Steps   []Step
	Reopen  bool `json:",omitempty"` // close and open the store first
	Abandon bool `json:",omitempty"` // roll the changes back
}

// Step makes a change, or reads its key.
type Step struct {
	Change
	Read bool `json:",omitempty"`
}

// Response acknowledges a Request.
type Response struct {
	Reads []*string `json:",omitempty"` // nil for a key that is absent
}

// server lets clients use a store, and shows them only durable data. It ends as soon as the store fails.
type server struct {
	open func(folder string) (Store, error)

	using sync.RWMutex // held for writing while the store is closed
	store Store

	mu sync.Mutex
	// locks has each key that was ever used. A transaction holds its keys until it is durable, since an engine may show it earlier.
	locks map[string]*sync.Mutex
}

const folder = "/data"

// indexKey lists the keys of server.locks in the store, with spaces between them.
const indexKey = "index"

// Serve opens a store, and serves it for ever.
func Serve(open func(folder string) (Store, error)) {
	s := &server{open: open, locks: map[string]*sync.Mutex{}}
	must("make a folder", os.MkdirAll(folder, 0o755))
	s.openStore()
	s.rewriteRecovered()
	l, err := net.Listen("tcp", ":"+Port)
	must("listen", err)
	for {
		conn, err := l.Accept()
		must("accept", err)
		go s.serve(conn)
	}
}

// must ends the program after an error, with a line that worlds look for.
func must(do string, err error) {
	if err != nil {
		fmt.Printf("cannot %s: %v\n", do, err)
		os.Exit(1)
	}
}

func (s *server) openStore() {
	var err error
	s.store, err = s.open(folder)
	must("open the store", err)
}

// rewriteRecovered makes the state of all keys durable, absent ones included. An engine may recover an unacknowledged write from the
// page cache without syncing it, and a crash would then undo what clients have read.
func (s *server) rewriteRecovered() {
	index := s.get(indexKey)
	if index.Delete {
		return
	}
	changes := []Change{index}
	for key := range strings.FieldsSeq(index.Value) {
		s.locks[key] = &sync.Mutex{}
		changes = append(changes, s.get(key))
	}
	must("write", s.store.Write(changes))
}

// get returns the change that would give a key its current state.
func (s *server) get(key string) Change {
	value, found, err := s.store.Get(key)
	must("get", err)
	return Change{Key: key, Value: value, Delete: !found}
}

func (s *server) serve(conn net.Conn) {
	defer conn.Close()
	in, out := json.NewDecoder(conn), json.NewEncoder(conn)
	for {
		var r Request
		if in.Decode(&r) != nil || out.Encode(s.handle(r)) != nil {
			return
		}
	}
}

func (s *server) handle(r Request) (response Response) {
	if r.Reopen {
		s.using.Lock()
		must("close the store", s.store.Close())
		s.openStore()
		s.using.Unlock()
	}
	s.using.RLock()
	defer s.using.RUnlock()
	for _, lock := range s.findLocks(r.Steps) {
		lock.Lock()
		defer lock.Unlock()
	}
	var changes []Change
	written := map[string]Change{}
	for _, step := range r.Steps {
		if !step.Read {
			changes, written[step.Key] = append(changes, step.Change), step.Change
			continue
		}
		state, ok := written[step.Key]
		if !ok {
			state = s.get(step.Key)
		}
		var value *string
		if !state.Delete {
			value = &state.Value
		}
		response.Reads = append(response.Reads, value)
	}
	if r.Abandon {
		must("abandon", s.store.Abandon(changes))
	} else if len(changes) > 0 {
		must("write", s.store.Write(changes))
	}
	return response
}

// findLocks returns the locks of a transaction in the order of their keys, which prevents deadlocks. It adds new keys to the index.
func (s *server) findLocks(steps []Step) (locks []*sync.Mutex) {
	var keys []string
	for _, step := range steps {
		keys = append(keys, step.Key)
	}
	slices.Sort(keys)
	s.mu.Lock()
	defer s.mu.Unlock()
	known := len(s.locks)
	for _, key := range slices.Compact(keys) {
		if s.locks[key] == nil {
			s.locks[key] = &sync.Mutex{}
		}
		locks = append(locks, s.locks[key])
	}
	if len(s.locks) > known {
		must("write", s.store.Write([]Change{{Key: indexKey, Value: strings.Join(slices.Sorted(maps.Keys(s.locks)), " ")}}))
	}
	return locks
}
