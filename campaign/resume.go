package campaign

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/nats-io/nuid"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/frontend/results"
)

// progress is what a coordinator leaves to the next one, by scenario.
type progress struct {
	Lost    string          `json:"lost,omitempty"`
	Results json.RawMessage `json:"results"`
}

// plan is what a campaign is about. One that is the same goes on.
type plan struct {
	ID        string      `json:"id"`
	Build     string      `json:"build"`
	Scenarios [][2]string `json:"scenarios"` // names, and their seeds
	Hashes    []uint64    `json:"hashes"`
	Digests   []string    `json:"digests"` // an edit of a program need not change the run of its first seed
}

func (c *coordinator) plan() plan {
	p := plan{Build: thisBuild()}
	for _, g := range c.goals {
		p.Scenarios = append(p.Scenarios, [2]string{g.scenario.Name, g.wanted.String()})
		p.Hashes = append(p.Hashes, g.hash)
		p.Digests = append(p.Digests, g.scenario.Digest)
	}
	return p
}

// resumeCampaign goes on with a campaign that is there, if it is this one; else it begins it.
func (c *coordinator) resumeCampaign(ctx context.Context) error {
	if err := c.withdrawJobs(ctx); err != nil {
		return err
	}
	now := c.plan()
	stored, err := c.getState(ctx, "plan")
	if err != nil && !errors.Is(err, jetstream.ErrKeyNotFound) {
		return err
	}
	if err == nil {
		var before plan
		if json.Unmarshal(stored, &before) == nil {
			now.ID = before.ID
			if same(before, now) {
				c.id = before.ID
				return c.restore(ctx)
			}
		}
	}
	now.ID = nuid.Next()
	c.id = now.ID
	data, err := json.Marshal(now)
	if err != nil {
		return err
	}
	for _, g := range c.goals {
		if err := c.kept.Purge(ctx, g.key()); err != nil {
			return err
		}
	}
	return c.setState(ctx, "plan", data)
}

func same(a, b plan) bool {
	x, _ := json.Marshal(a)
	y, _ := json.Marshal(b)
	return string(x) == string(y)
}

// key is where the results of a scenario are kept. Names of scenarios may have what keys may not.
func (g *goal) key() string {
	h := fnv.New64a()
	_, _ = io.WriteString(h, g.scenario.Name)
	return fmt.Sprintf("results.%016x", h.Sum64())
}

func (c *coordinator) restore(ctx context.Context) error {
	seeds := int64(0)
	for _, g := range c.goals {
		stored, err := c.getState(ctx, g.key())
		if errors.Is(err, jetstream.ErrKeyNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		if err := g.restore(stored); err != nil {
			return err
		}
		g.changed = true // the ledger may not have heard of it
		seeds += g.done.Tally.Seeds
	}
	if seeds > 0 {
		fmt.Fprintf(c.say, "resuming after %d seeds\n", seeds)
	}
	return nil
}

func (g *goal) restore(data []byte) error {
	data, err := unpacker.DecodeAll(data, nil)
	if err != nil {
		return err
	}
	var k progress
	if err := json.Unmarshal(data, &k); err != nil {
		return err
	}
	r, err := results.Read(k.Results, harness.ThisBuild(), func(string) (*harness.Scenario, error) { return g.scenario, nil })
	if err != nil {
		return err
	}
	if len(r.Parts) > 0 {
		g.done = r.Parts[0]
	}
	if k.Lost != "" {
		g.lost, err = seeds.Parse(k.Lost)
	}
	return err
}

// storeProgress stores what is new.
func (c *coordinator) storeProgress(ctx context.Context) error {
	for _, g := range c.goals {
		if !g.changed {
			continue
		}
		r := results.Results{Build: harness.ThisBuild()}
		if g.done.Tally.Seeds > 0 {
			r.Parts = []*results.Part{g.done}
		}
		data, err := r.JSON()
		if err != nil {
			return err
		}
		if data, err = json.Marshal(progress{Lost: g.lost.String(), Results: data}); err != nil {
			return err
		}
		data = packer.EncodeAll(data, nil)
		if err := c.retryOperation(ctx, "store the campaign's results", func(ctx context.Context) error {
			return c.setState(ctx, g.key(), data)
		}); err != nil {
			return err
		}
		c.cases.recordFindings(g.done.Tally, g.latest)
		g.changed = false
	}
	return c.retryOperation(ctx, "store the ledger of findings", c.cases.saveChanges)
}
