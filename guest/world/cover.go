package world

import (
	"context"
	"io"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/codecover"
)

// instrument implements harness.Scenario.Instrument.
func (w *World) instrument(ctx context.Context, counters *codecover.Counters) (func(*harness.Run), error) {
	covered := *w
	covered.counters = counters
	s, err := covered.Scenario(ctx, io.Discard) // the first build has printed the warnings
	if err != nil {
		return nil, err
	}
	return s.Build, nil
}
