package redis

import "github.com/seedbed-sim/seedbed/harness"

func commandSucceeds(name string) string { return "a command succeeds on " + name }

func failoverBegins(name string) string    { return "the primary of " + name + " is cut off" }
func failoverCompletes(name string) string { return "a failover of " + name + " completes" }

// errorPrefix begins the counts of the server's errors.
func errorPrefix(name string) string { return name + " error: " }

func (c *Config) stateEvidence(name string) []harness.Evidence {
	list := []harness.Evidence{{
		Point: commandSucceeds(name), Expect: harness.InMostRuns, Causes: errorPrefix(name), Summary: "no command succeeded on " + name,
		Detail: "programs connected to " + name + ", but none of their commands succeeded, apart from handshakes and pings",
	}}
	if c.Replicas > 0 {
		list = append(list, harness.Evidence{
			Point: failoverCompletes(name), Given: failoverBegins(name), Expect: harness.InSomeRuns, Summary: name + " never failed over",
			Detail: "the Sentinels of " + name + " never promoted a replica during the faults; raise faults.time",
		})
	}
	return list
}
