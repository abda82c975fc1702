package controller

import (
	"slices"
	"strings"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/controller"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
)

var (
	byName = withStatefulServices(Scenario("controller/by-name",
		"A demonstration: a controller with a stale cache sees a deleted service and destroys the data of its successor of the same name.",
		standardAfter(deleteByName)), kit.Always(dataStays),
		nemesis.FaultKind{Kind: "takeover", Count: nemesis.Range[int]{Min: 4, Max: 8}})

	byForce = withStatefulServices(Scenario("controller/by-force",
		"A demonstration: a controller presumes an unreachable machine dead and starts its stateful instances elsewhere.",
		func() []controller.Controller {
			return append([]controller.Controller{giveUp}, controller.Standard()...)
		}), kit.Always(neverTwo),
		nemesis.FaultKind{Kind: "isolate", Count: nemesis.Range[int]{Min: 4, Max: 8}, Window: nemesis.Range[time.Duration]{Min: 6 * time.Second, Max: 12 * time.Second}})

	onEvents = withStatefulServices(Scenario("controller/on-events",
		"A demonstration: an edge-triggered controller crashes after a deletion event and leaks the instance's volume.",
		edgeTriggered), kit.Eventually(comes),
		nemesis.FaultKind{Kind: "crash", Count: nemesis.Range[int]{Min: 10, Max: 20}})
)

// withStatefulServices is a minimal demonstration on the two services that have volumes.
func withStatefulServices(s *harness.Scenario, anomaly string, faults ...nemesis.FaultKind) *harness.Scenario {
	s.Space.Keys = []string{"db", "mail"} // pets
	return kit.Minimal(s, anomaly, faults...)
}

// standardAfter is the standard controllers behind another one.
func standardAfter(first controller.Controller) func() []controller.Controller {
	return func() []controller.Controller {
		return append([]controller.Controller{first}, controller.Standard()...)
	}
}

// deleteByName removes the volumes of a service that is being destroyed. It knows them by their names alone.
func deleteByName(now *controller.Sight) *controller.Step {
	for _, service := range now.All(controller.ServiceKind) {
		for _, volume := range now.All(controller.VolumeKind) {
			if service.Deleting && strings.HasPrefix(volume.Name, service.Name+"-") {
				return &controller.Step{Verb: controller.Delete, Object: &controller.Object{Key: volume.Key}, Fact: controller.Discarding{Volume: volume.Name}}
			}
		}
	}
	return nil
}

// giveUp removes instances that should end, and whose machines do not say that they have.
func giveUp(now *controller.Sight) *controller.Step {
	for _, o := range now.All(controller.InstanceKind) {
		if o.Deleting && slices.Contains(now.Silent, o.Body.(controller.Instance).Machine) {
			dead := *o
			dead.Holds = nil
			return &controller.Step{Verb: controller.Update, Object: &dead, Fact: controller.Stopping{Instance: o.Name, Why: "it is taken for dead"}}
		}
	}
	return nil
}

// edgeTriggered are controllers that delete the data of those pets that they have seen, once they see them no longer.
func edgeTriggered() []controller.Controller {
	seen := make(map[string]bool)
	services := func(now *controller.Sight) *controller.Step {
		for _, o := range now.All(controller.InstanceKind) {
			seen[o.Name] = true
		}
		step := controller.Services(now)
		if step == nil {
			return nil
		}
		if f, ok := step.Fact.(controller.Discarding); ok && !seen[f.Volume] && now.Get(controller.VolumeKind, f.Volume).Body.(controller.Volume).For != 0 {
			return nil
		}
		return step
	}
	return []controller.Controller{services, controller.Orphans, controller.Placement, controller.Eviction}
}
