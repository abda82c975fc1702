package cluster

import (
	"slices"

	"github.com/seedbed-sim/seedbed/guest/internal/racelog"
	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/sim"
)

// watchRaces makes a report of the race detector a violation, with one symptom for each pair of places.
func (c *Cluster) watchRaces(r *harness.Run) {
	if !slices.ContainsFunc(c.ListCommands(), func(cmd *Command) bool { return cmd.Source.Race }) {
		return
	}
	noRace := r.Checks.Always("no data races")
	noRace.Hold()
	sim.On(r.World, func(s *sim.Step, race racelog.Race) {
		r.Diagnose(harness.Diagnosis{Symptom: race.String(), Stack: race.Report})
		noRace.Violatef("%s: %s", r.Name(s.Node), race)
	})
}
