package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/world"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/consensus"
	"github.com/seedbed-sim/seedbed/scenarios/disk"
	"github.com/seedbed-sim/seedbed/scenarios/raft"
)

// bug is a mutant of a model, or PROGRAM/NAME for a spec in testdata, whose program injects it with -bug NAME.
type bug struct {
	Name     string `json:"name"`
	Scenario string `json:"scenario,omitempty"` // empty for a program
	// HandAimed keeps the scenario's own faults. Otherwise it gets the default ones, as a user's would.
	HandAimed bool `json:"hand_aimed"`
	// HeldOut bugs must not be used to choose the parameters of a search.
	HeldOut bool `json:"held_out"`
	// Easy bugs take blind search fewer than 300 seeds. They are controls, which show whether aiming hides common bugs.
	Easy bool `json:"easy"`
	// Symptom marks a bug of a released program. It cannot be switched off, so only violations that contain this text count.
	Symptom string `json:"symptom,omitempty"`
}

// Choose a new bug by its cost under -compare blind alone, and assign it to a set before measuring any other strategy.
var bugs = []bug{
	{Name: "raft/figure8", Scenario: "raft/log"},
	{Name: "vr/last-entry-decides", Scenario: "consensus/vr"},
	{Name: "store/snapshot-synced-late"},
	{Name: "store/recovered-log-not-synced"},
	{Name: "store/repair-in-place"},
	{Name: "raft/removed-member-counts", Scenario: "raft/membership", HandAimed: true, Easy: true},
	{Name: "wal/segment-of-another-index", Scenario: "disk/wal", HandAimed: true},

	{Name: "zab/last-zxid-decides", Scenario: "consensus/zab", HeldOut: true},
	{Name: "wal/durable-when-started", Scenario: "disk/wal", HeldOut: true},
	{Name: "wal/sync-covers-later-records", Scenario: "disk/wal", HeldOut: true},
	{Name: "goleveldb/first-start", Symptom: "database entry point either missing or corrupted", HeldOut: true},
	{Name: "store/log-removed-early", HeldOut: true},
	{Name: "store/manifest-removed-first", HeldOut: true},
	{Name: "raft/lease-broken-by-a-restart", Scenario: "raft/lease", HeldOut: true, Easy: true},
	{Name: "zab/epoch-before-history", Scenario: "consensus/zab", HeldOut: true, Easy: true},
	{Name: "store/manifest-in-place", HeldOut: true, Easy: true},
	{Name: "raft/change-on-change", Scenario: "raft/membership", HandAimed: true, HeldOut: true},
	{Name: "raft/new-disk-old-member", Scenario: "raft/membership", HandAimed: true, HeldOut: true, Easy: true},
	{Name: "wal/removed-too-early", Scenario: "disk/wal", HandAimed: true, HeldOut: true, Easy: true},
	{Name: "wal/failed-sync-taken-for-damage", Scenario: "disk/wal", HandAimed: true, HeldOut: true, Easy: true},
	{Name: "wal/failing-sync-overtaken", Scenario: "disk/wal", HandAimed: true, HeldOut: true, Easy: true},
}

func (b bug) isProgram() bool { return b.Scenario == "" }

// openScenario returns the bug's scenario. A model has the bug if this binary does, and a program if inject is set.
func (b bug) openScenario(ctx context.Context, root string, inject bool) (*harness.Scenario, error) {
	if b.isProgram() {
		program, name, _ := strings.Cut(b.Name, "/")
		w, err := world.Read(filepath.Join(root, "tools", "rarebugs", "testdata", program, "seedbed.yaml"))
		if err != nil {
			return nil, err
		}
		if inject && b.Symptom == "" {
			w.Args = append(w.Args, "-bug", name)
		}
		return w.Scenario(ctx, os.Stderr)
	}
	s, err := harness.NewRegistry(slices.Concat(raft.Scenarios(), consensus.Scenarios(), disk.Scenarios())...).Find(b.Scenario)
	if err != nil || b.HandAimed {
		return s, err
	}
	plain := *s
	space := &plain.Space
	space.Roles, space.Facts, space.Storms, space.Budget, space.Buggify = nil, nil, nemesis.Range[int]{}, nemesis.Budget{}, false
	space.Faults = slices.DeleteFunc(nemesis.DefaultSpace(s.Name).Faults, func(k nemesis.FaultKind) bool {
		return !slices.ContainsFunc(s.Space.Faults, func(tolerated nemesis.FaultKind) bool { return tolerated.Kind == k.Kind })
	})
	return &plain, nil
}
