package controller

import (
	"fmt"
	"slices"

	"github.com/seedbed-sim/seedbed/checkers"
	"github.com/seedbed-sim/seedbed/models/controller"
	"github.com/seedbed-sim/seedbed/sim"
)

// rules checks each step of the standard controllers against the view that it was decided on. So a wrong decision is found at
// once, and not only if a stale view or a crash turns it into lost data.
type rules struct {
	guarded, cleanup, placement, rollout, status, eviction *checkers.Property
}

func newRules(checks *checkers.Set) *rules {
	return &rules{
		guarded:   checks.Always("a step names the object that its controller has seen"),
		cleanup:   checks.Always("a service outlasts its volumes, and a volume its instance"),
		placement: checks.Always("an instance runs where it was placed, and a pet with its own volume"),
		rollout:   checks.Always("a rollout has at most one pet too few, or one of cattle too many"),
		status:    checks.Always("the status of a service follows from its instances"),
		eviction:  checks.Always("instances leave a machine that has stopped beating"),
	}
}

func (r *rules) checkStep(now *controller.Sight, step *controller.Step) {
	o := step.Object
	seen := now.Get(o.Kind, o.Name)
	if step.Verb != controller.Create {
		// An instance is stopped whatever its machine has reported since.
		anyVersion := step.Verb == controller.Delete && o.Kind == controller.InstanceKind
		guarded := seen != nil && o.UID == seen.UID && (anyVersion || o.Version == seen.Version)
		if !guarded {
			r.guarded.Violatef("%s of %v names UID %d and version %d, which are not those in the view", step.Verb, o.Key, o.UID, o.Version)
			return
		}
		r.guarded.Hold()
	}
	switch {
	case o.Kind == controller.ServiceKind && step.Verb == controller.Update:
		r.checkRelease(now, seen, o)
		r.checkStatus(now, seen, o.Body.(controller.Service).Status)
	case o.Kind == controller.VolumeKind && step.Verb == controller.Create:
		service := ownerOf(now, o)
		r.cleanup.Check(service != nil && len(service.Holds) > 0, func() string {
			return fmt.Sprintf("%v is created without a finalizer that keeps its service until it is deleted", o.Key)
		})
	case o.Kind == controller.VolumeKind && step.Verb == controller.Delete:
		r.checkDiscard(now, seen)
	case o.Kind == controller.InstanceKind && step.Verb == controller.Create:
		r.checkCreation(now, o)
	case o.Kind == controller.InstanceKind && step.Verb == controller.Update:
		r.checkPlacement(now, seen, o)
	case o.Kind == controller.InstanceKind:
		r.checkStop(now, seen)
	}
}

// ownerOf returns the service of an instance or volume; nil if it is gone.
func ownerOf(now *controller.Sight, o *controller.Object) *controller.Object {
	if service := now.Get(controller.ServiceKind, o.Owner.Name); service != nil && service.UID == o.Owner.UID {
		return service
	}
	return nil
}

func (r *rules) checkRelease(now *controller.Sight, seen, next *controller.Object) {
	if len(next.Holds) >= len(seen.Holds) {
		return
	}
	left := slices.Concat(now.Owned(controller.InstanceKind, seen), now.Owned(controller.VolumeKind, seen))
	r.cleanup.Check(seen.Deleting && len(left) == 0, func() string { return fmt.Sprintf("%v is released, but still has %v", seen, left) })
}

func (r *rules) checkDiscard(now *controller.Sight, seen *controller.Object) {
	volume, instance, owner := seen.Body.(controller.Volume), now.Get(controller.InstanceKind, seen.Name), ownerOf(now, seen)
	switch service := desiredBy(owner); {
	case instance != nil && instance.UID == volume.For:
		r.cleanup.Violatef("%v is deleted before %v is gone", seen, instance)
	case service != nil && volume.Slot < service.Replicas:
		r.cleanup.Violatef("%v is deleted while %v needs it", seen, owner)
	case owner == nil && volume.For != 0:
		r.cleanup.Violatef("%v has been used, but is deleted as an orphan", seen)
	default:
		r.cleanup.Hold()
	}
}

// census counts the instances of a service that are not being deleted.
type census struct {
	live      int
	current   int   // that run the wanted program
	ready     int   // of those
	broken    bool  // one of those is
	available []int // the slots of the ready ones, whatever their program
	outdated  int   // the highest slot with another program; -1 if there is none
}

func takeCensus(now *controller.Sight, service *controller.Object) census {
	c, wanted := census{outdated: -1}, service.Body.(controller.Service).Wanted()
	for _, o := range now.Owned(controller.InstanceKind, service) {
		if o.Deleting {
			continue
		}
		i := o.Body.(controller.Instance)
		c.live++
		if i.State == controller.Ready {
			c.available = append(c.available, i.Slot)
		}
		if i.Program != wanted {
			c.outdated = max(c.outdated, i.Slot)
			continue
		}
		c.current++
		c.broken = c.broken || i.State == controller.Broken
		if i.State == controller.Ready {
			c.ready++
		}
	}
	return c
}

// readyBelow reports whether the pets of all slots below one are ready.
func (c census) readyBelow(slot int) bool {
	for lower := range slot {
		if !slices.Contains(c.available, lower) {
			return false
		}
	}
	return true
}

