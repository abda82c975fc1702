package campaign

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/frontend/results"
)

// coordinator hands out jobs, and merges what comes of them. It is one goroutine.
type coordinator struct {
	*queue
	id    string // of the campaign: answers for another one are left alone
	goals []*goal
	say   io.Writer
	cases *casebook

	meter meter
	crew  map[string]*crewMember // by name
	began time.Time
}

// goal is a scenario, and which of its seeds are to be run.
type goal struct {
	scenario *harness.Scenario
	wanted   seeds.Ranges
	hash     uint64 // of the run of the first one
	done     *results.Part
	lost     seeds.Ranges      // that no worker lived through
	suspects []seeds.Range     // jobs that nobody lived through, in halves: one seed may be to blame
	out      []job             // that are not answered yet
	pace     time.Duration     // of a seed; 0: nobody knows yet
	spent    time.Duration     // by workers, since this coordinator started
	latest   map[string]uint64 // seed, by the signature of what it found
	changed  bool              // since it was kept
}

// crewMember is a worker that has answered.
type crewMember struct {
	Scenario string
	Seeds    int64
	Heard    time.Time
}

const (
	jobSpan    = time.Second // that a job takes, about, unless there are very many workers
	mostPerSec = 50          // jobs, which the coordinator merges at leisure
	lookEvery  = 500 * time.Millisecond

	publishEvery = 2 * time.Second
)

// newGoal runs the first seed: workers must come to the same hash.
func newGoal(s *harness.Scenario, wanted seeds.Ranges) *goal {
	r := s.RunSeed(wanted[0].First, harness.Options{})
	return &goal{scenario: s, wanted: wanted, hash: r.Hash, latest: map[string]uint64{}, done: &results.Part{Scenario: s, Tally: harness.NewTally(s)}}
}

// missingSeeds are the seeds that nobody has run, and nobody is to run.
func (g *goal) missingSeeds() seeds.Ranges {
	missing := g.wanted.Without(g.done.Seeds).Without(g.lost)
	for _, j := range g.out {
		missing = missing.Without(seeds.Ranges{{First: j.First, Last: j.Last}})
	}
	return missing
}

// isDone reports whether all that was asked for is done.
func (c *coordinator) isDone() bool {
	return !slices.ContainsFunc(c.goals, func(g *goal) bool { return len(g.out) > 0 || len(g.missingSeeds()) > 0 })
}

