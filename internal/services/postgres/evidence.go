package postgres

import (
	"slices"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/services/pipeline"
)

func statementSucceeds(name string) string { return "a statement succeeds on " + name }

func failoverBegins(name string) string    { return "a failover of " + name + " begins" }
func failoverCompletes(name string) string { return "a failover of " + name + " completes" }

// errorPrefix begins the counts of the server's errors.
func errorPrefix(name string) string { return name + " error: " }

func (c *Config) stateEvidence(name string) []harness.Evidence {
	list := []harness.Evidence{{
		Point: statementSucceeds(name), Expect: harness.InMostRuns, Causes: errorPrefix(name), Summary: "no statement succeeded on " + name,
		Detail: "programs connected to " + name + ", but none of their statements succeeded",
	}}
	if c.Standbys > 0 {
		list = append(list, harness.Evidence{
			Point: failoverCompletes(name), Given: failoverBegins(name), Expect: harness.InSomeRuns, Summary: name + " never failed over",
			Detail: "no failover of " + name + " completed, because its standby never caught up during the faults; raise faults.time",
		})
	}
	return slices.Concat(list, pipeline.StateEvidence(name, c.Pipelines), c.Invariants.StateEvidence(name))
}