func (r *rules) checkCreation(now *controller.Sight, o *controller.Object) {
	owner, i := ownerOf(now, o), o.Body.(controller.Instance)
	service := desiredBy(owner)
	if service == nil || i.Program != service.Wanted() || i.Pet != service.Pets {
		r.rollout.Violatef("%v is created for %v", o, owner)
		return
	}
	c := takeCensus(now, owner)
	allowed := c.live <= service.Replicas && c.current < service.Replicas
	if i.Pet {
		allowed = i.Slot < service.Replicas && c.readyBelow(i.Slot)
	}
	r.rollout.Check(allowed, func() string {
		return fmt.Sprintf("%v is created for %v, which has %d instances, %d of them ready", o, owner, c.live, len(c.available))
	})
}

func (r *rules) checkStop(now *controller.Sight, seen *controller.Object) {
	owner, i := ownerOf(now, seen), seen.Body.(controller.Instance)
	service := desiredBy(owner)
	if slices.Contains(now.Silent, i.Machine) {
		r.eviction.Hold()
		return
	}
	if service == nil {
		return
	}
	c, outdated := takeCensus(now, owner), i.Program != service.Wanted()
	var allowed bool
	switch {
	case outdated && i.State != controller.Ready: // it serves nobody
		allowed = true
	case i.Pet:
		allowed = i.Slot >= service.Replicas || i.Slot == c.outdated && c.readyBelow(service.Replicas)
	case outdated: // its replacement is ready, or the service has been scaled down
		allowed = c.live > service.Replicas && (c.ready == c.current || c.live > service.Replicas+1)
	default:
		allowed = c.current > service.Replicas
	}
	r.rollout.Check(allowed, func() string {
		return fmt.Sprintf("%v is stopped for %v, which has %d instances, %d of them ready", seen, owner, c.live, len(c.available))
	})
}

// checkStatus checks a new status. The final check of a run relies on Status.Good to know which program to expect.
func (r *rules) checkStatus(now *controller.Sight, seen *controller.Object, next controller.Status) {
	service := seen.Body.(controller.Service)
	if next == service.Status {
		return
	}
	c, want := takeCensus(now, seen), service.Status
	complete := c.ready == service.Replicas && c.live == c.current
	if complete && c.ready > 0 {
		want.Good = service.Wanted()
	}
	if c.broken {
		want.GivenUp = service.Wanted().Name
	}
	claimsComplete := next.Phase == controller.Running || next.Phase == controller.RolledBack
	fits := next.Good == want.Good && next.GivenUp == want.GivenUp && (complete || !claimsComplete) &&
		seen.Deleting == (next.Phase == controller.Destroying)
	r.status.Check(fits, func() string {
		return fmt.Sprintf("%v is given the status %+v, but has %d instances, of which %d are ready with %s", seen, next, c.live, c.ready, service.Wanted().Name)
	})
}

func (r *rules) checkPlacement(now *controller.Sight, seen, next *controller.Object) {
	machine := next.Body.(controller.Instance).Machine
	switch {
	case seen.Body.(controller.Instance).Machine != "" || len(next.Holds) == 0:
		r.placement.Violatef("%v becomes %v, with the finalizers %v", seen, next, next.Holds)
	case now.Get(controller.MachineKind, machine) == nil || slices.Contains(now.Silent, machine):
		r.placement.Violatef("%v is placed on %q, which is not alive", seen, machine)
	default:
		r.checkVolume(next, now.Objects)
	}
}

// checkStart checks a new process against the store itself: only its agent can release an instance, so the instance is still there.
func (r *rules) checkStart(machine sim.NodeID, f controller.Started, stored *controller.Objects) {
	o := stored.Get(controller.InstanceKind, f.Instance)
	if o == nil || o.UID != f.UID || o.Body.(controller.Instance).Machine != machine.String() {
		r.placement.Violatef("%v starts %s with UID %d, but the store has %v", machine, f.Instance, f.UID, o)
		return
	}
	r.checkVolume(o, stored)
}

func (r *rules) checkVolume(instance *controller.Object, objects *controller.Objects) {
	volume := objects.Get(controller.VolumeKind, instance.Name)
	owns := volume != nil && volume.Owner == instance.Owner && volume.Body.(controller.Volume).For == instance.UID
	r.placement.Check(owns || !instance.Body.(controller.Instance).Pet, func() string {
		return fmt.Sprintf("%v has UID %d, but its volume is %v", instance, instance.UID, volume)
	})
}

// beatCount counts the beats of machines that one incarnation of a manager has shown to its controllers.
type beatCount struct {
	total int
	last  map[string]lastBeat
}

type lastBeat struct {
	version controller.Version
	total   int // at that time
}

// overdue is two beats more than the default of Config.Silence, since a machine may beat at any point of a round.
const overdue = 7

// checkSilent checks that a machine counts as silent once the others have beaten overdue times on average without it.
func (r *rules) checkSilent(now *controller.Sight, beats *beatCount) {
	machines := now.All(controller.MachineKind)
	for _, o := range machines {
		if beats.last[o.Name].version != o.Version {
			beats.total++
		}
	}
	for _, o := range machines {
		last := beats.last[o.Name]
		if last.version != o.Version {
			beats.last[o.Name] = lastBeat{o.Version, beats.total}
		} else if missed := beats.total - last.total; missed > overdue*(len(machines)-1) {
			r.eviction.Check(slices.Contains(now.Silent, o.Name), func() string {
				return fmt.Sprintf("%v is not considered unresponsive after %d heartbeats of the other %d machines", o.Key, missed, len(machines)-1)
			})
		}
	}
}

// checkEvicted checks a view in which the controllers find nothing to do.
func (r *rules) checkEvicted(now *controller.Sight) {
	for _, o := range now.All(controller.InstanceKind) {
		if !o.Deleting && slices.Contains(now.Silent, o.Body.(controller.Instance).Machine) {
			r.eviction.Violatef("%v stays on an unresponsive machine", o)
		}
	}
}