// runUntilDone goes on until all is done, or ctx ends. Then what was handed out last is waited for, a little.
func (c *coordinator) runUntilDone(ctx context.Context, show func(*Status)) error {
	// The last coordinator may have stored results and ended before the ledger had them.
	if err := c.storeProgress(ctx); isPermanent(err) {
		return err
	}
	published := time.Time{}
	for !c.isDone() && ctx.Err() == nil {
		if err := c.mergeAnswers(ctx); err != nil {
			return err
		}
		if err := c.dispatchJobs(ctx); err != nil {
			return err
		}
		s := c.buildStatus()
		show(s)
		if time.Since(published) > publishEvery {
			published = time.Now()
			c.publishStatus(ctx, s)
		}
	}
	if c.isDone() {
		return nil
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	_ = c.withdrawJobs(last)
	return c.mergeAnswers(last)
}

// mergeAnswers takes the answers that are there, keeps what has come of all, and only then lets go of them.
func (c *coordinator) mergeAnswers(ctx context.Context) error {
	batch, err := c.answers.Fetch(500, jetstream.FetchMaxWait(lookEvery))
	if err != nil {
		pause(ctx, lookEvery)
		return c.closedError() // or else the server is away, as the connection has said
	}
	var taken []jetstream.Msg
	var failed error
	for m := range batch.Messages() {
		var a answer
		switch err := c.decodeMessage(ctx, m, &a); {
		case err != nil && !isPermanent(err):
			continue // it is delivered again
		case err != nil || a.Job.Campaign != c.id:
		case a.Error != "":
			ran := seeds.Range{First: a.Job.First, Last: a.Job.Last}
			failed = cmp.Or(failed, fmt.Errorf("%s, seeds %s: %s", a.Job.Scenario, ran, a.Error))
		default:
			if err := c.recordAnswer(&a); err != nil {
				return err
			}
		}
		taken = append(taken, m)
	}
	if err := c.storeProgress(ctx); isPermanent(err) {
		return err
	} else if err != nil {
		return nil // it is over; whoever goes on with the campaign gets the answers again
	}
	for _, m := range taken {
		c.acknowledge(ctx, m)
	}
	return failed
}

// recordAnswer counts an answer. One that counts already changes nothing.
func (c *coordinator) recordAnswer(a *answer) error {
	g := c.findGoal(a.Job.Scenario)
	if g == nil {
		return nil
	}
	for i, j := range g.out {
		if j.First == a.Job.First && j.Last == a.Job.Last {
			g.out = append(g.out[:i], g.out[i+1:]...)
			break
		}
	}
	ran := seeds.Ranges{{First: a.Job.First, Last: a.Job.Last}}
	if a.Results == nil {
		g.bisectCrashedJob(ran)
		return nil
	}
	r, err := results.Read(a.Results, harness.ThisBuild(), func(name string) (*harness.Scenario, error) { return c.findGoal(name).scenario, nil })
	if err != nil {
		return fmt.Errorf("worker %s: %w", a.Worker, err)
	}
	part := r.Parts[0]
	if g.done.Merge(part) != nil { // it came twice
		return nil
	}
	g.lost = g.lost.Without(ran)
	g.changed = true
	g.spent += part.Wall
	for _, f := range part.Tally.Findings {
		g.latest[f.Signature] = f.Seeds[len(f.Seeds)-1]
	}
	g.pace = part.Wall / time.Duration(part.Tally.Seeds)
	m := collect.Entry(c.crew, a.Worker)
	m.Scenario, m.Seeds, m.Heard = a.Job.Scenario, m.Seeds+part.Tally.Seeds, time.Now()
	return nil
}

// bisectCrashedJob takes note of seeds that have ended all workers who tried.
func (g *goal) bisectCrashedJob(ran seeds.Ranges) {
	if ran.Len() > 1 {
		g.suspects = append(g.suspects, ran.Part(1, 2)[0], ran.Part(2, 2)[0])
		return
	}
	g.lost = g.lost.With(ran)
	g.changed = true
}

func (c *coordinator) findGoal(scenario string) *goal {
	return collect.Find(c.goals, func(g *goal) bool { return g.scenario.Name == scenario })
}

// dispatchJobs sees to it that there are jobs for all workers, and a few more.
func (c *coordinator) dispatchJobs(ctx context.Context) error {
	info, err := c.jobs.Info(ctx)
	if err != nil {
		return nil // as above
	}
	at := info.NumAckPending + info.NumWaiting // workers
	if info.NumPending == 0 && info.NumAckPending == 0 {
		if err := c.reclaimLostJobs(ctx); err != nil {
			return nil
		}
	}
	for n := int(info.NumPending); n < 2+at; n++ {
		g := pickGoal(c.goals)
		if g == nil {
			return nil
		}
		j := g.nextJob(c.id, at)
		if err := c.publishMessage(ctx, "jobs", &j, j); isPermanent(err) {
			return err
		} else if err != nil {
			return nil
		}
		g.out = append(g.out, j)
	}
	return nil
}

// pickGoal gives all scenarios equal time: it returns the unfinished goal that has had the least, counting the jobs under way.
// It returns nil if all seeds are handed out.
func pickGoal(goals []*goal) (picked *goal) {
	var least time.Duration
	for _, g := range goals {
		spent := g.spent
		for _, j := range g.out {
			spent += max(time.Duration(j.Last-j.First+1)*g.pace, time.Millisecond)
		}
		if (picked == nil || spent < least) && len(g.missingSeeds()) > 0 {
			picked, least = g, spent
		}
	}
	return picked
}

// nextJob is a job of about the right length.
func (g *goal) nextJob(campaign string, workers int) job {
	n := uint64(4)
	if g.pace > 0 {
		span := max(jobSpan, time.Duration(workers)*time.Second/mostPerSec)
		n = max(1, uint64(span/g.pace))
	}
	r := g.missingSeeds().Head(n)[0]
	if len(g.suspects) > 0 {
		r, g.suspects = g.suspects[0], g.suspects[1:]
	}
	return job{
		Campaign: campaign, Scenario: g.scenario.Name, First: r.First, Last: r.Last,
		Build: thisBuild(), Digest: g.scenario.Digest, Seed: g.wanted[0].First, Hash: g.hash,
	}
}

// reclaimLostJobs takes jobs back that are gone with no answer: nobody has them, and no answer waits. A server that lost its disk does that.
func (c *coordinator) reclaimLostJobs(ctx context.Context) error {
	info, err := c.answers.Info(ctx)
	if err != nil || info.NumPending+uint64(info.NumAckPending) > 0 {
		return err
	}
	for _, g := range c.goals {
		g.out = nil
	}
	return nil
}

// withdrawJobs takes back all jobs that nobody has begun.
func (c *coordinator) withdrawJobs(ctx context.Context) error {
	stream, err := c.js.Stream(ctx, c.prefix+"-jobs")
	if err != nil {
		return err
	}
	return stream.Purge(ctx)
}
