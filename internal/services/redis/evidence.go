package redis

import "github.com/seedbed-sim/seedbed/harness"

func commandSucceeds(name string) string { return "a command succeeds on " + name }

// errorPrefix begins the counts of the server's errors.
func errorPrefix(name string) string { return name + " error: " }

func (c *Config) stateEvidence(name string) []harness.Evidence {
	list := []harness.Evidence{{
		Point: commandSucceeds(name), Expect: harness.InMostRuns, Causes: errorPrefix(name), Summary: "no command succeeded on " + name,
		Detail: "programs connected to " + name + ", but none of their commands succeeded, apart from handshakes and pings",
	}}
	return list
}
