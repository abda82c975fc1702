package world

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/world/internal/checkout"
	"github.com/seedbed-sim/seedbed/guest/world/internal/cluster"
	"github.com/seedbed-sim/seedbed/guest/world/internal/executable"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/host/codecover"
)

// Scenario compiles the world's program, which can take a minute for the first time, and returns the world as a scenario. What the
// compiler says goes to progress.
func (w *World) Scenario(ctx context.Context, progress io.Writer) (*harness.Scenario, error) {
	return w.buildScenario(ctx, progress, nil)
}

// buildScenario measures code coverage unless counters is nil.
func (w *World) buildScenario(ctx context.Context, progress io.Writer, counters *codecover.Counters) (*harness.Scenario, error) {
	r, err := resolve(w)
	if err != nil {
		return nil, err
	}
	name, err := r.nameScenario(ctx)
	if err != nil {
		return nil, err
	}
	if err := r.readFiles(); err != nil {
		return nil, err
	}
	for _, warning := range r.warnings() {
		if progress != nil {
			fmt.Fprintf(progress, "warning: %v\n", warning)
		}
	}
	builder := executable.NewBuilder(r.Origin, w.Folder, progress)
	builder.Pins = w.With
	builder.Counters = counters
	s, err := r.cluster.Scenario(ctx, name, builder)
	if err != nil {
		return nil, err
	}
	s.Instrument = func(ctx context.Context, counters *codecover.Counters) (func(*harness.Run), error) {
		if err := r.checkCoverage(progress); err != nil {
			return nil, err
		}
		return w.instrument(ctx, counters)
	}
	return s, nil
}

// checkCoverage warns of programs whose code coverage cannot be measured, and fails if that leaves none.
func (r *resolver) checkCoverage(progress io.Writer) error {
	const reason = "code coverage is not measured for native programs, only for Go programs on WebAssembly"
	commands := r.cluster.ListCommands()
	if !slices.ContainsFunc(commands, func(cmd *cluster.Command) bool { return !cmd.IsNative() }) {
		return r.ErrorAt(commands[0].Fields.Program, reason)
	}
	if i := slices.IndexFunc(commands, (*cluster.Command).IsNative); i >= 0 && progress != nil {
		fmt.Fprintf(progress, "warning: %v\n", r.ErrorAt(commands[i].Fields.Program, reason))
	}
	return nil
}

// instrument implements harness.Scenario.Instrument.
func (w *World) instrument(ctx context.Context, counters *codecover.Counters) (func(*harness.Run), error) {
	s, err := w.buildScenario(ctx, io.Discard, counters) // the first build has printed the warnings
	if err != nil {
		return nil, err
	}
	return s.Build, nil
}

// nameScenario has Against in the name as a hash, so that plans and commands still mean the same commit when a branch has moved.
func (r *resolver) nameScenario(ctx context.Context) (string, error) {
	if len(r.With) > 0 {
		if !slices.ContainsFunc(r.cluster.ListCommands(), func(cmd *cluster.Command) bool { return cmd.Source.Pinned }) {
			return "", fmt.Errorf("%s: @with needs a node with a Go program, and all have commands", r.Name)
		}
		return r.Name + "@with=" + strings.Join(r.With, ","), nil
	}
	if r.Against == "" {
		return r.Name, nil
	}
	if !slices.ContainsFunc(r.groups, func(g *group) bool { return g.nodes[0].versions[0].Revision == r.Against }) {
		return "", fmt.Errorf("%s: --against needs a program that is built from the working tree", r.Name)
	}
	hash, err := checkout.Resolve(ctx, r.Folder, r.Against)
	if err != nil {
		return "", fmt.Errorf("%s: --against: %w", r.Name, err)
	}
	const digits = 12 // unique in any repository
	return r.Name + "@against=" + hash[:digits], nil
}

// Cache is the folder that keeps programs compiled for this machine's processor.
func Cache() string { return executable.CacheDir() }

// Printed is the fact that a program has printed a line that a rule matches. It implements sim.Named, and has these fields:
//
//	Fact string // the rule's Line.Fact, by which the fact goes
//	Line string
type Printed = cluster.Printed

// Asserted is the fact that a program has reached an assertion for the first time with this condition. It has these fields:
//
//	Kind    string // such as Always or Unreachable
//	Message string
//	Holds   bool
//	Place   string // such as "store.go:31, in main.put"
//	Details string // JSON
type Asserted = cluster.Asserted

// SetupComplete is the fact that a program has called lifecycle.SetupComplete of the Antithesis SDK. It has no fields.
type SetupComplete = cluster.SetupComplete

// Stop is the fault that sends SIGTERM to a node's program, and starts it again when it is healed. Unlike a crash it lets the program
// shut down. Its only field is an embedded nemesis.Target.
type Stop = cluster.Stop

// Kill is the fault that sends SIGKILL to a node's program, as the out-of-memory killer does, and starts it again when it is healed.
// The machine keeps running: the page cache keeps unsynced data, and peers see their connections close. It has these fields:
//
//	nemesis.Target
//	BeforeSync int
//
// BeforeSync, unless 0, delays the signal until the program makes so many calls of fsync or the like, and sends it on entry to the
// last. If that does not happen in the first three quarters of the window, the program is killed then.
type Kill = cluster.Kill

// Upgrade is the fault that stops a node's program with SIGTERM and starts another version, later or earlier, on the same disk. A node
// that is down boots into that version. It has these fields:
//
//	Node    sim.NodeID
//	Version int // counted from 1
type Upgrade = cluster.Upgrade

// Operate is the fault that has an operator perform an action on its target. It has these fields:
//
//	nemesis.Target
//	Action string // a key of World.Operators
type Operate = cluster.Operate
