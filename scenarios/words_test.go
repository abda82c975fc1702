package scenarios_test

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/scenarios"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Each rule of the words is about something that nodes say, to others or to nobody, and each group of its match is there.
func TestWordsAreAboutFacts(t *testing.T) {
	testtier.Nightly(t)
	unsaid := rules{}
	for _, s := range scenarios.Catalogue().All() {
		if s.Words == nil {
			continue
		}
		require.NoError(t, s.Words.Check(), s.Name)
		for _, w := range s.Words.Says {
			unsaid.add(t, w.Match, slices.Concat([]string{w.Say}, w.About, w.Leads))
		}
		for _, w := range s.Words.Roles {
			unsaid.add(t, w.Match, nil)
		}
		for _, w := range s.Words.Logs {
			unsaid.add(t, w.Match, []string{w.Log, w.Index, w.To, w.Epoch, w.Text})
		}
	}
	// No protocol of the catalogue takes snapshots or changes its members, but those of others do, and have these words.
	for _, fact := range []any{replicated.InstalledSnapshot{Index: 7, Term: 2}, replicated.Regrouped{}} {
		unsaid.hear(fact)
		unsaid.hear(sim.Scoped{Scope: "log", Inner: fact})
		unsaid.hear(sim.Scoped{Scope: "p0", Inner: fact})
	}
	for seed := uint64(1); seed <= 25; seed++ {
		for _, s := range scenarios.Catalogue().All() {
			if s.Words != nil && unsaid.any(s.Words) {
				s.RunSeed(seed, harness.Options{Observer: unsaid})
			}
		}
	}
	for match := range unsaid {
		t.Errorf("nobody says %s", match)
	}
}

// rules are by their match. As an observer they lose those that match what a run says: most do so in the first run, so that few runs
// are needed.
type rules map[string]*regexp.Regexp

func (u rules) add(t *testing.T, match string, uses []string) {
	r := regexp.MustCompile(match)
	u[match] = r
	for _, use := range uses {
		for _, group := range regexp.MustCompile(`\$(\d+)`).FindAllStringSubmatch(use, -1) {
			n, _ := strconv.Atoi(group[1])
			assert.LessOrEqual(t, n, r.NumSubexp(), "%s has no group %d", match, n)
		}
	}
}

// any tells whether rules of these words are left.
func (u rules) any(w *trace.Words) bool {
	return slices.ContainsFunc(w.Says, func(w trace.Saying) bool { return u[w.Match] != nil }) ||
		slices.ContainsFunc(w.Roles, func(w trace.Role) bool { return u[w.Match] != nil }) ||
		slices.ContainsFunc(w.Logs, func(w trace.LogOp) bool { return u[w.Match] != nil })
}

// hear drops the rules that match the text of a fact or message, as a recording has it.
func (u rules) hear(said any) {
	text := trace.Text(said)
	maps.DeleteFunc(u, func(_ string, r *regexp.Regexp) bool { return r.MatchString(text) })
}

func (u rules) Step(s *sim.Step) {
	if len(u) > 0 && (s.Kind == sim.KindFact || s.Kind == sim.KindDeliver) {
		u.hear(s.Payload)
	}
}

func (rules) Log(sim.NodeID, string)          {}
func (rules) Settled(uint64, sim.NodeID, any) {}
