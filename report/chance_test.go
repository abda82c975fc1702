package report_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/search/chance"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/report"
)

func TestThePageOpensWhereTheChanceJumps(t *testing.T) {
	testtier.Long(t)
	data := failing(t)
	r := opened(t, data)
	about, err := report.Describe(r)
	require.NoError(t, err)
	steps := all(t, r)
	from, to := steps[19], steps[20]
	about.Chance = &chance.Curve{
		Runs: 8, End: steps[len(steps)-1].At,
		Points: []chance.Point{{Step: from.N, At: from.At, Count: chance.Count{Runs: 4}}, {Step: to.N, At: to.At, Count: chance.Count{Failed: 4, Runs: 4}}},
		Jump:   &chance.Jump{FromStep: from.N, FromAt: from.At, Step: to.N, At: to.At, Text: "<b>a program's text</b>"},
	}
	for _, width := range []int64{390, 1400} {
		p := newTab(t, "light")
		p.size(width, 800)
		p.open(data, about)
		p.until("seedbed.view.selected + seedbed.run.first === 21")
		assert.Contains(t, p.text(".chance p"), "<b>a program's text</b>")
		assert.Equal(t, 2, eval[int](p, "document.querySelectorAll('.chance circle').length"))
		assert.LessOrEqual(t, eval[int64](p, "document.documentElement.scrollWidth"), width)
		eval[bool](p, "document.querySelector('.chance circle').dispatchEvent(new Event('click'))")
		assert.Equal(t, from.N, p.selected())
	}
}
