package studies_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/scenarios/gossip/studies"
	"github.com/seedbed-sim/seedbed/scenarios/internal/measured"
)

var all = measured.Studies(studies.Studies())

// Tables 1 to 3 of Demers et al. 1987, of 1,000 sites. A residue is right within a tenth, or half of the last digit that is
// printed; traffic and t_last within 3 in 100, or likewise; and all within our own interval of that, as a test has fewer seeds
// than the study.
func TestEpidemicAgreesWithTheTables(t *testing.T) {
	testtier.Nightly(t)
	for _, table := range []struct {
		args  []string
		digit []float64 // half of the last one of each residue
		ave   float64   // how far t_ave may be off; that of push is not the paper's
	}{
		{nil, []float64{0.005, 0.0005, 0.0005, 0.00005, 0.00005}, math.Inf(1)},
		{[]string{"--blind", "--coin"}, []float64{0.0005, 0.0005, 0.0005, 0.0005, 0.0005}, math.Inf(1)},
		{[]string{"--variant", "pull", "--k", "1,2,3"}, []float64{0.0005, 0.000005, 0.00002}, 0.03},
	} {
		r := all.Run(t, "gossip/epidemic", 200, table.args...)
		require.Len(t, r.Rows, len(table.digit))
		for k, row := range r.Rows {
			published := r.Design.Cases[k].Published
			require.NotNil(t, published, "%v, k = %d", table.args, k+1)
			for i, within := range []float64{
				max(published[0]/10, table.digit[k]), max(0.03*published[1], 0.005), table.ave * published[2], 0.03 * published[3],
			} {
				assert.InDelta(t, published[i], row.Values[i].Mean, within+row.Values[i].Half, "%v, k = %d, %s", table.args, k+1, r.Design.Columns[i].Name)
			}
			if table.args == nil {
				assert.InDelta(t, 10, row.Values[2].Mean, 0.5, "t_ave is not the paper's")
			}
		}
	}
	require.Nil(t, all.Run(t, "gossip/epidemic", 2, "--coin").Design.Cases[0].Published, "of which there is no table")
}

// Direct mail leaves out what is lost, and sends a message to each other site; rumors make up for most of it.
func TestEpidemicUnderLoss(t *testing.T) {
	r := all.Run(t, "gossip/epidemic", 50, "--loss", "10", "--k", "4")
	require.Equal(t, [][]string{{"4"}, {"mail"}}, [][]string{r.Design.Cases[0].Words, r.Design.Cases[1].Words})
	require.Nil(t, r.Design.Cases[0].Published, "the paper's tables are without loss")
	rumor, mail := r.Rows[0].Values, r.Rows[1].Values
	assert.InDelta(t, 0.0999, mail[0].Mean, 0.005)
	assert.InDelta(t, 0.999, mail[1].Mean, 1e-9)
	assert.Zero(t, mail[3].Mean, "all in the first cycle")
	assert.Less(t, rumor[0].Mean, mail[0].Mean/5)
}

// Every combination runs, and says what is plausible of it.
func TestEpidemicVariants(t *testing.T) {
	testtier.Long(t)
	for _, variant := range []string{"push", "pull", "pushpull"} {
		for _, interest := range []string{"--feedback", "--blind"} {
			for _, loss := range []string{"--counter", "--coin"} {
				for _, more := range [][]string{nil, {"--limit", "1"}, {"--limit", "1", "--hunt", "2"}, {"--topology", "ring"}, {"--topology", "grid"}, {"--topology", "spatial:2"}} {
					args := append([]string{"--variant", variant, interest, loss, "--k", "1,4", "--sites", "100"}, more...)
					r := all.Run(t, "gossip/epidemic", 8, args...)
					few, many := r.Rows[0].Values, r.Rows[1].Values
					assert.GreaterOrEqual(t, few[0].Mean, many[0].Mean, "%v: more interest leaves fewer out", args)
					assert.LessOrEqual(t, few[1].Mean, many[1].Mean, "%v: and costs more", args)
				}
			}
		}
	}
	// Of 1,000 sites pull leaves fewer out than push for the same k, as Table 3 has it beside Table 1.
	push, pull := all.Run(t, "gossip/epidemic", 20, "--k", "1"), all.Run(t, "gossip/epidemic", 20, "--k", "1", "--variant", "pull")
	assert.Less(t, pull.Rows[0].Values[0].Mean, push.Rows[0].Values[0].Mean/3)
	// A limit on contacts makes push better, as section 1.4 has it: those in vain are what is refused.
	limited := all.Run(t, "gossip/epidemic", 20, "--k", "1", "--limit", "1")
	assert.Less(t, limited.Rows[0].Values[1].Mean/-math.Log(limited.Rows[0].Values[0].Mean), push.Rows[0].Values[1].Mean/-math.Log(push.Rows[0].Values[0].Mean),
		"traffic for the same residue")
}

