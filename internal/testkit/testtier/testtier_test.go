package testtier

import "testing"

// recorder records how a mark would end a test.
type recorder struct {
	testing.TB
	outcome string
}

func (r *recorder) Skipf(string, ...any)  { r.outcome = "skip" }
func (r *recorder) Fatalf(string, ...any) { r.outcome = "fail" }

func TestMarksSkipOnlySlowerTiers(t *testing.T) {
	for selected, want := range map[string][2]string{
		"":      {"run", "run"},
		quick:   {"skip", "skip"},
		long:    {"run", "skip"},
		nightly: {"run", "run"},
		"lnog":  {"fail", "fail"},
	} {
		t.Setenv(variable, selected)
		var got [2]string
		for i, mark := range []func(testing.TB){Long, Nightly} {
			r := &recorder{TB: t, outcome: "run"}
			mark(r)
			got[i] = r.outcome
		}
		if got != want {
			t.Errorf("%s=%q: Long and Nightly give %v, want %v", variable, selected, got, want)
		}
	}
}
