package postgres

import "github.com/seedbed-sim/seedbed/harness"

func statementSucceeds(name string) string { return "a statement succeeds on " + name }

// errorPrefix begins the counts of the server's errors.
func errorPrefix(name string) string { return name + " error: " }

func (c *Config) stateEvidence(name string) []harness.Evidence {
	return []harness.Evidence{{
		Point: statementSucceeds(name), Expect: harness.InMostRuns, Causes: errorPrefix(name), Summary: "no statement succeeded on " + name,
		Detail: "programs connected to " + name + ", but none of their statements succeeded",
	}}
}
