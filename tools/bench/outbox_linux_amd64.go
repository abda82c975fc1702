package main

import (
	"context"
	"encoding/json"
	"fmt"
	"time"
)

// outboxTopic compares the CPU time of an application on PostgreSQL and Kafka with the virtual time that it simulates.
var outboxTopic = topic{
	name:   "outbox",
	probes: []probe{prepareOutbox},
	figures: []figure{
		{name: "outbox, one seed", metric: "outbox CPU", unit: unit{"s", 1e9}, baseline: baseline{"its virtual time", "outbox virtual"}},
	},
}

// prepareOutbox measures whole commands, so start-up and the server's processes count.
func prepareOutbox(ctx context.Context, b *bench) (turn func(sample) error, err error) {
	const seeds = 5
	seedbed, err := b.buildCommand(ctx)
	if err != nil {
		return nil, err
	}
	addSeed := func(into sample, seed int) error {
		printed, cost, err := workspace{dir: "."}.measureCommand(ctx, seedbed, "run", "realworld/outbox/outbox.yaml", "--json", fmt.Sprint("--seed=", seed))
		if err != nil {
			return err
		}
		var result struct {
			Virtual float64 `json:"virtual_seconds"`
		}
		if err := json.Unmarshal(printed, &result); err != nil {
			return fmt.Errorf("the result of the outbox's seed %d: %w", seed, err)
		}
		into["outbox CPU"] += float64(cost.cpu) / seeds
		into["outbox virtual"] += result.Virtual * float64(time.Second) / seeds
		return nil
	}
	err = addSeed(sample{}, 1) // fills the cache
	return func(into sample) (err error) {
		for seed := 1; seed <= seeds && err == nil; seed++ {
			err = addSeed(into, seed)
		}
		return err
	}, err
}
