package rapidseed

import (
	"os"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestDrawsRepeatUnlessFreshSeedsAreRequested(t *testing.T) {
	draw := func() (values []uint64) {
		rapid.Check(t, func(t *rapid.T) { values = append(values, rapid.Uint64().Draw(t, "value")) })
		return values
	}
	first, second := draw(), draw()
	fresh := os.Getenv("RAPID_SEED") == "0"
	if slices.Equal(first, second) == fresh {
		t.Errorf("fresh seeds: %t, but two checks drew\n%v\n%v", fresh, first, second)
	}
}
