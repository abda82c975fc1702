package campaign

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
)

// Status is how far a campaign is.
type Status struct {
	Build          string           `json:"build"`
	At             time.Time        `json:"at"`
	Elapsed        float64          `json:"elapsed_seconds"` // since the coordinator was started
	Seeds          int64            `json:"seeds"`
	SeedsPerSecond float64          `json:"seeds_per_second"` // lately
	Scenarios      []ScenarioStatus `json:"scenarios"`
	Workers        []WorkerStatus   `json:"workers"` // that have answered in the last minutes
	Findings       []*Entry         `json:"findings"`
}

// ScenarioStatus is how far a scenario is.
type ScenarioStatus struct {
	Scenario  string  `json:"scenario"`
	Seeds     int64   `json:"seeds"`
	Failed    int64   `json:"failed"` // runs that were not as expected
	Held      int     `json:"held"`   // of its sometimes,
	Sometimes int     `json:"sometimes"`
	Covered   int     `json:"covered"` // of what can come
	Can       int     `json:"can"`
	Share     float64 `json:"share"` // of all work; equal for all scenarios
	// Deprecated: Why explained unequal shares, and is now constant.
	Why   string   `json:"why"`
	Never []string `json:"never"`
	// Gaps are the missing evidence that would fail the campaign if it ended now.
	Gaps []harness.Remark `json:"gaps,omitempty"`
}

// WorkerStatus is what a worker does.
type WorkerStatus struct {
	Worker   string  `json:"worker"`
	Scenario string  `json:"scenario"`
	Seeds    int64   `json:"seeds"`
	Heard    float64 `json:"heard_seconds"` // ago
}

const (
	away       = 2 * time.Minute // after which a worker that has not answered is taken for gone
	paceWindow = 30 * time.Second
)

// meter counts seeds per second over the last while.
type meter struct{ points []point }

type point struct {
	at    time.Time
	seeds int64
}

func (m *meter) rate(now time.Time, seeds int64) float64 {
	m.points = append(m.points, point{now, seeds})
	for len(m.points) > 2 && now.Sub(m.points[0].at) > paceWindow {
		m.points = m.points[1:]
	}
	first := m.points[0]
	if past := now.Sub(first.at).Seconds(); past > 0 {
		return float64(seeds-first.seeds) / past
	}
	return 0
}

// buildStatus sums up where the campaign is.
func (c *coordinator) buildStatus() *Status {
	now := time.Now()
	s := &Status{Build: thisBuild(), At: now.UTC(), Elapsed: now.Sub(c.began).Seconds(), Findings: c.cases.listEntries()}
	for _, g := range c.goals {
		t := g.done.Tally
		one := ScenarioStatus{
			Scenario: g.scenario.Name, Seeds: t.Seeds, Failed: t.Seeds - t.Expected, Never: t.Missing(), Gaps: t.Gaps(),
			Share: 1 / float64(len(c.goals)), Why: "all get the same",
		}
		for _, p := range t.Checks.Tallies() {
			if p.Quantifier == checkers.Sometimes {
				one.Sometimes++
				if p.Held > 0 {
					one.Held++
				}
			}
		}
		one.Can = len(t.Coverage())
		one.Covered = one.Can - len(t.Uncovered())
		s.Seeds += t.Seeds
		s.Scenarios = append(s.Scenarios, one)
	}
	s.SeedsPerSecond = c.meter.rate(now, s.Seeds)
	for name, m := range c.crew {
		if now.Sub(m.Heard) > away {
			delete(c.crew, name)
			continue
		}
		s.Workers = append(s.Workers, WorkerStatus{name, m.Scenario, m.Seeds, now.Sub(m.Heard).Seconds()})
	}
	slices.SortFunc(s.Workers, func(a, b WorkerStatus) int { return strings.Compare(a.Worker, b.Worker) })
	return s
}

// publishStatus leaves the status where the command status finds it.
func (c *coordinator) publishStatus(ctx context.Context, s *Status) {
	data, err := json.Marshal(s)
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		_ = c.setState(ctx, "status", packer.EncodeAll(data, nil)) // the next one will do
	}
}

// readStatus returns what the coordinator has published last.
func (q *queue) readStatus(ctx context.Context) (*Status, error) {
	stored, err := q.getState(ctx, "status")
	if errors.Is(err, jetstream.ErrKeyNotFound) {
		return nil, errors.New("no campaign of that name has run on this server")
	}
	if err != nil {
		return nil, err
	}
	data, err := unpacker.DecodeAll(stored, nil)
	if err != nil {
		return nil, err
	}
	s := new(Status)
	return s, json.Unmarshal(data, s)
}

// writeTables prints the status as tables.
func (s *Status) writeTables(w io.Writer) error {
	fmt.Fprintf(w, "%d seeds, %.0f per second, %d workers, updated %v ago\n\n", s.Seeds, s.SeedsPerSecond, len(s.Workers), time.Since(s.At).Round(time.Second))
	var t cmdline.Table
	t.Add("scenario", "seeds", "failed", "sometimes", "covered")
	for _, one := range s.Scenarios {
		t.Add(one.Scenario, fmt.Sprint(one.Seeds), fmt.Sprint(one.Failed), fmt.Sprintf("%d/%d", one.Held, one.Sometimes), fmt.Sprintf("%d/%d", one.Covered, one.Can))
	}
	if err := t.Write(w); err != nil {
		return err
	}
	for _, one := range s.Scenarios {
		for _, gap := range one.Gaps {
			fmt.Fprintln(w, harness.Printable("not a pass so far: "+one.Scenario+": "+gap.Summary))
		}
	}
	return writeEntries(w, s.Findings)
}

// writeEntries prints findings as a table.
func writeEntries(w io.Writer, list []*Entry) error {
	if len(list) == 0 {
		return nil
	}
	var t cmdline.Table
	t.Add()
	t.Add("finding", "state", "runs", "first seed", "last seed", "scenario", "violates")
	for _, e := range list {
		t.Add(e.ID, string(e.State), fmt.Sprint(e.Runs), fmt.Sprint(e.First), fmt.Sprint(e.Last), e.Scenario, e.Signature)
	}
	return t.Write(w)
}
