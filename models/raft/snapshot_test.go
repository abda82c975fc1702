package raft

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/disksim"
	"github.com/seedbed-sim/seedbed/sim"
)

// newStoring is newLone with snapshots: the state is the commands that were applied.
func newStoring(t *testing.T, every, keep uint64, terms ...uint64) *lone {
	m := &lone{disk: disksim.New(1, 1, disksim.Config{SyncMin: ms, Crash: []disksim.Mode{disksim.LoseAll}})}
	c := Config{
		Peers: []sim.NodeID{1, 2, 3}, Snapshot: every, Keep: keep, Part: 2,
		Save: func() (state string) {
			for _, cmd := range m.applied {
				state += cmd
			}
			return state
		},
		Restore: func(_ sim.Env, state string) {
			m.applied = nil
			for _, cmd := range state {
				m.applied = append(m.applied, string(cmd))
			}
		},
	}
	first := true
	m.Recorder = sim.NewRecorder(sim.Config{Disk: func(sim.NodeID) sim.Storage { return m.disk }}, 1, 3, func(sim.NodeID) sim.Node {
		if first {
			first = false
			return preload{options{logs: [][]uint64{terms}}, 0}
		}
		m.applied = nil
		m.Raft = New(c, func(_ sim.Env, e Entry) { m.applied = append(m.applied, e.Cmd) })
		return m.Raft
	})
	m.Advance(5 * ms)
	m.reboot()
	t.Cleanup(m.World.Close)
	return m
}

// letters are entries with the commands a, b, c…, by index.
func letters(from, to, term uint64) (list []Entry) {
	for i := from; i <= to; i++ {
		list = append(list, Entry{Index: i, Term: term, Cmd: string(rune('a' + i - 1))})
	}
	return list
}

// parts are a snapshot as a leader of this term sends it, two bytes at a time.
func parts(term, index, indexTerm uint64, state string) (list []sim.Message) {
	s := newSnapshot(index, indexTerm, state)
	for at := 0; at < len(state); at += 2 {
		list = append(list, &InstallSnapshot{
			Term: term, Index: index, IndexTerm: indexTerm, Size: len(state), Sum: s.sum, Offset: at, Part: state[at:min(at+2, len(state))],
		})
	}
	return list
}

func TestSnapshotsOutlastCrashes(t *testing.T) {
	m := newStoring(t, 4, 1)
	m.hear(2, &AppendEntries{Term: 1, Entries: letters(1, 6, 1), Commit: 5})
	m.Advance(ms)
	require.Contains(t, m.Facts, sim.Fact(SnapshotTaken{Index: 5, Sum: newSnapshot(5, 1, "abcde").sum}))
	require.Equal(t, []uint64{4, 6}, []uint64{m.dropped, m.last()})

	m.World.Crash(1) // what a snapshot covers may still be there: nobody has waited for the disk
	m.World.Restart(1)
	m.Advance(5 * ms)
	require.Equal(t, uint64(6), m.last())

	m.hear(2, &AppendEntries{Term: 1, PrevIndex: 6, PrevTerm: 1, Entries: letters(7, 7, 1), Commit: 7})
	m.Advance(ms)
	m.hear(2, &AppendEntries{Term: 1, PrevIndex: 7, PrevTerm: 1, Entries: letters(8, 8, 1), Commit: 7}) // this one syncs
	m.Advance(ms)
	m.reboot()
	require.Equal(t, []string{"a", "b", "c", "d", "e", "f", "g"}, m.applied)
	require.Equal(t, []uint64{6, 8, 7}, []uint64{m.dropped, m.last(), m.commit})
}

// An installed snapshot replaces a log that differs, and keeps what follows the same entry.
func TestInstall(t *testing.T) {
	for _, c := range []struct {
		terms []uint64
		last  uint64
	}{{nil, 3}, {[]uint64{1, 1, 1}, 3}, {[]uint64{1, 1, 1, 1, 1}, 3}, {[]uint64{1, 1, 2, 2, 2}, 5}} {
		m := newStoring(t, 100, 0, c.terms...)
		all := parts(5, 3, 2, "abc")
		require.Empty(t, m.hear(2, all[0]))
		require.Equal(t, []sim.Message{&InstallResponse{Term: 5, Index: 3, Offset: 2}}, m.later())
		require.Equal(t, []sim.Message{&InstallResponse{Term: 5, Index: 3, Offset: 2}}, m.hear(2, all[0]), "it comes twice")
		require.Empty(t, m.hear(2, all[1]))
		require.Equal(t, []sim.Message{&AppendResponse{Term: 5, Index: 3}}, m.later())
		for range 2 {
			require.Equal(t, []string{"a", "b", "c"}, m.applied)
			require.Equal(t, []uint64{3, c.last, 3}, []uint64{m.dropped, m.last(), m.commit}, "%v", c.terms)
			m.reboot()
		}
		require.Equal(t, []sim.Message{&AppendResponse{Term: 5, Index: 3}}, m.hear(2, all[1]), "its answer was lost")
	}
}

