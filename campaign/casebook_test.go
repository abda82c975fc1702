package campaign

import (
	"bytes"
	"context"
	"errors"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/scenarios"
)

const wrong = `always "right"`

// program is a version of a real program.
func program(digest string) *harness.Scenario {
	return &harness.Scenario{Name: "seedbed.yaml", Digest: digest}
}

func failures(s *harness.Scenario, signature string, runs int64, firstSeed uint64) *harness.Tally {
	finding := harness.Finding{Signature: signature, Runs: runs, Seeds: []uint64{firstSeed}}
	return &harness.Tally{Scenario: s, Findings: []harness.Finding{finding}}
}

func onlyEntry(t *testing.T, l ledger) *Entry {
	t.Helper()
	list, err := l.entries(t.Context())
	require.NoError(t, err)
	require.Len(t, list, 1)
	return list[0]
}

// mockCampaign is a casebook whose plans give a set signature, or pass if that is empty.
type mockCampaign struct {
	*casebook
	t        *testing.T
	scenario *harness.Scenario
	said     bytes.Buffer
	told     []State
	replays  int
}

func newMockCampaign(t *testing.T, l ledger, id, version, signature string) *mockCampaign {
	c := &mockCampaign{t: t, scenario: program(version)}
	var err error
	c.casebook, err = openCasebook(t.Context(), l, id, &c.said)
	require.NoError(t, err)
	c.find = func(string) *harness.Scenario { return c.scenario }
	c.tell = func(_ context.Context, e *Entry) error {
		c.told = append(c.told, e.State)
		return nil
	}
	c.reproduce = func(context.Context, *Entry, []byte) (*reproduction, error) {
		if c.replays++; signature == "" {
			return nil, nil
		}
		return &reproduction{signature, "about " + version, map[string][]byte{planFile: []byte(version)}}, nil
	}
	return c
}

func (c *mockCampaign) see(signature string, runs int64) *mockCampaign {
	c.recordFindings(failures(c.scenario, signature, runs, 7), nil)
	require.NoError(c.t, c.saveChanges(c.t.Context()))
	return c
}

func (c *mockCampaign) finish() *mockCampaign {
	drain := make(chan struct{})
	close(drain)
	c.investigateQueued(c.t.Context(), drain)
	return c
}

func tempLedger(t *testing.T) ledger {
	l, err := openSQL(t.Context(), "sqlite:"+filepath.Join(t.TempDir(), "ledger.db"))
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.close() })
	return l
}

func TestTheStatesOfAFinding(t *testing.T) {
	l := tempLedger(t)
	expect := func(c *mockCampaign, state State, runs int64, told ...State) {
		t.Helper()
		e := onlyEntry(t, l)
		require.Equal(t, state, e.State)
		require.Equal(t, runs, e.Runs)
		require.Equal(t, told, c.told)
		require.Empty(t, c.said.String())
	}
	expect(newMockCampaign(t, l, "a", "v1", wrong).see(wrong, 2).finish(), New, 2, New)
	expect(newMockCampaign(t, l, "a", "v1", wrong).see(wrong, 3).finish(), New, 3) // resumed

	old := newMockCampaign(t, l, "b", "v1", wrong).see(wrong, 1).finish()
	expect(old, Known, 4)
	assert.Zero(t, old.replays, "nothing has changed")

	expect(newMockCampaign(t, l, "c", "v2", "").finish(), Fixed, 4)
	expect(old.see(wrong, 2).finish(), Fixed, 5) // it still runs v1

	expect(newMockCampaign(t, l, "d", "v3", wrong).finish(), Back, 5, Back) // by its plan
	expect(newMockCampaign(t, l, "e", "v4", "").finish(), Fixed, 5)
	expect(newMockCampaign(t, l, "f", "v4", wrong).see(wrong, 1).finish(), Back, 6, Back) // by another seed
	expect(newMockCampaign(t, l, "g", "v5", wrong).finish(), Back, 6)
}

func TestNothingIsFixedWithoutEvidence(t *testing.T) {
	l := tempLedger(t)
	newMockCampaign(t, l, "a", "v1", wrong).see(wrong, 1).finish()

	broken := newMockCampaign(t, l, "b", "v2", "")
	broken.reproduce = func(context.Context, *Entry, []byte) (*reproduction, error) { return nil, errors.New("it hangs") }
	assert.Contains(t, broken.finish().said.String(), "cannot reproduce it: it hangs")
	assert.Equal(t, Known, onlyEntry(t, l).State)

	seen := newMockCampaign(t, l, "c", "v3", "").see(wrong, 1).finish()
	assert.Contains(t, seen.said.String(), "it failed in this campaign, but its seeds now pass")
	assert.Equal(t, Known, onlyEntry(t, l).State)
}

func TestAnEntryIsCarriedOverToItsLongerSignature(t *testing.T) {
	const longer = wrong + ": G1a"
	for name, seenAgain := range map[string]int64{"before it is seen again": 0, "after it is seen again": 5} {
		t.Run(name, func(t *testing.T) {
			l := tempLedger(t)
			newMockCampaign(t, l, "a", "v1", wrong).see(wrong, 3).finish()
			old := onlyEntry(t, l)

			c := newMockCampaign(t, l, "b", "v2", longer)
			if seenAgain > 0 {
				c.see(longer, seenAgain)
			}
			assert.Empty(t, c.finish().told)
			e := onlyEntry(t, l)
			assert.Equal(t, longer, e.Signature)
			assert.Equal(t, entryID(e.Scenario, longer), e.ID)
			assert.Equal(t, Known, e.State)
			assert.Equal(t, 3+seenAgain, e.Runs)
			assert.Equal(t, []string{old.ID}, e.Aliases)
			assert.Equal(t, old.Found, e.Found)
			assert.Equal(t, old.Since, e.Since)
			plan, err := l.file(t.Context(), e.ID, planFile)
			require.NoError(t, err)
			assert.NotNil(t, plan)

			put(t, l, old) // as if the campaign had been killed before it deleted the old entry
			newMockCampaign(t, l, "c", "v2", longer).finish()
			assert.Equal(t, e, onlyEntry(t, l))
		})
	}
}

func TestOtherCampaignsRelativePathsAreLeftAlone(t *testing.T) {
	registry := scenarios.Catalogue()
	registry.OpenFiles(func(file string) (*harness.Scenario, error) { return &harness.Scenario{Name: file}, nil })
	find := finderFor(registry, []*harness.Scenario{{Name: "ours.yaml@5"}})
	for _, name := range []string{"raft/kv", "ours.yaml", filepath.Join(t.TempDir(), "absolute.yaml")} {
		assert.NotNil(t, find(name), name)
	}
	for _, name := range []string{"theirs.yaml", "theirs.yaml@5", "of/another/binary"} {
		assert.Nil(t, find(name), name)
	}
}
