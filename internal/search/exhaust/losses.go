package exhaust

import (
	"iter"
	"slices"

	"github.com/seedbed-sim/seedbed/internal/contract/searchhook"
)

// MaxParts bounds [CrashBounds.Parts]: a crash point then has a million subsets.
const MaxParts = 20

// listLosses returns the losses to try at a crash point, and whether they yield every state that the disk allows.
func listLosses(disk searchhook.Snapshot, maxParts int) (losses iter.Seq[searchhook.Loss], exhaustive bool) {
	changes, sizeRules := disk.Parts()
	parts := changes + sizeRules
	extremes := []searchhook.Loss{nil, searchhook.LoseAll()}
	switch {
	case parts <= 1 || maxParts == 0:
		return slices.Values(extremes[:min(parts+1, 2)]), parts <= 1
	case parts <= maxParts:
		return allSubsets(parts), true
	}
	return slices.Values(append(extremes, simpleTears(changes, parts)...)), false
}

func allSubsets(parts int) iter.Seq[searchhook.Loss] {
	return func(yield func(searchhook.Loss) bool) {
		for subset := range 1 << parts {
			var loss searchhook.Loss
			for part := 1; part <= parts; part++ {
				if subset>>(part-1)&1 == 1 {
					loss = loss.With(part, part)
				}
			}
			if !yield(loss) {
				return
			}
		}
	}
}

// simpleTears keep a prefix of the changes, all but one, or only one; each with the recorded sizes, and with files that
// end with their data.
func simpleTears(changes, parts int) (losses []searchhook.Loss) {
	var none searchhook.Loss
	for i := 1; i <= changes; i++ {
		for _, loss := range []searchhook.Loss{none.With(i, changes), none.With(i, i), none.With(1, i-1).With(i+1, changes)} {
			if losses = append(losses, loss); parts > changes {
				losses = append(losses, loss.With(changes+1, parts))
			}
		}
	}
	return losses
}
