package raft

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
	"github.com/seedbed-sim/seedbed/sim"
)

func TestDiskErrorHalts(t *testing.T) {
	for _, c := range []struct {
		name string
		act  func(*lone)
	}{
		{"vote", func(m *lone) { m.hear(2, &VoteRequest{Term: 9, LastIndex: 9, LastTerm: 9}) }},
		{"append", func(m *lone) { m.hear(2, &AppendEntries{Term: 9, Entries: entries(1, 9)}) }},
		{"term", func(m *lone) { m.hear(2, &AppendResponse{Term: 9, Reject: true}) }},
		{"propose", func(m *lone) { m.Do(func(env sim.Env) { _, _, _ = m.Propose(env, "x") }) }},
		{"campaign", func(m *lone) {
			m.Do(func(env sim.Env) { m.becomeFollower(env, m.term, sim.Nobody); m.campaign(env) })
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newLone(t, 3, ballot{term: 1})
			if c.name == "propose" || c.name == "campaign" {
				m.lead(t)
			} else {
				m.Advance(160 * ms)
				m.Take()
			}
			m.disk.FailSyncs(sim.Million)
			c.act(m)
			require.Empty(t, m.later(), "nothing that depends on it is sent")
			require.Equal(t, Halted, m.role)
			stopped, ok := m.Facts[len(m.Facts)-1].(Stopped)
			require.True(t, ok, "%v", m.Facts)
			require.Contains(t, stopped.Err, sim.ErrIO.Error())

			m.disk.FailSyncs(0)
			facts := len(m.Facts)
			require.Empty(t, m.hear(2, &VoteRequest{Term: 99, LastIndex: 99, LastTerm: 99}))
			m.Do(func(env sim.Env) {
				_, _, err := m.Propose(env, "x")
				require.Equal(t, ErrStopped, err)
				require.Equal(t, ErrStopped, m.ReadIndex(env, 1))
			})
			m.Advance(10 * time.Second)
			require.Empty(t, m.said())
			require.Len(t, m.Facts, facts+1, "the refused read")

			m.World.Crash(1)
			m.World.Restart(1)
			m.Advance(10 * ms)
			require.Equal(t, Follower, m.role)
		})
	}
}

func TestOpenErrorHalts(t *testing.T) {
	m := newLone(t, 3, ballot{term: 1}, 1, 1, 1)
	m.hear(2, &AppendEntries{Term: 1, PrevIndex: 3, PrevTerm: 1, Entries: entries(4, 1)})
	m.Advance(ms)
	m.World.Crash(1)
	require.True(t, m.disk.Corrupt("raft/00000001.seg", 80, 0xff))
	m.World.Restart(1)
	m.Advance(10 * ms)
	require.Equal(t, Halted, m.role)
	require.IsType(t, Stopped{}, m.Facts[len(m.Facts)-1])
}

// What is saved is what is recovered, whatever replaced what.
func TestRecoverWhatWasSaved(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		m := newLone(t, 3, ballot{})
		for range rapid.IntRange(1, 6).Draw(rt, "steps") {
			term := m.term + rapid.Uint64Range(0, 2).Draw(rt, "term")
			if rapid.Bool().Draw(rt, "vote") {
				m.hear(2, &VoteRequest{Term: term, LastIndex: 1 << 40, LastTerm: 1 << 40})
			} else {
				term = max(term, 1, m.at(m.last()).Term)
				prev := rapid.Uint64Range(0, m.last()).Draw(rt, "prev")
				terms := rapid.SliceOfN(rapid.Just(term), 1, 5).Draw(rt, "entries")
				m.hear(2, &AppendEntries{Term: term, PrevIndex: prev, PrevTerm: m.at(prev).Term, Entries: entries(prev+1, terms...)})
			}
			m.Advance(200 * ms)
			m.said()
			if m.role != Follower {
				m.Do(func(env sim.Env) { m.becomeFollower(env, m.term, sim.Nobody); m.persist(env) })
			}
			m.Advance(5 * ms)
			b, log := m.ballot, slices.Clone(m.list)
			m.reboot()
			require.Equal(rt, b, m.ballot)
			require.Equal(rt, log, m.list)
		}
	})
}

func TestRedoRefusesNonsense(t *testing.T) {
	for _, rec := range []string{"", "?", "B", "B\x01", "B\x05\x01!", "B\x01\x01", "E", "E\x00\x01", "E\x04\x09", "E\x03\x01", "E\x80"} {
		r := &Raft{ballot: ballot{term: 3}, entryLog: entryLog{list: append(make([]Entry, 1), entries(1, 1, 2)...)}}
		err := r.redo(rec)
		assert.True(t, errors.Is(err, ErrCorrupt), "%q: %v", rec, err)
	}
}
