package replicated

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/seedbed-sim/seedbed/sim"
)

// Storable is a Machine whose state can be written down. A log can drop the entries that have led to it then: see Server.Snapshot.
type Storable interface {
	Machine
	// Save appends the state to b.
	Save(b []byte) []byte
	// Load replaces the state by one that Save has written, maybe at another member. It may emit facts.
	Load(env sim.Env, state string)
	// SaveResult appends a result of Apply to b, and LoadResult returns it again.
	SaveResult(b []byte, result any) []byte
	LoadResult(text string) any
}

// Snapshot is the state of the service after all commands that were applied, sessions included: else a command that comes twice, once
// before the snapshot and once behind it, would take effect twice. The Machine must be Storable.
func (s *Server) Snapshot() string {
	machine := s.storable()
	b := binary.AppendUvarint(make([]byte, 0, 256), uint64(len(s.sessions)))
	var result []byte
	for _, client := range slices.Sorted(maps.Keys(s.sessions)) {
		last := s.sessions[client]
		b = binary.AppendUvarint(b, uint64(client))
		b = binary.AppendUvarint(b, last.seq)
		result = machine.SaveResult(result[:0], last.result)
		b = AppendString(b, string(result))
	}
	return string(machine.Save(b))
}

// Restore replaces the state by a Snapshot. A log calls it at a boot, before it applies what comes behind the snapshot, and when its
// leader has sent one.
func (s *Server) Restore(env sim.Env, snapshot string) {
	machine := s.storable()
	f := FieldsOf(snapshot)
	clear(s.sessions)
	for range f.Uint() {
		client, seq, result := Session(f.Uint()), f.Uint(), f.Text()
		if f.Bad() {
			panic(fmt.Sprintf("replicated: this is no snapshot of a service: %x", snapshot))
		}
		s.sessions[client] = session{seq, machine.LoadResult(result)}
	}
	machine.Load(env, f.Rest())
}

func (s *Server) storable() Storable {
	machine, ok := s.machine.(Storable)
	if !ok {
		panic(fmt.Sprintf("replicated: %T is not Storable, so there are no snapshots of it", s.machine))
	}
	return machine
}

// Save implements Storable.
func (m keyValues) Save(b []byte) []byte {
	for _, key := range slices.Sorted(maps.Keys(m)) {
		b = AppendString(AppendString(b, key), m[key])
	}
	return b
}

// Load implements Storable.
func (m keyValues) Load(_ sim.Env, state string) {
	clear(m)
	f := FieldsOf(state)
	for f.Rest() != "" {
		key := f.Text()
		m[key] = f.Text()
	}
	f.mustBeWhole(state)
}

// SaveResult implements Storable.
func (m keyValues) SaveResult(b []byte, result any) []byte {
	r := result.(KVResult)
	if r.OK {
		return append(append(b, 1), r.Value...)
	}
	return append(append(b, 0), r.Value...)
}

// LoadResult implements Storable.
func (m keyValues) LoadResult(text string) any { return KVResult{Value: text[1:], OK: text[0] == 1} }

// Save implements Storable.
func (m *recordLog) Save(b []byte) []byte {
	for _, record := range m.records {
		b = AppendString(b, record)
	}
	return b
}

// Load implements Storable. It states a Logged for each record that was not there.
func (m *recordLog) Load(env sim.Env, state string) {
	had := m.records
	m.records = nil
	f := FieldsOf(state)
	for offset := 0; f.Rest() != ""; offset++ {
		record := f.Text()
		m.records = append(m.records, record)
		if offset >= len(had) || had[offset] != record {
			env.Emit(Logged{Offset: uint64(offset), Record: record})
		}
	}
	f.mustBeWhole(state)
}

// SaveResult implements Storable.
func (m *recordLog) SaveResult(b []byte, result any) []byte {
	r := result.(LogResult)
	return append(binary.AppendUvarint(b, r.Offset), r.Records...)
}

// LoadResult implements Storable.
func (m *recordLog) LoadResult(text string) any {
	f := FieldsOf(text)
	return LogResult{Offset: f.Uint(), Records: Records(f.Rest())}
}

var _, _ Storable = keyValues(nil), (*recordLog)(nil)
