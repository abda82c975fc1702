package chance

import (
	"fmt"
	"strings"

	"github.com/seedbed-sim/seedbed/clock"
)

// Describe sets the jump's event, which may be empty, and its sentence.
func (j *Jump) Describe(event string) {
	j.Event = event
	where := fmt.Sprintf("between %s and %s (steps %d to %d)", j.FromAt, j.At, j.FromStep+1, j.Step)
	if j.Step == j.FromStep+1 {
		where = fmt.Sprintf("at %s (step %d)", j.At, j.Step)
	}
	j.Text = fmt.Sprintf("The chance jumps from %.0f%% to %.0f%% %s", 100*j.Before.Rate(), 100*j.After.Rate(), where)
	if j.After.Runs == 0 {
		j.Text = fmt.Sprintf("The chance stays near %.0f%% until the violation itself, %s", 100*j.Before.Rate(), where)
	}
	if event != "" {
		j.Text += ": " + event
	}
	j.Text += "."
}

// Summary is the jump's sentence, or says that there is no jump.
func (c *Curve) Summary() string {
	if c.Jump != nil {
		return c.Jump.Text
	}
	var all Count
	for _, p := range c.Points {
		all = all.plus(p.Count)
	}
	return fmt.Sprintf("No single moment decides it: %d of %d branches fail, early ones as well as late ones.", all.Failed, all.Runs)
}

// Plot draws the curve as one line of bars over time. Each column shows the latest point up to its end.
func (c *Curve) Plot() string {
	const columns = 50
	bars := []rune("▁▂▃▄▅▆▇█")
	var line strings.Builder
	next, rate := 0, 0.0
	for column := range columns {
		for ; next < len(c.Points) && c.Points[next].At <= c.End*clock.Time(column+1)/columns; next++ {
			rate = c.Points[next].Rate()
		}
		line.WriteRune(bars[int(rate*float64(len(bars)-1)+0.5)])
	}
	return fmt.Sprintf("0s %s %s", line.String(), c.End)
}
