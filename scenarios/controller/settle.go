package controller

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/controller"
	"github.com/seedbed-sim/seedbed/scenarios/internal/kit"
)

// calmAfter is how long after the last fault nobody takes a machine for silent any more, or has a view that is old.
const calmAfter = 7 * time.Second

// requireConvergence demands that what is desired comes about once faults are over, and stays.
func (w *watch) requireConvergence(idle func() bool) {
	r := w.run
	if r.Scenario.Anomaly != "" && r.Scenario.Anomaly != kit.Eventually(comes) {
		return
	}
	r.Liveness(comes, harness.Progress{
		Budget:  30 * time.Second,
		Await:   func() (progress uint64, done bool) { return 0, idle() && w.describeDivergence() == "" },
		Waiting: func() string { return w.describeDivergence() },
		Nothing: r.Unanswered,
	})
	for at := r.QuietFrom().Add(calmAfter); at < r.Scenario.End(r.Plan); at = at.Add(time.Second) {
		r.World.At(at, func() {
			if w.settled { // a second has passed without a change
				w.calm.HoldFor(len(w.store().Objects().All(controller.ServiceKind)))
			}
			w.settled = w.settled || idle() && w.describeDivergence() == ""
		})
	}
}

// describeDivergence says what is not as desired; empty if all is.
func (w *watch) describeDivergence() string {
	objects, processes := w.store().Objects(), 0
	for _, machine := range w.cluster.machines {
		if w.run.World.Up(machine) {
			processes += w.run.World.Node(machine).(*controller.Agent).Processes()
		}
	}
	instances, volumes := 0, 0
	for _, o := range objects.All(controller.ServiceKind) {
		own, data := objects.Owned(controller.InstanceKind, o), objects.Owned(controller.VolumeKind, o)
		if why := w.describeService(o, own, data); why != "" {
			return fmt.Sprintf("service %s %s", o.Name, why)
		}
		instances, volumes = instances+len(own), volumes+len(data)
	}
	switch {
	case instances < len(objects.All(controller.InstanceKind)):
		return "instances of deleted services remain"
	case volumes < len(objects.All(controller.VolumeKind)):
		return "volumes of deleted services remain"
	case processes > instances:
		return "machines run instances that no longer exist"
	}
	return ""
}

// describeService says what a service is not; empty if it is as desired. One whose program is broken runs an earlier one, or has failed.
func (w *watch) describeService(o *controller.Object, instances, volumes []*controller.Object) string {
	service := o.Body.(controller.Service)
	wanted, phase := service.Program, controller.Running
	if service.Program.Broken && service.Replicas > 0 {
		if wanted, phase = service.Status.Good, controller.RolledBack; wanted == (controller.Program{}) {
			phase = controller.Failed
		}
	}
	most := service.Replicas
	if phase == controller.Failed && !service.Pets {
		most++ // an update that fails leaves one that still works
	}
	switch {
	case o.Deleting:
		return "is not deleted yet"
	case service.Status.Phase != phase && service.Replicas > 0:
		return fmt.Sprintf("is %s, but should be %s", service.Status.Phase, phase)
	case len(instances) > most || len(volumes) > most:
		return fmt.Sprintf("has %d instances and %d volumes, but should have %d", len(instances), len(volumes), service.Replicas)
	case phase == controller.Failed:
		return ""
	case len(instances) < service.Replicas || service.Pets && len(volumes) < service.Replicas:
		return fmt.Sprintf("has %d instances and %d volumes, but should have %d", len(instances), len(volumes), service.Replicas)
	}
	for _, o := range instances {
		i := o.Body.(controller.Instance)
		if o.Deleting || i.Program != wanted || i.State != controller.Ready || !w.runsInstance(i.Machine, o.Name) {
			return fmt.Sprintf("should run %s, but has %v", wanted.Name, o)
		}
	}
	return ""
}

// runsInstance reports whether the machine of this name has the instance ready.
func (w *watch) runsInstance(name, instance string) bool {
	for _, machine := range w.cluster.machines {
		if machine.String() == name {
			state, runs := w.instanceState(machine, instance)
			return runs && state == controller.Ready
		}
	}
	return false
}
