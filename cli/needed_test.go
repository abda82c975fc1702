package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNeededFaultsInWords(t *testing.T) {
	for _, c := range []struct {
		came    int
		without []int // how often it came without each that made it go away
		of      int
		text    string
	}{
		{0, nil, 1, "the violation does not need the fault: it also occurs without it"},
		{0, nil, 9, "the violation needs none of the 9 faults: it also occurs without any one of them"},
		{20, []int{0}, 1, "the violation needs the fault: with the fault it occurred in 20 of 50 runs with other seeds, and without it in none"},
		{20, []int{3}, 1, "the violation does not need the fault: with the fault it occurred in 20 of 50 runs with other seeds, and without it, too"},
		{20, []int{3, 0}, 9, "the violation needs one of the 9 faults: with all 9 faults it occurred in 20 of 50 runs with other seeds, and without that one in none"},
		{20, []int{0, 0}, 9, "the violation needs 2 of the 9 faults: with all 9 faults it occurred in 20 of 50 runs with other seeds, and without any one of these in none"},
		{20, []int{3, 1}, 9, "the violation needs none of the 9 faults: with all 9 faults it occurred in 20 of 50 runs with other seeds, and without any one of them, too"},
		{4, []int{0}, 9, "the violation is too rare to tell which faults it needs: with all 9 faults it occurred in 4 of 50 runs with other seeds"},
	} {
		e := eachJSON{Needed: len(c.without), Chances: 50, Came: c.came}
		for _, came := range c.without {
			e.Without = append(e.Without, leftOutJSON{Came: &came})
		}
		require.Equal(t, c.text, e.describeNecessity(c.of))
	}
}
