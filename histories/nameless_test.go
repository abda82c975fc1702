package histories

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/checkers"
)

// TestWithoutProcesses judges files that do not say who did what, or when anything began.
func TestWithoutProcesses(t *testing.T) {
	for _, c := range []struct {
		name, model string
		entries     []string
		want        string // the verdict, the anomaly, or a part of the error
	}{
		{"one thing at a time", "register", []string{"invoke write 1", "ok write 1", "invoke read nil", "ok read 1"}, "valid"},
		{"told apart by what they do", "register", []string{"invoke write 1", "invoke read nil", "ok write 1", "ok read nil"}, "valid"},
		{"told apart by values", "register", []string{"invoke write 1", "invoke write 2", "ok write 2", "invoke read nil", "ok read 1", "invoke read nil", "ok read 2"}, "new-old inversion"},
		{"told apart by keys", "long-fork", []string{"invoke read [[:r 0 nil] [:r 1 nil]]", "invoke read [[:r 1 nil] [:r 0 nil]]", "ok read [[:r 1 1] [:r 0 nil]]", "ok read [[:r 0 1] [:r 1 nil]]"}, "long fork"},
		{"alike", "register", []string{"invoke read nil", "invoke write 1", "ok write 1", "invoke read nil", "ok read 1", "ok read nil"}, "valid"},
		{"alike, and too late for both", "register", []string{"invoke write 1", "ok write 1", "invoke read nil", "invoke read nil", "ok read 1", "ok read nil"}, "stale read"},
		{"told apart by the key's field", "register", []string{"invoke write 1, :key x", "ok write 1, :key x", "invoke read nil, :key x", "invoke read nil, :key y", "ok read nil, :key y", "ok read 1, :key x"}, "valid"},
		{"not told apart", "register", []string{"invoke write nil", "invoke write 1", "ok write 1"}, "line 3: there is no process, and this may complete the operation of line 1 or of line 2"},
		{"nothing to end", "register", []string{"invoke write 1", "ok read 1"}, "line 2: there is no process, and no open read that this could end"},
		{"messages", "register", []string{"invoke write 1", "info start nil", "info write 1", "invoke read nil", "ok read 1"}, "valid"},
		{"one of unknown outcome", "register", []string{"invoke write 1", "info write 1", "invoke write 2", "ok write 2", "invoke read nil", "ok read 1"}, "valid"},
		{"a lock has a holder", "lock", []string{"invoke acquire nil", "ok acquire nil"}, "only the holder may release a lock"},
		{"a mutex has none", "mutex", []string{"invoke acquire nil", "ok acquire nil", "invoke release nil", "ok release nil", "invoke acquire nil", "ok acquire nil"}, "valid"},
		{"polls by anybody", "log", []string{"invoke send [[:send k 1] [:send k 2]]", "ok send [[:send k [0 1]] [:send k [1 2]]]", "invoke poll [[:poll]]", "ok poll [[:poll {k [[1 2]]}]]", "invoke poll [[:poll]]", "ok poll [[:poll {k [[0 1]]}]]"}, "valid"},

		{"only ends", "list-append", []string{"ok, :process 0 txn [[:append x 1]]", "ok, :process 1 txn [[:append x 2]]", "ok, :process 0 txn [[:r x [1]]]", "ok, :process 0 txn [[:r x [1 2]]]"}, "valid"},
		{"only ends, in a circle", "list-append", []string{"ok txn [[:append x 1] [:r y [1]]]", "ok txn [[:append x 2] [:append y 1]]", "ok txn [[:r x [1 2]]]"}, "G1c"},
		{"only ends, of what failed", "rw-register", []string{"fail txn [[:w x 1]]", "ok txn [[:r x 1]]"}, "G1a"},
		{"only ends, of a log", "log", []string{"ok send [[:send k [0 1]]]", "ok send [[:send k [0 2]]]", "ok poll [[:poll {k [[0 2]]}]]"}, "inconsistent offsets"},
		{"the end of something before the file", "register", []string{"ok, :process 0 write 1", "invoke, :process 0 read nil", "ok, :process 0 read 1"}, "line 1: ok of write by process 0, which has invoked nothing"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var text strings.Builder
			for _, e := range c.entries {
				kind, rest, _ := strings.Cut(e, " ")
				if strings.HasSuffix(kind, ",") { // with a process
					who, after, _ := strings.Cut(strings.TrimPrefix(rest, ":process "), " ")
					kind, rest = kind+" :process "+who, after
				}
				f, value, _ := strings.Cut(rest, " ")
				text.WriteString("{:type :" + kind + ", :f :" + f + ", :value " + value + "}\n")
			}
			h, r, err := check(t, c.model, text.String(), Options{Level: checkers.StrictSerializable})
			if strings.Contains(c.want, " there is no process") || err != nil {
				require.ErrorContains(t, err, c.want)
				return
			}
			got := r.Verdict.String()
			if r.Anomaly != "" {
				got = r.Anomaly
			}
			require.Equal(t, c.want, got, r)
			require.Equal(t, strings.HasPrefix(c.name, "only ends"), len(h.Notes) > 0 && strings.Contains(h.Notes[0], "when an operation began"), h.Notes)
		})
	}
}
