// Package replay opens a run, given as a seed or as a plan, finding or trace file, and yields its node names, trace and events, and
// its disks, buckets and views at any step. It prints nothing and explains nothing.
//
// All four forms contain or generate a plan, so whatever a form lacks is computed by running that plan again. A trace stores no
// state, and is replayed for it only if this build reproduces the recorded run.
package replay

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/inspect/logline"
	"github.com/seedbed-sim/seedbed/internal/inspect/runlog"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// Run is one run of a scenario.
type Run struct {
	Scenario *harness.Scenario // may be nil until Resolve succeeds: a trace is readable without its scenario
	Plan     nemesis.Plan
	File     string            // empty for a seed
	Finding  *Finding          // nil unless File is a finding
	Recorded *Trace            // nil unless File is a trace
	Watchdog *harness.Watchdog // of all replays; may be nil

	registry *harness.Registry
	planErr  error    // why Recorded has no usable plan; it matters only to methods that need one
	file     *os.File // backs Recorded, which is read in pieces
}

// Source names a run: File, or else Scenario and Seed. If both File and Scenario are set, they must agree.
type Source struct {
	Scenario *harness.Scenario
	Seed     uint64
	File     string
}

// Open opens a run without running it. The form of a file is recognized by its content, and its scenario is looked up in registry
// when it is needed; registry may be nil if the caller sets Scenario. The caller must close the run.
func Open(registry *harness.Registry, source Source) (*Run, error) {
	r := &Run{Scenario: source.Scenario, File: source.File, registry: registry}
	if r.File == "" {
		r.Plan = r.Scenario.Plan(source.Seed)
		return r, nil
	}
	err := r.readFile()
	if err == nil && r.Scenario != nil && r.Scenario.Name != r.Plan.Scenario {
		err = fmt.Errorf("%s is a plan of %s, not of %s; omit the scenario name", r.File, r.Plan.Scenario, r.Scenario.Name)
	}
	if err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

// Close releases the run's file, if it has one.
func (r *Run) Close() { _ = r.file.Close() }

// String returns the run's file, or else its scenario, for error messages.
func (r *Run) String() string { return cmp.Or(r.File, r.Plan.Scenario) }

// Resolve sets Scenario, which compiles the programs of a cluster spec, and checks that the plan fits it.
func (r *Run) Resolve() (err error) {
	if r.planErr != nil {
		return r.planErr
	}
	if r.Scenario == nil {
		r.Scenario, err = r.registry.Find(r.Plan.Scenario)
	}
	if err == nil {
		err = r.Scenario.Check(r.Plan)
	}
	return r.locateError(err)
}

func (r *Run) locateError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", r, err)
}

// NodeNames returns the printable names of the plan's servers and then of its clients: that of node i is at i-1.
func (r *Run) NodeNames() ([]string, error) {
	var header trace.Header
	if r.Recorded != nil {
		header = r.Recorded.Header()
	} else {
		if err := r.Resolve(); err != nil {
			return nil, err
		}
		header.Names = r.Scenario.NodeNames(r.Plan)
	}
	names := make([]string, r.Plan.Nodes+r.Plan.Clients)
	for i := range names {
		names[i] = logline.Clean(header.Name(sim.NodeID(i + 1)))
	}
	return names, r.planErr
}

// Events calls visit with each entry of the run's log, in order.
func (r *Run) Events(visit func(runlog.Entry)) error {
	if r.Recorded != nil {
		return r.locateError(runlog.FromTrace(r.Recorded.Reader, visit))
	}
	if err := r.Resolve(); err != nil {
		return err
	}
	return runlog.Replay(r.Scenario, r.Plan, harness.Options{Watchdog: r.Watchdog}, visit).Err
}

// Trace is an open trace with its encoded form, which reports embed.
type Trace struct {
	*trace.Reader
	Encoded *io.SectionReader
}

func openTrace(data io.ReaderAt, size int64) (*Trace, error) {
	reader, err := trace.Open(data, size)
	if err != nil {
		return nil, err
	}
	return &Trace{reader, io.NewSectionReader(data, 0, size)}, nil
}

// Bytes reads the encoded trace into memory.
func (t *Trace) Bytes() ([]byte, error) { return io.ReadAll(io.NewSectionReader(t.Encoded.Outer())) }

// Trace returns the recorded trace, or else records one.
func (r *Run) Trace() (*Trace, error) {
	if r.Recorded != nil {
		return r.Recorded, nil
	}
	t, _, err := r.Record(0)
	return t, err
}

// Record runs the plan with this build up to a step, or to its end for 0, and returns its trace and result.
func (r *Run) Record(until uint64) (*Trace, *harness.Result, error) {
	if err := r.Resolve(); err != nil {
		return nil, nil, err
	}
	var encoded bytes.Buffer
	result, err := r.Scenario.Record(r.Plan, harness.Options{UntilStep: until, Watchdog: r.Watchdog}, &encoded)
	if err != nil {
		return nil, nil, err
	}
	t, err := openTrace(bytes.NewReader(encoded.Bytes()), int64(encoded.Len()))
	return t, result, err
}
