package assertions

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRawAssertionsAreCheckedByTheirType(t *testing.T) {
	for _, c := range []struct {
		assertType, label  string
		mustHit, condition bool
		kind               string
		violated           bool
	}{
		{"sometimes", "Occasionally", true, false, "Sometimes", false},
		{"always", "Sometimes", true, false, "Always", true},
		{"always", "AlwaysOrUnreachable", false, false, "AlwaysOrUnreachable", true},
		{"reachability", "Visited", true, false, "Reachable", false},
		{"reachability", "Forbidden", false, true, "Unreachable", true},
		{"reachability", "Reachable", false, true, "Reachable", false}, // as package assert sends it
	} {
		hit, ok := decode(fmt.Sprintf(`{"antithesis_assert":{"hit":true,"assert_type":%q,"display_type":%q,"must_hit":%t,"condition":%t}}`,
			c.assertType, c.label, c.mustHit, c.condition))
		require.True(t, ok)
		assert.Equal(t, c.kind, hit.Kind, c)
		assert.Equal(t, c.violated, hit.Violated(), c)
	}
}