// Rounds grow as the laws have it: by as much for each factor of ten.
func TestRoundsFollowTheLaws(t *testing.T) {
	testtier.Nightly(t)
	r := all.Run(t, "gossip/rounds", 10, "--nodes", "1000,10000")
	push, both := r.Rows[1].Values[0].Mean-r.Rows[0].Values[0].Mean, r.Rows[3].Values[0].Mean-r.Rows[2].Values[0].Mean
	assert.InDelta(t, math.Log2(10)+math.Log(10), push, 1, "push")
	assert.InDelta(t, math.Log(10)/math.Log(3), both, 1, "push and pull, but for log log n")
	assert.InDelta(t, math.Log2(1000)+math.Log(1000), r.Rows[0].Values[0].Mean, 2)
}

// Near partners spare the middle link: uniform choices load it by the number of sites, an exponent of 2 by its logarithm.
func TestSpatialSparesTheMiddle(t *testing.T) {
	testtier.Long(t)
	r := all.Run(t, "gossip/spatial", 10, "--sites", "100,1000", "--exponent", "0,2")
	uniform, near := r.Rows[1].Values[0].Mean/r.Rows[0].Values[0].Mean, r.Rows[3].Values[0].Mean/r.Rows[2].Values[0].Mean
	assert.InDelta(t, 10, uniform, 1)
	assert.Less(t, near, 2.0)
	assert.Less(t, r.Rows[3].Values[2].Mean, 100.0, "and it takes long, but not so long as by neighbours alone")
}

func TestRumorStudiesRefuse(t *testing.T) {
	for _, c := range []struct {
		study string
		args  []string
		want  string
	}{
		{"gossip/epidemic", []string{"--sites", "0"}, "0 sites; a rumor needs 2 to 1000000"},
		{"gossip/epidemic", []string{"--k", "0"}, "--k: must be at least 1, not 0"},
		{"gossip/epidemic", []string{"--variant", "shove"}, `--variant: unknown variant "shove"; choose from push, pull and pushpull`},
		{"gossip/epidemic", []string{"--blind", "--feedback"}, "--blind and --feedback are mutually exclusive: one counts all contacts, the other only unnecessary ones"},
		{"gossip/epidemic", []string{"--coin", "--counter"}, "--coin and --counter are mutually exclusive: one loses interest at random, the other after a fixed count"},
		{"gossip/epidemic", []string{"--sites", "10", "--limit", "10"}, "--limit: 10 contacts per cycle is out of range; use 0 to the number of sites minus one"},
		{"gossip/epidemic", []string{"--sites", "10", "--limit", "1", "--hunt", "10"}, "--hunt: 10 exceeds the number of other sites; use 0 to 9"},
		{"gossip/epidemic", []string{"--hunt", "1"}, "--hunt requires --limit: without a limit no contact is refused"},
		{"gossip/epidemic", []string{"--loss", "91"}, "--loss: 91% is out of range; use 0 to 90"},
		{"gossip/epidemic", []string{"--topology", "star"}, `--topology: unknown topology "star"; choose from uniform, ring, grid and spatial:A with A from 0 to 4`},
		{"gossip/rounds", []string{"--nodes", "1"}, "1 sites; a rumor needs 2 to 1000000"},
		{"gossip/rounds", []string{"--variant", "push,x"}, `--variant: unknown variant "x"; choose from push, pull and pushpull`},
		{"gossip/spatial", []string{"--exponent", "5"}, "--exponent: 5 is out of range; use 0 to 4"},
	} {
		_, err := all.Design(t, c.study, c.args...)
		require.EqualError(t, err, c.want, "%v", c.args)
	}
}
