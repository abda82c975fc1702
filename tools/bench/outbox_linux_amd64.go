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

// prepareOutbox counts the server's processes and its boot. It subtracts the command's own start-up, which a sweep pays only once.
func prepareOutbox(ctx context.Context, b *bench) (turn func(sample) error, err error) {
	const seeds = 5
	seedbed, err := b.buildCommand(ctx)
	if err != nil {
		return nil, err
	}
	runSeed := func(seed int, flag string) ([]byte, usage, error) {
		return workspace{dir: "."}.measureCommand(ctx, seedbed, "run", "realworld/outbox/outbox.yaml", fmt.Sprint("--seed=", seed), flag)
	}
	_, _, err = runSeed(1, "--until-step=1") // fills the cache
	return func(into sample) error {
		_, startup, err := runSeed(1, "--until-step=1")
		if err != nil {
			return err
		}
		for seed := 1; seed <= seeds; seed++ {
			printed, cost, err := runSeed(seed, "--json")
			if err != nil {
				return err
			}
			var result struct {
				Virtual float64 `json:"virtual_seconds"`
			}
			if err := json.Unmarshal(printed, &result); err != nil {
				return fmt.Errorf("the result of the outbox's seed %d: %w", seed, err)
			}
			into["outbox CPU"] += float64(cost.cpu-startup.cpu) / seeds
			into["outbox virtual"] += result.Virtual * float64(time.Second) / seeds
		}
		return nil
	}, err
}
