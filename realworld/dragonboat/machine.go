package main

import (
	"encoding/json"
	"fmt"
	"io"

	"github.com/lni/dragonboat/v4/statemachine"
)

type command struct {
	Key, Value string
	Append     bool
}

// machine is the replicated state. Its snapshot is its JSON form.
type machine struct {
	Applied uint64
	Values  map[string]string
}

func newMachine(_, _ uint64) statemachine.IStateMachine { return &machine{Values: map[string]string{}} }

func (m *machine) Update(entry statemachine.Entry) (statemachine.Result, error) {
	if entry.Index <= m.Applied {
		fmt.Println("applies out of order:", entry.Index, "after", m.Applied)
	}
	var c command
	if err := json.Unmarshal(entry.Cmd, &c); err != nil {
		return statemachine.Result{}, err
	}
	if c.Append {
		c.Value = m.Values[c.Key] + c.Value
	}
	m.Applied, m.Values[c.Key] = entry.Index, c.Value
	return statemachine.Result{}, nil
}

func (m *machine) Lookup(key any) (any, error) { return m.Values[key.(string)], nil }

func (m *machine) SaveSnapshot(w io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{}) error {
	return json.NewEncoder(w).Encode(m)
}

func (m *machine) RecoverFromSnapshot(r io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{}) error {
	clear(m.Values)
	return json.NewDecoder(r).Decode(m)
}

func (m *machine) Close() error { return nil }
