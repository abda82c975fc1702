package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/hashicorp/raft"
)

type command struct{ Method, Key, Value string }

// machine is the replicated state. It needs no lock, since reads go through the log.
type machine struct {
	Values  map[string]string
	Applied uint64
}

func (m *machine) Apply(entry *raft.Log) any {
	if entry.Index <= m.Applied {
		fmt.Printf("applies out of order: entry %d after %d\n", entry.Index, m.Applied)
	}
	m.Applied = entry.Index
	var c command
	check(json.Unmarshal(entry.Data, &c))
	if c.Method == http.MethodPut || c.Method == http.MethodDelete { // an empty value is an absent key
		m.Values[c.Key] = c.Value
	}
	return m.Values[c.Key]
}

func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	data, err := json.Marshal(m)
	return snapshot(data), err
}

func (m *machine) Restore(r io.ReadCloser) error {
	clear(m.Values)
	return json.NewDecoder(r).Decode(m)
}

type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (snapshot) Release() {}