func TestDamagedSnapshotIsRefused(t *testing.T) {
	m := newStoring(t, 100, 0)
	all := parts(5, 3, 2, "abc")
	all[1].(*InstallSnapshot).Part = "C"
	m.hear(2, all[0])
	m.later()
	require.Equal(t, []sim.Message{&InstallResponse{Term: 5, Index: 3}}, m.hear(2, all[1]), "it is asked for again")
	require.IsType(t, SnapshotRefused{}, m.Facts[len(m.Facts)-1])
	require.Empty(t, m.applied)
	for _, part := range parts(5, 3, 2, "abc") {
		m.hear(2, part)
		m.Advance(ms)
	}
	require.Equal(t, []string{"a", "b", "c"}, m.applied)
}

// A message that comes late may begin before the log does.
func TestEntriesThatASnapshotCovers(t *testing.T) {
	m := newStoring(t, 100, 0)
	for _, part := range parts(5, 3, 2, "abc") {
		m.hear(2, part)
		m.Advance(ms)
	}
	m.Take()
	late := &AppendEntries{Term: 5, PrevIndex: 1, PrevTerm: 2, Entries: letters(2, 3, 2), Commit: 3}
	require.Equal(t, []sim.Message{&AppendResponse{Term: 5, Index: 3}}, m.hear(2, late))
	late = &AppendEntries{Term: 5, PrevIndex: 1, PrevTerm: 2, Entries: letters(2, 4, 2), Commit: 4}
	require.Empty(t, m.hear(2, late))
	require.Equal(t, []sim.Message{&AppendResponse{Term: 5, Index: 4}}, m.later())
	require.Equal(t, []string{"a", "b", "c", "d"}, m.applied)
}

// A leader sends its snapshot to whom it can send no entries.
func TestLeaderSendsSnapshot(t *testing.T) {
	m := newStoring(t, 2, 0, 1, 1)
	m.lead(t)
	m.hear(3, &AppendResponse{Term: m.term, Index: 3})
	require.Equal(t, uint64(3), m.dropped)
	behind := &AppendResponse{Term: m.term, Index: 2, Reject: true, ConflictIndex: 1}
	first := m.hear(2, behind)
	require.Len(t, first, 1)
	require.IsType(t, &InstallSnapshot{}, first[0])
	m.hear(2, &AppendResponse{Term: m.term, Index: 3})
	m.Do(func(env sim.Env) { _, _, _ = m.Propose(env, "x") })
	m.Advance(ms)
	for _, msg := range m.Take() {
		require.Equal(t, uint64(3), msg.Msg.(*AppendEntries).PrevIndex)
	}
}

// What is whole but makes no sense is refused, with what is wrong.
func TestRedoRefusesSnapshots(t *testing.T) {
	m := newStoring(t, 100, 0)
	for _, part := range parts(5, 3, 2, "abc") {
		m.hear(2, part)
		m.Advance(ms)
	}
	m.hear(2, &AppendEntries{Term: 5, PrevIndex: 3, PrevTerm: 2, Entries: letters(4, 6, 5)})
	m.Advance(ms)
	// written is what the disk gets if the member has gone wrong in this way.
	written := func(change func()) (records []string) {
		list, snapshot := slices.Clone(m.list), *m.snapshot
		defer func() { m.list, m.snapshot = list, &snapshot }()
		change()
		require.NoError(t, m.rewrite())
		for lsn := m.wal.First(); lsn < m.wal.Next(); lsn++ {
			record, err := m.wal.Read(lsn)
			require.NoError(t, err)
			records = append(records, string(record))
		}
		return records
	}
	for _, c := range []struct {
		name, err string
		change    func()
	}{
		{"whole", "", func() {}},
		{"checksum", "checksum", func() { m.snapshot.state = "abd" }},
		{"hole", "entry 5/5 after 3", func() { m.list = append(m.list[:1:1], m.list[2:]...); m.list[1].Index = 5 }},
		{"elsewhere", "a snapshot of entries up to 9", func() { m.snapshot.index = 9 }},
	} {
		r := &Raft{entryLog: entryLog{list: make([]Entry, 1)}}
		var err error
		for _, record := range written(c.change) {
			if err == nil {
				err = r.redo(record)
			}
		}
		if c.err == "" {
			require.NoError(t, err)
			require.Equal(t, m.entryLog, r.entryLog)
			continue
		}
		require.ErrorIs(t, err, ErrCorrupt, c.name)
		require.ErrorContains(t, err, c.err)
	}
	records := written(func() {})
	r := &Raft{entryLog: entryLog{list: make([]Entry, 1)}}
	require.NoError(t, r.redo(records[0]))
	require.ErrorIs(t, r.redo(records[2]), ErrCorrupt, "a part is missing")
}
