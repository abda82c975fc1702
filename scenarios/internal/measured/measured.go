// Package measured runs studies in tests.
package measured

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness/measure"
	"github.com/seedbed-sim/seedbed/internal/testkit/race"
)

// Studies are those of one package.
type Studies []*measure.Study

// Run runs the one of this name with these flags. It skips the test under the race detector, which would only slow down what
// measures a model.
func (s Studies) Run(t testing.TB, name string, seeds uint64, args ...string) *measure.Result {
	t.Helper()
	if race.On {
		t.Skip("a measurement, which the race detector would only slow down")
	}
	key := fmt.Sprintf("%s %d %q", name, seeds, args)
	if known, ok := results.Load(key); ok {
		return known.(*measure.Result)
	}
	d, err := s.Design(t, name, args...)
	require.NoError(t, err)
	r := Result(t, d, seeds, runtime.GOMAXPROCS(0))
	results.Store(key, r)
	return r
}

// results are those of Run, by all that they depend on: several tests look at one study.
var results sync.Map

// Design is what the study makes of these flags.
func (s Studies) Design(t testing.TB, name string, args ...string) (*measure.Design, error) {
	t.Helper()
	study, err := measure.Find(s, name)
	require.NoError(t, err)
	f := pflag.NewFlagSet(name, pflag.ContinueOnError)
	complete := study.New(f)
	if err := f.Parse(args); err != nil {
		return nil, err
	}
	return complete()
}

// Result is what comes of a design.
func Result(t testing.TB, d *measure.Design, seeds uint64, workers int) *measure.Result {
	t.Helper()
	r, err := d.Run(context.Background(), 1, seeds, workers, func(int, int) {})
	require.NoError(t, err)
	return r
}

// Means are those of a result's rows, by the words of their cases.
func Means(r *measure.Result) map[string][]float64 {
	m := map[string][]float64{}
	for i, c := range r.Design.Cases {
		key := strings.Join(c.Words, " ")
		for _, v := range r.Rows[i].Values {
			m[key] = append(m[key], v.Mean)
		}
	}
	return m
}
