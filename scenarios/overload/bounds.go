package overload

import (
	"cmp"
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/models/service"
)

// boundChecks returns the checks of the limits that a configuration sets. A system can exceed them and still recover, so goodput
// alone does not show that they are kept.
func (w *watcher) boundChecks(c service.Config) []func(s service.Served) {
	checks := []func(s service.Served){w.boundRetries(c), w.boundLatency(c.Users[0])}
	for _, s := range c.Services {
		most := s.Memory
		if s.Limit != nil {
			most = min(cmp.Or(most, s.Limit.Most), s.Limit.Most)
		}
		if most > 0 {
			checks = append(checks, w.boundHeld(s, most))
		}
	}
	return checks
}

func (w *watcher) system() *service.System { return w.run.World.Node(1).(*service.System) }

// boundRetries counts the attempts that arrive at the first service, which only users call.
func (w *watcher) boundRetries(c service.Config) func(s service.Served) {
	bounded, call := w.run.Checks.Always("users retry no more than their attempts and budget allow"), c.Users[0].Call
	perRequest := int64(call.Attempts - 1)
	if call.Hedge > 0 {
		perRequest = max(perRequest, 1)
	}
	return func(service.Served) {
		retries, most := w.system().Totals().Services[0].Attempts-w.all.asked, perRequest*w.all.asked
		if b := call.Budget; b != nil {
			most = min(most, int64(b.Saves)+int64(b.Percent)*w.all.good/100)
		}
		if retries > 0 {
			bounded.Check(retries <= most, func() string {
				return fmt.Sprintf("%d requests with %d successes made %d retries, but the budget allows %d", w.all.asked, w.all.good, retries, most)
			})
		}
	}
}

// boundLatency checks that goodput counts only answers that their users were still waiting for.
func (w *watcher) boundLatency(u service.Users) func(s service.Served) {
	timely := w.run.Checks.Always("an answer counts only while its user waits")
	most := u.Call.Hedge + time.Duration(u.Call.Attempts)*(u.Call.Timeout+u.Call.Backoff.Most)
	most = min(cmp.Or(u.Patience, most), most)
	return func(s service.Served) {
		if s.Good[service.High]+s.Good[service.Low] == 0 {
			return
		}
		latencies := w.system().Totals().Latency
		slowest := latencies.Quantile(1000) // rounded up by at most an eighth
		timely.Check(slowest <= most+most/8, func() string {
			return fmt.Sprintf("a response took about %v, but users time out after %v", slowest, most)
		})
	}
}

// systemState is the result of System.Inspect.
type systemState = struct {
	Extra int64
	Held  map[string]int
	Down  map[string]int
}

func (w *watcher) boundHeld(s service.Service, most int) func(s service.Served) {
	bounded := w.run.Checks.Always("machines hold no more requests than their limit and memory allow")
	return func(service.Served) {
		state := w.system().Inspect().(systemState)
		if held, up := state.Held[s.Name], s.Machines-state.Down[s.Name]; held != 0 {
			bounded.Check(0 < held && held <= up*most, func() string {
				return fmt.Sprintf("%d machines of %s hold %d requests, but each may hold only %d", up, s.Name, held, most)
			})
		}
	}
}
