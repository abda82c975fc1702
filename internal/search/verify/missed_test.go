package verify_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/search/verify"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/sim"
)

func TestEventsThatTriggerNoFaultAreReported(t *testing.T) {
	s := planted(func(_ *sim.Proc, r *harness.Run, _ int) bool {
		for _, name := range []string{"lock store.Get", "lock store.PutAll", "lock store.Put", "lock lease.Renew"} {
			r.ReportEvent(1, name)
		}
		if r.Plan.Seed != 1 {
			r.ReportEvent(1, "lock store.Compact")
		}
		return false
	})
	const never = 1 << 20
	type triggers = []nemesis.Trigger
	for name, c := range map[string]struct {
		on      triggers
		warning string
	}{
		"injected":           {triggers{{Event: "lock store.Put"}}, ""},
		"injected once":      {triggers{{Event: "lock"}, {Event: "lock", Skip: never}}, ""},
		"in other schedules": {triggers{{Event: "lock store.Compact"}}, ""},
		"random":             {triggers{{Event: "rename", Pick: 7}, {Event: nemesis.AnyEvent, Skip: never}}, ""},
		"misspelt":           {triggers{{Event: "lock stroe.Put"}}, `it never occurred; the closest is "lock store.Put"$`},
		"misspelt end":       {triggers{{Event: "lock store.Ptu"}}, `the closest is "lock store.Put"$`},
		"absent twice":       {triggers{{Event: "log store.Put"}, {Event: "log store.Put"}}, `"log store.Put": it never occurred$`},
		"skipped":            {triggers{{Event: "lock", Skip: never}}, `it occurred, but never while one was due`},
	} {
		t.Run(name, func(t *testing.T) {
			p := s.Calm(1, crashAt(2*time.Second))
			for _, on := range c.on {
				e := crashAt(time.Second)
				e.On, e.Fault = on, nemesis.Pause{Target: nemesis.Target{Role: nemesis.Emitter}}
				p.Faults = append([]nemesis.Event{e}, p.Faults...)
			}
			r, err := verify.Check(t.Context(), s, p, verify.Options{Schedules: 3})
			require.NoError(t, err)
			require.Nil(t, r.Example)
			assert.Empty(t, s.Run(p, harness.Options{UntilStep: 150}).Missed, "a stopped run")
			if c.warning == "" {
				assert.Empty(t, r.Missed)
				return
			}
			require.Len(t, r.Missed, 1)
			assert.Regexp(t, c.warning, r.Missed[0].String())
		})
	}
}
